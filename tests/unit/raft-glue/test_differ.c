/* Tests which of three voters steps back when their records differ. */
#include "tests/lib/test.h"
#include "tests/unit/raft-glue/replicas.h"

#define VOTERS 3u

/* Change the sum of the node's records, as a difference in one of them does. */
static void spoil(struct replica *replica)
{
    replica->store_digest.sum.words[0] ^= 1;
}

static bool only_marked(const struct replica *replica)
{
    for (unsigned i = 0; i < VOTERS; i++) {
        bool is = replicas[i] == replica;

        if (replicas[i]->difference.marked != is || replica_lag(replicas[i]).outlier != is ||
            replicas[i]->difference.due_index != 0) {
            return false;
        }
    }
    return true;
}

static struct replica *compare(void)
{
    struct replica *leader;

    WAIT((leader = find_leader()) != NULL && guard_may_append(&leader->guard));
    propose_digest(leader->propose);
    return leader;
}

static void start_voters(void)
{
    for (unsigned i = 0; i < VOTERS; i++) {
        ck_assert_int_eq(replica_bootstrap(dirs[i], members, VOTERS), QH_OK);
        start(i);
    }
    put(ALPHA, 'a');
    WAIT(only_marked(NULL));
}

static void mark_gamma(void)
{
    struct replica *gamma, *leader;
    raft_term term;

    start_voters();
    gamma = replicas[GAMMA];
    spoil(gamma);
    (void)compare();
    WAIT(only_marked(gamma) && replica_lag(gamma).led);
    WAIT(!replica_hears_unlocked(replicas[ALPHA], members[GAMMA].id));
    term = gamma->raft.current_term;
    UNTIL(gamma->raft.state == RAFT_LEADER,
          (void)((leader = find_leader()) != NULL &&
                 failover_hand_over(&leader->failover, members[GAMMA].id)));
    ck_assert(!replica_lag(gamma).led);
    put(ALPHA, 'b');
    WAIT(has_record(BETA, 'b') && has_record(GAMMA, 'b'));
    ck_assert(gamma->raft.current_term > term + 1 && only_marked(gamma));
}

/* The sum is counted again, so the records now agree. No election brings the digest. */
static void restart_marked(void)
{
    locked[GAMMA] = true;
    for (unsigned i = 0; i < VOTERS; i++) {
        start(i);
    }
    put(ALPHA, 'c');
    put(BETA, 'd');
    WAIT(has_record(GAMMA, 'd') && only_marked(replicas[GAMMA]));
    unlock(GAMMA);
    WAIT(only_marked(NULL));
}

START_TEST(a_marked_node_appends_nothing_until_a_digest_agrees)
{
    run(mark_gamma);
    run(restart_marked);
}
END_TEST

static void spoil_the_leader(void)
{
    struct replica *leader;

    start_voters();
    WAIT((leader = find_leader()) != NULL);
    spoil(leader);
    (void)compare();
    WAIT(only_marked(leader));
    put(ALPHA, 'b');
    ck_assert(only_marked(leader));
}

START_TEST(two_voters_outvote_a_leader_whose_records_differ)
{
    run(spoil_the_leader);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("differ");
    TCase *tcase = tcase_create("differ");

    tcase_set_timeout(tcase, 2.0 * PATIENCE_MS / 1000);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_marked_node_appends_nothing_until_a_digest_agrees);
    tcase_add_test(tcase, two_voters_outvote_a_leader_whose_records_differ);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
