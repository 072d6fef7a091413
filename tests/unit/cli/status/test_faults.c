/* Tests what `node status` says about the faults that a node reports about itself. */
#include "cli/status/faults.h"

#include <stdlib.h>
#include <string.h>

#include "tests/lib/test.h"

static char alpha[] = "alpha", beta[] = "beta", gamma_name[] = "gamma";
static Quadhsm__NodeState state;
static Quadhsm__NodeCondition condition;
static char *text;

static void setup(void)
{
    quadhsm__node_state__init(&state);
    quadhsm__node_condition__init(&condition);
    state.node = alpha;
    state.condition = &condition;
    text = NULL;
}

static void teardown(void)
{
    free(text);
}

static void print(void)
{
    struct output output = {0};
    size_t size = 0;

    free(text);
    output.out = open_memstream(&text, &size);
    ck_assert_ptr_nonnull(output.out);
    faults_print_node(&state, &output);
    ck_assert_int_eq(fclose(output.out), 0);
}

static void says(const char *part)
{
    ck_assert_msg(strstr(text, part) != NULL, "not said: %s\n%s", part, text);
}

START_TEST(a_node_without_a_fault_and_a_released_node_add_no_line)
{
    json_t *object;

    print();
    ck_assert_str_eq(text, "");
    state.condition = NULL;
    print();
    ck_assert_str_eq(text, "");
    object = faults_add_node_json(&state, json_object());
    ck_assert(json_is_null(json_object_get(object, "condition")));
    ck_assert(json_is_array(json_object_get(object, "findings")));
    json_decref(object);
}
END_TEST

START_TEST(each_fault_has_a_line_and_a_finding)
{
    char *names[] = {beta, gamma_name};
    json_t *object;

    condition.disk_wait_ms = 2500;
    condition.catching_up = true;
    condition.catch_up_percent = 80;
    condition.n_unheard = 2;
    condition.unheard = names;
    condition.n_unresolved = 1;
    condition.unresolved = names + 1;
    print();
    says("the disk of alpha has stalled, and a write has waited for 2.5 s: check");
    says("alpha is catching up (80 %): wait");
    says("alpha cannot resolve the host name of gamma: check");
    says("alpha hears nothing from beta, gamma: run");
    object = faults_add_node_json(&state, json_object());
    ck_assert_uint_eq(json_array_size(json_object_get(object, "findings")), 4);
    ck_assert_uint_eq(
        json_array_size(json_object_get(json_object_get(object, "condition"), "unheard")), 2);
    json_decref(object);
}
END_TEST

START_TEST(a_stalled_disk_of_a_peer_is_named_while_the_peer_is_heard)
{
    Quadhsm__PeerLink link, *links[] = {&link};
    char *names[] = {beta};

    quadhsm__peer_link__init(&link);
    link.node = beta;
    link.disk_wait_ms = 2500;
    state.n_peer_links = 1;
    state.peer_links = links;
    print();
    says("the disk of beta has stalled, and a write has waited for 2.5 s: check");
    condition.n_unheard = 1;
    condition.unheard = names;
    print();
    ck_assert_ptr_null(strstr(text, "disk"));
}
END_TEST

START_TEST(a_replacement_is_advised_only_if_a_majority_can_make_it)
{
    condition.disk_wait_ms = 2500;
    print();
    says("run `quadhsm node replace alpha`");
    state.no_quorum = true;
    print();
    says("changes wait");
    ck_assert_ptr_null(strstr(text, "replace"));
}
END_TEST

START_TEST(more_names_than_a_cluster_has_are_left_out)
{
    char room[NODES_MAX][8];
    char *names[NODES_MAX];

    for (unsigned i = 0; i < NODES_MAX; i++) {
        (void)snprintf(room[i], sizeof(room[i]), "n%u", i + 1);
        names[i] = room[i];
    }
    condition.n_unheard = NODES_MAX;
    condition.unheard = names;
    print();
    says("n29, n30 and 33 more: run");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("faults");
    TCase *tcase = tcase_create("faults");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_node_without_a_fault_and_a_released_node_add_no_line);
    tcase_add_test(tcase, each_fault_has_a_line_and_a_finding);
    tcase_add_test(tcase, a_stalled_disk_of_a_peer_is_named_while_the_peer_is_heard);
    tcase_add_test(tcase, a_replacement_is_advised_only_if_a_majority_can_make_it);
    tcase_add_test(tcase, more_names_than_a_cluster_has_are_left_out);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
