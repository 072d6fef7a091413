/* Tests that the check of a backup drill finds each kind of bad key, and accuses no good one. */
#include "hsm/drill/key_check.h"

#include "tests/unit/fixture/hsm_fixture.h"
#include "tests/unit/fixture/object_fixture.h"

static struct keyring *keyring;
static struct store *store;
static struct directory *directory;
static struct key_check check;
static bool in_trash; /* put() destroys the object */

static void setup(void)
{
    keyring = hsm_keyring(7);
    store = hsm_store();
    hsm_put_settings(store, keyring);
    hsm_put_partition(store, keyring, 1, "apps", 1);
    directory = hsm_directory(keyring, store);
    check = (struct key_check){0};
    in_trash = false;
}

static void teardown(void)
{
    key_check_close(&check);
    directory_free(directory);
    store_free(store);
    keyring_free(keyring);
}

/* Store @object, and release it. */
static void put(struct object *object, bool damaged)
{
    const struct directory_partition *partition = &directory->partitions[0];
    SCOPED(buffer_free) struct buffer value = {0};
    uint8_t id[OBJECT_ID_SIZE];
    struct record_key key;

    object_id(object, id);
    key = in_trash ? record_key_destroyed(1, partition->id, id)
                   : record_key_object(partition->id, id);
    ck_assert_int_eq(object_seal(partition->seal_key, hsm_cluster, partition->id, id, 1, object,
                                 OBJECT_COMPACT, &value),
                     QH_OK);
    value.base[value.size - 1] ^= damaged;
    hsm_put_value(store, &key, buffer_bytes(value));
    object_free(object);
}

enum { PUBLIC, PRIVATE };

static void generate(const char *id, struct object *ret_pair[2])
{
    const struct mech_params mechanism = {.type = CKM_EC_KEY_PAIR_GEN};
    struct template public, private;

    begin(&public, CKO_PUBLIC_KEY, CKK_EC);
    begin(&private, CKO_PRIVATE_KEY, CKK_EC);
    with(&public, CKA_EC_PARAMS, span(p256_params, sizeof p256_params));
    with_text(&private, CKA_ID, id);
    ck_assert_int_eq(object_generate(&mechanism, all_of(&public), all_of(&private),
                                     &ret_pair[PUBLIC], &ret_pair[PRIVATE]),
                     QH_OK);
}

/* A new pair always gets an id, so only a change can empty it. */
static void put_half(const char *id, const char *label, int half)
{
    struct template changes = {.count = 0};
    struct object *pair[2], *changed;

    generate("new", pair);
    with_text(&changes, CKA_ID, id);
    with_text(&changes, CKA_LABEL, label);
    ck_assert_int_eq(object_change(pair[half], all_of(&changes), false, &changed), QH_OK);
    put(changed, false);
    object_free(pair[PUBLIC]);
    object_free(pair[PRIVATE]);
}

static struct object *aes_key(void)
{
    struct template template;

    begin_aes(&template);
    return created(&template);
}

/* @problem is a part of the only failure, or NULL if there must be none. */
static void assert_finds(const char *problem)
{
    ck_assert_int_eq(key_check_run(&check, keyring, hsm_cluster, store), QH_OK);
    ck_assert_uint_eq(check.failure_count, problem != NULL);
    ck_assert_uint_eq(check.partitions[0].failed, check.failure_count);
    if (problem != NULL) {
        ck_assert_msg(strstr(check.failures[0].problem, problem) != NULL, "%s",
                      check.failures[0].problem);
        ck_assert(check.failures[0].destroyed == in_trash);
    }
}

START_TEST(pairs_with_one_id_and_lone_halves_pass)
{
    for (unsigned i = 0; i < 3; i++) {
        struct object *pair[2];

        generate("shared", pair);
        put(pair[PUBLIC], false);
        put(pair[PRIVATE], false);
    }
    put_half("shared", "", PRIVATE);
    put_half("", "", PRIVATE);
    put_half("", "", PUBLIC);
    put(aes_key(), false);
    in_trash = true;
    put_half("shared", "", PUBLIC);
    assert_finds(NULL);
    ck_assert_uint_eq(check.partitions[0].objects, 10);
    ck_assert_uint_eq(check.partitions[0].keys, 7);
    ck_assert_uint_eq(check.partitions[0].pairs, 3);
    ck_assert_uint_eq(check.partitions[0].destroyed, 1);
}
END_TEST

START_TEST(halves_of_two_keys_with_one_id_or_label_fail)
{
    put_half(_i == 0 ? "id" : "", "web", PRIVATE);
    put_half(_i == 0 ? "id" : "", _i == 0 ? "other" : "web", PUBLIC);
    assert_finds("of its pair");
    ck_assert_str_eq(check.failures[0].label, "web");
}
END_TEST

START_TEST(a_half_with_the_value_of_another_key_fails)
{
    struct object *pair[2], *other[2];

    generate("web", pair);
    generate("web", other);
    object_drop_material(pair[_i]);
    pair[_i]->material = other[_i]->material;
    other[_i]->material = NULL;
    for (unsigned i = 0; i < 2; i++) {
        put(pair[i], false);
        object_free(other[i]);
    }
    assert_finds("public key info");
}
END_TEST

START_TEST(a_half_with_a_malformed_value_fails)
{
    struct object *pair[2];

    generate("web", pair);
    secret_bytes(pair[_i]->material)[0] ^= 1;
    put(pair[PUBLIC], false);
    put(pair[PRIVATE], false);
    assert_finds("no valid key");
}
END_TEST

START_TEST(a_changed_secret_key_fails_also_in_the_trash)
{
    struct object *key = aes_key();

    in_trash = _i == 1;
    secret_bytes(key->material)[0] ^= 1;
    put(key, false);
    assert_finds("check value");
}
END_TEST

START_TEST(a_record_that_does_not_open_fails_also_in_the_trash)
{
    in_trash = _i == 1;
    put(aes_key(), true);
    put(aes_key(), false);
    assert_finds("does not open");
}
END_TEST

START_TEST(a_partition_that_does_not_open_is_counted_also_in_the_trash)
{
    static const uint8_t id[PARTITION_ID_SIZE] = {2};
    struct record_key key = _i == 0 ? record_key_partition(id) : record_key_deleted(1, id);

    hsm_put_value(store, &key, hsm_text("no sealed value"));
    assert_finds(NULL);
    ck_assert_uint_eq(check.damaged_records, 1);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("key_check");
    TCase *tcase = tcase_create("key_check");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, pairs_with_one_id_and_lone_halves_pass);
    tcase_add_loop_test(tcase, halves_of_two_keys_with_one_id_or_label_fail, 0, 2);
    tcase_add_loop_test(tcase, a_half_with_the_value_of_another_key_fails, 0, 2);
    tcase_add_loop_test(tcase, a_half_with_a_malformed_value_fails, 0, 2);
    tcase_add_loop_test(tcase, a_changed_secret_key_fails_also_in_the_trash, 0, 2);
    tcase_add_loop_test(tcase, a_record_that_does_not_open_fails_also_in_the_trash, 0, 2);
    tcase_add_loop_test(tcase, a_partition_that_does_not_open_is_counted_also_in_the_trash, 0, 2);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
