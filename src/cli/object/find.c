/* Finds objects by the name that a command was given. See find.h. */
#include "cli/object/find.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cryptoki.h"
#include "base/explain.h"
#include "base/key_name.h"
#include "base/text.h"
#include "cli/object/describe.h"
#include "client/core/error.h"

/* ---- asking ---- */

int keyfind_query(struct cli *cli, struct quadhsm_token *token, const struct attrlist *query,
                  const char *name, struct objects *ret_found)
{
    int err = quadhsm_find(token, query->list, query->count, KEYFIND_MAX, &ret_found->list,
                           &ret_found->count);

    if (err == QUADHSM_OK) {
        err = (int)freshness_check(&cli->freshness);
    }
    return err == QUADHSM_OK ? EXIT_DONE : cli_fail(cli, err, "looking for %s", name);
}

int keyfind_query_visible(struct cli *cli, struct quadhsm_token *token,
                          const struct attrlist *query, const char *name, struct objects *ret_found)
{
    int err = quadhsm_find(token, query->list, query->count, KEYFIND_MAX, &ret_found->list,
                           &ret_found->count);

    if (err == QUADHSM_OK || error_reason_for(err) == DETAIL_REASON_RIGHT_MISSING) {
        err = (int)freshness_check(&cli->freshness);
    }
    return err == QUADHSM_OK ? EXIT_DONE : cli_fail(cli, err, "looking for %s", name);
}

/* The first error ends a search. Later steps then do nothing. */
struct search {
    struct quadhsm_token *token;
    struct keyref ref;
    struct keyfind *found;
    int err;
};

/* Move the objects of @list into the pool, except those that it has already. */
static void take(struct search *search, struct quadhsm_object **list, size_t count)
{
    struct keyfind *found = search->found;
    const size_t before = found->pool_count;
    struct quadhsm_object **pool =
        reallocarray(found->pool, before + count + 1, sizeof(struct quadhsm_object *));

    found->pool = pool != NULL ? pool : found->pool;
    search->err = pool != NULL ? search->err : QUADHSM_ENOMEM;
    for (size_t i = 0; i < count; i++) {
        bool is_new = pool != NULL;

        for (size_t k = 0; is_new && k < before; k++) {
            is_new = memcmp(pool[k]->id, list[i]->id, QUADHSM_OBJECT_ID_SIZE) != 0;
        }
        if (is_new) {
            pool[found->pool_count++] = list[i];
        } else {
            quadhsm_object_free(list[i]);
        }
    }
}

/* A text may also fit a key on which the user has no right, such as a name in another folder. That
 * is an error only if nothing else fits. */
static void defer_refusal(struct search *search)
{
    if (search->err != QUADHSM_OK && error_reason_for(search->err) == DETAIL_REASON_RIGHT_MISSING) {
        char *refusal = search->found->refusal;

        if (refusal[0] == '\0') {
            (void)snprintf(refusal, sizeof search->found->refusal, "%s", quadhsm_error_detail());
        }
        search->err = QUADHSM_OK;
    }
}

/* Read up to @limit objects with these attributes, or all of them if @limit is 0. */
static void read_with(struct search *search, const struct attrlist *query, size_t limit)
{
    MEMORY_SCOPED struct quadhsm_object **list = NULL;
    size_t count = 0;

    if (search->err == QUADHSM_OK) {
        search->err = quadhsm_find(search->token, query->list, query->count, limit, &list, &count);
        defer_refusal(search);
    }
    take(search, list, count);
}

/* The same for @wanted in @folder, or in any folder if that is empty. */
static void read_in(struct search *search, struct bytes folder, const struct attrlist *wanted)
{
    struct attrlist query = {.count = 0};

    attrlist_add_all(&query, wanted);
    if (folder.size > 0) {
        attrlist_add_bytes(&query, CKA_QUADHSM_FOLDER, folder);
    }
    read_with(search, &query, KEYFIND_MAX + 1);
}

static void read_object(struct search *search)
{
    struct quadhsm_object *object = NULL;
    int err = search->err == QUADHSM_OK ? quadhsm_read(search->token, search->ref.id, &object)
                                        : search->err;

    search->err = err == QUADHSM_ENOTFOUND ? QUADHSM_OK : err;
    take(search, &object, object != NULL ? 1 : 0);
}

/* ---- names ---- */

void keyfind_describe(const struct quadhsm_object *object, struct keyref_object *ret_object)
{
    struct bytes series = attribute_bytes(object, CKA_QUADHSM_SERIES);

    *ret_object = (struct keyref_object){.object_class = CK_UNAVAILABLE_INFORMATION,
                                         .label = attribute_bytes(object, CKA_LABEL),
                                         .key_id = attribute_bytes(object, CKA_ID),
                                         .folder = attribute_bytes(object, CKA_QUADHSM_FOLDER)};
    memcpy(ret_object->id, object->id, sizeof ret_object->id);
    (void)quadhsm_object_number(object, CKA_CLASS, &ret_object->object_class);
    ret_object->needs_officers = quadhsm_object_flag(object, CKA_QUADHSM_APPROVAL);
    ret_object->is_permanent = quadhsm_object_attribute(object, CKA_DESTROYABLE) != NULL &&
                               !quadhsm_object_flag(object, CKA_DESTROYABLE);
    if (series.size > KEY_NAME_SERIES_SIZE) {
        memcpy(ret_object->series, series.base, KEY_NAME_SERIES_SIZE);
        ret_object->name = attribute_bytes(object, CKA_QUADHSM_NAME);
        (void)quadhsm_object_number(object, CKA_QUADHSM_CREATED_AT, &ret_object->created_unix_s);
        ret_object->version = (uint32_t)attribute_number(object, CKA_QUADHSM_VERSION, 0);
    }
    if (series.size == KEY_NAME_SERIES_SIZE + 1) {
        ret_object->part = (enum key_name_part)series.base[KEY_NAME_SERIES_SIZE];
    }
}

static const struct quadhsm_object *head_of(const struct keyfind *found, struct bytes name)
{
    for (size_t i = 0; name.size > 0 && i < found->pool_count; i++) {
        if (attrlist_class_is(found->pool[i], CKO_DATA) &&
            bytes_compare(attribute_bytes(found->pool[i], CKA_QUADHSM_NAME), name) == 0) {
            return found->pool[i];
        }
    }
    return NULL;
}

/* Read the name object of @name and the parts of @version, which is 0 for the newest one. */
static void read_version(struct search *search, struct bytes folder, struct bytes name,
                         uint64_t version)
{
    const struct quadhsm_attribute named = quadhsm_bytes(CKA_QUADHSM_NAME, name.base, name.size);
    const struct quadhsm_object *head;
    char label[KEY_NAME_LABEL_ROOM];

    (void)snprintf(label, sizeof label, "%.*s" KEY_NAME_SUFFIX, (int)name.size,
                   (const char *)name.base);
    read_in(search, folder, ATTRLIST(named, quadhsm_text(CKA_LABEL, label)));
    head = head_of(search->found, name);
    if (head != NULL &&
        (version > 0 || quadhsm_object_number(head, CKA_QUADHSM_VERSION, &version))) {
        read_with(search, ATTRLIST(named, quadhsm_number(CKA_QUADHSM_VERSION, version)),
                  KEYFIND_MAX);
    }
}

/* No index has the series, but a partition has few names. */
static void read_series(struct search *search)
{
    OBJECTS_SCOPED struct objects heads = {0};
    struct keyref_object head;

    if (search->err == QUADHSM_OK) {
        search->err = quadhsm_find_names(search->token, &heads.list, &heads.count);
    }
    for (size_t i = 0; i < heads.count; i++) {
        keyfind_describe(heads.list[i], &head);
        if ((keyref_hits(&search->ref, &head) & KEYREF_BY_SERIES) != 0 &&
            search->found->pool_count == 0) {
            read_version(search, head.folder, head.name, 0);
        }
    }
}

/* ---- choosing ---- */

/* Older nodes bring the versions of an earlier name back as ordinary keys with their labels. Beside
 * the present name, only an id finds such a key. */
static QH_RESULT add_described(struct keyfind *found, struct quadhsm_object *object)
{
    struct keyref_object described, head;

    keyfind_describe(object, &described);
    described.source = object;
    if (described.name.size > 0) {
        const struct quadhsm_object *present = head_of(found, described.name);

        if (present != NULL) {
            keyfind_describe(present, &head);
        }
        if (present == NULL || memcmp(head.series, described.series, sizeof head.series) != 0) {
            described.label.size = present == NULL ? described.label.size : 0;
            described.name.size = 0;
        }
    }
    return keyref_add(&found->set, &described);
}

static void choose(const struct cli *cli, struct search *search)
{
    struct keyfind *found = search->found;
    const struct keyref_object *member;

    if (search->err == QUADHSM_OK) {
        search->err = (int)freshness_check(&cli->freshness);
    }
    keyref_close(&found->set);
    found->set.own_folder = text_bytes(found->own_folder);
    for (size_t i = 0; search->err == QUADHSM_OK && i < found->pool_count; i++) {
        search->err = (int)add_described(found, found->pool[i]);
    }
    keyref_resolve(&found->set, (const char *)search->ref.text.base);
    member = keyref_member(&found->set);
    found->head = member != NULL ? head_of(found, member->name) : NULL;
    found->count = 0;
    for (size_t i = 0; i < found->set.count; i++) {
        if (found->set.list[i].mark == KEYREF_NAMED && found->count == KEYFIND_MAX) {
            found->more = true;
        } else if (found->set.list[i].mark == KEYREF_NAMED) {
            found->objects[found->count++] = found->set.list[i].source;
        }
    }
}

/* An id or a label may stand for a part of a version, whose name has not been read yet. */
static void read_rest(struct search *search)
{
    const size_t count = search->found->pool_count;
    struct keyref_object object;

    for (size_t i = 0; i < count; i++) {
        unsigned hits;

        keyfind_describe(search->found->pool[i], &object);
        hits = keyref_hits(&search->ref, &object);
        if (object.name.size > 0 && hits != 0 && (hits & KEYREF_BY_NAME) == 0) {
            read_version(search, object.folder, object.name, object.version);
            return;
        }
    }
}

/* ---- folders ---- */

static bool has_folders(const struct keyfind *found)
{
    for (size_t i = 0; i < found->pool_count; i++) {
        if (attribute_bytes(found->pool[i], CKA_QUADHSM_FOLDER).size > 0) {
            return true;
        }
    }
    return false;
}

/* Only the node knows the user's folder, for which an empty one stands in a search. Asking for it
 * also finds the user's objects if others with their label are too many, or are forbidden. */
static void read_own(struct search *search, struct quadhsm_attribute wanted)
{
    const struct quadhsm_attribute query[] = {wanted, quadhsm_text(CKA_QUADHSM_FOLDER, "")};
    MEMORY_SCOPED struct quadhsm_object **list = NULL;
    char *own_folder = search->found->own_folder;
    struct bytes folder = {0};
    size_t count = 0;

    if (search->err == QUADHSM_OK &&
        (has_folders(search->found) || search->found->refusal[0] != '\0')) {
        search->err = quadhsm_find(search->token, query, 2, KEYFIND_MAX + 1, &list, &count);
        defer_refusal(search);
    }
    if (count > 0) {
        folder = attribute_bytes(list[0], CKA_QUADHSM_FOLDER);
    }
    if (folder.size > 0) {
        (void)snprintf(own_folder, sizeof search->found->own_folder, "%.*s", (int)folder.size,
                       (const char *)folder.base);
        search->ref.own_folder = text_bytes(own_folder);
    }
    take(search, list, count);
}

/* ---- finding ---- */

/* Read the objects that have the text as their label, name or CKA_ID. */
static void read_chosen(struct search *search)
{
    const struct keyref *ref = &search->ref;
    const struct quadhsm_attribute label = quadhsm_bytes(CKA_LABEL, ref->text.base, ref->text.size);
    const struct quadhsm_attribute id = quadhsm_bytes(CKA_ID, ref->id, ref->id_size);

    read_with(search, ATTRLIST(label), KEYFIND_MAX + 1);
    read_own(search, label);
    if (ref->folder.size > 0) {
        read_in(search, ref->folder,
                ATTRLIST(quadhsm_bytes(CKA_LABEL, ref->label.base, ref->label.size)));
    }
    if (ref->name.size > 0) {
        read_version(search, ref->folder, ref->name, ref->version);
    }
    if (ref->name.size > 0 && ref->folder.size == 0 && ref->own_folder.size == 0) {
        read_own(search, quadhsm_bytes(CKA_QUADHSM_NAME, ref->name.base, ref->name.size));
    }
    if (ref->id_size > 0) {
        read_in(search, ref->folder, ATTRLIST(id));
    }
    if (ref->id_size > 0 && ref->folder.size == 0) {
        read_own(search, id);
    }
}

static size_t count_by_label(const struct search *search)
{
    struct keyref_object object;
    size_t count = 0;

    for (size_t i = 0; i < search->found->pool_count; i++) {
        keyfind_describe(search->found->pool[i], &object);
        count += (keyref_hits(&search->ref, &object) & KEYREF_BY_LABEL) != 0;
    }
    return count;
}

static int find_named(struct cli *cli, struct quadhsm_token *token, const char *name, bool parts,
                      struct keyfind *ret_found)
{
    struct search search = {.token = token, .found = ret_found};
    const struct keyref *ref = &search.ref;

    *ret_found = (struct keyfind){.count = 0};
    keyref_read(name, &search.ref);
    if (ref->text.size == 0) {
        return EXIT_DONE;
    }
    read_chosen(&search);
    ret_found->more = count_by_label(&search) > KEYFIND_MAX;
    if (ref->id_size == QUADHSM_OBJECT_ID_SIZE) {
        read_object(&search);
    }
    if (parts && ref->id_size == KEY_NAME_SERIES_SIZE && ret_found->pool_count == 0) {
        read_series(&search);
    }
    if (parts) {
        read_rest(&search);
    }
    choose(cli, &search);
    return search.err == QUADHSM_OK ? EXIT_DONE : cli_fail(cli, search.err, "looking for %s", name);
}

int keyfind_add_versions(struct cli *cli, struct quadhsm_token *token, struct bytes key_name,
                         const char *name, struct keyfind *found)
{
    struct search search = {.token = token, .found = found};

    keyref_read(name, &search.ref);
    read_with(&search, ATTRLIST(quadhsm_bytes(CKA_QUADHSM_NAME, key_name.base, key_name.size)), 0);
    choose(cli, &search);
    return search.err == QUADHSM_OK ? EXIT_DONE
                                    : cli_fail(cli, search.err, "listing the versions of %s", name);
}

/* The gateway follows a name, and PKCS#11 applications follow a label. If these are different keys,
 * neither is a safe guess. A use needs the id of a version, and not that of a whole name. */
static int refuse_lost_name(struct cli *cli, struct keyref_set *set, const char *name, bool parts)
{
    char detail[KEYREF_DETAIL_ROOM];
    bool lost = false;

    for (size_t i = 0; i < set->count; i++) {
        lost = lost ||
               (set->list[i].mark == KEYREF_RIVAL && (set->list[i].hits & KEYREF_BY_NAME) != 0);
    }
    for (size_t i = 0; lost && !parts && i < set->count; i++) {
        struct keyref_object *object = &set->list[i];

        object->hits &=
            keyref_is_head(object) || object->part == KEY_NAME_HMAC ? 0 : ~KEYREF_BY_SERIES;
    }
    return lost ? cli_refuse(cli, QH_EINVAL, keyref_explain(set, detail), "key %s", name)
                : EXIT_DONE;
}

static int open_named(struct cli *cli, struct quadhsm_token *token, const char *name, bool parts,
                      struct keyfind *ret_found)
{
    int status = find_named(cli, token, name, parts, ret_found);

    return status == EXIT_DONE ? refuse_lost_name(cli, &ret_found->set, name, parts) : status;
}

int keyfind_check_rights(struct cli *cli, const struct keyfind *found, const struct keyref_set *set,
                         const char *name)
{
    if (set->kind != KEYREF_NOTHING || found->refusal[0] == '\0') {
        return EXIT_DONE;
    }
    error_set_detail("%s", found->refusal);
    error_set_reason(DETAIL_REASON_RIGHT_MISSING);
    return cli_fail(cli, QUADHSM_EPOLICY, "looking for %s", name);
}

int keyfind_open(struct cli *cli, struct quadhsm_token *token, const char *name,
                 struct keyfind *ret_found)
{
    int status = open_named(cli, token, name, false, ret_found);

    return status == EXIT_DONE ? keyfind_check_rights(cli, ret_found, &ret_found->set, name)
                               : status;
}

bool keyfind_same_folder(const struct quadhsm_object *object, const struct quadhsm_object *other)
{
    return bytes_compare(attribute_bytes(object, CKA_QUADHSM_FOLDER),
                         attribute_bytes(other, CKA_QUADHSM_FOLDER)) == 0;
}

bool keyfind_private_of(struct quadhsm_token *token, const struct quadhsm_object *object,
                        struct keyinfo *ret_info)
{
    const struct bytes id = attribute_bytes(object, CKA_ID);
    const struct quadhsm_attribute wanted[] = {quadhsm_number(CKA_CLASS, CKO_PRIVATE_KEY),
                                               quadhsm_bytes(CKA_ID, id.base, id.size)};
    OBJECTS_SCOPED struct objects keys = {0};

    if (id.size == 0 ||
        quadhsm_find(token, wanted, 2, KEYFIND_MAX, &keys.list, &keys.count) != QUADHSM_OK) {
        return false;
    }
    for (size_t i = 0; i < keys.count; i++) {
        if (keyfind_same_folder(object, keys.list[i])) {
            keyinfo_of(keys.list[i], ret_info);
            return true;
        }
    }
    return false;
}

/* An application may label only the public half of a pair. */
static void warn_of_private(const struct cli *cli, struct quadhsm_token *token,
                            const struct quadhsm_object *public)
{
    struct keyinfo info;

    if (keyfind_private_of(token, public, &info)) {
        cli_notice(
            cli,
            "this is only a public key, and its private key stays as it is: give the id %s%s%s "
            "for both",
            KEYINFO_WITH_FOLDER(info, id));
    }
}

int keyfind_open_unchecked(struct cli *cli, struct quadhsm_token *token, const char *name,
                           struct keyfind *ret_found)
{
    int status = open_named(cli, token, name, true, ret_found);
    const struct quadhsm_object *public = NULL;
    bool has_private = false;

    for (size_t i = 0; status == EXIT_DONE && i < ret_found->count; i++) {
        const struct quadhsm_object *object = ret_found->objects[i];

        public = attrlist_class_is(object, CKO_PUBLIC_KEY) ? object : public;
        has_private = has_private || attrlist_class_is(object, CKO_PRIVATE_KEY);
    }
    if (public != NULL && !has_private && ret_found->head == NULL) {
        warn_of_private(cli, token, public);
    }
    return status;
}

int keyfind_open_parts(struct cli *cli, struct quadhsm_token *token, const char *name,
                       struct keyfind *ret_found)
{
    int status = keyfind_open_unchecked(cli, token, name, ret_found);

    return status == EXIT_DONE ? keyfind_check_rights(cli, ret_found, &ret_found->set, name)
                               : status;
}

int keyfind_open_name(struct cli *cli, struct quadhsm_token *token, const char *name,
                      struct keyfind *ret_found)
{
    const struct keyref_set *set = &ret_found->set;
    char detail[KEYREF_DETAIL_ROOM];
    int status = find_named(cli, token, name, true, ret_found);

    if (status != EXIT_DONE) {
        return status;
    }
    if (set->straddles) {
        return cli_refuse(cli, QH_EINVAL, keyref_explain(set, detail), "key %s", name);
    }
    ret_found->head = set->several ? NULL : ret_found->head;
    for (size_t i = 0; i < set->count; i++) {
        if (keyref_is_head(&set->list[i]) && (set->list[i].hits & KEYREF_BY_NAME) != 0) {
            ret_found->head = set->list[i].source;
        }
    }
    if (ret_found->head == NULL && keyref_explain_folder(set, name, NULL, detail) != NULL) {
        return cli_refuse(cli, QH_ENOTFOUND, detail, "the name %s", name);
    }
    return ret_found->head != NULL ? EXIT_DONE : refuse_lost_name(cli, &ret_found->set, name, true);
}

void keyfind_close(struct keyfind *found)
{
    quadhsm_objects_free(found->pool, found->pool_count);
    keyref_close(&found->set);
    *found = (struct keyfind){.count = 0};
}

bool keyfind_agrees(const struct quadhsm_object *object, const struct attrlist *wanted)
{
    for (size_t i = 0; i < wanted->count; i++) {
        const struct quadhsm_attribute *has =
            quadhsm_object_attribute(object, wanted->list[i].type);

        if (has != NULL && (has->size != wanted->list[i].size ||
                            memcmp(has->value, wanted->list[i].value, has->size) != 0)) {
            return false;
        }
    }
    return true;
}

static bool is_of(const struct quadhsm_object *object, unsigned classes)
{
    uint64_t object_class = attribute_number(object, CKA_CLASS, CK_UNAVAILABLE_INFORMATION);

    return (object_class == CKO_PUBLIC_KEY && (classes & KEYFIND_PUBLIC) != 0) ||
           (object_class == CKO_PRIVATE_KEY && (classes & KEYFIND_PRIVATE) != 0) ||
           (object_class == CKO_SECRET_KEY && (classes & KEYFIND_SECRET) != 0);
}

int keyfind_fail_none(struct cli *cli, const struct keyfind *found, const char *name)
{
    char room[KEYREF_DETAIL_ROOM];
    const char *detail = keyref_explain_folder(
        &found->set, name, "\n`quadhsm key list` shows which exist; write a label or an id", room);
    struct keyinfo info;
    struct keyref ref;

    keyref_read(name, &ref);
    if (found->more) {
        return cli_refuse(cli, QH_EINVAL,
                          explain_text("too many keys have this name; the limit is %u objects: "
                                       "give an object's id from `quadhsm key list --json`",
                                       KEYFIND_MAX),
                          "key %s", name);
    }
    if (found->count > 0 && attrlist_class_is(found->objects[0], CKO_DATA) &&
        attribute_bytes(found->objects[0], CKA_QUADHSM_NAME).size > 0 &&
        memcmp(ref.id, found->objects[0]->id, QUADHSM_OBJECT_ID_SIZE) != 0) {
        detail =
            "the newest version of this name is destroyed: make the next one with `quadhsm key "
            "rotate`, restore it with `quadhsm key undelete`, or name an older one as NAME:vN";
    } else if (found->count > 0) {
        keyinfo_of(found->objects[0], &info);
        detail = explain_text("this name matches an object of the type \"%s\", but no key that the "
                              "command can use; `quadhsm key list` shows the keys",
                              info.type);
    }
    return cli_refuse(cli, QH_ENOTFOUND, detail, "key %s", name);
}

struct quadhsm_object *keyfind_only(struct cli *cli, const struct keyfind *found, unsigned classes,
                                    const char *name)
{
    struct quadhsm_object *only = NULL;
    unsigned count = 0;

    for (size_t i = 0; i < found->count; i++) {
        if (is_of(found->objects[i], classes)) {
            only = found->objects[i];
            count++;
        }
    }
    if (count == 0 && !found->more) {
        (void)keyfind_fail_none(cli, found, name);
        return NULL;
    }
    if (count != 1 || found->more) {
        (void)output_fail(
            &cli->output, QH_EINVAL,
            "this name matches several keys; give an object's id from `quadhsm key list --json`",
            "key %s", name);
        return NULL;
    }
    return only;
}

/* ---- commands that cannot be undone ---- */

int keyfind_check_label(struct cli *cli, struct quadhsm_token *token, const char *name,
                        struct keyfind *found)
{
    const struct keyref_object *holder = keyref_label_holder(&found->set);
    char detail[KEYREF_DETAIL_ROOM];
    int status =
        holder != NULL ? keyfind_add_versions(cli, token, holder->name, name, found) : EXIT_DONE;

    return status == EXIT_DONE && keyref_explain_label(&found->set, detail) != NULL
               ? output_fail(&cli->output, QH_EREFUSED, detail, "key %s", name)
               : status;
}

int keyfind_check_destroyable(struct cli *cli, const struct keyref_object *object)
{
    return object->is_permanent
               ? output_fail(&cli->output, QH_EREADONLY,
                             "nothing was destroyed, because CKA_DESTROYABLE of this object is "
                             "false: it ends only with the whole partition",
                             "destroying key %.*s", (int)object->label.size,
                             (const char *)object->label.base)
               : EXIT_DONE;
}

/* Return the key of a name's newest version if it is marked, or else NULL. */
static const struct keyref_object *marked_newest(const struct keyref_set *set)
{
    for (size_t i = 0; i < set->count; i++) {
        const struct keyref_object *head = &set->list[i];
        bool stays = keyref_is_head(head) && head->until_unix_s == 0 && head->mark < KEYREF_PART;

        for (size_t k = 0; stays && k < set->count; k++) {
            const struct keyref_object *key = &set->list[k];

            if (key->mark >= KEYREF_PART && key->until_unix_s == 0 && key->part == KEY_NAME_KEY &&
                key->version == head->version && bytes_compare(key->name, head->name) == 0) {
                return key;
            }
        }
    }
    return NULL;
}

static void say_no_newest(struct cli *cli, struct quadhsm_token *token,
                          const struct keyref_object *gone)
{
    const struct quadhsm_attribute wanted =
        quadhsm_bytes(CKA_QUADHSM_NAME, gone->name.base, gone->name.size);
    OBJECTS_SCOPED struct objects found = {0};
    char name[KEYREF_NAME_ROOM];

    (void)keyref_full_name(gone, name);
    if (quadhsm_find(token, &wanted, 1, 2, &found.list, &found.count) == QUADHSM_OK &&
        found.count == 1) {
        output_say(&cli->output,
                   "the name %s has no version left, and stays taken; `quadhsm key destroy %s` "
                   "frees it",
                   name, name);
    } else {
        output_say(&cli->output,
                   "%s has no newest version now, so applications find no key by its label; "
                   "`quadhsm key rotate %s` makes one",
                   name, name);
    }
}

uint64_t keyfind_say_newest(struct cli *cli, struct quadhsm_token *token,
                            const struct keyref_set *set)
{
    const struct keyref_object *gone = marked_newest(set);
    OBJECT_SCOPED struct quadhsm_object *head = NULL;
    char name[KEYREF_NAME_ROOM];
    uint64_t newest = 0;

    if (gone == NULL) {
        return 0;
    }
    (void)snprintf(name, sizeof name, "%.*s", (int)gone->name.size, (const char *)gone->name.base);
    if (quadhsm_find_name(token, name, &head) == QUADHSM_OK) {
        (void)quadhsm_object_number(head, CKA_QUADHSM_VERSION, &newest);
    }
    if (newest == gone->version) {
        say_no_newest(cli, token, gone);
    }
    if (newest == 0 || newest >= gone->version) {
        return 0;
    }
    (void)keyref_full_name(gone, name);
    output_say(&cli->output,
               "version %" PRIu64 " is the newest of %s again, and has its label unless it has "
               "its own; if it must not encrypt or sign, run `quadhsm key rotate %s`",
               newest, name, name);
    return newest;
}
