/* Tests that the names in tags are unique and found, and that a replacement moves them. */
#include "node/object/tag_names.h"

#include "base/tags.h"
#include "hsm/formats.h"
#include "tests/unit/fixture/handler_fixture.h"

#define LETTERS "abcdefghijklmnopq"
_Static_assert(sizeof LETTERS == TAGS_NAMES_MAX + 2, "one more than the limit");

static void begin_test(void)
{
    setup();
    set_format(FORMAT_CURRENT);
}

/* Each letter of @names is a name. The tags stay valid for the next three calls. */
static void with_names(struct template *template, const char *names)
{
    static uint8_t rooms[4][512];
    static unsigned turn;
    uint8_t *room = rooms[turn++ % 4];
    struct bytes_writer writer;

    bytes_writer_init(&writer, room, sizeof rooms[0]);
    tags_write(&writer, &(struct tag){TAGS_NAME_TYPE, "x-kind", text_span("a")});
    for (; *names != '\0'; names++) {
        tags_write(&writer, &(struct tag){TAGS_NAME_TYPE, TAGS_NAME, span(names, 1)});
    }
    with(template, CKA_QUADHSM_TAGS, span(room, writer.size));
}

static void begin_key(struct template *template, const char *names)
{
    *template = empty;
    with_flag(template, CKA_TOKEN, true);
    with_ulong(template, CKA_VALUE_LEN, 16);
    with_names(template, names);
}

static struct bytes make(struct kept *kept, const char *names, enum qh_err err)
{
    struct template template;

    begin_key(&template, names);
    run_generate(HSM_ROLE_CO, CKM_AES_KEY_GEN, &template, &empty, err);
    return err == QH_OK ? keep_id(kept) : none;
}

static void rename_key(struct bytes id, const char *names, enum qh_err err)
{
    struct template change = empty;

    with_names(&change, names);
    run_set(HSM_ROLE_CO, id, none, &change, err);
}

/* @id is the only object with all these @names, or none. */
static void assert_found(const char *names, struct bytes id)
{
    struct template query = empty;

    with_names(&query, names);
    run_count = 0;
    run_find(HSM_ROLE_CU, &query, none, 0, QH_OK);
    ck_assert_uint_eq(object_count(), id.size > 0);
    if (id.size > 0) {
        ck_assert_mem_eq(answer_object(0)->ref->id.data, id.base, id.size);
    }
}

START_TEST(a_name_belongs_to_one_object_until_it_is_given_up)
{
    struct kept first, second;
    struct bytes one = make(&first, "ab", QH_OK), two = make(&second, "c", QH_OK);

    make(NULL, "db", QH_EEXIST);
    rename_key(two, "ca", QH_EEXIST);
    run_copy(HSM_ROLE_CO, one, none, &empty, QH_EEXIST);
    assert_found("b", one);
    assert_found("ba", one);
    assert_found("ac", none);
    assert_found("d", none);
    rename_key(one, "be", QH_OK);
    rename_key(two, "ca", QH_OK);
    assert_found("a", two);
    run_destroy(HSM_ROLE_CO, one.base, one.size, QH_OK);
    assert_found("b", none);
    one = make(&first, "b", QH_OK);
    ck_assert_int_eq(view_load(view, keyring, store), QH_OK);
    assert_found("b", one);
    assert_found("a", two);
}
END_TEST

START_TEST(a_name_is_refused_if_another_key_has_it_as_label_or_name)
{
    struct kept first, second;
    struct template template;
    struct bytes labelled, other = make(&second, "", QH_OK);

    begin_key(&template, "");
    with(&template, CKA_LABEL, text_span("a"));
    run_generate(HSM_ROLE_CO, CKM_AES_KEY_GEN, &template, &empty, QH_OK);
    labelled = keep_id(&first);
    begin_key(&template, "");
    with(&template, CKA_LABEL, text_span("c"));
    with(&template, CKA_QUADHSM_NAME, text_span("b"));
    run_generate(HSM_ROLE_CO, CKM_AES_KEY_GEN, &template, &empty, QH_OK);
    make(NULL, "da", QH_EEXIST);
    make(NULL, "b", QH_EEXIST);
    rename_key(other, "a", QH_EEXIST);
    rename_key(labelled, "a", QH_OK);
}
END_TEST

/* A search that examines more than 128 objects goes to a worker. */
START_TEST(a_search_for_a_name_examines_no_other_objects)
{
    struct kept kept;
    struct bytes id;

    for (unsigned i = 0; i < 200; i++) {
        make(&kept, "", QH_OK);
    }
    id = make(&kept, "ab", QH_OK);
    assert_found("b", id);
    ck_assert_uint_eq(run_count, 0);
    assert_found("c", none);
    ck_assert_uint_eq(run_count, 0);
}
END_TEST

/* Do what another node does that gives the name "a" at the same time. Only the guard is written,
 * so the second attempt succeeds. */
static void touch_guards(void)
{
    for (unsigned guard = 0; guard < TAG_NAMES_GUARDS; guard++) {
        struct record_key key =
            record_key_name_guard((const uint8_t[]){(uint8_t)(guard >> 8), (uint8_t)guard});
        struct txn_builder builder;
        struct store_record record;

        if (store_get(store, record_key_bytes(&key), &record)) {
            txn_build_plain(&builder, partition, 0);
            txn_build_put(&builder, record_key_bytes(&key), none, 0);
            ck_assert_int_eq(apply(&builder), STORE_APPLIED);
        }
    }
}

START_TEST(a_change_that_races_for_a_name_is_built_again)
{
    struct kept kept;
    struct bytes id = make(&kept, "a", QH_OK);

    rename_key(id, "", QH_OK);
    before_proposal = touch_guards;
    if (_i == 0) {
        make(&kept, "a", QH_OK);
    } else {
        rename_key(id, "a", QH_OK);
    }
    ck_assert_uint_eq(attempts, 2);
}
END_TEST

START_TEST(names_have_a_limit_and_need_a_format_and_no_versions)
{
    struct template template;
    struct kept kept;

    make(NULL, LETTERS, QH_ELIMIT);
    make(&kept, &LETTERS[1], QH_OK);
    begin_key(&template, "z");
    with_text(&template, CKA_QUADHSM_NAME, "versions");
    run_generate(HSM_ROLE_CO, CKM_AES_KEY_GEN, &template, &empty, QH_ETEMPLATE);
    without(&template, CKA_QUADHSM_TAGS);
    run_generate(HSM_ROLE_CO, CKM_AES_KEY_GEN, &template, &empty, QH_OK);
    rename_key(keep_id(&kept), "z", QH_ETEMPLATE);
    set_format(formats_version(FEATURE_TAG_NAMES) - 1);
    make(NULL, "z", QH_EUNSUPPORTED);
}
END_TEST

static void replace(struct bytes id, uint64_t revision, const char *kept_names, const char *names,
                    enum qh_err err)
{
    struct template changes = empty, template;

    with_names(&changes, kept_names);
    begin_key(&template, names);
    run_replace(id, revision, &changes, &template, err);
}

START_TEST(a_replacement_moves_names_and_links_both_keys_or_does_nothing)
{
    struct kept first, second, third;
    struct bytes old = make(&first, "ab", QH_OK), successor;
    uint64_t revision = store_revision(store);

    make(&third, "c", QH_OK);
    replace(old, revision, "ab", "a", QH_EEXIST);
    replace(old, revision, "b", "ac", QH_EEXIST);
    replace(old, revision, "c", "a", QH_ETEMPLATE);
    replace(old, revision + 1, "b", "a", QH_ECONFLICT);
    ck_assert_uint_eq(stored(), 2);
    replace(old, revision, "b", "a", QH_OK);
    successor = keep(&second, answer_object(1)->ref->id);
    ck_assert_int_eq(bytes_compare(answer_value(0, CKA_QUADHSM_REPLACED_BY), successor), 0);
    ck_assert_int_eq(bytes_compare(answer_value(1, CKA_QUADHSM_REPLACES), old), 0);
    assert_found("a", successor);
    assert_found("b", old);
    replace(old, 0, "", "b", QH_EEXIST);
    run_destroy(HSM_ROLE_CO, successor.base, successor.size, QH_OK);
    replace(old, 0, "", "b", QH_OK);
}
END_TEST

START_TEST(a_replacement_gets_around_no_officers)
{
    struct template changes = empty, template;
    struct kept kept;
    struct bytes old = make(&kept, "a", QH_OK);

    with_ulong(&changes, CKA_QUADHSM_STATE, 4);
    begin_key(&template, "");
    run_replace(old, 0, &changes, &template, QH_ETEMPLATE);
    changes = empty;
    with_flag(&changes, CKA_QUADHSM_DISABLED, true);
    run_set(HSM_ROLE_CO, old, none, &changes, QH_OK);
    replace(old, 0, "", "a", QH_EKEYUSE);
    changes = empty;
    with_flag(&changes, CKA_QUADHSM_DISABLED, false);
    with_flag(&changes, CKA_QUADHSM_APPROVAL, true);
    run_set(HSM_ROLE_CO, old, none, &changes, QH_OK);
    replace(old, 0, "", "a", QH_EREFUSED);
    assert_found("a", old);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("tag_names");
    TCase *tcase = tcase_create("tag_names");

    tcase_add_checked_fixture(tcase, begin_test, teardown);
    tcase_add_test(tcase, a_name_belongs_to_one_object_until_it_is_given_up);
    tcase_add_test(tcase, a_name_is_refused_if_another_key_has_it_as_label_or_name);
    tcase_add_test(tcase, a_search_for_a_name_examines_no_other_objects);
    tcase_add_loop_test(tcase, a_change_that_races_for_a_name_is_built_again, 0, 2);
    tcase_add_test(tcase, names_have_a_limit_and_need_a_format_and_no_versions);
    tcase_add_test(tcase, a_replacement_moves_names_and_links_both_keys_or_does_nothing);
    tcase_add_test(tcase, a_replacement_gets_around_no_officers);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
