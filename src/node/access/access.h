/* Tells a client's partitions and roles for answers, and stores its certificates. */
#ifndef QH_NODE_ACCESS_H
#define QH_NODE_ACCESS_H

#include "node/control/change_list.h"

/* The partition id that the record of a client without any access holds, because an empty list
 * means all partitions. No partition has this id. Builds of every version understand it. */
extern const uint8_t access_nowhere[PARTITION_ID_SIZE];

/* Append the client with its partitions and roles to @list, which must have room. Deleted
 * partitions are left out. A client without any access gets "(none)" as its partition, with the
 * number 1 as its roles, because an empty list would mean all partitions. Errors: QH_ENOMEM.
 * Thread: any, inside view_enter(). */
QH_RESULT access_add_client(const struct directory *directory,
                            const struct directory_client *client, Quadhsm__ClientInfoList *list);
/* The same into an empty @info. */
QH_RESULT access_describe(const struct directory *directory, const struct directory_client *client,
                          Quadhsm__ClientInfo *info);

/* Put the record @client, with the certificate of @answer as its newest one. If the format allows
 * it, also store that certificate, so that the client's other machines can fetch it, and a renewal
 * can tell whether it is for the same key.
 * Errors: those of pki_cert_life() and record_seal(). Thread: control, inside view_enter(). */
QH_RESULT access_put_certificate(const struct node *node, Qhrec__Client client,
                                 const Quadhsm__ClientCertificate *answer,
                                 struct change_list *list);

/* Add "co+cu" or "none" to a sentence, for bits 1 << enum hsm_role. */
struct draft;
void access_say_roles(struct draft *draft, unsigned roles);

#endif
