/* Tests the encoding of tags. */
#include "base/tags.h"

#include <string.h>

#include "tests/lib/test.h"

#define TEXT 7u
#define INTEGER 2u

static uint8_t room[TAGS_SIZE_MAX + 1], value[TAGS_SIZE_MAX];

static struct bytes encode(uint8_t *base, const struct tag *tags, size_t count)
{
    struct bytes_writer writer;

    bytes_writer_init(&writer, base, sizeof room);
    for (size_t i = 0; i < count; i++) {
        tags_write(&writer, &tags[i]);
    }
    ck_assert(!writer.failed);
    return (struct bytes){base, writer.size};
}

START_TEST(a_list_contains_its_parts_and_nothing_else)
{
    const struct tag tags[] = {
        {TEXT, "a", {value, 2}}, {INTEGER, "a", {value, 4}}, {TEXT, "a", {value, 4}}};
    static uint8_t other[sizeof room];
    struct bytes all = encode(room, tags, 2);

    ck_assert(tags_contain(all, (struct bytes){NULL, 0}));
    ck_assert(tags_contain(all, encode(other, &tags[1], 1)));
    ck_assert(!tags_contain(all, encode(other, &tags[1], 2)));
}
END_TEST

START_TEST(a_cut_list_is_not_valid)
{
    struct bytes all = encode(room, &(struct tag){TEXT, "name", {value, 3}}, 1);

    ck_assert(tags_valid(all));
    for (size_t size = 1; size < all.size; size++) {
        ck_assert(!tags_valid((struct bytes){room, size}));
        ck_assert(!tags_contain(all, (struct bytes){room, size}));
    }
    room[3] = '\0'; /* inside the name */
    ck_assert(!tags_valid(all));
}
END_TEST

START_TEST(a_list_has_at_most_its_limit)
{
    ck_assert(tags_valid(encode(room, &(struct tag){TEXT, "a", {value, TAGS_SIZE_MAX - 6}}, 1)));
    ck_assert(!tags_valid(encode(room, &(struct tag){TEXT, "a", {value, TAGS_SIZE_MAX - 5}}, 1)));
}
END_TEST

START_TEST(a_tag_needs_a_name_and_a_value_of_its_type)
{
    char name[UINT8_MAX + 2] = "";

    ck_assert(!tags_may_have(&(struct tag){TEXT, name, {value, 0}}));
    memset(name, 'n', UINT8_MAX);
    ck_assert(tags_may_have(&(struct tag){TEXT, name, {value, 0}}));
    name[UINT8_MAX] = 'n';
    ck_assert(!tags_may_have(&(struct tag){TEXT, name, {value, 0}}));
    ck_assert(!tags_may_have(&(struct tag){INTEGER, "a", {value, 8}}));
    ck_assert(!tags_may_have(&(struct tag){0, "a", {value, 0}}));
    ck_assert(!tags_may_have(&(struct tag){11, "a", {value, 0}}));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("tags");
    TCase *tcase = tcase_create("tags");

    tcase_add_test(tcase, a_list_contains_its_parts_and_nothing_else);
    tcase_add_test(tcase, a_cut_list_is_not_valid);
    tcase_add_test(tcase, a_list_has_at_most_its_limit);
    tcase_add_test(tcase, a_tag_needs_a_name_and_a_value_of_its_type);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
