/* Describes the steps of a plan, for people and for programs. See plan.h. */
#include <string.h>

#include "base/duration.h"
#include "base/text.h"
#include "cli/deploy/plan.h"

enum place { AT_CLUSTER, AT_NODE, AT_GATEWAY };

static const struct {
    enum place place;
    bool officer;
    const char *text; /* NULL: deploy_step_text() makes it */
} kinds[] = {
    [STEP_INSTALL] = {AT_NODE, false, NULL},
    [STEP_CHAOS] = {AT_NODE, false, "install quadhsm-chaos"},
    [STEP_START] = {AT_NODE, false, "write /etc/quadhsm/node.yaml, start the node"},
    [STEP_START_OLD] = {AT_NODE, false, "start the node"},
    [STEP_INIT] = {AT_NODE, true, NULL},
    [STEP_REPAIR_OFF] = {AT_CLUSTER, true, "switch repair off"},
    [STEP_SHARES] = {AT_CLUSTER, true, NULL},
    [STEP_JOIN] = {AT_NODE, true, NULL},
    [STEP_REJOIN] = {AT_NODE, true, "join the cluster again, in place of the attempt that failed"},
    [STEP_PROMOTE] = {AT_NODE, true, NULL},
    [STEP_DEMOTE] = {AT_NODE, true, "demote the node to a replica"},
    [STEP_RECONFIGURE] = {AT_NODE, true,
                          "replace /etc/quadhsm/node.yaml, restart the node while it is drained"},
    [STEP_REKEY] = {AT_NODE, true, NULL},
    [STEP_PREFER] = {AT_CLUSTER, true, NULL},
    [STEP_REPAIR] = {AT_CLUSTER, true, NULL},
    [STEP_RECOVERY] = {AT_CLUSTER, true, NULL},
    [STEP_KEEP] = {AT_CLUSTER, true, NULL},
    [STEP_OFFICER] = {AT_CLUSTER, true, NULL},
    [STEP_PARTITION] = {AT_CLUSTER, true, NULL},
    [STEP_POLICY] = {AT_CLUSTER, true, NULL},
    [STEP_CLIENT] = {AT_CLUSTER, true, NULL},
    [STEP_TIMER] = {AT_NODE, false, NULL},
    [STEP_GATEWAY_INSTALL] = {AT_GATEWAY, false, "install quadhsm-gateway"},
    [STEP_GATEWAY_ENROLL] = {AT_GATEWAY, true,
                             "enroll the gateway's client, with a key that stays on its host"},
    [STEP_GATEWAY_GRANT] = {AT_GATEWAY, true, NULL},
    [STEP_GATEWAY_DELIVER] = {AT_GATEWAY, false, "copy the client's certificate to the host"},
    [STEP_GATEWAY_CONFIGURE] = {AT_GATEWAY, false,
                                "write " GATEWAY_CONFIG_PATH ", start the gateway"},
    [STEP_GATEWAY_RELOAD] = {AT_GATEWAY, false,
                             "replace the server's certificate, reload the gateway"},
    [STEP_GATEWAY_START] = {AT_GATEWAY, false, "start the gateway"},
    [STEP_APPROVALS] = {AT_CLUSTER, true, NULL},
    [STEP_BACKUP] = {AT_NODE, false, "make the first backup, in /var/backups/quadhsm"},
};

bool deploy_step_needs_officer(const struct deploy_step *step)
{
    return kinds[step->kind].officer;
}

const char *deploy_step_place(const struct deploy_config *config, const struct deploy_step *step)
{
    enum place place = kinds[step->kind].place;

    return place == AT_GATEWAY ? config->gateways[step->index].host.name
           : place == AT_NODE  ? config->hosts[step->index].name
                               : "cluster";
}

/* How the step changes an existing file, a line for each setting. */
static const char *changes_of(const struct deploy_plan *plan, const struct deploy_step *step)
{
    if (step->kind == STEP_GATEWAY_CONFIGURE) {
        return plan->edits[NODES_MAX + step->index].changes;
    }
    return step->kind == STEP_START || step->kind == STEP_RECONFIGURE
               ? plan->edits[step->index].changes
               : "";
}

static void describe_partition(const struct deploy_partition *partition, const char *verb,
                               struct text *text)
{
    char staleness[DURATION_TEXT_ROOM] = "none";

    if (partition->max_staleness_s > 0) {
        duration_text(partition->max_staleness_s, staleness);
    }
    text_add(text, "%s partition %s: export %s, max staleness %s", verb, partition->name,
             deploy_export_names[partition->export], staleness);
}

static void describe_secret(const struct deploy_secret *secret, const char *what, struct text *text)
{
    text_add(text, "make %s in %s", what, secret->out);
    if (secret->of > 0) {
        text_add(text, ", for any %u of %u people", secret->need, secret->of);
    }
}

static void describe_at_cluster(const struct deploy_config *config, const struct deploy_step *step,
                                struct text *text)
{
    char duration[DURATION_TEXT_ROOM];

    duration_text(step->kind == STEP_KEEP ? config->keep_s : config->repair_after_s, duration);
    switch ((int)step->kind) {
    case STEP_SHARES:
        describe_secret(&config->shares, "the shares that unlock nodes", text);
        if (deploy_wants_members(config)) {
            text_add(text, ", and let running nodes give the key to restarted ones");
        }
        break;
    case STEP_RECOVERY:
        describe_secret(&config->recovery, "the recovery secret", text);
        break;
    case STEP_PREFER:
        text_add(text, config->preferred_count > 0 ? "keep the leader in"
                                                   : "prefer no region for the leader");
        for (unsigned i = 0; i < config->preferred_count; i++) {
            text_add(text, "%s %s", i > 0 ? ", else" : "", config->preferred[i]);
        }
        break;
    case STEP_REPAIR:
        text_add(text, "let a replica take the vote of a node that is dead for %s", duration);
        break;
    case STEP_KEEP:
        text_add(text, "keep deleted keys and partitions for %s", duration);
        break;
    case STEP_OFFICER:
        text_add(text, "add the security officer %s", config->officers[step->index].name);
        break;
    case STEP_APPROVALS:
        text_add(text, "set the approval policy: need %u", config->approvals_need);
        for (unsigned i = 0; i < config->kind_count; i++) {
            text_add(text, "%s %s", i > 0 ? "," : " for", deploy_kind_names[config->kinds[i]]);
        }
        break;
    case STEP_CLIENT:
        text_add(text, "enroll client %s in %s/%s", config->clients[step->index].name,
                 config->output, config->clients[step->index].name);
        break;
    default:
        describe_partition(&config->partitions[step->index],
                           step->kind == STEP_POLICY ? "change" : "make", text);
        break;
    }
}

static void describe_at_node(const struct deploy_config *config, const struct deploy_step *step,
                             const char *version, struct text *text)
{
    const struct deploy_host *host = &config->hosts[step->index];

    switch ((int)step->kind) {
    case STEP_INSTALL:
        text_add(text, "install %s%s", version[0] != '\0' ? "quadhsm-node " : "the packages",
                 version);
        break;
    case STEP_INIT:
        text_add(text, "make the cluster %s, its first client in %s/%s", config->cluster,
                 config->output, config->admin);
        break;
    case STEP_JOIN:
        text_add(text, "join the cluster as %s", node_kind_name(host->kind));
        break;
    case STEP_PROMOTE:
        text_add(text, "promote the %s",
                 node_kind_serves(host->kind) ? "replica to an hsm node"
                                              : "spare witness, so that it votes again");
        break;
    case STEP_REKEY:
        text_add(text, "let %s unlock the node, restart it while it is drained",
                 host->unlock.method == CONFIG_UNLOCK_MEMBER ? "the other members"
                                                             : host->unlock.file);
        break;
    default:
        text_add(text, "%s quadhsm-backup.timer", config->backup_timer ? "enable" : "disable");
        break;
    }
}

void deploy_step_text(const struct deploy_config *config, const struct deploy_step *step,
                      const char *version, char ret_text[DEPLOY_NOTE_ROOM])
{
    struct text text = text_begin(ret_text, DEPLOY_NOTE_ROOM, "...");

    if (kinds[step->kind].text != NULL) {
        text_add(&text, "%s", kinds[step->kind].text);
    } else if (kinds[step->kind].place == AT_CLUSTER) {
        describe_at_cluster(config, step, &text);
    } else if (kinds[step->kind].place == AT_NODE) {
        describe_at_node(config, step, version, &text);
    } else {
        text_add(&text, "grant the gateway partition %s", config->partitions[step->partition].name);
    }
}

void deploy_plan_print(const struct deploy_config *config, const struct deploy_plan *plan,
                       const char *version, const struct output *output)
{
    char text[DEPLOY_NOTE_ROOM];
    int width = (int)strlen("cluster");

    for (unsigned i = 0; i < config->host_count + config->gateway_count; i++) {
        int length = (int)strlen(i < config->host_count
                                     ? config->hosts[i].name
                                     : config->gateways[i - config->host_count].host.name);

        width = length > width ? length : width;
    }
    for (unsigned i = 0; i < plan->count; i++) {
        deploy_step_text(config, &plan->steps[i], version, text);
        output_say(output, "  %-*s  %s", width, deploy_step_place(config, &plan->steps[i]), text);
        for (const char *line = changes_of(plan, &plan->steps[i]); *line != '\0';
             line += strspn(line, "\n")) {
            output_say(output, "  %*s    %.*s", width, "", (int)strcspn(line, "\n"), line);
            line += strcspn(line, "\n");
        }
    }
    for (unsigned i = 0; i < plan->note_count; i++) {
        output_say(output, "note: %s", plan->notes[i]);
    }
}

json_t *deploy_plan_json(const struct deploy_config *config, const struct deploy_plan *plan,
                         const char *version)
{
    json_t *steps = json_array();
    json_t *notes = CLI_JSON_LIST(plan->notes, plan->note_count, cli_json_text);
    char text[DEPLOY_NOTE_ROOM];

    for (unsigned i = 0; i < plan->count; i++) {
        deploy_step_text(config, &plan->steps[i], version, text);
        (void)json_array_append_new(
            steps, json_pack("{s:o, s:o, s:o}", "at",
                             cli_json_text(deploy_step_place(config, &plan->steps[i])), "step",
                             cli_json_text(text), "changes",
                             cli_json_text(changes_of(plan, &plan->steps[i]))));
    }
    return json_pack("{s:o, s:s, s:o, s:o}", "cluster", cli_json_text(config->cluster), "survives",
                     plan->survives, "steps", steps, "notes", notes);
}
