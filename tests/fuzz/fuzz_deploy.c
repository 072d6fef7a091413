/* Fuzzes the files that `quadhsm deploy` reads: the description of a cluster, a client.yaml,
 * rclone's configuration, a destination of backups, the name of a package, and checksums. An
 * accepted description has every value in range and yields a valid configuration for each host. A
 * refusal consists of lines that each begin with the file's name. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/scoped.h"
#include "base/text.h"
#include "cli/audit/spans.h"
#include "cli/deploy/edits/edits.h"
#include "cli/deploy/endpoints.h"
#include "cli/deploy/release/checksums.h"
#include "cli/deploy/session.h"
#include "cli/deploy/rules.h"
#include "cli/offsite/copies.h"
#include "cli/offsite/rclone_text.h"
#include "cli/offsite/sums.h"
#include "cli/term/scoped.h"
#include "config/node_config.h"
#include "config/rclone_config.h"
#include "tests/fuzz/fuzz.h"

#define NAME "f.yaml"
#define ROOM 4096u

static void check_error(char *error)
{
    QH_ASSERT(error != NULL);
    for (const char *line = error; line != NULL; line = strchr(line, '\n')) {
        line += line[0] == '\n' ? 1 : 0;
        QH_ASSERT(strncmp(line, NAME ":", sizeof(NAME)) == 0);
    }
    for (const char *at = error; *at != '\0'; at++) {
        QH_ASSERT(*at == '\n' || (*at >= ' ' && *at <= '~'));
    }
    free(error);
}

/* A second plan finds nothing to do. */
static void check_settled(const struct deploy_host *host, const char *text)
{
    struct deploy_edits edits;

    deploy_edits_judge(host, text, text, text, true, &edits);
    QH_ASSERT(edits.config == SEEN_CONFIG_SAME && edits.kept.list[0] == '\0');
}

static void check_gateway(const struct deploy_gateway *gateway)
{
    struct gateway_config *written = NULL;
    char *text = NULL, *error = NULL;

    QH_ASSERT(deploy_config_gateway(gateway, &text) == QH_OK);
    QH_ASSERT(gateway_config_parse("g", text_bytes(text), &written, &error) == QH_OK);
    check_settled(&gateway->host, text);
    gateway_config_free(written);
    free(text);
}

static void check_host(const struct deploy_config *config, const struct deploy_host *host)
{
    struct node_config *node = NULL;
    char *text = NULL;
    char *error = NULL;

    QH_ASSERT(host->ssh.host[0] != '\0' && host->ssh.host[0] != '-');
    QH_ASSERT(host->ssh.user[0] != '-');
    QH_ASSERT(deploy_config_node(config, host, &host->unlock, &text) == QH_OK);
    QH_ASSERT(node_config_parse("n", (struct bytes){(const uint8_t *)text, strlen(text)}, 1, &node,
                                &error) == QH_OK);
    QH_ASSERT(strcmp(node->node, host->name) == 0);
    QH_ASSERT(node->kind == host->kind);
    check_settled(host, text);
    node_config_free(node);
    free(text);
}

static void fuzz_description(const uint8_t *data, size_t size)
{
    struct deploy_config *config = NULL;
    char survives[DEPLOY_SURVIVES_ROOM];
    char *error = NULL;
    enum qh_err err =
        deploy_config_parse(NAME, (struct bytes){.base = data, .size = size}, &config, &error);

    if (err != QH_OK) {
        QH_ASSERT(err == QH_ECONFIG && config == NULL);
        check_error(error);
        return;
    }
    QH_ASSERT(error == NULL && config->output != NULL);
    QH_ASSERT(config->host_count >= 1 && config->host_count <= NODES_MAX);
    QH_ASSERT(deploy_config_count(config, NODE_KIND_HSM, NULL) >
              deploy_config_count(config, NODE_KIND_WITNESS, NULL));
    QH_ASSERT(config->host_count - deploy_config_count(config, NODE_KIND_REPLICA, NULL) <=
              VOTERS_MAX);
    QH_ASSERT(config->repair_after_s == 0 || config->repair_after_s >= REPAIR_AFTER_MIN_S);
    QH_ASSERT(config->repair_after_s <= REPAIR_AFTER_MAX_S);
    QH_ASSERT(config->client_port != config->peer_port);
    for (unsigned i = 0; i < config->host_count; i++) {
        check_host(config, &config->hosts[i]);
    }
    for (unsigned i = 0; i < config->client_count; i++) {
        QH_ASSERT(config->clients[i].name[0] != '\0');
    }
    for (unsigned i = 0; i < config->gateway_count; i++) {
        check_gateway(&config->gateways[i]);
    }
    if (deploy_rules_read(NAME, config, &error) != QH_OK) {
        check_error(error);
    }
    deploy_config_survives(config, survives);
    deploy_config_free(config);
}

/* A client.yaml only gets more text in one place, and then lacks no host. */
static void fuzz_client(const uint8_t *data, size_t size)
{
    static const struct deploy_config config = {
        .client_port = 7600,
        .host_count = 2,
        .hosts = {{.address = "a", .kind = NODE_KIND_HSM},
                  {.address = "::1", .kind = NODE_KIND_HSM}}};
    MEMORY_SCOPED char *yaml = strndup(size > 0 ? (const char *)data : "", size);
    MEMORY_SCOPED char *longer = NULL;
    MEMORY_SCOPED char *again = NULL;
    size_t same = 0;

    if (yaml == NULL || deploy_endpoints_add(&config, yaml, &longer) != QH_OK || longer == NULL) {
        return;
    }
    while (yaml[same] != '\0' && yaml[same] == longer[same]) {
        same++;
    }
    QH_ASSERT(strcmp(yaml + same, longer + same + strlen(longer) - strlen(yaml)) == 0);
    QH_ASSERT(deploy_endpoints_add(&config, longer, &again) == QH_OK);
    QH_ASSERT(again == NULL);
}

static bool cut(struct bytes config, char ret_text[ROOM])
{
    struct text out = text_begin(ret_text, ROOM, "");
    struct rclone_config_files files;
    const char *problem = rclone_config_cut(config, "vault:path", "/file-", &out, &files);

    QH_ASSERT(files.count <= RCLONE_CONFIG_FILES_MAX);
    for (unsigned i = 0; i < files.count; i++) {
        QH_ASSERT(files.paths[i].base > config.base);
        QH_ASSERT(files.paths[i].base + files.paths[i].size <= config.base + config.size);
    }
    return problem == NULL;
}

/* Cutting a result again changes nothing, so the result has all remotes that it needs. */
static void fuzz_rclone(const uint8_t *data, size_t size)
{
    char first[ROOM], second[ROOM];

    if (cut((struct bytes){data, size}, first)) {
        QH_ASSERT(cut(text_bytes(first), second));
        QH_ASSERT(strcmp(first, second) == 0);
    }
}

/* A script splits the names at blanks, and writes files with them. */
static void fuzz_package(const uint8_t *data, size_t size)
{
    MEMORY_SCOPED char *file = strndup(size > 0 ? (const char *)data : "", size);
    struct deploy_package package;

    if (file != NULL && deploy_packages_parse(file, &package)) {
        QH_ASSERT(strcmp(package.file, file) == 0);
        QH_ASSERT(strpbrk(file, "/ \t\n*?[") == NULL);
        QH_ASSERT(package.version[0] != '\0' && strstr(file, package.version) != NULL);
    }
}

/* Only a line with the hash and the name counts. */
static void fuzz_checksums(const uint8_t *data, size_t size)
{
    const struct bytes list = {data, size};
    struct sums_hash hash = {""};

    if (size > SUMS_HASH_LENGTH) {
        memcpy(hash.hex, data, SUMS_HASH_LENGTH);
    }
    if (checksums_have(list, &hash, "a.deb") && memmem(data, size, "a.deb", 5) == NULL) {
        abort();
    }
}

/* A broken host may print anything, also as its job. */
static void fuzz_look(const uint8_t *data, size_t size)
{
    static const struct deploy_packages packages;
    static const struct deploy_host host;
    static struct deploy_seen seen;
    static struct stolen_list stolen;
    MEMORY_SCOPED char *text = strndup(size > 0 ? (const char *)data : "", size);
    SCOPED(deploy_job_close) struct deploy_job job = {.counter = 0};
    struct deploy_copy copy;

    QH_ASSERT(text != NULL);
    deploy_look_read(&host, text, "node: a\n", &packages, &seen, &copy);
    QH_ASSERT(deploy_job_read(copy.job, &job) || job.counter == 0);
    QH_ASSERT(job.kind < DEPLOY_KIND_COUNT && job.stage <= STAGE_ENDED);
    stolen.count = 0;
    (void)deploy_stolen_read(copy.stolen, &stolen);
    json_decref(copy.job);
    json_decref(copy.stolen);
    buffer_free(&copy.authority);
}

static void read_sums(struct bytes text)
{
    JSON_SCOPED json_t *note = sums_note(text);
    JSON_SCOPED json_t *alone = json_pack("[O?]", json_object_get(note, "events"));
    struct sums_hash hash;

    if (sums_find(text, COPIES_BACKUP, &hash) && hash.hex[SUMS_HASH_LENGTH] != '\0') {
        abort();
    }
    if (audit_spans_covered(alone, 0)) {
        abort();
    }
    (void)json_array_extend(alone, alone);
    (void)audit_spans_covered(alone, 0);
}

/* A destination sends listings, errors, names and checksum files. */
static void fuzz_destination(const uint8_t *data, size_t size)
{
    const struct bytes text = {data, size};
    MEMORY_SCOPED char *log = strndup(size > 0 ? (const char *)data : "", size);
    JSON_SCOPED json_t *sizes = NULL;

    if (rclone_text_listing(text, &sizes) == QH_OK && size > 0 && data[size - 1] != '\n') {
        abort();
    }
    read_sums(text);
    if (log != NULL) {
        (void)copies_named_time(log);
        (void)rclone_text_progress(log);
        if (strchr(rclone_text_failure(log).cause, '\n') != NULL) {
            abort();
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    fuzz_description(data, size);
    fuzz_client(data, size);
    fuzz_rclone(data, size);
    fuzz_destination(data, size);
    fuzz_package(data, size);
    fuzz_checksums(data, size);
    fuzz_look(data, size);
    return 0;
}
