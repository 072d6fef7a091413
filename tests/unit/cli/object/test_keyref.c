/* Tests which objects a text means. */
#include "cli/object/keyref.h"

#include <stdio.h>
#include <string.h>

#include "base/cryptoki.h"
#include "tests/lib/test.h"

#define KEY KEY_NAME_KEY
#define HMAC KEY_NAME_HMAC
#define ID(digits) digits digits digits digits digits digits digits digits
#define OBJECT(byte) ID(byte byte)

static struct keyref_set set;
static struct keyref_object like; /* the series and times of the next objects */

static struct bytes text(const char *value)
{
    return (struct bytes){(const uint8_t *)value, strlen(value)};
}

/* All bytes of the object id are @id. */
static void add(uint8_t id, uint64_t object_class, const char *label, const char *key_id,
                uint32_t version, enum key_name_part part)
{
    struct keyref_object object = like;

    memset(object.id, id, sizeof object.id);
    object.object_class = object_class;
    object.label = text(label);
    object.key_id = text(key_id);
    object.name = text(version > 0 ? "data" : "");
    object.version = version;
    object.part = part;
    ck_assert_int_eq(keyref_add(&set, &object), QH_OK);
}

static void add_head(uint8_t series, uint32_t newest)
{
    memset(like.series, series, sizeof like.series);
    add(0xee, CKO_DATA, "data:versions", "", newest, KEY);
}

/* Two versions of a pair with HMAC keys, and a certificate of the first. */
static void add_name(const char *label)
{
    add_head(0xa1, 2);
    add(1, CKO_PRIVATE_KEY, "data:v1", "A", 1, KEY);
    add(2, CKO_PUBLIC_KEY, "data:v1", "A", 1, KEY_NAME_PUBLIC);
    add(3, CKO_SECRET_KEY, "data:hmac:v1", "B", 1, HMAC);
    add(4, CKO_PRIVATE_KEY, label, "C", 2, KEY);
    add(5, CKO_PUBLIC_KEY, label, "C", 2, KEY_NAME_PUBLIC);
    add(6, CKO_SECRET_KEY, "data:hmac:v2", "D", 2, HMAC);
    add(7, CKO_CERTIFICATE, "crt", "A", 0, KEY);
}

/* A letter for the mark of each object, then the kind, and "!" if there are several keys. */
static const char *marks(const char *argument)
{
    static const char *const kinds[] = {"nothing", "key", "version", "name"};
    static char result[64];

    keyref_resolve(&set, argument);
    for (size_t i = 0; i < set.count; i++) {
        result[i] = ".RCPN"[set.list[i].mark];
    }
    (void)snprintf(result + set.count, sizeof result - set.count, " %s%s", kinds[set.kind],
                   set.several ? "!" : "");
    return result;
}

static bool offers(const char *id)
{
    char detail[KEYREF_DETAIL_ROOM], line[64];

    (void)snprintf(line, sizeof line, "\n%s ", id);
    return strstr(keyref_explain(&set, detail), line) != NULL;
}

static void tear_down(void)
{
    keyref_close(&set);
    like = (struct keyref_object){0};
}

START_TEST(each_spelling_finds_its_name_version_or_part)
{
    like.until_unix_s = (uint64_t)_i;
    add_name("data");
    ck_assert_str_eq(marks("data"), "PPPPNNPC name");
    ck_assert_str_eq(marks("data:v1"), ".NNP...C version");
    ck_assert_str_eq(marks("data:v2"), "....NNP. version");
    ck_assert_str_eq(marks("43"), "....NNP. version");
    ck_assert_str_eq(marks(OBJECT("04")), "....NPP. version");
    ck_assert_str_eq(marks("04040404-0404-0404-0404-040404040404"), "....NPP. version");
    ck_assert_str_eq(marks("data:hmac:v2"), "....CCN. version");
    ck_assert_str_eq(marks("data:versions"), "N....... key");
    ck_assert_str_eq(marks(OBJECT("ee")), "NPPPPPPC name");
    ck_assert_str_eq(marks(OBJECT("a1")), "PPPPNNPC name");
}
END_TEST

START_TEST(other_texts_find_nothing)
{
    static const char *const texts[] = {"",         "data:v3", "data:v0",         "data:v",
                                        "data:v1x", ":v1",     "data:v4294967297"};

    add_name("data");
    add(8, CKO_SECRET_KEY, "", "", 0, KEY);
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        ck_assert_str_eq(marks(texts[i]), "......... nothing");
    }
}
END_TEST

START_TEST(a_label_that_is_not_the_name_means_the_newest_version)
{
    add_name("web");
    ck_assert_str_eq(marks("web"), "....NNP. version");
    ck_assert_str_eq(marks("data"), "PPPPNNPC name");
}
END_TEST

START_TEST(only_the_label_that_moves_is_refused_for_final_commands)
{
    char detail[KEYREF_DETAIL_ROOM];

    like.until_unix_s = (uint64_t)_i;
    add_name("web");
    keyref_resolve(&set, "web");
    ck_assert_ptr_nonnull(strstr(keyref_explain_label(&set, detail), "data:v2"));
    keyref_resolve(&set, "data:v1");
    ck_assert_ptr_null(keyref_label_holder(&set));
    keyref_resolve(&set, "data:hmac:v2");
    ck_assert_ptr_null(keyref_label_holder(&set));
    set.list[1].version = set.list[2].version = set.list[3].version = 2;
    keyref_resolve(&set, "web");
    ck_assert_ptr_null(keyref_explain_label(&set, detail));
}
END_TEST

START_TEST(a_use_prefers_the_key_that_applications_get_but_both_count)
{
    add_name(_i == 0 ? "data" : "web");
    add(8, CKO_SECRET_KEY, "data", "E", 0, KEY);
    ck_assert_str_eq(marks("data"), _i == 0 ? "PPPPNNPCR name!" : "RRRRRRRCN key!");
    ck_assert(offers(OBJECT("ee")));
    ck_assert(offers("45"));
    ck_assert_str_eq(marks("45"), "........N key");
}
END_TEST

START_TEST(two_names_of_one_spelling_are_told_apart_by_their_series)
{
    for (uint8_t i = 1; i <= 2; i++) {
        like.until_unix_s = i;
        add_head(i == 1 ? 0xa1 : 0xa2, 1);
        add(i, CKO_SECRET_KEY, "data", i == 1 ? "A" : "B", 1, KEY);
    }
    ck_assert_str_eq(marks("data:v1"), ".N.N version!");
    ck_assert_str_eq(marks(OBJECT("ee")), "NPN. name!");
    ck_assert_str_eq(marks("data"), "PNRR name!");
    ck_assert(offers(OBJECT("a1")));
    ck_assert(offers(OBJECT("a2")));
    ck_assert_str_eq(marks(OBJECT("a2")), "..PN name");
    set.list[0].name = set.list[1].name = text("data.restored");
    memset(set.list[0].series, 0xa2, KEY_NAME_SERIES_SIZE);
    memset(set.list[1].series, 0xa2, KEY_NAME_SERIES_SIZE);
    ck_assert_str_eq(marks(OBJECT("a2")), "..PN name");
}
END_TEST

START_TEST(two_keys_of_one_number_keep_their_own_hmac_keys)
{
    like.until_unix_s = 1;
    for (uint8_t i = 1; i <= 2; i++) {
        like.created_unix_s = _i == 0 ? i : 1;
        add(i, CKO_SECRET_KEY, "data", i == 1 ? "A" : "B", 2, KEY);
        add(i + 2u, CKO_SECRET_KEY, "data:hmac:v2", i == 1 ? "C" : "D", 2, HMAC);
    }
    ck_assert_ptr_nonnull(strchr(marks("data:v2"), '!'));
    ck_assert(offers("41") && offers("42"));
    ck_assert_str_eq(marks("42"), _i == 0 ? "..NP version" : "..N. version");
}
END_TEST

START_TEST(a_version_is_found_by_its_last_part_and_a_name_without_its_object)
{
    like.until_unix_s = 1;
    add(1, CKO_SECRET_KEY, "data:hmac:v1", "A", 1, HMAC);
    add(2, CKO_SECRET_KEY, "data:v2", "B", 2, KEY);
    ck_assert_str_eq(marks("data:v1"), "P. version");
    ck_assert_str_eq(marks("data"), "PN name");
}
END_TEST

START_TEST(keys_without_names_are_one_only_as_a_pair)
{
    add(1, CKO_PRIVATE_KEY, "site", "A", 0, KEY);
    add(2, CKO_PUBLIC_KEY, "other", "A", 0, KEY);
    add(3, CKO_CERTIFICATE, "site", "B", 0, KEY);
    add(4, CKO_SECRET_KEY, "twin", "", 0, KEY);
    add(5, CKO_SECRET_KEY, "twin", "", 0, KEY);
    add(6, CKO_SECRET_KEY, "4 1", "", 0, KEY);
    ck_assert_str_eq(marks("site"), "NCN... key");
    ck_assert_str_eq(marks("41"), "NN.... key");
    ck_assert_str_eq(marks("4 1"), ".....N key");
    ck_assert_str_eq(marks("twin"), "...NN. key!");
    ck_assert(offers(OBJECT("04")) && offers(OBJECT("05")));
}
END_TEST

START_TEST(a_secret_key_is_no_part_of_a_pair_with_its_id)
{
    add(1, CKO_PRIVATE_KEY, "ca", "A", 0, KEY);
    add(2, CKO_PUBLIC_KEY, "ca", "A", 0, KEY);
    like.until_unix_s = (uint64_t)_i;
    add(3, CKO_SECRET_KEY, "wrap", "A", 0, KEY);
    ck_assert_str_eq(marks("41"), "NNN key!");
    ck_assert(offers(OBJECT("01")) && offers(OBJECT("03")));
    ck_assert_str_eq(marks("ca"), "NN. key");
    ck_assert_str_eq(marks("wrap"), "..N key");
}
END_TEST

START_TEST(an_earlier_key_with_the_same_id_is_no_companion)
{
    like.until_unix_s = 1;
    add(1, CKO_PRIVATE_KEY, "old", "A", 0, KEY);
    add(2, CKO_CERTIFICATE, "old", "A", 0, KEY);
    add(3, CKO_CERTIFICATE, "new", "A", 0, KEY);
    ck_assert_str_eq(marks("new"), "..N key");
    add(4, CKO_PRIVATE_KEY, "new", "A", 0, KEY);
    add(5, CKO_CERTIFICATE, "issuer", "A", 0, KEY);
    ck_assert_str_eq(marks("new"), "..NNC key");
}
END_TEST

START_TEST(a_restore_takes_the_name_first_and_the_latest_copy_of_each_key)
{
    like.until_unix_s = 1;
    add(1, CKO_SECRET_KEY, "data", "A", 1, KEY);
    like.until_unix_s = 2;
    add(1, CKO_SECRET_KEY, "data:v1", "A", 1, KEY);
    add(2, CKO_SECRET_KEY, "data", "B", 2, KEY);
    add_head(0, 2);
    ck_assert_str_eq(marks("data:v1"), "NN.. version");
    ck_assert_str_eq(marks("data"), "PPNP name");
    keyref_drop_copies(&set, false);
    ck_assert(keyref_is_head(&set.list[0]));
    ck_assert_uint_eq(set.list[1].version, 2);
    ck_assert(set.list[2].until_unix_s == 2 && set.list[2].mark == KEYREF_PART);
    ck_assert_int_eq(set.list[3].mark, KEYREF_UNRELATED);
}
END_TEST

START_TEST(two_destroyed_keys_with_the_same_ids_are_told_apart)
{
    like.until_unix_s = 1;
    for (uint8_t i = 0; i < 2; i++) {
        memset(like.other_id, 0xb1 + i, sizeof like.other_id);
        add(1, CKO_SECRET_KEY, "data", "A", 2, KEY);
    }
    ck_assert_str_eq(marks("data:v2"), "NN version!");
    ck_assert(offers(OBJECT("b1")) && offers(OBJECT("b2")));
    ck_assert_str_eq(marks(OBJECT("b2")), ".N version");
    keyref_mark_copies(&set);
    ck_assert_int_eq(set.list[0].mark, KEYREF_UNRELATED);
}
END_TEST

START_TEST(the_name_that_was_destroyed_last_comes_back_first_although_it_expires_earlier)
{
    for (uint8_t i = 1; i <= 2; i++) {
        like.until_unix_s = 10u - i;
        like.destroyed_revision = i;
        add_head(i, 1);
    }
    keyref_sort(&set);
    ck_assert_uint_eq(set.list[0].series[0], 2);
}
END_TEST

/* Eight keys fit. An older node gives no revisions. */
START_TEST(a_list_that_is_cut_says_so_and_has_the_live_and_the_latest_key)
{
    const uint8_t count = _i == 0 ? 8 : 9;
    char detail[KEYREF_DETAIL_ROOM];

    for (uint8_t id = 1; id < count; id++) {
        like.until_unix_s = _i == 2 ? 100 + id : 100 - id;
        like.destroyed_revision = _i == 2 ? 0 : id;
        add(id, CKO_SECRET_KEY, "monthly", "", 0, KEY);
    }
    like = (struct keyref_object){0};
    add(0x77, CKO_SECRET_KEY, "monthly", "", 0, KEY);
    keyref_resolve(&set, "monthly");
    ck_assert(offers(OBJECT("77")));
    ck_assert(offers(count == 8 ? OBJECT("07") : OBJECT("08")));
    ck_assert(offers(OBJECT("01")) == (count == 8));
    ck_assert((strstr(keyref_explain(&set, detail), "and more") != NULL) == (count > 8));
}
END_TEST

START_TEST(a_text_without_a_folder_fits_no_key_of_another_folder)
{
    char detail[KEYREF_DETAIL_ROOM];

    like.until_unix_s = (uint64_t)_i;
    like.folder = text("db1");
    add(1, CKO_SECRET_KEY, "master", "A", 0, KEY);
    like.folder = text("db2");
    add(2, CKO_SECRET_KEY, "db1/master", "B", 0, KEY);
    ck_assert_str_eq(marks("master"), ".. nothing");
    ck_assert_ptr_nonnull(strstr(keyref_explain_folder(&set, "master", "", detail), " db1/master"));
    ck_assert_str_eq(marks("db1/master"), "N. key");
    ck_assert_str_eq(marks("db2/db1/master"), ".N key");
    ck_assert_str_eq(marks("41"), ".. nothing");
    ck_assert_str_eq(marks("db1/41"), "N. key");
    ck_assert_str_eq(marks(OBJECT("01")), "N. key");
    ck_assert_str_eq(marks("db2/" OBJECT("01")), ".. nothing");
    ck_assert_str_eq(marks("other"), ".. nothing");
    ck_assert_str_eq(keyref_explain_folder(&set, "other", "none", detail), "none");

    like.folder = text("");
    add(3, CKO_SECRET_KEY, "master", "C", 0, KEY);
    ck_assert_str_eq(marks("master"), "..N key");
    set.own_folder = text("db2");
    ck_assert_str_eq(marks("master"), "..N key");
    set.own_folder = text("db1");
    ck_assert_str_eq(marks("master"), "N.N key!");
    ck_assert(offers("db1/41") && offers("43"));
}
END_TEST

START_TEST(a_name_in_another_folder_needs_that_folder)
{
    char name[KEYREF_NAME_ROOM];

    like.folder = text("db1");
    add_name("data");
    ck_assert_str_eq(keyref_full_name(&set.list[0], name), "db1/data");
    ck_assert_str_eq(marks("data"), "........ nothing");
    ck_assert_str_eq(marks("data:v1"), "........ nothing");
    ck_assert_str_eq(marks("db1/data"), "PPPPNNPC name");
    set.own_folder = text("db1");
    ck_assert_str_eq(marks("data"), "PPPPNNPC name");

    like.folder = text("");
    add(8, CKO_SECRET_KEY, "data", "E", 0, KEY);
    ck_assert_ptr_nonnull(strchr(marks("data"), '!'));
    set.own_folder = text("");
    ck_assert_str_eq(marks("data"), "........N key");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("keyref");
    TCase *tcase = tcase_create("keyref");

    tcase_add_checked_fixture(tcase, NULL, tear_down);
    tcase_add_loop_test(tcase, each_spelling_finds_its_name_version_or_part, 0, 2);
    tcase_add_test(tcase, other_texts_find_nothing);
    tcase_add_test(tcase, a_label_that_is_not_the_name_means_the_newest_version);
    tcase_add_loop_test(tcase, only_the_label_that_moves_is_refused_for_final_commands, 0, 2);
    tcase_add_loop_test(tcase, a_use_prefers_the_key_that_applications_get_but_both_count, 0, 2);
    tcase_add_test(tcase, two_names_of_one_spelling_are_told_apart_by_their_series);
    tcase_add_loop_test(tcase, two_keys_of_one_number_keep_their_own_hmac_keys, 0, 2);
    tcase_add_test(tcase, a_version_is_found_by_its_last_part_and_a_name_without_its_object);
    tcase_add_test(tcase, keys_without_names_are_one_only_as_a_pair);
    tcase_add_loop_test(tcase, a_secret_key_is_no_part_of_a_pair_with_its_id, 0, 2);
    tcase_add_test(tcase, an_earlier_key_with_the_same_id_is_no_companion);
    tcase_add_test(tcase, a_restore_takes_the_name_first_and_the_latest_copy_of_each_key);
    tcase_add_test(tcase, two_destroyed_keys_with_the_same_ids_are_told_apart);
    tcase_add_test(tcase,
                   the_name_that_was_destroyed_last_comes_back_first_although_it_expires_earlier);
    tcase_add_loop_test(tcase, a_list_that_is_cut_says_so_and_has_the_live_and_the_latest_key, 0,
                        3);
    tcase_add_loop_test(tcase, a_text_without_a_folder_fits_no_key_of_another_folder, 0, 2);
    tcase_add_test(tcase, a_name_in_another_folder_needs_that_folder);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
