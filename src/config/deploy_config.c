/* Reads the file that describes a cluster. See deploy_config.h. deploy_config_private.h lists the
 * other parts. */
#include "config/deploy_config.h"

#include <stdlib.h>
#include <string.h>

#include "base/duration.h"
#include "base/scoped.h"
#include "config/deploy_config_private.h"

static const char *const timings[] = {"region", "cross-region", NULL};
const char *const deploy_kind_names[] = {"delete",  "loosen", "export", "restore",
                                         "recover", "nodes",  "all",    NULL};

/* The cluster checks these limits again. */
#define SHARES_MAX 32u
#define KEEP_MAX_S (365u * 86400u)
#define KEEP_WITH_APPROVALS_S (7u * 86400u)

/* ---- regions and hosts ---- */

static void check_region(const struct config_value *value)
{
    const struct deploy_config *config = value->file->config;

    for (unsigned i = 0; i < value->index; i++) {
        if (same_name(config->regions[i], value->text)) {
            config_refuse(value, "is there twice; remove one of them");
        }
    }
}

unsigned deploy_config_count(const struct deploy_config *config, enum node_kind kind,
                             const char *region)
{
    unsigned count = 0;

    for (unsigned i = 0; i < config->host_count; i++) {
        count += config->hosts[i].kind == kind &&
                 (region == NULL || strcmp(config->hosts[i].region, region) == 0);
    }
    return count;
}

/* Refuse a layout that is never useful. deploy_config_survives() describes which losses the other
 * layouts tolerate. */
static void check_layout(const struct config_value *root)
{
    const struct deploy_config *config = root->field;
    unsigned witnesses = deploy_config_count(config, NODE_KIND_WITNESS, NULL);
    unsigned voters = witnesses + deploy_config_count(config, NODE_KIND_HSM, NULL);

    if (witnesses == config->host_count) {
        config_complain(root, "hosts",
                        "are witnesses only, which have no keys; write role: hsm for at least one");
    } else if (witnesses == voters) {
        config_complain(root, "hosts",
                        "have no node that can lead, because replicas do not vote; write role: hsm "
                        "for at least one");
    } else if (voters > VOTERS_MAX) {
        config_complain(
            root, "hosts",
            "have %u voters, and a cluster has at most %u; write role: replica for the others",
            voters, VOTERS_MAX);
    } else if (voters < config->host_count && 2 * witnesses >= voters) {
        config_complain(root, "hosts",
                        "need more hsm nodes than witnesses, and replicas do not count; write "
                        "role: hsm for a replica, or remove a witness");
    } else if (voters == 2 && witnesses == 1) {
        config_complain(root, "hosts",
                        "are one hsm and a witness, and the loss of either stops all changes; add "
                        "a second host of role hsm, or remove the witness");
    } else if (2 * witnesses >= voters) {
        config_complain(root, "hosts",
                        "are a majority of witnesses, which have no keys; one witness is enough");
    }
}

/* ---- the places of the voters and of the leader ---- */

/* The field stays 0 for the word @none. */
static bool read_duration(const struct config_value *value, const char *none, uint32_t min_s,
                          uint32_t max_s)
{
    uint32_t *seconds = value->field;

    return strcmp(value->text, none) == 0 ||
           (duration_parse(value->text, seconds) && *seconds >= min_s && *seconds <= max_s);
}

static void read_repair_after(const struct config_value *value)
{
    if (!read_duration(value, "off", REPAIR_AFTER_MIN_S, REPAIR_AFTER_MAX_S)) {
        config_refuse(
            value,
            "is not a time for repairs; write off, or %u seconds to %u days as in 30s, 10m or 12h",
            REPAIR_AFTER_MIN_S, REPAIR_AFTER_MAX_S / 86400u);
    }
}

/* A repair can give a replica a vote, and the replica can then lead. */
static bool may_lead_in(const struct deploy_config *config, const char *region)
{
    return deploy_config_count(config, NODE_KIND_HSM, region) > 0 ||
           (config->repair_after_s > 0 &&
            deploy_config_count(config, NODE_KIND_REPLICA, region) > 0);
}

static void check_preferred(const struct config_value *value)
{
    const struct deploy_config *config = value->file->config;
    const char *region = value->field;

    for (unsigned i = 0; i < value->index; i++) {
        if (same_name(config->preferred[i], region)) {
            config_refuse(value, "is there twice; remove one of them");
            return;
        }
    }
    if (region[0] != '\0' && !may_lead_in(config, region)) {
        config_refuse(value, "has no host that can lead; check the spelling, or name a region with "
                             "a host of role hsm");
    }
}

/* Replicas take no part in elections, so a region with only replicas needs no longer time-outs. */
static bool votes_cross_regions(const struct deploy_config *config)
{
    unsigned count = 0;

    for (unsigned i = 0; i < config->region_count; i++) {
        const char *region = config->regions[i];

        count += may_lead_in(config, region) ||
                 deploy_config_count(config, NODE_KIND_WITNESS, region) > 0 ||
                 deploy_config_count(config, NODE_KIND_REPLICA, region) == 0;
    }
    return count > 1;
}

/* ---- secrets and officers ---- */

static void check_secret(const struct config_value *section)
{
    const struct deploy_secret *secret = section->field;

    if (config_has(section, "need") || config_has(section, "of") ||
        strcmp(section->key->name, "shares") == 0) {
        config_require(section, "need");
        config_require(section, "of");
    }
    if (secret->of != 0 && secret->need > secret->of) {
        config_complain(section, "need", "is more than the number of shares; write at most %u",
                        secret->of);
    }
}

static void check_officer_name(const struct config_value *value)
{
    const struct deploy_config *config = value->file->config;

    for (unsigned i = 0; i < value->section->index; i++) {
        if (same_name(config->officers[i].name, value->text)) {
            config_refuse(value, "is the name of two officers; give each their own");
        }
    }
}

static void read_keep(const struct config_value *value)
{
    if (!read_duration(value, "none", 0, KEEP_MAX_S)) {
        config_refuse(
            value,
            "is not a period; write none, or at most 365 days as in 12h or 7d; " DURATION_UNITS);
    }
}

static void check_controls(const struct config_value *root)
{
    struct deploy_config *config = root->field;
    bool deletes = false, members = false;

    config->has_keep = config_has(root, "keep_deleted");
    config->has_timer = config_has(root, "backup_timer") || config_has(root, "backups");
    config->has_approvals = config_has(root, "approvals");
    if (config_has(root, "backups")) {
        if (config_has(root, "backup_timer") && !config->backup_timer) {
            config_complain(root, "backups", "needs the timer; remove backup_timer: false");
        }
        config->backup_timer = true;
    }
    for (unsigned i = 0; i < config->kind_count; i++) {
        deletes = deletes || config->kinds[i] == 0 || config->kinds[i] == DEPLOY_KINDS - 1;
    }
    if (config->approvals_need > 0 && (deletes || config->kind_count == 0) && config->has_keep &&
        config->keep_s < KEEP_WITH_APPROVALS_S) {
        config_complain(root, "keep_deleted",
                        "is too short while deletions need approvals; write at least 7d");
    }
    if (config->officer_count > 0 && config->approvals_need >= config->officer_count) {
        config_complain(
            root, "approvals.need",
            "leaves nobody to replace a lost officer; name more officers, or need fewer");
    }
    for (unsigned i = 0; i < config->host_count; i++) {
        members = members || config->hosts[i].unlock.method == CONFIG_UNLOCK_MEMBER;
    }
    if (members && config->host_count - deploy_config_count(config, NODE_KIND_WITNESS, NULL) < 2) {
        config_complain(
            root, "hosts",
            "have no second node that could unlock the first; add one, or write method: file");
    }
}

static void check_cluster(const struct config_value *root)
{
    struct deploy_config *config = root->field;

    if (!config_has(root, "output")) {
        config->output = value_resolve(root, config->cluster);
    }
    if (!config_has(root, "timing")) {
        config->cross_region = votes_cross_regions(config);
    }
    config->has_prefer = config_has(root, "prefer");
    config->has_repair = config_has(root, "repair_after");
    if (config->client_port != 0 && config->client_port == config->peer_port) {
        config_complain(root, config_has(root, "peer_port") ? "peer_port" : "client_port",
                        "is the same as the other port; clients and peers need a port each, such "
                        "as 7600 and 7601");
    }
    check_layout(root);
    check_controls(root);
}

/* ---- the keys ---- */

#define CLUSTER(member) CONFIG_FIELD(struct deploy_config, member)

static const struct config_key secret_keys[] = {
    {"out", value_home_path, CONFIG_FIELD(struct deploy_secret, out), .required = true,
     .example = "secrets"},
    {"need", value_number, CONFIG_FIELD(struct deploy_secret, need), .min = 2, .max = SHARES_MAX,
     .example = "2"},
    {"of", value_number, CONFIG_FIELD(struct deploy_secret, of), .min = 2, .max = SHARES_MAX,
     .example = "3"},
    {0},
};

static const struct config_key officer_keys[] = {
    {"name", value_client_name, CONFIG_FIELD(struct deploy_officer, name), .required = true,
     .example = "ann", .check = check_officer_name},
    {"key", value_home_path, CONFIG_FIELD(struct deploy_officer, key), .required = true,
     .example = "ann.crt"},
    {0},
};

static const struct config_key approval_keys[] = {
    {"need", value_number, CLUSTER(approvals_need), .max = APPROVAL_OFFICERS_MAX, .required = true,
     .example = "2"},
    {"for", value_choice, CONFIG_LIST(struct deploy_config, kinds, kind_count),
     .choices = deploy_kind_names, .example = "delete, export"},
    {0},
};

static const struct config_key cluster_keys[] = {
    {"cluster", value_name, CLUSTER(cluster), .required = true, .example = "example"},
    {"admin", value_client_name, CLUSTER(admin), .preset = "admin"},
    {"output", value_home_path, CLUSTER(output), .example = "example"},
    {"packages", value_home_path, CLUSTER(packages), .example = "build/package"},
    {"release_key", value_home_path, CLUSTER(release_key), .example = "release.pem"},
    {"chaos", value_bool, CLUSTER(chaos), .preset = "false"},
    {"hold_format", value_bool, CLUSTER(hold_format), .preset = "false"},
    {"timing", value_choice, CLUSTER(cross_region), .choices = timings, .example = "region"},
    {"client_port", value_number, CLUSTER(client_port), .min = 1, .max = UINT16_MAX,
     .preset = "7600"},
    {"peer_port", value_number, CLUSTER(peer_port), .min = 1, .max = UINT16_MAX, .preset = "7601"},
    {"metrics_port", value_number, CLUSTER(metrics_port), .min = 1, .max = UINT16_MAX,
     .example = "7602"},
    {"ssh", .keys = &deploy_hosts_ssh_keys[1], CLUSTER(ssh)},
    {"unlock", .keys = deploy_hosts_unlock_keys, CLUSTER(unlock),
     .check = deploy_hosts_check_unlock},
    {"settings", .keys = deploy_hosts_settings_keys, .partial = true,
     .check = deploy_node_check_settings},
    {"shares", .keys = secret_keys, CLUSTER(shares), .check = check_secret},
    {"recovery", .keys = secret_keys, CLUSTER(recovery), .check = check_secret},
    {"backup_timer", value_bool, CLUSTER(backup_timer), .example = "true"},
    {"backups", .keys = deploy_backups_keys, CLUSTER(backups), .check = deploy_backups_check},
    {"keep_deleted", read_keep, CLUSTER(keep_s), .example = "7d"},
    {"officers", .keys = officer_keys, CONFIG_LIST(struct deploy_config, officers, officer_count)},
    {"approvals", .keys = approval_keys},
    {"regions", value_name, CONFIG_LIST(struct deploy_config, regions, region_count),
     .entries_min = 1, .required = true, .example = "east, west", .check = check_region},
    {"hosts", .keys = deploy_hosts_keys, CONFIG_LIST(struct deploy_config, hosts, host_count),
     .entries_min = 1, .required = true, .check = deploy_hosts_check},
    {"repair_after", read_repair_after, CLUSTER(repair_after_s), .example = "10m"},
    {"prefer", value_name, CONFIG_LIST(struct deploy_config, preferred, preferred_count),
     .example = "east, west", .check = check_preferred},
    {"partitions", .keys = deploy_clients_partition_keys, .partial = true,
     CONFIG_LIST(struct deploy_config, partitions, partition_count)},
    {"clients", .keys = deploy_clients_keys,
     CONFIG_LIST(struct deploy_config, clients, client_count),
     .advice = ", and enroll others with `quadhsm client enroll NAME --out DIR`",
     .check = deploy_clients_check},
    {"gateways", .keys = deploy_clients_gateway_keys, .partial = true,
     CONFIG_LIST(struct deploy_config, gateways, gateway_count),
     .check = deploy_clients_check_gateway},
    {0},
};

const struct config_key deploy_config_root = {.keys = cluster_keys, .check = check_cluster};

/* ---- the file ---- */

QH_RESULT deploy_config_parse(const char *path, struct bytes text,
                              struct deploy_config **ret_config, char **ret_error)
{
    struct deploy_config *config = calloc(1, sizeof *config);
    struct config_file file = {.problems.path = path, .config = config};
    enum qh_err err =
        config != NULL ? document_read(text, &file.problems, &config->document) : QH_ENOMEM;

    file.out_of_memory = err == QH_ENOMEM;
    if (err == QH_OK) {
        config_read(&deploy_config_root, config->document, &file);
        deploy_node_check_all(&file);
    }
    err = config_result(&file, ret_error);
    if (err != QH_OK) {
        deploy_config_free(config);
        return err;
    }
    *ret_config = config;
    return QH_OK;
}

QH_RESULT deploy_config_load(const char *path, struct deploy_config **ret_config, char **ret_error)
{
    SCOPED(buffer_free) struct buffer text = {0};
    enum qh_err err = config_read_file(path, &text, ret_error);

    return err == QH_OK ? deploy_config_parse(path, buffer_bytes(text), ret_config, ret_error)
                        : err;
}

void deploy_config_free(struct deploy_config *config)
{
    if (config != NULL) {
        document_free(config->document);
        free(config->rules);
    }
    value_free(&deploy_config_root, config);
}
