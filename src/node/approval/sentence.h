/* Says what a request does in one plain sentence, which officers sign:
 *
 *   allows once: change the rules of the partition "apps" (id 5f...): fips from on to off
 *
 * Each operation that can need an approval has a sentence in its descriptor. The sentence has the
 * names and ids of its objects, and old and new values. It has no secret.
 *
 * The binding of the sentence is a keyed hash of the asker, the sentence, the request's fields and
 * a new PIN. A repeated request gets its sentence from the state of that time. An approval
 * therefore stops fitting when a name has passed to another object, or an old value has changed. So
 * a sentence must not show a value that changes by itself, such as the time or a count of objects.
 * Only a list of destroyed objects is bound by the request's fields instead of its words.
 *
 * Thread: control, inside view_enter(); any thread for exports. */
#ifndef QH_NODE_APPROVAL_SENTENCE_H
#define QH_NODE_APPROVAL_SENTENCE_H

#include "crypto/core/seal.h"
#include "hsm/object.h"
#include "node/approval/text.h"
#include "node/request/descriptor.h"
#include "store/store.h"

struct sentence {
    struct approval_text text;  /* one line, which begins with "allows" */
    struct approval_text whole; /* room for the text around it, for approval_record_propose() */
    uint8_t binding[SEAL_MAC_SIZE];
    bool by_login; /* it allows all such requests of one login, because a command sends many */
};

/* The sentence of a change that was just built, so that request->response has its answer. With
 * @whole_command, a KeptRestore stands for its listed objects, or else for the partition's trash.
 *
 * Errors: with a detail, QH_EUNSUPPORTED (the operation has no sentence, or the request has a
 *         field that the sentence does not know), QH_ELIMIT (too long) and QH_EINVAL; QH_ENOMEM.
 * Owns:   free(). */
QH_RESULT sentence_of_request(const struct request *request, const struct store *store,
                              bool whole_command, struct sentence **ret_sentence,
                              const char **ret_detail);
/* Fill the zeroed @sentence for a Wrap of the stored @key. @wrapping is a stored key or a public
 * key. Errors: as above. */
QH_RESULT sentence_of_export(const struct request *request, const struct object *key,
                             const struct object *wrapping, struct sentence *sentence);

/* Keep the sentence for the request's audit event, whether or not it needs an approval. It lacks
 * the word "allows", names long values by their hashes, and is cut like the event's details. A
 * request that officers could not approve, such as the copy of a session object, gets none.
 * Errors: QH_ENOMEM. */
QH_RESULT sentence_note_change(struct request *request, const struct store *store);
QH_RESULT sentence_note_export(struct request *request, const struct object *key,
                               const struct object *wrapping);

/* Does @row know this field of the operation's message, or of the rules in it? */
bool sentence_knows(const struct descriptor_sentence *row, const ProtobufCFieldDescriptor *field);

/* Name the client and the user who ask: client admin (id ...), user anna (id ...) as so
 * Thread: any, inside view_enter(). */
void asker_describe(const struct request *request, struct approval_text *text);

#endif
