/* Finds objects by the name that a command was given. See find.h. */
#include "cli/object/find.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cryptoki.h"
#include "base/explain.h"
#include "base/key_name.h"
#include "base/number.h"
#include "base/text.h"
#include "cli/object/describe.h"
#include "client/api/resolve.h"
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

/* ---- finding ---- */

void keyfind_describe(const struct quadhsm_object *object, struct keyref_object *ret_object)
{
    resolve_describe_object(object, ret_object);
}

/* Move the objects of @list into the pool, except those that it has already. */
static int take(struct keyfind *found, struct quadhsm_object **list, size_t *count)
{
    const size_t before = found->pool_count;
    struct quadhsm_object **pool =
        reallocarray(found->pool, before + *count + 1, sizeof(struct quadhsm_object *));

    if (pool == NULL) {
        return QUADHSM_ENOMEM;
    }
    found->pool = pool;
    for (size_t i = 0; i < *count; i++) {
        bool is_new = true;

        for (size_t k = 0; is_new && k < before; k++) {
            is_new = memcmp(pool[k]->id, list[i]->id, QUADHSM_OBJECT_ID_SIZE) != 0;
        }
        if (is_new) {
            pool[found->pool_count++] = list[i];
        } else {
            quadhsm_object_free(list[i]);
        }
    }
    *count = 0;
    return QUADHSM_OK;
}

/* Mark the objects of the pool, whose folders the node has chosen. */
static int choose(const struct cli *cli, const char *name, struct keyfind *found)
{
    struct keyref_set set = {.scope = KEYREF_ANYWHERE};
    const struct keyref_object *member, *head;
    enum qh_err err = freshness_check(&cli->freshness);

    for (size_t i = 0; err == QH_OK && i < found->pool_count; i++) {
        struct keyref_object object;

        keyfind_describe(found->pool[i], &object);
        object.source = found->pool[i];
        err = keyref_add(&set, &object);
    }
    memcpy(set.elsewhere, found->set.elsewhere, sizeof set.elsewhere);
    keyref_drop_orphans(&set);
    keyref_resolve(&set, name);
    keyref_close(&found->set);
    found->set = set;
    member = keyref_member(&set);
    head = member != NULL ? keyref_head_of(&set, member->name) : NULL;
    found->head = head != NULL ? head->source : NULL;
    found->count = 0;
    for (size_t i = 0; i < set.count; i++) {
        if (set.list[i].mark == KEYREF_NAMED && found->count == KEYFIND_MAX) {
            found->more = true;
        } else if (set.list[i].mark == KEYREF_NAMED) {
            found->objects[found->count++] = set.list[i].source;
        }
    }
    return (int)err;
}

/* A missing right is kept for keyfind_check_rights(), because the trash may have the key. */
static int find_named(struct cli *cli, struct quadhsm_token *token, const char *name,
                      enum keyfind_aim aim, struct keyfind *ret_found)
{
    const struct resolve_question question = {.text = text_bytes(name),
                                              .with_parts = aim != KEYFIND_USE,
                                              .strict = aim == KEYFIND_DESTROY};
    SCOPED(resolve_answer_close) struct resolve_answer answer = {.list = NULL};
    int err = name[0] != '\0' ? resolve_call(token, question, &answer) : QUADHSM_OK;

    *ret_found = (struct keyfind){.more = answer.more};
    memcpy(ret_found->set.elsewhere, answer.elsewhere, sizeof answer.elsewhere);
    if (err != QUADHSM_OK && error_reason_for(err) == DETAIL_REASON_RIGHT_MISSING) {
        (void)snprintf(ret_found->refusal, sizeof ret_found->refusal, "%s", quadhsm_error_detail());
        err = QUADHSM_OK;
    }
    if (err == QUADHSM_OK) {
        err = take(ret_found, answer.list, &answer.count);
    }
    if (err == QUADHSM_OK) {
        err = choose(cli, name, ret_found);
    }
    return err == QUADHSM_OK ? EXIT_DONE : cli_fail(cli, err, "looking for %s", name);
}

int keyfind_add_versions(struct cli *cli, struct quadhsm_token *token, struct bytes key_name,
                         const char *name, struct keyfind *found)
{
    const struct quadhsm_attribute named =
        quadhsm_bytes(CKA_QUADHSM_NAME, key_name.base, key_name.size);
    OBJECTS_SCOPED struct objects versions = {0};
    int err = quadhsm_find(token, &named, 1, 0, &versions.list, &versions.count);

    if (err == QUADHSM_OK || error_reason_for(err) == DETAIL_REASON_RIGHT_MISSING) {
        err = take(found, versions.list, &versions.count);
    }
    if (err == QUADHSM_OK) {
        err = choose(cli, name, found);
    }
    return err == QUADHSM_OK ? EXIT_DONE : cli_fail(cli, err, "listing the versions of %s", name);
}

/* A use needs the id of a version, and not that of a whole name. */
static int refuse_lost_name(struct cli *cli, struct keyref_set *set, const char *name, bool parts)
{
    char detail[KEYREF_DETAIL_ROOM];
    bool lost = keyref_has_lost_name(set);

    for (size_t i = 0; lost && !parts && i < set->count; i++) {
        struct keyref_object *object = &set->list[i];

        object->hits &=
            keyref_is_head(object) || object->part == KEY_NAME_HMAC ? 0 : ~KEYREF_BY_SERIES;
    }
    return lost ? cli_refuse(cli, QH_EINVAL, keyref_explain(set, detail), "key %s", name)
                : EXIT_DONE;
}

static int open_named(struct cli *cli, struct quadhsm_token *token, const char *name,
                      enum keyfind_aim aim, struct keyfind *ret_found)
{
    int status = find_named(cli, token, name, aim, ret_found);

    return status == EXIT_DONE ? refuse_lost_name(cli, &ret_found->set, name, aim != KEYFIND_USE)
                               : status;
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
    int status = open_named(cli, token, name, KEYFIND_USE, ret_found);

    return status == EXIT_DONE ? keyfind_check_rights(cli, ret_found, &ret_found->set, name)
                               : status;
}

bool keyfind_same_folder(const struct quadhsm_object *object, const struct quadhsm_object *other)
{
    return bytes_compare(attribute_bytes(object, CKA_QUADHSM_FOLDER),
                         attribute_bytes(other, CKA_QUADHSM_FOLDER)) == 0;
}

void keyfind_add_folder(struct attrlist *query, const struct quadhsm_object *object)
{
    const struct bytes folder = attribute_bytes(object, CKA_QUADHSM_FOLDER);

    if (folder.size > 0) {
        attrlist_add_bytes(query, CKA_QUADHSM_FOLDER, folder);
    }
}

const char *keyfind_full_name(const struct quadhsm_object *object, char ret_name[KEYREF_NAME_ROOM])
{
    struct keyref_object described;

    keyfind_describe(object, &described);
    return keyref_full_name(&described, ret_name);
}

bool keyfind_private_of(struct quadhsm_token *token, const struct quadhsm_object *object,
                        struct keyinfo *ret_info)
{
    const struct bytes id = attribute_bytes(object, CKA_ID);
    OBJECTS_SCOPED struct objects keys = {0};
    struct attrlist query = {.count = 0};

    attrlist_add_number(&query, CKA_CLASS, CKO_PRIVATE_KEY);
    attrlist_add_bytes(&query, CKA_ID, id);
    keyfind_add_folder(&query, object);
    if (id.size == 0 || quadhsm_find(token, query.list, query.count, KEYFIND_MAX, &keys.list,
                                     &keys.count) != QUADHSM_OK) {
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
                           enum keyfind_aim aim, struct keyfind *ret_found)
{
    int status = open_named(cli, token, name, aim, ret_found);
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
                       enum keyfind_aim aim, struct keyfind *ret_found)
{
    int status = keyfind_open_unchecked(cli, token, name, aim, ret_found);

    return status == EXIT_DONE ? keyfind_check_rights(cli, ret_found, &ret_found->set, name)
                               : status;
}

int keyfind_open_name(struct cli *cli, struct quadhsm_token *token, const char *name,
                      struct keyfind *ret_found)
{
    const struct keyref_set *set = &ret_found->set;
    char detail[KEYREF_DETAIL_ROOM];
    int status = find_named(cli, token, name, KEYFIND_CHANGE, ret_found);

    if (status == EXIT_DONE) {
        status = keyfind_check_rights(cli, ret_found, set, name);
    }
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
    const char *detail =
        keyref_explain_folder(&found->set, name,
                              "\n`quadhsm key list` shows which exist, and `quadhsm trash list` "
                              "the destroyed ones; write a name, a label or an id",
                              room);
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
        detail = "the newest version of this name is destroyed: make the next one with `quadhsm "
                 "key rotate KEY`, restore it with `quadhsm trash restore KEY`, or name an older "
                 "one as NAME:vN";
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
            explain_text(
                "this %s matches several keys; give an object's id from `quadhsm key list --json`",
                keyref_noun(&found->set)),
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
    if (quadhsm_find_name(token, keyref_full_name(gone, name), &head) == QUADHSM_OK) {
        (void)quadhsm_object_number(head, CKA_QUADHSM_VERSION, &newest);
    }
    if (newest == gone->version) {
        say_no_newest(cli, token, gone);
    }
    if (newest == 0 || newest >= gone->version) {
        return 0;
    }
    output_say(&cli->output,
               "version %" PRIu64 " is the newest of %s again, and has its label unless it has "
               "its own; if it must not encrypt or sign, run `quadhsm key rotate %s`",
               newest, name, name);
    return newest;
}

/* ---- pending versions ---- */

static uint64_t version_of(const struct quadhsm_object *object)
{
    return attribute_number(object, CKA_QUADHSM_VERSION, 0);
}

static int find_flagged(struct quadhsm_token *token, const struct quadhsm_object *head,
                        struct objects *ret_keys)
{
    const struct bytes own = attribute_bytes(head, CKA_QUADHSM_SERIES);
    const struct bytes name = attribute_bytes(head, CKA_QUADHSM_NAME);
    uint8_t series[KEY_NAME_SERIES_SIZE + 1] = {[KEY_NAME_SERIES_SIZE] = KEY_NAME_KEY};
    const struct quadhsm_attribute query[] = {
        quadhsm_bytes(CKA_QUADHSM_NAME, name.base, name.size),
        quadhsm_bytes(CKA_QUADHSM_SERIES, series, sizeof series),
        quadhsm_flag(CKA_QUADHSM_PENDING, true)};

    if (own.size >= KEY_NAME_SERIES_SIZE) {
        memcpy(series, own.base, KEY_NAME_SERIES_SIZE);
    }
    return quadhsm_find(token, query, 3, 0, &ret_keys->list, &ret_keys->count);
}

static int by_version(const void *left, const void *right)
{
    return number_compare(&(uint64_t){version_of(*(struct quadhsm_object *const *)left)},
                          &(uint64_t){version_of(*(struct quadhsm_object *const *)right)});
}

int keyfind_append_pending(struct quadhsm_token *token, const struct quadhsm_object *head,
                           struct objects *keys)
{
    OBJECTS_SCOPED struct objects found = {0};
    struct quadhsm_object **list;
    int err = QUADHSM_OK;

    if (attribute_number(head, CKA_QUADHSM_HIGHEST_VERSION, 0) > version_of(head)) {
        err = find_flagged(token, head, &found);
    }
    if (found.count == 0) {
        return err;
    }
    list = reallocarray(keys->list, keys->count + found.count, sizeof(struct quadhsm_object *));
    if (list == NULL) {
        return QUADHSM_ENOMEM;
    }
    keys->list = list;
    qsort(found.list, found.count, sizeof(struct quadhsm_object *), by_version);
    for (size_t i = 0; i < found.count; i++) {
        if (version_of(found.list[i]) > version_of(head)) {
            keys->list[keys->count++] = found.list[i];
            found.list[i] = NULL;
        }
    }
    return QUADHSM_OK;
}
