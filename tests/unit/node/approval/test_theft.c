/* Tests the requests about stolen hosts, pending secrets, removals, drains and roles, with the
 * real handlers and gates. */
#include "crypto/recovery/recovery.h"
#include "hsm/reseal/custody.h"
#include "hsm/reseal/removals.h"
#include "hsm/reseal/stolen.h"
#include "node/control/freeze.h"
#include "tests/unit/node/approval/asking.h"
#include "wire/operation.h"

#define LOST "stolen_add host.name=lost host.addresses.host=192.0.2.9"
#define SHARES " needed=2 shares=3 replace=1"
#define DOES(words, err) ck_assert_msg(asking_do(words) == (err), "%s", fixture.answer->detail)

static void setup(void)
{
    asking_setup();
    asking.guarded = false;
    ck_assert_int_eq(secret_new(KEYRING_CMK_SIZE, &fixture.control.cmk), QH_OK);
}

static void teardown(void)
{
    secret_free(fixture.control.cmk);
    asking_teardown();
}

static const struct directory *directory(void)
{
    return view_directory(fixture.node.view);
}

static enum qh_err check_shape(const char *words)
{
    MESSAGE_SCOPED Quadhsm__Request *message = asking_message(words);
    const char *detail = NULL;

    return descriptor_check(descriptors, message, &detail);
}

/* ---- stolen hosts ---- */

static const Quadhsm__StolenHost *first_host(void)
{
    DOES("stolen_list", QH_OK);
    ck_assert_uint_eq(fixture.answer->stolen->n_hosts, 1);
    return fixture.answer->stolen->hosts[0];
}

START_TEST(a_stolen_name_gets_no_token_until_it_is_forgiven)
{
    DOES("stolen_add host.name=omega", QH_OK);
    DOES("token_create node=omega", QH_EREFUSED);
    DOES("node_replace node=omega", QH_EREFUSED);
    ck_assert_ptr_nonnull(strstr(fixture.answer->detail, "stolen"));
    ck_assert_ptr_nonnull(directory_node_by_name(directory(), "omega"));
    DOES("stolen_forgive name=beta", QH_ENOTFOUND);
    DOES("stolen_forgive name=omega", QH_OK);
    DOES("node_replace node=omega", QH_OK);
}
END_TEST

START_TEST(forgiving_needs_the_approval_of_a_join)
{
    const struct operation *forgive = operation_find(QUADHSM__REQUEST__OP_STOLEN_FORGIVE);
    const struct operation *token = operation_find(QUADHSM__REQUEST__OP_TOKEN_CREATE);

    ck_assert_uint_eq(forgive->effects, token->effects);
    ck_assert_int_eq(forgive->approval, token->approval);
    DOES(LOST " carried=1 host.since_unix_s=5", QH_OK);
    asking.guarded = true;
    DOES("stolen_forgive name=lost", QH_EAPPROVAL);
    ck_assert_ptr_nonnull(strstr(asking_sentence(), "\"lost\" at \"192.0.2.9\", which was stolen"));
    asking_sign();
    DOES("stolen_forgive name=lost", QH_OK);
}
END_TEST

START_TEST(an_older_copy_does_not_undo_a_forgiveness_and_a_new_theft_does)
{
    DOES(LOST " carried=1 host.since_unix_s=5", QH_OK);
    DOES("stolen_forgive name=lost", QH_OK);
    DOES(LOST " carried=1", QH_OK);
    DOES(LOST " carried=1 host.since_unix_s=5", QH_OK);
    ck_assert(first_host()->forgiven);
    DOES(_i == 0 ? LOST : LOST " carried=1 host.since_unix_s=6", QH_OK);
    ck_assert(!first_host()->forgiven);
    ck_assert_int_eq(check_shape(LOST " carried=1 host.since_unix_s=99999999999 host.forgiven=1"),
                     QH_EINVAL);
}
END_TEST

START_TEST(a_shared_host_loses_only_the_ports_of_the_stolen_node)
{
    DOES("node_remove node=omega", QH_OK);
    DOES("stolen_add host.name=omega host.addresses.host=127.0.0.1", QH_OK);
    ck_assert_uint_eq(first_host()->n_addresses, 2);
    ck_assert_uint_eq(first_host()->addresses[0]->port, 7601);
    ck_assert_uint_eq(first_host()->addresses[1]->port, 7600);
    DOES("stolen_add host.name=typo", QH_ENOTFOUND);
}
END_TEST

START_TEST(a_ban_passes_a_freeze_and_outdates_the_last_backup_only_if_it_is_new)
{
    uint64_t revision;

    DOES("cluster_freeze", QH_OK);
    revision = freeze_revision(fixture.store);
    DOES(LOST, QH_OK);
    ck_assert_uint_gt(freeze_revision(fixture.store), revision);
    revision = freeze_revision(fixture.store);
    DOES(LOST, QH_OK);
    DOES(LOST " carried=1", QH_OK);
    ck_assert_uint_eq(freeze_revision(fixture.store), revision);
    DOES("stolen_forgive name=lost", QH_OK);
}
END_TEST

/* ---- secrets that are not handed out ---- */

static enum qh_err hand_out(uint8_t fill)
{
    Quadhsm__Request *message = asking_message("secrets_handed_out ids=12345");
    uint8_t public[RECOVERY_PUBLIC_SIZE];

    recovery_id(memset(public, fill, sizeof public), message->secrets_handed_out->ids[0].data);
    return asking_send(message);
}

/* The recovery secret 1 and the shares 2 get this state, as by a reseal. Resets are denied. */
static void begin_frozen(Qhrec__Custody custody)
{
    struct record_key key = record_key_settings();
    MESSAGE_SCOPED Qhrec__Settings *settings = NULL;

    DOES("backup_settings key=@@1", QH_OK);
    DOES("unlock_policy share_key=@@2" SHARES, QH_OK);
    DOES("role_init in=3 role=2 pin=1234", QH_OK);
    DOES("partition_rules in=3 rules.so_reset=1", QH_OK);
    ck_assert_int_eq(
        control_load_record(&fixture.control, &key, &qhrec__settings__descriptor, &settings),
        QH_OK);
    settings->recovery_custody = settings->shares_custody = custody;
    fixture_put(&key, &settings->base);
    DOES("cluster_freeze", QH_OK);
}

START_TEST(the_secrets_of_a_reseal_can_be_replaced_until_they_are_handed_out)
{
    begin_frozen(CUSTODY(RESEALED));
    DOES("backup_settings key=@@3 replace=1 pending=1", QH_OK);
    DOES("backup_settings key=@@4 replace=1 pending=1", QH_OK);
    DOES("unlock_policy share_key=@@5 pending=1" SHARES, QH_OK);
    ck_assert_int_eq(hand_out(3), QH_ECONFLICT);
    ck_assert_int_eq(hand_out(4), QH_OK);
    DOES("backup_settings key=@@6 replace=1 pending=1", QH_EREFUSED);
    ck_assert_int_eq(directory()->shares_custody, CUSTODY(RESEALED));
    ck_assert_int_eq(hand_out(5), QH_OK);
    DOES("unlock_policy share_key=@@6 pending=1" SHARES, QH_EREFUSED);
    DOES("cluster_freeze off=1", QH_OK);
    DOES("backup_settings key=@@6 replace=1 pending=1", QH_EPERM);
}
END_TEST

START_TEST(a_secret_that_is_replaced_by_hand_is_handed_out)
{
    begin_frozen(CUSTODY(RESEALED));
    DOES("backup_settings key=@@3 replace=1", QH_OK);
    DOES("unlock_policy share_key=@@4" SHARES, QH_OK);
    ck_assert_int_eq(directory()->recovery_custody, CUSTODY(HANDED_OUT));
    ck_assert_int_eq(directory()->shares_custody, CUSTODY(HANDED_OUT));
}
END_TEST

START_TEST(no_other_setting_passes_the_freeze_with_a_pending_secret)
{
    begin_frozen(CUSTODY(RESEALED));
    DOES("backup_settings keep_s=60", QH_EREFUSED);
    DOES("backup_settings key=@@3 replace=1 keep_s=60", QH_EREFUSED);
    DOES("unlock_policy drop_shares=1", QH_EREFUSED);
    DOES("unlock_policy members=1", QH_EREFUSED);
    DOES("unlock_policy share_key=@@4 members=1" SHARES, QH_EREFUSED);
}
END_TEST

START_TEST(a_pending_secret_still_needs_its_approval)
{
    begin_frozen(CUSTODY(RESEALED));
    asking.guarded = true;
    DOES("backup_settings key=@@3 replace=1 pending=1", QH_EAPPROVAL);
    asking_sign();
    DOES("backup_settings key=@@4 replace=1 pending=1", QH_EAPPROVAL);
    DOES("backup_settings key=@@3 replace=1 pending=1", QH_OK);
}
END_TEST

START_TEST(only_a_reseal_gets_around_the_rule_so_reset)
{
    begin_frozen(CUSTODY(PENDING));
    DOES("backup_settings key=@@3 replace=1 pending=1", QH_EPERM);
    DOES("unlock_policy share_key=@@4 pending=1" SHARES, QH_OK);
    ck_assert_int_eq(directory()->shares_custody, CUSTODY(PENDING));
}
END_TEST

/* ---- removals ---- */

static bool is_removed(Quadhsm__RemovalKind kind, const char *name, const char *partition)
{
    DOES("removal_list", QH_OK);
    return removals_has(fixture.answer->removals, kind, name, partition);
}

START_TEST(each_kind_of_removal_is_noted)
{
    DOES("client_enroll name=www csr=%csr", QH_OK);
    DOES("client_access name=www partition=first roles=8", QH_OK);
    ck_assert(!is_removed(REMOVAL_KIND(GRANT), "www", "first"));
    DOES("client_access name=www partition=first change=1", QH_OK);
    ck_assert(is_removed(REMOVAL_KIND(GRANT), "www", "first"));
    ck_assert(!is_removed(REMOVAL_KIND(GRANT), "www", "second"));
    DOES("client_revoke name=www", QH_OK);
    ck_assert(is_removed(REMOVAL_KIND(GRANT), "www", "second"));
    ck_assert(is_removed(REMOVAL_KIND(CLIENT), "www", ""));
    DOES("partition_delete name=second", QH_OK);
    ck_assert(is_removed(REMOVAL_KIND(PARTITION), "second", ""));
    DOES("user_remove role=1 name=anna", QH_OK);
    ck_assert(is_removed(REMOVAL_KIND(OFFICER), "anna", ""));
    DOES(_i == 0 ? "node_replace node=omega" : "node_remove node=omega", QH_OK);
    ck_assert(is_removed(REMOVAL_KIND(NODE), "omega", "") == (_i == 1));
}
END_TEST

START_TEST(a_full_list_drops_its_oldest_removal)
{
    char words[200];

    for (unsigned i = 0; i <= REMOVALS_MAX; i++) {
        (void)snprintf(words, sizeof words, "removal_add kind=5 name=%063u partition=%032u", i, 0u);
        DOES(words, QH_OK);
    }
    DOES("removal_list", QH_OK);
    ck_assert_uint_eq(fixture.answer->removals->n_removals, REMOVALS_MAX);
    ck_assert_int_eq(fixture.answer->removals->removals[0]->name[62], '1');
    ck_assert_int_eq(check_shape("removal_add kind=5 name=www partition=first"), QH_OK);
    ck_assert_int_eq(check_shape("removal_add kind=5 name=www"), QH_EINVAL);
}
END_TEST

/* ---- drains and roles ---- */

static const struct directory_node *beta(void)
{
    return directory_node_by_name(directory(), "beta");
}

START_TEST(a_program_ends_only_its_own_drain)
{
    DOES("node_drain node=beta id=7", QH_OK);
    DOES("node_drain node=beta id=8", QH_OK);
    ck_assert_uint_eq(beta()->drain_id, 7);
    DOES("node_drain node=beta undo=1 id=7", QH_OK);
    ck_assert(!beta()->drained);
    DOES("node_drain node=beta id=7", QH_OK);
    DOES("node_drain node=beta", QH_OK);
    DOES("node_drain node=beta undo=1 id=7", QH_OK);
    ck_assert(beta()->drained);
    ck_assert_uint_eq(beta()->drain_id, 0);
}
END_TEST

static unsigned roles_of(const char *client, uint8_t partition)
{
    return directory_client_roles(directory_client_by_name(directory(), client),
                                  fixture_partition(partition)->id);
}

START_TEST(a_client_is_enrolled_with_its_roles)
{
    DOES("client_enroll name=www csr=%csr partitions=first partitions=second roles=16 roles=0",
         QH_OK);
    ck_assert_uint_eq(roles_of("www", 3), 1u << HSM_ROLE_CU);
    ck_assert_uint_eq(roles_of("www", 5), DIRECTORY_ROLES);
    DOES("gateway_enroll name=gate csr=%csr roles=24", QH_OK);
    ck_assert_uint_eq(roles_of("gate", 5), 1u << HSM_ROLE_CO | 1u << HSM_ROLE_CU);
    ck_assert_int_eq(
        check_shape("client_enroll name=odd csr=%csr partitions=first partitions=second roles=16"),
        QH_EINVAL);
    ck_assert_int_eq(check_shape("client_enroll name=odd csr=%csr roles=2"), QH_EINVAL);
    DOES("monitor_enroll name=odd csr=%csr roles=16", QH_EINVAL);
}
END_TEST

START_TEST(an_older_format_refuses_or_ignores_all_of_it)
{
    fixture_write_format(formats_version(FEATURE_STOLEN_HOSTS) - 1);
    DOES(LOST, QH_EUNSUPPORTED);
    DOES("removal_add kind=1 name=lost", QH_EUNSUPPORTED);
    DOES("client_enroll name=www csr=%csr roles=16", QH_EUNSUPPORTED);
    DOES("backup_settings key=@@1 pending=1", QH_OK);
    ck_assert_int_eq(directory()->recovery_custody, CUSTODY(HANDED_OUT));
    DOES("node_drain node=beta id=7", QH_OK);
    ck_assert_uint_eq(beta()->drain_id, 0);
    DOES("partition_delete name=second", QH_OK);
    ck_assert_uint_eq(record_count(fixture.store, record_key_removals()), 0);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("node/approval/theft");
    TCase *test = tcase_create("theft");

    tcase_add_checked_fixture(test, setup, teardown);
    tcase_set_timeout(test, 60);
    tcase_add_test(test, a_stolen_name_gets_no_token_until_it_is_forgiven);
    tcase_add_test(test, forgiving_needs_the_approval_of_a_join);
    tcase_add_loop_test(test, an_older_copy_does_not_undo_a_forgiveness_and_a_new_theft_does, 0, 2);
    tcase_add_test(test, a_shared_host_loses_only_the_ports_of_the_stolen_node);
    tcase_add_test(test, a_ban_passes_a_freeze_and_outdates_the_last_backup_only_if_it_is_new);
    tcase_add_test(test, the_secrets_of_a_reseal_can_be_replaced_until_they_are_handed_out);
    tcase_add_test(test, a_secret_that_is_replaced_by_hand_is_handed_out);
    tcase_add_test(test, no_other_setting_passes_the_freeze_with_a_pending_secret);
    tcase_add_test(test, a_pending_secret_still_needs_its_approval);
    tcase_add_test(test, only_a_reseal_gets_around_the_rule_so_reset);
    tcase_add_loop_test(test, each_kind_of_removal_is_noted, 0, 2);
    tcase_add_test(test, a_full_list_drops_its_oldest_removal);
    tcase_add_test(test, a_program_ends_only_its_own_drain);
    tcase_add_test(test, a_client_is_enrolled_with_its_roles);
    tcase_add_test(test, an_older_format_refuses_or_ignores_all_of_it);
    suite_add_tcase(suite, test);
    return test_main(suite);
}
