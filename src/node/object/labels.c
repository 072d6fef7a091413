/* Passes the label of a name from version to version. See labels.h. */
#include "node/object/labels.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "hsm/named_return.h"
#include "node/request/node.h"

#define PAGE_MAX 64u
#define CERTIFICATES_MAX 8u /* that get a label, and that lose it, in one move */

static struct bytes label_of(const struct object *key)
{
    return object_bytes(key, CKA_LABEL);
}

static bool share_folder(const struct object *one, const struct object *other)
{
    return bytes_compare(object_bytes(one, CKA_QUADHSM_FOLDER),
                         object_bytes(other, CKA_QUADHSM_FOLDER)) == 0;
}

QH_RESULT labels_visit(const struct object_context *context, const struct object *key,
                       struct bytes label, CK_OBJECT_CLASS object_class,
                       enum qh_err (*visit)(void *data, const struct view_object *found),
                       void *data)
{
    uint8_t number[sizeof(uint64_t)], after[OBJECT_ID_SIZE];
    const struct attribute wanted[] = {{CKA_LABEL, label}, {CKA_CLASS, {number, sizeof number}}};
    struct view_query query = {.partition = context->partition->id,
                               .template = {wanted, 2},
                               .with_private = true,
                               .limit = PAGE_MAX,
                               .steps = UINT_MAX};
    struct view_page page = {.count = PAGE_MAX};
    struct bytes_writer writer;
    enum qh_err err = QH_OK;

    bytes_writer_init(&writer, number, sizeof number);
    bytes_write_u64(&writer, object_class);
    while (err == QH_OK && page.count == PAGE_MAX) {
        page = (struct view_page){.list = NULL};
        err = view_find(context->request->node->view, &query, &page);
        for (unsigned i = 0; err == QH_OK && i < page.count; i++) {
            query.after = memcpy(after, page.list[i]->id, sizeof after);
            err = share_folder(key, page.list[i]->object) ? visit(data, page.list[i]) : QH_OK;
        }
        free(page.list);
    }
    return err;
}

/* ---- the name object ---- */

static CK_ATTRIBUTE_TYPE type_for(const struct object *part)
{
    return named_part(part) == KEY_NAME_KEY ? NAMED_RETURN_LABEL : NAMED_RETURN_PUBLIC_LABEL;
}

/* An older node would change labels and rotate without telling the name object. */
static void state_label(const struct edits *edits, struct amendment *head,
                        const struct object *part)
{
    struct bytes label = label_of(part);

    if (label.size > LABELS_KEPT_SIZE_MAX || named_is_retired(part) ||
        !view_allows(edits->request->node->view, FEATURE_VERSION_IDS)) {
        named_return_forget_label(head, type_for(part));
    } else if (bytes_compare(label, object_bytes(head->object, type_for(part))) != 0) {
        amendment_put(head, type_for(part), label);
    }
}

QH_RESULT labels_adopt(struct edits *edits, const struct object *part)
{
    struct amendment head = {.object = edits_head_of(edits, part)};

    if (head.object != NULL && named_part(part) != KEY_NAME_HMAC &&
        named_version(part) == named_version(head.object)) {
        state_label(edits, &head, part);
    }
    return edits_amend(edits, &head, NULL);
}

QH_RESULT labels_keep(struct edits *edits, const struct object *part)
{
    const struct object *head = edits_head_of(edits, part);

    return head != NULL && object_bytes(head, type_for(part)).size == 0 ? labels_adopt(edits, part)
                                                                        : QH_OK;
}

/* ---- certificates ---- */

struct followers {
    struct edits *edits;
    const struct object *newest; /* its private key */
    struct bytes label;          /* that the certificates have */
    enum qh_err (*follow)(struct followers *followers, const struct object *certificate);
    unsigned own_count, other_count; /* of the newest version, and of the others */
};

/* A user can give its key any CKA_ID, so the certificate must also contain the public key. */
static bool certifies(const struct object *certificate, const struct object *key)
{
    const struct bytes value = object_bytes(certificate, CKA_VALUE);
    const struct bytes info = object_bytes(key, CKA_PUBLIC_KEY_INFO);

    return bytes_compare(object_bytes(certificate, CKA_ID), object_bytes(key, CKA_ID)) == 0 &&
           info.size > 0 && value.size >= info.size &&
           memmem(value.base, value.size, info.base, info.size) != NULL;
}

static QH_RESULT relabel_certificate(struct edits *edits, const struct amendment *amendment)
{
    return object_flag(amendment->object, CKA_MODIFIABLE) &&
                   !object_flag(amendment->object, CKA_TRUSTED)
               ? edits_amend(edits, amendment, NULL)
               : QH_OK;
}

static QH_RESULT follow_newest(struct followers *followers, const struct object *certificate)
{
    struct amendment amendment = {.object = certificate};

    if (!certifies(certificate, followers->newest) || followers->own_count++ >= CERTIFICATES_MAX) {
        return QH_OK;
    }
    amendment_put(&amendment, CKA_LABEL, label_of(followers->newest));
    return relabel_certificate(followers->edits, &amendment);
}

/* Find the private key of a version that @certificate belongs to. With @member, only that name
 * counts. *ret_key is NULL if there is none. */
static QH_RESULT find_certified(const struct edits *edits, const struct object *certificate,
                                const struct object *member, const struct object **ret_key)
{
    const struct attribute wanted = {CKA_ID, object_bytes(certificate, CKA_ID)};
    const struct view_query query = {.partition = edits->context.partition->id,
                                     .template = {&wanted, 1},
                                     .with_private = true,
                                     .limit = PAGE_MAX,
                                     .steps = UINT_MAX};
    struct view_page page = {.list = NULL};
    enum qh_err err =
        wanted.value.size > 0 ? view_find(edits->request->node->view, &query, &page) : QH_OK;

    *ret_key = NULL;
    for (unsigned i = 0; i < page.count + edits->count; i++) {
        const struct object *key =
            i < page.count ? page.list[i]->object : edits->list[i - page.count].object;

        if (key != NULL && named_part(key) == KEY_NAME_KEY && share_folder(key, certificate) &&
            (member == NULL || named_same_series(key, member)) && certifies(certificate, key)) {
            *ret_key = key;
        }
    }
    free(page.list);
    return err;
}

static QH_RESULT follow_other(struct followers *followers, const struct object *certificate)
{
    struct amendment amendment = {.object = certificate};
    const struct object *key;
    enum qh_err err;

    if (certifies(certificate, followers->newest) || followers->other_count >= CERTIFICATES_MAX) {
        return QH_OK;
    }
    err = find_certified(followers->edits, certificate, followers->newest, &key);
    if (err != QH_OK || key == NULL) {
        return err;
    }
    named_retire(&amendment, named_beside(key, KEY_NAME_KEY));
    followers->other_count++;
    return relabel_certificate(followers->edits, &amendment);
}

static QH_RESULT offer_follower(struct followers *followers, const struct object *object)
{
    return object != NULL && object->object_class == CKO_CERTIFICATE &&
                   share_folder(object, followers->newest) &&
                   bytes_compare(label_of(object), followers->label) == 0
               ? followers->follow(followers, object)
               : QH_OK;
}

static enum qh_err visit_follower(void *data, const struct view_object *found)
{
    struct followers *followers = data;

    return offer_follower(followers, edits_get(followers->edits, found->id));
}

/* Earlier steps of the change may have brought a certificate back, or given it the label. */
static QH_RESULT visit_followers(struct followers *followers)
{
    const struct edits *edits = followers->edits;
    enum qh_err err = labels_visit(&edits->context, followers->newest, followers->label,
                                   CKO_CERTIFICATE, visit_follower, followers);

    for (unsigned i = 0; err == QH_OK && i < edits->count; i++) {
        err = offer_follower(followers, edits->list[i].object);
    }
    return err;
}

/* Java finds a key by the label of its certificate. A rotation therefore leaves the label to the
 * old certificate unless the new version has one. */
static QH_RESULT move_certificates(struct edits *edits, const struct object *head,
                                   struct labels_move move)
{
    const struct named_place place = {head, move.to, KEY_NAME_KEY};
    struct followers followers = {edits, edits_part(edits, place), .follow = follow_newest};
    struct amendment retired = {.object = head};
    enum qh_err err;

    if (followers.newest == NULL || followers.newest->object_class != CKO_PRIVATE_KEY ||
        named_is_retired(followers.newest)) {
        return QH_OK;
    }
    named_retire(&retired, place);
    followers.label = retired.list[0].value;
    err = visit_followers(&followers);
    followers.label = label_of(followers.newest);
    if (err == QH_OK && followers.own_count == 0) {
        err = visit_followers(&followers);
    }
    followers.follow = follow_other;
    return err == QH_OK && (followers.own_count > 0 || move.to < move.from)
               ? visit_followers(&followers)
               : err;
}

QH_RESULT labels_sort_certificates(struct edits *edits, const struct object *object)
{
    const struct object *key = object, *head = NULL;
    enum qh_err err =
        object->object_class == CKO_CERTIFICATE ? find_certified(edits, object, NULL, &key) : QH_OK;

    if (err == QH_OK && key != NULL && key->object_class == CKO_PRIVATE_KEY &&
        named_part(key) == KEY_NAME_KEY) {
        head = edits_head_of(edits, key);
    }
    if (head == NULL) {
        return err;
    }
    return move_certificates(
        edits, head, (struct labels_move){.from = named_version(head), .to = named_version(head)});
}

/* ---- the versions ---- */

static QH_RESULT give(struct edits *edits, struct named_place place, struct bytes label)
{
    struct amendment amendment = {.object = edits_part(edits, place)};

    if (amendment.object != NULL && named_is_retired(amendment.object)) {
        amendment_put(&amendment, CKA_LABEL, label);
    }
    return edits_amend(edits, &amendment, NULL);
}

/* A public half may have another label than its key, and passes that one on. */
QH_RESULT labels_give(struct edits *edits, struct amendment *head, uint64_t version,
                      struct labels_move *ret_move)
{
    struct named_place from = {head->object, named_version(head->object), KEY_NAME_KEY};
    struct named_place to = {head->object, version, KEY_NAME_KEY};
    const struct object *key = edits_part(edits, from);
    struct bytes label = named_return_label(head->object);
    bool retires = key == NULL || named_return_has_label(head->object, key);
    enum qh_err err = QH_OK;

    *ret_move =
        (struct labels_move){from.version, version, retires, from.version > 0 && key == NULL};
    for (; err == QH_OK && to.part < KEY_NAME_HMAC; from.part++, to.part++) {
        const struct object *old = edits_part(edits, from);

        if (retires && old != NULL && !named_is_retired(old)) {
            label = label_of(old);
        } else if (to.part == KEY_NAME_PUBLIC) {
            label = named_return_public_label(head->object, label);
        }
        err = give(edits, to, label);
        if (err == QH_OK && version > from.version && edits_part(edits, to) != NULL) {
            state_label(edits, head, edits_part(edits, to));
        }
    }
    return err;
}

static QH_RESULT retire(struct edits *edits, struct named_place place)
{
    struct amendment amendment = {.object = edits_part(edits, place)};

    if (amendment.object != NULL) {
        named_retire(&amendment, place);
    }
    return edits_amend(edits, &amendment, NULL);
}

QH_RESULT labels_take(struct edits *edits, const struct object *head, struct labels_move move)
{
    enum qh_err err = QH_OK;

    for (enum key_name_part part = KEY_NAME_KEY; err == QH_OK && part < KEY_NAME_HMAC; part++) {
        const struct named_place place = {head, move.to, part};

        err = move.retires ? retire(edits, (struct named_place){head, move.from, part}) : QH_OK;
        if (err == QH_OK && (move.lacked || !move.retires) && edits_part(edits, place) != NULL) {
            err = labels_retire_namesakes(edits, place);
        }
    }
    return err == QH_OK ? move_certificates(edits, head, move) : err;
}

struct namesakes {
    struct edits *edits;
    const struct object *newest;
};

static QH_RESULT retire_namesake(const struct namesakes *namesakes, const struct object *other)
{
    const struct object *newest = namesakes->newest;

    return other != NULL && named_version(other) < named_version(newest) &&
                   named_is_at(other, (struct named_place){newest, named_version(other),
                                                           named_part(newest)}) &&
                   bytes_compare(label_of(other), label_of(newest)) == 0
               ? retire(namesakes->edits, named_beside(other, named_part(other)))
               : QH_OK;
}

static enum qh_err visit_namesake(void *data, const struct view_object *found)
{
    const struct namesakes *namesakes = data;

    return retire_namesake(namesakes, edits_get(namesakes->edits, found->id));
}

QH_RESULT labels_retire_namesakes(struct edits *edits, struct named_place place)
{
    struct namesakes namesakes = {edits, edits_part(edits, place)};
    enum qh_err err = labels_visit(&edits->context, namesakes.newest, label_of(namesakes.newest),
                                   namesakes.newest->object_class, visit_namesake, &namesakes);

    for (unsigned i = 0; err == QH_OK && i < edits->count; i++) {
        err = retire_namesake(&namesakes, edits->list[i].object);
    }
    return err;
}
