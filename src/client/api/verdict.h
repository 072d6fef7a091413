/* Keeps a node's verdict on a key that the process uses by itself, such as a public key.
 *
 * Only the nodes know the rules for states, dates and names. When the last verdict is old, a node
 * therefore performs a use of the same kind, which nodes of all versions can do. While no node
 * answers, the last verdict stays, and a key that has none may be used.
 *
 * Thread: any. */
#ifndef QH_CLIENT_API_VERDICT_H
#define QH_CLIENT_API_VERDICT_H

#include <stdatomic.h>

#include "base/bytes.h"
#include "client/quadhsm.h"

#define VERDICT_VALID_MS 5000u
#define VERDICT_WAIT_MS 2000u /* for a node's answer */
/* After a wait in vain, the process asks for no verdict for this long, unless a node comes back. */
#define VERDICT_PAUSE_MS 40000u

enum verdict_kind { VERDICT_VERIFY, VERDICT_ENCRYPT, VERDICT_KINDS };

struct verdict {               /* all zero at first */
    _Atomic uint64_t until_ms; /* by clock_monotonic_ms() */
    atomic_bool renewing;
    atomic_int refusal;
};

/* Must the caller call verdict_ask() now? One thread gets true shortly before the others would.
 * A refusal is always due, because the key may have been enabled since. */
bool verdict_is_due(struct verdict *verdict);
/* Run @request, which calls the library and returns its error, and keep what that error says about
 * the key. Returns QUADHSM_ETICKET if the token's login has ended meanwhile, and otherwise 0. */
int verdict_ask(struct verdict *verdict, struct quadhsm_token *token,
                int (*request)(struct quadhsm_token *token, void *data), void *data);
/* Returns 0, QUADHSM_EKEYUSE or QUADHSM_ENOTFOUND, and gives the reason for a refusal. Returns
 * QUADHSM_EBUSY if the key has no valid verdict because the nodes were too busy to give one. */
int verdict_refusal(const struct verdict *verdict);
/* Take over the verdict of a key that was read again. If the key has @changed, it is due. */
void verdict_inherit(struct verdict *verdict, const struct verdict *before, bool changed);

/* A use of a public key. A node verifies the real signature, so that the audit trail shows no false
 * failure. It encrypts one byte in place of the data. */
struct verdict_use {
    enum verdict_kind kind;
    const struct quadhsm_object *key;
    const struct quadhsm_mechanism *mechanism;
    struct bytes data, signature;
};
/* A request for verdict_ask(). @data is a struct verdict_use. */
int verdict_request_use(struct quadhsm_token *token, void *data);

#endif
