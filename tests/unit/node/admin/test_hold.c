/* Tests the hold of the format: its requests, the marker, and the keys that it keeps out. The nodes
 * 1 and 2 read the next format version. tests/integration/hold.sh has real upgrades. */
#include "node/jobs/hold.h"

#include <stdio.h>

#include "base/os/folder.h"
#include "hsm/amendment.h"
#include "hsm/formats.h"
#include "hsm/object_private.h"
#include "node/jobs/formats.h"
#include "node/jobs/membership.h"
#include "tests/unit/fixture/admin_fixture.h"

#define NEXT_FORMAT (FORMAT_CURRENT + 1)
#define ACTION(name) QUADHSM__FORMAT_POLICY__ACTION__ACTION_##name
#define POST_QUANTUM (1u << QUADHSM__ABILITY__ABILITY_POST_QUANTUM)

static char data[64];
static struct node_config config;

static void put_node(unsigned id, unsigned format, unsigned abilities)
{
    struct replica_peer_status *peer = &fixture.status.peers[id - 1];
    struct record_key key = record_key_node(id);
    Qhrec__Node node;

    *peer = (struct replica_peer_status){.id = id, .voter = true, .format = format};
    (void)snprintf(peer->name, sizeof peer->name, "n%u", id);
    qhrec__node__init(&node);
    node.raft_id = node.peer_port = node.client_port = id;
    node.name = node.region = node.peer_host = node.client_host = peer->name;
    node.format = format;
    node.abilities = abilities;
    fixture_put(&key, &node.base);
}

static void put_nodes(unsigned format, unsigned abilities)
{
    put_node(1, format, abilities);
    put_node(2, format, abilities);
}

static void setup(void)
{
    fixture_setup();
    fixture_write_format(FORMAT_CURRENT);
    (void)snprintf(data, sizeof data, "/tmp/qh-hold.XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(data));
    config = *fixture.node.config;
    config.data = data;
    fixture.node.config = &config;
    fixture.status = (struct replica_status){
        .id = 1, .leader = 1, .leading = true, .ready = true, .peer_count = 2};
    put_nodes(NEXT_FORMAT, formats_job_abilities());
    (void)fixture_add_job(&membership_job);
    (void)fixture_add_job(&formats_job);
}

static void teardown(void)
{
    ck_assert(folder_remove_tree(data));
    fixture_teardown();
}

/* A copy of what the tests look at. */
static struct directory now(void)
{
    VIEW_SCOPED;

    return *view_directory(fixture.node.view);
}

static void run_job(void)
{
    for (unsigned i = 0; i < 6; i++) {
        job_run_now(job_find(&fixture.control, &formats_job));
        fixture_apply();
    }
}

static enum qh_err ask(Quadhsm__FormatPolicy__Action action, unsigned format)
{
    Quadhsm__Request *message = fixture_bare(QUADHSM__REQUEST__OP_FORMAT_POLICY);

    message->format_policy->action = action;
    message->format_policy->format = format;
    return fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle);
}

static void mark(void)
{
    ck_assert_int_eq(folder_replace(data, HOLD_MARKER_FILE, hsm_text("")), QH_OK);
}

START_TEST(a_hold_stops_the_move_and_outlasts_a_finalize)
{
    ck_assert_int_eq(ask(ACTION(HOLD), 0), QH_OK);
    run_job();
    ck_assert_uint_eq(now().format, FORMAT_CURRENT);
    ck_assert_uint_ne(now().hold.ready_unix_s, 0);
    ck_assert_int_eq(ask(ACTION(FINALIZE), NEXT_FORMAT), QH_OK);
    run_job();
    ck_assert_uint_eq(now().format, NEXT_FORMAT);
    ck_assert_uint_eq(now().hold.ready_unix_s, 0);
    put_nodes(NEXT_FORMAT + 1, formats_job_abilities());
    run_job();
    ck_assert_uint_eq(now().format, NEXT_FORMAT);
    ck_assert_int_eq(ask(ACTION(AUTO), 0), QH_OK);
    run_job();
    ck_assert_uint_eq(now().format, NEXT_FORMAT + 1);
}
END_TEST

START_TEST(a_node_that_goes_back_ends_the_time_since_which_a_format_is_ready)
{
    ck_assert_int_eq(ask(ACTION(HOLD), 0), QH_OK);
    run_job();
    put_node(2, FORMAT_CURRENT, 0);
    run_job();
    ck_assert_uint_eq(now().hold.ready_unix_s, 0);
}
END_TEST

START_TEST(a_finalize_needs_all_nodes_upgraded_and_the_right_version)
{
    ck_assert_int_eq(ask(ACTION(HOLD), 0), QH_OK);
    ck_assert_int_eq(ask(ACTION(FINALIZE), FORMAT_CURRENT), QH_EREFUSED);
    put_node(2, FORMAT_CURRENT, 0);
    ck_assert_int_eq(ask(ACTION(FINALIZE), NEXT_FORMAT), QH_EREFUSED);
    ck_assert_int_eq(ask(ACTION(FINALIZE), FORMAT_CURRENT), QH_EREFUSED);
    ck_assert_uint_eq(now().hold.released, 0);
}
END_TEST

START_TEST(a_finalize_right_after_an_upgrade_does_not_settle_for_the_old_version)
{
    fixture_write_format(FORMAT_CURRENT - 1);
    put_nodes(FORMAT_CURRENT - 1, 0);
    ck_assert_int_eq(ask(ACTION(FINALIZE), FORMAT_CURRENT - 1), QH_EREFUSED);
    ck_assert_ptr_nonnull(strstr(fixture.answer->detail, "not yet recorded"));
}
END_TEST

START_TEST(a_hold_takes_back_a_finalize_that_waits_for_a_node)
{
    ck_assert_int_eq(ask(ACTION(HOLD), 0), QH_OK);
    ck_assert_int_eq(ask(ACTION(FINALIZE), NEXT_FORMAT), QH_OK);
    fixture.status.peers[1].format = 0;
    run_job();
    ck_assert_int_eq(ask(ACTION(HOLD), 0), QH_OK);
    fixture.status.peers[1].format = NEXT_FORMAT;
    run_job();
    ck_assert_uint_eq(now().format, FORMAT_CURRENT);
}
END_TEST

START_TEST(a_leader_or_a_follower_with_a_marker_writes_the_hold)
{
    fixture.status.leading = fixture.status.ready = _i == 0;
    mark();
    run_job();
    ck_assert(now().hold.held);
    ck_assert_uint_eq(now().format, FORMAT_CURRENT);
    ck_assert(!folder_has(data, HOLD_MARKER_FILE));
}
END_TEST

START_TEST(the_marker_stays_while_the_node_applies_its_log)
{
    ck_assert_int_eq(ask(ACTION(HOLD), 0), QH_OK);
    fixture.status.last_index = fixture.status.applied_index + 1;
    mark();
    run_job();
    ck_assert(folder_has(data, HOLD_MARKER_FILE));
}
END_TEST

START_TEST(a_marker_does_not_undo_the_end_of_a_hold)
{
    ck_assert_int_eq(ask(ACTION(AUTO), 0), QH_OK);
    mark();
    run_job();
    ck_assert(!now().hold.held);
    ck_assert(!folder_has(data, HOLD_MARKER_FILE));
}
END_TEST

/* The record of this node claims an ability that no build has, as if an earlier build had it. */
START_TEST(the_hold_of_a_marker_has_the_abilities_of_the_earlier_build)
{
    put_nodes(NEXT_FORMAT, 1u << 30);
    mark();
    run_job();
    ck_assert_uint_eq(now().hold.abilities, 1u << 30);
}
END_TEST

/* OpenSSL 3.0 cannot make the key, so it has only the attributes that the node looks at. */
static enum qh_err restore_post_quantum_key(uint8_t fill)
{
    static const CK_ULONG class = CKO_PUBLIC_KEY, type = CKK_ML_DSA;
    const struct attribute list[] = {{CKA_CLASS, {(const uint8_t *)&class, sizeof class}},
                                     {CKA_TOKEN, {(const uint8_t *)"\1", 1}},
                                     {CKA_PRIVATE, {(const uint8_t *)"\0", 1}},
                                     {CKA_KEY_TYPE, {(const uint8_t *)&type, sizeof type}}};
    const struct directory_partition *partition = fixture_partition(3);
    Quadhsm__Request *message = fixture_bare(QUADHSM__REQUEST__OP_RECORD_RESTORE);
    Quadhsm__BackupRecord *record = wire_message_new(&quadhsm__backup_record__descriptor);
    const uint8_t id[OBJECT_ID_SIZE] = {fill};
    struct record_key key = record_key_object(partition->id, id);
    SCOPED(buffer_free) struct buffer value = {0};
    HSM_OBJECT_SCOPED struct object *made = NULL;
    HSM_OBJECT_SCOPED struct object *object = NULL;
    struct amendment amendment = {.count = 0};

    ck_assert_int_eq(object_from_list((struct attributes){list, 4}, &made), QH_OK);
    amendment.object = made;
    amendment_put_id(&amendment, id);
    ck_assert_int_eq(amendment_apply(&amendment, made, &object), QH_OK);
    ck_assert_int_eq(object_seal(partition->seal_key, keyring_cluster(fixture.keyring),
                                 partition->id, id, 0, object, OBJECT_WIDE, &value),
                     QH_OK);
    record->key = wire_bytes(record_key_bytes(&key));
    record->value = wire_bytes(buffer_bytes(value));
    message->record_restore->records = wire_zalloc(sizeof(Quadhsm__BackupRecord *));
    message->record_restore->records[message->record_restore->n_records++] = record;
    return fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle);
}

START_TEST(a_kind_of_key_that_came_with_the_upgrade_waits_for_the_finalize)
{
    put_nodes(FORMAT_CURRENT, 0);
    ck_assert_int_eq(ask(ACTION(HOLD), 0), QH_OK);
    put_nodes(FORMAT_CURRENT, POST_QUANTUM);
    ck_assert_int_eq(ask(ACTION(HOLD), 0), QH_OK);
    ck_assert_int_eq(restore_post_quantum_key(1), QH_EUNSUPPORTED);
    ck_assert_ptr_nonnull(strstr(fixture.answer->detail, "cluster format --finalize"));
    ck_assert_int_eq(ask(ACTION(FINALIZE), FORMAT_CURRENT), QH_OK);
    ck_assert_int_eq(restore_post_quantum_key(1), QH_OK);
}
END_TEST

START_TEST(a_kind_of_key_that_the_earlier_build_had_does_not_wait)
{
    put_nodes(FORMAT_CURRENT, POST_QUANTUM);
    ck_assert_int_eq(ask(ACTION(HOLD), 0), QH_OK);
    ck_assert_int_eq(restore_post_quantum_key(1), QH_OK);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("hold");
    TCase *tcase = tcase_create("hold");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_hold_stops_the_move_and_outlasts_a_finalize);
    tcase_add_test(tcase, a_node_that_goes_back_ends_the_time_since_which_a_format_is_ready);
    tcase_add_test(tcase, a_finalize_needs_all_nodes_upgraded_and_the_right_version);
    tcase_add_test(tcase, a_finalize_right_after_an_upgrade_does_not_settle_for_the_old_version);
    tcase_add_test(tcase, a_hold_takes_back_a_finalize_that_waits_for_a_node);
    tcase_add_loop_test(tcase, a_leader_or_a_follower_with_a_marker_writes_the_hold, 0, 2);
    tcase_add_test(tcase, the_marker_stays_while_the_node_applies_its_log);
    tcase_add_test(tcase, a_marker_does_not_undo_the_end_of_a_hold);
    tcase_add_test(tcase, the_hold_of_a_marker_has_the_abilities_of_the_earlier_build);
    tcase_add_test(tcase, a_kind_of_key_that_came_with_the_upgrade_waits_for_the_finalize);
    tcase_add_test(tcase, a_kind_of_key_that_the_earlier_build_had_does_not_wait);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
