/* Tests the succession of gateways at its limits. tests/gateway/run-replace.sh has the procedure.
 */
#include "hsm/directory_credential.h"
#include "hsm/succession.h"
#include "node/jobs/jobs.h"
#include "tests/unit/fixture/admin_fixture.h"

#define PARTITION 3
#define USERS (2u * STORE_WRITES_MAX) /* more than one transaction can change */
#define FIRST 10                      /* the byte that fills the id of the first gateway */

static const struct directory *directory(void)
{
    return view_directory(fixture.node.view);
}

static void enroll(uint8_t fill, const char *name)
{
    uint8_t id[CLIENT_ID_SIZE], fingerprint[FINGERPRINT_SIZE];
    Qhrec__Client client;
    struct record_key key;

    qhrec__client__init(&client);
    client.id = hsm_id(id, sizeof id, fill);
    client.fingerprint = hsm_id(fingerprint, sizeof fingerprint, fill);
    client.name = wire_borrow(name);
    client.gateway = true;
    key = record_key_client(id);
    fixture_put(&key, &client.base);
}

static void revoke_client(const char *name)
{
    Quadhsm__Request *message = fixture_bare(QUADHSM__REQUEST__OP_CLIENT_REVOKE);

    message->client_revoke->name = wire_string(name);
    ck_assert_int_eq(fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle), QH_OK);
}

static void add_user(unsigned number)
{
    Quadhsm__Request *message = fixture_message(PARTITION);
    Quadhsm__ProgramSet *set = wire_message_new(&quadhsm__program_set__descriptor);
    char name[16];

    (void)snprintf(name, sizeof name, "u%u", number);
    message->op_case = QUADHSM__REQUEST__OP_PROGRAM_SET;
    message->program_set = set;
    set->role = QUADHSM__ROLE__ROLE_CU;
    set->name = wire_string(name);
    ck_assert(request_append_text(&set->gateways, &set->n_gateways, "gw"));
    ck_assert_int_eq(fixture_ask(message, ADMIN, HSM_ROLE_PO, dispatch_handle), QH_OK);
}

static void reassign(void)
{
    Quadhsm__Request *message = fixture_message(PARTITION);
    Quadhsm__GatewayReassign *fields = wire_message_new(&quadhsm__gateway_reassign__descriptor);

    message->op_case = QUADHSM__REQUEST__OP_GATEWAY_REASSIGN;
    message->gateway_reassign = fields;
    ck_assert(request_append_text(&fields->gateways, &fields->n_gateways, "gw"));
    ck_assert_int_eq(fixture_ask(message, ADMIN, HSM_ROLE_PO, dispatch_handle), QH_OK);
}

static void replace(uint8_t fill)
{
    revoke_client("gw");
    enroll(fill, "gw");
}

static void expect_users(unsigned served, unsigned unwritten)
{
    const struct directory_client *gateway = directory_client_by_name(directory(), "gw");

    for (unsigned i = 0; i < directory()->user_count; i++) {
        served -= directory_credential_is_gateway(&directory()->users[i], gateway);
        unwritten -= directory()->users[i].reassigned;
    }
    ck_assert_uint_eq(served, 0);
    ck_assert_uint_eq(unwritten, 0);
}

static void setup(void)
{
    fixture_setup();
    fixture_write_format(formats_version(FEATURE_CREDENTIALS));
    enroll(FIRST, "gw");
    add_user(0);
}

START_TEST(reassign_serves_all_users_at_once_and_the_job_writes_them)
{
    for (unsigned i = 1; i < USERS; i++) {
        add_user(i);
    }
    replace(FIRST + 1);
    expect_users(0, 0);
    reassign();
    expect_users(USERS, USERS);
    fixture.node.has_leader = true;
    (void)fixture_add_job(&successors_job);
    for (unsigned i = 0; i < USERS; i++) {
        job_run_now(job_find(&fixture.control, &successors_job));
        fixture_apply();
    }
    expect_users(USERS, 0);
}
END_TEST

START_TEST(reassign_gathers_the_users_of_all_predecessors)
{
    replace(FIRST + 1);
    reassign();
    replace(FIRST + 2);
    add_user(1);
    replace(FIRST + 3);
    expect_users(0, 1);
    reassign();
    expect_users(2, 2);
}
END_TEST

START_TEST(revoke_first_forgets_the_gateways_that_nobody_waits_for)
{
    replace(FIRST + 1);
    for (unsigned i = 0; i < SUCCESSIONS_MAX; i++) {
        const char *name = i == 0 ? "oldest" : "other";

        ck_assert_uint_eq(directory()->succession_count, i + 1);
        enroll((uint8_t)(FIRST + 2 + i), name);
        revoke_client(name);
    }
    ck_assert_uint_eq(directory()->succession_count, SUCCESSIONS_MAX);
    ck_assert_ptr_null(succession_last(directory(), "oldest"));
    reassign();
    expect_users(1, 1);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("reassign");
    TCase *tcase = tcase_create("reassign");

    tcase_set_timeout(tcase, 120);
    tcase_add_checked_fixture(tcase, setup, fixture_teardown);
    tcase_add_test(tcase, reassign_serves_all_users_at_once_and_the_job_writes_them);
    tcase_add_test(tcase, reassign_gathers_the_users_of_all_predecessors);
    tcase_add_test(tcase, revoke_first_forgets_the_gateways_that_nobody_waits_for);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
