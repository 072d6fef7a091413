/* Refuses a change that would leave the owner without a way to the keys (hsm/invariants.h). Every
 * change passes this gate, so no handler has to know the invariants. It comes before the gate for
 * approvals, so that officers never sign a change that would be refused.
 *
 * Thread: control. */
#ifndef QH_NODE_CHANGE_INVARIANTS_GATE_H
#define QH_NODE_CHANGE_INVARIANTS_GATE_H

#include "hsm/keyring.h"
#include "store/store.h"

struct change_list; /* change_list.h */

/* Check a change that was just built, and add the compares that the verdict relies on.
 * Errors: QH_EREFUSED with *ret_detail, QH_ELIMIT (too many writes), QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT invariants_gate(const struct keyring *keyring, const struct store *store,
                          struct change_list *list, const char **ret_detail);

#endif
