/* Tests the restore of a backup in memory: what it refuses, what it leaves out, and its rank. */
#include "hsm/restored.h"

#include <stdio.h>

#include "hsm/audit_jump.h"
#include "hsm/formats.h"
#include "hsm/last_backup.h"
#include "tests/unit/fixture/backup_fixture.h"
#include "wire/frame.h"

static struct keyring *keyring;
static struct store *store;
static struct backup_file_head head;
static struct restored restored;
static const struct secret *signer;

static void setup(void)
{
    keyring = hsm_keyring(CMK_FILL);
    signer = keyring_audit_key(keyring);
    store = hsm_store();
    head = backup_head();
    restored = (struct restored){.cmk = NULL};
    hsm_put_settings(store, keyring);
    backup_put_authority(store, keyring, true);
}

static void teardown(void)
{
    restored_close(&restored);
    store_free(store);
    keyring_free(keyring);
}

/* Make a backup of the store, and restore it a day later. */
static enum qh_err restore(void)
{
    static const struct directory_node self = {.raft_id = 5, .name = "alpha"};
    struct secret *recovery;
    enum qh_err err;

    ck_assert_int_eq(recovery_new(&recovery), QH_OK);
    err = backup_read_bytes(&restored, backup_make(store, &head, signer, recovery), recovery);
    secret_free(recovery);
    return err == QH_OK ? restored_found(&restored, &self, (MADE_MS + DAY_MS) / 1000) : err;
}

START_TEST(a_restore_counts_what_it_leaves_out)
{
    static const uint8_t id[16] = {1};
    const struct record_key keys[] = {record_key_token(id), record_key_approval(id),
                                      record_key_user(id)};
    struct store_record record;

    for (unsigned i = 0; i < 3; i++) {
        hsm_put_value(store, &keys[i], hsm_text("no sealed value"));
    }
    ck_assert_int_eq(restore(), QH_OK);
    ck_assert_uint_eq(restored.left_out.join_tokens, 1);
    ck_assert_uint_eq(restored.left_out.approvals, 1);
    ck_assert_uint_eq(restored.left_out.damaged_records, 1);
    ck_assert(!store_get(restored.store, record_key_bytes(&keys[0]), &record));
    ck_assert(!store_get(restored.store, record_key_bytes(&keys[1]), &record));
    ck_assert_uint_eq(last_backup_unix_s(restored.keyring, restored.store), MADE_S);
}
END_TEST

START_TEST(a_backup_of_the_largest_cluster_is_restored)
{
    struct record_key nodes = record_prefix("n"), removed = record_prefix("x");

    for (unsigned i = 0; i < NODES_MAX; i++) {
        struct record_key key = record_key_node(100 + i);
        Qhrec__Node node;
        char name[16];

        (void)snprintf(name, sizeof name, "n%u", i);
        qhrec__node__init(&node);
        node.raft_id = node.peer_port = node.client_port = 100 + i;
        node.name = node.region = node.peer_host = node.client_host = name;
        node.replica = i > 0;
        hsm_put(store, keyring, &key, &node.base);
    }
    ck_assert_int_eq(restore(), QH_OK);
    ck_assert_uint_eq(store_count_prefix(restored.store, record_key_bytes(&nodes)), 1);
    ck_assert_uint_eq(store_count_prefix(restored.store, record_key_bytes(&removed)), NODES_MAX);
}
END_TEST

START_TEST(an_object_that_does_not_open_is_counted)
{
    uint8_t partition[PARTITION_ID_SIZE], id[OBJECT_ID_SIZE] = {1};
    struct record_key key;

    memset(partition, 3, sizeof partition);
    key = record_key_object(partition, id);
    hsm_put_partition(store, keyring, 3, "apps", 1);
    hsm_put_value(store, &key, hsm_text("no sealed value"));
    ck_assert_int_eq(restore(), QH_OK);
    ck_assert_uint_eq(restored.left_out.damaged_objects, 1);
}
END_TEST

START_TEST(an_authentic_file_that_cannot_be_restored_is_refused)
{
    struct record_key settings = record_key_settings();

    if (_i == 0) {
        hsm_put_value(store, &settings, hsm_text("no sealed value"));
    } else if (_i == 1) {
        backup_put_authority(store, keyring, false);
    } else {
        head.format++;
    }
    ck_assert_int_ne(restore(), QH_OK);
    ck_assert((restored.problem != NULL) == (_i < 2));
}
END_TEST

/* ---- the origin ---- */

START_TEST(a_backup_without_the_signature_of_its_cluster_is_refused)
{
    signer = _i == 0 ? NULL : keyring_history_key(keyring);
    ck_assert_int_eq(restore(), QH_ECORRUPT);
    ck_assert_ptr_nonnull(strstr(restored.problem, "sign"));
}
END_TEST

/* A forger who knows the public half of the recovery key makes a cluster of their own, and its
 * backup in the signed or the older form. */
START_TEST(only_the_owners_key_or_bound_secret_proves_the_origin)
{
    uint8_t maker[AUDIT_PUBLIC_SIZE], other[AUDIT_PUBLIC_SIZE] = {1};
    struct secret *of_maker, *of_other, *unbound;

    if (_i == 1) {
        head.format = formats_version(FEATURE_SIGNED_BACKUPS) - 1;
        signer = NULL;
    }
    ck_assert_int_eq(restore(), QH_OK);
    ck_assert_int_eq(audit_public(keyring_audit_key(keyring), maker), QH_OK);
    ck_assert_int_eq(recovery_new_bound(maker, &of_maker), QH_OK);
    ck_assert_int_eq(recovery_new_bound(other, &of_other), QH_OK);
    ck_assert_int_eq(secret_new(RECOVERY_SECRET_SIZE, &unbound), QH_OK);
    memset(secret_bytes(unbound), 9, RECOVERY_SECRET_SIZE);

    ck_assert_int_eq(restored_judge(&restored, NULL, of_other), QH_ESIGNATURE);
    ck_assert_int_eq(restored_judge(&restored, other, of_maker), QH_ESIGNATURE);
    ck_assert_int_eq(restored_judge(&restored, NULL, unbound), QH_OK);
    ck_assert_int_eq(restored.origin, BACKUP_ORIGIN_UNPROVED);
    ck_assert_int_eq(restored_judge(&restored, NULL, of_maker), QH_OK);
    ck_assert_int_eq(restored.origin, BACKUP_ORIGIN_BY_SECRET);
    ck_assert_int_eq(restored_judge(&restored, maker, of_other), QH_OK);
    ck_assert_int_eq(restored.origin, BACKUP_ORIGIN_BY_KEY);
    secret_free(of_maker);
    secret_free(of_other);
    secret_free(unbound);
}
END_TEST

/* ---- the rank ---- */

static void outranks(struct restored_rank higher, struct restored_rank lower)
{
    ck_assert_uint_eq(higher.generation % RESTORED_GENERATIONS, 0);
    ck_assert_uint_gt(higher.generation, lower.generation);
    ck_assert_uint_gt(higher.revision, lower.revision);
    ck_assert_uint_lt(higher.generation, UINT64_C(1) << 53);
}

START_TEST(a_later_restore_outranks_an_earlier_one_of_any_backup)
{
    struct restored_rank first = restored_rank(&head, MADE_MS + DAY_MS);
    struct restored_rank reached = {first.generation + 999, first.revision + 1000000000};

    outranks(restored_rank(&head, MADE_MS + DAY_MS + 1), first);
    head.made_unix_s -= 1000000;
    head.revision = 50;
    outranks(restored_rank(&head, MADE_MS + 2 * DAY_MS), reached);
}
END_TEST

START_TEST(a_restore_outranks_its_backup_whatever_the_clocks_said)
{
    struct restored_rank ahead = restored_rank(&head, MADE_MS + 10000 * DAY_MS);
    struct restored_rank reached = {head.generation + 999, head.revision + 999999000};

    outranks(restored_rank(&head, 0), reached);
    head.generation = ahead.generation;
    head.revision = ahead.revision;
    outranks(restored_rank(&head, 0), ahead);
    outranks(restored_rank(&head, MADE_MS + DAY_MS), ahead);
    outranks(restored_rank(&head, MADE_MS + DAY_MS + 1), restored_rank(&head, MADE_MS + DAY_MS));
}
END_TEST

/* ---- the numbers of events ---- */

#define FIRST(unix_ms) ((unix_ms)*AUDIT_JUMP_EVENTS_PER_MS + 1)

START_TEST(a_restore_adds_its_event_and_makes_the_numbers_jump)
{
    static const uint8_t first[8];
    struct record_key key = record_key_audit(), events = record_prefix("e"), waiting;
    ProtobufCMessage *end, *event;

    ck_assert_int_eq(restore(), QH_OK);
    waiting = record_key_event(restored.rank.revision, first);
    ck_assert_int_eq(record_load(restored.keyring, restored.store, &waiting,
                                 &quadhsm__audit_event__descriptor, &event, NULL),
                     QH_OK);
    ck_assert_ptr_nonnull(strstr(((Quadhsm__AuditEvent *)event)->details,
                                 " origin=unproved made=2027-01-15T08:00:00Z revision=100 "));
    wire_message_free(event);
    ck_assert_uint_eq(store_count_prefix(restored.store, record_key_bytes(&events)), 1);
    ck_assert_int_eq(record_load(restored.keyring, restored.store, &key,
                                 &quadhsm__audit_head__descriptor, &end, NULL),
                     QH_OK);
    ck_assert_uint_eq(((Quadhsm__AuditHead *)end)->jump_to, FIRST(MADE_MS + DAY_MS));
    wire_message_free(end);
}
END_TEST

START_TEST(a_right_clock_chooses_the_number)
{
    ck_assert_uint_eq(audit_jump_choose(57, MADE_MS, MADE_MS), FIRST(MADE_MS));
    ck_assert_uint_eq(audit_jump_choose(FIRST(MADE_MS) + 5, MADE_MS, MADE_MS + 1),
                      FIRST(MADE_MS + 1));
}
END_TEST

/* The last event, a time that has passed, and the clock. */
static const uint64_t wrong_clocks[][3] = {
    {57, 0, 0},
    {57, MADE_MS, MADE_MS - 1},
    {FIRST(MADE_MS), 0, MADE_MS},
    {57, MADE_MS, UINT64_MAX},
    {57, UINT64_MAX, 0},
};

START_TEST(two_restores_with_the_same_wrong_clock_get_different_numbers)
{
    const uint64_t *row = wrong_clocks[_i];
    uint64_t first = audit_jump_choose(row[0], row[1], row[2]);

    ck_assert_uint_gt(first, row[0] + UINT64_C(1000000000000));
    ck_assert_uint_lt(first, AUDIT_JUMP_END);
    ck_assert_uint_ne(audit_jump_choose(row[0], row[1], row[2]), first);
}
END_TEST

START_TEST(numbers_stay_exact_in_json_after_many_jumps_without_a_clock)
{
    uint64_t last = 57;

    for (unsigned i = 0; i < 5000; i++) {
        uint64_t next = audit_jump_choose(last, 0, 0);

        ck_assert_uint_gt(next, last);
        last = next;
    }
    ck_assert_uint_lt(last, AUDIT_JUMP_END);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("restored");
    TCase *tcase = tcase_create("restored");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_restore_counts_what_it_leaves_out);
    tcase_add_test(tcase, a_backup_of_the_largest_cluster_is_restored);
    tcase_add_test(tcase, an_object_that_does_not_open_is_counted);
    tcase_add_loop_test(tcase, an_authentic_file_that_cannot_be_restored_is_refused, 0, 3);
    tcase_add_test(tcase, a_later_restore_outranks_an_earlier_one_of_any_backup);
    tcase_add_test(tcase, a_restore_outranks_its_backup_whatever_the_clocks_said);
    tcase_add_test(tcase, a_restore_adds_its_event_and_makes_the_numbers_jump);
    tcase_add_test(tcase, a_right_clock_chooses_the_number);
    tcase_add_loop_test(tcase, two_restores_with_the_same_wrong_clock_get_different_numbers, 0,
                        sizeof wrong_clocks / sizeof wrong_clocks[0]);
    tcase_add_test(tcase, numbers_stay_exact_in_json_after_many_jumps_without_a_clock);
    tcase_add_loop_test(tcase, a_backup_without_the_signature_of_its_cluster_is_refused, 0, 2);
    tcase_add_loop_test(tcase, only_the_owners_key_or_bound_secret_proves_the_origin, 0, 2);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
