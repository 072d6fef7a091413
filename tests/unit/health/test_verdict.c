/* Tests the verdict on model clusters: a table of faults as each node sees them, and properties
 * that hold for clusters drawn from a seed. */
#include "health/verdict.h"

#include <stdio.h>
#include <string.h>

#include "base/family.h"
#include "health/digest.h"
#include "tests/lib/test.h"
#include "tests/unit/health/model.h"

#define SEEDS 6000u /* The second half has replicas. */
#define DRAWN_NODES_MAX 7u

/* ---- the table ---- */

/* Small letters are for nodes that are slow, late, congested, or find the leader stuck. */
static void add_delay(char kind, unsigned index)
{
    struct facts_node *node = &world.nodes[index];

    switch (kind) {
    case 'd':
        node->condition.disk_wait_ms = PEER_FAULT_LATE_MS - 1;
        break;
    case 'c':
        node->condition.flags |= NODE_FLAG_BIT(NODE_FLAG_COMMITS_SLOWLY);
        break;
    case 'f':
        node->condition.flags |= NODE_FLAG_BIT(NODE_FLAG_CONGESTED);
        memcpy(node->condition.congested_by, "apps", sizeof "apps");
        break;
    case 'l':
        world.nodes[world.leader].condition.peers[PEER_FAULT_LATE] |= FACTS_BIT(index);
        break;
    default:
        ck_assert_int_eq(kind, 's');
        node->condition.peers[PEER_FAULT_STUCK] = FACTS_BIT(world.leader);
        break;
    }
}

/* A fault is a letter for its kind and the name of a node. ">ab" cuts the link from a to b. */
static void add_fault(const char *fault)
{
    unsigned index = (unsigned)(fault[1] - 'a');
    struct facts_node *node = &world.nodes[index];

    switch (fault[0]) {
    case '>':
        world.cut[index][fault[2] - 'a'] = true;
        break;
    case 'B':
        node->disk_blocks = node->silent = world.dead[index] = true;
        break;
    case 'F':
        node->silent = world.dead[index] = true;
        break;
    case 'K':
        world.dead[index] = true;
        break;
    case 'D':
        node->condition.disk_wait_ms = 3100;
        break;
    case 'C':
        node->condition.catching_up = true;
        node->condition.catch_up_percent = 40;
        node->condition.catch_up_left_s = 90;
        break;
    case 'N':
        node->condition.unresolved = FACTS_BIT(0) | FACTS_BIT(2);
        break;
    case 'G':
        node->condition.forgotten = FACTS_BIT(0) | FACTS_BIT(2);
        break;
    case 'T':
        node->condition.failed_tests = FAMILY_BIT(FAMILY_AES) | FAMILY_BIT(FAMILY_RSA);
        break;
    case 'W':
        node->condition.failed_tests = FAMILY_BIT(FAMILY_BATCHES);
        break;
    case 'X':
        node->condition.wrong_results = 3;
        break;
    case 'L':
        node->state = FACTS_LOCKED;
        break;
    case 'R':
        node->drained = true;
        break;
    case 'J':
        node->voter = false;
        node->standby = true;
        break;
    case 'O':
        node->standby = false;
        break;
    case 'M':
        node->kind = NODE_KIND_REPLICA;
        break;
    case 'P': /* The node's region is the next preferred one. */
        world.preferred[strlen(world.preferred)] = node->region[0];
        break;
    case 'A':
        world.repair_after_s = 600;
        break;
    default:
        ck_assert_int_eq(fault[0], 'H');
        node->hangs = true;
    }
}

static void add_faults(const char *faults)
{
    for (const char *at = faults; *at != '\0'; at += strspn(at, " ")) {
        if (at[0] >= 'a') {
            add_delay(at[0], (unsigned)(at[1] - 'a'));
        } else {
            add_fault(at);
        }
        at += strcspn(at, " ");
    }
}

#define NONE "one more failure stops changes"
#define READY(count, all) "; " #count " of " #all " replicas ready"

static const struct row {
    const char *layout, *faults;
    const char *observers; /* Each of them gives this verdict. */
    const char *headline;
    const char *what; /* of the last finding; NULL: there is none */
} rows[] = {
    {"hhh", "", "abc", "healthy: 3 of 3 voters, can lose 1 more", NULL},
    {"hhh", "fa fb", "abc",
     "degraded: 3 of 3 voters, changes of apps fill the line, can lose 1 more",
     "changes of the partition apps fill the line or the disks behind a, and those that would be "
     "late are refused"},
    {"hww", "", "abc", "healthy: 3 of 3 voters, " NONE, NULL},
    {"hhh", "Kc", "ab", "degraded: 2 of 3 voters, c unreachable, " NONE, "c does not answer"},
    {"hhw", "Fc", "ab", "degraded: 2 of 3 voters, c not connected, " NONE,
     "witness c does not answer, although its connections are open"},
    {"hhh", ">ac >ca", "b", "degraded: 2 of 3 voters, link between a and c cut, " NONE,
     "the link between a and c is cut in both directions"},
    {"hhh", ">ac >ca", "a", "degraded: 2 of 3 voters, link between a and c cut, " NONE,
     "the link between a and c is cut, at least from c to a"},
    {"hhh", ">bc >cb", "a", "degraded: 3 of 3 voters, link between b and c cut, " NONE,
     "the link between b and c is cut in both directions"},
    {"hhh", ">bc >cb", "c", "degraded: 3 of 3 voters, link between b and c cut, " NONE,
     "the link between b and c is cut, at least from b to c"},
    {"hhhhw", ">ad", "abce", "degraded: 4 of 5 voters, link from a to d cut, can lose 1 more",
     "the link from a to d is cut, in this direction only"},
    {"hhhhw", ">ad >bd >cd >ed", "abce",
     "degraded: 4 of 5 voters, d hears no other node, can lose 1 more",
     "d is heard, but hears no other node"},
    {"hhh", "Db", "abc", "degraded: 2 of 3 voters, b has a stalled disk, " NONE,
     "the disk of b has stalled, and a write has waited for 3.1 s"},
    {"hhh", "Da", "abc",
     "no leader: keys usable, changes wait until one is elected; 2 of 3 voters, a has a stalled "
     "disk",
     "the disk of a has stalled, and a write has waited for 3.1 s"},
    {"hhh", "Bb", "ac", "degraded: 2 of 3 voters, b has a stalled disk, " NONE,
     "the disk of b has stalled, and its control thread waits for it"},
    {"hh", "Db", "ab", "no quorum: keys usable, changes wait; 1 of 2 voters, b has a stalled disk",
     "the disk of b has stalled, and a write has waited for 3.1 s"},
    {"hhhhw", "lc ld", "abcde",
     "degraded: 3 of 5 voters, c makes no progress, d makes no progress, " NONE,
     "d answers, but stores no changes of the leader a"},
    {"hh", "lb sb", "ab",
     "no quorum: keys usable, changes wait; 1 of 2 voters, b makes no progress",
     "b answers, but stores no changes of the leader a"},
    {"hhh", "lc Kc", "ab", "degraded: 2 of 3 voters, c unreachable, " NONE, "c does not answer"},
    {"hhh", "sb", "abc", "degraded: 3 of 3 voters, b makes no progress, can lose 1 more",
     "b answers, but its changes get no answer from the leader a"},
    {"hhhhw", "sb sc sd", "abcde",
     "no leader: keys usable, changes wait until one is elected; 5 of 5 voters, a makes no "
     "progress",
     "the leader a answers, but does not commit the changes of b, c, d"},
    {"hr", "La sb", "ab", "degraded: 1 of 1 voters, a locked, " NONE READY(1, 1), "a is locked"},
    {"hhhr", "ld", "abcd",
     "degraded: 3 of 3 voters, d makes no progress, can lose 1 more" READY(0, 1),
     "d answers, but stores no changes of the leader a"},
    {"hhhh", "dd", "abcd", "degraded: 3 of 4 voters, d has a stalled disk, " NONE,
     "the disk of d has stalled, and a write has waited for 2.5 s"},
    {"hhhh", "dc dd", "abcd",
     "degraded: 4 of 4 voters, c has a stalled disk, d has a stalled disk, " NONE,
     "the disk of d has stalled, and a write has waited for 2.5 s"},
    {"hhh", ">ba >ca", "bc",
     "no leader: keys usable, changes wait until one is elected; 2 of 3 voters, a hears no other "
     "node",
     "a is heard, but hears no other node"},
    {"hhh", "Cc", "abc", "degraded: 2 of 3 voters, c catching up (40 %, about 1m30s left), " NONE,
     "c is catching up (40 %, about 1m30s left)"},
    {"hhh", "La Cc", "abc", "degraded: 2 of 3 voters, a locked, c waits for an unlock, " NONE,
     "c is behind, and takes no snapshot from a locked leader"},
    {"hhhh", "Jd Cd >bd", "abcd",
     "degraded: 3 of 3 voters, d catching up (40 %, about 1m30s left), can lose 1 more",
     "d is catching up (40 %, about 1m30s left)"},
    {"hhh", "Jc >ac >ca", "ab",
     "degraded: 2 of 2 voters, c not a voter yet, link between c and a cut, " NONE,
     "the link between c and the leader a is cut, so it gets no records"},
    {"hhh", "Jc Kc", "ab", "degraded: 2 of 2 voters, c unreachable, c not a voter yet, " NONE,
     "c is not a voter yet"},
    {"hhh", "Cc >ac >ca", "b",
     "degraded: 2 of 3 voters, c catching up (40 %, about 1m30s left), link between c and a "
     "cut, " NONE,
     "the link between c and the leader a is cut, so it gets no records"},
    {"hhh", "Nb", "abc", "degraded: 3 of 3 voters, b cannot resolve names, can lose 1 more",
     "b cannot resolve the host name of a, c"},
    {"hhh", "Gb", "abc", "healthy: 3 of 3 voters, can lose 1 more",
     "the network forgot the connections from b to a, c in the last minutes"},
    {"hhh", "Tb", "abc", "degraded: 3 of 3 voters, b has failed a self-test, can lose 1 more",
     "b has failed the self-test of aes, rsa, and refuses such mechanisms and partitions with the "
     "rule fips"},
    {"hhh", "Wb", "abc", "degraded: 3 of 3 voters, b has failed a self-test, can lose 1 more",
     "b has failed the self-test of batches, and uses OpenSSL instead"},
    {"hhh", "Xb", "abc", "degraded: 3 of 3 voters, b computes wrongly, can lose 1 more",
     "the processor or the memory of b has given 3 wrong results, which it withheld"},
    {"hhw", "Lb", "abc", "degraded: 3 of 3 voters, b locked, " NONE, "b is locked"},
    {"hhw", "Rb", "abc", "degraded: 3 of 3 voters, b drained, " NONE, "b is drained"},
    {"hhh", "Hb", "b", "degraded: 2 of 3 voters, b hangs, " NONE,
     "b has a control thread that hangs"},
    {"hhw", "Ka Kb", "c",
     "no quorum: no node is ready to use keys, changes wait; 1 of 3 voters, a unreachable, b "
     "unreachable",
     "b does not answer"},
    {"hhhrr", "", "abcde", "healthy: 3 of 3 voters, can lose 1 more" READY(2, 2), NULL},
    {"hrr", "", "abc", "healthy: 1 of 1 voters, " NONE READY(2, 2), NULL},
    {"hhhrr", "Ke", "abcd", "degraded: 3 of 3 voters, e unreachable, can lose 1 more" READY(1, 2),
     "replica e does not answer"},
    {"hhhrr", "Le", "abcde", "degraded: 3 of 3 voters, e locked, can lose 1 more" READY(1, 2),
     "replica e is locked"},
    {"hhhrr", "De", "abcde",
     "degraded: 3 of 3 voters, e has a stalled disk, can lose 1 more" READY(1, 2),
     "the disk of e has stalled, and a write has waited for 3.1 s"},
    {"hhhrr", ">ae", "abcd",
     "degraded: 3 of 3 voters, link between e and a cut, can lose 1 more" READY(1, 2),
     "the link between e and the leader a is cut, so it gets no records"},
    {"hhhrr", ">be >ec", "ad",
     "degraded: 3 of 3 voters, link between e and b cut, can lose 1 more" READY(2, 2),
     "replica e has a cut link to b, c"},
    {"hhrr", ">ad >bd", "d",
     "no quorum: keys usable, changes wait; 0 of 2 voters, a unreachable, b unreachable",
     "b does not answer"},
    {"hhrr", "Kb", "acd", "no quorum: keys usable, changes wait; 1 of 2 voters, b unreachable",
     "b does not answer"},
    {"hhhr", "Od", "a", "degraded: 3 of 3 voters, d not a member yet, can lose 1 more" READY(0, 1),
     "replica d is not a member yet"},
    {"hhh", "Mc", "abc", "degraded: 3 of 3 voters, c still a voter, can lose 1 more",
     "c was demoted and still votes"},
    {"hrrrhh", "Kc Kd Ke", "a",
     "degraded: 2 of 3 voters, e unreachable, c unreachable, d unreachable, " NONE READY(1, 3),
     "replica d does not answer"},
    {"hrrrhhrrr", "Kb Kc Kd Kf", "a",
     "degraded: 2 of 3 voters, f unreachable, 3 replicas do not answer, " NONE READY(3, 6),
     "replica d does not answer"},
    {"hhhrrr", ">bd >be >bf", "a",
     "degraded: 3 of 3 voters, 3 replicas have a cut link to b, can lose 1 more" READY(3, 3),
     "replica f has a cut link to b"},
    {"hhh", "Pa Pb", "abc", "healthy: 3 of 3 voters, can lose 1 more", NULL},
    {"hhh", "Pb Pa", "abc", "healthy: 3 of 3 voters, can lose 1 more",
     "the leader a is not in the preferred region y"},
    {"hhh", "Pb Pa Kb", "ac", "degraded: 2 of 3 voters, b unreachable, " NONE, "b does not answer"},
    {"hhh", "Pb Rb", "abc", "degraded: 3 of 3 voters, b drained, can lose 1 more",
     "the leader a is in no preferred region, because no voter there is ready"},
    {"hhw", "Pc", "ab", "healthy: 3 of 3 voters, can lose 1 more",
     "no voter that can lead is in the preferred region z"},
    {"hhhr", "Aa", "ad", "healthy: 3 of 3 voters, can lose 1 more" READY(1, 1), NULL},
    {"hhh", "Aa", "a", "healthy: 3 of 3 voters, can lose 1 more",
     "repair is on, but no replica is ready to replace a voter"},
    {"hhhr", "Aa Ld", "a", "degraded: 3 of 3 voters, d locked, can lose 1 more" READY(0, 1),
     "repair is on, but no replica is ready to replace a voter"},
};

START_TEST(each_fault_is_named_whichever_node_answers)
{
    const struct row *row = &rows[_i];

    make_world(row->layout);
    add_faults(row->faults);
    for (const char *observer = row->observers; *observer != '\0'; observer++) {
        observe((unsigned)(*observer - 'a'));
        ck_assert_str_eq(verdict.headline, row->headline);
        ck_assert_pstr_eq(verdict.findings.count > 0
                              ? verdict.findings.all[verdict.findings.count - 1].what
                              : NULL,
                          row->what);
    }
}
END_TEST

static const struct {
    const char *layout, *faults;
    const char *end; /* of the advice in the first entry */
} advices[] = {
    {"hh", "db", "so do not stop it while it has a vote"},
    {"hhhrr", "Kb", "run `quadhsm node demote b` and `quadhsm node promote e`"},
    {"hhhhr", "Kb", "run `quadhsm node promote e` and `quadhsm node demote b`"},
    {"hhhrr", "Fb Le", "run `quadhsm node demote b` and `quadhsm node promote d`"},
    {"hhhrr", "Kb Aa", "repair gives its vote to a replica after 10m of silence"},
    {"hhhhhhhhhhhhhhhhr", "Kb", "run `quadhsm node demote b` and `quadhsm node promote q`"},
    {"hhhr", "Kb Kd Aa", "run `quadhsm node replace b`"},
    {"hhwr", "Kc Aa", "repair gives its vote to a replica after 10m of silence"},
    {"hhhrr", "Kd Aa", "run `quadhsm node replace d`"},
    {"hrrr", "Rb Rc Rd", "for each, run `quadhsm node undrain NAME` after the maintenance"},
    {"hhr", "Pc", "promote c`, or change the regions with `quadhsm cluster prefer`"},
};

START_TEST(advice_names_a_replica_only_if_one_can_help)
{
    struct finding entry;

    make_world(advices[_i].layout);
    add_faults(advices[_i].faults);
    observe(0);
    ck_assert(digest_entry(&facts, &verdict.findings, 0, &entry));
    ck_assert_pstr_eq(strstr(entry.advice, advices[_i].end), advices[_i].end);
}
END_TEST

START_TEST(another_history_is_no_reserve)
{
    make_world("hhh");
    world.nodes[2].history_damaged = true;
    world.nodes[2].state = FACTS_LOCKED;
    observe(0);
    ck_assert_uint_eq(verdict.outlook.answering, 3);
    world.nodes[2].refuses_leader = true;
    observe(0);
    ck_assert_uint_eq(verdict.outlook.answering, 2);
    ck_assert_uint_eq(verdict.outlook.spare, 0);
    make_world("hhw");
    world.nodes[2].history_damaged = world.nodes[2].refuses_leader = true;
    observe(0);
    ck_assert_uint_eq(verdict.outlook.spare, 0);
    make_world("hhh");
    world.nodes[2].history_damaged = true;
    add_faults(">ac");
    observe(1);
    for (unsigned i = 0; i < verdict.findings.count; i++) {
        ck_assert_int_ne(verdict.findings.all[i].kind, FINDING_LINK_ONE_WAY);
    }
    make_world("whh");
    world.nodes[1].history_damaged = true;
    world.nodes[1].state = FACTS_STARTING;
    add_faults("Kc");
    observe(0);
    ck_assert_int_eq(verdict.health, VERDICT_NO_LEADER);
}
END_TEST

START_TEST(a_replica_keeps_the_keys_but_not_the_changes_of_a_lost_region)
{
    make_world("hr");
    observe(0);
    ck_assert_int_eq(verdict.outlook.regions[0].rest, OUTLOOK_KEYS);
    ck_assert_int_eq(verdict.outlook.regions[1].rest, OUTLOOK_ALL);
}
END_TEST

START_TEST(a_command_that_reaches_only_replicas_counts_the_voters_that_they_hear)
{
    make_world("hhhrr");
    for (unsigned i = 0; i < world.count; i++) {
        world.nodes[i].state = world.nodes[i].voter ? FACTS_UNREACHABLE : FACTS_READY;
    }
    observe(3);
    ck_assert_int_eq(verdict.health, VERDICT_DEGRADED);
    ck_assert_uint_eq(verdict.outlook.answering, 3);
    ck_assert_uint_eq(verdict.outlook.spare, 1);
    add_faults("Ka Kb Kc");
    observe(3);
    ck_assert_int_eq(verdict.health, VERDICT_NO_QUORUM);
    ck_assert_ptr_nonnull(strstr(verdict.findings.all[0].advice, "start the voters"));
}
END_TEST

START_TEST(the_command_says_why_it_does_not_reach_a_node)
{
    make_world("hhh");
    world.nodes[1].state = FACTS_UNREACHABLE;
    (void)snprintf(world.nodes[1].address, sizeof(world.nodes[1].address), "b.example:7600");
    observe(0);
    ck_assert_str_eq(verdict.headline, "degraded: 2 of 3 voters, b unreachable from here, " NONE);
    world.nodes[1].unresolved_here = true;
    observe(0);
    ck_assert_str_eq(verdict.headline, "degraded: 2 of 3 voters, b not resolved here, " NONE);
    ck_assert_str_eq(verdict.findings.all[0].advice,
                     "check the name service of this machine for b.example:7600");
}
END_TEST

START_TEST(a_split_quad_has_no_quorum_although_the_command_reaches_all)
{
    make_world("hhhhr");
    add_faults(">ac >ad >bc >bd >ca >da >cb >db Rb");
    world.leader = NODES_MAX;
    observe(0);
    for (unsigned i = 0; i < world.count; i++) {
        facts.nodes[i].state = i == 1 ? FACTS_DRAINING : FACTS_READY;
    }
    verdict_judge(&facts, &verdict_default_limits, &verdict);
    ck_assert_str_eq(
        verdict.headline,
        "no quorum: keys usable, changes wait; 2 of 4 voters, b drained, c cut off, d cut off");
    ck_assert_uint_eq(verdict.outlook.answering, 2);
    ck_assert_ptr_nonnull(strstr(verdict.findings.all[0].advice, "between (a, b) and (c, d)"));
    ck_assert_ptr_nonnull(strstr(verdict.findings.all[1].advice, "only when changes work again"));
    ck_assert_ptr_null(strstr(verdict.findings.all[2].advice, "quadhsm"));
}
END_TEST

#define LINE_CUT ">ac >ad >bc >bd >ca >da >cb >db"

static const struct {
    const char *layout, *faults;
    enum facts_state state; /* of c and d */
    unsigned entries, findings;
    const char *what; /* of the last entry */
} regions[] = {
    {"hhhh", "Kc Fd", FACTS_UNASKED, 2, 4, "region y (c, d) does not answer"},
    {"hhhhw", "Kc Kd", FACTS_UNREACHABLE, 1, 3, "region y (c, d) does not answer"},
    {"hhrr", "Kc Kd", FACTS_UNASKED, 1, 3, "region y (c, d) does not answer"},
    {"hhhh", LINE_CUT, FACTS_READY, 2, 4, "region y (c, d) answers here, but is cut off"},
    {"hhhhw", LINE_CUT, FACTS_READY, 1, 5, "region y is cut off from region x and the leader"},
    {"hhhhw", LINE_CUT, FACTS_UNREACHABLE, 1, 7, "region y is cut off from region x"},
    {"hhhhw", ">ac >ad >ca >da", FACTS_READY, 2, 2, "the link between a and d"},
    {"hhhhw", "Kb Kd", FACTS_UNASKED, 2, 2, "d does not answer"},
    {"hhhhw", "Ke", FACTS_UNASKED, 1, 1, "witness e does not answer"},
};

START_TEST(a_lost_region_is_one_entry_and_programs_still_get_each_node)
{
    struct finding entry = {0};
    unsigned entries = 0;

    make_world(regions[_i].layout);
    for (unsigned i = 0; i < world.count; i++) {
        world.nodes[i].region[0] = (char)('x' + i / 2);
    }
    world.nodes[2].state = world.nodes[3].state = regions[_i].state;
    add_faults(regions[_i].faults);
    observe(0);
    for (unsigned i = 0; i < verdict.findings.count; i++) {
        entries += digest_entry(&facts, &verdict.findings, i, &entry);
    }
    ck_assert_pstr_eq(strstr(entry.what, regions[_i].what), entry.what);
    ck_assert_uint_eq(entries, regions[_i].entries);
    ck_assert_uint_eq(verdict.findings.count, regions[_i].findings);
}
END_TEST

static const struct {
    const char *faults;
    uint64_t age_ms;   /* of the observer a */
    uint32_t second_s; /* the limit of a second partition; the first has 10 s */
    const char *headline, *what;
} stalenesses[] = {
    {"Kb Kc", 10000, 10, "no quorum: keys usable,", "c does not answer"},
    {"Kb Kc", 10001, 10, "no quorum: max-staleness refuses all keys,",
     "no node serves p (max-staleness 10s), q (max-staleness 10s)"},
    {"Kb Kc", UINT64_MAX, 0, "no quorum: max-staleness refuses some keys,",
     "no node serves p (max-staleness 10s), because"},
    {"", 10001, 0, "degraded: 3 of 3 voters, a too stale,", "a refuses p (max-staleness 10s)"},
};

START_TEST(keys_that_max_staleness_refuses_are_not_called_usable)
{
    bool named = false;

    make_world("hhhr");
    add_faults(stalenesses[_i].faults);
    world.nodes[0].state = FACTS_READY;
    world.nodes[0].majority_age_ms = stalenesses[_i].age_ms;
    observe(0);
    facts.partition_count = 2;
    facts.partitions[0] = (struct facts_partition){.name = "p", .max_staleness_s = 10};
    facts.partitions[1] =
        (struct facts_partition){.name = "q", .max_staleness_s = stalenesses[_i].second_s};
    verdict_judge(&facts, &verdict_default_limits, &verdict);
    ck_assert_pstr_eq(strstr(verdict.headline, stalenesses[_i].headline), verdict.headline);
    for (unsigned i = 0; i < verdict.findings.count; i++) {
        named = named || strstr(verdict.findings.all[i].what, stalenesses[_i].what) != NULL;
    }
    ck_assert(named);
}
END_TEST

START_TEST(keys_whose_uses_no_node_can_record_are_not_called_usable)
{
    make_world("hhw");
    add_faults("Da Db");
    observe(0);
    facts.partition_count = 1;
    facts.partitions[0] = (struct facts_partition){.name = "p", .uses_all = true};
    verdict_judge(&facts, &verdict_default_limits, &verdict);
    ck_assert_ptr_nonnull(strstr(verdict.headline, "no node is ready to use keys"));
    facts.partition_count = 2;
    verdict_judge(&facts, &verdict_default_limits, &verdict);
    ck_assert_ptr_nonnull(strstr(verdict.headline, "the audit rules stop some keys"));

    make_world("hhw");
    world.nodes[0].drained = true;
    world.nodes[1].condition.flags = NODE_FLAG_BIT(NODE_FLAG_UNRECORDED);
    observe(0);
    facts.partition_count = 1;
    facts.partitions[0] = (struct facts_partition){.name = "p", .uses_required = true};
    verdict_judge(&facts, &verdict_default_limits, &verdict);
    ck_assert_ptr_nonnull(strstr(verdict.headline, "b cannot record uses"));
    ck_assert_int_eq(verdict.outlook.now, OUTLOOK_ALL);
    facts.nodes[0].condition.flags = NODE_FLAG_BIT(NODE_FLAG_UNRECORDED);
    verdict_judge(&facts, &verdict_default_limits, &verdict);
    ck_assert_int_eq(verdict.outlook.now, OUTLOOK_NOTHING);
}
END_TEST

START_TEST(a_stopped_leader_is_previewed)
{
    struct outlook outlook;

    make_world("hhhhw");
    observe(0);
    facts_stop(&facts, 0);
    outlook_judge(&facts, &outlook);
    ck_assert_uint_eq(outlook.answering, 4);
    ck_assert_uint_eq(outlook.spare, 1);
}
END_TEST

START_TEST(the_largest_cluster_with_the_most_faults_has_room)
{
    /* Only a faulty node reports the last two numbers of voters. */
    static const unsigned voters[] = {VOTERS_MAX, VOTERS_MAX + 1, VOTERS_MAX + 2, NODES_MAX};
    static const unsigned spare[] = {VOTERS_MAX / 2 - 1, VOTERS_MAX / 2, 0, 0};
    char layout[NODES_MAX + 1] = "";

    memset(layout, 'r', NODES_MAX);
    memset(layout, 'h', voters[_i]);
    make_world(layout);
    ck_assert_uint_eq(world.count, NODES_MAX);
    observe(0);
    ck_assert_uint_eq(verdict.outlook.spare, spare[_i]);
    for (unsigned i = 0; i < NODES_MAX; i++) {
        struct facts_node *node = &world.nodes[i];

        memset(node->name + 1, 'n', NODE_NAME_LENGTH_MAX - 1);
        node->state = FACTS_LOCKED;
        node->hangs = node->disk_full = node->history_damaged = node->unresolved_here = true;
        node->behind_known = true;
        node->entries_behind = node->certificate_ends_unix_s = 1000;
        node->condition = (struct facts_condition){.disk_wait_ms = 1,
                                                   .unresolved = UINT64_MAX,
                                                   .forgotten = 1,
                                                   .failed_tests = UINT32_MAX,
                                                   .wrong_results = 1,
                                                   .flags = UINT32_MAX};
        for (unsigned k = i + 1; k < NODES_MAX; k++) {
            world.cut[i][k] = i > 0 || k < voters[_i] - 1;
        }
    }
    observe(0);
    ck_assert_uint_gt(verdict.findings.count, 9 * NODES_MAX + 100);
    ck_assert_uint_le(verdict.findings.count, FINDINGS_MAX - PARTITIONS_MAX - FACTS_WORN_MAX - 32);
}
END_TEST

/* ---- properties ---- */

static uint64_t random_state;

static unsigned draw(unsigned bound)
{
    random_state = random_state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (unsigned)(random_state >> 33) % bound;
}

/* Returns the number of faults. */
static unsigned draw_world(unsigned seed)
{
    char layout[DRAWN_NODES_MAX + 1] = "h";
    unsigned count, faults;

    random_state = seed;
    count = 2 + draw(DRAWN_NODES_MAX - 1);
    for (unsigned i = 1; i < count; i++) {
        layout[i] = draw(4) == 0 ? 'w' : seed > SEEDS / 2 && draw(2) == 0 ? 'r' : 'h';
    }
    make_world(layout);
    faults = draw(5);
    for (unsigned i = 0; i < faults; i++) {
        unsigned node = draw(count);
        const char *kinds = layout[node] == 'w'   ? ">>>>FKDCNJH"
                            : layout[node] == 'r' ? ">>>>FKDCNOHLR"
                                                  : ">>>>FKDCNJHLR";
        char kind = kinds[draw((unsigned)strlen(kinds))];
        unsigned peer = (node + 1 + draw(count - 1)) % count;

        add_fault((const char[]){kind, (char)('a' + node),
                                 (char)('a' + (is_unlinked(node, peer) ? 0 : peer))});
    }
    return faults;
}

static void check_consistent(unsigned seed)
{
    const struct outlook *outlook = &verdict.outlook;
    bool degraded = false;

    for (unsigned i = 0; i < verdict.findings.count; i++) {
        const struct finding *finding = &verdict.findings.all[i];

        degraded = degraded || findings_kind_degrades(finding->kind);
        ck_assert_msg(finding->what[0] != '\0' && finding->advice[0] != '\0' &&
                          finding->level != FINDING_OK && finding->level <= verdict.level,
                      "seed %u: %s", seed, finding->what);
    }
    ck_assert_msg(
        degraded == (verdict.health != VERDICT_HEALTHY) &&
            (degraded || (outlook->answering == outlook->voters && outlook->now == OUTLOOK_ALL)) &&
            (!verdict_changes_wait(&verdict) ||
             (verdict.level == FINDING_CRITICAL && outlook->now != OUTLOOK_ALL)) &&
            outlook->spare <= outlook->spare_keys && outlook->next >= outlook->now &&
            (outlook->spare > 0) == (outlook->next == OUTLOOK_ALL) &&
            (outlook->spare_keys == 0) == (outlook->next == OUTLOOK_NOTHING),
        "seed %u: %s", seed, verdict.headline);
}

START_TEST(a_cluster_is_healthy_for_every_node_exactly_if_it_has_no_fault)
{
    for (unsigned seed = 1; seed <= SEEDS; seed++) {
        unsigned faults = draw_world(seed);

        for (unsigned observer = 0; observer < world.count; observer++) {
            if (world.dead[observer]) {
                continue;
            }
            world.reports = true;
            observe(observer);
            ck_assert_msg((verdict.health == VERDICT_HEALTHY) == (faults == 0), "seed %u: %s", seed,
                          verdict.headline);
            check_consistent(seed);
            world.reports = false;
            observe(observer);
            check_consistent(seed);
        }
    }
}
END_TEST

static bool stores(unsigned index)
{
    const struct facts_node *node = &world.nodes[index];

    return !world.dead[index] && node->voter && !node->hangs && !node->condition.catching_up &&
           node->condition.disk_wait_ms == 0;
}

/* Can keys be used and changed in the model, with or without the keys of @drained nodes? */
static bool works(bool drained)
{
    bool keys = false, changes = false;

    for (unsigned i = 0; i < world.count; i++) {
        const struct facts_node *node = &world.nodes[i];
        bool has_keys =
            !world.dead[i] && node_kind_serves(node->kind) && node->state != FACTS_LOCKED;
        unsigned votes = 0, voters = 0;

        for (unsigned k = 0; k < world.count; k++) {
            voters += world.nodes[k].voter;
            votes += stores(k) && hears(i, k) && hears(k, i);
        }
        keys = keys || (has_keys && (drained || !node->drained) && !node->condition.catching_up);
        changes = changes || (has_keys && stores(i) && 2 * votes > voters);
    }
    return keys && changes;
}

static bool survives(unsigned failures, bool drained)
{
    bool survived = works(drained);

    for (unsigned i = 0; i < world.count && failures > 0 && survived; i++) {
        if (!world.dead[i]) {
            world.dead[i] = true;
            survived = survives(failures - 1, drained);
            world.dead[i] = false;
        }
    }
    return survived;
}

static bool hears_all_that_live(unsigned observer)
{
    for (unsigned i = 0; i < world.count; i++) {
        if (!world.dead[i] &&
            !(is_unlinked(observer, i) ? hears_of(observer, i) : hears(observer, i))) {
            return false;
        }
    }
    return !world.dead[observer];
}

START_TEST(the_reserve_is_exactly_the_number_of_failures_that_the_cluster_survives)
{
    unsigned checked = 0;

    for (unsigned seed = 1; seed <= SEEDS; seed++) {
        unsigned observer, spare;
        bool drained;

        (void)draw_world(seed);
        observer = draw(world.count);
        observe(observer);
        if (!hears_all_that_live(observer) || verdict_changes_wait(&verdict)) {
            continue;
        }
        spare = verdict.outlook.spare;
        drained = !works(false); /* They are no reserve until they serve. */
        ck_assert_msg((spare == 0 || survives(spare, drained)) && !survives(spare + 1, drained),
                      "seed %u: %s", seed, verdict.headline);
        checked++;
    }
    ck_assert_uint_gt(checked, SEEDS / 3);
}
END_TEST

START_TEST(slow_voters_are_a_quorum_while_their_leader_commits)
{
    make_world("hhh");
    add_faults("Da Db Dc lb lc sb sc");
    observe(1);
    ck_assert_int_eq(verdict.health, VERDICT_NO_QUORUM);
    add_faults("ca");
    observe(1);
    ck_assert_int_eq(verdict.health, VERDICT_DEGRADED);
    add_faults("Kb Kc");
    observe(0);
    ck_assert_int_eq(verdict.health, VERDICT_NO_QUORUM);
}
END_TEST

START_TEST(a_cluster_whose_secrets_are_not_handed_out_is_not_healthy)
{
    const struct finding *finding = &verdict.findings.all[0];

    make_world("hhh");
    observe(0);
    facts.master_key.recovery_pending = (_i & 1) != 0;
    facts.master_key.shares_pending = (_i & 2) != 0;
    verdict_judge(&facts, &verdict_default_limits, &verdict);
    ck_assert_int_eq(finding->kind, FINDING_SECRETS_PENDING);
    ck_assert(findings_kind_degrades(finding->kind));
    ck_assert((strstr(finding->advice, "backup secret --replace ") != NULL) == ((_i & 1) != 0));
    ck_assert((strstr(finding->advice, "unlock-shares --replace ") != NULL) == ((_i & 2) != 0));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("verdict");
    TCase *tcase = tcase_create("verdict");

    tcase_set_timeout(tcase, 60);
    tcase_add_loop_test(tcase, a_cluster_whose_secrets_are_not_handed_out_is_not_healthy, 1, 4);
    tcase_add_loop_test(tcase, each_fault_is_named_whichever_node_answers, 0,
                        (int)(sizeof(rows) / sizeof(rows[0])));
    tcase_add_loop_test(tcase, advice_names_a_replica_only_if_one_can_help, 0,
                        (int)(sizeof(advices) / sizeof(advices[0])));
    tcase_add_test(tcase, slow_voters_are_a_quorum_while_their_leader_commits);
    tcase_add_test(tcase, another_history_is_no_reserve);
    tcase_add_test(tcase, a_replica_keeps_the_keys_but_not_the_changes_of_a_lost_region);
    tcase_add_test(tcase, a_command_that_reaches_only_replicas_counts_the_voters_that_they_hear);
    tcase_add_test(tcase, the_command_says_why_it_does_not_reach_a_node);
    tcase_add_test(tcase, a_split_quad_has_no_quorum_although_the_command_reaches_all);
    tcase_add_loop_test(tcase, a_lost_region_is_one_entry_and_programs_still_get_each_node, 0,
                        sizeof regions / sizeof regions[0]);
    tcase_add_loop_test(tcase, keys_that_max_staleness_refuses_are_not_called_usable, 0,
                        (int)(sizeof(stalenesses) / sizeof(stalenesses[0])));
    tcase_add_test(tcase, keys_whose_uses_no_node_can_record_are_not_called_usable);
    tcase_add_test(tcase, a_stopped_leader_is_previewed);
    tcase_add_loop_test(tcase, the_largest_cluster_with_the_most_faults_has_room, 0, 4);
    tcase_add_test(tcase, a_cluster_is_healthy_for_every_node_exactly_if_it_has_no_fault);
    tcase_add_test(tcase, the_reserve_is_exactly_the_number_of_failures_that_the_cluster_survives);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
