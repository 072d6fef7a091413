/* Tests that an action that needs approval waits for the officers' signatures, happens once, and
 * appears in the audit trail with their names. */
#include <openssl/evp.h>
#include <openssl/x509.h>

#include "base/log.h"
#include "crypto/audit/approval.h"
#include "crypto/core/signer.h"
#include "crypto/key/key.h"
#include "hsm/object.h"
#include "node/approval/expire.h"
#include "node/approval/gate.h"
#include "node/approval/record.h"
#include "node/view/keycache.h"
#include "tests/lib/public_half.h"
#include "tests/unit/fixture/admin_fixture.h"

#define OFFICERS 3u
#define KIND(name) (1u << QUADHSM__APPROVAL_KIND__APPROVAL_##name)

static const char *const names[OFFICERS] = {"anna", "ben", "carl"};
static struct secret *keys[OFFICERS + 1];
static void ignore(void *data, enum log_level level, const char *line)
{
    (void)data;
    (void)level;
    (void)line;
}

/* ---- officers ---- */

static struct secret *make_key(void)
{
    EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "ED25519");
    PKCS8_PRIV_KEY_INFO *info = EVP_PKEY2PKCS8(key);
    unsigned char *der = NULL;
    int size = i2d_PKCS8_PRIV_KEY_INFO(info, &der);
    struct secret *secret;

    ck_assert_int_eq(secret_from(der, (size_t)size, &secret), QH_OK);
    OPENSSL_free(der);
    PKCS8_PRIV_KEY_INFO_free(info);
    EVP_PKEY_free(key);
    return secret;
}

static struct record_key user_key(unsigned number)
{
    uint8_t id[USER_ID_SIZE];

    memset(id, (int)(number + 1), sizeof id);
    return record_key_user(id);
}

/* Writes the user's record under w/, as user_set does. */
static void put_user(unsigned number, const struct secret *key)
{
    uint8_t id[USER_ID_SIZE];
    struct record_key record = user_key(number);
    struct buffer public_key;
    Qhrec__User user;
    Qhrec__RoleAuth auth;

    qhrec__user__init(&user);
    qhrec__role_auth__init(&auth);
    ck_assert_int_eq(public_half(key, &public_key), QH_OK);
    user.id = hsm_id(id, sizeof id, (uint8_t)(number + 1));
    user.name = (char *)(uintptr_t)names[number];
    user.auth = &auth;
    auth.role = HSM_ROLE_SO;
    user.public_key = (ProtobufCBinaryData){public_key.size, public_key.base};
    fixture_put(&record, &user.base);
    buffer_free(&public_key);
}

static void setup(void)
{
    log_set_sink(ignore, NULL);
    fixture_setup();
    fixture_write_format(4);
    for (unsigned i = 0; i < OFFICERS + 1; i++) {
        keys[i] = make_key();
    }
    for (unsigned i = 0; i < OFFICERS; i++) {
        put_user(i, keys[i]);
    }
}

static void teardown(void)
{
    for (unsigned i = 0; i < OFFICERS + 1; i++) {
        secret_free(keys[i]);
    }
    fixture_teardown();
}

/* ---- requests ---- */

static enum qh_err set_policy(unsigned needed, unsigned kinds, bool all)
{
    Quadhsm__Request *message = fixture_message(0);
    Quadhsm__ApprovalPolicy *policy = wire_zalloc(sizeof *policy);

    quadhsm__approval_policy__init(policy);
    message->op_case = QUADHSM__REQUEST__OP_APPROVAL_POLICY;
    message->approval_policy = policy;
    policy->needed = needed;
    policy->kinds = kinds;
    policy->all = all;
    return fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle);
}

static Quadhsm__Request *delete_message(const char *name, bool force)
{
    Quadhsm__Request *message = fixture_message(0);

    message->op_case = QUADHSM__REQUEST__OP_PARTITION_DELETE;
    message->partition_delete = wire_zalloc(sizeof *message->partition_delete);
    quadhsm__partition_delete__init(message->partition_delete);
    message->partition_delete->name = wire_string(name);
    message->partition_delete->force = force;
    return message;
}

static enum qh_err delete (const char *name, bool force) {
    return fixture_ask(delete_message(name, force), ADMIN, HSM_ROLE_SO, dispatch_handle);
}

static const Quadhsm__ApprovalInfoList *list(void)
{
    Quadhsm__Request *message = fixture_message(0);

    message->op_case = QUADHSM__REQUEST__OP_APPROVAL_LIST;
    message->approval_list = wire_zalloc(sizeof *message->approval_list);
    quadhsm__approval_list__init(message->approval_list);
    ck_assert_int_eq(fixture_ask(message, ADMIN, HSM_ROLE_NONE, dispatch_handle), QH_OK);
    return fixture.answer->approvals;
}

/* Officer @number answers the only approval, signing with key @key. */
static enum qh_err answer(unsigned number, unsigned key, bool refuse)
{
    Quadhsm__ApprovalInfo *info = list()->approvals[0];
    Quadhsm__Request *message = fixture_message(0);
    Quadhsm__ApprovalSign *sign = wire_zalloc(sizeof *sign);
    uint8_t signature[SIGNER_SIGNATURE_SIZE_MAX];
    struct buffer text;
    size_t size;

    quadhsm__approval_sign__init(sign);
    message->op_case = QUADHSM__REQUEST__OP_APPROVAL_SIGN;
    message->approval_sign = sign;
    ck_assert_int_eq(approval_signed_text(info->text, refuse, &text), QH_OK);
    ck_assert_int_eq(signer_sign(keys[key], buffer_bytes(text), signature, &size), QH_OK);
    buffer_free(&text);
    sign->id = wire_bytes((struct bytes){info->id.data, info->id.len});
    sign->officer = wire_string(names[number]);
    sign->signature = wire_bytes((struct bytes){signature, size});
    sign->refuse = refuse;
    return fixture_ask(message, ADMIN, HSM_ROLE_NONE, dispatch_handle);
}

static enum qh_err sign(unsigned number)
{
    return answer(number, number, false);
}

static enum qh_err cancel(enum hsm_role role)
{
    Quadhsm__ApprovalInfo *info = list()->approvals[0];
    Quadhsm__Request *message = fixture_message(0);

    message->op_case = QUADHSM__REQUEST__OP_APPROVAL_SIGN;
    message->approval_sign = wire_zalloc(sizeof *message->approval_sign);
    quadhsm__approval_sign__init(message->approval_sign);
    message->approval_sign->id = wire_bytes((struct bytes){info->id.data, info->id.len});
    message->approval_sign->cancel = true;
    return fixture_ask(message, ADMIN, role, dispatch_handle);
}

/* The newest event of @operation. Owns: wire_message_free(). */
static bool take_event(void *data, const struct store_record *record)
{
    ProtobufCMessage **last = data;

    wire_message_free(*last);
    ck_assert_int_eq(record_open(fixture.keyring, record->key, record->value,
                                 &quadhsm__audit_event__descriptor, last),
                     QH_OK);
    return true;
}

static Quadhsm__AuditEvent *last_event(void)
{
    struct record_key prefix = record_prefix("e");
    ProtobufCMessage *last = NULL;

    store_scan(fixture.store, record_key_bytes(&prefix), (struct bytes){NULL, 0}, take_event,
               &last);
    return (Quadhsm__AuditEvent *)last;
}

/* ---- the policy ---- */

START_TEST(no_policy_that_nobody_can_fulfil)
{
    const Quadhsm__ApprovalPolicy *policy;

    ck_assert_int_eq(set_policy(4, KIND(DELETE), true), QH_EINVAL);
    ck_assert_int_eq(set_policy(3, KIND(DELETE), false), QH_EINVAL);
    ck_assert_int_eq(set_policy(2, 1u << 9, false), QH_EINVAL);
    put_user(2, keys[1]); /* two officers with the same key count as one */
    ck_assert_int_eq(set_policy(2, KIND(DELETE), false), QH_EINVAL);
    put_user(2, keys[2]);
    ck_assert_int_eq(set_policy(2, KIND(DELETE), false), QH_OK);
    policy = fixture.answer->approvals->policy;
    ck_assert_uint_eq(policy->kinds & ~policy->implied, KIND(DELETE) | KIND(OFFICERS));
    ck_assert_uint_eq(policy->implied, KIND(RESTORE) | KIND(RECOVER) | KIND(NODES));
    ck_assert_uint_eq(policy->kinds & policy->implied, policy->implied);
    ck_assert_uint_eq(list()->policy->needed, 2);
    ck_assert_uint_eq(list()->policy->officers, 3);
}
END_TEST

START_TEST(a_policy_waits_for_all_nodes)
{
    fixture_write_format(3);
    ck_assert_int_eq(set_policy(2, KIND(DELETE), false), QH_EUNSUPPORTED);
}
END_TEST

START_TEST(the_policy_is_loosened_by_officers_alone)
{
    ck_assert_int_eq(set_policy(2, KIND(DELETE), false), QH_OK);
    ck_assert_int_eq(set_policy(0, 0, false), QH_EAPPROVAL);
    ck_assert_int_eq(sign(0), QH_OK);
    ck_assert_int_eq(sign(1), QH_OK);
    ck_assert_int_eq(set_policy(1, 0, false), QH_EAPPROVAL); /* a different action */
    ck_assert_int_eq(set_policy(0, 0, false), QH_OK);
    ck_assert_int_eq(delete ("first", true), QH_OK);
}
END_TEST

/* ---- the gate ---- */

START_TEST(a_change_waits_for_its_officers_and_happens_once)
{
    Quadhsm__AuditEvent *event;

    ck_assert_int_eq(set_policy(2, KIND(DELETE), false), QH_OK);
    ck_assert_int_eq(delete ("first", true), QH_EAPPROVAL);
    ck_assert_ptr_nonnull(strstr(fixture.answer->detail, "needs 2 more signatures"));
    ck_assert_ptr_nonnull(fixture_partition(3));
    event = last_event();
    ck_assert_str_eq(event->operation, "partition_delete");
    ck_assert_uint_eq(event->error, QH_EAPPROVAL);
    ck_assert_uint_eq(event->approval.len, 16);
    wire_message_free(&event->base);
    ck_assert_int_eq(sign(0), QH_OK);
    ck_assert_int_eq(sign(0), QH_OK); /* does not count as a second signature */
    ck_assert_int_eq(delete ("first", true), QH_EAPPROVAL);
    ck_assert_ptr_nonnull(strstr(fixture.answer->detail, "needs 1 more signature:"));
    ck_assert_uint_eq(list()->n_approvals, 1);
    ck_assert_int_eq(sign(2), QH_OK);
    ck_assert_int_eq(delete ("first", true), QH_OK);
    ck_assert_ptr_null(fixture_partition(3));
    ck_assert_uint_eq(list()->n_approvals, 0);
    event = last_event();
    ck_assert_str_eq(event->operation, "partition_delete");
    ck_assert_uint_eq(event->error, 0);
    ck_assert_str_eq(event->officers, "anna, carl");
    wire_message_free(&event->base);
}
END_TEST

START_TEST(an_approval_is_for_exactly_one_thing)
{
    const char *text;

    ck_assert_int_eq(set_policy(1, KIND(DELETE), false), QH_OK);
    ck_assert_int_eq(delete ("first", true), QH_EAPPROVAL);
    text = list()->approvals[0]->text;
    ck_assert_ptr_nonnull(strstr(text, "\nallows once: delete the partition \"first\" (id 03"));
    ck_assert_ptr_nonnull(strstr(text, ") with all its keys and other objects"));
    ck_assert_int_eq(sign(0), QH_OK);
    ck_assert_int_eq(delete ("second", true), QH_EAPPROVAL);
    ck_assert_int_eq(delete ("first", false), QH_EAPPROVAL);
    ck_assert_ptr_nonnull(fixture_partition(3));
    ck_assert_ptr_nonnull(fixture_partition(5));
    ck_assert_int_eq(delete ("first", true), QH_OK);
}
END_TEST

START_TEST(a_signature_is_an_officers_own_and_ends_with_the_key)
{
    ck_assert_int_eq(set_policy(2, KIND(DELETE), false), QH_OK);
    ck_assert_int_eq(delete ("first", true), QH_EAPPROVAL);
    ck_assert_int_eq(answer(0, 1, false), QH_ESIGNATURE);
    ck_assert_int_eq(sign(0), QH_OK);
    ck_assert_int_eq(sign(1), QH_OK);
    put_user(1, keys[3]); /* ben has another key now */
    ck_assert_int_eq(delete ("first", true), QH_EAPPROVAL);
    ck_assert_int_eq(answer(1, 3, false), QH_OK);
    ck_assert_int_eq(delete ("first", true), QH_OK);
}
END_TEST

static void replace_ben(void)
{
    put_user(1, keys[3]);
}

START_TEST(an_officer_who_goes_meanwhile_does_not_count)
{
    ck_assert_int_eq(set_policy(2, KIND(DELETE), false), QH_OK);
    ck_assert_int_eq(delete ("first", true), QH_EAPPROVAL);
    ck_assert_int_eq(sign(0), QH_OK);
    ck_assert_int_eq(sign(1), QH_OK);
    fixture.before_proposal = replace_ben;
    ck_assert_int_eq(delete ("first", true), QH_EAPPROVAL);
    ck_assert_ptr_nonnull(fixture_partition(3));
}
END_TEST

START_TEST(officers_refuse_and_the_security_officer_cancels)
{
    ck_assert_int_eq(set_policy(2, KIND(DELETE), false), QH_OK);
    ck_assert_int_eq(delete ("first", true), QH_EAPPROVAL);
    ck_assert_int_eq(sign(0), QH_OK);
    ck_assert_int_eq(answer(1, 1, true), QH_OK);
    ck_assert_str_eq(fixture.answer->approvals->approvals[0]->refused[0], "ben");
    ck_assert_int_eq(answer(2, 2, true), QH_OK); /* anna alone is not enough */
    ck_assert_uint_eq(list()->n_approvals, 0);
    ck_assert_int_eq(delete ("first", true), QH_EAPPROVAL);
    ck_assert_int_eq(cancel(HSM_ROLE_NONE), QH_ENOLOGIN);
    ck_assert_int_eq(cancel(HSM_ROLE_SO), QH_OK);
    ck_assert_uint_eq(list()->n_approvals, 0);
}
END_TEST

/* Makes every approval expire at @unix_ms. */
static bool expire(void *data, const struct store_record *record)
{
    struct record_key key = record_key_approval(record->key.base + 2);
    ProtobufCMessage *message;

    ck_assert_int_eq(record_open(fixture.keyring, record->key, record->value,
                                 &quadhsm__approval__descriptor, &message),
                     QH_OK);
    ((Quadhsm__Approval *)message)->expires_unix_ms = *(uint64_t *)data;
    fixture_put(&key, message);
    key = record_key_votes(key.base + 2);
    fixture_put(&key, message);
    wire_message_free(message);
    return false;
}

static uint64_t count_approvals(void)
{
    struct record_key prefix = record_prefix("q");

    return store_count_prefix(fixture.store, record_key_bytes(&prefix));
}

START_TEST(an_approval_expires)
{
    struct record_key prefix = record_prefix("q");
    uint64_t unix_ms = node_unix_ms(&fixture.node) - 1;
    Quadhsm__AuditEvent *event;

    ck_assert_int_eq(set_policy(1, KIND(DELETE), false), QH_OK);
    ck_assert_int_eq(delete ("first", true), QH_EAPPROVAL);
    ck_assert_int_eq(sign(0), QH_OK);
    store_scan(fixture.store, record_key_bytes(&prefix), (struct bytes){NULL, 0}, expire, &unix_ms);
    ck_assert_uint_eq(list()->n_approvals, 0);
    ck_assert_int_eq(delete ("first", true), QH_EAPPROVAL);
    ck_assert_uint_eq(count_approvals(), 2);
    (void)fixture_add_job(&approval_expire_job);
    job_tick_all(&fixture.control, 1000000);
    fixture_apply();
    ck_assert_uint_eq(count_approvals(), 2); /* somebody else leads */
    fixture.status.ready = true;
    fixture.status.peer_count = 2;
    fixture.status.peers[0] = (struct replica_peer_status){.voter = true, .clock_known = true};
    fixture.status.peers[1] = fixture.status.peers[0];
    fixture.status.peers[1].clock_ms = -60000;
    job_tick_all(&fixture.control, 1500000);
    fixture_apply();
    ck_assert_uint_eq(count_approvals(), 2); /* the clocks of the pair differ */
    fixture.status.peers[1].clock_ms = 0;
    job_tick_all(&fixture.control, 2000000);
    fixture_apply();
    job_tick_all(&fixture.control, 3000000);
    fixture_apply();
    ck_assert_uint_eq(count_approvals(), 1);
    ck_assert_uint_eq(record_count(fixture.store, record_prefix("b")), 0);
    event = last_event();
    ck_assert_str_eq(event->operation, "approval_expired");
    wire_message_free(&event->base);
}
END_TEST

/* ---- officers who are gone ---- */

static unsigned removed;

static enum qh_err build_remove(struct request *request, const struct store *store,
                                struct change_list *changes, const char **ret_detail)
{
    struct record_key key = user_key(removed);

    (void)request;
    (void)store;
    (void)ret_detail;
    change_delete(changes, record_key_bytes(&key));
    return QH_OK;
}

static void remove_user(struct request *request)
{
    change_run(request, build_remove);
}

static enum qh_err remove_officer(unsigned number)
{
    Quadhsm__Request *message = fixture_message(0);

    removed = number;
    message->op_case = QUADHSM__REQUEST__OP_USER_REMOVE;
    message->user_remove = wire_zalloc(sizeof *message->user_remove);
    quadhsm__user_remove__init(message->user_remove);
    message->user_remove->name = wire_string(names[number]);
    message->user_remove->role = QUADHSM__ROLE__ROLE_SO;
    return fixture_ask(message, ADMIN, HSM_ROLE_SO, remove_user);
}

START_TEST(the_remaining_officers_replace_one_who_is_gone)
{
    ck_assert_int_eq(set_policy(2, 0, false), QH_OK);
    ck_assert_int_eq(remove_officer(1), QH_EAPPROVAL);
    ck_assert_int_eq(sign(0), QH_OK);
    ck_assert_int_eq(sign(2), QH_OK);
    ck_assert_int_eq(remove_officer(1), QH_OK);
    ck_assert_uint_eq(list()->policy->officers, 2);
    ck_assert_int_eq(remove_officer(0), QH_EREFUSED); /* no approval would be possible */
    ck_assert_uint_eq(list()->n_approvals, 0);
}
END_TEST

/* ---- uses of keys ---- */

static uint8_t id_of_key[OBJECT_ID_SIZE];

/* An AES key of partition 3 that has the flag @type. */
static void put_key_with(CK_ATTRIBUTE_TYPE type)
{
    static const uint8_t yes = 1, size[8] = {32};
    const struct attribute list_of[] = {{CKA_TOKEN, {&yes, 1}},
                                        {CKA_VALUE_LEN, {size, sizeof size}},
                                        {CKA_LABEL, {(const uint8_t *)"vault", 5}},
                                        {CKA_WRAP, {&yes, 1}},
                                        {type, {&yes, 1}}};
    const struct mech_params generation = {.type = CKM_AES_KEY_GEN};
    uint8_t partition[PARTITION_ID_SIZE];
    struct object *object = NULL, *none = NULL;
    struct record_key key;
    struct buffer value;

    memset(partition, 3, sizeof partition);
    ck_assert_int_eq(object_generate(&generation, (struct attributes){list_of, 5},
                                     (struct attributes){NULL, 0}, &object, &none),
                     QH_OK);
    ck_assert_uint_eq(object_format(object), type == CKA_QUADHSM_APPROVAL ? 4 : 1);
    ck_assert(object_unique_id(object_attribute(object, CKA_UNIQUE_ID)->value, id_of_key));
    key = record_key_object(partition, id_of_key);
    ck_assert_int_eq(object_seal(fixture_partition(3)->seal_key, keyring_cluster(fixture.keyring),
                                 partition, id_of_key, 0, object, OBJECT_WIDE, &value),
                     QH_OK);
    hsm_put_value(fixture.store, &key, buffer_bytes(value));
    buffer_free(&value);
    object_free(object);
    ck_assert_int_eq(view_load(fixture.node.view, fixture.keyring, fixture.store), QH_OK);
}

static void put_key(void)
{
    put_key_with(CKA_QUADHSM_APPROVAL);
}

static Quadhsm__Request *use_message(uint8_t data)
{
    const uint8_t block[16] = {data};
    Quadhsm__Request *message = fixture_message(3);
    Quadhsm__Use *use = wire_zalloc(sizeof *use);

    quadhsm__use__init(use);
    message->op_case = QUADHSM__REQUEST__OP_USE;
    message->use = use;
    use->kind = QUADHSM__USE_KIND__USE_ENCRYPT;
    use->ref = wire_zalloc(sizeof *use->ref);
    quadhsm__object_ref__init(use->ref);
    use->ref->id = wire_bytes((struct bytes){id_of_key, sizeof id_of_key});
    use->mechanism = wire_zalloc(sizeof *use->mechanism);
    quadhsm__mechanism__init(use->mechanism);
    use->mechanism->type = CKM_AES_ECB;
    use->data = wire_bytes((struct bytes){block, sizeof block});
    return message;
}

static enum qh_err use_key(void)
{
    return fixture_ask(use_message(1), USER, HSM_ROLE_CO, dispatch_handle);
}

static enum qh_err ask_for(unsigned uses, unsigned within_s)
{
    Quadhsm__Request *message = fixture_message(3);

    message->op_case = QUADHSM__REQUEST__OP_APPROVAL_ASK;
    message->approval_ask = wire_zalloc(sizeof *message->approval_ask);
    quadhsm__approval_ask__init(message->approval_ask);
    message->approval_ask->key = wire_bytes((struct bytes){id_of_key, sizeof id_of_key});
    message->approval_ask->uses = uses;
    message->approval_ask->within_s = within_s;
    return fixture_ask(message, USER, HSM_ROLE_CO, dispatch_handle);
}

START_TEST(usage_are_taken_away_one_by_one)
{
    Quadhsm__AuditEvent *event;

    put_key();
    ck_assert_int_eq(use_key(), QH_EAPPROVAL);
    ck_assert_ptr_nonnull(strstr(fixture.answer->detail, "approvals are off"));
    ck_assert_int_eq(set_policy(2, 0, false), QH_OK);
    ck_assert_int_eq(use_key(), QH_EAPPROVAL);
    ck_assert_int_eq(ask_for(0, 60), QH_EINVAL);
    ck_assert_int_eq(ask_for(2, 60), QH_OK);
    ck_assert_ptr_nonnull(
        strstr(list()->approvals[0]->text, "allows: 2 uses of the guarded secret key \"vault\""));
    ck_assert_ptr_nonnull(strstr(list()->approvals[0]->text, "within 1m of the last signature"));
    ck_assert_int_eq(sign(0), QH_OK);
    ck_assert_int_eq(use_key(), QH_EAPPROVAL);
    ck_assert_int_eq(sign(1), QH_OK);
    ck_assert_uint_le(list()->approvals[0]->expires_unix_ms, node_unix_ms(&fixture.node) + 60000);
    ck_assert_int_eq(use_key(), QH_OK);
    ck_assert_uint_eq(fixture.answer->output->data.len, 16);
    event = last_event();
    ck_assert_str_eq(event->operation, "use");
    ck_assert_str_eq(event->officers, "anna, ben");
    ck_assert_uint_eq(event->n_objects, 1);
    ck_assert_mem_eq(event->objects[0]->label.data, "vault", 5);
    wire_message_free(&event->base);
    fixture_write_format(formats_version(FEATURE_LATE_VOTES) - (unsigned)_i);
    ck_assert_int_eq(answer(1, 1, true), QH_OK);
    ck_assert_uint_eq(record_count(fixture.store, record_prefix("b")), _i == 0);
    ck_assert_int_eq(use_key(), QH_EAPPROVAL);
    ck_assert_int_eq(sign(2), QH_OK);
    ck_assert_uint_eq(list()->approvals[0]->uses_left, 1);
    ck_assert_int_eq(use_key(), QH_OK);
    ck_assert_int_eq(use_key(), QH_EAPPROVAL);
    ck_assert_uint_eq(list()->n_approvals, 0);
}
END_TEST

START_TEST(a_request_that_comes_again_takes_nothing_more)
{
    static const uint8_t id[ONCE_ID_SIZE] = {7};
    Quadhsm__Request *message;

    put_key();
    ck_assert_int_eq(set_policy(1, 0, false), QH_OK);
    ck_assert_int_eq(ask_for(2, 60), QH_OK);
    ck_assert_int_eq(sign(0), QH_OK);
    for (unsigned i = 0; i < 5; i++) {
        message = use_message(1);
        memcpy(message->request_id.data, id, sizeof id);
        ck_assert_int_eq(fixture_ask(message, USER, HSM_ROLE_CO, dispatch_handle), QH_OK);
        ck_assert_uint_eq(fixture.answer->output->data.len, 16);
    }
    ck_assert_uint_eq(list()->approvals[0]->uses_left, 1);
    /* The same request id does not approve other data. */
    message = use_message(2);
    memcpy(message->request_id.data, id, sizeof id);
    ck_assert_int_eq(fixture_ask(message, USER, HSM_ROLE_CO, dispatch_handle), QH_OK);
    message = use_message(3);
    memcpy(message->request_id.data, id, sizeof id);
    ck_assert_int_eq(fixture_ask(message, USER, HSM_ROLE_CO, dispatch_handle), QH_EAPPROVAL);
}
END_TEST

START_TEST(failed_use_of_a_key_does_not_spend_its_approval)
{
    Quadhsm__Request *message;

    put_key();
    ck_assert_int_eq(set_policy(1, 0, false), QH_OK);
    ck_assert_int_eq(ask_for(1, 60), QH_OK);
    ck_assert_int_eq(sign(0), QH_OK);
    message = use_message(1);
    message->use->mechanism->type = CKM_RSA_PKCS;
    ck_assert_int_eq(fixture_ask(message, USER, HSM_ROLE_CO, dispatch_handle), QH_EKEYTYPE);
    fixture.no_majority = true;
    ck_assert_int_eq(use_key(), QH_ENOQUORUM);
    fixture.no_majority = false;
    ck_assert_uint_eq(list()->approvals[0]->uses_left, 1);
    ck_assert_int_eq(use_key(), QH_OK);
}
END_TEST

/* ---- size queries and copies ---- */

/* Make a request with an empty @descriptor as the operation @op_case. */
static Quadhsm__Request *message_with(Quadhsm__Request__OpCase op_case,
                                      const ProtobufCMessageDescriptor *descriptor)
{
    Quadhsm__Request *message = fixture_message(3);

    message->op_case = op_case;
    message->wrap = wire_message_new(descriptor); /* all operations share this pointer */
    return message;
}

static request_handler handler;

static void handle_logged_in(struct request *request)
{
    memcpy(request->ticket.partition, fixture_partition(3)->id, PARTITION_ID_SIZE);
    request->ticket.epoch = fixture_partition(3)->roles[HSM_ROLE_CO].epoch;
    handler(request);
}

/* Ask with a ticket that is valid for the partition's objects. */
static enum qh_err ask_as_co(Quadhsm__Request *message, request_handler handle)
{
    handler = handle;
    return fixture_ask(message, USER, HSM_ROLE_CO, handle_logged_in);
}

static Quadhsm__ObjectRef *key_ref(void)
{
    Quadhsm__ObjectRef *ref = wire_message_new(&quadhsm__object_ref__descriptor);

    ref->id = wire_bytes((struct bytes){id_of_key, sizeof id_of_key});
    return ref;
}

static enum qh_err wrap_key(uint32_t room)
{
    Quadhsm__Request *message = message_with(QUADHSM__REQUEST__OP_WRAP, &quadhsm__wrap__descriptor);

    message->wrap->wrapping = key_ref();
    message->wrap->key = key_ref();
    message->wrap->mechanism = wire_message_new(&quadhsm__mechanism__descriptor);
    message->wrap->mechanism->type = CKM_AES_KEY_WRAP;
    message->wrap->buffer_case = QUADHSM__WRAP__BUFFER_ROOM;
    message->wrap->room = room;
    return ask_as_co(message, dispatch_handle);
}

START_TEST(the_size_of_an_export_spends_no_approval)
{
    put_key_with(CKA_EXTRACTABLE);
    ck_assert_int_eq(set_policy(1, KIND(EXPORT), false), QH_OK);
    ck_assert_int_eq(wrap_key(40), QH_EAPPROVAL);
    ck_assert_int_eq(sign(0), QH_OK);
    for (uint32_t room = 0; room < 40; room += 39) {
        ck_assert_int_eq(wrap_key(room), QH_OK);
        ck_assert_uint_eq(fixture.answer->output->size, 40);
        ck_assert_uint_eq(fixture.answer->output->data.len, 0);
    }
    ck_assert_int_eq(wrap_key(40), QH_OK);
    ck_assert_uint_eq(fixture.answer->output->data.len, 40);
    ck_assert_int_eq(wrap_key(40), QH_EAPPROVAL);
}
END_TEST

START_TEST(the_size_of_a_use_spends_no_approval)
{
    Quadhsm__Request *message;

    put_key();
    ck_assert_int_eq(set_policy(1, 0, false), QH_OK);
    ck_assert_int_eq(ask_for(1, 60), QH_OK);
    ck_assert_int_eq(sign(0), QH_OK);
    message = use_message(1);
    message->use->size_query = true;
    ck_assert_int_eq(fixture_ask(message, USER, HSM_ROLE_CO, dispatch_handle), QH_OK);
    ck_assert_uint_ge(fixture.answer->output->size, 16);
    ck_assert_uint_eq(fixture.answer->output->data.len, 0);
    ck_assert_int_eq(use_key(), QH_OK);
}
END_TEST

static enum qh_err mark_key(void)
{
    Quadhsm__Request *message =
        message_with(QUADHSM__REQUEST__OP_SET_ATTRIBUTES, &quadhsm__set_attributes__descriptor);
    Quadhsm__SetAttributes *set = message->set_attributes;

    set->ref = key_ref();
    set->template_ = wire_zalloc(sizeof(Quadhsm__Attribute *));
    set->template_[set->n_template_++] = wire_message_new(&quadhsm__attribute__descriptor);
    set->template_[0]->type = CKA_QUADHSM_APPROVAL;
    set->template_[0]->value = wire_bytes((struct bytes){(const uint8_t *)"\1", 1});
    return ask_as_co(message, dispatch_handle);
}

static void assert_event_names(const char *operation, const uint8_t *first, const uint8_t *second)
{
    Quadhsm__AuditEvent *event = last_event();

    ck_assert_str_eq(event->operation, operation);
    ck_assert_uint_eq(event->n_objects, 2);
    ck_assert_mem_eq(event->objects[0]->object.data, first, OBJECT_ID_SIZE);
    ck_assert_mem_eq(event->objects[1]->object.data, second, OBJECT_ID_SIZE);
    wire_message_free(&event->base);
}

START_TEST(an_earlier_copy_of_a_marked_key_works_with_approvals_of_its_own)
{
    Quadhsm__Request *message =
        message_with(QUADHSM__REQUEST__OP_COPY, &quadhsm__copy_object__descriptor);
    uint8_t origin[OBJECT_ID_SIZE], copy[OBJECT_ID_SIZE];

    fixture_init_role(HSM_ROLE_PO, "1234");
    fixture_init_role(HSM_ROLE_CO, "5678");
    put_key_with(CKA_SENSITIVE);
    memcpy(origin, id_of_key, sizeof origin);
    message->copy->ref = key_ref();
    ck_assert_int_eq(ask_as_co(message, dispatch_handle), QH_OK);
    memcpy(copy, fixture.answer->objects->objects[0]->ref->id.data, sizeof copy);
    assert_event_names("copy", copy, origin);
    ck_assert_int_eq(set_policy(1, 0, false), QH_OK);
    ck_assert_int_eq(mark_key(), QH_OK);
    memcpy(id_of_key, copy, sizeof id_of_key);
    ck_assert_int_eq(use_key(), QH_EAPPROVAL);
    ck_assert_int_eq(ask_for(1, 60), QH_OK);
    ck_assert_int_eq(sign(0), QH_OK);
    ck_assert_int_eq(use_key(), QH_OK);
    assert_event_names("use", copy, origin);
    ck_assert_int_eq(use_key(), QH_EAPPROVAL);
}
END_TEST

static enum qh_err empty_partition(const char *pin)
{
    Quadhsm__Request *message = fixture_message(3);

    message->op_case = QUADHSM__REQUEST__OP_PARTITION_INIT;
    message->partition_init = wire_zalloc(sizeof *message->partition_init);
    quadhsm__partition_init__init(message->partition_init);
    message->partition_init->pin = wire_bytes((struct bytes){(const uint8_t *)pin, strlen(pin)});
    return fixture_ask(message, ADMIN, HSM_ROLE_NONE, dispatch_handle);
}

START_TEST(a_partition_with_objects_is_not_emptied_by_its_officer_alone)
{
    ck_assert_int_eq(set_policy(2, 1u << QUADHSM__APPROVAL_KIND__APPROVAL_DELETE, false), QH_OK);
    fixture_init_role(HSM_ROLE_PO, "1234");
    ck_assert_int_eq(empty_partition("1234"), QH_OK); /* it has none */
    put_key();
    ck_assert_int_eq(empty_partition("4321"), QH_EPIN);
    ck_assert_int_eq(empty_partition("1234"), QH_EAPPROVAL);
    ck_assert_uint_eq(view_object_count(fixture.node.view, fixture_partition(3)->id), 1);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("node/control/approval");
    TCase *test = tcase_create("approvals");

    tcase_add_checked_fixture(test, setup, teardown);
    tcase_set_timeout(test, 60);
    tcase_add_test(test, no_policy_that_nobody_can_fulfil);
    tcase_add_test(test, a_policy_waits_for_all_nodes);
    tcase_add_test(test, the_policy_is_loosened_by_officers_alone);
    tcase_add_test(test, a_change_waits_for_its_officers_and_happens_once);
    tcase_add_test(test, an_approval_is_for_exactly_one_thing);
    tcase_add_test(test, a_signature_is_an_officers_own_and_ends_with_the_key);
    tcase_add_test(test, an_officer_who_goes_meanwhile_does_not_count);
    tcase_add_test(test, officers_refuse_and_the_security_officer_cancels);
    tcase_add_test(test, an_approval_expires);
    tcase_add_test(test, the_remaining_officers_replace_one_who_is_gone);
    tcase_add_loop_test(test, usage_are_taken_away_one_by_one, 0, 2);
    tcase_add_test(test, a_request_that_comes_again_takes_nothing_more);
    tcase_add_test(test, failed_use_of_a_key_does_not_spend_its_approval);
    tcase_add_test(test, the_size_of_an_export_spends_no_approval);
    tcase_add_test(test, the_size_of_a_use_spends_no_approval);
    tcase_add_test(test, an_earlier_copy_of_a_marked_key_works_with_approvals_of_its_own);
    tcase_add_test(test, a_partition_with_objects_is_not_emptied_by_its_officer_alone);
    suite_add_tcase(suite, test);
    return test_main(suite);
}
