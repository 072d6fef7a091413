/* Tests that doc/roles.md matches the current table of operations. */
#include <stdlib.h>
#include <string.h>

#include "tests/lib/test.h"
#include "tests/security/rights.h"

#define PAGE_SIZE_MAX 65536u

static char *read_file(const char *path)
{
    char *text = calloc(1, PAGE_SIZE_MAX);
    FILE *file = fopen(path, "re");

    ck_assert_ptr_nonnull(text);
    ck_assert_msg(file != NULL, "%s cannot be read", path);
    ck_assert_uint_lt(fread(text, 1, PAGE_SIZE_MAX, file), PAGE_SIZE_MAX);
    (void)fclose(file);
    return text;
}

static char *make_page(void)
{
    char *text = NULL;
    size_t size = 0;
    FILE *page = open_memstream(&text, &size);

    ck_assert_ptr_nonnull(page);
    ck_assert_int_eq(rights_write_page(page), QH_OK);
    (void)fclose(page);
    return text;
}

START_TEST(the_page_is_what_the_table_says)
{
    const char *top = getenv("top_srcdir");
    char path[4096];
    char *made = make_page();
    char *kept;

    (void)snprintf(path, sizeof path, "%s/doc/roles.md", top != NULL ? top : "../..");
    kept = read_file(path);
    ck_assert_msg(strcmp(made, kept) == 0,
                  "doc/roles.md is out of date: write it anew with tests/security/qh-roles");
    free(kept);
    free(made);
}
END_TEST

START_TEST(the_page_names_every_operation_of_the_protocol)
{
    char *made = make_page();
    char quoted[128];
    const char *name;
    unsigned count = 0;

    for (unsigned op = 0; (op = rights_next_operation(op, &name)) != 0; count++) {
        ck_assert_msg(operation_find(op) != NULL, "%s has no row in the table", name);
        (void)snprintf(quoted, sizeof quoted, "| `%s`", name);
        ck_assert_msg(strstr(made, quoted) != NULL, "%s is missing on the page", name);
    }
    ck_assert_uint_gt(count, 60);
    free(made);
}
END_TEST

/* A handler can restrict the table's permissions, but never extend them. */
START_TEST(no_handler_is_said_to_allow_more_than_the_table)
{
    const char *name;

    for (unsigned op = 0; (op = rights_next_operation(op, &name)) != 0;) {
        const struct operation *operation = operation_find(op);
        const struct right *right;
        unsigned count = 0;

        for (unsigned i = 0; (right = rights_next(op, &i)) != NULL; count++) {
            ck_assert_msg(operation->roles == 0 || (right->roles & ~operation->roles) == 0,
                          "%s: %s", name, right->what);
        }
        ck_assert_msg(count == 0 || (operation->from & OPERATION_FROM_CLIENT) != 0, "%s", name);
        ck_assert_msg(!operation->ticket_optional || count > 0 || rights_proof(op) != NULL,
                      "%s: its handler looks at the login, and nothing says for what", name);
    }
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("rights");
    TCase *group = tcase_create("page");

    tcase_add_test(group, the_page_is_what_the_table_says);
    tcase_add_test(group, the_page_names_every_operation_of_the_protocol);
    tcase_add_test(group, no_handler_is_said_to_allow_more_than_the_table);
    suite_add_tcase(suite, group);
    return test_main(suite);
}
