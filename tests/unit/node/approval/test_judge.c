/* Tests which changes need an approval under which policy, and that a guarded trash keeps keys. */
#include "node/approval/judge.h"

#include "base/log.h"
#include "hsm/object.h"
#include "node/approval/record.h"
#include "node/control/change_list_private.h"
#include "node/control/trash.h"
#include "node/jobs/sweep.h"
#include "tests/unit/fixture/admin_fixture.h"
#include "wire/operation.h"

#define KIND(name) QUADHSM__APPROVAL_KIND__APPROVAL_##name
#define ROLE(name) QUADHSM__ROLE__ROLE_##name
#define OP(name) QUADHSM__REQUEST__OP_##name
#define ALL (EFFECT_KIND(DELETE) | EFFECT_KIND(EXPORT)) /* they imply the others */
#define WEAKEST EFFECT_KIND(OFFICERS)

static uint8_t first[PARTITION_ID_SIZE];
static uint8_t id_of_key[OBJECT_ID_SIZE];

static void ignore(void *data, enum log_level level, const char *line)
{
    (void)data;
    (void)level;
    (void)line;
}

static void setup(void)
{
    log_set_sink(ignore, NULL);
    fixture_setup();
    fixture_write_format(4);
    fixture_write_policy(2, ALL);
    memset(first, 3, sizeof first);
}

/* Puts an AES key into the store of partition "first", and leaves the view without it. The key
 * is in the trash unless @until_unix_s is 0. */
static void put_key_at(bool marked, uint64_t until_unix_s)
{
    static const uint8_t yes = 1, size[8] = {32};
    const struct attribute template[] = {{CKA_TOKEN, {&yes, 1}},
                                         {CKA_VALUE_LEN, {size, sizeof size}},
                                         {CKA_QUADHSM_APPROVAL, {&yes, 1}}};
    const struct mech_params generation = {.type = CKM_AES_KEY_GEN};
    struct object *object = NULL, *none = NULL;
    struct record_key key;
    struct buffer value;

    ck_assert_int_eq(object_generate(&generation, (struct attributes){template, marked ? 3 : 2},
                                     (struct attributes){NULL, 0}, &object, &none),
                     QH_OK);
    ck_assert(object_unique_id(object_attribute(object, CKA_UNIQUE_ID)->value, id_of_key));
    key = until_unix_s > 0 ? record_key_destroyed(until_unix_s, first, id_of_key)
                           : record_key_object(first, id_of_key);
    ck_assert_int_eq(object_seal(fixture_partition(3)->seal_key, keyring_cluster(fixture.keyring),
                                 first, id_of_key, 0, object, OBJECT_WIDE, &value),
                     QH_OK);
    hsm_put_value(fixture.store, &key, buffer_bytes(value));
    buffer_free(&value);
    object_free(object);
}

static void put_key(bool marked)
{
    put_key_at(marked, 0);
}

static void put_plain_key(void)
{
    put_key(false);
}

/* The kind of approval that @message needs. A request about a partition is about "first". */
static Quadhsm__ApprovalKind judge(Quadhsm__Request message)
{
    struct request request = {.node = &fixture.node, .message = &message, .origin = fixture.origin};
    struct change_list list = {.err = QH_OK};
    Quadhsm__ApprovalKind kind;

    view_enter();
    kind = approval_judge(&request, fixture.store, &list);
    view_leave();
    change_list_clear(&list);
    return kind;
}

#define JUDGE(op, ...) judge((Quadhsm__Request){.op_case = OP(op), __VA_ARGS__})
#define IN_FIRST .partition = {sizeof first, first}
#define THE_KEY                     \
    {                               \
        sizeof id_of_key, id_of_key \
    }

/* ---- the table ---- */

START_TEST(a_row_with_harmless_cases_has_a_judge)
{
    for (unsigned i = 0; i < quadhsm__request__descriptor.n_fields; i++) {
        unsigned op_case = quadhsm__request__descriptor.fields[i].id;
        const struct operation *operation = operation_find(op_case);

        if (operation != NULL && operation->approval != KIND(USE) &&
            operation->approval != KIND(EXPORT)) {
            bool has_judge = descriptors[op_case]->judge != NULL;

            ck_assert_msg(has_judge || operation->effects == 0 || operation->harmless == NULL,
                          "%s needs a judge", operation->name);
            ck_assert_msg(!has_judge || operation->effects != 0, "%s", operation->name);
        }
    }
}
END_TEST

/* The row of ping has neither effects nor a reason, like one that was forgotten. */
START_TEST(a_change_whose_row_says_nothing_needs_an_approval)
{
    fixture_write_policy(2, WEAKEST);
    ck_assert_int_eq(JUDGE(PING), KIND(OFFICERS));
    fixture_write_policy(0, 0);
    ck_assert_int_eq(JUDGE(PING), KIND(NONE));
}
END_TEST

START_TEST(a_hold_needs_no_approval_but_its_end_does)
{
    Quadhsm__FormatPolicy policy = {.action = QUADHSM__FORMAT_POLICY__ACTION__ACTION_HOLD};

    fixture_write_policy(2, WEAKEST);
    ck_assert_int_eq(JUDGE(FORMAT_POLICY, .format_policy = &policy), KIND(NONE));
    policy.action = QUADHSM__FORMAT_POLICY__ACTION__ACTION_FINALIZE;
    ck_assert_int_eq(JUDGE(FORMAT_POLICY, .format_policy = &policy), KIND(NODES));
    policy.action = QUADHSM__FORMAT_POLICY__ACTION__ACTION_AUTO;
    ck_assert_int_eq(JUDGE(FORMAT_POLICY, .format_policy = &policy), KIND(NODES));
}
END_TEST

START_TEST(the_weakest_policy_guards_the_ways_to_the_master_key)
{
    Quadhsm__BackupSettings secret = {.key = THE_KEY};
    Quadhsm__TokenCreate witness = {.witness = true};
    Quadhsm__ClusterRepair repair = {.after_s = REPAIR_AFTER_MAX_S};
    Quadhsm__PartitionDelete delete = {.name = wire_borrow("first")};

    fixture_write_policy(2, WEAKEST);
    ck_assert_int_eq(JUDGE(BACKUP_SETTINGS, .backup_settings = &secret), KIND(RECOVER));
    ck_assert_int_eq(JUDGE(TOKEN_CREATE, .token_create = &witness), KIND(NODES));
    ck_assert_int_eq(JUDGE(NODE_REMOVE), KIND(NODES));
    ck_assert_int_eq(JUDGE(NODE_REPLACE), KIND(NODES));
    ck_assert_int_eq(JUDGE(NODE_PROMOTE), KIND(NODES));
    ck_assert_int_eq(JUDGE(NODE_DEMOTE), KIND(NODES));
    ck_assert_int_eq(JUDGE(CLUSTER_REPAIR, .cluster_repair = &repair), KIND(NODES));
    ck_assert_int_eq(JUDGE(PASSWORD_RESET), KIND(RECOVER));
    ck_assert_int_eq(JUDGE(UNLOCK_POLICY), KIND(OFFICERS));
    ck_assert_int_eq(JUDGE(RECORD_RESTORE), KIND(RESTORE));
    ck_assert_int_eq(JUDGE(KEPT_RESTORE), KIND(RESTORE));
    ck_assert_int_eq(JUDGE(ROLE_INIT, IN_FIRST, .recovery = THE_KEY), KIND(RECOVER));
    ck_assert_int_eq(JUDGE(PARTITION_DELETE, .partition_delete = &delete), KIND(NONE));
}
END_TEST

START_TEST(renewing_and_backups_never_need_an_approval)
{
    ck_assert_int_eq(JUDGE(CLIENT_REISSUE), KIND(NONE));
    ck_assert_int_eq(JUDGE(CLIENT_RENEW), KIND(NONE));
    ck_assert_int_eq(JUDGE(BACKUP_DONE), KIND(NONE));
}
END_TEST

/* ---- keys ---- */

START_TEST(a_marked_key_is_not_destroyed_or_changed_under_any_policy)
{
    Quadhsm__Destroy destroy = {.id = THE_KEY};
    Quadhsm__Zeroize zeroize = {.key = THE_KEY};
    Quadhsm__ObjectRef ref = {.id = THE_KEY};
    Quadhsm__SetAttributes set = {.ref = &ref};

    put_key(false);
    ck_assert_int_eq(JUDGE(DESTROY, IN_FIRST, .destroy = &destroy), KIND(NONE));
    ck_assert_int_eq(JUDGE(SET_ATTRIBUTES, IN_FIRST, .set_attributes = &set), KIND(NONE));
    ck_assert_int_eq(JUDGE(ZEROIZE, IN_FIRST, .zeroize = &zeroize), KIND(DELETE));
    fixture_write_policy(2, WEAKEST);
    ck_assert_int_eq(JUDGE(ZEROIZE, IN_FIRST, .zeroize = &zeroize), KIND(NONE));
    put_key(true);
    ck_assert_int_eq(JUDGE(DESTROY, IN_FIRST, .destroy = &destroy), KIND(DELETE));
    ck_assert_int_eq(JUDGE(SET_ATTRIBUTES, IN_FIRST, .set_attributes = &set), KIND(OFFICERS));
    ck_assert_int_eq(JUDGE(ZEROIZE, IN_FIRST, .zeroize = &zeroize), KIND(DELETE));
}
END_TEST

static void load_view(void)
{
    ck_assert_int_eq(view_load(fixture.node.view, fixture.keyring, fixture.store), QH_OK);
}

static void each_loss_of_first_needs(Quadhsm__ApprovalKind kind)
{
    Quadhsm__PartitionDelete delete = {.name = wire_borrow("first"), .force = true};
    Quadhsm__Zeroize partition = {.key = {sizeof first, first}}, cluster = {.cluster = true};

    ck_assert_int_eq(JUDGE(PARTITION_DELETE, .partition_delete = &delete), kind);
    ck_assert_int_eq(JUDGE(PARTITION_INIT, IN_FIRST), kind);
    ck_assert_int_eq(JUDGE(ZEROIZE, .zeroize = &partition), kind);
    ck_assert_int_eq(JUDGE(ZEROIZE, .zeroize = &cluster), kind);
}

START_TEST(a_marked_key_is_not_lost_with_its_partition_under_any_policy)
{
    Quadhsm__PartitionDelete other = {.name = wire_borrow("second"), .force = true};

    put_key(false);
    each_loss_of_first_needs(KIND(DELETE));
    fixture_write_policy(2, WEAKEST);
    each_loss_of_first_needs(KIND(NONE));
    put_key(true);
    each_loss_of_first_needs(KIND(DELETE));
    load_view();
    each_loss_of_first_needs(KIND(DELETE));
    ck_assert_int_eq(JUDGE(PARTITION_DELETE, .partition_delete = &other), KIND(NONE));
}
END_TEST

START_TEST(a_marked_key_in_the_trash_is_not_lost_with_its_partition)
{
    Quadhsm__PartitionDelete delete = {.name = wire_borrow("first")};
    Quadhsm__PartitionDelete other = {.name = wire_borrow("second")};
    Quadhsm__Zeroize partition = {.key = {sizeof first, first}}, cluster = {.cluster = true};

    fixture_write_policy(2, WEAKEST);
    for (unsigned marked = 0; marked <= 1; marked++) {
        Quadhsm__ApprovalKind kind = marked ? KIND(DELETE) : KIND(NONE);

        put_key_at(marked, 2000);
        ck_assert_int_eq(JUDGE(PARTITION_DELETE, .partition_delete = &delete), kind);
        ck_assert_int_eq(JUDGE(ZEROIZE, .zeroize = &partition), kind);
        ck_assert_int_eq(JUDGE(ZEROIZE, .zeroize = &cluster), kind);
    }
    ck_assert_int_eq(JUDGE(PARTITION_DELETE, .partition_delete = &other), KIND(NONE));
    ck_assert_int_eq(JUDGE(PARTITION_INIT, IN_FIRST), KIND(NONE)); /* the trash stays */
}
END_TEST

START_TEST(a_marked_key_is_assumed_among_too_many_objects)
{
    fixture_write_policy(2, WEAKEST);
    for (unsigned i = 0; i < JUDGE_OPENS_MAX; i++) {
        put_key(false);
    }
    each_loss_of_first_needs(KIND(NONE));
    put_key(false);
    each_loss_of_first_needs(KIND(DELETE));
    for (unsigned i = JUDGE_OPENS_MAX + 1; i < JUDGE_OBJECTS_MAX; i++) {
        put_key(false);
    }
    load_view();
    each_loss_of_first_needs(KIND(NONE));
    put_key(false);
    each_loss_of_first_needs(KIND(DELETE));
}
END_TEST

START_TEST(a_copy_of_a_marked_key_needs_an_approval_for_other_attributes)
{
    Quadhsm__Attribute token = {.type = CKA_TOKEN, .value = {1, (uint8_t[]){1}}};
    Quadhsm__Attribute label = {.type = CKA_LABEL, .value = {1, (uint8_t[]){'x'}}};
    Quadhsm__Attribute *template[] = {&token, &label};
    Quadhsm__ObjectRef ref = {.id = THE_KEY};
    Quadhsm__CopyObject copy = {.ref = &ref, .template_ = template, .n_template_ = 2};

    fixture_write_policy(2, WEAKEST);
    put_key(false);
    load_view();
    ck_assert_int_eq(JUDGE(COPY, IN_FIRST, .copy = &copy), KIND(NONE));
    put_key(true);
    load_view();
    ck_assert_int_eq(JUDGE(COPY, IN_FIRST, .copy = &copy), KIND(OFFICERS));
    copy.n_template_ = 1;
    ck_assert_int_eq(JUDGE(COPY, IN_FIRST, .copy = &copy), KIND(NONE));
}
END_TEST

START_TEST(zeroizing_the_cluster_also_loses_the_trail)
{
    Quadhsm__Zeroize cluster = {.cluster = true}, partition = {.key = THE_KEY};

    fixture_write_policy(2, EFFECT_KIND(LOOSEN));
    ck_assert_int_eq(JUDGE(ZEROIZE, .zeroize = &cluster), KIND(DELETE));
    ck_assert_int_eq(JUDGE(ZEROIZE, .zeroize = &partition), KIND(NONE));
}
END_TEST

/* ---- credentials ---- */

static void ask_for_restore(void)
{
    Quadhsm__Request *message = fixture_message(0);
    Quadhsm__BackupRecord *record = wire_message_new(&quadhsm__backup_record__descriptor);
    struct record_key key = record_key_partition(first);
    struct store_record stored;

    ck_assert(store_get(fixture.store, record_key_bytes(&key), &stored));
    record->key = wire_bytes(stored.key);
    record->value = wire_bytes(stored.value);
    message->op_case = OP(RECORD_RESTORE);
    message->record_restore = wire_message_new(&quadhsm__record_restore__descriptor);
    message->record_restore->records = wire_zalloc(sizeof(Quadhsm__BackupRecord *));
    message->record_restore->records[message->record_restore->n_records++] = record;
    ck_assert_int_eq(fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle), QH_EAPPROVAL);
}

START_TEST(credentials_need_an_approval_once_the_partition_has_objects)
{
    Quadhsm__UserSet co = {.role = ROLE(CO)};
    Quadhsm__UserRemove removal = {.role = ROLE(CO)};

    fixture_write_policy(2, WEAKEST);
    ck_assert_int_eq(JUDGE(ROLE_INIT, IN_FIRST), KIND(NONE));
    ck_assert_int_eq(JUDGE(USER_SET, IN_FIRST, .user_set = &co), KIND(NONE));
    put_key(false);
    ck_assert_int_eq(JUDGE(ROLE_INIT, IN_FIRST), KIND(OFFICERS));
    ck_assert_int_eq(JUDGE(USER_SET, IN_FIRST, .user_set = &co), KIND(OFFICERS));
    ck_assert_int_eq(JUDGE(USER_REMOVE, IN_FIRST, .user_remove = &removal), KIND(NONE));
}
END_TEST

START_TEST(credentials_need_an_approval_while_the_partition_has_destroyed_objects)
{
    Quadhsm__UserSet co = {.role = ROLE(CO)};
    struct record_key key = record_key_destroyed(2000, fixture_partition(5)->id, id_of_key);

    fixture_write_policy(2, WEAKEST);
    hsm_put_value(fixture.store, &key, hsm_text("sealed"));
    ck_assert_int_eq(JUDGE(ROLE_INIT, IN_FIRST), KIND(NONE));
    key = record_key_destroyed(2000, first, id_of_key);
    hsm_put_value(fixture.store, &key, hsm_text("sealed"));
    ck_assert_int_eq(JUDGE(ROLE_INIT, IN_FIRST), KIND(OFFICERS));
    ck_assert_int_eq(JUDGE(USER_SET, IN_FIRST, .user_set = &co), KIND(OFFICERS));
}
END_TEST

START_TEST(credentials_need_an_approval_while_the_partition_is_being_restored)
{
    Quadhsm__UserSet po = {.role = ROLE(PO)};
    struct record_key key = record_key_partition(first);
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;

    fixture_write_policy(2, WEAKEST);
    ck_assert_int_eq(record_load(fixture.keyring, fixture.store, &key,
                                 &qhrec__partition__descriptor, &message, NULL),
                     QH_OK);
    ((Qhrec__Partition *)message)->incomplete = true;
    fixture_put(&key, message);
    ck_assert_int_eq(JUDGE(ROLE_INIT, IN_FIRST), KIND(OFFICERS));
    ck_assert_int_eq(JUDGE(USER_SET, IN_FIRST, .user_set = &po), KIND(OFFICERS));
    ck_assert_int_eq(JUDGE(CREDENTIAL_ADD, IN_FIRST), KIND(OFFICERS));
}
END_TEST

START_TEST(credentials_need_an_approval_once_a_restore_is_asked_for)
{
    uint8_t second[PARTITION_ID_SIZE] = {[0 ... 15] = 5};

    fixture_write_policy(2, WEAKEST);
    ask_for_restore();
    ck_assert_int_eq(JUDGE(ROLE_INIT, IN_FIRST), KIND(OFFICERS));
    ck_assert_int_eq(JUDGE(ROLE_INIT, .partition = {sizeof second, second}), KIND(NONE));
}
END_TEST

START_TEST(a_key_that_is_made_meanwhile_stops_a_new_pin)
{
    fixture.before_proposal = put_plain_key;
    ck_assert_int_eq(
        fixture_ask(fixture_role_init(HSM_ROLE_PO, "1234"), ADMIN, HSM_ROLE_SO, dispatch_handle),
        QH_EAPPROVAL);
    ck_assert_str_eq(fixture_partition(3)->roles[HSM_ROLE_PO].verifier, "");
}
END_TEST

START_TEST(of_the_users_of_the_cluster_only_officers_need_an_approval)
{
    Quadhsm__UserSet set = {.role = ROLE(AUDITOR)};
    Quadhsm__UserRemove removal = {.role = ROLE(AUDITOR)};

    ck_assert_int_eq(JUDGE(USER_SET, .user_set = &set), KIND(NONE));
    ck_assert_int_eq(JUDGE(USER_REMOVE, .user_remove = &removal), KIND(NONE));
    set.role = removal.role = ROLE(SO);
    ck_assert_int_eq(JUDGE(USER_SET, .user_set = &set), KIND(OFFICERS));
    ck_assert_int_eq(JUDGE(USER_REMOVE, .user_remove = &removal), KIND(OFFICERS));
}
END_TEST

/* ---- clients ---- */

START_TEST(an_administrator_is_enrolled_alone_only_at_the_control_socket)
{
    Quadhsm__ClientEnroll application = {.admin = false}, administrator = {.admin = true};

    fixture.origin = REQUEST_FROM_CLIENT;
    ck_assert_int_eq(JUDGE(CLIENT_ENROLL, .client_enroll = &application), KIND(NONE));
    ck_assert_int_eq(JUDGE(CLIENT_ENROLL, .client_enroll = &administrator), KIND(OFFICERS));
    fixture.origin = REQUEST_FROM_CONTROL;
    ck_assert_int_eq(JUDGE(CLIENT_ENROLL, .client_enroll = &administrator), KIND(NONE));
}
END_TEST

static Quadhsm__ApprovalKind judge_access(const char *client, Quadhsm__ClientAccessChange change)
{
    Quadhsm__ClientAccess access = {.name = wire_borrow(client),
                                    .partition = wire_borrow("second"),
                                    .roles = 1u << HSM_ROLE_CU,
                                    .change = change};

    return JUDGE(CLIENT_ACCESS, .client_access = &access);
}

START_TEST(one_officer_takes_nothing_from_an_administrator)
{
    const Quadhsm__ClientAccessChange grant = QUADHSM__CLIENT_ACCESS_CHANGE__CLIENT_ACCESS_GRANT;
    const Quadhsm__ClientAccessChange deny = QUADHSM__CLIENT_ACCESS_CHANGE__CLIENT_ACCESS_DENY;
    Quadhsm__ClientRevoke user = {.name = wire_borrow("user")};
    Quadhsm__ClientRevoke admin = {.name = wire_borrow("admin")};

    hsm_put_client(fixture.store, fixture.keyring, 7, "limited", 3, true);
    fixture_write_policy(2, WEAKEST);
    ck_assert_int_eq(JUDGE(CLIENT_REVOKE, .client_revoke = &user), KIND(NONE));
    ck_assert_int_eq(JUDGE(CLIENT_REVOKE, .client_revoke = &admin), KIND(OFFICERS));
    ck_assert_int_eq(judge_access("user", deny), KIND(NONE));
    ck_assert_int_eq(judge_access("limited", grant), KIND(NONE));
    ck_assert_int_eq(judge_access("limited", deny), KIND(OFFICERS));
    ck_assert_int_eq(judge_access("admin", grant), KIND(OFFICERS)); /* it had every role */
}
END_TEST

/* ---- the proposals of officers ---- */

enum { SHARED = 0, ANNA = 11, BEN = 12 }; /* the bytes that fill the ids of users */

static uint8_t acting;

static void put_officer(uint8_t fill, const char *name)
{
    uint8_t id[USER_ID_SIZE];
    struct record_key key;
    Qhrec__RoleAuth auth;
    Qhrec__User user;

    qhrec__role_auth__init(&auth);
    qhrec__user__init(&user);
    auth.role = HSM_ROLE_SO;
    user.id = hsm_id(id, sizeof id, fill);
    user.name = wire_borrow(name);
    user.auth = &auth;
    key = record_key_user(id);
    fixture_put(&key, &user.base);
}

static uint32_t proposed_uses;

static void put_proposal(uint8_t fill, uint8_t asker)
{
    uint8_t id[16], user[USER_ID_SIZE];
    Quadhsm__Approval approval;
    struct record_key key;

    quadhsm__approval__init(&approval);
    approval.id = hsm_id(id, sizeof id, fill);
    approval.officer = hsm_id(user, asker != SHARED ? sizeof user : 0, asker);
    approval.expires_unix_ms = node_unix_ms(&fixture.node) + 3600000u;
    approval.uses_left = proposed_uses;
    key = record_key_approval(id);
    fixture_put(&key, &approval.base);
}

static void sign_as_user(struct request *request)
{
    memset(request->ticket.user, acting, USER_ID_SIZE);
    dispatch_handle(request);
}

static enum qh_err cancel(uint8_t user, uint8_t proposal)
{
    Quadhsm__Request *message = fixture_message(0);
    uint8_t id[16];

    message->op_case = OP(APPROVAL_SIGN);
    message->approval_sign = wire_message_new(&quadhsm__approval_sign__descriptor);
    message->approval_sign->id = wire_bytes(wire_span(hsm_id(id, sizeof id, proposal)));
    message->approval_sign->cancel = true;
    acting = user;
    return fixture_ask(message, ADMIN, HSM_ROLE_SO, sign_as_user);
}

START_TEST(an_officer_does_not_cancel_the_proposal_of_another)
{
    put_officer(ANNA, "anna");
    put_officer(BEN, "ben");
    put_proposal(1, BEN);
    put_proposal(2, SHARED);
    ck_assert_int_eq(cancel(ANNA, 1), QH_EAPPROVAL);
    ck_assert_int_eq(cancel(SHARED, 1), QH_EAPPROVAL);
    ck_assert_int_eq(cancel(BEN, 1), QH_OK);
    ck_assert_int_eq(cancel(ANNA, 2), QH_OK);
}
END_TEST

/* Each proposal loses against a use at another node. */
static void keep_using(void)
{
    proposed_uses--;
    put_proposal(1, SHARED);
    fixture.before_proposal = keep_using;
}

START_TEST(an_approval_is_cancelled_while_it_is_used)
{
    proposed_uses = 1000;
    keep_using();
    ck_assert_int_eq(cancel(SHARED, 1), QH_OK);
    ck_assert_int_eq(cancel(SHARED, 1), QH_ENOTFOUND);
}
END_TEST

static void delete_as_user(struct request *request)
{
    memset(request->ticket.user, acting, USER_ID_SIZE);
    dispatch_handle(request);
}

static enum qh_err ask_to_delete(uint8_t user, const char *name)
{
    Quadhsm__Request *message = fixture_message(0);

    message->op_case = OP(PARTITION_DELETE);
    message->partition_delete = wire_message_new(&quadhsm__partition_delete__descriptor);
    message->partition_delete->name = wire_string(name);
    acting = user;
    return fixture_ask(message, ADMIN, HSM_ROLE_SO, delete_as_user);
}

START_TEST(a_full_table_has_one_place_for_each_other_officer)
{
    put_officer(ANNA, "anna");
    put_officer(BEN, "ben");
    for (unsigned i = 1; i < APPROVALS_MAX; i++) {
        put_proposal((uint8_t)i, ANNA);
    }
    ck_assert_int_eq(ask_to_delete(ANNA, "first"), QH_EAPPROVAL);
    ck_assert_int_eq(ask_to_delete(ANNA, "second"), QH_ELIMIT);
    ck_assert_int_eq(ask_to_delete(SHARED, "second"), QH_ELIMIT);
    ck_assert_int_eq(ask_to_delete(BEN, "second"), QH_EAPPROVAL);
    ck_assert_int_eq(ask_to_delete(BEN, "first"), QH_ELIMIT);
}
END_TEST

/* ---- the trash ---- */

static enum qh_err keep(uint32_t keep_s)
{
    Quadhsm__Request *message = fixture_message(0);

    message->op_case = OP(BACKUP_SETTINGS);
    message->backup_settings = wire_message_new(&quadhsm__backup_settings__descriptor);
    message->backup_settings->keep_case = QUADHSM__BACKUP_SETTINGS__KEEP_KEEP_S;
    message->backup_settings->keep_s = keep_s;
    return fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle);
}

static uint32_t kept_s(void)
{
    return trash_keep_s(view_directory(fixture.node.view));
}

START_TEST(the_period_is_at_least_the_least_one_and_only_grows_without_approval)
{
    ck_assert_uint_eq(kept_s(), TRASH_LEAST_S);
    ck_assert_int_eq(keep(TRASH_LEAST_S - 1), QH_OK);
    ck_assert_uint_eq(kept_s(), TRASH_LEAST_S);
    ck_assert_int_eq(keep(TRASH_LEAST_S + 1), QH_OK);
    ck_assert_int_eq(keep(TRASH_LEAST_S + 1), QH_OK);
    ck_assert_int_eq(keep(TRASH_LEAST_S), QH_EAPPROVAL);
    ck_assert_uint_eq(kept_s(), TRASH_LEAST_S + 1);
    fixture_write_policy(2, EFFECT_KIND(EXPORT));
    ck_assert_int_eq(keep(0), QH_OK);
    ck_assert_uint_eq(kept_s(), 0);
}
END_TEST

static void guard_all(void)
{
    fixture_write_policy(2, ALL);
}

static uint64_t count_destroyed(void)
{
    struct record_key prefix = record_prefix("k");

    return store_count_prefix(fixture.store, record_key_bytes(&prefix));
}

static void destroy_in_first(struct request *request)
{
    memcpy(request->ticket.partition, first, sizeof first);
    dispatch_handle(request);
}

START_TEST(a_key_is_kept_although_the_node_learns_late_of_the_policy)
{
    Quadhsm__Request *message = fixture_message(3);

    fixture_write_policy(0, 0);
    put_key(false);
    message->op_case = OP(DESTROY);
    message->destroy = wire_message_new(&quadhsm__destroy__descriptor);
    message->destroy->id = wire_bytes((struct bytes){id_of_key, sizeof id_of_key});
    fixture.before_proposal = guard_all;
    ck_assert_int_eq(fixture_ask(message, ADMIN, HSM_ROLE_CO, destroy_in_first), QH_OK);
    ck_assert_uint_eq(count_destroyed(), 1);
}
END_TEST

static enum qh_err sweep(uint64_t now_unix_s)
{
    struct change_list list = {.err = QH_OK};
    enum qh_err err;

    view_enter();
    err = sweep_build(&fixture.node, fixture.store, &list);
    if (err == QH_ENOTFOUND) {
        err = sweep_build_expired(&fixture.node, fixture.store,
                                  &(struct grace){.now_unix_s = now_unix_s}, &list);
    }
    view_leave();
    change_list_clear(&list);
    return err;
}

START_TEST(many_destroyed_keys_push_none_out_of_a_guarded_trash)
{
    for (uint32_t i = 0; i <= TRASH_OBJECTS_MAX; i++) {
        struct record_key key;

        memcpy(id_of_key, &i, sizeof i);
        key = record_key_destroyed(2000, first, id_of_key);
        hsm_put_value(fixture.store, &key, hsm_text("sealed"));
    }
    ck_assert_int_eq(sweep(1999), QH_ENOTFOUND);
    ck_assert_int_eq(sweep(2000), QH_OK);
    fixture_write_policy(2, EFFECT_KIND(EXPORT));
    ck_assert_int_eq(sweep(1999), QH_OK);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("node/approval/judge");
    TCase *test = tcase_create("judge");

    tcase_add_checked_fixture(test, setup, fixture_teardown);
    tcase_set_timeout(test, 120);
    tcase_add_test(test, a_row_with_harmless_cases_has_a_judge);
    tcase_add_test(test, a_change_whose_row_says_nothing_needs_an_approval);
    tcase_add_test(test, a_hold_needs_no_approval_but_its_end_does);
    tcase_add_test(test, the_weakest_policy_guards_the_ways_to_the_master_key);
    tcase_add_test(test, renewing_and_backups_never_need_an_approval);
    tcase_add_test(test, a_marked_key_is_not_destroyed_or_changed_under_any_policy);
    tcase_add_test(test, a_marked_key_is_not_lost_with_its_partition_under_any_policy);
    tcase_add_test(test, a_marked_key_in_the_trash_is_not_lost_with_its_partition);
    tcase_add_test(test, a_marked_key_is_assumed_among_too_many_objects);
    tcase_add_test(test, a_copy_of_a_marked_key_needs_an_approval_for_other_attributes);
    tcase_add_test(test, zeroizing_the_cluster_also_loses_the_trail);
    tcase_add_test(test, credentials_need_an_approval_once_the_partition_has_objects);
    tcase_add_test(test, credentials_need_an_approval_while_the_partition_has_destroyed_objects);
    tcase_add_test(test, credentials_need_an_approval_while_the_partition_is_being_restored);
    tcase_add_test(test, credentials_need_an_approval_once_a_restore_is_asked_for);
    tcase_add_test(test, a_key_that_is_made_meanwhile_stops_a_new_pin);
    tcase_add_test(test, of_the_users_of_the_cluster_only_officers_need_an_approval);
    tcase_add_test(test, an_administrator_is_enrolled_alone_only_at_the_control_socket);
    tcase_add_test(test, one_officer_takes_nothing_from_an_administrator);
    tcase_add_test(test, an_approval_is_cancelled_while_it_is_used);
    tcase_add_test(test, an_officer_does_not_cancel_the_proposal_of_another);
    tcase_add_test(test, a_full_table_has_one_place_for_each_other_officer);
    tcase_add_test(test, the_period_is_at_least_the_least_one_and_only_grows_without_approval);
    tcase_add_test(test, a_key_is_kept_although_the_node_learns_late_of_the_policy);
    tcase_add_test(test, many_destroyed_keys_push_none_out_of_a_guarded_trash);
    suite_add_tcase(suite, test);
    return test_main(suite);
}
