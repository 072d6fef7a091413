/* Looks for a key before it is imported. See present.h. */
#include "cli/key/present.h"

#include <stdio.h>

#include "base/cryptoki.h"
#include "cli/object/find.h"

int keypresent_catch_up(struct cli *cli, struct quadhsm_token *token)
{
    int err = keyfind_catch_up(cli, token);

    return err == QUADHSM_OK ? EXIT_DONE : cli_fail(cli, err, "reading the partition");
}

/* Move the first object out of @found, if it has one. */
static struct quadhsm_object *take_first(struct keyfind *found)
{
    struct quadhsm_object *first = NULL;

    if (found->count > 0) {
        first = found->objects[0];
        found->objects[0] = found->objects[--found->count];
    }
    return first;
}

/* A secret key without a check value cannot be compared, so it counts as another key. */
static bool is_same(const struct quadhsm_object *object, const struct attrlist *identity)
{
    return keyfind_agrees(object, identity) &&
           (!attrlist_class_is(object, CKO_SECRET_KEY) ||
            attrlist_bytes_of(object, CKA_CHECK_VALUE).size > 0);
}

int keypresent_by_id(struct cli *cli, struct quadhsm_token *token, const struct attrlist *template,
                     const struct attrlist *identity, struct quadhsm_object **ret_object)
{
    const struct quadhsm_attribute *label = attrlist_find(template, CKA_LABEL);
    struct attrlist query = {.count = 0};
    SCOPED(keyfind_close) struct keyfind found = {.count = 0};
    int status;

    attrlist_add_from(&query, template, CKA_CLASS);
    attrlist_add_from(&query, template, CKA_ID);
    status = keyfind_query(cli, token, &query, "keys with the same id", &found);
    for (size_t i = 0; i < found.count && status == EXIT_DONE; i++) {
        if (!is_same(found.objects[i], identity)) {
            status = output_fail(&cli->output, QH_EEXIST,
                                 "another key of the partition has this id; give this one a "
                                 "different --id, or destroy that one",
                                 "importing %.*s", (int)label->size, (const char *)label->value);
        }
    }
    if (status == EXIT_DONE) {
        *ret_object = take_first(&found);
    }
    return status;
}

int keypresent_by_label(struct cli *cli, struct quadhsm_token *token,
                        const struct attrlist *template, const struct attrlist *identity,
                        struct quadhsm_object **ret_object)
{
    struct attrlist query = {.count = 0};
    SCOPED(keyfind_close) struct keyfind found = {.count = 0};
    int status;

    attrlist_add_from(&query, template, CKA_CLASS);
    attrlist_add_from(&query, template, CKA_LABEL);
    attrlist_add_from(&query, template, CKA_EXTRACTABLE);
    for (size_t i = 0; i < identity->count; i++) {
        attrlist_add_from(&query, identity, identity->list[i].type);
    }
    status = keyfind_query(cli, token, &query, "keys with the same label", &found);
    if (status == EXIT_DONE) {
        *ret_object = take_first(&found);
    }
    return status;
}

int keypresent_warn_label(struct cli *cli, struct quadhsm_token *token,
                          const struct attrlist *template)
{
    const struct quadhsm_attribute *label = attrlist_find(template, CKA_LABEL);
    const struct quadhsm_attribute *name = attrlist_find(template, CKA_QUADHSM_NAME);
    struct attrlist query = {.count = 0};
    bool is_shared = false;
    SCOPED(keyfind_close) struct keyfind found = {.count = 0};
    int status;

    attrlist_add_from(&query, template, CKA_CLASS);
    attrlist_add_from(&query, template, CKA_LABEL);
    status = keyfind_query(cli, token, &query, "keys with the same label", &found);
    for (size_t i = 0; status == EXIT_DONE && i < found.count; i++) {
        is_shared = is_shared || name == NULL ||
                    bytes_compare(attrlist_bytes_of(found.objects[i], CKA_QUADHSM_NAME),
                                  (struct bytes){name->value, name->size}) != 0;
    }
    if (is_shared) {
        (void)fprintf(cli->output.err,
                      "quadhsm: warning: another key has the label %.*s, and an application that "
                      "asks for it may get either; name them by id, or destroy one\n",
                      (int)label->size, (const char *)label->value);
    }
    return status;
}

int keypresent_by_version(struct cli *cli, struct quadhsm_token *token,
                          const struct attrlist *template, const struct attrlist *identity,
                          struct quadhsm_object **ret_object)
{
    struct attrlist query = {.count = 0};
    SCOPED(keyfind_close) struct keyfind found = {.count = 0};
    int status;

    query.list[query.count++] = *attrlist_find(template, CKA_CLASS);
    query.list[query.count++] = *attrlist_find(template, CKA_QUADHSM_NAME);
    attrlist_add_number(&query, CKA_QUADHSM_VERSION, options_number(&cli->options, "version", 1));
    for (size_t i = 0; i < identity->count; i++) {
        query.list[query.count++] = identity->list[i];
    }
    status = keyfind_query(cli, token, &query, options_text(&cli->options, "name"), &found);
    *ret_object = status == EXIT_DONE && found.count > 0 ? found.objects[--found.count] : NULL;
    return status;
}
