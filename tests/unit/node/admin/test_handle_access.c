/* Tests that granting and denying a client's access takes effect at once, also for running
 * applications. */
#include "base/clock.h"
#include "node/access/access.h"
#include "tests/unit/fixture/admin_fixture.h"

#define PO (1u << HSM_ROLE_PO)
#define CO (1u << HSM_ROLE_CO)
#define CU (1u << HSM_ROLE_CU)
#define GRANT QUADHSM__CLIENT_ACCESS_CHANGE__CLIENT_ACCESS_GRANT
#define DENY QUADHSM__CLIENT_ACCESS_CHANGE__CLIENT_ACCESS_DENY
#define TIMEOUT_S 120.0 /* Argon2id is slow under sanitizers */

static void setup(void)
{
    fixture_setup();
    fixture_write_format(2);
}

static Quadhsm__Request *ask(Quadhsm__ClientAccessChange change, const char *client,
                             const char *partition, uint32_t roles)
{
    Quadhsm__Request *message = fixture_message(0);
    Quadhsm__ClientAccess *access = wire_zalloc(sizeof *access);

    quadhsm__client_access__init(access);
    access->name = wire_string(client);
    access->partition = wire_string(partition);
    access->roles = roles;
    access->change = change;
    message->op_case = QUADHSM__REQUEST__OP_CLIENT_ACCESS;
    message->client_access = access;
    return message;
}

static enum qh_err change(Quadhsm__ClientAccessChange change, const char *client,
                          const char *partition, uint32_t roles)
{
    return fixture_ask(ask(change, client, partition, roles), ADMIN, HSM_ROLE_SO, dispatch_handle);
}

static const struct directory_client *client(uint8_t fill)
{
    uint8_t fingerprint[FINGERPRINT_SIZE];

    memset(fingerprint, (uint8_t)~fill, sizeof fingerprint);
    return directory_client(view_directory(fixture.node.view), fingerprint);
}

static unsigned roles(uint8_t fill, uint8_t partition)
{
    uint8_t id[PARTITION_ID_SIZE];

    memset(id, partition, sizeof id);
    return directory_client_roles(client(fill), id);
}

START_TEST(a_client_is_limited_to_the_roles_that_are_named)
{
    const Quadhsm__ClientInfo *info;

    ck_assert_uint_eq(roles(USER, 3), DIRECTORY_ROLES);
    ck_assert_int_eq(change(GRANT, "user", "first", CU), QH_OK);
    ck_assert_uint_eq(roles(USER, 3), CU);
    ck_assert_uint_eq(fixture.answer->clients->n_clients, 2);
    info = fixture.answer->clients->clients[0];
    ck_assert_str_eq(info->partitions[0], "first");
    ck_assert_uint_eq(info->roles[0], DIRECTORY_ROLES);
    info = fixture.answer->clients->clients[1];
    ck_assert_uint_eq(info->n_partitions, 1);
    ck_assert_uint_eq(info->roles[0], CU);
    /* A client with limited access is granted more. */
    ck_assert_int_eq(change(GRANT, "user", "first", PO), QH_OK);
    ck_assert_uint_eq(roles(USER, 3), CU | PO);
    ck_assert_int_eq(change(DENY, "user", "first", PO | CO), QH_OK);
    ck_assert_uint_eq(roles(USER, 3), CU);
    ck_assert_int_eq(change(GRANT, "user", "first", 0), QH_OK);
    ck_assert_uint_eq(roles(USER, 3), DIRECTORY_ROLES);
}
END_TEST

START_TEST(a_limited_client_logs_in_as_what_it_may_be)
{
    struct ticket ticket;
    uint8_t fingerprint[FINGERPRINT_SIZE];
    ProtobufCBinaryData sealed;
    Quadhsm__Response *login;

    fixture_init_role(HSM_ROLE_CO, "co-pin");
    fixture_init_role(HSM_ROLE_CU, "cu-pin");
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pin"), QH_OK);
    login = fixture.answer;
    fixture.answer = NULL;
    ck_assert_int_eq(change(GRANT, "user", "first", CU), QH_OK);
    memset(fingerprint, (uint8_t) ~(unsigned)USER, sizeof fingerprint);
    sealed = login->login->ticket;
    ck_assert_int_ne(ticket_open(fixture.keyring, view_directory(fixture.node.view),
                                 (struct bytes){sealed.data, sealed.len}, fingerprint,
                                 clock_unix_ms(), &ticket),
                     QH_OK);
    wire_message_free(&login->base);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pin"), QH_EPERM);
    ck_assert_ptr_nonnull(strstr(fixture.answer->detail, "quadhsm client grant"));
    ck_assert_uint_eq(fixture_partition(3)->roles[HSM_ROLE_CO].logins.failed, 0);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CU, "cu-pin"), QH_OK);
    ck_assert_int_eq(fixture_log_in(ADMIN, HSM_ROLE_CO, "co-pin"), QH_OK);
}
END_TEST

START_TEST(slots_say_whom_the_user_logs_in_as)
{
    ck_assert_int_eq(
        fixture_ask(fixture_bare(QUADHSM__REQUEST__OP_SLOTS), USER, HSM_ROLE_NONE, dispatch_handle),
        QH_OK);
    ck_assert_int_eq(fixture.answer->slots->slots[0]->user_role, QUADHSM__ROLE__ROLE_CO);
    ck_assert_uint_eq(fixture.answer->slots->slots[0]->roles, DIRECTORY_ROLES);
    ck_assert_int_eq(change(GRANT, "user", "first", CU), QH_OK);
    ck_assert_int_eq(
        fixture_ask(fixture_bare(QUADHSM__REQUEST__OP_SLOTS), USER, HSM_ROLE_NONE, dispatch_handle),
        QH_OK);
    ck_assert_int_eq(fixture.answer->slots->slots[0]->user_role, QUADHSM__ROLE__ROLE_CU);
    ck_assert_uint_eq(fixture.answer->slots->slots[0]->roles, CU);
    ck_assert_int_eq(change(GRANT, "user", "first", CO), QH_OK);
    ck_assert_int_eq(
        fixture_ask(fixture_bare(QUADHSM__REQUEST__OP_SLOTS), USER, HSM_ROLE_NONE, dispatch_handle),
        QH_OK);
    ck_assert_int_eq(fixture.answer->slots->slots[0]->user_role, QUADHSM__ROLE__ROLE_CO);
}
END_TEST

START_TEST(a_client_that_is_denied_its_last_partition_has_none)
{
    ck_assert_int_eq(change(GRANT, "user", "second", 0), QH_OK);
    ck_assert_uint_eq(roles(USER, 5), DIRECTORY_ROLES);
    ck_assert_int_eq(change(DENY, "user", "first", 0), QH_OK);
    ck_assert_int_eq(change(DENY, "user", "second", 0), QH_OK);
    ck_assert_uint_eq(roles(USER, 3), 0);
    ck_assert_uint_eq(roles(USER, 5), 0);
    ck_assert_uint_eq(fixture.answer->clients->clients[1]->n_partitions, 1);
    ck_assert_str_eq(fixture.answer->clients->clients[1]->partitions[0], "(none)");
    ck_assert_uint_eq(fixture.answer->clients->clients[1]->roles[0], 1);
    /* A build that does not know roles reads only the list of partitions. */
    ck_assert_uint_eq(client(USER)->partition_count, 1);
    ck_assert_int_eq(memcmp(client(USER)->partitions[0], access_nowhere, PARTITION_ID_SIZE), 0);
    ck_assert_int_eq(
        fixture_ask(fixture_bare(QUADHSM__REQUEST__OP_SLOTS), USER, HSM_ROLE_NONE, dispatch_handle),
        QH_OK);
    ck_assert_uint_eq(fixture.answer->slots->n_slots, 0);
    ck_assert_int_eq(change(GRANT, "user", "first", CO), QH_OK);
    ck_assert_uint_eq(roles(USER, 3), CO);
    ck_assert_uint_eq(client(USER)->partition_count, 1);
}
END_TEST

START_TEST(looking_changes_nothing)
{
    Quadhsm__Request *message = ask(DENY, "user", "first", 0);
    uint64_t revision = store_revision(fixture.store);

    message->client_access->look = true;
    ck_assert_int_eq(fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle), QH_OK);
    ck_assert_uint_eq(fixture.answer->clients->clients[0]->n_partitions, 1);
    ck_assert_uint_eq(fixture.answer->clients->clients[1]->roles[0], 1);
    ck_assert_uint_eq(roles(USER, 3), DIRECTORY_ROLES);
    ck_assert_uint_eq(store_revision(fixture.store), revision);
}
END_TEST

START_TEST(the_last_administrator_stays_the_officer)
{
    ck_assert_int_eq(change(DENY, "admin", "first", 0), QH_EREFUSED);
    ck_assert_int_eq(change(DENY, "admin", "first", PO), QH_EREFUSED);
    ck_assert_int_eq(change(GRANT, "admin", "first", CU), QH_EREFUSED);
    ck_assert_ptr_nonnull(strstr(fixture.answer->detail, "administrator"));
    ck_assert_int_eq(change(DENY, "admin", "first", CO), QH_EREFUSED); /* no later partition */
    ck_assert_ptr_nonnull(strstr(fixture.answer->detail, "made later"));
    hsm_put_client(fixture.store, fixture.keyring, 4, "deputy", 0, true);
    ck_assert_int_eq(view_load(fixture.node.view, fixture.keyring, fixture.store), QH_OK);
    ck_assert_int_eq(change(DENY, "admin", "first", 0), QH_OK);
    ck_assert_uint_eq(roles(ADMIN, 3), 0);
    ck_assert_uint_eq(roles(ADMIN, 5), DIRECTORY_ROLES);
    ck_assert_int_eq(change(DENY, "deputy", "first", 0), QH_EREFUSED);
}
END_TEST

START_TEST(older_nodes_know_no_roles)
{
    fixture_write_format(1);
    ck_assert_int_eq(change(GRANT, "user", "first", CU), QH_EUNSUPPORTED);
    ck_assert_ptr_nonnull(strstr(fixture.answer->detail, "all nodes must run the new version"));
    ck_assert_uint_eq(roles(USER, 3), DIRECTORY_ROLES);
    ck_assert_int_eq(change(GRANT, "user", "second", 0), QH_OK);
    ck_assert_int_eq(change(DENY, "user", "first", 0), QH_OK);
    ck_assert_uint_eq(roles(USER, 3), 0);
    ck_assert_uint_eq(roles(USER, 5), DIRECTORY_ROLES);
}
END_TEST

START_TEST(grant_says_whether_the_client_or_the_partition_is_unknown)
{
    ck_assert_int_eq(change(GRANT, "nobody", "first", 0), QH_ENOTFOUND);
    ck_assert_ptr_nonnull(strstr(fixture.answer->detail, "client"));
    ck_assert_int_eq(change(GRANT, "user", "third", 0), QH_ENOTFOUND);
    ck_assert_ptr_nonnull(strstr(fixture.answer->detail, "partition"));
}
END_TEST

static void grant_second(void)
{
    static const uint8_t second = 5;

    hsm_put_client(fixture.store, fixture.keyring, USER, "user", second, false);
    ck_assert_int_eq(view_load(fixture.node.view, fixture.keyring, fixture.store), QH_OK);
}

START_TEST(a_change_by_somebody_else_at_the_same_time_is_not_lost)
{
    fixture.before_proposal = grant_second;
    ck_assert_int_eq(change(GRANT, "user", "first", CU), QH_OK);
    ck_assert_uint_eq(roles(USER, 3), CU);
    ck_assert_uint_eq(roles(USER, 5), DIRECTORY_ROLES);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("handle_access");
    TCase *tcase = tcase_create("handle_access");

    tcase_set_timeout(tcase, TIMEOUT_S);
    tcase_add_checked_fixture(tcase, setup, fixture_teardown);
    tcase_add_test(tcase, a_client_is_limited_to_the_roles_that_are_named);
    tcase_add_test(tcase, a_limited_client_logs_in_as_what_it_may_be);
    tcase_add_test(tcase, slots_say_whom_the_user_logs_in_as);
    tcase_add_test(tcase, a_client_that_is_denied_its_last_partition_has_none);
    tcase_add_test(tcase, looking_changes_nothing);
    tcase_add_test(tcase, the_last_administrator_stays_the_officer);
    tcase_add_test(tcase, older_nodes_know_no_roles);
    tcase_add_test(tcase, grant_says_whether_the_client_or_the_partition_is_unknown);
    tcase_add_test(tcase, a_change_by_somebody_else_at_the_same_time_is_not_lost);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
