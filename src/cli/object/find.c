/* Finds objects by the name that a command was given. See find.h. */
#include "cli/object/find.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cryptoki.h"
#include "base/distance.h"
#include "base/explain.h"
#include "base/key_name.h"
#include "cli/object/describe.h"
#include "cli/object/template.h"
#include "client/api/client.h"

/* For the request and a barrier, which take three round trips. It is constant, because the command
 * does not know how far its node is from the leader. */
#define CATCH_UP_MS DISTANCE_FARTHEST_MS(3)

/* Add @object unless it is a duplicate. Takes ownership of @object. */
static void take(struct keyfind *found, struct quadhsm_object *object)
{
    for (size_t i = 0; i < found->count; i++) {
        if (memcmp(found->objects[i]->id, object->id, QUADHSM_OBJECT_ID_SIZE) == 0) {
            quadhsm_object_free(object);
            return;
        }
    }
    if (found->count == KEYFIND_MAX) {
        found->more = true;
        quadhsm_object_free(object);
        return;
    }
    found->objects[found->count++] = object;
}

static int add_all(struct cli *cli, struct quadhsm_token *token, const struct attrlist *query,
                   const char *name, struct keyfind *found)
{
    struct quadhsm_object **list = NULL;
    size_t count = 0;
    int err = quadhsm_find(token, query->list, query->count, KEYFIND_MAX + 1, &list, &count);

    if (err != QUADHSM_OK) {
        return cli_fail(cli, err, "looking for %s", name);
    }
    for (size_t i = 0; i < count; i++) {
        take(found, list[i]);
    }
    free(list);
    return EXIT_DONE;
}

int keyfind_query(struct cli *cli, struct quadhsm_token *token, const struct attrlist *query,
                  const char *name, struct keyfind *ret_found)
{
    *ret_found = (struct keyfind){.count = 0};
    return add_all(cli, token, query, name, ret_found);
}

static int find_by(struct cli *cli, struct quadhsm_token *token, uint64_t type, struct bytes value,
                   const char *name, struct keyfind *found)
{
    struct attrlist query = {.count = 0};

    attrlist_add_bytes(&query, type, value);
    return add_all(cli, token, &query, name, found);
}

/* Find an object by its object id, as opposed to CKA_ID. */
static int find_object(struct cli *cli, struct quadhsm_token *token, const uint8_t *id,
                       const char *name, struct keyfind *found)
{
    struct quadhsm_object *object = NULL;
    int err = quadhsm_read(token, id, &object);

    if (err == QUADHSM_OK) {
        take(found, object);
    }
    return err == QUADHSM_OK || err == QUADHSM_ENOTFOUND
               ? EXIT_DONE
               : cli_fail(cli, err, "looking for %s", name);
}

bool keyfind_is_version(const struct quadhsm_object *head, const struct quadhsm_object *object)
{
    struct bytes series = attrlist_bytes_of(head, CKA_QUADHSM_SERIES);
    struct bytes own = attrlist_bytes_of(object, CKA_QUADHSM_SERIES);

    return own.size == KEY_NAME_SERIES_SIZE + 1 && series.size > own.size &&
           memcmp(own.base, series.base, KEY_NAME_SERIES_SIZE) == 0;
}

/* Find the name object of @name, which must be valid. @text is for the error message. */
static int find_head(struct cli *cli, struct quadhsm_token *token, struct bytes name,
                     const char *text, struct keyfind *ret_head)
{
    struct attrlist query = {.count = 0};
    char label[KEY_NAME_LABEL_ROOM];

    (void)snprintf(label, sizeof label, "%.*s" KEY_NAME_SUFFIX, (int)name.size,
                   (const char *)name.base);
    attrlist_add_bytes(&query, CKA_QUADHSM_NAME, name);
    attrlist_add_text(&query, CKA_LABEL, label);
    return keyfind_query(cli, token, &query, text, ret_head);
}

/* Find the halves of the version that NAME or NAME:vN means. A name without its newest version
 * gives its name object. */
static int find_version(struct cli *cli, struct quadhsm_token *token, const char *text,
                        struct keyfind *found)
{
    struct bytes name = {(const uint8_t *)text, strcspn(text, ":")};
    const char *rest = text + name.size;
    uint8_t series[KEY_NAME_SERIES_SIZE + 1] = {0};
    struct attrlist query = {.count = 0};
    char *end = NULL;
    uint64_t version = strncmp(rest, ":v", 2) == 0 ? strtoull(rest + 2, &end, 10) : 0;
    struct keyfind head;
    int status;

    if (!key_name_valid(name) || (*rest != '\0' && (version == 0 || *end != '\0'))) {
        return EXIT_DONE;
    }
    status = find_head(cli, token, name, text, &head);
    if (status == EXIT_DONE && head.count > 0 &&
        attrlist_bytes_of(head.objects[0], CKA_QUADHSM_SERIES).size > sizeof series) {
        memcpy(series, attrlist_bytes_of(head.objects[0], CKA_QUADHSM_SERIES).base, sizeof series);
        if (version == 0) {
            (void)attrlist_number_of(head.objects[0], CKA_QUADHSM_VERSION, &version);
        }
        attrlist_add_bytes(&query, CKA_QUADHSM_NAME, name);
        attrlist_add_number(&query, CKA_QUADHSM_VERSION, version);
        attrlist_add(&query, CKA_QUADHSM_SERIES, series, sizeof series);
        for (uint8_t part = KEY_NAME_KEY; status == EXIT_DONE && part <= KEY_NAME_PUBLIC; part++) {
            series[KEY_NAME_SERIES_SIZE] = part;
            status = add_all(cli, token, &query, text, found);
        }
        if (found->count == 0 && *rest == '\0') {
            take(found, head.objects[--head.count]);
        }
    }
    keyfind_close(&head);
    return status;
}

/* The version that @object is of @name, or 0. */
static uint64_t version_of(const struct quadhsm_object *object, struct bytes name)
{
    uint64_t version = 0;

    if (bytes_compare(attrlist_bytes_of(object, CKA_QUADHSM_NAME), name) == 0) {
        (void)attrlist_number_of(object, CKA_QUADHSM_VERSION, &version);
    }
    return version;
}

/* The versions of an earlier name of the same spelling keep their labels when they come back from
 * the trash or a backup. They must not pass for those of the present name. */
static int drop_earlier(struct cli *cli, struct quadhsm_token *token, const char *text,
                        struct keyfind *found)
{
    struct bytes name = {(const uint8_t *)text, strcspn(text, ":")};
    struct keyfind head = {.count = 0};
    int status = EXIT_DONE;
    bool named = false;
    size_t kept = 0;

    for (size_t i = 0; i < found->count; i++) {
        named = named || version_of(found->objects[i], name) > 0;
    }
    if (named && key_name_valid(name)) {
        status = find_head(cli, token, name, text, &head);
    }
    for (size_t i = 0; i < found->count; i++) {
        struct quadhsm_object *object = found->objects[i];

        if (head.count > 0 && !attrlist_class_is(object, CKO_DATA) &&
            version_of(object, name) > 0 && !keyfind_is_version(head.objects[0], object)) {
            quadhsm_object_free(object);
        } else {
            found->objects[kept++] = object;
        }
    }
    found->count = kept;
    keyfind_close(&head);
    return status;
}

/* A name is unique, so its newest version wins over other keys that have the name as their label.
 * One of them can be an older version that was destroyed while it was the newest. */
static void prefer_name(struct keyfind *found, struct bytes name)
{
    uint64_t newest = 0;
    size_t kept = 0;

    for (size_t i = 0; i < found->count; i++) {
        uint64_t version = version_of(found->objects[i], name);

        newest = version > newest ? version : newest;
    }
    for (size_t i = 0; i < found->count; i++) {
        struct quadhsm_object *object = found->objects[i];

        if (quadhsm_object_attribute(object, CKA_KEY_TYPE) != NULL &&
            version_of(object, name) < newest) {
            quadhsm_object_free(object);
        } else {
            found->objects[kept++] = object;
        }
    }
    found->count = kept;
}

static int find_named(struct cli *cli, struct quadhsm_token *token, const char *name,
                      struct keyfind *ret_found)
{
    struct bytes label = {(const uint8_t *)name, strlen(name)};
    uint8_t id[KEYPLAN_ID_SIZE_MAX];
    const char *problem;
    size_t size = 0;
    int status = EXIT_DONE;

    *ret_found = (struct keyfind){.count = 0};
    if (label.size == 0) {
        return EXIT_DONE;
    }
    status = find_by(cli, token, CKA_LABEL, label, name, ret_found);
    if (status == EXIT_DONE) {
        status = drop_earlier(cli, token, name, ret_found);
    }
    prefer_name(ret_found, label);
    if (status == EXIT_DONE && ret_found->count == 0) {
        status = find_version(cli, token, name, ret_found);
    }
    /* A label such as "db 01" is taken for a pasted id only if no key has it. */
    if (keyplan_id(name, id, &size, &problem) != QH_OK ||
        (ret_found->count > 0 && label.size != 2 * size)) {
        return status;
    }
    if (status == EXIT_DONE) {
        status = find_by(cli, token, CKA_ID, (struct bytes){id, size}, name, ret_found);
    }
    if (status == EXIT_DONE && size == QUADHSM_OBJECT_ID_SIZE) {
        status = find_object(cli, token, id, name, ret_found);
    }
    return status;
}

int keyfind_catch_up(struct cli *cli, struct quadhsm_token *token)
{
    struct quadhsm_object **list = NULL;
    size_t count = 0;
    int err;

    quadhsm_set_level(cli->handle, QUADHSM_LINEARIZABLE);
    err = quadhsm_find(token, NULL, 0, 1, &list, &count);
    quadhsm_set_level(cli->handle, QUADHSM_SESSION);
    quadhsm_objects_free(list, count);
    return err;
}

/* Returns false if no majority answers soon. The first answer then stands. */
static bool catch_up_briefly(struct cli *cli, struct quadhsm_token *token)
{
    struct client_timeout timeout = client_timeout(cli->handle);
    int err;

    (void)quadhsm_set_timeout(cli->handle, timeout.ms < CATCH_UP_MS ? timeout.ms : CATCH_UP_MS);
    err = keyfind_catch_up(cli, token);
    client_restore_timeout(cli->handle, timeout);
    return err == QUADHSM_OK;
}

int keyfind_open(struct cli *cli, struct quadhsm_token *token, const char *name,
                 struct keyfind *ret_found)
{
    int status = find_named(cli, token, name, ret_found);

    if (status == EXIT_DONE && ret_found->count == 0 && catch_up_briefly(cli, token)) {
        status = find_named(cli, token, name, ret_found);
    }
    return status;
}

void keyfind_close(struct keyfind *found)
{
    for (size_t i = 0; i < found->count; i++) {
        quadhsm_object_free(found->objects[i]);
    }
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
    uint64_t object_class = CK_UNAVAILABLE_INFORMATION;

    (void)attrlist_number_of(object, CKA_CLASS, &object_class);
    return (object_class == CKO_PUBLIC_KEY && (classes & KEYFIND_PUBLIC) != 0) ||
           (object_class == CKO_PRIVATE_KEY && (classes & KEYFIND_PRIVATE) != 0) ||
           (object_class == CKO_SECRET_KEY && (classes & KEYFIND_SECRET) != 0);
}

int keyfind_fail_none(struct cli *cli, const struct keyfind *found, const char *name)
{
    const char *detail = "\n`quadhsm key list` shows which exist; write a label or an id";
    struct keyinfo info;

    if (found->count > 0 && attrlist_class_is(found->objects[0], CKO_DATA) &&
        attrlist_bytes_of(found->objects[0], CKA_QUADHSM_NAME).size > 0) {
        detail =
            "the newest version of this name is destroyed: make the next one with `quadhsm key "
            "rotate`, or restore it with `quadhsm key undelete`";
    } else if (found->count > 0) {
        keyinfo_of(found->objects[0], &info);
        detail = explain_text("this name matches an object of the type \"%s\", but no key that the "
                              "command can use; `quadhsm key list` shows the keys",
                              info.type);
    }
    return output_fail(&cli->output, QH_ENOTFOUND, detail, "key %s", name);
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
