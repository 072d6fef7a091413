/* Tests that a deploy file can say every key of the tables of node.yaml and gateway.yaml. */
#include <stdlib.h>
#include <string.h>

#include "base/scoped.h"
#include "base/text.h"
#include "config/compose.h"
#include "config/deploy_config.h"
#include "config/values.h"
#include "tests/lib/test.h"

#define HEAD "cluster: test\nregions: [east]\nmetrics_port: 7602\nhosts:\n" /* 4 lines */
#define ALPHA "- {name: alpha, region: east, address: 10.0.0.1"
#define BETA "- {name: beta, region: east, address: 10.0.0.2"
#define GATEWAY HEAD ALPHA "}\ngateways:\n- {name: g, address: 10.0.0.9, "
#define TEXT_ROOM 4096u

static struct deploy_config *config;
static struct document *written;
static char *error;

static void teardown(void)
{
    deploy_config_free(config);
    document_free(written);
    free(error);
    config = NULL;
    written = NULL;
    error = NULL;
}

/* Read a deploy file, and the configuration of its gateway or else of its last host. */
__attribute__((format(printf, 1, 2))) static bool takes(const char *format, ...)
{
    MEMORY_SCOPED char *yaml = NULL;
    const struct deploy_host *host;
    char text[TEXT_ROOM];

    teardown();
    TEXT_FORMAT(text, sizeof text, format);
    if (deploy_config_parse("d.yaml", text_bytes(text), &config, &error) != QH_OK) {
        return false;
    }
    host = &config->hosts[config->host_count - 1];
    ck_assert_int_eq(config->gateway_count > 0
                         ? deploy_config_gateway(config->gateways, &yaml)
                         : deploy_config_node(config, host, &host->unlock, &yaml),
                     QH_OK);
    ck_assert_int_eq(document_read(text_bytes(yaml), &(struct problems){.path = ""}, &written),
                     QH_OK);
    return true;
}

/* A list gives its first value. */
static const char *value_at(const char *path)
{
    const struct document_entry *entry = document_find_path(written->entries, path);

    return entry == NULL ? "not set" : entry->first != NULL ? entry->first->text : entry->text;
}

static void add_example(const struct config_key *key, char text[TEXT_ROOM])
{
    if (key->keys == NULL) {
        ck_assert(text_append(text, TEXT_ROOM, key->entries_max > 0 ? "%s: ['%s'], " : "%s: '%s', ",
                              key->name, config_example(key)));
        return;
    }
    ck_assert(text_append(text, TEXT_ROOM, "%s: {", key->name));
    for (const struct config_key *inner = key->keys; inner->name != NULL; inner++) {
        add_example(inner, text);
    }
    ck_assert(text_append(text, TEXT_ROOM, "}, "));
}

static void walk(const struct config_key *section, const char *prefix,
                 void (*check)(const struct config_key *section, const struct config_key *key,
                               const char *path))
{
    for (const struct config_key *key = section->keys; key->name != NULL; key++) {
        char path[DOCUMENT_PATH_ROOM];

        (void)snprintf(path, sizeof path, "%s", prefix);
        document_path_append(path, key->name);
        if (key->keys != NULL) {
            walk(key, path, check);
        } else {
            check(section, key, path);
        }
    }
}

static void check_node_key(const struct config_key *section, const struct config_key *key,
                           const char *path)
{
    char inner[TEXT_ROOM] = "", setting[TEXT_ROOM] = "";

    add_example(key, section->name != NULL ? inner : setting);
    ck_assert(section->name == NULL ||
              text_append(setting, sizeof setting, "%s: {%s}", section->name, inner));
    for (unsigned shared = 0; shared < 2; shared++) {
        if (!takes(shared ? HEAD ALPHA "}\nsettings: {%s}" : HEAD ALPHA ", settings: {%s}}",
                   setting)) {
            ck_assert_msg(strstr(error, ": is set by deploy; ") != NULL, "%s", error);
            continue;
        }
        ck_assert_str_eq(value_at(path), config_example(key));
        ck_assert_msg((key->read != value_absolute_path && key->read != value_path) ||
                          strcmp(path, "audit.file") == 0,
                      "a new host lacks the file of %s: let deploy copy or check it", path);
    }
}

START_TEST(every_key_of_a_node_is_written_or_set_by_deploy)
{
    walk(&node_config_root, "", check_node_key);
}
END_TEST

static void check_gateway_key(const struct config_key *section, const struct config_key *key,
                              const char *path)
{
    (void)section;
    if (key->read == value_path) {
        ck_assert_msg(text_begins(text_bytes(value_at(path)), DEPLOY_GATEWAY_HOME "/"),
                      "a new host lacks the file of %s: let deploy copy it", path);
    } else {
        ck_assert_str_eq(value_at(path), config_example(key));
    }
}

START_TEST(every_key_of_a_gateway_is_written)
{
    char all[TEXT_ROOM] = "";
    bool taken;

    for (const struct config_key *key = gateway_config_root.keys; key->name != NULL; key++) {
        if (strcmp(key->name, "client") != 0) {
            add_example(key, all);
        }
    }
    taken = takes(GATEWAY "%s}", all);
    ck_assert_msg(taken, "%s", error);
    walk(&gateway_config_root, "", check_gateway_key);
}
END_TEST

START_TEST(a_host_overrides_single_keys)
{
    ck_assert(takes(
        HEAD ALPHA
        "}\n" BETA ", settings: {audit: {keep_mb: 99, file: default}, limits: default}}\n"
        "settings: {audit: {syslog: true, keep_mb: 77, file: /a}, limits: {connections: 9}}"));
    ck_assert_str_eq(value_at("audit.syslog"), "true");
    ck_assert_str_eq(value_at("audit.keep_mb"), "99");
    ck_assert_str_eq(value_at("audit.file"), "not set");
    ck_assert_str_eq(value_at("limits"), "not set");
}
END_TEST

START_TEST(text_stays_text)
{
    ck_assert(takes(HEAD ALPHA
                    "}\nsettings: {audit: {file: \"/a\\nlog: debug # '\\\"\\\\ \\N\\_\\e\"}}"));
    ck_assert_str_eq(value_at("audit.file"), "/a\nlog: debug # '\"\\ \xc2\x85\xc2\xa0\x1b");
    ck_assert_str_eq(value_at("log"), "not set");
    ck_assert(takes(GATEWAY "kubernetes: {socket: /s, partition: default, user: '*u', key: k}}"));
    ck_assert_str_eq(value_at("kubernetes.partition"), COMPOSE_DEFAULT);
    ck_assert_str_eq(value_at("kubernetes.user"), "*u");
}
END_TEST

static const char *const refusals[][2] = {
    {HEAD ALPHA "}\nsettings:\n  audit:\n    keep_mb: x",
     "d.yaml:8: settings.audit.keep_mb: \"x\" is not a number"},
    {HEAD ALPHA "}\n" BETA ", settings: {logs: default}}",
     "d.yaml:6: hosts[2].settings.logs: is not a known key"},
    {HEAD ALPHA "}\nsettings: {probe: {listen: '10.0.0.1:7600'}}",
     "d.yaml:6: settings.probe.listen: clients, peers"},
    {HEAD ALPHA "}\nsettings: {unlock: default}", "d.yaml:6: settings.unlock: is set by deploy"},
    {HEAD ALPHA "}\nsettings: {peer: default}", "d.yaml:6: settings.peer: must be a section"},
    {HEAD ALPHA "}\nsettings: 1", "d.yaml:6: settings: must be a section"},
    {GATEWAY "kmip: {listen: '0.0.0.0:1', key: k}}",
     "d.yaml:7: gateways[1].kmip.certificate: is missing"},
    {GATEWAY "client: c}", "d.yaml:7: gateways[1].client: is set by deploy"},
    {HEAD ALPHA "}\nclients: [{name: c, roles: [cu]}]",
     "d.yaml:6: clients[1].roles: hold in single"},
    {HEAD ALPHA "}\nclients: [{name: c, roles: []}]", "d.yaml:6: clients[1].roles: has 0 entries"},
};

START_TEST(a_problem_has_the_line_of_the_deploy_file)
{
    ck_assert(!takes("%s", refusals[_i][0]));
    ck_assert_msg(strstr(error, refusals[_i][1]) != NULL, "%s", error);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("deploy_settings");
    TCase *tcase = tcase_create("deploy_settings");

    tcase_add_checked_fixture(tcase, NULL, teardown);
    tcase_add_test(tcase, every_key_of_a_node_is_written_or_set_by_deploy);
    tcase_add_test(tcase, every_key_of_a_gateway_is_written);
    tcase_add_test(tcase, a_host_overrides_single_keys);
    tcase_add_test(tcase, text_stays_text);
    tcase_add_loop_test(tcase, a_problem_has_the_line_of_the_deploy_file, 0,
                        (int)(sizeof refusals / sizeof refusals[0]));
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
