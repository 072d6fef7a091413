/* Tests the patterns and uses of rights. */
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "tests/lib/test.h"
#include "wire/frame.h"
#include "wire/key_rights.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

static const char *why;

static struct key_rights_target target(const char *folder, const char *text)
{
    return (struct key_rights_target){text_bytes(folder), text_bytes(text)};
}

static bool matches(const char *pattern, const char *folder, const char *text)
{
    struct key_right right;

    ck_assert_int_eq(key_rights_read_pattern(pattern, &right, &why), QH_OK);
    return key_rights_match(&right, target(folder, text));
}

/* Read @count times the same right. */
static enum qh_err read_rights(const char *pattern, unsigned uses, size_t count,
                               struct key_rights **ret_rights)
{
    Quadhsm__Right right, *list[KEY_RIGHTS_MAX + 1];
    Quadhsm__Rights message;

    quadhsm__right__init(&right);
    quadhsm__rights__init(&message);
    right.pattern = wire_borrow(pattern);
    right.uses = uses;
    message.rights = list;
    while (message.n_rights < count) {
        list[message.n_rights++] = &right;
    }
    return key_rights_read(&message, ret_rights, &why);
}

START_TEST(a_pattern_matches_only_in_its_folder)
{
    ck_assert(matches("orders", "", "orders"));
    ck_assert(!matches("orders", "", "orders.restored") && !matches("orders", "", "order"));
    ck_assert(matches("orders*", "", "orders") && matches("orders*", "", "orders.restored"));
    ck_assert(matches("*", "", "") && !matches("*", "db1", "key"));
    ck_assert(matches("db1/*", "db1", "") && !matches("db1/*", "db10", "key"));
    ck_assert(!matches("db1/*", "", "db1/key") && matches("/db1/*", "", "db1/key"));
    ck_assert(matches("db1/a/b", "db1", "a/b") && matches("Schlüssel 1", "", "Schlüssel 1"));
}
END_TEST

START_TEST(wrong_patterns_and_uses_are_refused)
{
    static const char *const patterns[] = {"",   "/",     "db1/", "*/*", "a*b",
                                           "**", "a b/c", "a\n",  "\xff"};
    static const char *const lists[] = {"", ",", "sign,", "sig", "signs", "sign, verify", "other"};
    struct key_rights *rights = NULL;
    unsigned uses;

    for (size_t i = 0; i < COUNT(patterns); i++) {
        ck_assert_int_eq(read_rights(patterns[i], KEY_RIGHT_SIGN, 1, &rights), QH_EINVAL);
    }
    for (size_t i = 0; i < COUNT(lists); i++) {
        ck_assert_int_eq(key_rights_read_uses(lists[i], &uses, &why), QH_EINVAL);
    }
    ck_assert_int_eq(read_rights("*", 0, 1, &rights), QH_EINVAL);
    ck_assert_int_eq(read_rights("*", KEY_RIGHT_ALL + 1, 1, &rights), QH_EINVAL);
    ck_assert_int_eq(read_rights("*", KEY_RIGHT_USE - KEY_RIGHT_DECRYPT, 1, &rights), QH_EINVAL);
}
END_TEST

START_TEST(each_limit_holds_on_both_sides)
{
    char pattern[KEY_RIGHTS_PATTERN_ROOM] = "";
    struct key_rights *rights = NULL;

    memset(pattern, 'a', sizeof pattern - 1);
    pattern[KEY_NAME_FOLDER_SIZE_MAX + 1] = '/';
    ck_assert_int_eq(read_rights(pattern, 1, 1, &rights), QH_EINVAL);
    ck_assert_int_eq(read_rights(pattern + 1, 1, KEY_RIGHTS_MAX + 1, &rights), QH_ELIMIT);
    ck_assert_int_eq(read_rights(pattern + 1, 1, KEY_RIGHTS_MAX, &rights), QH_OK);
    free(rights);
    pattern[KEY_NAME_FOLDER_SIZE_MAX] = '/';
    ck_assert_int_eq(read_rights(pattern, 1, 1, &rights), QH_ELIMIT);
}
END_TEST

START_TEST(the_words_of_each_set_of_uses_read_back)
{
    for (unsigned uses = 1; uses <= KEY_RIGHT_ALL; uses++) {
        char text[KEY_RIGHTS_USES_ROOM];
        unsigned read = 0;

        ck_assert_int_eq(key_rights_read_uses(key_rights_uses_text(uses, text), &read, &why),
                         QH_OK);
        ck_assert_uint_eq(read, (uses & PURPOSE_GROUP_OTHER) != 0 ? uses | KEY_RIGHT_USE : uses);
    }
}
END_TEST

START_TEST(the_pattern_in_a_refusal_matches_any_label)
{
    char text[KEY_RIGHTS_PATTERN_ROOM], lengthy[300] = "";
    const char *const labels[] = {"", "orders", "a/b", "*", "it's", "a\x1b[2J", "ü\xc3", lengthy};

    memset(lengthy, 'x', sizeof lengthy - 1);
    for (size_t i = 0; i < 2 * COUNT(labels); i++) {
        const char *folder = i % 2 == 0 ? "" : "db1", *label = labels[i / 2];

        ck_assert(matches(key_rights_pattern_for(target(folder, label), text), folder, label));
        ck_assert_ptr_null(strchr(text, '\''));
    }
}
END_TEST

static bool allows_more(const struct key_rights *before, const struct key_rights *after)
{
    static const char *const labels[] = {"", "a", "ab", "abx", "ax", "b", "x"};
    unsigned more = 0;

    for (size_t i = 0; i < 2 * COUNT(labels); i++) {
        struct key_rights_target object = target(i % 2 == 0 ? "" : "f", labels[i / 2]);

        more |= key_rights_allow(after, object) & ~key_rights_allow(before, object);
    }
    return more != 0;
}

START_TEST(rights_widen_exactly_if_some_object_gains_a_use)
{
    static const char *const patterns[] = {"*", "a", "a*", "ab", "ab*", "b", "f/*", "f/a"};
    struct key_rights *all[3 * COUNT(patterns) + 1] = {NULL}; /* the last one is unlimited */

    for (unsigned i = 0; i + 1 < COUNT(all); i++) {
        ck_assert_int_eq(read_rights(patterns[i / 3], 1 + i % 3, 1, &all[i]), QH_OK);
    }
    for (size_t i = 0; i < COUNT(all) * COUNT(all); i++) {
        const struct key_rights *before = all[i / COUNT(all)], *after = all[i % COUNT(all)];

        ck_assert_int_eq(key_rights_widen(before, after), allows_more(before, after));
    }
    for (size_t i = 0; i < COUNT(all); i++) {
        free(all[i]);
    }
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("key_rights");
    TCase *test = tcase_create("key_rights");

    tcase_add_test(test, a_pattern_matches_only_in_its_folder);
    tcase_add_test(test, wrong_patterns_and_uses_are_refused);
    tcase_add_test(test, each_limit_holds_on_both_sides);
    tcase_add_test(test, the_words_of_each_set_of_uses_read_back);
    tcase_add_test(test, the_pattern_in_a_refusal_matches_any_label);
    tcase_add_test(test, rights_widen_exactly_if_some_object_gains_a_use);
    suite_add_tcase(suite, test);
    return test_main(suite);
}
