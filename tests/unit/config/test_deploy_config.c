/* Tests cluster descriptions: the examples in conf/deploy/, the errors for invalid files, and the
 * hosts' configurations. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "config/deploy_config.h"
#include "config/node_config.h"
#include "tests/lib/test.h"

#define HEAD "cluster: test\nregions: [east, west]\nhosts:\n" /* 3 lines */
#define ALPHA "- {name: alpha, region: east, address: 10.0.0.1}\n"
#define BETA "- {name: beta, region: west, address: 10.0.0.2}\n"

static struct bytes bytes_of(const char *text)
{
    return (struct bytes){.base = (const uint8_t *)text, .size = strlen(text)};
}

static struct deploy_config *takes(const char *path, const char *text)
{
    struct deploy_config *config = NULL;
    char *error = NULL;
    enum qh_err err = deploy_config_parse(path, bytes_of(text), &config, &error);

    ck_assert_msg(err == QH_OK, "%s", error != NULL ? error : "no text");
    ck_assert_ptr_null(error);
    return config;
}

/* The error must contain every string of the NULL-terminated list @wanted. */
static void refuses(const char *text, const char *const *wanted)
{
    struct deploy_config *config = NULL;
    char *error = NULL;

    ck_assert_int_eq(deploy_config_parse("d.yaml", bytes_of(text), &config, &error), QH_ECONFIG);
    ck_assert_ptr_null(config);
    ck_assert_ptr_nonnull(error);
    for (; *wanted != NULL; wanted++) {
        ck_assert_msg(strstr(error, *wanted) != NULL, "wanted: %s\ngot:    %s", *wanted, error);
    }
    free(error);
}

#define REFUSES(text, ...) refuses(text, (const char *const[]){__VA_ARGS__, NULL})

static void survives(const char *text, const char *wanted)
{
    struct deploy_config *config = takes("d.yaml", text);
    char got[DEPLOY_SURVIVES_ROOM];

    deploy_config_survives(config, got);
    ck_assert_str_eq(got, wanted);
    deploy_config_free(config);
}

START_TEST(examples_load_and_their_hosts_get_valid_configurations)
{
    static const char *const names[] = {"pair", "quad", "quad-witness", "four-regions"};
    static const unsigned counts[] = {3, 5, 5, 8};
    const char *top = getenv("top_srcdir");
    struct deploy_config *config = NULL;
    char path[4096];
    char *error = NULL;

    (void)snprintf(path, sizeof(path), "%s/conf/deploy/%s.yaml", top != NULL ? top : ".",
                   names[_i]);
    ck_assert_msg(deploy_config_load(path, &config, &error) == QH_OK, "%s",
                  error != NULL ? error : path);
    ck_assert_uint_eq(config->host_count, counts[_i]);
    for (unsigned i = 0; i < config->host_count; i++) {
        struct node_config *node = NULL;
        char *text = NULL;

        ck_assert_int_eq(
            deploy_config_node(config, &config->hosts[i], &config->hosts[i].unlock, &text), QH_OK);
        ck_assert_int_eq(strncmp(text, DEPLOY_NODE_MARK "\n", strlen(DEPLOY_NODE_MARK) + 1), 0);
        ck_assert_msg(node_config_parse("node.yaml", bytes_of(text), 1, &node, &error) == QH_OK,
                      "%s", error != NULL ? error : text);
        ck_assert_str_eq(node->node, config->hosts[i].name);
        ck_assert_int_eq(node->kind, config->hosts[i].kind);
        ck_assert_int_eq(node->cross_region, 1);
        ck_assert_str_eq(node->peer_advertise.host, config->hosts[i].address);
        ck_assert_str_eq(node->peer_listen.host, config->hosts[i].listen);
        node_config_free(node);
        free(text);
    }
    deploy_config_free(config);
}
END_TEST

START_TEST(small_file_gets_the_defaults)
{
    struct deploy_config *config = takes("/etc/q/d.yaml", HEAD ALPHA BETA);

    ck_assert_str_eq(config->admin, "admin");
    ck_assert_str_eq(config->output, "/etc/q/test");
    ck_assert_ptr_null(config->packages);
    ck_assert(!config->chaos);
    ck_assert_uint_eq(config->client_port, 7600);
    ck_assert_uint_eq(config->peer_port, 7601);
    ck_assert(config->cross_region);
    ck_assert_str_eq(config->hosts[1].ssh.host, "10.0.0.2");
    ck_assert_str_eq(config->hosts[1].ssh.user, "");
    ck_assert(!config->hosts[1].ssh.sudo);
    deploy_config_free(config);
}
END_TEST

START_TEST(host_inherits_ssh_and_may_differ)
{
    struct deploy_config *config =
        takes("/q/d.yaml", "cluster: test\nregions: [east]\n"
                           "ssh: {user: ops, port: 2222, identity: id, sudo: true}\nhosts:\n" ALPHA
                           "- name: beta\n  region: east\n  address: 10.0.0.2\n"
                           "  ssh: {host: b.example, identity: /k/b, sudo: false}\n");

    ck_assert_str_eq(config->hosts[0].ssh.identity, "/q/id");
    ck_assert(config->hosts[0].ssh.sudo);
    ck_assert_str_eq(config->hosts[1].ssh.host, "b.example");
    ck_assert_str_eq(config->hosts[1].ssh.user, "ops");
    ck_assert_uint_eq(config->hosts[1].ssh.port, 2222);
    ck_assert_str_eq(config->hosts[1].ssh.identity, "/k/b");
    ck_assert(!config->hosts[1].ssh.sudo);
    ck_assert(!config->cross_region);
    deploy_config_free(config);
}
END_TEST

START_TEST(all_problems_are_named_with_their_lines)
{
    REFUSES(HEAD ALPHA "- {name: alpha, region: est, address: 10.0.0.1}\n"
                       "partitions: [{name: a}, {name: a, claimable: 5}]\n",
            "d.yaml:5: hosts[2].name: \"alpha\" is the name of two hosts",
            "d.yaml:5: hosts[2].region: \"est\" is not among the regions",
            "d.yaml:5: hosts[2].address: 10.0.0.1 is also the address of alpha",
            "d.yaml:6: partitions[2].name: \"a\" is the name of two partitions",
            "d.yaml:6: partitions[2].claimable: \"5\" is not an allowed");
    REFUSES("cluster: test\nregion: [east]\nhosts:\n" ALPHA,
            "d.yaml:2: region: is not a known key here; use one of cluster",
            "regions: is missing; write for example regions: [east, west]");
    REFUSES(HEAD "- {name: alpha, region: east}\n",
            "d.yaml:4: hosts[1].address: is missing; write for example address: 10.0.0.1");
    REFUSES(HEAD ALPHA BETA "clients: [{name: www1, partitions: [web]}, {name: admin}]\n",
            "clients[1].partitions: \"web\" is not among the partitions",
            "clients[2].name: \"admin\" is the name of two clients");
    REFUSES(HEAD ALPHA "peer_port: 7600\n", "peer_port: is the same as the other port");
}
END_TEST

/* Released builds read an empty list like a missing key. */
START_TEST(client_with_an_empty_list_may_use_all_partitions)
{
    struct deploy_config *config =
        takes("d.yaml", HEAD ALPHA "clients: [{name: a, partitions: []}]\n");

    ck_assert_uint_eq(config->client_count, 1);
    ck_assert_uint_eq(config->clients[0].rights.partitions, 0);
    deploy_config_free(config);
}
END_TEST

START_TEST(names_that_ssh_would_take_for_options_are_refused)
{
    REFUSES("ssh: {user: \"-oProxyCommand=x\"}\n" HEAD ALPHA,
            "ssh.user: \"-oProxyCommand=x\" is not");
    REFUSES(HEAD "- name: a\n  region: east\n  address: 10.0.0.1\n  ssh: {host: \"-v\"}\n",
            "d.yaml:7: hosts[1].ssh.host: \"-v\" is not");
    REFUSES(HEAD "- name: a\n  region: east\n  address: 10.0.0.1\n  ssh: {host: \"a b\"}\n",
            "hosts[1].ssh.host");
}
END_TEST

#define OMEGA "- {name: omega, region: west, address: 10.0.0.9, role: witness}\n"
#define PSI "- {name: psi, region: west, address: 10.0.0.8, role: witness}\n"

START_TEST(useless_layouts_are_refused)
{
    REFUSES(HEAD OMEGA, "d.yaml:3: hosts: are witnesses only");
    REFUSES(HEAD ALPHA OMEGA, "d.yaml:3: hosts: are one hsm and a witness");
    REFUSES(HEAD ALPHA BETA OMEGA PSI, "d.yaml:3: hosts: are a majority of witnesses");
}
END_TEST

START_TEST(layout_is_described_by_the_losses_it_survives)
{
    survives("cluster: t\nregions: [east]\nhosts:\n" ALPHA,
             "with one host lost: no key can be used");
    survives(HEAD ALPHA BETA,
             "with one host lost: keys can be used, changes wait; with one region lost: keys "
             "can be used, changes wait. A witness in a third place lets changes go on");
    survives("cluster: t\nregions: [east, west, north]\nhosts:\n" ALPHA BETA
             "- {name: o, region: north, address: 10.0.0.3, role: witness}\n",
             "with one host lost: everything works; with one region lost: everything works");
}
END_TEST

/* Each host has all keys, and a region of its own until there are NODES_MAX regions. */
static const char *large_file(unsigned hosts, unsigned voters, unsigned preferred)
{
    static char text[CONFIG_FILE_SIZE_MAX];
    FILE *file = fmemopen(text, sizeof(text), "w");

    (void)fputs("cluster: t\nrepair_after: 1m\nregions:\n", file);
    for (unsigned i = 0; i < NODES_MAX; i++) {
        (void)fprintf(file, "- r%u\n", i);
    }
    (void)fputs("prefer:\n", file);
    for (unsigned i = 0; i < preferred; i++) {
        (void)fprintf(file, "- r%u\n", i);
    }
    (void)fputs("hosts:\n", file);
    for (unsigned i = 0; i < hosts; i++) {
        (void)fprintf(file,
                      "- {name: n%u, region: r%u, address: 10.0.0.%u, role: %s, listen: 0.0.0.0, "
                      "ssh: {host: h, user: u, port: 1, identity: i, config: c, sudo: true}}\n",
                      i, i % NODES_MAX, i + 1, i < voters ? "hsm" : "replica");
    }
    ck_assert_int_eq(fclose(file), 0);
    return text;
}

START_TEST(limits_hold_on_both_sides)
{
    struct deploy_config *config =
        takes("d.yaml", large_file(NODES_MAX, VOTERS_MAX, PREFERRED_REGIONS_MAX));

    ck_assert_uint_eq(config->host_count, NODES_MAX);
    deploy_config_free(config);
    REFUSES(large_file(NODES_MAX + 1, 3, 1), "hosts: has 65 entries; write 1 to 64");
    REFUSES(large_file(NODES_MAX, VOTERS_MAX + 1, 1), "hosts: have 17 voters");
    REFUSES(large_file(NODES_MAX, 3, PREFERRED_REGIONS_MAX + 1), "prefer: has 17 entries");
    deploy_config_free(takes("d.yaml", HEAD ALPHA "repair_after: 5s\n"));
    deploy_config_free(takes("d.yaml", HEAD ALPHA "repair_after: 30d\n"));
    REFUSES(HEAD ALPHA "repair_after: 4s\n", "write off, or 5 seconds to 30 days");
    REFUSES(HEAD ALPHA "repair_after: 30d1s\n", "is not a time for repairs");
}
END_TEST

#define RHO "- {name: rho, region: west, address: 10.0.0.7, role: replica}\n"

START_TEST(replicas_do_not_count_as_voters)
{
    REFUSES(HEAD RHO, "hosts: have no node that can lead");
    REFUSES(HEAD RHO OMEGA, "hosts: have no node that can lead");
    REFUSES(HEAD ALPHA RHO OMEGA, "hosts: need more hsm nodes than witnesses");
    survives(HEAD ALPHA RHO, "with one host lost: keys can be used, changes wait; with one region "
                             "lost: keys can be used, changes wait. Replicas do not vote. Changes "
                             "go on if each region has fewer than half of the voters");
}
END_TEST

static bool is_cross_region(const char *text)
{
    struct deploy_config *config = takes("d.yaml", text);
    bool cross_region = config->cross_region;

    deploy_config_free(config);
    return cross_region;
}

START_TEST(far_replicas_change_the_timing_only_with_repair)
{
    ck_assert(!is_cross_region(HEAD ALPHA RHO));
    ck_assert(!is_cross_region(HEAD ALPHA RHO "repair_after: off\n"));
    ck_assert(is_cross_region(HEAD ALPHA RHO "repair_after: 10m\n"));
    ck_assert(is_cross_region(HEAD ALPHA BETA RHO));
    ck_assert(is_cross_region(HEAD ALPHA)); /* released builds count an empty region */
}
END_TEST

START_TEST(preferred_regions_must_be_able_to_lead)
{
    REFUSES(HEAD ALPHA RHO "prefer: [east, est, west, east]\n",
            "prefer[2]: \"est\" has no host that can lead",
            "prefer[3]: \"west\" has no host that can lead", "prefer[4]: \"east\" is there twice");
    deploy_config_free(takes("d.yaml", HEAD ALPHA RHO "prefer: [west]\nrepair_after: 1h\n"));
}
END_TEST

#define TRANSIT "transit: {listen: '[::]:8200', certificate: g.crt, key: g.key}"

START_TEST(gateway_gets_a_valid_configuration)
{
    struct deploy_config *config =
        takes("/d/d.yaml", HEAD ALPHA
              "ssh: {user: ops}\ngateways:\n"
              "- {name: g, address: 10.0.0.1, " TRANSIT ", metrics: {listen: '127.0.0.1:1'},\n"
              "   kmip: {listen: '0.0.0.0:5696', certificate: k.crt, key: k.key},\n"
              "   xks: {listen: '0.0.0.0:8443', certificate: x.crt, key: x.key,\n"
              "         client_authority: a.pem, client_names: [one.example, two]},\n"
              "   azure: {listen: '0.0.0.0:8444', certificate: x.crt, key: x.key},\n"
              "   kubernetes: {socket: /run/s, partition: \"it's: #1\", user: u, key: k}}\n");
    struct gateway_config *written = NULL;
    char *text = NULL, *error = NULL;

    ck_assert_str_eq(config->gateways[0].host.ssh.user, "ops");
    ck_assert_str_eq(config->gateways[0].transit.key, "/d/g.key");
    ck_assert_int_eq(deploy_config_gateway(&config->gateways[0], &text), QH_OK);
    ck_assert_int_eq(gateway_config_parse("g.yaml", bytes_of(text), &written, &error), QH_OK);
    ck_assert_str_eq(written->kubernetes.partition, "it's: #1");
    ck_assert_str_eq(written->transit.key, DEPLOY_GATEWAY_HOME "/tls.key");
    ck_assert_uint_eq(written->transit.listen.port, 8200);
    ck_assert_str_eq(config->gateways[0].kmip.certificate, "/d/k.crt");
    ck_assert_str_eq(written->kmip.certificate, DEPLOY_GATEWAY_HOME "/kmip.crt");
    ck_assert_uint_eq(written->kmip.listen.port, 5696);
    ck_assert_str_eq(written->xks.port.client_authority, DEPLOY_GATEWAY_HOME "/clients.crt");
    ck_assert_str_eq(written->xks.port.client_names[1], "two");
    ck_assert_str_eq(written->azure.port.key, DEPLOY_GATEWAY_HOME "/azure.key");
    ck_assert_uint_eq(written->metrics_listen.port, 1);
    gateway_config_free(written);
    free(text);
    deploy_config_free(config);
}
END_TEST

START_TEST(metrics_of_the_hardware_keep_the_shared_port)
{
    struct deploy_config *config = takes(
        "d.yaml", HEAD "- {name: a, region: east, address: 10.0.0.1, metrics: {hardware: true}}\n"
                       "metrics_port: 7602\n");
    char *text = NULL;

    ck_assert_int_eq(deploy_config_node(config, config->hosts, &config->hosts[0].unlock, &text),
                     QH_OK);
    ck_assert_ptr_nonnull(
        strstr(text, "metrics:\n  listen: \"10.0.0.1:7602\"\n  hardware: true\n"));
    free(text);
    deploy_config_free(config);
}
END_TEST

START_TEST(controls_that_contradict_each_other_are_refused)
{
    static const char *const rows[][2] = {
        {"unlock: {method: member, file: /k}", "is not used with method: member"},
        {"unlock: {method: passphrase}", "unlock.method"},
        {"backups: {to: backups}", "is a relative path"},
        {"backups: {to: '/mnt/%h'}", "has special characters"},
        {"backups: {to: 'a,pass=x:b', rclone_config: r}", "has special characters"},
        {"backups: {to: 'a:b'}", "rclone_config"},
        {"backups: {to: 'nas:/export/backups'}", "looks like an NFS share"},
        {"backups: {to: 's3://bucket/hsm'}", "is a URL"},
        {"backups: {to: /b, rclone_config: r}", "is not used for a folder"},
        {"backups: {to: /b, daily: 0}", "backups.daily"},
        {"backups: {to: /b}\nbackup_timer: false", "needs the timer"},
        {"unlock: {file: '/a b'}", "is not a path for a key file"},
        {"metrics_port: 7601", "has the port of clients or peers"},
        {"- {name: c, region: east, address: 10.0.0.9, metrics: {hardware: true}}",
         "needs an address"},
        {"shares: {out: s}", "shares.need: is missing"},
        {"recovery: {out: r, need: 3, of: 2}", "is more than the number of shares"},
        {"approvals: {need: 1}\nkeep_deleted: 6d", "write at least 7d"},
        {"approvals: {need: 1}\nofficers: [{name: a, key: a}]", "leaves nobody to replace"},
        {"officers: [{name: a, key: a}, {name: a, key: b}]", "is the name of two officers"},
        {"clients: [{name: c, monitor: true, admin: true}]", "sees only the health"},
    };
    char text[4096];

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        (void)snprintf(text, sizeof text, HEAD ALPHA BETA "%s\n", rows[i][0]);
        REFUSES(text, rows[i][1]);
    }
    REFUSES(HEAD ALPHA "unlock: {method: member}\n", "have no second node");
    (void)snprintf(text, sizeof text, HEAD ALPHA "officers:\n");
    for (unsigned i = 0; i < DEPLOY_OFFICERS_MAX; i++) {
        (void)text_append(text, sizeof text, "- {name: o%u, key: k}\n", i);
    }
    deploy_config_free(takes("d.yaml", text));
    (void)text_append(text, sizeof text, "- {name: last, key: k}\n");
    REFUSES(text, "32");
}
END_TEST

START_TEST(gateways_need_a_protocol_a_name_and_a_machine_and_have_a_limit)
{
    char text[8192] = HEAD ALPHA "gateways:\n";

    REFUSES(HEAD ALPHA "gateways:\n- {name: admin, address: 10.0.0.9, " TRANSIT "}\n"
                       "- {name: g, address: 10.0.0.9}\n",
            "gateways[1].name: also names the gateway's client",
            "gateways[2].address: 10.0.0.9 is also", "has no protocol");
    for (unsigned i = 0; i <= DEPLOY_GATEWAYS_MAX; i++) {
        size_t at = strlen(text);

        if (i == DEPLOY_GATEWAYS_MAX) {
            deploy_config_free(takes("d.yaml", text));
        }
        (void)snprintf(text + at, sizeof text - at,
                       "- {name: g%u, address: 10.0.1.%u, " TRANSIT "}\n", i, i);
    }
    REFUSES(text, "gateways", "32");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("deploy_config");
    TCase *tcase = tcase_create("deploy_config");

    tcase_add_loop_test(tcase, examples_load_and_their_hosts_get_valid_configurations, 0, 4);
    tcase_add_test(tcase, small_file_gets_the_defaults);
    tcase_add_test(tcase, host_inherits_ssh_and_may_differ);
    tcase_add_test(tcase, all_problems_are_named_with_their_lines);
    tcase_add_test(tcase, client_with_an_empty_list_may_use_all_partitions);
    tcase_add_test(tcase, names_that_ssh_would_take_for_options_are_refused);
    tcase_add_test(tcase, useless_layouts_are_refused);
    tcase_add_test(tcase, layout_is_described_by_the_losses_it_survives);
    tcase_add_test(tcase, limits_hold_on_both_sides);
    tcase_add_test(tcase, replicas_do_not_count_as_voters);
    tcase_add_test(tcase, far_replicas_change_the_timing_only_with_repair);
    tcase_add_test(tcase, preferred_regions_must_be_able_to_lead);
    tcase_add_test(tcase, gateway_gets_a_valid_configuration);
    tcase_add_test(tcase, gateways_need_a_protocol_a_name_and_a_machine_and_have_a_limit);
    tcase_add_test(tcase, controls_that_contradict_each_other_are_refused);
    tcase_add_test(tcase, metrics_of_the_hardware_keep_the_shared_port);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
