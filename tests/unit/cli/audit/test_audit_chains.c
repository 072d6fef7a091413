/* Tests the joint check of the audit trail and the uses of keys. Anchors must reveal a node's
 * changes to its own record, although the node signs that record itself. */
#include <inttypes.h>
#include <stdio.h>

#include "cli/audit/merge.h"
#include "cli/audit/verify_chain.h"
#include "cli/audit/verify_file.h"
#include "node/usage/anchor.h"
#include "tests/unit/fixture/hsm_fixture.h"

#define EVENTS_MAX 16u

static struct secret *seed;
static uint8_t public[AUDIT_PUBLIC_SIZE];
static uint8_t chain_id[AUDIT_CHAIN_SIZE] = {5};

/* A block and all the memory that it points to. */
struct block {
    Quadhsm__AuditBlock message;
    ProtobufCBinaryData events[EVENTS_MAX];
    uint8_t texts[EVENTS_MAX][512], links[EVENTS_MAX * AUDIT_LINK_SIZE], before[AUDIT_LINK_SIZE];
    uint8_t link[AUDIT_LINK_SIZE], signature[AUDIT_SIGNATURE_SIZE];
};

static void begin_block(struct block *block, const char *node, uint64_t first,
                        const uint8_t before[AUDIT_LINK_SIZE])
{
    memset(block, 0, sizeof *block);
    quadhsm__audit_block__init(&block->message);
    memcpy(block->before, before, sizeof block->before);
    memcpy(block->link, before, sizeof block->link);
    block->message.cluster = (ProtobufCBinaryData){16, (uint8_t *)(uintptr_t)hsm_cluster};
    block->message.first_event = first;
    block->message.oldest_event = 1;
    block->message.events = block->events;
    block->message.before = (ProtobufCBinaryData){sizeof block->before, block->before};
    if (node[0] != '\0') {
        block->message.node = (char *)(uintptr_t)node;
        block->message.chain = (ProtobufCBinaryData){sizeof chain_id, chain_id};
    }
}

static void add_event(struct block *block, const char *node, const char *operation,
                      const char *details)
{
    size_t index = block->message.n_events++;
    Quadhsm__AuditEvent event;
    size_t size;

    quadhsm__audit_event__init(&event);
    event.number = block->message.first_event + index;
    event.node = (char *)(uintptr_t)node;
    event.operation = (char *)(uintptr_t)operation;
    event.details = (char *)(uintptr_t)details;
    size = quadhsm__audit_event__pack(&event, block->texts[index]);
    block->events[index] = (ProtobufCBinaryData){size, block->texts[index]};
    audit_link(block->link, (struct bytes){block->texts[index], size}, block->link);
    memcpy(block->links + index * AUDIT_LINK_SIZE, block->link, AUDIT_LINK_SIZE);
}

static void end_block(struct block *block, uint64_t number, bool end)
{
    struct audit_head head = {
        .block = block->message.chain.len > 0 ? 0 : number,
        .next_event = block->message.first_event + block->message.n_events,
        .oldest_event = 1,
        .end = end,
    };

    block->message.number = head.block;
    block->message.end = end;
    block->message.links =
        (ProtobufCBinaryData){block->message.n_events * AUDIT_LINK_SIZE, block->links};
    if (block->message.chain.len > 0) {
        audit_usage_name(hsm_cluster, block->message.node, chain_id, head.cluster);
    } else {
        memcpy(head.cluster, hsm_cluster, sizeof head.cluster);
    }
    memcpy(head.link, block->link, sizeof head.link);
    ck_assert_int_eq(audit_sign(seed, &head, block->signature), QH_OK);
    block->message.signature = (ProtobufCBinaryData){sizeof block->signature, block->signature};
}

/* A sequence of uses at alpha, with an anchor after the first @anchored uses. */
struct scenario {
    struct block trail, trail_end, uses, usage_end;
    char anchor[USAGE_ANCHOR_TEXT_ROOM];
};

static void make_uses(struct scenario *scenario, unsigned count, unsigned anchored,
                      const char *word)
{
    static const uint8_t zero[AUDIT_LINK_SIZE];
    struct usage_head head = {.first = 1, .last = anchored};

    memcpy(head.chain, chain_id, sizeof head.chain);
    begin_block(&scenario->uses, "alpha", 1, zero);
    for (unsigned i = 1; i <= count; i++) {
        add_event(&scenario->uses, "", i == 2 ? word : "sign", "");
        if (i == anchored) {
            memcpy(head.link, scenario->uses.link, sizeof head.link);
            usage_anchor_text(&head, scenario->anchor);
        }
    }
    end_block(&scenario->uses, 1, false);
    begin_block(&scenario->usage_end, "alpha", count + 1, scenario->uses.link);
    end_block(&scenario->usage_end, 1, true);
}

static void make_trail(struct scenario *scenario)
{
    static const uint8_t zero[AUDIT_LINK_SIZE];

    begin_block(&scenario->trail, "", 1, zero);
    add_event(&scenario->trail, "alpha", "node_init", "");
    add_event(&scenario->trail, "alpha", "uses_anchor", scenario->anchor);
    end_block(&scenario->trail, 1, false);
    begin_block(&scenario->trail_end, "", 3, scenario->trail.link);
    end_block(&scenario->trail_end, 1, true);
}

static void setup(void)
{
    ck_assert_int_eq(secret_setup(), QH_OK);
    ck_assert_int_eq(secret_new(32, &seed), QH_OK);
    ck_assert_int_eq(audit_public(seed, public), QH_OK);
}

static void teardown(void)
{
    secret_free(seed);
}

static char nodes[EVENTS_MAX * 16];

static void see(void *data, const Quadhsm__AuditEvent *event)
{
    (void)data;
    (void)snprintf(nodes + strlen(nodes), sizeof nodes - strlen(nodes), "%s%" PRIu64 " ",
                   event->node, event->number);
}

static enum qh_err check(struct scenario *scenario, const char *problem)
{
    struct block *blocks[] = {&scenario->trail, &scenario->trail_end, &scenario->uses,
                              &scenario->usage_end};
    struct audit_chains chains = {.public = public};
    enum qh_err err = QH_OK;

    nodes[0] = '\0';
    for (unsigned i = 0; i < 4 && err == QH_OK; i++) {
        err = audit_chains_add(&chains, &blocks[i]->message, see, NULL);
    }
    if (err == QH_OK) {
        err = audit_chains_end(&chains);
    }
    ck_assert_str_eq(chains.problem, problem);
    audit_chains_close(&chains);
    return err;
}

/* ---- cases ---- */

START_TEST(a_record_that_agrees_with_its_anchor_is_right)
{
    static struct scenario scenario;

    make_uses(&scenario, 5, 3, "sign");
    make_trail(&scenario);
    ck_assert_int_eq(check(&scenario, ""), QH_OK);
    ck_assert_str_eq(nodes, "alpha1 alpha2 alpha1 alpha2 alpha3 alpha4 alpha5 ");
}
END_TEST

START_TEST(a_use_that_the_node_has_changed_and_signed_again_is_found)
{
    static struct scenario scenario;

    make_uses(&scenario, 5, 3, "sign");
    make_trail(&scenario);
    make_uses(&scenario, 5, 3, "verify");
    ck_assert_int_eq(
        check(&scenario, "uses of keys of node alpha: one of the events 1 to 3 was changed: event "
                         "2 of the audit trail says so"),
        QH_ECORRUPT);
}
END_TEST

START_TEST(usage_that_the_node_has_cut_off_are_found)
{
    static struct scenario scenario;

    make_uses(&scenario, 5, 4, "sign");
    make_trail(&scenario);
    make_uses(&scenario, 2, 2, "sign");
    ck_assert_int_eq(check(&scenario,
                           "uses of keys of node alpha: events 3 to 4 were cut off: event 2 of the "
                           "audit trail says that they were there"),
                     QH_ECORRUPT);
}
END_TEST

START_TEST(a_record_that_has_an_anchor_is_missed)
{
    static struct scenario scenario;
    struct audit_chains chains = {.public = public};
    struct audit_missing missing;

    make_uses(&scenario, 5, 4, "sign");
    make_trail(&scenario);
    ck_assert_int_eq(audit_chains_add(&chains, &scenario.trail.message, see, NULL), QH_OK);
    ck_assert_int_eq(audit_chains_add(&chains, &scenario.trail_end.message, see, NULL), QH_OK);
    ck_assert_int_eq(audit_chains_end(&chains), QH_OK);
    ck_assert(audit_missing_find(&chains.nodes, &chains.nodes.list[0], &missing));
    ck_assert_str_eq(missing.what,
                     "events 1 to 4 are missing: event 2 of the audit trail says that they were "
                     "there; the node was lost or did not answer, or its part was taken out of "
                     "the file");
    audit_chains_close(&chains);
}
END_TEST

START_TEST(usage_of_one_node_do_not_pass_for_those_of_another)
{
    static struct scenario scenario;
    char other[] = "beta";

    make_uses(&scenario, 5, 4, "sign");
    make_trail(&scenario);
    scenario.uses.message.node = other;
    ck_assert_int_eq(
        check(&scenario, "uses of keys of node beta: events 1 to 5 are not signed by this key, or "
                         "were changed"),
        QH_ECORRUPT);
}
END_TEST

START_TEST(the_number_of_nodes_has_a_limit)
{
    struct audit_nodes known = {0};
    struct audit_node *node;
    char name[16];

    for (unsigned i = 0; i <= AUDIT_NODES_MAX; i++) {
        (void)snprintf(name, sizeof name, "%u", i);
        ck_assert_int_eq(audit_nodes_get(&known, name, &node),
                         i < AUDIT_NODES_MAX ? QH_OK : QH_ELIMIT);
    }
    ck_assert_int_eq(audit_nodes_get(&known, "0", &node), QH_OK);
    audit_nodes_close(&known);
}
END_TEST

START_TEST(only_an_anchor_is_read_as_one)
{
    struct audit_anchor anchor;
    Quadhsm__AuditEvent event;
    struct usage_head head = {.first = 7, .last = 20};
    char text[USAGE_ANCHOR_TEXT_ROOM] = "", client[] = "app", none[] = "";

    usage_anchor_text(&head, text);
    quadhsm__audit_event__init(&event);
    event.operation = (char *)(uintptr_t) "uses_anchor";
    event.details = text;
    ck_assert(audit_anchor_read(&event, &anchor));
    ck_assert_uint_eq(anchor.first, 7);
    ck_assert_uint_eq(anchor.last, 20);
    event.client = client; /* nodes have none */
    ck_assert(!audit_anchor_read(&event, &anchor));
    event.client = none;
    text[strlen(text) - 1] = '\0';
    ck_assert(!audit_anchor_read(&event, &anchor));
    memset(text + strlen(text), '0', 2);
    ck_assert(!audit_anchor_read(&event, &anchor));
}
END_TEST

/* Clocks differ, and may be set back. */
START_TEST(events_are_shown_by_time_and_each_chain_in_its_order)
{
    static const struct {
        uint64_t number, revision, unix_ms;
    } given[] = {{1, 10, 100}, {2, 11, 300}, {3, 12, 250}, {1, 0, 200}, {2, 0, 400}};
    static const uint64_t expected[] = {1, 1, 2, 3, 2};
    struct spool spool = {0};
    struct audit_lane lanes[2] = {{.spool = &spool}, {.spool = &spool}};
    size_t index;

    for (unsigned i = 0; i < 5; i++) {
        Quadhsm__AuditEvent event;

        quadhsm__audit_event__init(&event);
        event.number = given[i].number;
        event.revision = given[i].revision;
        event.unix_ms = given[i].unix_ms;
        ck_assert_int_eq(audit_merge_put(&spool, &event), QH_OK);
        lanes[event.revision == 0].end = spool_size(&spool);
    }
    lanes[1].at = lanes[0].end;
    for (unsigned i = 0; i < 5; i++) {
        ck_assert_int_eq(audit_merge_next(lanes, 2, &index), QH_OK);
        ck_assert_uint_eq(lanes[index].head->number, expected[i]);
        audit_merge_drop(&lanes[index]);
    }
    ck_assert_int_eq(audit_merge_next(lanes, 2, &index), QH_OK);
    ck_assert_uint_eq(index, 2);
    spool_close(&spool);
}
END_TEST

static Suite *make_suite(void)
{
    Suite *suite = suite_create("audit_chains");
    TCase *tcase = tcase_create("audit_chains");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_record_that_agrees_with_its_anchor_is_right);
    tcase_add_test(tcase, a_use_that_the_node_has_changed_and_signed_again_is_found);
    tcase_add_test(tcase, usage_that_the_node_has_cut_off_are_found);
    tcase_add_test(tcase, a_record_that_has_an_anchor_is_missed);
    tcase_add_test(tcase, usage_of_one_node_do_not_pass_for_those_of_another);
    tcase_add_test(tcase, the_number_of_nodes_has_a_limit);
    tcase_add_test(tcase, only_an_anchor_is_read_as_one);
    tcase_add_test(tcase, events_are_shown_by_time_and_each_chain_in_its_order);
    suite_add_tcase(suite, tcase);
    return suite;
}

TEST_MAIN()
{
    return test_main(make_suite());
}
