/* Keeps the labels of each folder unique. See labels_gate.h. */
#include "node/change/labels_gate.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/explain.h"
#include "crypto/core/seal.h"
#include "hsm/named.h"
#include "node/control/change_list_private.h"
#include "node/request/node.h"
#include "node/view/view.h"

/* The first bytes of the guards' hashes. Those of few and many labels go on with the first byte of
 * the partition's id. */
#define LABEL_GUARD 0x10u /* and the next 15 */
#define FEW_GIVEN_GUARD 0xfcu
#define MANY_GIVEN_GUARD 0xfdu
#define LABEL_GUARDS_MAX 4u /* of one transaction */

/* An object that the transaction writes or deletes. */
struct written {
    uint8_t id[OBJECT_ID_SIZE];
    const struct object *before; /* NULL: it is new */
    struct object *after;        /* NULL: it is deleted */
};

struct judging {
    const struct request *request;
    const struct directory_partition *partition; /* A change has the objects of only one. */
    struct written *list;
    unsigned count;
    const struct object *claimant; /* the object that is being judged */
    uint8_t guards[LABEL_GUARDS_MAX][2];
    unsigned guard_count; /* LABEL_GUARDS_MAX + 1: there are too many */
};

static void judging_close(struct judging *judging)
{
    for (unsigned i = 0; i < judging->count; i++) {
        object_free(judging->list[i].after);
    }
    free(judging->list);
}

/* ---- the rule ---- */

static bool has_same(const struct object *one, const struct object *other, CK_ATTRIBUTE_TYPE type)
{
    return bytes_compare(object_bytes(one, type), object_bytes(other, type)) == 0;
}

static bool are_namesakes(const struct object *one, const struct object *other)
{
    return one != NULL && other != NULL && has_same(one, other, CKA_LABEL) &&
           has_same(one, other, CKA_QUADHSM_FOLDER);
}

/* CKA_ID ties a certificate to its key, but programs may leave it out. A rotation passes the label
 * to a key with another id, while the old certificate keeps the label. */
static bool is_certificate_for(const struct object *certificate, const struct object *other)
{
    if (certificate->object_class != CKO_CERTIFICATE || other->object_class == CKO_SECRET_KEY ||
        other->object_class == CKO_DATA) {
        return false;
    }
    return has_same(certificate, other, CKA_ID) || object_bytes(certificate, CKA_ID).size == 0 ||
           object_bytes(other, CKA_ID).size == 0 || named_name(other).size > 0;
}

static bool is_public_half(const struct object *public, const struct object *private)
{
    return public->object_class == CKO_PUBLIC_KEY && private->object_class == CKO_PRIVATE_KEY &&
           object_are_halves(private, public);
}

static bool are_rivals(const struct object *one, const struct object *other)
{
    return are_namesakes(one, other) && !is_public_half(one, other) &&
           !is_public_half(other, one) && !is_certificate_for(one, other) &&
           !is_certificate_for(other, one);
}

/* ---- the objects ---- */

/* A partition that comes back from a backup gets all the objects that it had. */
static const struct directory_partition *ruled_partition(const struct request *request,
                                                         const uint8_t id[PARTITION_ID_SIZE])
{
    const struct directory_partition *partition =
        directory_partition(view_directory(request->node->view), id);

    return partition != NULL && partition->rules.unique_labels && !partition->incomplete ? partition
                                                                                         : NULL;
}

static QH_RESULT note_written(struct judging *judging, const struct change_item *item)
{
    const struct view *view = judging->request->node->view;
    const struct directory_partition *partition;
    const struct view_object *stored;
    const uint8_t *partition_id, *id;
    struct written *written;

    if (item->step == CHANGE_COMPARE || item->same_content ||
        !record_key_is_object(buffer_bytes(item->key), &partition_id, &id)) {
        return QH_OK;
    }
    partition = ruled_partition(judging->request, partition_id);
    if (partition == NULL) {
        return QH_OK;
    }
    if (!ARRAY_GROW(judging->list, judging->count)) {
        return QH_ENOMEM;
    }
    judging->partition = partition;
    stored = view_object(view, partition->id, id);
    written = &judging->list[judging->count++];
    *written = (struct written){.before = stored != NULL ? stored->object : NULL};
    memcpy(written->id, id, sizeof written->id);
    return item->step == CHANGE_PUT
               ? object_open(partition->seal_key, keyring_cluster(view_keyring(view)),
                             partition->id, id, buffer_bytes(item->value), false, &written->after)
               : QH_OK;
}

static bool claims_label(const struct written *written)
{
    return written->after != NULL && object_bytes(written->after, CKA_LABEL).size > 0 &&
           !are_namesakes(written->before, written->after);
}

static bool is_stored_rival(void *data, const struct object *object)
{
    const struct judging *judging = data;
    uint8_t id[OBJECT_ID_SIZE];

    if (!are_rivals(judging->claimant, object)) {
        return false;
    }
    object_id(object, id);
    for (unsigned i = 0; i < judging->count; i++) {
        if (memcmp(judging->list[i].id, id, sizeof id) == 0) {
            return false;
        }
    }
    return true;
}

/* Errors: QH_EEXIST, QH_ENOMEM. */
static QH_RESULT check_claim(struct judging *judging, const struct object *claimant)
{
    const struct attribute wanted = {CKA_LABEL, object_bytes(claimant, CKA_LABEL)};
    const struct view_query query = {.partition = judging->partition->id,
                                     .template = {&wanted, 1},
                                     .with_private = true,
                                     .admits = is_stored_rival,
                                     .data = judging,
                                     .limit = 1,
                                     .steps = UINT_MAX};
    struct view_page page = {.list = NULL};
    bool is_passed_on = false;
    enum qh_err err;

    for (const struct written *other = judging->list; other < judging->list + judging->count;
         other++) {
        if (other->after != claimant && are_rivals(claimant, other->after)) {
            return QH_EEXIST;
        }
        is_passed_on = is_passed_on || (are_namesakes(claimant, other->before) &&
                                        other->before->object_class == claimant->object_class &&
                                        !are_namesakes(claimant, other->after));
    }
    if (is_passed_on) {
        return QH_OK;
    }
    judging->claimant = claimant;
    err = view_find(judging->request->node->view, &query, &page);
    free(page.list);
    return err == QH_OK && page.count > 0 ? QH_EEXIST : err;
}

static const char *explain_taken(const struct object *claimant)
{
    struct bytes label = object_bytes(claimant, CKA_LABEL);
    bool is_shown = label.size < KEY_NAME_LABEL_ROOM;

    for (size_t i = 0; is_shown && i < label.size; i++) {
        is_shown = label.base[i] >= ' ' && label.base[i] <= '~';
    }
    return explain_text("the label %.*s%sis taken, and the partition has the rule unique-labels: "
                        "use the object that has the label, or give one of the two another label",
                        is_shown ? (int)label.size : 0, (const char *)label.base,
                        is_shown ? " " : "");
}

/* ---- the guards ---- */

/* The hash has a key, so that the record tells nothing about the label. */
static void note_guard(struct judging *judging, const struct object *claimant)
{
    const struct bytes parts[] = {{judging->partition->id, PARTITION_ID_SIZE},
                                  object_bytes(claimant, CKA_QUADHSM_FOLDER),
                                  object_bytes(claimant, CKA_LABEL)};
    uint8_t guard[2] = {0, 0}, mac[SEAL_MAC_SIZE];
    unsigned at = 0;

    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        seal_mac(keyring_once_key(view_keyring(judging->request->node->view)), parts[i], mac);
        guard[0] ^= mac[2 * i];
        guard[1] ^= mac[2 * i + 1];
    }
    guard[0] = (uint8_t)(LABEL_GUARD + guard[0] % 16u);
    while (at < judging->guard_count && at < LABEL_GUARDS_MAX &&
           memcmp(judging->guards[at], guard, sizeof guard) != 0) {
        at++;
    }
    if (at < LABEL_GUARDS_MAX) {
        memcpy(judging->guards[at], guard, sizeof guard);
    }
    judging->guard_count += at == judging->guard_count;
}

/* A restore has no room for a guard of each label. It therefore conflicts with all changes that
 * give labels in its partition, which still do not conflict with each other. */
static void write_guards(const struct judging *judging, const struct store *store,
                         struct change_list *list)
{
    const uint8_t partition = judging->partition->id[0];
    const struct record_key few =
        record_key_name_guard((const uint8_t[]){FEW_GIVEN_GUARD, partition});
    const struct record_key many =
        record_key_name_guard((const uint8_t[]){MANY_GIVEN_GUARD, partition});

    change_compare_unchanged(list, store, &many);
    if (judging->guard_count > LABEL_GUARDS_MAX) {
        change_compare_unchanged(list, store, &few);
        change_put(list, record_key_bytes(&many), (struct bytes){NULL, 0});
        return;
    }
    change_put(list, record_key_bytes(&few), (struct bytes){NULL, 0});
    for (unsigned i = 0; i < judging->guard_count; i++) {
        const struct record_key guard = record_key_name_guard(judging->guards[i]);

        change_compare_unchanged(list, store, &guard);
        change_put(list, record_key_bytes(&guard), (struct bytes){NULL, 0});
    }
}

/* ---- the gate ---- */

/* The end of the newest version passes its label back. Nothing may keep a key from its end. */
static bool ends_keys(const struct request *request)
{
    return request->message->op_case == QUADHSM__REQUEST__OP_DESTROY ||
           request->message->op_case == QUADHSM__REQUEST__OP_ZEROIZE;
}

QH_RESULT labels_gate(const struct request *request, const struct store *store,
                      struct change_list *list, const char **ret_detail)
{
    SCOPED(judging_close) struct judging judging = {.request = request};
    enum qh_err err = QH_OK;

    for (unsigned i = 0; err == QH_OK && i < list->count && !ends_keys(request); i++) {
        err = note_written(&judging, &list->items[i]);
    }
    for (unsigned i = 0; err == QH_OK && i < judging.count; i++) {
        const struct object *claimant = judging.list[i].after;

        if (claims_label(&judging.list[i])) {
            note_guard(&judging, claimant);
            err = check_claim(&judging, claimant);
        }
        if (err == QH_EEXIST) {
            *ret_detail = explain_taken(claimant);
        }
    }
    if (err == QH_OK && judging.guard_count > 0) {
        write_guards(&judging, store, list);
    }
    return err;
}
