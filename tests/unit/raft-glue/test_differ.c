/* Tests which of three voters steps back when their records differ. */
#include "base/os/folder.h"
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
    WAIT(only_marked(gamma));
    ck_assert_int_eq(replica_propose(gamma, (struct bytes){0}, 1, NULL, NULL), QH_EBUSY);
    WAIT(!replica_hears_unlocked(replicas[ALPHA], members[GAMMA].id));
    term = gamma->raft.current_term;
    UNTIL(gamma->raft.state == RAFT_LEADER,
          (void)((leader = find_leader()) != NULL &&
                 failover_hand_over(&leader->failover, members[GAMMA].id)));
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
    /* Old marks outvote nobody. */
    WAIT(view(replicas[BETA], GAMMA).history_damaged);
    replicas[BETA]->difference.marked = true;
    replica_differ_tick(replicas[BETA], uv_now(&loop));
    ck_assert(replicas[BETA]->guard.outlier && replicas[BETA]->difference.most_ms == 0);
    replicas[BETA]->difference.marked = false;
    unlock(GAMMA);
    WAIT(only_marked(NULL));
}

START_TEST(a_marked_node_appends_nothing_until_a_digest_agrees)
{
    run(mark_gamma);
    run(restart_marked);
}
END_TEST

/* The follower is marked. Beta was down before that, so the follower's entries may be wrong for it.
 */
static void mark_without_beta(void)
{
    for (unsigned i = 0; i < VOTERS; i++) {
        ck_assert_int_eq(replica_bootstrap(dirs[i], members, VOTERS), QH_OK);
    }
    start(ALPHA);
    start(GAMMA);
    put(GAMMA, 'a');
    spoil(replicas[GAMMA]);
    UNTIL(replicas[ALPHA]->guard.outlier || replicas[GAMMA]->guard.outlier, (void)compare());
}

static void lead_while_marked(void)
{
    unsigned marked = folder_has(dirs[GAMMA], "differs") ? GAMMA : ALPHA;
    raft_term term;

    locked[marked] = true; /* Otherwise it would count its records again, and agree. */
    start(marked);
    start(BETA);
    WAIT(replicas[marked]->raft.state == RAFT_LEADER);
    term = replicas[marked]->raft.current_term;
    WAIT(replicas[marked]->raft.current_term > term || raft_last_index(&replicas[BETA]->raft) > 1);
    ck_assert_uint_eq(raft_last_index(&replicas[BETA]->raft), 1);
    start(marked == GAMMA ? ALPHA : GAMMA);
    put(BETA, 'b');
}

START_TEST(a_marked_leader_gives_no_node_its_old_entries)
{
    run(mark_without_beta);
    run(lead_while_marked);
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
    put(leader == replicas[ALPHA] ? BETA : ALPHA, 'b');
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
    tcase_add_test(tcase, a_marked_leader_gives_no_node_its_old_entries);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
