/* Unwraps the content key of a message for `quadhsm key decrypt`.
 *
 * A message has one or more recipients, each with the id of a key and a wrapped content key. The
 * user's key may have many versions. The id is only a hint, because a key can get another id when
 * it is imported again. A candidate is a pair of a recipient and a version. Each candidate is tried
 * at most once, in this order:
 *
 *   1. versions that a recipient names, and that need no approval
 *   2. versions that a recipient names, and that need an approval
 *   3. guesses: the other versions that need no approval
 *   4. the version that the user has given, if it needs an approval
 *
 * Within each rank, the given version comes first, and then the newest. A search spends or requests
 * at most one approved use. If a named version is restricted, nothing is guessed.
 *
 * The list grows while the search learns of more versions: first it has the given one, then those
 * of any node, and then those of a majority. So a message that opens needs no majority, and a node
 * that lags cannot make a good message look damaged. Thread: one. */
#ifndef QH_CLI_USE_CONTENT_KEY_H
#define QH_CLI_USE_CONTENT_KEY_H

#include "cli/use/envelope.h"
#include "cli/use/usekey.h"

#define CONTENT_KEY_RECIPIENTS_MAX 1024u
/* Each candidate costs a request, and may leave an event in the audit trail. */
#define CONTENT_KEY_CANDIDATES_MAX 256u
/* Guesses end when the list is this long, which leaves room for the versions of a majority. */
#define CONTENT_KEY_GUESSES_MAX 128u

struct content_key_recipients {
    size_t count; /* in the message, which may have more than @list holds */
    struct envelope list[CONTENT_KEY_RECIPIENTS_MAX];
};

/* A message names a key by its CKA_ID, or by its object id if that is empty or too long. */
struct bytes content_key_id_of(const struct quadhsm_object *object);

/* Write the content key, which has @size bytes, into @content_key. @key then describes the version
 * that has unwrapped it. Reports its error, and returns an exit status. */
int content_key_unwrap(struct usekey *key, const struct content_key_recipients *recipients,
                       size_t size, struct secret *content_key);

#endif
