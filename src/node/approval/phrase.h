/* The phrases that the writers of sentences share (sentence.h). A writer runs after the handler has
 * accepted the request, so the request's objects exist. */
#ifndef QH_NODE_APPROVAL_PHRASE_H
#define QH_NODE_APPROVAL_PHRASE_H

#include "crypto/recovery/recovery.h"
#include "hsm/object.h"
#include "node/approval/text.h"
#include "node/request/descriptor.h"
#include "store/store.h"

struct draft {
    const struct request *request;
    const Quadhsm__Request *message;
    const struct directory *directory;
    const struct store *store;           /* NULL for an export */
    const struct object *key, *wrapping; /* of an export */
    bool whole_command;
    size_t bound_length; /* The binding has only so much of the text. 0: it has all. */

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

void phrase_new_shared(struct draft *draft, unsigned role, uint32_t overlap_s);
/* An empty @name stands for the role's shared PIN. Returns NULL unless there is such a user. */
const struct directory_user *phrase_user(struct draft *draft, unsigned role, const char *name);
void phrase_unlock(struct draft *draft, unsigned role, const char *name);
const char *phrase_secret_of(unsigned role);

/* Returns NULL if there is no such node. */
const struct directory_node *phrase_node(struct draft *draft, const char *name);
void phrase_token(struct draft *draft, const char *name, enum node_kind kind, uint32_t lifetime_s);
/* Only the id of the key appears, as on its sheets. Anybody who knows the public half of a recovery
 * secret can make an unsigned backup that opens with the secret. */
void phrase_key_id(struct draft *draft, const uint8_t key[RECOVERY_PUBLIC_SIZE]);

void phrase_rule_value(struct draft *draft, const struct rule *rule, const struct rules *rules);
bool phrase_is_rule(const char *field);

/* ---- phrase_object.c: objects of the partition of the request ---- */

void phrase_place(struct draft *draft);
/* Returns NULL if the view has no such object. */
const struct object *phrase_find(const struct draft *draft, ProtobufCBinaryData id);
void phrase_stored(struct draft *draft, ProtobufCBinaryData id);
void phrase_by_unique_id(struct draft *draft, const struct object *object);
void phrase_template(struct draft *draft, const struct object *object,
                     Quadhsm__Attribute *const *template, size_t count);
/* Name an object by the sealed @value of its record. */
void phrase_sealed(struct draft *draft, const uint8_t *id, struct bytes value);

#endif
