/* Tests that a wrong PIN is counted once and before the answer. The limits must hold for retries,
 * for many concurrent tries, and without a majority. */
#include "base/clock.h"
#include "node/login/login.h"
#include "tests/unit/fixture/admin_fixture.h"

#define TIMEOUT_S 120.0 /* Argon2id is slow under sanitizers */

static void setup(void)
{
    fixture_setup();
    fixture_init_role(HSM_ROLE_CO, "co-pin");
}

static const struct directory_logins *logins(enum hsm_role role)
{
    return &fixture_partition(3)->roles[role].logins;
}

static enum qh_err open_ticket(struct ticket *ret_ticket)
{
    uint8_t fingerprint[FINGERPRINT_SIZE];
    ProtobufCBinaryData sealed = fixture.answer->login->ticket;

    memset(fingerprint, (uint8_t) ~(unsigned)USER, sizeof fingerprint);
    return ticket_open(fixture.keyring, view_directory(fixture.node.view),
                       (struct bytes){sealed.data, sealed.len}, fingerprint, clock_unix_ms(),
                       ret_ticket);
}

START_TEST(the_right_pin_gives_a_ticket_and_changes_nothing)
{
    uint64_t revision = store_revision(fixture.store);
    struct ticket ticket;

    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pin"), QH_OK);
    ck_assert_int_eq(open_ticket(&ticket), QH_OK);
    ck_assert_int_eq(ticket.role, HSM_ROLE_CO);
    ck_assert(!ticket.context);
    ck_assert_uint_eq(fixture.answer->login->lifetime_ms, TICKET_LIFETIME_MS);
    ck_assert_uint_eq(store_revision(fixture.store), revision);
}
END_TEST

START_TEST(a_pin_that_was_right_a_moment_ago_keeps_nobody_waiting)
{
    unsigned slow = fixture.slow;
    struct ticket ticket;

    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pin"), QH_OK);
    ck_assert_uint_eq(fixture.slow, slow + 1);
    for (unsigned i = 1; i <= 5; i++) {
        ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pin"), QH_OK);
        ck_assert_int_eq(open_ticket(&ticket), QH_OK);
        ck_assert_uint_eq(fixture.quick, i);
    }
    ck_assert_uint_eq(fixture.slow, slow + 1);
}
END_TEST

START_TEST(wrong_pins_are_checked_and_counted_beside_one_that_is_known)
{
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pin"), QH_OK);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pim"), QH_EPIN);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pin"), QH_OK); /* takes it back */
    ck_assert_uint_eq(logins(HSM_ROLE_CO)->failed, 0);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "1111"), QH_EPIN);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "2222"), QH_EPIN);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "3333"), QH_EPINLOCKED);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pin"), QH_EPINLOCKED);
    ck_assert_uint_eq(fixture.quick, 1);
}
END_TEST

START_TEST(a_known_pin_is_wrong_once_it_was_changed)
{
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pin"), QH_OK);
    fixture_init_role(HSM_ROLE_CO, "other-pin");
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pin"), QH_EPIN);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "other-pin"), QH_OK);
    ck_assert_uint_eq(fixture.quick, 0);
}
END_TEST

START_TEST(the_right_pin_needs_no_majority)
{
    fixture.no_majority = true;
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pin"), QH_OK);
}
END_TEST

START_TEST(a_wrong_pin_is_counted_before_it_is_answered)
{
    fixture_begin(fixture_login(HSM_ROLE_CO, "wrong"), USER, HSM_ROLE_NONE, dispatch_handle);
    ck_assert_uint_eq(fixture.answered, 1); /* only the answer of the setup */
    fixture_apply();
    ck_assert_uint_eq(fixture.answered, 2);
    ck_assert_uint_eq(fixture.answer->error, QH_EPIN);
    ck_assert_str_eq(fixture.answer->detail, "2 more wrong ones and it is locked");
    ck_assert_uint_eq(logins(HSM_ROLE_CO)->failed, 1);
    ck_assert_uint_eq(logins(HSM_ROLE_CU)->failed, 0);
}
END_TEST

START_TEST(a_wrong_pin_is_counted_though_the_client_gives_no_time_for_it)
{
    Quadhsm__Request *message = fixture_login(HSM_ROLE_CO, "wrong");

    message->timeout_ms = 1; /* expires before the PIN is checked */
    ck_assert_int_eq(fixture_ask(message, USER, HSM_ROLE_NONE, dispatch_handle), QH_EPIN);
    ck_assert_uint_eq(logins(HSM_ROLE_CO)->failed, 1);
}
END_TEST

START_TEST(the_right_pin_takes_failures_back)
{
    struct ticket ticket;

    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "wrong"), QH_EPIN);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pin"), QH_OK);
    ck_assert_int_eq(open_ticket(&ticket), QH_OK);
    ck_assert_uint_eq(logins(HSM_ROLE_CO)->failed, 0);
}
END_TEST

START_TEST(the_role_is_locked_for_a_client_and_then_for_all)
{
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "wrong"), QH_EPIN);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "wrong"), QH_EPIN);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "wrong"), QH_EPINLOCKED);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pin"), QH_EPINLOCKED);
    ck_assert_int_eq(fixture_log_in(ADMIN, HSM_ROLE_CO, "co-pin"), QH_OK);
    ck_assert_int_eq(fixture_log_in(ADMIN, HSM_ROLE_CO, "wrong"), QH_EPIN);
    ck_assert_int_eq(fixture_log_in(ADMIN, HSM_ROLE_CO, "wrong"), QH_EPINLOCKED);
    ck_assert_uint_eq(logins(HSM_ROLE_CO)->failed, 5);
    ck_assert_int_eq(fixture_log_in(ADMIN, HSM_ROLE_CO, "co-pin"), QH_EPINLOCKED);
}
END_TEST

/* Reuses the request id, as a client does when it retries after getting no answer. */
static Quadhsm__Request *with_id(Quadhsm__Request *message, const uint8_t id[ONCE_ID_SIZE])
{
    memcpy(message->request_id.data, id, ONCE_ID_SIZE);
    return message;
}

START_TEST(a_retry_is_the_same_try)
{
    static const uint8_t id[ONCE_ID_SIZE] = {42};

    for (unsigned i = 0; i < 4; i++) {
        ck_assert_int_eq(fixture_ask(with_id(fixture_login(HSM_ROLE_CO, "wrong"), id), USER,
                                     HSM_ROLE_NONE, dispatch_handle),
                         QH_EPIN);
    }
    ck_assert_uint_eq(logins(HSM_ROLE_CO)->failed, 1);
}
END_TEST

START_TEST(another_pin_under_the_same_request_id_is_another_try)
{
    static const uint8_t id[ONCE_ID_SIZE] = {42};

    ck_assert_int_eq(fixture_ask(with_id(fixture_login(HSM_ROLE_CO, "1111"), id), USER,
                                 HSM_ROLE_NONE, dispatch_handle),
                     QH_EPIN);
    ck_assert_int_eq(fixture_ask(with_id(fixture_login(HSM_ROLE_CO, "2222"), id), USER,
                                 HSM_ROLE_NONE, dispatch_handle),
                     QH_EPIN);
    ck_assert_int_eq(fixture_ask(with_id(fixture_login(HSM_ROLE_CO, "3333"), id), USER,
                                 HSM_ROLE_NONE, dispatch_handle),
                     QH_EPINLOCKED);
    ck_assert_uint_eq(logins(HSM_ROLE_CO)->failed, 3);
}
END_TEST

START_TEST(many_tries_at_once_are_no_more_than_there_are)
{
    for (unsigned i = 0; i < 3; i++) {
        fixture_begin(fixture_login(HSM_ROLE_CO, "wrong"), USER, HSM_ROLE_NONE, dispatch_handle);
    }
    ck_assert_uint_eq(fixture.answered, 1);
    fixture_begin(fixture_login(HSM_ROLE_CO, "co-pin"), USER, HSM_ROLE_NONE, dispatch_handle);
    ck_assert_uint_eq(fixture.answered, 2); /* at once, without a check */
    ck_assert_uint_eq(fixture.answer->error, QH_EBUSY);
    fixture_apply();
    ck_assert_uint_eq(logins(HSM_ROLE_CO)->failed, 3);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pin"), QH_EPINLOCKED);
}
END_TEST

START_TEST(without_a_majority_there_are_no_more_tries_either)
{
    fixture.no_majority = true;
    atomic_store(&fixture.node.has_leader, false);
    for (unsigned i = 0; i < 3; i++) {
        ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "wrong"), QH_ENOQUORUM);
    }
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pin"), QH_ENOQUORUM);
    ck_assert_int_eq(fixture_log_in(ADMIN, HSM_ROLE_CO, "co-pin"), QH_OK); /* another client may */
}
END_TEST

static void set_majority(bool present)
{
    fixture.no_majority = !present;
    atomic_store(&fixture.node.has_leader, present);
}

static void run_clearing(void)
{
    job_run_now(job_find(&fixture.control, &login_clear_job));
    fixture_apply();
}

/* In the odd turns, the node has not noticed the outage yet. */
START_TEST(the_right_pin_after_a_wrong_one_needs_no_majority)
{
    enum hsm_role role = _i < 2 ? HSM_ROLE_CO : HSM_ROLE_SO;
    const char *pin = _i < 2 ? "co-pin" : "so-password";

    (void)fixture_add_job(&login_clear_job);
    fixture_put_officer("so-password");
    ck_assert_int_eq(fixture_log_in(ADMIN, role, "wrong"), QH_EPIN);
    fixture.no_majority = true;
    atomic_store(&fixture.node.has_leader, _i % 2 != 0);
    ck_assert_int_eq(fixture_log_in(ADMIN, role, pin), QH_OK);
    ck_assert_uint_gt(fixture.answer->login->ticket.len, 0);
    run_clearing();
    set_majority(true);
    run_clearing();
    ck_assert_int_eq(fixture_log_in(ADMIN, role, "wrong"), QH_EPIN);
    ck_assert_str_eq(fixture.answer->detail, "2 more wrong ones and it is locked");
    run_clearing();
    ck_assert_int_eq(fixture_log_in(ADMIN, role, "wrong"), QH_EPIN);
    ck_assert_str_eq(fixture.answer->detail, "1 more wrong one and it is locked");
}
END_TEST

START_TEST(recorded_failures_limit_the_guesses_without_a_majority)
{
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "wrong"), QH_EPIN);
    set_majority(false);
    for (unsigned i = 0; i < 2; i++) {
        ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pin"), QH_OK);
        ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "wrong"), QH_ENOQUORUM);
    }
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pin"), QH_ENOQUORUM);
}
END_TEST

/* The role is locked for this client in the first turn, and for all in the second. */
START_TEST(late_clearing_unlocks_nothing)
{
    (void)fixture_add_job(&login_clear_job);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "wrong"), QH_EPIN);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "wrong"), QH_EPIN);
    set_majority(false);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pin"), QH_OK);
    set_majority(true);
    for (unsigned i = 0; i < 3; i++) {
        ck_assert_int_ne(fixture_log_in(_i == 0 ? USER : ADMIN, HSM_ROLE_CO, "wrong"), QH_OK);
    }
    run_clearing();
    set_majority(false);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pin"), QH_EPINLOCKED);
}
END_TEST

static void one_more_failure(void)
{
    struct logins_rule rule = {HSM_ROLE_CO, 3, 5};
    uint8_t partition[PARTITION_ID_SIZE], client[CLIENT_ID_SIZE];
    struct directory_logins failed = {.failed = 0};
    Qhrec__Logins__ByClient by_client, *list[] = {&by_client};
    struct record_key key;
    Qhrec__Logins message;

    memset(partition, 3, sizeof partition);
    memset(client, USER, sizeof client);
    logins_count(&failed, &rule, client, 0, NOW_MS);
    logins_count(&failed, &rule, client, 0, NOW_MS);
    qhrec__logins__init(&message);
    qhrec__logins__by_client__init(&by_client);
    by_client.client = (ProtobufCBinaryData){sizeof client, client};
    by_client.failed = 2;
    message.failed = 2;
    message.n_clients = 1;
    message.clients = list;
    key = record_key_logins(partition, HSM_ROLE_CO);
    fixture_put(&key, &message.base);
}

START_TEST(a_failure_counted_elsewhere_at_the_same_time_is_added_to)
{
    fixture.before_proposal = one_more_failure;
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "wrong"), QH_EPINLOCKED);
    ck_assert_uint_eq(logins(HSM_ROLE_CO)->failed, 3);
}
END_TEST

START_TEST(incomplete_or_forbidden_logins_get_specific_errors)
{
    Quadhsm__Request *message = fixture_login(HSM_ROLE_CO, "co-pin");

    message->request_id.len = 0;
    ck_assert_int_eq(fixture_ask(message, USER, HSM_ROLE_NONE, dispatch_handle), QH_EINVAL);
    message = fixture_login(HSM_ROLE_CO, "co-pin");
    message->partition.len = 0;
    ck_assert_int_eq(fixture_ask(message, USER, HSM_ROLE_NONE, dispatch_handle), QH_EINVAL);
    message = fixture_login(HSM_ROLE_CO, "co-pin");
    memset(message->partition.data, 5, PARTITION_ID_SIZE); /* not the client's */
    ck_assert_int_eq(fixture_ask(message, USER, HSM_ROLE_NONE, dispatch_handle), QH_ENOTFOUND);
    message = fixture_login(HSM_ROLE_CO, "co-pin");
    memset(message->partition.data, 5, PARTITION_ID_SIZE);
    ck_assert_int_eq(fixture_ask(message, ADMIN, HSM_ROLE_NONE, dispatch_handle), QH_ENOPIN);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_SO, "whatever"), QH_EPERM);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, ""), QH_EPIN);
    ck_assert_uint_eq(logins(HSM_ROLE_CO)->failed, 0);
    ck_assert_str_ne(fixture.answer->detail, "");
}
END_TEST

START_TEST(with_the_ticket_of_the_login_it_is_for_one_operation)
{
    Quadhsm__Request *message;
    struct ticket ticket;

    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pin"), QH_OK);
    message = fixture_login(HSM_ROLE_CO, "co-pin");
    message->ticket = wire_bytes(
        (struct bytes){fixture.answer->login->ticket.data, fixture.answer->login->ticket.len});
    ck_assert_int_eq(fixture_ask(message, USER, HSM_ROLE_NONE, dispatch_handle), QH_OK);
    ck_assert_int_eq(open_ticket(&ticket), QH_OK);
    ck_assert(ticket.context);
    ck_assert_uint_eq(fixture.answer->login->lifetime_ms, LOGIN_CONTEXT_MS);
    /* A ticket for one operation cannot be the basis of another login. */
    message = fixture_login(HSM_ROLE_CO, "co-pin");
    message->ticket = wire_bytes(
        (struct bytes){fixture.answer->login->ticket.data, fixture.answer->login->ticket.len});
    ck_assert_int_eq(fixture_ask(message, USER, HSM_ROLE_NONE, dispatch_handle), QH_ETICKET);
}
END_TEST

/* ---- the security officer's wait ---- */

/* Three wrong passwords, counted by a node with this clock. */
static void put_failures(uint64_t clock_ms)
{
    static const uint8_t cluster[PARTITION_ID_SIZE];
    struct record_key key = record_key_logins(cluster, HSM_ROLE_SO);
    Qhrec__Logins failed;

    qhrec__logins__init(&failed);
    failed.failed = LOGINS_SO_TRIES;
    failed.blocked_until_unix_ms = clock_ms + LOGINS_SO_WAIT_MS;
    fixture_put(&key, &failed.base);
}

/* Moves the time at which this node saw the last failure back by @ms. */
static void let_pass(uint64_t ms)
{
    struct directory *directory = (struct directory *)(uintptr_t)view_directory(fixture.node.view);

    directory->so.logins.seen_ms -= ms;
}

START_TEST(wrong_clock_does_not_change_the_wait_of_an_officer)
{
    static const int64_t days[] = {-10, 0, 10};

    fixture_put_officer("the officer");
    for (unsigned i = 0; i < 3; i++) {
        put_failures(clock_unix_ms() + (uint64_t)(days[i] * 86400000));
        ck_assert_int_eq(fixture_log_in(ADMIN, HSM_ROLE_SO, "the officer"), QH_EPINLOCKED);
        let_pass(LOGINS_SO_WAIT_MS / 2);
        fixture_init_role(HSM_ROLE_CU, "cu-pin"); /* the wait does not begin anew */
        ck_assert_int_eq(fixture_log_in(ADMIN, HSM_ROLE_SO, "the officer"), QH_EPINLOCKED);
        let_pass(LOGINS_SO_WAIT_MS / 2);
        ck_assert_int_eq(fixture_log_in(ADMIN, HSM_ROLE_SO, "wrong password"), QH_EPINLOCKED);
        ck_assert_int_eq(fixture_log_in(ADMIN, HSM_ROLE_SO, "the officer"), QH_EPINLOCKED);
        let_pass(LOGINS_SO_WAIT_MS);
        ck_assert_int_eq(fixture_log_in(ADMIN, HSM_ROLE_SO, "the officer"), QH_OK);
    }
}
END_TEST

/* ---- renewal ---- */

static ProtobufCBinaryData seal_ticket(uint8_t client, enum hsm_role role, uint8_t partition,
                                       bool context, uint64_t expires_unix_ms)
{
    struct ticket ticket = {.role = role, .context = context, .expires_unix_ms = expires_unix_ms};
    uint8_t sealed[TICKET_SIZE_MAX];
    size_t size = 0;

    memset(ticket.partition, partition, sizeof ticket.partition);
    memset(ticket.fingerprint, (uint8_t)~client, sizeof ticket.fingerprint);
    ticket.epoch = role == HSM_ROLE_SO ? view_directory(fixture.node.view)->so.epoch
                                       : fixture_partition(partition)->roles[role].epoch;
    ck_assert_int_eq(ticket_seal(fixture.keyring, &ticket, sealed, &size), QH_OK);
    return wire_bytes((struct bytes){sealed, size});
}

static enum qh_err renew_with(enum hsm_role role, ProtobufCBinaryData ticket, uint32_t lifetime_s,
                              bool unless_locked)
{
    Quadhsm__Request *message = fixture_login(role, "");

    message->request_id.len = 0; /* nothing is counted */
    message->ticket = ticket;
    message->login->lifetime_s = lifetime_s;
    message->login->unless_locked = unless_locked;
    return fixture_ask(message, role == HSM_ROLE_SO ? ADMIN : USER, HSM_ROLE_NONE, dispatch_handle);
}

static enum qh_err renew(enum hsm_role role, ProtobufCBinaryData ticket)
{
    return renew_with(role, ticket, 0, false);
}

static enum qh_err renew_co(uint32_t lifetime_s, bool unless_locked)
{
    return renew_with(HSM_ROLE_CO,
                      seal_ticket(USER, HSM_ROLE_CO, 3, false, clock_unix_ms() + 600000),
                      lifetime_s, unless_locked);
}

START_TEST(a_renewal_can_ask_for_a_shorter_ticket_but_not_for_a_longer_one)
{
    struct ticket ticket;

    ck_assert_int_eq(renew_co(900, false), QH_OK);
    ck_assert_uint_eq(fixture.answer->login->lifetime_ms, 900000);
    ck_assert_int_eq(open_ticket(&ticket), QH_OK);
    ck_assert_uint_le(ticket.expires_unix_ms, clock_unix_ms() + 900000);
    ck_assert_int_eq(renew_co(TICKET_LIFETIME_MS / 1000u + 1, false), QH_OK);
    ck_assert_uint_eq(fixture.answer->login->lifetime_ms, TICKET_LIFETIME_MS);
    ck_assert_int_eq(renew_co(UINT32_MAX, false), QH_OK);
    ck_assert_uint_eq(fixture.answer->login->lifetime_ms, TICKET_LIFETIME_MS);
}
END_TEST

START_TEST(a_lockout_stops_only_renewals_that_ask_for_it)
{
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "wrong"), QH_EPIN);
    ck_assert_int_eq(renew_co(0, true), QH_OK);
    ck_assert_uint_eq(logins(HSM_ROLE_CO)->failed, 1); /* a ticket takes no failure back */
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "wrong"), QH_EPIN);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "wrong"), QH_EPINLOCKED);
    ck_assert_int_eq(renew_co(0, true), QH_EPINLOCKED);
    ck_assert_int_eq(renew_co(0, false), QH_OK);
}
END_TEST

START_TEST(a_ticket_without_a_pin_is_renewed_at_once_and_changes_nothing)
{
    uint64_t now_ms = clock_unix_ms(), revision = store_revision(fixture.store);
    struct ticket ticket;

    fixture.no_majority = true;
    ck_assert_int_eq(renew(HSM_ROLE_CO, seal_ticket(USER, HSM_ROLE_CO, 3, false, now_ms + 60000)),
                     QH_OK);
    ck_assert_uint_eq(fixture.answer->login->lifetime_ms, TICKET_LIFETIME_MS);
    ck_assert_int_eq(open_ticket(&ticket), QH_OK);
    ck_assert_int_eq(ticket.role, HSM_ROLE_CO);
    ck_assert(!ticket.context);
    ck_assert_uint_eq(ticket.partition[0], 3);
    ck_assert_uint_eq(ticket.epoch, fixture_partition(3)->roles[HSM_ROLE_CO].epoch);
    ck_assert_uint_ge(ticket.expires_unix_ms, now_ms + TICKET_LIFETIME_MS);
    ck_assert_uint_eq(store_revision(fixture.store), revision);
}
END_TEST

START_TEST(renewed_ticket_keeps_the_role_of_security_officer)
{
    uint64_t later_ms = clock_unix_ms() + 60000;

    ck_assert_int_eq(renew(HSM_ROLE_SO, seal_ticket(ADMIN, HSM_ROLE_SO, 0, false, later_ms)),
                     QH_OK);
    ck_assert_uint_eq(fixture.answer->login->lifetime_ms, TICKET_LIFETIME_MS);
}
END_TEST

START_TEST(renewal_gives_nothing_that_was_not_had)
{
    uint64_t now_ms = clock_unix_ms(), later_ms = now_ms + 60000;
    Quadhsm__Request *message;

    fixture_init_role(HSM_ROLE_CU, "cu-pin");
    /* Another role, another partition. */
    ck_assert_int_eq(renew(HSM_ROLE_CU, seal_ticket(USER, HSM_ROLE_CO, 3, false, later_ms)),
                     QH_EINVAL);
    ck_assert_ptr_null(fixture.answer->login);
    message = fixture_login(HSM_ROLE_CU, "");
    message->ticket = seal_ticket(USER, HSM_ROLE_CO, 3, false, later_ms);
    ck_assert_int_eq(fixture_ask(message, USER, HSM_ROLE_NONE, dispatch_handle), QH_EPIN);
    message = fixture_login(HSM_ROLE_SO, "");
    message->ticket = seal_ticket(ADMIN, HSM_ROLE_CO, 3, false, later_ms);
    ck_assert_int_eq(fixture_ask(message, ADMIN, HSM_ROLE_NONE, dispatch_handle), QH_EPIN);
    message = fixture_login(HSM_ROLE_CO, "");
    memset(message->partition.data, 5, PARTITION_ID_SIZE);
    message->ticket = seal_ticket(ADMIN, HSM_ROLE_CO, 3, false, later_ms);
    ck_assert_int_eq(fixture_ask(message, ADMIN, HSM_ROLE_NONE, dispatch_handle), QH_ENOPIN);
    ck_assert_ptr_null(fixture.answer->login);
    /* Try an operation's ticket, an expired ticket, and another client's ticket. */
    ck_assert_int_eq(renew(HSM_ROLE_CO, seal_ticket(USER, HSM_ROLE_CO, 3, true, later_ms)),
                     QH_ETICKET);
    ck_assert_int_eq(renew(HSM_ROLE_CO, seal_ticket(USER, HSM_ROLE_CO, 3, false, now_ms)),
                     QH_ETICKET);
    ck_assert_int_eq(renew(HSM_ROLE_CO, seal_ticket(ADMIN, HSM_ROLE_CO, 3, false, later_ms)),
                     QH_ETICKET);
    ck_assert_ptr_null(fixture.answer->login);
    ck_assert_uint_eq(logins(HSM_ROLE_CO)->failed, 0);
}
END_TEST

/* The dispatcher authorizes the request again after its barrier, by the caller's certificate. */
static void begin_as_caller(struct request *request)
{
    memcpy(request->caller->principal.fingerprint, request->fingerprint, FINGERPRINT_SIZE);
    dispatch_begin(request);
}

static enum qh_err dispatch_renewal(struct bytes ticket)
{
    Quadhsm__Request *message = fixture_login(HSM_ROLE_CO, "");

    message->ticket = wire_bytes(ticket);
    atomic_store(&fixture.node.readiness, QUADHSM__READINESS__READINESS_READY);
    return fixture_ask(message, USER, HSM_ROLE_NONE, begin_as_caller);
}

START_TEST(a_ticket_that_is_newer_than_the_records_waits_for_a_majority)
{
    uint64_t later_ms = clock_unix_ms() + 60000;
    struct ticket ticket = {.role = HSM_ROLE_CO, .expires_unix_ms = later_ms};
    uint8_t sealed[TICKET_SIZE_MAX];
    size_t size;

    memset(ticket.partition, 3, sizeof ticket.partition);
    memset(ticket.fingerprint, (uint8_t) ~(unsigned)USER, sizeof ticket.fingerprint);
    ticket.epoch = fixture_partition(3)->roles[HSM_ROLE_CO].epoch + 1;
    ck_assert_int_eq(ticket_seal(fixture.keyring, &ticket, sealed, &size), QH_OK);
    atomic_store(&fixture.node.has_leader, false);
    ck_assert_int_eq(dispatch_renewal((struct bytes){sealed, size}), QH_ESTALE);
    atomic_store(&fixture.node.has_leader, true);
    ck_assert_int_eq(dispatch_renewal((struct bytes){sealed, size}), QH_ETICKET);
}
END_TEST

START_TEST(a_node_whose_clock_is_late_renews_nothing)
{
    uint64_t now_ms = clock_unix_ms(), latest_ms = now_ms + TICKET_LIFETIME_MS;

    ck_assert_int_eq(renew(HSM_ROLE_CO, seal_ticket(USER, HSM_ROLE_CO, 3, false, latest_ms)),
                     QH_OK);
    latest_ms += 2 * TICKET_CLOCK_TOLERANCE_MS;
    ck_assert_int_eq(renew(HSM_ROLE_CO, seal_ticket(USER, HSM_ROLE_CO, 3, false, latest_ms)),
                     QH_ECLOCK);
    ck_assert_ptr_nonnull(strstr(fixture.answer->detail, "clocks"));
}
END_TEST

START_TEST(a_ticket_of_an_old_pin_is_not_renewed)
{
    ProtobufCBinaryData old = seal_ticket(USER, HSM_ROLE_CO, 3, false, clock_unix_ms() + 60000);

    fixture_init_role(HSM_ROLE_CO, "other");
    ck_assert_int_eq(renew(HSM_ROLE_CO, old), QH_ETICKET);
}
END_TEST

START_TEST(slots_show_what_the_client_may_use_and_its_tries)
{
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "wrong"), QH_EPIN);
    ck_assert_int_eq(
        fixture_ask(fixture_bare(QUADHSM__REQUEST__OP_SLOTS), USER, HSM_ROLE_NONE, dispatch_handle),
        QH_OK);
    ck_assert_uint_eq(fixture.answer->slots->n_slots, 1);
    ck_assert_str_eq(fixture.answer->slots->slots[0]->name, "first");
    ck_assert(fixture.answer->slots->slots[0]->co_ready);
    ck_assert_uint_eq(fixture.answer->slots->slots[0]->co_tries, 3);
    ck_assert_uint_eq(fixture.answer->slots->slots[0]->co_tries_left, 2);
    ck_assert_uint_eq(fixture.answer->slots->slots[0]->po_tries_left, 3);
    ck_assert(!fixture.answer->slots->slots[0]->po_ready);
    ck_assert_int_eq(fixture_ask(fixture_bare(QUADHSM__REQUEST__OP_SLOTS), ADMIN, HSM_ROLE_NONE,
                                 dispatch_handle),
                     QH_OK);
    ck_assert_uint_eq(fixture.answer->slots->n_slots, 2);
    ck_assert(!fixture.answer->slots->slots[1]->co_ready);
}
END_TEST

/* ---- roles ---- */

static Quadhsm__Request *passwd(enum hsm_role role, const char *old, const char *new)
{
    Quadhsm__Request *message = fixture_message(3);
    Quadhsm__RolePasswd *passwd = wire_zalloc(sizeof *passwd);

    quadhsm__role_passwd__init(passwd);
    passwd->role = (Quadhsm__Role)role;
    passwd->old_pin = wire_bytes((struct bytes){(const uint8_t *)old, strlen(old)});
    passwd->new_pin = wire_bytes((struct bytes){(const uint8_t *)new, strlen(new)});
    message->op_case = QUADHSM__REQUEST__OP_ROLE_PASSWD;
    message->role_passwd = passwd;
    return message;
}

/* A client that gets no answer in time sends a copy, which may wait for Argon2id even longer. */
START_TEST(a_waiting_copy_of_a_pin_change_gets_the_answer_of_the_first)
{
    Quadhsm__Request *first = passwd(HSM_ROLE_CO, "co-pin", "new-pin");
    Quadhsm__Request *second = passwd(HSM_ROLE_CO, "co-pin", "new-pin");
    const bool is_copy = _i == 0;

    if (is_copy) {
        memcpy(second->request_id.data, first->request_id.data, ONCE_ID_SIZE);
    }
    fixture.slow_waits = true;
    fixture.answered = 0;
    fixture_begin(first, USER, HSM_ROLE_NONE, dispatch_handle);
    fixture_begin(second, USER, HSM_ROLE_NONE, dispatch_handle);
    for (unsigned i = 1; i <= 2; i++) {
        fixture_run_slow();
        fixture_apply();
        ck_assert_uint_eq(fixture.answered, i);
        ck_assert_int_eq(fixture.answer->error, i == 1 || is_copy ? QH_OK : QH_ECONFLICT);
    }
}
END_TEST

START_TEST(a_changed_pin_ends_all_tickets)
{
    Quadhsm__Response *before;
    struct ticket ticket;

    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pin"), QH_OK);
    before = fixture.answer;
    fixture.answer = NULL;
    ck_assert_int_eq(
        fixture_ask(passwd(HSM_ROLE_CO, "co-pin", "new-pin"), USER, HSM_ROLE_NONE, dispatch_handle),
        QH_OK);
    wire_message_free(&fixture.answer->base);
    fixture.answer = before;
    ck_assert_int_eq(open_ticket(&ticket), QH_ETICKET);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pin"), QH_EPIN);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "new-pin"), QH_OK);
}
END_TEST

START_TEST(a_wrong_old_pin_is_counted_as_at_login)
{
    for (unsigned i = 0; i < 2; i++) {
        ck_assert_int_eq(fixture_ask(passwd(HSM_ROLE_CO, "wrong", "new-pin"), USER, HSM_ROLE_NONE,
                                     dispatch_handle),
                         QH_EPIN);
    }
    ck_assert_int_eq(
        fixture_ask(passwd(HSM_ROLE_CO, "wrong", "new-pin"), USER, HSM_ROLE_NONE, dispatch_handle),
        QH_EPINLOCKED);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_CO, "co-pin"), QH_EPINLOCKED);
}
END_TEST

START_TEST(a_retried_change_of_the_pin_is_answered_as_the_first)
{
    static const uint8_t id[ONCE_ID_SIZE] = {77};

    for (unsigned i = 0; i < 2; i++) {
        ck_assert_int_eq(fixture_ask(with_id(passwd(HSM_ROLE_CO, "co-pin", "new-pin"), id), USER,
                                     HSM_ROLE_NONE, dispatch_handle),
                         QH_OK);
    }
    ck_assert_uint_eq(logins(HSM_ROLE_CO)->failed, 0);
}
END_TEST

START_TEST(pins_have_a_range)
{
    char long_pin[PIN_SIZE_MAX + 2];

    memset(long_pin, 'x', sizeof long_pin);
    long_pin[PIN_SIZE_MAX + 1] = '\0';
    ck_assert_int_eq(
        fixture_ask(fixture_role_init(HSM_ROLE_CO, "123"), ADMIN, HSM_ROLE_PO, dispatch_handle),
        QH_EPINRANGE);
    ck_assert_int_eq(
        fixture_ask(fixture_role_init(HSM_ROLE_CO, long_pin), ADMIN, HSM_ROLE_PO, dispatch_handle),
        QH_EPINRANGE);
    long_pin[PIN_SIZE_MAX] = '\0';
    ck_assert_int_eq(
        fixture_ask(fixture_role_init(HSM_ROLE_CO, long_pin), ADMIN, HSM_ROLE_PO, dispatch_handle),
        QH_OK);
    ck_assert_int_eq(
        fixture_ask(fixture_role_init(HSM_ROLE_CO, "1234"), ADMIN, HSM_ROLE_PO, dispatch_handle),
        QH_OK);
    ck_assert_int_eq(fixture_ask(passwd(HSM_ROLE_SO, "whatever", "1234567"), ADMIN, HSM_ROLE_NONE,
                                 dispatch_handle),
                     QH_EPINRANGE);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("handle_login");
    TCase *tcase = tcase_create("handle_login");

    tcase_set_timeout(tcase, TIMEOUT_S);
    tcase_add_checked_fixture(tcase, setup, fixture_teardown);
    tcase_add_test(tcase, the_right_pin_gives_a_ticket_and_changes_nothing);
    tcase_add_test(tcase, a_pin_that_was_right_a_moment_ago_keeps_nobody_waiting);
    tcase_add_test(tcase, wrong_pins_are_checked_and_counted_beside_one_that_is_known);
    tcase_add_test(tcase, a_known_pin_is_wrong_once_it_was_changed);
    tcase_add_test(tcase, the_right_pin_needs_no_majority);
    tcase_add_test(tcase, a_wrong_pin_is_counted_before_it_is_answered);
    tcase_add_test(tcase, a_wrong_pin_is_counted_though_the_client_gives_no_time_for_it);
    tcase_add_test(tcase, the_right_pin_takes_failures_back);
    tcase_add_test(tcase, the_role_is_locked_for_a_client_and_then_for_all);
    tcase_add_test(tcase, a_retry_is_the_same_try);
    tcase_add_test(tcase, another_pin_under_the_same_request_id_is_another_try);
    tcase_add_test(tcase, many_tries_at_once_are_no_more_than_there_are);
    tcase_add_test(tcase, without_a_majority_there_are_no_more_tries_either);
    tcase_add_loop_test(tcase, the_right_pin_after_a_wrong_one_needs_no_majority, 0, 4);
    tcase_add_test(tcase, recorded_failures_limit_the_guesses_without_a_majority);
    tcase_add_loop_test(tcase, late_clearing_unlocks_nothing, 0, 2);
    tcase_add_test(tcase, a_failure_counted_elsewhere_at_the_same_time_is_added_to);
    tcase_add_test(tcase, incomplete_or_forbidden_logins_get_specific_errors);
    tcase_add_test(tcase, with_the_ticket_of_the_login_it_is_for_one_operation);
    tcase_add_test(tcase, wrong_clock_does_not_change_the_wait_of_an_officer);
    tcase_add_test(tcase, a_ticket_without_a_pin_is_renewed_at_once_and_changes_nothing);
    tcase_add_test(tcase, a_renewal_can_ask_for_a_shorter_ticket_but_not_for_a_longer_one);
    tcase_add_test(tcase, a_lockout_stops_only_renewals_that_ask_for_it);
    tcase_add_test(tcase, renewed_ticket_keeps_the_role_of_security_officer);
    tcase_add_test(tcase, renewal_gives_nothing_that_was_not_had);
    tcase_add_test(tcase, a_ticket_that_is_newer_than_the_records_waits_for_a_majority);
    tcase_add_test(tcase, a_node_whose_clock_is_late_renews_nothing);
    tcase_add_test(tcase, a_ticket_of_an_old_pin_is_not_renewed);
    tcase_add_test(tcase, slots_show_what_the_client_may_use_and_its_tries);
    tcase_add_loop_test(tcase, a_waiting_copy_of_a_pin_change_gets_the_answer_of_the_first, 0, 2);
    tcase_add_test(tcase, a_changed_pin_ends_all_tickets);
    tcase_add_test(tcase, a_wrong_old_pin_is_counted_as_at_login);
    tcase_add_test(tcase, a_retried_change_of_the_pin_is_answered_as_the_first);
    tcase_add_test(tcase, pins_have_a_range);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
