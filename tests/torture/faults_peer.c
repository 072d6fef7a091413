/* These cases of qh-faults test nodes with a wrong identity. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "tests/lib/certs.h"
#include "tests/torture/faults.h"
#include "tests/lib/driver.h"

#define VALUE_SIZE 600u

/* Give @node its own certificate directory, with a copy of the cluster's authority. */
static void make_tls(struct scenario *scenario, struct cluster_node *node)
{
    char *from = driver_format("%s/ca.crt", scenario->cluster.tls_dir);
    char *from_key = driver_format("%s/ca.key", scenario->cluster.tls_dir);
    char *to;
    char *to_key;

    node->tls_dir = driver_format("%s/tls-%s", scenario->dir, node->name);
    if (mkdir(node->tls_dir, 0700) != 0) {
        abort();
    }
    to = driver_format("%s/ca.crt", node->tls_dir);
    to_key = driver_format("%s/ca.key", node->tls_dir);
    scenario_copy(from, to);
    scenario_copy(from_key, to_key);
    free(from);
    free(from_key);
    free(to);
    free(to_key);
}

static bool any_status(struct cluster *cluster, const void *unused)
{
    (void)cluster;
    (void)unused;
    return true;
}

/* Start n3 and check that it never learns of a leader, that both sides log why, and that the others
 * continue. One of the logs must contain @text. */
static void stays_outside(struct scenario *scenario, const char *text)
{
    struct cluster_node *stranger = &scenario->cluster.nodes[2];
    long from = cluster_log_size(stranger);
    long from_first = cluster_log_size(&scenario->cluster.nodes[0]);

    cluster_start(stranger);
    if (!scenario_expect(scenario,
                         cluster_wait_log(stranger, from, text, FAULTS_WAIT_MS) ||
                             cluster_log_has(&scenario->cluster.nodes[0], from_first, text),
                         "neither log says \"%s\"", text) ||
        !scenario_goes_on(scenario)) {
        return;
    }
    (void)scenario_expect(scenario,
                          cluster_wait(&scenario->cluster, any_status, NULL, FAULTS_WAIT_MS),
                          "a node does not tell its status");
    (void)scenario_expect(scenario,
                          stranger->process.state == PROCESS_DOWN || stranger->status.leader == 0,
                          "%s got to know the leader", stranger->name);
    cluster_kill(stranger);
    if (scenario->why[0] == '\0') {
        (void)scenario_finish(scenario);
    }
}

/* Start three members and kill the third, which the case then restarts with another identity. */
static bool begin_without_third(struct scenario *scenario)
{
    if (!scenario_begin(scenario, 3, VALUE_SIZE)) {
        return false;
    }
    cluster_kill(&scenario->cluster.nodes[2]);
    return scenario_goes_on(scenario);
}

static void case_foreign_authority(struct scenario *scenario)
{
    struct cluster_node *node;

    if (!begin_without_third(scenario)) {
        return;
    }
    node = &scenario->cluster.nodes[2];
    make_tls(scenario, node);
    certs_make_node_foreign(node->tls_dir, node->name);
    stays_outside(scenario, "TLS failed");
}

static void case_expired(struct scenario *scenario)
{
    struct cluster_node *node;

    if (!begin_without_third(scenario)) {
        return;
    }
    node = &scenario->cluster.nodes[2];
    make_tls(scenario, node);
    certs_make_node_expired(node->tls_dir, node->name);
    stays_outside(scenario, "peers will refuse this node's certificate");
}

/* n3 has a certificate of the right authority with the name n2. */
static void case_other_name(struct scenario *scenario)
{
    struct cluster_node *node;

    if (!begin_without_third(scenario)) {
        return;
    }
    node = &scenario->cluster.nodes[2];
    make_tls(scenario, node);
    certs_make_subject(node->tls_dir, node->name, "n2");
    stays_outside(scenario, "the peer is not who it should be");
}

/* The node has the right name and authority, but was made for another cluster. */
static void case_other_cluster(struct scenario *scenario)
{
    struct cluster *cluster = &scenario->cluster;
    char saved[sizeof cluster->id];

    if (!begin_without_third(scenario)) {
        return;
    }
    memcpy(saved, cluster->id, sizeof saved);
    memset(cluster->id, 'a', CLUSTER_ID_LENGTH);
    if (scenario_recreate(scenario, &cluster->nodes[2])) {
        memcpy(cluster->id, saved, sizeof saved);
        stays_outside(scenario, "the peer is not who it should be");
    }
}

/* The node is recreated under a member's name, but not added to the cluster. */
static void case_other_id(struct scenario *scenario)
{
    if (begin_without_third(scenario) && scenario_recreate(scenario, &scenario->cluster.nodes[2])) {
        stays_outside(scenario, "the peer is not who it should be");
    }
}

static void case_other_directory(struct scenario *scenario)
{
    struct cluster_node *node;

    if (!begin_without_third(scenario)) {
        return;
    }
    node = &scenario->cluster.nodes[2];
    /* n2 is running, but that must not be the reason for the refusal. */
    scenario_copy(scenario->cluster.nodes[1].dir, node->dir);
    if (scenario_refuses(scenario, node, "its directory belongs to another node", node->dir)) {
        (void)scenario_finish(scenario);
    }
}

static void case_second_process(struct scenario *scenario)
{
    struct cluster_node *twin;

    if (!scenario_begin(scenario, 3, VALUE_SIZE)) {
        return;
    }
    /* The twin has its own control socket and port, but the directory of n1. */
    twin = cluster_add_node(&scenario->cluster, "twin", scenario->cluster.tls_dir);
    free(twin->dir);
    twin->dir = driver_format("%s", scenario->cluster.nodes[0].dir);
    if (scenario_refuses(scenario, twin, twin->dir, "pid")) {
        (void)scenario_goes_on(scenario);
    }
}

/* n3 learns of its rollback, catches up, and then replaces n2 in the majority. */
static void catches_up(struct scenario *scenario)
{
    struct cluster *cluster = &scenario->cluster;
    struct cluster_node *node = &cluster->nodes[2];
    long from = cluster_log_size(node);

    cluster_start(node);
    if (scenario_expect(scenario,
                        cluster_wait_log(node, from, "disk was rolled back", FAULTS_WAIT_MS),
                        "%s does not notice its rollback", node->name) &&
        scenario_expect(scenario,
                        cluster_wait_log(node, from, "a member like any other", FAULTS_WAIT_MS),
                        "%s stays doubtful", node->name)) {
        cluster_kill(&cluster->nodes[1]);
        (void)(scenario_goes_on(scenario) && scenario_finish(scenario));
    }
}

/* The directory is rolled back by one start, and the peers remember the newer start. */
static void case_rolled_back(struct scenario *scenario)
{
    struct cluster_node *node;
    char *backup;

    if (!begin_without_third(scenario)) {
        return;
    }
    node = &scenario->cluster.nodes[2];
    backup = driver_format("%s/backup", scenario->dir);
    scenario_copy(node->dir, backup);
    cluster_start(node);
    if (scenario_expect(scenario,
                        cluster_wait(&scenario->cluster, cluster_has_leader, NULL, FAULTS_WAIT_MS),
                        "%s does not come back", node->name) &&
        scenario_goes_on(scenario)) {
        cluster_kill(node);
        scenario_copy(backup, node->dir);
        catches_up(scenario);
    }
    free(backup);
}

const struct faults_entry faults_peer_cases[] = {
    {"a_certificate_of_a_foreign_authority_is_refused", case_foreign_authority},
    {"an_expired_certificate_is_refused", case_expired},
    {"a_certificate_of_another_name_is_refused", case_other_name},
    {"a_node_of_another_cluster_is_refused", case_other_cluster},
    {"a_node_made_anew_but_not_added_is_refused", case_other_id},
    {"another_node's_directory_is_refused", case_other_directory},
    {"a_directory_in_use_is_refused", case_second_process},
    {"a_directory_from_a_backup_counts_when_it_has_caught_up", case_rolled_back},
    {NULL, NULL},
};
