/* Destroys the data of a node. `quadhsm zeroize node` does this through the node's control socket,
 * and `quadhsm zeroize cluster` at every node that can be reached.
 *
 *   the keys on the disk --> (cluster: the others are told) --> the node stops --> all other data
 *   --> the process ends
 *
 * The order to the whole cluster is the record s/zeroize. Witnesses and locked nodes must obey it
 * too, but cannot open sealed records. The order is therefore signed by the cluster's authority,
 * whose certificate all nodes have. It is valid only for the current generation, so a cluster that
 * is restored from a backup does not obey an old order.
 *
 * Thread: control. */
#ifndef QH_NODE_LIFE_ZEROIZE_H
#define QH_NODE_LIFE_ZEROIZE_H

#include "crypto/core/signer.h"
#include "node/control/job.h"

#define ZEROIZE_WAIT_MS 20000u  /* the maximum wait for the other nodes */
#define ZEROIZE_ANSWER_MS 1000u /* the answer is sent this long before the request's deadline */

/* Make the key of the record s/zeroize, and its value, which is signed with the key of the
 * authority (PKCS#8 DER). Errors: those of signer_sign(). */
struct bytes zeroize_order_key(void);
QH_RESULT zeroize_order_make(const struct control *control, const struct secret *ca_key,
                             uint8_t ret_value[SIGNER_SIGNATURE_SIZE_MAX], size_t *ret_size);

/* Obeys the cluster's order, answers the requests that wait, and stops a zeroized node. */
extern const struct job_type zeroize_job;

/* Warn if this node was zeroized. Call this once, after the start. */
void zeroize_tell_mark(const struct control *control);

/* Continue a Zeroize request after its change was applied. Wait until the other nodes have obeyed,
 * or until it is clear which ones do not, and answer with what remains. */
void zeroize_wait(struct request *request);

/* Destroy this node now, answer with what remains, and end the process. */
void zeroize_node(struct request *request);

#endif
