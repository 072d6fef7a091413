/* Tests a node's configuration. Valid files must load, and each error must name the file, line, key
 * and correction. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "config/node_config.h"
#include "tests/lib/test.h"

#define HEAD "node: alpha\nregion: east\ndata: /d\n"
#define PEER "peer:\n  listen: 10.0.0.1:7601\n"
#define CLIENT "client:\n  listen: 10.0.0.1:7600\n"
#define UNLOCK "unlock:\n  method: passphrase\n"
#define SMALL HEAD PEER CLIENT UNLOCK /* 9 lines */

static struct node_config *takes_on(const char *text, unsigned processors)
{
    struct node_config *config = NULL;
    char *error = NULL;
    enum qh_err err = node_config_parse(
        "n.yaml", (struct bytes){.base = (const uint8_t *)text, .size = strlen(text)}, processors,
        &config, &error);

    ck_assert_msg(err == QH_OK, "%s", error != NULL ? error : "no text");
    ck_assert_ptr_null(error);
    return config;
}

static struct node_config *takes(const char *text)
{
    return takes_on(text, 2);
}

static void refuses_bytes(const char *text, size_t size, const char *wanted)
{
    struct node_config *config = NULL;
    char *error = NULL;
    enum qh_err err = node_config_parse(
        "n.yaml", (struct bytes){.base = (const uint8_t *)text, .size = size}, 2, &config, &error);

    ck_assert_int_eq(err, QH_ECONFIG);
    ck_assert_ptr_null(config);
    ck_assert_ptr_nonnull(error);
    ck_assert_msg(strncmp(error, wanted, strlen(wanted)) == 0, "wanted: %s\ngot:    %s", wanted,
                  error);
    free(error);
}

static void refuses(const char *text, const char *wanted)
{
    refuses_bytes(text, strlen(text), wanted);
}

START_TEST(small_file_gets_the_defaults)
{
    struct node_config *config = takes(SMALL);

    ck_assert_str_eq(config->path, "n.yaml");
    ck_assert_str_eq(config->node, "alpha");
    ck_assert_str_eq(config->region, "east");
    ck_assert_int_eq(config->kind, NODE_KIND_HSM);
    ck_assert(!config->cross_region);
    ck_assert_str_eq(config->data, "/d");
    ck_assert_str_eq(config->control, "/d/control.sock");
    ck_assert_str_eq(config->client_listen.host, "10.0.0.1");
    ck_assert_uint_eq(config->client_listen.port, 7600);
    ck_assert_str_eq(config->client_advertise.host, "10.0.0.1");
    ck_assert_uint_eq(config->client_advertise.port, 7600);
    ck_assert_uint_eq(config->peer_advertise.port, 7601);
    ck_assert_str_eq(config->peer_source, "");
    ck_assert_int_eq(config->unlock, CONFIG_UNLOCK_PASSPHRASE);
    ck_assert_ptr_null(config->unlock_file);
    ck_assert_uint_eq(config->service_threads, 2);
    ck_assert_uint_eq(config->worker_threads, 2);
    ck_assert_uint_eq(config->connections_max, 4096);
    ck_assert_uint_eq(config->client_connections_max, 1024);
    ck_assert_uint_eq(config->request_timeout_ms, 5000);
    ck_assert_int_eq(config->log_level, LOG_LEVEL_INFO);
    node_config_free(config);
}
END_TEST

START_TEST(every_key_is_taken)
{
    struct node_config *config =
        takes("node: a-1.b\nregion: east\nrole: hsm\ndata: /var/lib/quadhsm\n"
              "control: /run/q.sock\ntiming: cross-region\n"
              "client:\n  listen: '[::]:7600'\n  advertise: hsm-a.example:17600\n"
              "peer: {listen: '0.0.0.0:7601', advertise: 'hsm-a.example:17601', source: 10.0.0.9}\n"
              "unlock:\n  method: file\n  file: /etc/quadhsm/unlock.key\n"
              "threads:\n  service: 3\n  workers: 256\n  rsa_batches: false\n"
              "limits:\n  connections: 65536\n  request_timeout_ms: 100\n"
              "log: debug\nlog_format: json\n");

    ck_assert_str_eq(config->node, "a-1.b");
    ck_assert(config->cross_region);
    ck_assert_str_eq(config->control, "/run/q.sock");
    ck_assert_str_eq(config->client_listen.host, "::");
    ck_assert_str_eq(config->client_advertise.host, "hsm-a.example");
    ck_assert_uint_eq(config->client_advertise.port, 17600);
    ck_assert_uint_eq(config->peer_advertise.port, 17601);
    ck_assert_str_eq(config->peer_source, "10.0.0.9");
    ck_assert_int_eq(config->unlock, CONFIG_UNLOCK_FILE);
    ck_assert_str_eq(config->unlock_file, "/etc/quadhsm/unlock.key");
    ck_assert_uint_eq(config->service_threads, 3);
    ck_assert_uint_eq(config->worker_threads, 256);
    ck_assert(!config->rsa_batches);
    ck_assert_uint_eq(config->connections_max, 65536);
    ck_assert_uint_eq(config->request_timeout_ms, 100);
    ck_assert_int_eq(config->log_level, LOG_LEVEL_DEBUG);
    ck_assert_int_eq(config->log_format, LOG_FORMAT_JSON);
    node_config_free(config);
}
END_TEST

START_TEST(witness_needs_neither_client_nor_unlock)
{
    struct node_config *config = takes(HEAD PEER "role: witness\n");

    ck_assert_int_eq(config->kind, NODE_KIND_WITNESS);
    ck_assert_str_eq(config->client_listen.host, "");
    ck_assert_uint_eq(config->client_listen.port, 0);
    node_config_free(config);
}
END_TEST

START_TEST(witness_with_client_or_unlock_is_refused)
{
    refuses(HEAD PEER "role: witness\n" CLIENT,
            "n.yaml:7: client: a witness serves no clients; remove this section");
    refuses(HEAD PEER "role: witness\n" UNLOCK,
            "n.yaml:7: unlock: a witness has no key to unlock; remove this section");
}
END_TEST

START_TEST(unknown_keys_are_named_with_those_that_are_known)
{
    refuses(SMALL "colour: red\n",
            "n.yaml:10: colour: is not a known key here; use one of node, region, role,");
    refuses(HEAD PEER "  lisen: x\n" CLIENT UNLOCK,
            "n.yaml:6: peer.lisen: is not a known key here; use one of listen, advertise, "
            "source");
}
END_TEST

START_TEST(all_unknown_and_missing_keys_are_named_at_once)
{
    refuses("nod: alpha\nregion: east\ndata: /d\npeer:\n  listn: 1\n",
            "n.yaml:1: nod: is not a known key here; use one of node, region, role, data, state, "
            "control, timing, client, peer, unlock, audit, threads, memory, limits, metrics, "
            "probe, join, found, "
            "log, log_format\n"
            "n.yaml:5: peer.listn: is not a known key here; use one of listen, advertise, "
            "source\n"
            "n.yaml:1: node: is missing; write for example node: alpha\n"
            "n.yaml:4: peer.listen: is missing; write for example listen: 10.0.0.1:7601");
}
END_TEST

START_TEST(missing_sections_are_named_with_an_example)
{
    refuses(HEAD CLIENT UNLOCK, "n.yaml:1: peer: is missing; write for example \"peer:\" and");
    refuses(HEAD PEER UNLOCK, "n.yaml:1: client: is missing; write for example \"client:\" and");
    refuses(HEAD PEER CLIENT, "n.yaml:1: unlock: is missing; write for example \"unlock:\" and");
    /* Following an example must not lead to the next error, or to nothing. */
    refuses(HEAD PEER CLIENT "unlock:\n  file: /k\n",
            "n.yaml:8: unlock.method: is missing; write for example method: file");
    refuses(HEAD PEER "role: witness\nmetrics:\n",
            "n.yaml:7: metrics: must be a section, its keys indented below it; write for example "
            "\"metrics:\" and below it \"  local: ");
    refuses(SMALL "audit:\n", "n.yaml:10: audit: must be a section, its keys indented below it; "
                              "write for example \"audit:\" and below it \"  syslog: true");
}
END_TEST

START_TEST(duplicate_keys_are_refused_with_both_lines)
{
    refuses(SMALL "node: beta\n", "n.yaml:10: node: is given twice, first in line 1; keep one");
    refuses(SMALL "threads: {service: 1,\n  service: 2}\n",
            "n.yaml:11: threads.service: is given twice, first in line 10");
    refuses(SMALL "peer:\n  source: 10.0.0.1\n", "n.yaml:10: peer: is given twice");
}
END_TEST

START_TEST(wrong_kinds_are_refused_with_an_example)
{
    refuses("node: [alpha]\n", "n.yaml:1: node: must be one value; write for example node: alpha");
    refuses(HEAD CLIENT UNLOCK "peer: 10.0.0.1:7601\n",
            "n.yaml:8: peer: must be a section, its keys indented below it; write for example");
    refuses(SMALL "limits:\n", "n.yaml:10: limits: must be a section");
    refuses("- node\n", "n.yaml:1: must be keys with values");
    refuses("alpha\n", "n.yaml:1: must be keys with values");
    refuses("", "n.yaml: is empty");
    refuses("# nothing\n", "n.yaml: is empty");
}
END_TEST

START_TEST(numbers_must_be_plain_and_in_range)
{
    refuses(SMALL "threads:\n  service: 1x\n",
            "n.yaml:11: threads.service: \"1x\" is not a number; write 0 to 256, digits only");
    refuses(SMALL "threads:\n  service: -1\n",
            "n.yaml:11: threads.service: \"-1\" is not a number");
    refuses(SMALL "threads:\n  workers: 0x10\n", "n.yaml:11: threads.workers: \"0x10\" is not a");
    refuses(SMALL "threads:\n  workers: 257\n",
            "n.yaml:11: threads.workers: \"257\" is out of range; write 0 to 256");
    refuses(SMALL "threads:\n  workers:\n", "n.yaml:11: threads.workers: \"\" is out of range");
    refuses(SMALL "limits:\n  connections: 0\n", "n.yaml:11: limits.connections: \"0\" is out of");
    refuses(SMALL "limits:\n  connections: 65537\n", "n.yaml:11: limits.connections: \"65537\" is");
    refuses(SMALL "limits:\n  request_timeout_ms: 99\n",
            "n.yaml:11: limits.request_timeout_ms: \"99\" is out of range; write 100 to 600000");
    refuses(SMALL "limits:\n  request_timeout_ms: 600001\n",
            "n.yaml:11: limits.request_timeout_ms: \"600001\" is out of range");
    refuses(SMALL "limits:\n  connections: 99999999999999999999999999999999\n",
            "n.yaml:11: limits.connections: \"99999999999999999999999999999999\" is out of range");
    node_config_free(takes(SMALL "limits:\n  request_timeout_ms: 600000\n"));
}
END_TEST

static unsigned client_connections(const char *limits)
{
    struct node_config *config = takes(limits);
    unsigned count = config->client_connections_max;

    node_config_free(config);
    return count;
}

START_TEST(one_client_gets_a_quarter_of_the_connections_unless_it_is_set)
{
    ck_assert_uint_eq(client_connections(SMALL "limits:\n  connections: 10000\n"), 2500);
    ck_assert_uint_eq(client_connections(SMALL "limits:\n  connections: 100\n"), 64);
    ck_assert_uint_eq(client_connections(SMALL "limits:\n  connections_per_client: 1\n"), 1);
    ck_assert_uint_eq(client_connections(SMALL "limits:\n  connections_per_client: 65536\n"),
                      65536);
    refuses(SMALL "limits:\n  connections_per_client: 0\n",
            "n.yaml:11: limits.connections_per_client: \"0\" is out of range");
    refuses(SMALL "limits:\n  connections_per_client: 65537\n",
            "n.yaml:11: limits.connections_per_client: \"65537\" is out of range");
}
END_TEST

START_TEST(metrics_are_off_unless_an_address_is_set)
{
    struct node_config *config = takes(SMALL);

    ck_assert_str_eq(config->metrics_listen.host, "");
    ck_assert_str_eq(config->metrics_local.host, "");
    ck_assert(!config->metrics_hardware);
    node_config_free(config);
    config = takes(SMALL "metrics:\n  listen: 10.0.0.1:7602\n  local: '[::1]:7603'\n");
    ck_assert_str_eq(config->metrics_listen.host, "10.0.0.1");
    ck_assert_uint_eq(config->metrics_listen.port, 7602);
    ck_assert_str_eq(config->metrics_local.host, "::1");
    ck_assert_uint_eq(config->metrics_local.port, 7603);
    ck_assert(!config->metrics_hardware);
    node_config_free(config);
    config = takes(SMALL "metrics:\n  local: 127.0.0.1:7602\n  hardware: true\n");
    ck_assert(config->metrics_hardware);
    node_config_free(config);
    refuses(SMALL "metrics:\n  hardware: true\n", "n.yaml:10: metrics: has no address; write");
    refuses(SMALL "metrics:\n  local: 127.0.0.1:1\n  hardware: maybe\n",
            "n.yaml:12: metrics.hardware: \"maybe\"");
}
END_TEST

START_TEST(metrics_without_a_certificate_stay_on_the_machine)
{
    refuses(SMALL "metrics:\n  local: 10.0.0.1:7602\n",
            "n.yaml:11: metrics.local: 10.0.0.1 is not a loopback address");
    refuses(SMALL "metrics:\n  local: 0.0.0.0:7602\n", "n.yaml:11: metrics.local: 0.0.0.0 is not");
    refuses(SMALL "metrics:\n  local: localhost:7602\n", "n.yaml:11: metrics.local: localhost is");
}
END_TEST

START_TEST(probes_need_a_port_of_their_own)
{
    struct node_config *config = takes(SMALL "probe:\n  listen: 0.0.0.0:7603\n");

    ck_assert_uint_eq(config->probe_listen.port, 7603);
    node_config_free(config);
    refuses(SMALL "probe:\n  listen: 127.0.0.1:7602\nmetrics:\n  local: 127.0.0.1:7602\n",
            "n.yaml:11: probe.listen: clients, peers or metrics have this address");
}
END_TEST

START_TEST(metrics_need_a_port_of_their_own)
{
    refuses(SMALL "metrics:\n  listen: 10.0.0.1:7600\n", "n.yaml:11: metrics.listen: clients or");
    refuses(SMALL "metrics:\n  listen: 10.0.0.1:7601\n", "n.yaml:11: metrics.listen: clients or");
    node_config_free(takes(SMALL "metrics:\n  listen: 10.0.0.2:7600\n"));
}
END_TEST

START_TEST(metrics_of_a_witness_are_local_alone)
{
    struct node_config *config =
        takes(HEAD PEER "role: witness\nmetrics:\n  local: 127.0.0.1:7602\n");

    ck_assert_str_eq(config->metrics_local.host, "127.0.0.1");
    node_config_free(config);
    refuses(HEAD PEER "role: witness\nmetrics:\n  listen: 10.0.0.1:7602\n",
            "n.yaml:8: metrics.listen: a witness cannot read who may monitor; remove this line, "
            "and write for example local: 127.0.0.1:7602");
    config = takes(HEAD PEER "role: witness\nmetrics:\n  witness: 0.0.0.0:7602\n");
    ck_assert_str_eq(config->metrics_local.host, "0.0.0.0");
    node_config_free(config);
    config = takes(SMALL "metrics:\n  witness: 0.0.0.0:7602\n");
    ck_assert_str_eq(config->metrics_local.host, "");
    node_config_free(config);
}
END_TEST

START_TEST(default_threads_are_one_a_processor_up_to_the_limit)
{
    static const unsigned cases[][2] = {
        {1, 1},
        {64, 64},
        {65, 65},
        {NODE_THREADS_MAX, NODE_THREADS_MAX},
        {NODE_THREADS_MAX + 1, NODE_THREADS_MAX},
        {5000, NODE_THREADS_MAX},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct node_config *config = takes_on(SMALL, cases[i][0]);

        ck_assert_uint_eq(config->service_threads, cases[i][1]);
        ck_assert_uint_eq(config->worker_threads, cases[i][1]);
        node_config_free(config);
    }
}
END_TEST

START_TEST(threads_are_taken_up_to_the_limit_and_refused_above)
{
    static const char *const keys[] = {"service", "workers"};
    struct node_config *config;
    char wanted[128];
    char text[256];

    for (size_t i = 0; i < 2; i++) {
        (void)snprintf(text, sizeof(text), SMALL "threads:\n  %s: %u\n", keys[i], NODE_THREADS_MAX);
        config = takes_on(text, 1);
        ck_assert_uint_eq(config->service_threads, i == 0 ? NODE_THREADS_MAX : 1);
        ck_assert_uint_eq(config->worker_threads, i == 1 ? NODE_THREADS_MAX : 1);
        node_config_free(config);
        (void)snprintf(text, sizeof(text), SMALL "threads:\n  %s: %u\n", keys[i],
                       NODE_THREADS_MAX + 1);
        (void)snprintf(wanted, sizeof(wanted),
                       "n.yaml:11: threads.%s: \"%u\" is out of range; write 0 to %u", keys[i],
                       NODE_THREADS_MAX + 1, NODE_THREADS_MAX);
        refuses(text, wanted);
    }
}
END_TEST

START_TEST(choices_name_what_may_be_written)
{
    refuses(SMALL "role: leader\n",
            "n.yaml:10: role: \"leader\" is not an allowed value; write hsm or witness or replica");
    refuses(SMALL "timing: fast\n",
            "n.yaml:10: timing: \"fast\" is not an allowed value; write region or cross-region");
    refuses(SMALL "log: verbose\n", "n.yaml:10: log: \"verbose\" is not an allowed value; write "
                                    "error or warning or info or debug");
    refuses(SMALL "log_format: xml\n",
            "n.yaml:10: log_format: \"xml\" is not an allowed value; write text or json");
    refuses(
        HEAD PEER CLIENT "unlock:\n  method: shares\n",
        "n.yaml:9: unlock.method: \"shares\" is not an allowed value; write file or passphrase");
}
END_TEST

START_TEST(names_have_a_form_and_a_length)
{
    char text[400];

    refuses("node: alpha_1\nregion: e\ndata: /d\n" PEER CLIENT UNLOCK,
            "n.yaml:1: node: \"alpha_1\" is not a name; write 1 to 63 letters, digits, - and .");
    refuses("node: -a\nregion: e\ndata: /d\n" PEER CLIENT UNLOCK, "n.yaml:1: node: \"-a\" is not");
    refuses("node:\nregion: e\ndata: /d\n" PEER CLIENT UNLOCK, "n.yaml:1: node: \"\" is not");
    (void)snprintf(text, sizeof(text), "node: %064d\nregion: e\ndata: /d\n" PEER CLIENT UNLOCK, 1);
    refuses(text, "n.yaml:1: node: ");
    (void)snprintf(text, sizeof(text), "node: a\nregion: %032d\ndata: /d\n" PEER CLIENT UNLOCK, 1);
    refuses(text, "n.yaml:2: region: ");
    (void)snprintf(text, sizeof(text), "node: %063d\nregion: %031d\ndata: /d\n" PEER CLIENT UNLOCK,
                   1, 1);
    node_config_free(takes(text));
}
END_TEST

START_TEST(addresses_must_be_complete_and_reachable)
{
    refuses(HEAD CLIENT UNLOCK "peer:\n  listen: 10.0.0.1\n",
            "n.yaml:9: peer.listen: \"10.0.0.1\" is not an address; write HOST:PORT");
    refuses(HEAD CLIENT UNLOCK "peer:\n  listen: 0.0.0.0:7601\n",
            "n.yaml:8: peer.advertise: nobody can connect to 0.0.0.0; write the address");
    refuses(HEAD CLIENT UNLOCK "peer:\n  listen: 10.0.0.1:7601\n  advertise: '[::]:1'\n",
            "n.yaml:10: peer.advertise: nobody can connect to ::");
    refuses(HEAD CLIENT UNLOCK "peer:\n  listen: 10.0.0.1:7600\n",
            "n.yaml:5: client.listen: is the same as peer.listen");
    refuses(HEAD CLIENT UNLOCK PEER "  source: 10.0.0.1:7\n",
            "n.yaml:10: peer.source: \"10.0.0.1:7\" is not an address of this machine; write one "
            "without a port");
}
END_TEST

START_TEST(variables_are_replaced_once_in_the_keys_of_one_node)
{
    struct node_config *config;

    ck_assert_int_eq(setenv("QH_POD", "hsm-1", 1) | setenv("QH_ROLE", "replica", 1) |
                         setenv("QH_RAW", "${QH_POD}", 1),
                     0);
    config = takes("node: ${QH_POD}\nregion: r-${QH_POD}\nrole: ${QH_ROLE}\ndata: /${QH_POD}\n"
                   "peer:\n  listen: 0.0.0.0:7601\n  advertise: ${QH_POD}.${QH_ROLE}:7601\n" CLIENT
                   "unlock:\n  method: file\n  file: /$QH_POD/${QH_RAW}/${QH_POD}\n");
    ck_assert_str_eq(config->node, "hsm-1");
    ck_assert_str_eq(config->region, "r-hsm-1");
    ck_assert_int_eq(config->kind, NODE_KIND_REPLICA);
    ck_assert_str_eq(config->data, "/${QH_POD}");
    ck_assert_str_eq(config->peer_advertise.host, "hsm-1.replica");
    ck_assert_str_eq(config->unlock_file, "/$QH_POD/${QH_POD}/hsm-1");
    node_config_free(config);
}
END_TEST

START_TEST(missing_malformed_and_overlong_variables_are_refused)
{
    char large[5000] = "";

    memset(large, 'x', sizeof large - 1);
    ck_assert_int_eq(setenv("QH_EMPTY", "", 1) | setenv("QH_LARGE", large, 1), 0);
    refuses(SMALL "role: ${QH_UNSET}\n",
            "n.yaml:10: role: the environment variable QH_UNSET is not");
    refuses(SMALL "role: ${QH_EMPTY}\n",
            "n.yaml:10: role: the environment variable QH_EMPTY is not");
    refuses(SMALL "role: ${QH_LARGE}\n", "n.yaml:10: role: \"${QH_LARGE}\" is too long");
    refuses(SMALL "role: ${}\n", "n.yaml:10: role: \"${}\" has no variable");
    refuses(SMALL "role: ${A\n", "n.yaml:10: role: \"${A\" has no variable");
}
END_TEST

START_TEST(witness_ignores_the_keys_of_hsm_nodes_only_in_a_shared_file)
{
    struct node_config *config;

    ck_assert_int_eq(setenv("QH_POD", "hsm-2", 1) | setenv("QH_ROLE_hsm-2", "witness", 1), 0);
    config = takes(HEAD PEER CLIENT "role: ${QH_ROLE_${QH_POD}}\nunlock: {method: file, file: /k}\n"
                                    "metrics:\n  listen: 10.0.0.1:7602\n");
    ck_assert_int_eq(config->kind, NODE_KIND_WITNESS);
    ck_assert_ptr_null(config->unlock_file);
    ck_assert_uint_eq(config->client_listen.port + config->metrics_listen.port, 0);
    node_config_free(config);
    refuses(SMALL "role: witness\n", "n.yaml:6: client: a witness serves no clients");
    refuses(SMALL "role: ${A${B${QH_POD}}}\n", "n.yaml:10: role: \"${A${B${QH_POD}}}\" has no");
}
END_TEST

#define PROBE "probe:\n  listen: 0.0.0.0:7603\n"
#define JOIN "join:\n  founding: /f\n  secret: /s\n  endpoints: [a:7600, b:7600]\n"

START_TEST(joining_needs_a_probe_port_and_founding_those_of_the_others)
{
    struct node_config *config = takes(SMALL PROBE JOIN "  probes: [b:7603]\nfound: true\n");

    ck_assert(config->found);
    ck_assert_uint_eq(config->join_endpoint_count, 2);
    ck_assert_uint_eq(config->join_probes[0].port, 7603);
    node_config_free(config);
    ck_assert_int_eq(setenv("QH_FOUND", "false", 1), 0);
    config = takes(SMALL PROBE JOIN "found: ${QH_FOUND}\n");
    ck_assert(!config->found);
    node_config_free(config);
    refuses(SMALL JOIN, "n.yaml:1: probe: is missing");
    refuses(SMALL PROBE JOIN "found: true\n", "n.yaml:16: found: needs join.probes");
}
END_TEST

START_TEST(key_file_that_exists_under_its_literal_name_is_not_expanded)
{
    char name[] = "/tmp/qh-${QH_UNSET}-XXXXXX", text[512];
    int fd = mkstemp(name);
    struct node_config *config;

    ck_assert_int_ge(fd, 0);
    (void)snprintf(text, sizeof text, HEAD PEER CLIENT "unlock:\n  method: file\n  file: %s\n",
                   name);
    config = takes(text);
    ck_assert_int_eq(close(fd) | unlink(name), 0);
    ck_assert_str_eq(config->unlock_file, name);
    node_config_free(config);
    refuses(text, "n.yaml:10: unlock.file: the environment variable QH_UNSET");
}
END_TEST

START_TEST(paths_must_be_absolute)
{
    refuses("node: a\nregion: e\ndata: var/lib\n" PEER CLIENT UNLOCK,
            "n.yaml:3: data: \"var/lib\" is not an absolute path; write one that begins with /");
    refuses(SMALL "control: c.sock\n", "n.yaml:10: control: \"c.sock\" is not an absolute path");
    refuses(HEAD PEER CLIENT "unlock:\n  method: file\n  file: k\n",
            "n.yaml:10: unlock.file: \"k\" is not an absolute path");
    refuses(HEAD PEER CLIENT "unlock:\n  method: file\n",
            "n.yaml:8: unlock.file: is missing; write for example file: /etc/quadhsm/unlock.key");
    refuses(SMALL "  file: /k\n", "n.yaml:10: unlock.file: is not used with method: passphrase");
}
END_TEST

START_TEST(control_path_of_107_characters_is_taken_and_108_refused)
{
    char text[600];

    (void)snprintf(text, sizeof(text), SMALL "control: /%0106d\n", 1);
    node_config_free(takes(text));
    (void)snprintf(text, sizeof(text), SMALL "control: /%0107d\n", 1);
    refuses(text, "n.yaml:10: control: the socket's path \"/000");
    (void)snprintf(text, sizeof(text), "node: a\nregion: e\ndata: /%0100d\n" PEER CLIENT UNLOCK, 1);
    refuses(text, "n.yaml:1: control: the socket's path \"/000");
}
END_TEST

START_TEST(invalid_or_unsupported_yaml_is_reported_with_its_line)
{
    refuses("node: a\n\tb: c\n", "n.yaml:2: is not YAML: ");
    refuses("node: a\nregion: 'x\n", "n.yaml:3: is not YAML: ");
    refuses("node: a\nregion: \xff\n", "n.yaml:2: is not YAML: ");
    refuses("node: &a b\n", "n.yaml:1: has an anchor");
    refuses("peer: &a {listen: x}\n", "n.yaml:1: has an anchor");
    refuses("%TAG !e! tag:e,2000:\n---\nnode: a\n", "n.yaml:1: has a directive (%TAG)");
    refuses("node: a\n...\n%TAG ! tag:e,2000:\n---\n", "n.yaml:3: has a directive (%TAG)");
    refuses("node: *a\n", "n.yaml:1: has an alias");
    refuses("node: a\n? [b]\n: c\n", "n.yaml:2: has a list or section for a key");
    refuses(SMALL "---\nnode: b\n", "n.yaml:10: has a second document");
    refuses("node: \"a\\0b\"\n", "n.yaml:1: node: has a zero byte in its value");
    refuses_bytes("node: a\nb\0c: d\n", 15, "n.yaml:2: is not YAML: ");
    refuses("a: {b: {c: {d: {e: {f: {g: h}}}}}}\n", "n.yaml:1: has sections deeper than");
    refuses("'': a\n", "n.yaml:1: has a key that is empty or too long");
}
END_TEST

START_TEST(a_file_cannot_forge_lines_of_the_message)
{
    refuses("\"a\\nn.yaml:1: b\": c\n", "n.yaml:1: a\\x0an.yaml:1: b: is not a known key");
    refuses(SMALL "log: \"\\e[2J\"\n", "n.yaml:10: log: \"\\x1b[2J\" is not an allowed value");
}
END_TEST

START_TEST(many_mistakes_end_with_a_line_that_says_so)
{
    char text[16 * DOCUMENT_ENTRIES_MAX] = "";
    size_t at = 0;
    struct node_config *config = NULL;
    char *error = NULL;
    size_t lines = 0;

    for (unsigned i = 0; i < DOCUMENT_ENTRIES_MAX - 1; i++) {
        at += (size_t)snprintf(text + at, sizeof(text) - at, "k%u: 1\n", i);
    }
    ck_assert_int_eq(node_config_parse("n.yaml",
                                       (struct bytes){.base = (const uint8_t *)text, .size = at}, 2,
                                       &config, &error),
                     QH_ECONFIG);
    for (const char *line = error; line != NULL; line = strchr(line + 1, '\n')) {
        lines++;
    }
    ck_assert_uint_eq(lines, PROBLEMS_MAX + 1);
    ck_assert_ptr_nonnull(strstr(error, "\nn.yaml: there are more problems; fix these first"));
    free(error);
    at += (size_t)snprintf(text + at, sizeof(text) - at, "one: 1\n");
    refuses(text, "n.yaml:2048: has more than 2048 keys and entries of lists");
}
END_TEST

static char dir[128];
static char path[192];

static void make_dir(void)
{
    test_make_dir(dir, sizeof(dir));
    (void)snprintf(path, sizeof(path), "%s/n.yaml", dir);
}

static void remove_dir(void)
{
    test_remove_dir(dir);
}

/* Writes SMALL, padded with a comment to @size bytes. */
static void write_file(size_t size)
{
    FILE *file = fopen(path, "w");

    ck_assert_ptr_nonnull(file);
    ck_assert_int_ge(fputs(SMALL "#", file), 0);
    for (size_t i = strlen(SMALL "#"); i < size; i++) {
        ck_assert_int_ne(fputc('x', file), EOF);
    }
    ck_assert_int_eq(fclose(file), 0);
}

static void load_fails(const char *name, enum qh_err wanted, const char *what)
{
    struct node_config *config = NULL;
    char *error = NULL;

    ck_assert_int_eq(node_config_load(name, &config, &error), wanted);
    ck_assert_ptr_nonnull(error);
    ck_assert_msg(strncmp(error, name, strlen(name)) == 0, "%s", error);
    ck_assert_msg(strstr(error, what) != NULL, "%s", error);
    free(error);
}

START_TEST(file_of_the_largest_size_is_taken_and_one_byte_more_refused)
{
    struct node_config *config = NULL;
    char *error = NULL;

    write_file(CONFIG_FILE_SIZE_MAX);
    ck_assert_int_eq(node_config_load(path, &config, &error), QH_OK);
    ck_assert_str_eq(config->path, path);
    ck_assert_uint_ge(config->service_threads, 1);
    ck_assert_uint_ge(config->worker_threads, 1);
    node_config_free(config);
    write_file(CONFIG_FILE_SIZE_MAX + 1);
    load_fails(path, QH_ECONFIG, ": is larger than 65536 bytes");
}
END_TEST

START_TEST(file_that_cannot_be_read_is_named)
{
    const uid_t user = geteuid();

    load_fails(path, QH_ENOTFOUND, ": cannot be read: No such file or directory; check the name");
    load_fails(dir, QH_EIO, ": cannot be read: Is a directory");
    write_file(strlen(SMALL "#"));
    ck_assert_int_eq(chmod(path, 0), 0);
    ck_assert_int_eq(seteuid(user == 0 ? 65534 : user), 0); /* root may read every file */
    load_fails(path, QH_EPERM, ": cannot be read: Permission denied; run as a user who may");
    ck_assert_int_eq(seteuid(user), 0);
}
END_TEST

START_TEST(a_pasted_key_is_refused_and_not_shown)
{
    refuses(HEAD PEER CLIENT "unlock:\n  method: file\n"
                             "  file: 000102030405060708090a0b0c0d0e0f1011121314151617\n",
            "n.yaml:10: unlock.file: must name a file, but looks like the content of one; save");
}
END_TEST

START_TEST(replica_needs_client_and_unlock)
{
    struct node_config *config = takes(HEAD PEER CLIENT UNLOCK "role: replica\n");

    ck_assert_int_eq(config->kind, NODE_KIND_REPLICA);
    node_config_free(config);
    refuses(HEAD PEER UNLOCK "role: replica\n", "n.yaml:1: client: is missing");
    refuses(HEAD PEER CLIENT "role: replica\n", "n.yaml:1: unlock: is missing");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("node_config");
    TCase *parse = tcase_create("parse");
    TCase *file = tcase_create("file");

    tcase_add_test(parse, small_file_gets_the_defaults);
    tcase_add_test(parse, every_key_is_taken);
    tcase_add_test(parse, witness_needs_neither_client_nor_unlock);
    tcase_add_test(parse, witness_with_client_or_unlock_is_refused);
    tcase_add_test(parse, unknown_keys_are_named_with_those_that_are_known);
    tcase_add_test(parse, all_unknown_and_missing_keys_are_named_at_once);
    tcase_add_test(parse, missing_sections_are_named_with_an_example);
    tcase_add_test(parse, duplicate_keys_are_refused_with_both_lines);
    tcase_add_test(parse, wrong_kinds_are_refused_with_an_example);
    tcase_add_test(parse, numbers_must_be_plain_and_in_range);
    tcase_add_test(parse, metrics_are_off_unless_an_address_is_set);
    tcase_add_test(parse, metrics_without_a_certificate_stay_on_the_machine);
    tcase_add_test(parse, probes_need_a_port_of_their_own);
    tcase_add_test(parse, metrics_need_a_port_of_their_own);
    tcase_add_test(parse, metrics_of_a_witness_are_local_alone);
    tcase_add_test(parse, default_threads_are_one_a_processor_up_to_the_limit);
    tcase_add_test(parse, one_client_gets_a_quarter_of_the_connections_unless_it_is_set);
    tcase_add_test(parse, threads_are_taken_up_to_the_limit_and_refused_above);
    tcase_add_test(parse, choices_name_what_may_be_written);
    tcase_add_test(parse, names_have_a_form_and_a_length);
    tcase_add_test(parse, addresses_must_be_complete_and_reachable);
    tcase_add_test(parse, variables_are_replaced_once_in_the_keys_of_one_node);
    tcase_add_test(parse, missing_malformed_and_overlong_variables_are_refused);
    tcase_add_test(parse, witness_ignores_the_keys_of_hsm_nodes_only_in_a_shared_file);
    tcase_add_test(parse, joining_needs_a_probe_port_and_founding_those_of_the_others);
    tcase_add_test(parse, key_file_that_exists_under_its_literal_name_is_not_expanded);
    tcase_add_test(parse, paths_must_be_absolute);
    tcase_add_test(parse, a_pasted_key_is_refused_and_not_shown);
    tcase_add_test(parse, control_path_of_107_characters_is_taken_and_108_refused);
    tcase_add_test(parse, invalid_or_unsupported_yaml_is_reported_with_its_line);
    tcase_add_test(parse, a_file_cannot_forge_lines_of_the_message);
    tcase_add_test(parse, many_mistakes_end_with_a_line_that_says_so);
    tcase_add_test(parse, replica_needs_client_and_unlock);
    suite_add_tcase(suite, parse);
    tcase_add_checked_fixture(file, make_dir, remove_dir);
    tcase_add_test(file, file_of_the_largest_size_is_taken_and_one_byte_more_refused);
    tcase_add_test(file, file_that_cannot_be_read_is_named);
    suite_add_tcase(suite, file);
    return test_main(suite);
}
