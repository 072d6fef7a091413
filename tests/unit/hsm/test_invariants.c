/* Tests which changes leave the owner a way to unlock, administer and restore the cluster. */
#include "hsm/invariants.h"

#include "crypto/pki/pki.h"
#include "crypto/recovery/recovery.h"
#include "proto/quadhsm.pb-c.h"
#include "tests/unit/fixture/hsm_fixture.h"

#define WRITES_MAX 4u
#define ALLOWED BREACHES

static struct keyring *keyring;
static struct store *store;

/* ---- changes ---- */

struct change {
    unsigned count;
    struct record_key keys[WRITES_MAX];
    struct buffer values[WRITES_MAX];
    struct txn_write writes[WRITES_MAX];
    struct invariants_compares compares;
};

/* A NULL @message deletes the record. */
static void write_record(struct change *change, struct record_key key,
                         const ProtobufCMessage *message)
{
    struct txn_write *write = &change->writes[change->count];

    ck_assert_uint_lt(change->count, WRITES_MAX);
    change->keys[change->count] = key;
    *write = (struct txn_write){.kind = message != NULL ? TXN_PUT : TXN_DELETE,
                                .key = record_key_bytes(&change->keys[change->count])};
    if (message != NULL) {
        struct buffer *value = &change->values[change->count];

        ck_assert_int_eq(record_seal(keyring, &key, (struct bytes){NULL, 0}, message, value),
                         QH_OK);
        write->value = buffer_bytes(*value);
    }
    change->count++;
}

static void change_close(struct change *change)
{
    for (unsigned i = 0; i < change->count; i++) {
        buffer_free(&change->values[i]);
    }
    *change = (struct change){.count = 0};
}

/* Returns false if a compare fails. */
static bool apply(struct change *change)
{
    static const uint8_t id[ONCE_ID_SIZE] = {1};
    struct txn_builder builder;
    struct buffer encoded;
    bool applied;

    txn_build_plain(&builder, id, 0);
    for (unsigned i = 0; i < change->compares.count; i++) {
        txn_build_compare(&builder, change->compares.list[i].kind,
                          record_key_bytes(&change->compares.list[i].key),
                          change->compares.list[i].argument);
    }
    for (unsigned i = 0; i < change->count; i++) {
        if (change->writes[i].kind == TXN_PUT) {
            txn_build_put(&builder, change->writes[i].key, change->writes[i].value, 0);
        } else {
            txn_build_delete(&builder, change->writes[i].key);
        }
    }
    ck_assert_int_eq(txn_build_end(&builder, &encoded), QH_OK);
    applied = store_apply(store, buffer_bytes(encoded)).status == STORE_APPLIED;
    buffer_free(&encoded);
    change_close(change);
    return applied;
}

static enum invariants_breach judge(struct change *change)
{
    enum invariants_breach breach = ALLOWED;
    enum qh_err err =
        invariants_judge(keyring, store, change->writes, change->count, &change->compares, &breach);

    ck_assert_int_eq(err, breach == ALLOWED ? QH_OK : QH_EREFUSED);
    return breach;
}

/* Make the change if it is allowed, as a node does. */
static enum invariants_breach attempt(struct change *change)
{
    enum invariants_breach breach = judge(change);

    if (breach == ALLOWED) {
        ck_assert(apply(change));
    }
    change_close(change);
    return breach;
}

static unsigned breaches(void)
{
    unsigned found = ~0u;

    ck_assert_int_eq(invariants_check(keyring, store, &found), QH_OK);
    return found;
}

/* ---- records ---- */

struct settings {
    bool password, members;
    unsigned needed;
    ProtobufCBinaryData recovery;
};

static void put_settings(struct change *change, struct settings wanted)
{
    Qhrec__Settings settings;
    Qhrec__RoleAuth so;

    qhrec__settings__init(&settings);
    qhrec__role_auth__init(&so);
    so.role = HSM_ROLE_SO;
    so.verifier = wire_borrow(wanted.password ? "verifier" : "");
    settings.so = &so;
    settings.unlock_by_member = wanted.members;
    settings.approvals_needed = wanted.needed;
    settings.backup_key = wanted.recovery;
    write_record(change, record_key_settings(), &settings.base);
}

static void put_authority(struct change *change)
{
    Qhrec__Authority authority = QHREC__AUTHORITY__INIT;
    struct buffer certificate;
    struct secret *key;

    ck_assert_int_eq(pki_authority_new("test", NOW_MS / 1000, &certificate, &key), QH_OK);
    authority.certificate = (ProtobufCBinaryData){certificate.size, certificate.base};
    authority.key = (ProtobufCBinaryData){secret_size(key), secret_bytes(key)};
    write_record(change, record_key_authority(), &authority.base);
    buffer_free(&certificate);
    secret_free(key);
}

static void put_shares(struct change *change)
{
    Quadhsm__UnlockShares shares = QUADHSM__UNLOCK_SHARES__INIT;

    shares.needed = 2;
    write_record(change, record_key_unlock(), &shares.base);
}

static void put_node(struct change *change, uint64_t raft_id, bool witness)
{
    Qhrec__Node node;

    qhrec__node__init(&node);
    node.raft_id = raft_id;
    node.witness = witness;
    write_record(change, record_key_node(raft_id), &node.base);
}

static void put_member(struct change *change, uint64_t raft_id)
{
    Quadhsm__UnlockMember member = QUADHSM__UNLOCK_MEMBER__INIT;

    write_record(change, record_key_member(raft_id), &member.base);
}

static struct record_key user_key(uint8_t number)
{
    uint8_t id[USER_ID_SIZE] = {number};

    return record_key_user(id);
}

/* With @key 0 the user has a password instead. */
static void put_user(struct change *change, uint8_t number, enum hsm_role role, uint8_t key)
{
    Qhrec__RoleAuth auth;
    Qhrec__User user;

    qhrec__role_auth__init(&auth);
    qhrec__user__init(&user);
    auth.role = role;
    auth.verifier = wire_borrow(key == 0 ? "verifier" : "");
    user.auth = &auth;
    user.public_key = (ProtobufCBinaryData){key != 0, &key};
    write_record(change, user_key(number), &user.base);
}

static struct record_key client_key(uint8_t number)
{
    uint8_t id[CLIENT_ID_SIZE] = {number};

    return record_key_client(id);
}

static void put_client(struct change *change, uint8_t number, bool admin)
{
    Qhrec__Client client;

    qhrec__client__init(&client);
    client.admin = admin;
    write_record(change, client_key(number), &client.base);
}

static struct change one, two;

/* A cluster as `quadhsm node init` leaves it. */
static void setup(void)
{
    keyring = hsm_keyring(1);
    store = hsm_store();
    put_settings(&one, (struct settings){.password = true});
    put_authority(&one);
    put_node(&one, 1, false);
    put_client(&one, 1, true);
    ck_assert_int_eq(attempt(&one), ALLOWED);
}

static void teardown(void)
{
    keyring_free(keyring);
    store_free(store);
}

static enum invariants_breach remove_record(struct record_key key)
{
    write_record(&one, key, NULL);
    return attempt(&one);
}

static enum invariants_breach change_settings(struct settings settings)
{
    put_settings(&one, settings);
    return attempt(&one);
}

static enum invariants_breach set_user(uint8_t number, enum hsm_role role, uint8_t key)
{
    put_user(&one, number, role, key);
    return attempt(&one);
}

/* ---- unlock ---- */

START_TEST(a_new_cluster_without_recovery_secret_breaks_nothing)
{
    ck_assert_uint_eq(breaches(), 0);
}
END_TEST

START_TEST(shares_stay_while_a_node_needs_them)
{
    put_shares(&one);
    put_node(&one, 2, false);
    put_member(&one, 2);
    ck_assert_int_eq(attempt(&one), ALLOWED);
    ck_assert_int_eq(remove_record(record_key_unlock()), BREACH_A_NODE_NEEDS_SHARES);
    put_member(&one, 1);
    ck_assert_int_eq(attempt(&one), ALLOWED);
    ck_assert_int_eq(remove_record(record_key_unlock()), BREACH_ALL_NODES_NEED_SHARES);

    /* The record of a removed node stays, and does not count. */
    ck_assert_int_eq(remove_record(record_key_node(2)), ALLOWED);
    ck_assert_int_eq(remove_record(record_key_member(1)), ALLOWED);
    ck_assert_int_eq(remove_record(record_key_unlock()), ALLOWED);
}
END_TEST

START_TEST(nothing_comes_to_need_shares_that_do_not_exist)
{
    put_node(&one, 2, false);
    put_member(&one, 2);
    ck_assert_int_eq(attempt(&one), BREACH_A_NODE_NEEDS_SHARES);
    ck_assert_int_eq(change_settings((struct settings){.password = true, .members = true}),
                     BREACH_MEMBERS_NEED_SHARES);
}
END_TEST

START_TEST(the_last_data_node_stays)
{
    put_node(&one, 2, true);
    ck_assert_int_eq(attempt(&one), ALLOWED);
    ck_assert_int_eq(remove_record(record_key_node(1)), BREACH_NO_DATA_NODE);
    ck_assert_int_eq(remove_record(record_key_node(2)), ALLOWED);
}
END_TEST

START_TEST(an_old_breach_is_reported_and_may_be_mended_but_not_worsened)
{
    put_node(&one, 2, false);
    put_member(&one, 2);
    ck_assert(apply(&one));
    ck_assert_uint_eq(breaches(), 1u << BREACH_A_NODE_NEEDS_SHARES);
    ck_assert_int_eq(change_settings((struct settings){.password = true}), ALLOWED);
    ck_assert_int_eq(remove_record(record_key_node(1)), BREACH_ALL_NODES_NEED_SHARES);
    put_shares(&one);
    ck_assert_int_eq(attempt(&one), ALLOWED);
    ck_assert_uint_eq(breaches(), 0);
}
END_TEST

/* ---- administer ---- */

START_TEST(the_last_officer_stays_whatever_the_credential)
{
    ck_assert_int_eq(set_user(1, HSM_ROLE_AUDITOR, 0), ALLOWED);
    ck_assert_int_eq(change_settings((struct settings){.password = false}), BREACH_NO_OFFICER);
    ck_assert_int_eq(set_user(2, HSM_ROLE_SO, (uint8_t)_i), ALLOWED);
    ck_assert_int_eq(change_settings((struct settings){.password = false}), ALLOWED);
    ck_assert_uint_eq(breaches(), 0);
    ck_assert_int_eq(remove_record(user_key(2)), BREACH_NO_OFFICER);
}
END_TEST

START_TEST(enough_officers_with_different_keys_stay)
{
    const struct settings all = {.password = true, .needed = APPROVAL_OFFICERS_MAX};

    for (uint8_t i = 1; i < APPROVAL_OFFICERS_MAX; i++) {
        ck_assert_int_eq(set_user(i, HSM_ROLE_SO, i), ALLOWED);
    }
    ck_assert_int_eq(set_user(20, HSM_ROLE_SO, 0), ALLOWED);
    ck_assert_int_eq(set_user(21, HSM_ROLE_SO, 1), ALLOWED);
    ck_assert_int_eq(change_settings(all), BREACH_TOO_FEW_APPROVERS);
    ck_assert_int_eq(set_user(21, HSM_ROLE_SO, 21), ALLOWED);
    ck_assert_int_eq(change_settings(all), ALLOWED);
    ck_assert_int_eq(set_user(21, HSM_ROLE_SO, 2), BREACH_TOO_FEW_APPROVERS);
    ck_assert_int_eq(remove_record(user_key(21)), BREACH_TOO_FEW_APPROVERS);
    ck_assert_int_eq(remove_record(user_key(20)), ALLOWED);
}
END_TEST

START_TEST(the_last_administrator_stays)
{
    put_client(&one, 2, false);
    ck_assert_int_eq(attempt(&one), ALLOWED);
    ck_assert_int_eq(remove_record(client_key(1)), BREACH_NO_ADMINISTRATOR);
    put_client(&one, 1, false);
    ck_assert_int_eq(attempt(&one), BREACH_NO_ADMINISTRATOR);
    put_client(&one, 3, true);
    ck_assert_int_eq(remove_record(client_key(1)), ALLOWED);
}
END_TEST

/* ---- quorum ---- */

/* A removal leaves a record, under a raft id that is never used again. */
static void drop_node(struct change *change, uint64_t raft_id)
{
    static uint64_t removals;
    Qhrec__RemovedNode removed;

    qhrec__removed_node__init(&removed);
    write_record(change, record_key_node(raft_id), NULL);
    write_record(change, record_key_removed(++removals), &removed.base);
}

static enum invariants_breach join(uint64_t raft_id, bool witness)
{
    put_node(&one, raft_id, witness);
    return attempt(&one);
}

START_TEST(witnesses_are_at_most_as_many_as_data_nodes)
{
    ck_assert_int_eq(join(2, true), ALLOWED);
    ck_assert_int_eq(join(3, true), BREACH_WITNESS_MAJORITY);
    ck_assert_int_eq(join(4, false), ALLOWED);
    ck_assert_int_eq(join(3, true), ALLOWED);
    ck_assert_int_eq(remove_record(record_key_node(4)), BREACH_WITNESS_MAJORITY);
    ck_assert_int_eq(remove_record(record_key_node(3)), ALLOWED);
    ck_assert_int_eq(remove_record(record_key_node(4)), ALLOWED);
}
END_TEST

START_TEST(a_majority_of_witnesses_may_shrink_but_not_grow)
{
    for (uint64_t raft_id = 2; raft_id <= 4; raft_id++) {
        put_node(&one, raft_id, true);
    }
    ck_assert(apply(&one));
    ck_assert_uint_eq(breaches(), 1u << BREACH_WITNESS_MAJORITY);
    ck_assert_int_eq(join(2, true), ALLOWED); /* its record is written again */
    ck_assert_int_eq(join(5, true), BREACH_WITNESS_MAJORITY);
    ck_assert_int_eq(join(5, false), ALLOWED);
    ck_assert_int_eq(remove_record(record_key_node(5)), BREACH_WITNESS_MAJORITY);
    ck_assert_int_eq(remove_record(record_key_node(4)), ALLOWED);
    ck_assert_uint_eq(breaches(), 0);
}
END_TEST

/* The bits of _i choose the two changes: a witness joins, or a data node is removed. */
START_TEST(two_changes_do_not_use_the_same_reserve_of_data_nodes)
{
    ck_assert_int_eq(join(2, false), ALLOWED);
    ck_assert_int_eq(join(3, false), ALLOWED);
    ck_assert_int_eq(join(4, true), ALLOWED);
    ck_assert_int_eq(join(5, true), ALLOWED);
    for (unsigned i = 0; i < 2; i++) {
        struct change *change = i == 0 ? &one : &two;

        if ((_i & 1 << i) != 0) {
            put_node(change, 6 + i, true);
        } else {
            drop_node(change, 2 + i);
        }
        ck_assert_int_eq(judge(change), ALLOWED);
    }
    ck_assert(apply(&one));
    ck_assert(!apply(&two));
}
END_TEST

/* ---- restore ---- */

START_TEST(a_recovery_key_must_have_a_secret)
{
    uint8_t public[RECOVERY_PUBLIC_SIZE] = {0};
    const struct settings settings = {.password = true, .recovery = {sizeof public, public}};
    struct secret *secret;

    ck_assert_int_eq(change_settings(settings), BREACH_RECOVERY_KEY);
    ck_assert_int_eq(recovery_new(&secret), QH_OK);
    recovery_public(secret, public);
    secret_free(secret);
    ck_assert_int_eq(change_settings(settings), ALLOWED);
}
END_TEST

START_TEST(damaged_records_count_as_missing)
{
    struct record_key authority = record_key_authority(), settings = record_key_settings();

    hsm_put_value(store, &authority, hsm_text("damaged"));
    ck_assert_uint_eq(breaches(), 1u << BREACH_NO_AUTHORITY);
    hsm_put_value(store, &settings, hsm_text("damaged"));
    ck_assert_uint_eq(breaches(), 1u << BREACH_NO_AUTHORITY | 1u << BREACH_NO_SETTINGS |
                                      1u << BREACH_NO_OFFICER);
}
END_TEST

START_TEST(each_breach_says_what_to_do)
{
    const struct invariants_rule *rule = invariants_rule((enum invariants_breach)_i);

    ck_assert_str_ne(invariants_name(rule->invariant), "");
    ck_assert_str_ne(rule->refusal, "");
    ck_assert_str_ne(rule->state, "");
    ck_assert_ptr_nonnull(strstr(rule->remedy, "`quadhsm "));
}
END_TEST

/* ---- changes at the same time ---- */

START_TEST(changes_of_applications_need_no_compare)
{
    put_client(&one, 2, false);
    put_user(&one, 1, HSM_ROLE_CU, 0);
    ck_assert_int_eq(judge(&one), ALLOWED);
    ck_assert_uint_eq(one.compares.count, 0);
    change_close(&one);
}
END_TEST

static uint32_t seed;

static uint8_t draw(uint8_t count)
{
    seed = seed * 1664525u + 1013904223u;
    return (uint8_t)((seed >> 16) % count);
}

/* A handler compares each record that it writes. */
static bool is_unchanged(const struct change *change, const struct change *other)
{
    for (unsigned i = 0; i < change->count; i++) {
        for (unsigned j = 0; j < other->count; j++) {
            if (bytes_compare(change->writes[i].key, other->writes[j].key) == 0) {
                return false;
            }
        }
    }
    return true;
}

static void draw_change(struct change *change)
{
    uint8_t number = (uint8_t)(1 + draw(3));
    const struct record_key keys[] = {record_key_unlock(), record_key_node(number),
                                      user_key(number), client_key(number)};
    struct settings settings = {.password = draw(3) == 0};
    struct store_record record;
    uint8_t which;

    switch (draw(9)) {
    case 0:
        settings.members = draw(3) == 0;
        settings.needed = draw(3);
        put_settings(change, settings);
        break;
    case 1:
        put_shares(change);
        break;
    case 2: /* a node joins, and its number was never that of a member */
        write_record(change, record_key_member(number), NULL);
        put_node(change, number, !store_get(store, record_key_bytes(&keys[1]), &record) && draw(2));
        break;
    case 3:
        put_member(change, number);
        break;
    case 4:
        put_user(change, number, HSM_ROLE_SO, draw(4));
        break;
    case 5:
        put_client(change, number, draw(3) > 0);
        break;
    default:
        which = draw(4);
        if (which == 1) {
            drop_node(change, number);
        } else {
            write_record(change, keys[which], NULL);
        }
    }
}

/* Two nodes judge a change each on the same records, and the log has both. */
START_TEST(no_two_allowed_changes_together_break_an_invariant)
{
    unsigned stopped = 0;

    seed = (uint32_t)_i;
    for (unsigned round = 0; round < 400; round++) {
        bool first, second;

        draw_change(&one);
        draw_change(&two);
        first = judge(&one) == ALLOWED;
        second = judge(&two) == ALLOWED && is_unchanged(&two, &one);
        ck_assert(!first || apply(&one));
        stopped += second && !apply(&two);
        change_close(&one);
        change_close(&two);
        ck_assert_msg(breaches() == 0, "seed %d, round %u: breaches %#x", _i, round, breaches());
    }
    ck_assert_uint_gt(stopped, 0);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("invariants");
    TCase *cases = tcase_create("invariants");

    tcase_add_checked_fixture(cases, setup, teardown);
    tcase_set_timeout(cases, 30);
    tcase_add_test(cases, a_new_cluster_without_recovery_secret_breaks_nothing);
    tcase_add_test(cases, shares_stay_while_a_node_needs_them);
    tcase_add_test(cases, nothing_comes_to_need_shares_that_do_not_exist);
    tcase_add_test(cases, the_last_data_node_stays);
    tcase_add_test(cases, an_old_breach_is_reported_and_may_be_mended_but_not_worsened);
    tcase_add_loop_test(cases, the_last_officer_stays_whatever_the_credential, 0, 2);
    tcase_add_test(cases, enough_officers_with_different_keys_stay);
    tcase_add_test(cases, the_last_administrator_stays);
    tcase_add_test(cases, witnesses_are_at_most_as_many_as_data_nodes);
    tcase_add_test(cases, a_majority_of_witnesses_may_shrink_but_not_grow);
    tcase_add_loop_test(cases, two_changes_do_not_use_the_same_reserve_of_data_nodes, 0, 4);
    tcase_add_test(cases, a_recovery_key_must_have_a_secret);
    tcase_add_test(cases, damaged_records_count_as_missing);
    tcase_add_loop_test(cases, each_breach_says_what_to_do, 0, BREACHES);
    tcase_add_test(cases, changes_of_applications_need_no_compare);
    tcase_add_loop_test(cases, no_two_allowed_changes_together_break_an_invariant, 1, 4);
    suite_add_tcase(suite, cases);
    return test_main(suite);
}
