/* Tests the authorization of every operation, from every side and with every role. */
#include "base/clock.h"
#include "node/dispatch.h"
#include "node/login/ticket_judge.h"
#include "node/request/descriptor.h"
#include "tests/unit/fixture/node_fixture.h"
#include "tests/unit/node/dispatch_operations.h"
#include "wire/operation.h"

static int last_error;
static char last_detail[512];
static unsigned answers;

static void keep_error(struct request *request)
{
    last_error = (int)request->response->error;
    (void)snprintf(last_detail, sizeof last_detail, "%s", request->response->detail);
    /* An older client must conclude the same from the detail. */
    if (last_error != QH_OK) {
        ck_assert_uint_eq(
            request->response->reason,
            detail_reason_of(request->response->error, DETAIL_REASON_UNSET, last_detail));
    }
    answers++;
    request_free(request);
}

struct side {
    enum request_origin origin;
    enum hsm_role role; /* of the ticket; HSM_ROLE_NONE: none */
    bool partition;     /* is named */
};

static struct caller caller = {
    .node = &fixture.node, .resume = request_resume_on_control, .deliver = keep_error};

static int send_message(Quadhsm__Request *message, enum request_origin origin)
{
    unsigned before = answers;
    struct request *request;

    caller.principal = (struct principal){.origin = origin};
    if (origin == REQUEST_FROM_CLIENT) {
        fixture_fingerprint("app", caller.principal.fingerprint);
    }
    request = request_new(&caller, message);
    ck_assert_ptr_nonnull(request);
    dispatch_begin(request);
    ck_assert_uint_eq(answers, before + 1);
    return last_error;
}

static void name_partition(Quadhsm__Request *message)
{
    uint8_t partition[PARTITION_ID_SIZE];

    memset(partition, 7, sizeof partition);
    message->partition = wire_bytes((struct bytes){partition, sizeof partition});
}

static int ask(unsigned index, struct side side)
{
    uint8_t ticket[TICKET_SIZE_MAX];
    Quadhsm__Request *message = operation_message_new(index);

    memset(&caller.cache, 0, sizeof caller.cache);

    if (side.partition) {
        name_partition(message);
    }
    if (side.role != HSM_ROLE_NONE) {
        ProtobufCBinaryData sealed = fixture_ticket(side.role, false, ticket);

        message->ticket = wire_bytes((struct bytes){sealed.data, sealed.len});
    }
    return send_message(message, side.origin);
}

static unsigned index_of(Quadhsm__Request__OpCase op)
{
    unsigned index = 0;

    while (operations[index].op != op) {
        index++;
        ck_assert_uint_lt(index, OPERATIONS);
    }
    return index;
}

static bool is_one_of(unsigned index, const Quadhsm__Request__OpCase *list, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        if (operations[index].op == list[i]) {
            return true;
        }
    }
    return false;
}

START_TEST(every_operation_of_the_protocol_has_a_row_and_a_shape)
{
    for (unsigned i = 0; i < quadhsm__request__descriptor.n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &quadhsm__request__descriptor.fields[i];

        /* The fixture holds requests for slots. */
        if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0 &&
            field->id != QUADHSM__REQUEST__OP_SLOTS) {
            unsigned index = index_of((Quadhsm__Request__OpCase)field->id);

            ck_assert_msg(ask(index, (struct side){0}) != QH_EUNSUPPORTED, "%s", field->name);
        }
    }
}
END_TEST

START_TEST(an_operation_without_a_descriptor_is_unsupported)
{
    static const struct descriptor *const none[DESCRIPTORS_MAX];
    unsigned ping = index_of(QUADHSM__REQUEST__OP_PING);

    ck_assert_int_eq(ask(ping, (struct side){0}), QH_OK);
    fixture.node.descriptors = none;
    ck_assert_int_eq(ask(ping, (struct side){0}), QH_EUNSUPPORTED);
}
END_TEST

START_TEST(the_control_socket_gets_its_own_operations_alone)
{
    static const Quadhsm__Request__OpCase mine[] = {QUADHSM__REQUEST__OP_PING,
                                                    QUADHSM__REQUEST__OP_CLUSTER_STATUS,
                                                    QUADHSM__REQUEST__OP_NODE_STATUS,
                                                    QUADHSM__REQUEST__OP_NODE_INIT,
                                                    QUADHSM__REQUEST__OP_NODE_JOIN,
                                                    QUADHSM__REQUEST__OP_NODE_UNLOCK,
                                                    QUADHSM__REQUEST__OP_NODE_ANNOUNCE,
                                                    QUADHSM__REQUEST__OP_BACKUP_READ,
                                                    QUADHSM__REQUEST__OP_NODE_REKEY,
                                                    QUADHSM__REQUEST__OP_CLIENT_REISSUE,
                                                    QUADHSM__REQUEST__OP_PASSWORD_RESET,
                                                    QUADHSM__REQUEST__OP_NODE_UNLOCK_SHARE,
                                                    QUADHSM__REQUEST__OP_NODE_ZEROIZE,
                                                    QUADHSM__REQUEST__OP_ENDPOINTS,
                                                    QUADHSM__REQUEST__OP_LOGIN,
                                                    QUADHSM__REQUEST__OP_USER_CHALLENGE,
                                                    QUADHSM__REQUEST__OP_USER_LOGIN,
                                                    QUADHSM__REQUEST__OP_CLIENT_LIST,
                                                    QUADHSM__REQUEST__OP_APPROVAL_LIST,
                                                    QUADHSM__REQUEST__OP_APPROVAL_SIGN,
                                                    QUADHSM__REQUEST__OP_BACKUP_DONE,
                                                    QUADHSM__REQUEST__OP_BACKUP_COPIED,
                                                    QUADHSM__REQUEST__OP_AUDIT_RESOLVE,
                                                    QUADHSM__REQUEST__OP_AUDIT_READ,
                                                    QUADHSM__REQUEST__OP_USES_READ,
                                                    QUADHSM__REQUEST__OP_KEY_ROTATE_DUE,
                                                    QUADHSM__REQUEST__OP_NODE_CLEAR_CRASHES,
                                                    QUADHSM__REQUEST__OP_STOLEN_LIST};
    static const Quadhsm__Request__OpCase officers[] = {QUADHSM__REQUEST__OP_CLIENT_ENROLL,
                                                        QUADHSM__REQUEST__OP_MONITOR_ENROLL,
                                                        QUADHSM__REQUEST__OP_GATEWAY_ENROLL};

    for (unsigned i = 0; i < OPERATIONS; i++) {
        int error = ask(i, (struct side){.origin = REQUEST_FROM_CONTROL});

        ck_assert_int_eq(error, is_one_of(i, mine, sizeof mine / sizeof mine[0]) ? QH_OK
                                : is_one_of(i, officers, 3)                      ? QH_ENOLOGIN
                                                                                 : QH_EPERM);
    }
}
END_TEST

START_TEST(a_joiner_joins_or_announces_itself_and_nothing_else)
{
    static const Quadhsm__Request__OpCase its[] = {
        QUADHSM__REQUEST__OP_JOIN, QUADHSM__REQUEST__OP_ANNOUNCE, QUADHSM__REQUEST__OP_NODE_RENEW,
        QUADHSM__REQUEST__OP_NODE_KEY};

    for (unsigned i = 0; i < OPERATIONS; i++) {
        int error = ask(i, (struct side){.origin = REQUEST_FROM_JOINER});

        ck_assert_int_eq(error, is_one_of(i, its, sizeof its / sizeof its[0]) ? QH_OK : QH_EPERM);
    }
    fixture_lock();
    ck_assert_int_eq(
        ask(index_of(QUADHSM__REQUEST__OP_JOIN), (struct side){.origin = REQUEST_FROM_JOINER}),
        QH_ELOCKED);
}
END_TEST

static int send_malformed(Quadhsm__Request__OpCase op, enum request_origin origin)
{
    Quadhsm__Request *message = operation_message_new(index_of(op));

    message->partition = wire_bytes((struct bytes){(const uint8_t *)"short", 5});
    return send_message(message, origin);
}

START_TEST(the_origin_is_checked_before_the_shape_and_the_shape_before_the_rights)
{
    ck_assert_int_eq(send_malformed(QUADHSM__REQUEST__OP_DESTROY, REQUEST_FROM_JOINER), QH_EPERM);
    ck_assert_int_eq(send_malformed(QUADHSM__REQUEST__OP_DESTROY, REQUEST_FROM_CONTROL), QH_EPERM);
    ck_assert_int_eq(send_malformed(QUADHSM__REQUEST__OP_JOIN, REQUEST_FROM_CLIENT), QH_EPERM);
    ck_assert_int_eq(send_malformed(QUADHSM__REQUEST__OP_JOIN, REQUEST_FROM_JOINER), QH_EINVAL);
    ck_assert_int_eq(send_malformed(QUADHSM__REQUEST__OP_NODE_REMOVE, REQUEST_FROM_CLIENT),
                     QH_EINVAL);
}
END_TEST

START_TEST(a_client_never_gets_what_is_for_the_control_socket_or_joiners)
{
    static const Quadhsm__Request__OpCase others[] = {
        QUADHSM__REQUEST__OP_NODE_STATUS, QUADHSM__REQUEST__OP_NODE_INIT,
        QUADHSM__REQUEST__OP_NODE_JOIN, QUADHSM__REQUEST__OP_NODE_UNLOCK,
        QUADHSM__REQUEST__OP_JOIN};

    fixture_enroll("app", 1, true, 0);
    for (unsigned i = 0; i < 5; i++) {
        ck_assert_int_eq(ask(index_of(others[i]), (struct side){.role = HSM_ROLE_SO}), QH_EPERM);
    }
}
END_TEST

START_TEST(a_client_that_is_no_administrator_administers_nothing)
{
    static const Quadhsm__Request__OpCase admins[] = {
        QUADHSM__REQUEST__OP_PARTITION_CREATE, QUADHSM__REQUEST__OP_PARTITION_DELETE,
        QUADHSM__REQUEST__OP_PARTITION_LIST,   QUADHSM__REQUEST__OP_CLIENT_ENROLL,
        QUADHSM__REQUEST__OP_CLIENT_REVOKE,    QUADHSM__REQUEST__OP_CLIENT_LIST,
        QUADHSM__REQUEST__OP_TOKEN_CREATE,     QUADHSM__REQUEST__OP_PARTITION_POLICY,
        QUADHSM__REQUEST__OP_NODE_REMOVE,      QUADHSM__REQUEST__OP_NODE_REPLACE,
        QUADHSM__REQUEST__OP_NODE_PROMOTE,     QUADHSM__REQUEST__OP_NODE_DEMOTE,
        QUADHSM__REQUEST__OP_CLUSTER_PREFER,   QUADHSM__REQUEST__OP_CLUSTER_REPAIR,
        QUADHSM__REQUEST__OP_CLUSTER_FREEZE,   QUADHSM__REQUEST__OP_NODE_DRAIN,
        QUADHSM__REQUEST__OP_LEADER_TRANSFER,  QUADHSM__REQUEST__OP_CLIENT_ACCESS,
        QUADHSM__REQUEST__OP_FORMAT_POLICY};
    const unsigned count = sizeof admins / sizeof admins[0];

    for (unsigned i = 0; i < count; i++) {
        ck_assert_int_eq(ask(index_of(admins[i]), (struct side){.role = HSM_ROLE_NONE}), QH_EPERM);
        ck_assert_int_eq(ask(index_of(admins[i]), (struct side){.role = HSM_ROLE_SO}), QH_EPERM);
    }
    fixture_enroll("app", 1, true, 0);
    for (unsigned i = 0; i < count; i++) {
        ck_assert_int_eq(ask(index_of(admins[i]), (struct side){.role = HSM_ROLE_SO}), QH_OK);
    }
}
END_TEST

START_TEST(every_client_may_ask_how_the_cluster_is)
{
    unsigned index = index_of(QUADHSM__REQUEST__OP_CLUSTER_STATUS);

    ck_assert_int_eq(ask(index, (struct side){0}), QH_OK);
    fixture_revoke(1);
    ck_assert_int_eq(ask(index, (struct side){0}), QH_ENOTENROLLED);
}
END_TEST

START_TEST(changes_of_the_cluster_need_the_security_officer)
{
    static const Quadhsm__Request__OpCase changes[] = {
        QUADHSM__REQUEST__OP_PARTITION_CREATE, QUADHSM__REQUEST__OP_PARTITION_DELETE,
        QUADHSM__REQUEST__OP_CLIENT_ENROLL,    QUADHSM__REQUEST__OP_CLIENT_REVOKE,
        QUADHSM__REQUEST__OP_TOKEN_CREATE,     QUADHSM__REQUEST__OP_PARTITION_POLICY,
        QUADHSM__REQUEST__OP_NODE_REMOVE,      QUADHSM__REQUEST__OP_NODE_REPLACE,
        QUADHSM__REQUEST__OP_NODE_PROMOTE,     QUADHSM__REQUEST__OP_NODE_DEMOTE,
        QUADHSM__REQUEST__OP_CLUSTER_PREFER,   QUADHSM__REQUEST__OP_CLUSTER_REPAIR,
        QUADHSM__REQUEST__OP_CLUSTER_FREEZE,   QUADHSM__REQUEST__OP_NODE_DRAIN,
        QUADHSM__REQUEST__OP_LEADER_TRANSFER,  QUADHSM__REQUEST__OP_FORMAT_POLICY};
    struct side po = {.role = HSM_ROLE_PO, .partition = true};

    fixture_enroll("app", 1, true, 0);
    fixture_set_pins();
    for (unsigned i = 0; i < sizeof changes / sizeof changes[0]; i++) {
        ck_assert_int_eq(ask(index_of(changes[i]), (struct side){.role = HSM_ROLE_NONE}),
                         QH_ENOLOGIN);
        ck_assert_int_eq(ask(index_of(changes[i]), po), QH_EPERM);
    }
}
END_TEST

START_TEST(roles_are_made_by_the_security_and_the_partition_officer)
{
    static const Quadhsm__Request__OpCase roles[] = {QUADHSM__REQUEST__OP_ROLE_INIT,
                                                     QUADHSM__REQUEST__OP_ROLE_UNLOCK};

    fixture_enroll("app", 1, true, 0);
    fixture_set_pins();
    for (unsigned i = 0; i < 2; i++) {
        unsigned index = index_of(roles[i]);

        ck_assert_int_eq(ask(index, (struct side){.role = HSM_ROLE_NONE, .partition = true}),
                         QH_ENOLOGIN);
        ck_assert_int_eq(ask(index, (struct side){.role = HSM_ROLE_CO, .partition = true}),
                         QH_EPERM);
        ck_assert_int_eq(ask(index, (struct side){.role = HSM_ROLE_CU, .partition = true}),
                         QH_EPERM);
        ck_assert_int_eq(ask(index, (struct side){.role = HSM_ROLE_PO, .partition = true}), QH_OK);
        ck_assert_int_eq(ask(index, (struct side){.role = HSM_ROLE_SO, .partition = true}), QH_OK);
        ck_assert_int_eq(ask(index, (struct side){.role = HSM_ROLE_SO}), QH_EINVAL);
    }
}
END_TEST

/* The partition officer may destroy public objects; see handle_object.c. */
START_TEST(only_officers_of_the_partition_destroy)
{
    unsigned index = index_of(QUADHSM__REQUEST__OP_DESTROY);

    fixture_set_pins();
    ck_assert_int_eq(ask(index, (struct side){.role = HSM_ROLE_CO, .partition = true}), QH_OK);
    ck_assert_int_eq(ask(index, (struct side){.role = HSM_ROLE_CU, .partition = true}), QH_EPERM);
    ck_assert_int_eq(ask(index, (struct side){.role = HSM_ROLE_PO, .partition = true}), QH_OK);
    ck_assert_int_eq(ask(index, (struct side){.role = HSM_ROLE_NONE, .partition = true}),
                     QH_ENOLOGIN);
}
END_TEST

START_TEST(operations_on_objects_need_a_partition_and_a_ticket_for_it)
{
    static const Quadhsm__Request__OpCase objects[] = {
        QUADHSM__REQUEST__OP_FIND,     QUADHSM__REQUEST__OP_CREATE,
        QUADHSM__REQUEST__OP_GENERATE, QUADHSM__REQUEST__OP_SET_ATTRIBUTES,
        QUADHSM__REQUEST__OP_COPY,     QUADHSM__REQUEST__OP_WRAP,
        QUADHSM__REQUEST__OP_UNWRAP,   QUADHSM__REQUEST__OP_DERIVE};

    fixture_set_pins();
    for (unsigned i = 0; i < 8; i++) {
        unsigned index = index_of(objects[i]);

        ck_assert_int_eq(ask(index, (struct side){.role = HSM_ROLE_CO}), QH_EINVAL);
        ck_assert_int_eq(ask(index, (struct side){.partition = true}), QH_OK);
        ck_assert_int_eq(ask(index, (struct side){.role = HSM_ROLE_CU, .partition = true}), QH_OK);
    }
}
END_TEST

/* The request carries the PIN. */
START_TEST(a_partition_is_initialized_without_a_ticket_by_who_is_admitted)
{
    unsigned index = index_of(QUADHSM__REQUEST__OP_PARTITION_INIT);

    ck_assert_int_eq(ask(index, (struct side){.partition = true}), QH_OK);
    ck_assert_int_eq(ask(index, (struct side){.partition = false}), QH_EINVAL);
    fixture_enroll("app", 1, false, 9);
    ck_assert_int_eq(ask(index, (struct side){.partition = true}), QH_ENOTFOUND);
}
END_TEST

START_TEST(a_locked_node_serves_the_control_socket_and_pings)
{
    fixture_lock();
    for (unsigned i = 0; i < OPERATIONS; i++) {
        int error = ask(i, (struct side){.partition = true});

        if (operations[i].op == QUADHSM__REQUEST__OP_PING) {
            ck_assert_int_eq(error, QH_OK);
        } else {
            ck_assert(error == QH_ELOCKED || error == QH_EPERM);
        }
    }
    ck_assert_int_eq(ask(index_of(QUADHSM__REQUEST__OP_NODE_UNLOCK),
                         (struct side){.origin = REQUEST_FROM_CONTROL}),
                     QH_OK);
}
END_TEST

START_TEST(the_state_of_the_node_is_told)
{
    static const struct {
        int readiness;
        int error;
    } states[] = {
        {QUADHSM__READINESS__READINESS_UNINITIALIZED, QH_EUNINITIALIZED},
        {QUADHSM__READINESS__READINESS_LOCKED, QH_OK}, /* depends on the view, see above */
        {QUADHSM__READINESS__READINESS_READY, QH_OK},
        {QUADHSM__READINESS__READINESS_DRAINING, QH_ECANCELED},
        {QUADHSM__READINESS__READINESS_STALE, QH_ESTALE},
        {QUADHSM__READINESS__READINESS_STARTING, QH_EBUSY},
    };

    for (unsigned i = 0; i < 6; i++) {
        atomic_store(&fixture.node.readiness, states[i].readiness);
        ck_assert_int_eq(ask(index_of(QUADHSM__REQUEST__OP_CLUSTER_STATUS), (struct side){0}),
                         states[i].error);
        ck_assert_int_eq(ask(index_of(QUADHSM__REQUEST__OP_PING), (struct side){0}), QH_OK);
    }
    atomic_store(&fixture.node.readiness, QUADHSM__READINESS__READINESS_DRAINING);
    ck_assert_int_eq(ask(index_of(QUADHSM__REQUEST__OP_ENDPOINTS), (struct side){0}), QH_OK);
    ck_assert_int_eq(
        ask(index_of(QUADHSM__REQUEST__OP_NODE_KEY), (struct side){.origin = REQUEST_FROM_JOINER}),
        QH_OK);
    ck_assert_int_eq(
        ask(index_of(QUADHSM__REQUEST__OP_JOIN), (struct side){.origin = REQUEST_FROM_JOINER}),
        QH_ECANCELED);
    fixture_enroll("app", 1, true, 0);
    ck_assert_int_eq(
        ask(index_of(QUADHSM__REQUEST__OP_USES_READ), (struct side){.role = HSM_ROLE_SO}), QH_OK);
    ck_assert_int_eq(ask(index_of(QUADHSM__REQUEST__OP_USES_READ), (struct side){0}), QH_ENOLOGIN);
    atomic_store(&fixture.node.readiness, QUADHSM__READINESS__READINESS_STARTING);
    ck_assert_int_eq(
        ask(index_of(QUADHSM__REQUEST__OP_USES_READ), (struct side){.role = HSM_ROLE_SO}), QH_OK);
}
END_TEST

/* ---- tickets that this node cannot judge alone ---- */

static int use_ticket(ProtobufCBinaryData ticket, uint64_t left_ms)
{
    Quadhsm__Request *message = operation_message_new(index_of(QUADHSM__REQUEST__OP_FIND));

    name_partition(message);
    message->ticket = wire_bytes((struct bytes){ticket.data, ticket.len});
    message->ticket_left_ms = left_ms;
    return send_message(message, REQUEST_FROM_CLIENT);
}

static bool run_at_once(struct request *request, enum request_place place)
{
    (void)place;
    request->run(request);
    return true;
}

static ProtobufCBinaryData newer_ticket(uint8_t *room)
{
    fixture_lower_epoch();
    fixture.node.post[REQUEST_CONTROL] = run_at_once;
    return fixture_ticket(HSM_ROLE_CO, false, room);
}

START_TEST(a_node_without_a_leader_does_not_end_a_login_that_it_may_not_know)
{
    uint8_t room[TICKET_SIZE_MAX];
    ProtobufCBinaryData ticket = newer_ticket(room);

    atomic_store(&fixture.node.has_leader, false);
    ck_assert_int_eq(use_ticket(ticket, 0), QH_ESTALE);
    ck_assert_str_ne(last_detail, "");
    fixture_raise_epoch(); /* the record arrives */
    ck_assert_int_eq(use_ticket(ticket, 0), QH_OK);
    fixture_raise_epoch(); /* the ticket is now certainly older than the records */
    ck_assert_int_eq(use_ticket(ticket, 0), QH_ETICKET);
}
END_TEST

START_TEST(a_node_with_a_leader_ends_a_login_when_it_is_up_to_date)
{
    uint8_t room[TICKET_SIZE_MAX];
    ProtobufCBinaryData ticket = newer_ticket(room);
    unsigned waits = atomic_load(&fixture_waits);

    atomic_store(&fixture.node.has_leader, true);
    ck_assert_int_eq(use_ticket(ticket, 0), QH_ETICKET);
    ck_assert_uint_eq(atomic_load(&fixture_waits), waits + 1);
}
END_TEST

START_TEST(wrong_clock_of_a_node_does_not_end_a_login)
{
    uint8_t room[TICKET_SIZE_MAX];
    ProtobufCBinaryData ticket = fixture_ticket_expired(HSM_ROLE_CO, false, room);

    ck_assert_int_eq(use_ticket(ticket, TICKET_CLOCK_TOLERANCE_MS + 1), QH_ECLOCK);
    ck_assert_ptr_nonnull(strstr(last_detail, "clocks"));
    ck_assert_int_eq(use_ticket(ticket, TICKET_CLOCK_TOLERANCE_MS), QH_ETICKET);
    ck_assert_ptr_nonnull(strstr(last_detail, "clock"));
}
END_TEST

START_TEST(a_client_of_the_first_release_asks_other_nodes_before_its_login_expires)
{
    uint8_t room[TICKET_SIZE_MAX];
    ProtobufCBinaryData ticket = fixture_ticket_expired(HSM_ROLE_CO, false, room);

    atomic_store(&fixture.node.has_leader, true);
    ck_assert_int_eq(use_ticket(ticket, 0), QH_ESTALE);
    ck_assert_int_eq(use_ticket(ticket, 0), QH_ETICKET); /* it is back at once */
    caller.cache.sent_away_ms -= TICKET_JUDGE_RETURN_MS; /* another node has accepted it */
    ck_assert_int_eq(use_ticket(ticket, 0), QH_ESTALE);
}
END_TEST

/* ---- a partition's maximum staleness ---- */

/* Checks the answer of each partition operation to a logged-in application. */
static void check_all_of_partition(int expected)
{
    for (unsigned i = 0; i < OPERATIONS; i++) {
        const struct operation *operation = operation_find(operations[i].op);

        if ((operations[i].op == QUADHSM__REQUEST__OP_USE ||
             operations[i].op == QUADHSM__REQUEST__OP_USE_LONG) &&
            expected == QH_OK) {
            continue; /* that takes a worker */
        }
        if (operation->partition == OPERATION_PARTITION_MUST ||
            operations[i].op == QUADHSM__REQUEST__OP_LOGIN) {
            int error = ask(i, (struct side){.role = HSM_ROLE_CO, .partition = true});

            /* The operations on roles are not permitted to this role. */
            ck_assert_msg(error == expected || (expected == QH_OK && error == QH_EPERM), "%s: %d",
                          operation->name, error);
        }
    }
}

static void hear_before(uint64_t age_ms)
{
    uint64_t now_ms = clock_boottime_ms();

    ck_assert_uint_gt(now_ms, age_ms);
    atomic_store(&fixture.node.quorum_contact_ms, now_ms - age_ms);
}

START_TEST(without_a_limit_a_partition_is_served_for_ever)
{
    check_all_of_partition(QH_OK);
}
END_TEST

START_TEST(beyond_its_limit_nothing_of_a_partition_is_served)
{
    fixture_limit_staleness(20);
    hear_before(15000);
    check_all_of_partition(QH_OK);
    hear_before(20001);
    check_all_of_partition(QH_ESTALE);
    hear_before(0);
    check_all_of_partition(QH_OK);
}
END_TEST

START_TEST(no_object_is_served_until_all_of_a_restored_partition_are_back)
{
    static const Quadhsm__Request__OpCase refused[] = {
        QUADHSM__REQUEST__OP_FIND,           QUADHSM__REQUEST__OP_GENERATE,
        QUADHSM__REQUEST__OP_SET_ATTRIBUTES, QUADHSM__REQUEST__OP_KEY_ROTATE,
        QUADHSM__REQUEST__OP_DESTROY,        QUADHSM__REQUEST__OP_USE,
        QUADHSM__REQUEST__OP_PARTITION_INIT, QUADHSM__REQUEST__OP_HEALTH_CHECK};
    const uint8_t partition[PARTITION_ID_SIZE] = {[0 ... PARTITION_ID_SIZE - 1] = 7};
    const struct record_key mark = record_key_returning(partition);
    const struct side co = {.role = HSM_ROLE_CO, .partition = true};

    (void)fixture_put_plain(&mark, (struct bytes){NULL, 0});
    fixture_limit_staleness(0); /* writes the partition's record, as a restore does */
    for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++) {
        ck_assert_int_eq(ask(index_of(refused[i]), co), QH_EBUSY);
        ck_assert_ptr_nonnull(strstr(last_detail, "still being restored"));
    }
    ck_assert_int_eq(
        ask(index_of(QUADHSM__REQUEST__OP_USER_LIST), (struct side){.partition = true}),
        QH_EBUSY); /* an older gateway's health check */
    ck_assert_int_eq(ask(index_of(QUADHSM__REQUEST__OP_LOGIN), co), QH_OK);
    fixture_delete(&mark);
    check_all_of_partition(QH_OK);
}
END_TEST

START_TEST(a_request_without_the_right_does_not_count_against_the_rate)
{
    const struct side cu = {.role = HSM_ROLE_CU, .partition = true};
    const struct side co = {.role = HSM_ROLE_CO, .partition = true};
    unsigned rotate = index_of(QUADHSM__REQUEST__OP_KEY_ROTATE);
    int error;

    fixture_set_pins();
    fixture_limit_operations(1);
    for (unsigned i = 0; i < 10; i++) {
        ck_assert_int_eq(ask(rotate, cu), QH_EPERM);
    }
    ck_assert_int_eq(ask(rotate, co), QH_OK);
    do {
        error = ask(rotate, co); /* a new second may have begun */
    } while (error == QH_OK);
    ck_assert_int_eq(error, QH_EBUSY);
    ck_assert_int_eq(ask(index_of(QUADHSM__REQUEST__OP_DESTROY), co), QH_OK);
}
END_TEST

START_TEST(a_node_without_any_quorum_contact_is_beyond_every_limit)
{
    fixture_limit_staleness(UINT32_MAX);
    check_all_of_partition(QH_ESTALE);
    ck_assert_ptr_nonnull(strstr(last_detail, "since its machine started"));
}
END_TEST

START_TEST(a_refusal_says_for_how_long_what_is_allowed_and_what_to_do)
{
    fixture_limit_staleness(20);
    hear_before(25500);
    ck_assert_int_eq(ask(index_of(QUADHSM__REQUEST__OP_USE),
                         (struct side){.role = HSM_ROLE_CO, .partition = true}),
                     QH_ESTALE);
    ck_assert_ptr_nonnull(strstr(last_detail, "for 25s"));
    ck_assert_ptr_nonnull(strstr(last_detail, "allows 20s"));
    ck_assert_ptr_nonnull(strstr(last_detail, "check its links and its disk"));
    atomic_store(&fixture.node.has_leader, true);
    check_all_of_partition(QH_ESTALE);
    ck_assert_ptr_nonnull(strstr(last_detail, "is catching up"));
}
END_TEST

START_TEST(requests_that_name_no_partition_are_served_despite_staleness)
{
    fixture_limit_staleness(20);
    ck_assert_int_eq(ask(index_of(QUADHSM__REQUEST__OP_RANDOM), (struct side){0}), QH_OK);
    ck_assert_int_eq(ask(index_of(QUADHSM__REQUEST__OP_CLUSTER_STATUS), (struct side){0}), QH_OK);
    ck_assert_int_eq(ask(index_of(QUADHSM__REQUEST__OP_LOGIN), (struct side){0}), QH_OK);
}
END_TEST

/* A client without access to the partition learns nothing about the limit. */
START_TEST(the_limit_tells_nothing_to_strangers)
{
    fixture_limit_staleness(20);
    fixture_enroll("app", 1, false, 9);
    ck_assert_int_eq(ask(index_of(QUADHSM__REQUEST__OP_FIND), (struct side){.partition = true}),
                     QH_ENOTFOUND);
}
END_TEST

static TCase *add_case(Suite *suite, const char *name)
{
    TCase *group = tcase_create(name);

    tcase_add_checked_fixture(group, fixture_begin, fixture_end);
    tcase_set_timeout(group, 60);
    suite_add_tcase(suite, group);
    return group;
}

static Suite *make_suite(void)
{
    Suite *suite = suite_create("dispatch");
    TCase *group = add_case(suite, "sides");

    tcase_add_test(group, every_operation_of_the_protocol_has_a_row_and_a_shape);
    tcase_add_test(group, an_operation_without_a_descriptor_is_unsupported);
    tcase_add_test(group, the_control_socket_gets_its_own_operations_alone);
    tcase_add_test(group, a_joiner_joins_or_announces_itself_and_nothing_else);
    tcase_add_test(group, the_origin_is_checked_before_the_shape_and_the_shape_before_the_rights);
    tcase_add_test(group, a_client_never_gets_what_is_for_the_control_socket_or_joiners);
    group = add_case(suite, "roles");
    tcase_add_test(group, a_client_that_is_no_administrator_administers_nothing);
    tcase_add_test(group, every_client_may_ask_how_the_cluster_is);
    tcase_add_test(group, changes_of_the_cluster_need_the_security_officer);
    tcase_add_test(group, roles_are_made_by_the_security_and_the_partition_officer);
    tcase_add_test(group, only_officers_of_the_partition_destroy);
    tcase_add_test(group, operations_on_objects_need_a_partition_and_a_ticket_for_it);
    tcase_add_test(group, a_partition_is_initialized_without_a_ticket_by_who_is_admitted);
    group = add_case(suite, "node");
    tcase_add_test(group, a_locked_node_serves_the_control_socket_and_pings);
    tcase_add_test(group, the_state_of_the_node_is_told);
    tcase_add_test(group, no_object_is_served_until_all_of_a_restored_partition_are_back);
    group = add_case(suite, "tickets");
    tcase_add_test(group, a_node_without_a_leader_does_not_end_a_login_that_it_may_not_know);
    tcase_add_test(group, a_node_with_a_leader_ends_a_login_when_it_is_up_to_date);
    tcase_add_test(group, wrong_clock_of_a_node_does_not_end_a_login);
    tcase_add_test(group, a_client_of_the_first_release_asks_other_nodes_before_its_login_expires);
    group = add_case(suite, "staleness");
    tcase_add_test(group, without_a_limit_a_partition_is_served_for_ever);
    tcase_add_test(group, beyond_its_limit_nothing_of_a_partition_is_served);
    tcase_add_test(group, a_request_without_the_right_does_not_count_against_the_rate);
    tcase_add_test(group, a_node_without_any_quorum_contact_is_beyond_every_limit);
    tcase_add_test(group, a_refusal_says_for_how_long_what_is_allowed_and_what_to_do);
    tcase_add_test(group, requests_that_name_no_partition_are_served_despite_staleness);
    tcase_add_test(group, the_limit_tells_nothing_to_strangers);
    return suite;
}

TEST_MAIN()
{
    return test_main(make_suite());
}
