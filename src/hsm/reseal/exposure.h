/* Marks the secrets that a stolen node had and that a reseal cannot replace, so that the owner
 * learns what is left to do. A mark stays until its secret is replaced, and forbids no use of a key
 * or a PIN. object_mark_exposed() marks objects. Pure. Thread: any. */
#ifndef QH_HSM_RESEAL_EXPOSURE_H
#define QH_HSM_RESEAL_EXPOSURE_H

#include "proto/records.pb-c.h"

/* Mark the PINs, passwords, bearer tokens and access keys of a record. The settings also forget
 * that an earlier theft was acknowledged. */
void exposure_mark_settings(Qhrec__Settings *settings);
void exposure_mark_partition(Qhrec__Partition *partition);
void exposure_mark_user(Qhrec__User *user);

#endif
