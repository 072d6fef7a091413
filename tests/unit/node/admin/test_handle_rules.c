/* Tests changes of a partition's rules: which roles may make them, and which changes need
 * approval. */
#include "node/descriptors.h"
#include "tests/unit/fixture/admin_fixture.h"
#include "wire/effect.h"

static void allow_format(unsigned writable)
{
    struct record_key key = record_key_format();
    Qhrec__Format format;

    qhrec__format__init(&format);
    format.writable = writable;
    fixture_put(&key, &format.base);
}

static void setup(void)
{
    fixture_setup();
    allow_format(4);
}

/* Builds a change from the current rules of partition 3 to @rules. With NULL, the request only
 * reads. */
/* Does partition 3 have these rules, whatever its rule on export is? */
static bool has_nested_rules(const struct rules *wanted)
{
    struct rules rules = fixture_partition(3)->rules;

    rules.export = wanted->export;
    return rules_loosened(&rules, wanted) == NULL && rules_loosened(wanted, &rules) == NULL;
}

static Quadhsm__Request *rules_message_of(const struct rules *rules)
{
    Quadhsm__Request *message = fixture_message(3);

    message->op_case = QUADHSM__REQUEST__OP_PARTITION_RULES;
    message->partition_rules = wire_zalloc(sizeof *message->partition_rules);
    quadhsm__partition_rules__init(message->partition_rules);
    if (rules != NULL) {
        message->partition_rules->rules = rules_message(rules);
        message->partition_rules->revision = fixture_partition(3)->mod_revision;
    }
    return message;
}

static enum qh_err set_rules(enum hsm_role role, const struct rules *rules)
{
    return fixture_ask(rules_message_of(rules), role == HSM_ROLE_SO ? ADMIN : USER, role,
                       dispatch_handle);
}

static const struct rules strict = {.fips = true, .objects_max = 10};
static const struct rules stricter = {.fips = true, .objects_max = 5};
static const struct rules none;

START_TEST(rules_are_stored_answered_and_read)
{
    ck_assert_int_eq(set_rules(HSM_ROLE_SO, &strict), QH_OK);
    ck_assert(fixture.answer->partitions->partitions[0]->rules->fips);
    ck_assert(has_nested_rules(&strict));
    ck_assert(rules_count(&fixture_partition(5)->rules) == 0);
    ck_assert_int_eq(set_rules(HSM_ROLE_PO, NULL), QH_OK);
    ck_assert_uint_eq(fixture.answer->partitions->partitions[0]->rules->objects_max, 10);
    ck_assert_uint_eq(fixture.answer->partitions->partitions[0]->revision,
                      fixture_partition(3)->mod_revision);
    ck_assert_int_eq(set_rules(HSM_ROLE_SO, &none), QH_OK);
    ck_assert_ptr_null(fixture.answer->partitions->partitions[0]->rules);
}
END_TEST

START_TEST(rules_made_from_an_old_state_are_refused)
{
    Quadhsm__Request *message = rules_message_of(&strict);

    ck_assert_int_eq(set_rules(HSM_ROLE_SO, &stricter), QH_OK);
    ck_assert_int_eq(fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle), QH_ECONFLICT);
    ck_assert(has_nested_rules(&stricter));
}
END_TEST

START_TEST(the_partition_officer_can_only_tighten)
{
    ck_assert_int_eq(set_rules(HSM_ROLE_PO, &strict), QH_OK);
    ck_assert_int_eq(set_rules(HSM_ROLE_PO, &stricter), QH_OK);
    ck_assert_int_eq(set_rules(HSM_ROLE_PO, &strict), QH_EPERM);
    ck_assert_ptr_nonnull(strstr(fixture.answer->detail, "--objects"));
    ck_assert(has_nested_rules(&stricter));
    ck_assert_int_eq(set_rules(HSM_ROLE_SO, &strict), QH_OK);
}
END_TEST

/* Returns the answer under the policy "loosen". The change is then made in any case. */
static enum qh_err ask_guarded(const struct rules *rules)
{
    enum qh_err err;

    fixture_write_policy(2, EFFECT_KIND(LOOSEN));
    err = set_rules(HSM_ROLE_SO, rules);
    fixture_write_policy(0, 0);
    ck_assert_int_eq(set_rules(HSM_ROLE_SO, rules), QH_OK);
    return err;
}

START_TEST(loosening_asks_for_an_approval)
{
    ck_assert_int_eq(ask_guarded(&strict), QH_OK);
    ck_assert_int_eq(ask_guarded(&stricter), QH_OK);
    ck_assert_int_eq(ask_guarded(&strict), QH_EAPPROVAL);
    ck_assert_int_eq(ask_guarded(&none), QH_EAPPROVAL);
}
END_TEST

static enum qh_err set_policy(Quadhsm__Export export)
{
    Quadhsm__Request *message = fixture_message(0);

    message->op_case = QUADHSM__REQUEST__OP_PARTITION_POLICY;
    message->partition_policy = wire_zalloc(sizeof *message->partition_policy);
    quadhsm__partition_policy__init(message->partition_policy);
    message->partition_policy->name = wire_string("first");
    message->partition_policy->export = export;
    return fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle);
}

static enum qh_err ask_guarded_policy(Quadhsm__Export export)
{
    enum qh_err err;

    fixture_write_policy(2, EFFECT_KIND(LOOSEN));
    err = set_policy(export);
    fixture_write_policy(0, 0);
    ck_assert_int_eq(set_policy(export), QH_OK);
    return err;
}

START_TEST(the_older_request_asks_for_one_as_well)
{
    ck_assert_int_eq(ask_guarded_policy(QUADHSM__EXPORT__EXPORT_NEVER), QH_OK);
    ck_assert_int_eq(ask_guarded_policy(QUADHSM__EXPORT__EXPORT_WRAPPED), QH_EAPPROVAL);
    ck_assert_int_eq(ask_guarded_policy(QUADHSM__EXPORT__EXPORT_CLEAR), QH_EAPPROVAL);
    ck_assert_int_eq(ask_guarded_policy(QUADHSM__EXPORT__EXPORT_WRAPPED), QH_OK);
}
END_TEST

static enum qh_err set_export(Quadhsm__Leaving export)
{
    Quadhsm__Request *message = rules_message_of(NULL);

    message->partition_rules->leaving_case = QUADHSM__PARTITION_RULES__LEAVING_EXPORT;
    message->partition_rules->export = export;
    return fixture_ask(message, USER, HSM_ROLE_PO, dispatch_handle);
}

START_TEST(export_is_tightened_with_the_rules)
{
    ck_assert_int_eq(set_rules(HSM_ROLE_SO, &strict), QH_OK);
    ck_assert_int_eq(set_export(QUADHSM__LEAVING__LEAVING_NEVER), QH_OK);
    ck_assert_int_eq(fixture_partition(3)->rules.export, OBJECT_EXPORT_NEVER);
    ck_assert(has_nested_rules(&strict));
    ck_assert_int_eq(set_export(QUADHSM__LEAVING__LEAVING_WRAPPED), QH_EPERM);
}
END_TEST

START_TEST(an_older_node_would_not_obey_rules)
{
    allow_format(3);
    ck_assert_int_eq(set_rules(HSM_ROLE_SO, &strict), QH_EUNSUPPORTED);
    ck_assert_ptr_nonnull(strstr(fixture.answer->detail, "quadhsm cluster status"));
    ck_assert_int_eq(set_export(QUADHSM__LEAVING__LEAVING_NEVER), QH_OK);
}
END_TEST

static enum qh_err shape_of(Quadhsm__Request *message)
{
    const char *detail = NULL;
    enum qh_err err = descriptor_check(descriptors, message, &detail);

    ck_assert((err == QH_OK) == (detail == NULL));
    wire_message_free(&message->base);
    return err;
}

START_TEST(wrong_rules_do_not_get_to_the_handler)
{
    const struct rules wrong = {.rsa_bits_min = 1024};
    Quadhsm__Request *message = rules_message_of(&strict);

    message->partition_rules->revision = 0;
    ck_assert_int_eq(shape_of(message), QH_EINVAL);
    ck_assert_int_eq(shape_of(rules_message_of(&wrong)), QH_EINVAL);
    ck_assert_int_eq(shape_of(rules_message_of(&strict)), QH_OK);
    message = rules_message_of(NULL);
    message->partition_rules->leaving_case = QUADHSM__PARTITION_RULES__LEAVING_EXPORT;
    message->partition_rules->export = QUADHSM__LEAVING__LEAVING_CLEAR + 1;
    ck_assert_int_eq(shape_of(message), QH_EINVAL);
    message = rules_message_of(NULL);
    message->partition_rules->staleness_case = QUADHSM__PARTITION_RULES__STALENESS_MAX_STALENESS_S;
    message->partition_rules->max_staleness_s = STALENESS_MIN_S - 1;
    ck_assert_int_eq(shape_of(message), QH_EINVAL);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("handle_rules");
    TCase *tcase = tcase_create("handle_rules");

    tcase_set_timeout(tcase, 60.0);
    tcase_add_checked_fixture(tcase, setup, fixture_teardown);
    tcase_add_test(tcase, rules_are_stored_answered_and_read);
    tcase_add_test(tcase, rules_made_from_an_old_state_are_refused);
    tcase_add_test(tcase, the_partition_officer_can_only_tighten);
    tcase_add_test(tcase, loosening_asks_for_an_approval);
    tcase_add_test(tcase, the_older_request_asks_for_one_as_well);
    tcase_add_test(tcase, export_is_tightened_with_the_rules);
    tcase_add_test(tcase, an_older_node_would_not_obey_rules);
    tcase_add_test(tcase, wrong_rules_do_not_get_to_the_handler);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
