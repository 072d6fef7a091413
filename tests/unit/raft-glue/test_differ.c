/* Tests which of three voters steps back when their records differ. */
#include "base/os/folder.h"
#include "raft-glue/net/proof.h"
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
    for (unsigned i = 0; i < VOTERS; i++) {
        tell_pins(i);
    }
    gamma = replicas[GAMMA];
    spoil(gamma);
    (void)compare();
    WAIT(only_marked(gamma));
    ck_assert_int_eq(
        replica_propose(gamma, (struct bytes){0}, &(struct propose_terms){0}, NULL, NULL),
        QH_EBUSY);
    WAIT(!replica_hears_unlocked(replicas[ALPHA], members[GAMMA].id));
    term = gamma->raft.current_term;
    UNTIL(gamma->raft.state == RAFT_LEADER,
          (void)((leader = find_leader()) != NULL &&
                 replica_transfer(leader, members[GAMMA].id) == QH_OK));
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
    ck_assert(!view(replicas[BETA], GAMMA).refuses_leader);
    replicas[BETA]->difference.marked = true;
    replica_differ_tick(replicas[BETA], uv_now(&loop));
    ck_assert(replicas[BETA]->guard.outlier && replicas[BETA]->difference.most_ms == 0);
    replicas[BETA]->difference.marked = false;
    unlock(GAMMA);
    WAIT(only_marked(NULL));
}

START_TEST(a_marked_node_appends_nothing_until_a_digest_agrees)
{
    peer_format = PROOF_FORMAT;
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

static void mark_beta_too(void)
{
    for (unsigned i = 0; i < VOTERS; i++) {
        locked[i] = i == GAMMA;
        start(i);
    }
    put(BETA, 'c');
    WAIT(only_marked(replicas[GAMMA]) && !replica_differ_is_newly_marked(replicas[GAMMA]));
    if (replicas[BETA]->raft.state == RAFT_LEADER) {
        UNTIL(replicas[ALPHA]->raft.state == RAFT_LEADER,
              (void)!replica_transfer(replicas[BETA], members[ALPHA].id));
    }
    spoil(replicas[BETA]);
    UNTIL(replicas[BETA]->difference.marked, (void)compare());
}

/* A leader that hands over to such a node gets the leadership back at once. */
static void lead_locked_and_marked(void)
{
    struct replica *leader;
    uint64_t until_ms;

    locked[BETA] = locked[GAMMA] = true;
    start(BETA);
    start(GAMMA);
    WAIT(view(replicas[BETA], GAMMA).history_damaged &&
         view(replicas[GAMMA], BETA).history_damaged);
    WAIT(replicas[BETA]->raft.state == RAFT_LEADER || replicas[GAMMA]->raft.state == RAFT_LEADER);
    leader = replicas[replicas[BETA]->raft.state == RAFT_LEADER ? BETA : GAMMA];
    leader->lead.hand_over.node = 0;
    until_ms = uv_now(&loop) + 300;
    WAIT(leader->lead.hand_over.node != 0 || uv_now(&loop) > until_ms);
    ck_assert_uint_eq(leader->lead.hand_over.node, 0);
}

START_TEST(a_locked_marked_node_is_no_heir)
{
    peer_format = PROOF_FORMAT;
    run(mark_gamma);
    run(mark_beta_too);
    run(lead_locked_and_marked);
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
    tcase_add_test(tcase, a_locked_marked_node_is_no_heir);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
