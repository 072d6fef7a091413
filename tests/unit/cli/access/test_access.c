/* Tests how a client's access rights are shown, as text and as JSON. */
#include "cli/access/client.h"

#include <stdlib.h>
#include <string.h>

#include "tests/lib/test.h"

#define ALL (1u << 2 | 1u << 3 | 1u << 4)
#define CU (1u << 4)

static char web[] = "web", mail[] = "mail", none[] = "(none)";

static void expect(const Quadhsm__ClientInfo *info, const char *full, const char *brief,
                   const char *json)
{
    json_t *value = access_json(info);
    char *dumped = json_dumps(value, JSON_COMPACT);
    char text[256];

    access_text(info, true, text, sizeof text);
    ck_assert_str_eq(text, full);
    access_text(info, false, text, sizeof text);
    ck_assert_str_eq(text, brief);
    ck_assert_str_eq(dumped, json);
    free(dumped);
    json_decref(value);
}

static Quadhsm__ClientInfo fill(char **partitions, size_t count, uint32_t *roles,
                                size_t roles_count)
{
    Quadhsm__ClientInfo info;

    quadhsm__client_info__init(&info);
    info.partitions = partitions;
    info.n_partitions = count;
    info.roles = roles;
    info.n_roles = roles_count;
    return info;
}

START_TEST(partitions_are_told_with_their_roles)
{
    char *partitions[] = {web, mail};
    uint32_t roles[] = {CU, ALL};
    Quadhsm__ClientInfo info = fill(partitions, 2, roles, 2);

    expect(&info, "mail: po, co, cu; web: cu", "mail, web: cu",
           "[{\"partition\":\"web\",\"roles\":[\"cu\"]},"
           "{\"partition\":\"mail\",\"roles\":[\"po\",\"co\",\"cu\"]}]");
}
END_TEST

START_TEST(an_older_node_names_no_roles)
{
    char *partitions[] = {web, mail};
    Quadhsm__ClientInfo info = fill(partitions, 2, NULL, 0);

    expect(&info, "mail: po, co, cu; web: po, co, cu", "mail, web",
           "[{\"partition\":\"web\",\"roles\":[\"po\",\"co\",\"cu\"]},"
           "{\"partition\":\"mail\",\"roles\":[\"po\",\"co\",\"cu\"]}]");
    info = fill(NULL, 0, NULL, 0);
    expect(&info, "all: po, co, cu", "all",
           "[{\"partition\":null,\"roles\":[\"po\",\"co\",\"cu\"]}]");
}
END_TEST

START_TEST(no_access_is_not_taken_for_every_access)
{
    char *partitions[] = {none};
    uint32_t roles[] = {1};
    Quadhsm__ClientInfo info = fill(partitions, 1, roles, 1);

    expect(&info, "none", "none", "[]");
}
END_TEST

START_TEST(text_is_cut_to_fit)
{
    char *partitions[] = {web, mail};
    Quadhsm__ClientInfo info = fill(partitions, 2, NULL, 0);
    char text[12];

    access_text(&info, true, text, sizeof text);
    ck_assert_str_eq(text, "mail: po...");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("cli_access");
    TCase *tcase = tcase_create("cli_access");

    tcase_add_test(tcase, partitions_are_told_with_their_roles);
    tcase_add_test(tcase, an_older_node_names_no_roles);
    tcase_add_test(tcase, no_access_is_not_taken_for_every_access);
    tcase_add_test(tcase, text_is_cut_to_fit);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
