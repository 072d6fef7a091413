/* Declares the writers of sentences for the table in sentence.c, and the phrases that they share. A
 * writer runs after the handler has accepted the request, so the request's objects exist. */
#ifndef QH_NODE_APPROVAL_SENTENCE_PRIVATE_H
#define QH_NODE_APPROVAL_SENTENCE_PRIVATE_H

#include "node/approval/sentence.h"
#include "node/request/node.h"

struct draft {
    const struct request *request;
    const Quadhsm__Request *message;
    const struct directory *directory;
    const struct store *store;           /* NULL for an export */
    const struct object *key, *wrapping; /* of an export */
    bool whole_trash;

    struct approval_text *text;
    unsigned clauses;
    enum qh_err err; /* the sentence cannot be written */
    const char *detail;
};

#define SAY(draft, ...) approval_text_add((draft)->text, __VA_ARGS__)

/* ---- phrase.c ---- */

/* Begin the next item of a list of changes: nothing before the first, else a semicolon. */
void phrase_clause(struct draft *draft);
/* End such a list. It says that nothing changes if the list is empty. */
void phrase_end_clauses(struct draft *draft);
/* Refuse the request, because it has something that no sentence can show. */
void phrase_unknown(struct draft *draft);

/* the @noun "@name" (id ...) */
void phrase_thing(struct draft *draft, const char *noun, const char *name, const uint8_t id[16]);
void phrase_partition(struct draft *draft, const uint8_t id[PARTITION_ID_SIZE]);
void phrase_partition_named(struct draft *draft, const char *name);
/* The same for a partition that the cluster does not have, from the sealed @value of its record. */
void phrase_partition_sealed(struct draft *draft, const uint8_t id[PARTITION_ID_SIZE],
                             struct bytes value);
void phrase_client(struct draft *draft, const char *name);
/* the role co of the partition ...; the partition is that of the request. */
void phrase_role(struct draft *draft, unsigned role);
/* the private key "label" (object ..., id ..., made from ...); @object is NULL if it does not
 * open. */
void phrase_object(struct draft *draft, const struct object *object,
                   const uint8_t id[OBJECT_ID_SIZE]);
/* Say what becomes of something that is deleted now. */
void phrase_kept(struct draft *draft);

/* ---- sentence_cluster.c ---- */

void sentence_approval_policy(struct draft *draft);
void sentence_approval_sign(struct draft *draft);
void sentence_backup_settings(struct draft *draft);
void sentence_cluster_limits(struct draft *draft);
void sentence_cluster_prefer(struct draft *draft);
void sentence_cluster_repair(struct draft *draft);
bool sentence_is_limit(const char *field);
void sentence_monitor_set(struct draft *draft);
void sentence_node_demote(struct draft *draft);
void sentence_node_drain(struct draft *draft);
void sentence_node_promote(struct draft *draft);
void sentence_node_remove(struct draft *draft);
void sentence_node_replace(struct draft *draft);
void sentence_token_create(struct draft *draft);
void sentence_unlock_policy(struct draft *draft);

/* ---- sentence_access.c ---- */

void sentence_client_access(struct draft *draft);
void sentence_client_enroll(struct draft *draft);
void sentence_client_revoke(struct draft *draft);
void sentence_gateway_enroll(struct draft *draft);
void sentence_monitor_enroll(struct draft *draft);
void sentence_password_reset(struct draft *draft);
void sentence_role_init(struct draft *draft);
void sentence_role_passwd(struct draft *draft);
void sentence_role_unlock(struct draft *draft);
void sentence_user_passwd(struct draft *draft);
void sentence_user_remove(struct draft *draft);
void sentence_user_set(struct draft *draft);
void sentence_user_unlock(struct draft *draft);

/* ---- sentence_credential.c ---- */

void sentence_credential_add(struct draft *draft);
void sentence_credential_remove(struct draft *draft);
void sentence_program_set(struct draft *draft);

/* ---- sentence_partition.c ---- */

void sentence_partition_create(struct draft *draft);
void sentence_partition_delete(struct draft *draft);
void sentence_partition_init(struct draft *draft);
void sentence_partition_policy(struct draft *draft);
void sentence_partition_rules(struct draft *draft);
bool sentence_is_rule(const char *field);
void sentence_record_restore(struct draft *draft);

/* ---- sentence_object.c ---- */

void sentence_approval_ask(struct draft *draft);
void sentence_copy(struct draft *draft);
void sentence_key_name(struct draft *draft);
void sentence_key_rotate(struct draft *draft);
void sentence_destroy(struct draft *draft);
void sentence_kept_restore(struct draft *draft);
void sentence_set_attributes(struct draft *draft);
void sentence_wrap(struct draft *draft);
void sentence_hand_out(struct draft *draft);
void sentence_zeroize(struct draft *draft);

#endif
