/* Tests the verdict on clusters whose disks lack space, take no writes, or were restored. */
#include "health/verdict.h"

#include <string.h>

#include "health/digest.h"
#include "tests/lib/test.h"
#include "tests/unit/health/model.h"

/* A letter for each node:
 *
 *   l, s, r  its space is low, short, or at the reserve
 *   F, O, D  it cannot write, because its disk is full, read-only or damaged
 *   M        it has started on a full disk, so it has no connections
 *   g, t     its log or its count of starts is doubtful
 *   K        it is dead */
static struct disk_state disk_of(char letter)
{
    static const struct disk_state disks[] = {
        ['l'] = {.space = DISK_SPACE_LOW, .free_mib = 200, .needed_mib = 41},
        ['s'] = {.space = DISK_SPACE_SHORT, .free_mib = 30, .needed_mib = 41},
        ['r'] = {.space = DISK_SPACE_RESERVE, .free_mib = 9, .needed_mib = 41},
        ['F'] = {.space = DISK_SPACE_RESERVE, .needed_mib = 41, .fault = DISK_FAULT_FULL},
        ['M'] = {.space = DISK_SPACE_RESERVE, .needed_mib = 41, .fault = DISK_FAULT_FULL},
        ['O'] = {.fault = DISK_FAULT_READ_ONLY},
        ['D'] = {.fault = DISK_FAULT_DAMAGED},
        ['g'] = {.doubt = DISK_DOUBT_LOG},
        ['t'] = {.doubt = DISK_DOUBT_STARTS},
    };

    return disks[(unsigned char)letter];
}

static void cut_off(unsigned index)
{
    for (unsigned i = 0; i < world.count; i++) {
        world.cut[i][index] = world.cut[index][i] = true;
    }
}

static void make_disks(const char *layout, const char *disks)
{
    make_world(layout);
    for (unsigned i = 0; i < world.count; i++) {
        struct facts_node *node = &world.nodes[i];
        struct disk_state disk = disk_of(disks[i]);

        node->condition.disk_wait_ms = disk.fault != DISK_FAULT_NONE ? PEER_FAULT_LATE_MS : 0;
        facts_set_disk(&node->condition, disk);
        node->disk_full = disk.space != DISK_SPACE_ENOUGH;
        world.dead[i] = disks[i] == 'K';
        if (disks[i] == 'M') {
            cut_off(i);
        }
    }
    if (disks[0] == 'M') {
        world.leader = NODES_MAX;
    }
}

/* The command gets the facts from @observer, and asks each data node for its own words. */
static void ask(unsigned observer)
{
    observe(observer);
    for (unsigned i = 0; i < world.count; i++) {
        struct facts_node *node = &facts.nodes[i];

        if (!node_kind_serves(node->kind)) {
            node->disk_full = node->disk_full && node->connected;
            continue;
        }
        node->state = world.dead[i] ? FACTS_UNREACHABLE : FACTS_READY;
        if (!world.dead[i] && !node->unheard_known) {
            node->condition = world.nodes[i].condition;
            node->unheard_known = true;
            for (unsigned k = 0; k < world.count; k++) {
                node->unheard |= hears(i, k) ? 0 : FACTS_BIT(k);
            }
        }
    }
    verdict_judge(&facts, &verdict_default_limits, &verdict);
}

static const struct finding *find(enum finding_kind kind)
{
    for (unsigned i = 0; i < verdict.findings.count; i++) {
        if (verdict.findings.all[i].kind == kind) {
            return &verdict.findings.all[i];
        }
    }
    return NULL;
}

static const struct finding *get(enum finding_kind kind)
{
    const struct finding *finding = find(kind);

    ck_assert_ptr_nonnull(finding);
    return finding != NULL ? finding : verdict.findings.all;
}

static void never_says(const char *words)
{
    ck_assert_ptr_null(strstr(verdict.headline, words));
    for (unsigned i = 0; i < verdict.findings.count; i++) {
        const struct finding *finding = &verdict.findings.all[i];

        ck_assert_msg(strstr(finding->what, words) == NULL &&
                          strstr(finding->advice, words) == NULL,
                      "%s: %s", finding->what, finding->advice);
    }
}

static void blames_only_disks(void)
{
    static const char *const wrong[] = {"network", "recover", "stall", "cut", "link", "split"};

    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        never_says(wrong[i]);
    }
}

#define NONE "one more failure stops changes"
#define REFUSED "no space for changes that grow the store"
#define WAIT "no quorum: keys usable, changes wait; "
#define ALMOST(name) #name " has an almost full disk, "

static const struct {
    const char *layout, *disks;
    const char *observers; /* The command gives this verdict, whichever of them answers. */
    const char *headline;
    enum finding_level level;
} rows[] = {
    {"hhh", ".l.", "abc", "degraded: 3 of 3 voters, " ALMOST(b) "can lose 1 more", FINDING_WARNING},
    {"hhh", ".s.", "abc", "degraded: 3 of 3 voters, " ALMOST(b) NONE, FINDING_WARNING},
    {"hhh", ".sr", "abc", "degraded: 3 of 3 voters, " ALMOST(b) ALMOST(c) REFUSED,
     FINDING_CRITICAL},
    {"hh", "ll", "ab", "degraded: 2 of 2 voters, " ALMOST(a) ALMOST(b) NONE, FINDING_CRITICAL},
    {"hh", ".s", "ab", "degraded: 2 of 2 voters, " ALMOST(b) REFUSED, FINDING_CRITICAL},
    {"hhhh", "...s", "abcd", "degraded: 4 of 4 voters, " ALMOST(d) NONE, FINDING_WARNING},
    {"hhhh", "..sK", "abc", "degraded: 3 of 4 voters, " ALMOST(c) "d unreachable, " REFUSED,
     FINDING_CRITICAL},
    {"hhr", "..s", "abc", "degraded: 2 of 2 voters, " ALMOST(c) NONE "; 1 of 1 replicas ready",
     FINDING_WARNING},
    {"hhh", ".F.", "abc", "degraded: 2 of 3 voters, b has a full disk, " NONE, FINDING_WARNING},
    {"hhh", ".M.", "ac", "degraded: 2 of 3 voters, b has a full disk, " NONE, FINDING_WARNING},
    {"hhw", "..O", "ab", "degraded: 2 of 3 voters, c cannot write, " NONE, FINDING_WARNING},
    {"hhr", "..M", "ab",
     "degraded: 2 of 2 voters, c has a full disk, " NONE "; 0 of 1 replicas ready",
     FINDING_WARNING},
    {"h", "F", "a", WAIT "0 of 1 voters, a has a full disk", FINDING_CRITICAL},
    {"hh", ".F", "ab", WAIT "1 of 2 voters, b has a full disk", FINDING_CRITICAL},
    {"hh", "M.", "ab", WAIT "1 of 2 voters, a has a full disk", FINDING_CRITICAL},
    {"hhw", "MMM", "ab", WAIT "0 of 3 voters, a has a full disk, b has a full disk",
     FINDING_CRITICAL},
    {"hhhh", "MM..", "abcd", WAIT "2 of 4 voters, a has a full disk, b has a full disk",
     FINDING_CRITICAL},
    {"hhhh", "MMMM", "abcd",
     WAIT
     "0 of 4 voters, a has a full disk, b has a full disk, c has a full disk, d has a full disk",
     FINDING_CRITICAL},
    {"hh", "MK", "a", WAIT "0 of 2 voters, a has a full disk, b unreachable", FINDING_CRITICAL},
};

START_TEST(disks_are_named_and_the_network_is_not_blamed)
{
    make_disks(rows[_i].layout, rows[_i].disks);
    for (const char *observer = rows[_i].observers; *observer != '\0'; observer++) {
        ask((unsigned)(*observer - 'a'));
        ck_assert_str_eq(verdict.headline, rows[_i].headline);
        ck_assert_int_eq(verdict.level, rows[_i].level);
        blames_only_disks();
        if (strchr(rows[_i].disks, 'K') == NULL) {
            ck_assert_ptr_null(find(FINDING_DOWN));
        }
    }
}
END_TEST

START_TEST(a_warning_has_the_figures_unless_the_build_is_older)
{
    make_disks("hhh", ".l.");
    observe(0);
    ck_assert_str_eq(get(FINDING_DISK_FULL)->what,
                     "the disk of b is almost full, with 200 MiB of free space and 41 MiB needed");
    ck_assert_ptr_null(find(FINDING_NO_SPACE));
    world.nodes[1].condition.disk = (struct disk_state){0};
    observe(0);
    ck_assert_str_eq(get(FINDING_DISK_FULL)->what, "the disk of b is almost full");
}
END_TEST

START_TEST(a_majority_without_space_is_told_the_way_out)
{
    make_disks("hhh", "ssr");
    observe(0);
    ck_assert_ptr_eq(find(FINDING_NO_SPACE), &verdict.findings.all[0]);
    ck_assert_ptr_nonnull(strstr(get(FINDING_NO_SPACE)->what, "grow the store are refused"));
    ck_assert_ptr_nonnull(strstr(get(FINDING_NO_SPACE)->advice, "free space"));
    ck_assert_ptr_nonnull(strstr(get(FINDING_NO_SPACE)->advice, "destroy and purge"));
    ck_assert_int_eq(verdict.outlook.now, OUTLOOK_KEYS);
    ck_assert(verdict.outlook.majority);
    ck_assert(!verdict_changes_wait(&verdict));
    make_disks("hhh", "srF");
    observe(0);
    ck_assert_ptr_nonnull(strstr(get(FINDING_NO_SPACE)->what, "restrict or remove"));
}
END_TEST

START_TEST(each_fault_has_its_problem_and_its_remedy)
{
    make_disks("hhh", "...");
    facts_set_disk(&world.nodes[1].condition, (struct disk_state){.fault = (enum disk_fault)_i});
    observe(0);
    ck_assert_uint_eq(verdict.findings.count, 1);
    ck_assert_ptr_nonnull(
        strstr(get(FINDING_DISK_FAULT)->what, disk_state_problem((enum disk_fault)_i)));
    ck_assert_ptr_nonnull(
        strstr(get(FINDING_DISK_FAULT)->advice, disk_state_remedy((enum disk_fault)_i)));
    ck_assert_uint_eq(verdict.outlook.spare_keys, 2);
}
END_TEST

START_TEST(programs_still_get_disk_full_for_a_node_that_cannot_write)
{
    make_disks("hhh", ".F.");
    observe(0);
    ck_assert_int_eq(verdict.findings.all[1].kind, FINDING_DISK_FULL);
    ck_assert(verdict.findings.all[1].covered);
}
END_TEST

START_TEST(a_node_without_connections_calls_no_peer_down)
{
    make_disks("hhhhw", "M....");
    observe(0);
    ck_assert_str_eq(verdict.headline, WAIT "0 of 5 voters, a has a full disk");
    blames_only_disks();
}
END_TEST

START_TEST(a_silent_witness_may_have_started_on_a_full_disk)
{
    make_disks("hhw", "ssM");
    ask(0);
    ck_assert_ptr_nonnull(strstr(get(FINDING_DOWN)->advice, "started on a full disk"));
    blames_only_disks();
}
END_TEST

START_TEST(the_last_report_of_a_dead_node_does_not_excuse_it)
{
    make_disks("hhh", "..K");
    ask(0);
    facts_set_disk(&facts.nodes[2].condition, disk_of('F'));
    verdict_judge(&facts, &verdict_default_limits, &verdict);
    ck_assert_ptr_nonnull(find(FINDING_DOWN));
    ck_assert_ptr_null(find(FINDING_DISK_FAULT));
}
END_TEST

/* An older build reports no fault when it cannot store the start count of its peer. */
START_TEST(a_full_node_that_refuses_its_peer_is_no_cut_network)
{
    make_disks("hh", "..");
    world.leader = NODES_MAX;
    world.nodes[0].disk_full = true;
    cut_off(0);
    for (unsigned observer = 0; observer < 2; observer++) {
        ask(observer);
        ck_assert_ptr_nonnull(strstr(get(FINDING_NO_QUORUM)->advice, "make space"));
        never_says("network");
        never_says("recover");
    }
}
END_TEST

START_TEST(a_locked_node_that_nobody_hears_may_have_a_full_disk)
{
    make_disks("hh", ".M");
    observe(0);
    facts.nodes[0].state = FACTS_READY;
    facts.nodes[1].state = FACTS_LOCKED; /* so it answers only pings */
    facts.nodes[1].disk_full = false;
    verdict_judge(&facts, &verdict_default_limits, &verdict);
    ck_assert_ptr_nonnull(strstr(verdict.findings.all[0].advice, "started on a full disk"));
    never_says("mend the network");
    never_says("recover");
}
END_TEST

START_TEST(only_a_damaged_log_may_need_a_recovery)
{
    make_disks("hh", ".D");
    ask(0);
    ck_assert_ptr_nonnull(strstr(get(FINDING_NO_QUORUM)->advice, "cluster recover"));
    ck_assert_ptr_nonnull(strstr(get(FINDING_DISK_FAULT)->advice, FINDING_LATER));
}
END_TEST

START_TEST(a_doubtful_node_neither_counts_nor_serves)
{
    make_disks("hhw", ".g.");
    world.nodes[1].state = FACTS_STARTING;
    observe(0);
    ck_assert_str_eq(verdict.headline,
                     "degraded: 2 of 3 voters, b has returned with an older copy, " NONE);
    ck_assert_uint_eq(verdict.findings.count, 1);
    make_disks("hh", ".t");
    observe(0);
    ck_assert_str_eq(verdict.headline, WAIT "1 of 2 voters, b has a doubtful count of starts");
    ck_assert_uint_eq(verdict.outlook.spare_keys, 0);
    ck_assert_ptr_nonnull(strstr(get(FINDING_NO_QUORUM)->advice, "caught it up"));
    never_says("network");
}
END_TEST

static const struct {
    const char *layout, *disks, *advice;
} doubts[] = {
    {"hhw", ".gK", "start and unlock the other voters"},
    {"hhr", ".gK", "start c, and wait"},
    {"hhr", ".g.", "does not end by itself"},
    {"hh", "gt", "does not end by itself"},
    {"hhhhr", ".gg.K", "does not end by itself"},
};

START_TEST(without_a_leader_the_advice_names_what_can_end_a_doubt)
{
    make_disks(doubts[_i].layout, doubts[_i].disks);
    world.leader = NODES_MAX;
    ask(0);
    ck_assert_ptr_nonnull(strstr(get(FINDING_NO_QUORUM)->advice, doubts[_i].advice));
    ck_assert_ptr_nonnull(strstr(get(FINDING_DOUBTFUL)->advice, "advises for the quorum"));
}
END_TEST

START_TEST(many_replicas_share_an_entry_without_the_cause_of_one)
{
    struct finding entry;

    make_disks("hrrr", ".OOD");
    observe(0);
    ck_assert(digest_entry(&facts, &verdict.findings, 0, &entry));
    ck_assert_str_eq(entry.what, "3 replicas cannot write to their disks (b, c, d)");
}
END_TEST

START_TEST(a_node_alone_names_its_disk_and_not_its_links)
{
    make_disks("hh", "M.");
    observe(0);
    verdict_judge_node(&facts, 0, true, &verdict.findings);
    ck_assert_ptr_nonnull(find(FINDING_DISK_FAULT));
    ck_assert_ptr_null(find(FINDING_DEAF));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("disks");
    TCase *tcase = tcase_create("disks");

    tcase_add_loop_test(tcase, disks_are_named_and_the_network_is_not_blamed, 0,
                        (int)(sizeof(rows) / sizeof(rows[0])));
    tcase_add_test(tcase, a_warning_has_the_figures_unless_the_build_is_older);
    tcase_add_test(tcase, a_majority_without_space_is_told_the_way_out);
    tcase_add_loop_test(tcase, each_fault_has_its_problem_and_its_remedy, DISK_FAULT_FULL,
                        DISK_FAULT_COUNT);
    tcase_add_test(tcase, programs_still_get_disk_full_for_a_node_that_cannot_write);
    tcase_add_test(tcase, a_node_without_connections_calls_no_peer_down);
    tcase_add_test(tcase, a_silent_witness_may_have_started_on_a_full_disk);
    tcase_add_test(tcase, the_last_report_of_a_dead_node_does_not_excuse_it);
    tcase_add_test(tcase, a_full_node_that_refuses_its_peer_is_no_cut_network);
    tcase_add_test(tcase, a_locked_node_that_nobody_hears_may_have_a_full_disk);
    tcase_add_test(tcase, only_a_damaged_log_may_need_a_recovery);
    tcase_add_test(tcase, a_doubtful_node_neither_counts_nor_serves);
    tcase_add_loop_test(tcase, without_a_leader_the_advice_names_what_can_end_a_doubt, 0,
                        sizeof doubts / sizeof *doubts);
    tcase_add_test(tcase, many_replicas_share_an_entry_without_the_cause_of_one);
    tcase_add_test(tcase, a_node_alone_names_its_disk_and_not_its_links);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
