/* Converts a mechanism from a message. */
#ifndef QH_NODE_MECH_MESSAGE_H
#define QH_NODE_MECH_MESSAGE_H

#include "crypto/mech/mech.h"
#include "proto/quadhsm.pb-c.h"

/* The result points into @mechanism. The salt key of HKDF is left out, because the caller opens
 * it. */
struct mech_params mech_message_params(const Quadhsm__Mechanism *mechanism);

#endif
