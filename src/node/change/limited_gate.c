/* Judges the objects of a transaction by the rights of its user. See limited_gate.h. */
#include "node/change/limited_gate.h"

#include <string.h>

#include "node/control/change_list_private.h"
#include "node/request/descriptor.h"
#include "node/request/limited.h"

struct judging {
    const struct request *request;
    const struct store *store;
    const struct directory *directory;
    unsigned uses;
    bool reads_all_users;
    const char **ret_detail;
};

static bool is_limited_here(const struct judging *judging, const struct directory_user *user)
{
    return user->rights != NULL &&
           memcmp(user->partition, judging->request->ticket.partition, PARTITION_ID_SIZE) == 0;
}

static bool is_matched_alike(const struct judging *judging, struct key_rights_target before,
                             struct key_rights_target after)
{
    for (unsigned i = 0; i < judging->directory->user_count; i++) {
        const struct directory_user *user = &judging->directory->users[i];

        if (!is_limited_here(judging, user)) {
            continue;
        }
        for (unsigned at = 0; at < user->rights->count; at++) {
            const struct key_right *right = &user->rights->list[at];

            if (key_rights_match(right, before) != key_rights_match(right, after)) {
                return false;
            }
        }
    }
    return true;
}

/* A limited user must not change what anybody may do with a key. Otherwise it could gain a key, or
 * put one of its own where another user's program looks. */
static QH_RESULT judge_difference(struct judging *judging, const struct object *before,
                                  const struct object *after)
{
    struct key_rights_target from = limited_target(before), to = limited_target(after);

    if (bytes_compare(from.folder, to.folder) != 0) {
        return limited_refuse("put an object into a folder", judging->ret_detail);
    }
    if (limited_key_wraps(before) && !limited_key_wraps(after)) {
        return limited_refuse("take wrapping and unwrapping from a key, because the right decrypt "
                              "would then open wrapped keys",
                              judging->ret_detail);
    }
    if (bytes_compare(from.text, to.text) == 0) {
        return QH_OK;
    }
    judging->reads_all_users = true;
    return is_matched_alike(judging, from, to)
               ? QH_OK
               : limited_refuse("give an object a label or a name that other rights match",
                                judging->ret_detail);
}

/* These operations change a certificate only to let its label follow its key (object/labels.h),
 * which is judged in the same transaction. */
static bool follows_key(const struct judging *judging, const struct object *before,
                        const struct object *after)
{
    const Quadhsm__Request__OpCase op = judging->request->message->op_case;

    return before != NULL && after != NULL && before->object_class == CKO_CERTIFICATE &&
           (op == QUADHSM__REQUEST__OP_KEY_PROMOTE || op == QUADHSM__REQUEST__OP_DESTROY);
}

/* A key's label is free, because rights match its name. That label must not show its certificate to
 * a user who has no right on the name, and whose program may look there for its own. */
static QH_RESULT judge_follower(struct judging *judging, const struct object *before,
                                const struct object *after)
{
    const struct key_rights_target from = limited_target(before), to = limited_target(after);
    const bool is_retired = to.text.size < object_bytes(after, CKA_LABEL).size;

    if (is_retired || bytes_compare(from.text, to.text) == 0) {
        return QH_OK;
    }
    judging->reads_all_users = true;
    for (unsigned i = 0; i < judging->directory->user_count; i++) {
        const struct directory_user *user = &judging->directory->users[i];

        if (is_limited_here(judging, user) && key_rights_allow(user->rights, to) != 0 &&
            key_rights_allow(user->rights, from) == 0) {
            return limited_refuse("give a certificate a label that other rights match",
                                  judging->ret_detail);
        }
    }
    return QH_OK;
}

/* KEY_RIGHT_EXPORT is for a new key whose value the caller may know. */
static QH_RESULT judge_object(struct judging *judging, const struct object *before,
                              const struct object *after)
{
    const struct object *object = before != NULL ? before : after;
    unsigned uses = judging->uses;
    enum qh_err err;

    if (object == NULL) {
        return QH_OK;
    }
    if (follows_key(judging, before, after)) {
        return judge_follower(judging, before, after);
    }
    if (before != NULL || !object_has_secret(after)) {
        uses &= ~(unsigned)KEY_RIGHT_EXPORT;
    }
    err = limited_require(judging->request, object, uses, judging->ret_detail);
    return err == QH_OK && before != NULL && after != NULL
               ? judge_difference(judging, before, after)
               : err;
}

static QH_RESULT open_object(const struct judging *judging, const uint8_t *id, struct bytes sealed,
                             struct object **ret_object)
{
    const struct request *request = judging->request;
    const struct directory_partition *partition =
        directory_partition(judging->directory, request->ticket.partition);
    enum qh_err err =
        object_open(partition->seal_key, keyring_cluster(view_keyring(request->node->view)),
                    partition->id, id, sealed, false, ret_object);

    return err == QH_OK || err == QH_ENOMEM || err == QH_ESYSTEM
               ? err
               : limited_refuse("change an object whose record is damaged", judging->ret_detail);
}

/* The id of the object that has this record, in use or in the trash. NULL: it is no object. */
static const uint8_t *object_of(struct bytes key)
{
    const uint8_t *partition, *id;
    struct record_trash trash;

    if (record_key_is_object(key, &partition, &id)) {
        return id;
    }
    return record_key_is_trash(key, &trash) ? trash.object : NULL;
}

static QH_RESULT judge_write(struct judging *judging, const struct change_item *item)
{
    const uint8_t *id = object_of(buffer_bytes(item->key));
    HSM_OBJECT_SCOPED struct object *before = NULL;
    HSM_OBJECT_SCOPED struct object *after = NULL;
    struct store_record record;
    enum qh_err err = QH_OK;

    if (id == NULL) {
        return QH_OK;
    }
    if (judging->uses == 0) {
        return limited_refuse("make this change", judging->ret_detail);
    }
    if (store_get(judging->store, buffer_bytes(item->key), &record)) {
        err = open_object(judging, id, record.value, &before);
    }
    if (err == QH_OK && item->step == CHANGE_PUT) {
        err = open_object(judging, id, buffer_bytes(item->value), &after);
    }
    return err == QH_OK ? judge_object(judging, before, after) : err;
}

QH_RESULT limited_gate(const struct request *request, const struct store *store,
                       struct change_list *list, const char **ret_detail)
{
    struct judging judging = {.request = request,
                              .store = store,
                              .directory = view_directory(request->node->view),
                              .ret_detail = ret_detail};
    enum qh_err err = QH_OK;

    if (limited_rights(request) == NULL) {
        return QH_OK;
    }
    judging.uses = descriptor_of(request)->key_rights;
    for (unsigned i = 0; err == QH_OK && i < list->count; i++) {
        if (list->items[i].step != CHANGE_COMPARE) {
            err = judge_write(&judging, &list->items[i]);
        }
    }
    /* Each change of anybody's rights also writes the settings. rights.h compares the caller's. */
    if (judging.reads_all_users) {
        struct record_key settings = record_key_settings();

        change_compare_unchanged(list, store, &settings);
    }
    return err;
}
