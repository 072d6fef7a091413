/* Finds the keys that an officer means in a question about rights. The command cannot do this,
 * because the partition's officer finds no private objects.
 *
 * The text means what it would mean in the user's own command (node/object/resolve.h). Of its
 * objects, secret and private keys hide public keys, and these hide certificates.
 *
 * Thread: any, inside view_enter(). */
#ifndef QH_NODE_LOGIN_RIGHTS_KEYS_H
#define QH_NODE_LOGIN_RIGHTS_KEYS_H

#include "node/view/view.h"
#include "wire/key_rights.h"

#define RIGHTS_KEYS_MAX 16u
#define RIGHTS_KEYS_TEXT_LENGTH_MAX 1024u
#define LIMIT_RIGHTS_KEY                            \
    AT_MOST(RIGHTS_KEYS_TEXT_LENGTH_MAX, QH_EINVAL, \
            "the label has over %u bytes: give the key's id")

struct rights_keys {
    /* The caller sets these fields, and zeroes the others. */
    const struct view *view;
    const struct directory_partition *partition;
    const struct key_rights *rights; /* of the user; NULL: it is unlimited, or there is none */
    struct bytes home;               /* its folder; empty: none */
    bool all_versions; /* a name without :vN stands for all versions, not only for the newest */
    bool public_half;  /* a public key hides a private key, unless they are found by name */

    /* All keys have the same target. If any works without a login, the list has such a key. */
    const struct view_object *list[RIGHTS_KEYS_MAX];
    unsigned count;
    uint64_t total; /* also counts those for which the list has no room */
    bool by_name;
    uint64_t version; /* that the text has named; 0: none */
};

/* Split [FOLDER/]TEXT like a pattern. folder.base is NULL if @text names no folder. */
struct key_rights_target rights_keys_split(const char *text);

/* Errors: with a detail, QH_ENOTFOUND and QH_EINVAL (the keys differ for rights); QH_ENOMEM. */
QH_RESULT rights_keys_find(struct rights_keys *keys, const char *text, const char **ret_detail);

/* Fill list->keys in the order of keys->list. A key that is only planned has the id NULL.
 * Errors: QH_ENOMEM. */
QH_RESULT rights_keys_describe(const struct rights_keys *keys, Quadhsm__RightsInfoList *list);

#endif
