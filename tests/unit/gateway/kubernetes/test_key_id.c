/* Tests the ids of keys, whose form etcd stores. */
#include "gateway/kubernetes/key_id.h"

#include <string.h>

#include "tests/lib/test.h"

#define OBJECT "ab000000000000000000000000000000"

START_TEST(an_id_has_name_version_object_and_time)
{
    const struct quadhsm_used used = {.version = 7, .id = {0xab}, .created_unix_s = 1800000000};
    char id[KEY_ID_ROOM];
    uint32_t version = 0;

    key_id_format("k8s", &used, id);
    ck_assert_str_eq(id, "k8s:7:" OBJECT ":1800000000");
    ck_assert(key_id_version(id, "k8s", &version));
    ck_assert_uint_eq(version, 7);
}
END_TEST

START_TEST(the_longest_id_fits)
{
    const struct quadhsm_used used = {.version = QUADHSM_VERSIONS_MAX,
                                      .created_unix_s = UINT64_MAX};
    char name[QUADHSM_NAME_SIZE_MAX + 1] = "", id[KEY_ID_ROOM];
    uint32_t version = 0;

    memset(name, 'n', QUADHSM_NAME_SIZE_MAX);
    key_id_format(name, &used, id);
    ck_assert_str_eq(strrchr(id, ':'), ":18446744073709551615");
    ck_assert(key_id_version(id, name, &version));
    ck_assert_uint_eq(version, QUADHSM_VERSIONS_MAX);
}
END_TEST

START_TEST(other_texts_name_no_version)
{
    static const char *const ids[] = {
        "",
        "k8s",
        "k8s:",
        "k8s:1",
        "k8s:1:ab:1",
        ("k8:1:" OBJECT ":1"),
        ("k8s2:1:" OBJECT ":1"),
        ("k8s:0:" OBJECT ":1"),
        ("k8s::" OBJECT ":1"),
        ("k8s:-1:" OBJECT ":1"),
        ("k8s:100001:" OBJECT ":1"),
        ("k8s:4294967297:" OBJECT ":1"),
        ("k8s:1:" OBJECT),
        ("k8s:1:" OBJECT ":"),
        ("k8s:1:" OBJECT ":1:"),
    };
    uint32_t version;

    for (size_t i = 0; i < sizeof ids / sizeof ids[0]; i++) {
        ck_assert_msg(!key_id_version(ids[i], "k8s", &version), "%s", ids[i]);
    }
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("key_id");
    TCase *tcase = tcase_create("form");

    tcase_add_test(tcase, an_id_has_name_version_object_and_time);
    tcase_add_test(tcase, the_longest_id_fits);
    tcase_add_test(tcase, other_texts_name_no_version);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
