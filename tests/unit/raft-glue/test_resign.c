/* Tests what real replicas conclude from their reports when heartbeats pass, but entries do not. */
#include "tests/lib/test.h"
#include "tests/unit/raft-glue/replicas.h"

#define VOTERS 3u

static int (*real_send)(struct raft_io *, struct raft_io_send *, const struct raft_message *,
                        raft_io_send_cb);
static const struct raft_io *mute_io; /* Its entries reach nobody. */
static uint64_t starved_id;           /* No entries reach it. */

static int send_without_entries(struct raft_io *io, struct raft_io_send *request,
                                const struct raft_message *message, raft_io_send_cb cb)
{
    struct raft_message copy = *message;

    if (copy.type == RAFT_IO_APPEND_ENTRIES && (io == mute_io || copy.server_id == starved_id)) {
        copy.append_entries.n_entries = 0;
    }
    return real_send(io, request, &copy, cb);
}

/* Returns true if all nodes agree that only @late_id stores no entries. */
static bool all_agree(uint64_t late_id)
{
    for (unsigned i = 0; i < VOTERS; i++) {
        for (unsigned k = 0; k < VOTERS; k++) {
            uint64_t id = members[k].id;
            bool counts = id != late_id;

            if (replica_stores(replicas[i], id) != counts ||
                replica_makes_progress(replicas[i], id) != counts ||
                replica_may_take_over(replicas[i], id) != counts) {
                return false;
            }
        }
    }
    return true;
}

/* Returns the index of the leader. */
static unsigned start_cluster(void)
{
    unsigned leader = 0;

    for (unsigned i = 0; i < VOTERS; i++) {
        ck_assert_int_eq(replica_bootstrap(dirs[i], members, VOTERS), QH_OK);
        start(i);
        real_send = replicas[i]->link.io.send;
        replicas[i]->link.io.send = send_without_entries;
    }
    put(ALPHA, 'a');
    UNTIL(all_agree(0) && replicas[leader] == find_leader(), leader = (leader + 1) % VOTERS);
    return leader;
}

static void starve_a_follower(void)
{
    unsigned leader = start_cluster();

    starved_id = members[(leader + 1) % VOTERS].id;
    put(leader, 'b');
    WAIT(all_agree(starved_id) && replica_hears(replicas[leader], starved_id));
    starved_id = 0;
    WAIT(all_agree(0));
}

START_TEST(a_voter_that_is_heard_but_gets_no_entries_counts_nowhere)
{
    run(starve_a_follower);
}
END_TEST

static void mute_the_leader(void)
{
    unsigned leader = start_cluster();

    mute_io = &replicas[leader]->link.io;
    put((leader + 1) % VOTERS, 'b');
    ck_assert_ptr_ne(find_leader(), replicas[leader]);
    WAIT(has_record(leader, 'b') && all_agree(0));
}

START_TEST(a_leader_whose_entries_reach_nobody_is_replaced)
{
    run(mute_the_leader);
}
END_TEST

static void stall_both_followers(void)
{
    unsigned leader = start_cluster();

    for (unsigned i = 0; i < VOTERS; i++) {
        replica_note_disk_wait(replicas[i], i != leader ? PEER_FAULT_LATE_MS : 0);
    }
    WAIT(!replica_makes_progress(replicas[leader], members[leader].id));
    ck_assert(replica_stores(replicas[leader], members[leader].id));
}

START_TEST(an_idle_leader_makes_no_progress_while_the_other_disks_hang)
{
    run(stall_both_followers);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("resign");
    TCase *tcase = tcase_create("resign");

    tcase_set_timeout(tcase, 2.0 * PATIENCE_MS / 1000);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_voter_that_is_heard_but_gets_no_entries_counts_nowhere);
    tcase_add_test(tcase, a_leader_whose_entries_reach_nobody_is_replaced);
    tcase_add_test(tcase, an_idle_leader_makes_no_progress_while_the_other_disks_hang);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
