/* Tests the verdict on a pair in which one node refuses the other one, or a copy of it. */
#include "health/verdict.h"

#include <string.h>

#include "tests/lib/test.h"

static struct facts facts;
static struct verdict verdict;

static const struct {
    enum peer_fault fault;
    const char *what, *advice;
} causes[] = {
    {PEER_FAULT_ROLLED_BACK, "rolled back", "cluster recover"},
    {PEER_FAULT_OTHER_KEY, "another TLS key", "folder tls"},
    {PEER_FAULT_OTHER_GENERATION, "another generation", "logs say that they are left out"},
    {PEER_FAULT_OLD_BUILD, "too old", "install"},
    {PEER_FAULT_CERTIFICATE, "certificate", "clocks"},
    {PEER_FAULT_UNKNOWN, "do not know each other", "peer address"},
};

/* The node a finds @fault with b. The command reaches both. */
static void observe(enum peer_fault fault, unsigned observer, bool linked)
{
    facts = (struct facts){.node_count = 2};
    for (unsigned i = 0; i < 2; i++) {
        facts.nodes[i] = (struct facts_node){.name = {(char)('a' + i)},
                                             .kind = NODE_KIND_HSM,
                                             .voter = true,
                                             .leader = linked && i == 0,
                                             .self = i == observer,
                                             .connected = linked || i == observer,
                                             .unheard_known = true,
                                             .unheard = linked ? 0 : FACTS_BIT(1 - i),
                                             .state = FACTS_READY};
    }
    facts.nodes[0].condition.peers[fault] = FACTS_BIT(1);
    verdict_judge(&facts, &verdict_default_limits, &verdict);
}

static const struct finding *find(enum finding_kind kind)
{
    unsigned i = 0;

    while (i < verdict.findings.count && verdict.findings.all[i].kind != kind) {
        i++;
    }
    ck_assert_uint_lt(i, verdict.findings.count);
    return &verdict.findings.all[i];
}

START_TEST(a_doubtful_node_that_cannot_write_is_not_given_up)
{
    observe(PEER_FAULT_ROLLED_BACK, 1, false);
    facts.nodes[1].condition.disk =
        (struct disk_state){.fault = DISK_FAULT_INODES, .doubt = DISK_DOUBT_LOG};
    verdict_judge(&facts, &verdict_default_limits, &verdict);
    ck_assert_int_eq(find(FINDING_DOUBTFUL)->node, 1);
    for (unsigned i = 0; i < verdict.findings.count; i++) {
        ck_assert_ptr_null(strstr(verdict.findings.all[i].advice, "cluster recover"));
    }
}
END_TEST

START_TEST(a_refusal_names_its_cause_and_not_the_network)
{
    for (unsigned observer = 0; observer < 2; observer++) {
        observe(causes[_i].fault, observer, false);
        ck_assert_int_eq(find(FINDING_REFUSED)->node, 1);
        ck_assert_ptr_nonnull(strstr(find(FINDING_REFUSED)->what, causes[_i].what));
        ck_assert_ptr_nonnull(strstr(find(FINDING_REFUSED)->advice, causes[_i].advice));
        for (unsigned i = 0; i < verdict.findings.count; i++) {
            ck_assert_ptr_null(strstr(verdict.findings.all[i].advice, "network"));
        }
    }
}
END_TEST

START_TEST(a_refused_copy_neither_degrades_the_cluster_nor_hides_a_cut)
{
    observe(PEER_FAULT_DUPLICATE, 0, true);
    ck_assert_int_eq(find(FINDING_DUPLICATE)->node, 1);
    ck_assert_int_eq(verdict.health, VERDICT_HEALTHY);
    observe(PEER_FAULT_DUPLICATE, 0, false);
    ck_assert_int_eq(find(FINDING_CUT_OFF)->node, 1);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("refusals");
    TCase *tcase = tcase_create("refusals");

    tcase_add_loop_test(tcase, a_refusal_names_its_cause_and_not_the_network, 0,
                        (int)(sizeof(causes) / sizeof(causes[0])));
    tcase_add_test(tcase, a_refused_copy_neither_degrades_the_cluster_nor_hides_a_cut);
    tcase_add_test(tcase, a_doubtful_node_that_cannot_write_is_not_given_up);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
