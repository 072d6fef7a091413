/* Converts a mechanism, and a kind of use, from a message. */
#ifndef QH_NODE_MECH_MESSAGE_H
#define QH_NODE_MECH_MESSAGE_H

#include "crypto/mech/mech.h"
#include "hsm/object.h"
#include "proto/quadhsm.pb-c.h"

/* The result points into @mechanism. The salt key of HKDF is left out, because the caller opens
 * it. */
struct mech_params mech_message_params(const Quadhsm__Mechanism *mechanism);

/* A use as objects and mechanisms know it, by a Quadhsm__UseKind that has passed shapes_use. */
extern const struct mech_message_use {
    enum object_use use;
    CK_FLAGS flag;
} mech_message_uses[];

#endif
