/* `quadhsm doctor` asks each node about its setup, and prints what health/needs.h makes of the
 * answers. */
#include <string.h>

#include "base/os/system.h"
#include "cli/checkup/checkup.h"
#include "cli/checkup/survey.h"
#include "cli/core/ask.h"
#include "cli/core/parallel.h"
#include "cli/login/kept.h"
#include "cli/login/login.h"
#include "cli/status/faults.h"
#include "cli/status/fill.h"
#include "cli/status/gather.h"
#include "health/needs.h"

static const char older[] = "the node runs an older version; upgrade it";
static const char withheld[] = "this client may not see it; use an administrator's client";
static const char silent[] = "the node does not answer, or is locked";
static const char officers_older[] =
    "the nodes run an older version; run `quadhsm login`, or give --password-file";

/* ---- asking ---- */

static void take_setup(struct needs_facts *facts, unsigned index, const Quadhsm__Setup *setup)
{
    facts->unlock[index].place = (enum needs_place)setup->unlock;
    facts->unlock[index].place_unknown = setup->withheld ? withheld : NULL;
    /* The node that gave the cluster's facts has the newest records. */
    if (facts->officers_unknown != NULL || facts->cluster.nodes[index].self) {
        facts->officers_unknown = setup->withheld ? withheld : NULL;
        facts->officers = setup->officers;
        facts->has_shares = setup->shares;
        facts->unsaved_unknown = setup->withheld ? withheld
                                 : setup->unsaved_case == QUADHSM__SETUP__UNSAVED__NOT_SET ? older
                                                                                           : NULL;
        facts->unsaved_keys = setup->unsaved_keys;
    }
}

struct asking {
    struct cli *cli;
    const struct facts *cluster;
    Quadhsm__Response *answers[NODES_MAX]; /* NULL: none came */
};

static void ask_setup(void *data, unsigned index)
{
    struct asking *asking = data;
    const struct facts_node *node = &asking->cluster->nodes[index];
    Quadhsm__ClusterStatus status = {.with_setup = true};
    struct cli_request request = CLI_OP(cluster_status, &status);
    Quadhsm__Response *answer;

    request.node = node->name;
    if (facts_answered(node) && node->state != FACTS_LOCKED && !node->left_out &&
        cli_try(asking->cli, request, CLI_RESULT(CLUSTER), &answer) == QH_OK) {
        asking->answers[index] = answer;
    }
}

/* An older node may not know of backups, so the newest backup that any node reports counts. */
static void take_answer(struct needs_facts *facts, unsigned index, const Quadhsm__Response *answer)
{
    if (answer == NULL) {
        facts->unlock[index].place_unknown = silent;
        return;
    }
    if (answer->cluster->setup != NULL) {
        take_setup(facts, index, answer->cluster->setup);
    } else {
        facts->unlock[index].place_unknown = older;
        facts->unsaved_unknown = facts->unsaved_unknown == silent ? older : facts->unsaved_unknown;
    }
    if (answer->cluster->copy == NULL) {
        facts->backup_unknown = facts->backup_unknown != NULL ? older : NULL;
    } else if (facts->backup_unknown != NULL || facts->cluster.nodes[index].self) {
        facts->backup_unknown = NULL;
        facts->cluster.copy = fill_copy(answer->cluster->copy);
    }
    if (facts->cluster.backup_unix_s == 0) {
        facts->cluster.backup_unix_s = answer->cluster->backup_unix_s;
        facts->cluster.backup_age_s = answer->cluster->backup_age_s;
    }
}

static void ask_recovery(struct cli *cli, struct needs_facts *facts, unsigned index)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__KeptList list = {0};
    struct cli_request request = CLI_OP(kept_list, &list);
    enum qh_err err;

    request.node = facts->cluster.nodes[index].name;
    err = cli_try(cli, request, CLI_RESULT(KEPT), &answer);
    if (err == QH_OK) {
        facts->recovery_unknown = NULL;
        facts->keep_s = answer->kept->keep_s;
        facts->has_recovery = answer->kept->backup_key_id.len > 0;
    } else if (facts->recovery_unknown != NULL) {
        facts->recovery_unknown = err == QH_EUNSUPPORTED ? older
                                  : err == QH_EPERM      ? withheld
                                                         : silent;
    }
}

/* An older cluster has no approvals. Only an administrator's client may see them. */
static void ask_approvals(struct cli *cli, struct needs_facts *facts)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__ApprovalList list = {0};
    enum qh_err err = cli_try(cli, CLI_OP(approval_list, &list), CLI_RESULT(APPROVALS), &answer);

    if (err != QH_OK && err != QH_EUNSUPPORTED && facts->officers > 1) {
        facts->officers_unknown =
            err == QH_EPERM ? withheld : "the cluster does not say how many of them must approve";
    } else if (err == QH_OK && answer->approvals->policy != NULL) {
        facts->approvers = answer->approvals->policy->officers;
        facts->approvals_needed = answer->approvals->policy->needed;
    }
}

/* Older nodes list the officers only after a login. A checkup must not count towards a lockout, so
 * it takes a password only if the command line asks for that. */
static int count_officers(struct cli *cli, struct needs_facts *facts)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__UserList list = {0};
    bool logged_in = cli_given(cli, "password-file") || cli_given(cli, "user");
    int status = logged_in ? cli_login_so(cli)
                           : kept_resume(cli, LOGIN_ROLES(LOGIN_ROLE(SO)), NULL, &logged_in);

    if (status != EXIT_DONE || !logged_in) {
        return status;
    }
    facts->officers_unknown = "the nodes do not list their users; upgrade them";
    if (cli_try(cli, CLI_OP(user_list, &list), CLI_RESULT(USERS), &answer) == QH_OK) {
        facts->officers_unknown = NULL;
        for (size_t i = 0; i < answer->users->n_users; i++) {
            facts->officers += answer->users->users[i]->role == QUADHSM__ROLE__ROLE_SO;
        }
    }
    return EXIT_DONE;
}

static void ask_anchor(const struct quadhsm *handle, struct needs_facts *facts)
{
    static struct survey survey; /* too large for the stack */

    survey_run(&survey, handle, handle->config->cache);
    facts->ca_file = handle->config->ca;
    facts->anchor = survey.anchor;
    survey_close(&survey);
}

static void notice_loose_keys(const Quadhsm__LooseKeys *told, struct notices_sink sink)
{
    const struct notices_loose loose = {
        .partition = told->partition,
        .no_login = told->no_login,
        .extractable = told->extractable,
        .hand_out = told->hand_out,
        .other_types = told->other_types,
        .unfixed = told->unfixed,
        .limits_users = told->limits_users,
        .shared_co = (told->shared_pins & 1u << QUADHSM__ROLE__ROLE_CO) != 0,
        .shared_cu = (told->shared_pins & 1u << QUADHSM__ROLE__ROLE_CU) != 0,
    };

    notices_of_loose_keys(&loose, sink);
}

/* The node that gave the cluster's facts has the newest records, but may be too old to count. */
static json_t *gather_notices(const struct asking *asking)
{
    json_t *notices = faults_notices_json(asking->cluster);
    struct notices_sink sink = faults_notices_sink(notices);
    const Quadhsm__Setup *best = NULL;

    for (unsigned i = 0; i < asking->cluster->node_count; i++) {
        const Quadhsm__Setup *setup =
            asking->answers[i] != NULL ? asking->answers[i]->cluster->setup : NULL;

        if (setup != NULL && setup->loose_known &&
            (best == NULL || asking->cluster->nodes[i].self)) {
            best = setup;
        }
    }
    if (best == NULL) {
        notices_of_uncounted_keys(sink);
    }
    for (size_t i = 0; best != NULL && i < best->n_loose; i++) {
        notice_loose_keys(best->loose[i], sink);
    }
    notices_of_hold(asking->cluster, sink);
    return notices;
}

/* Owns: the caller releases *ret_notices, also after a failure. */
static int gather(struct cli *cli, struct needs_facts *facts, json_t **ret_notices)
{
    struct asking asking = {.cli = cli, .cluster = &facts->cluster};
    enum qh_err err = status_gather(cli->handle, (ProtobufCBinaryData){0, NULL}, &facts->cluster);

    if (err != QH_OK) {
        return cli_fail(cli, (int)err, "asking for the cluster's state");
    }
    verdict_judge(&facts->cluster, &verdict_default_limits, &facts->verdict);
    facts->recovery_unknown = facts->backup_unknown = facts->officers_unknown = silent;
    facts->unsaved_unknown = silent;
    facts->in_pod = system_variable("KUBERNETES_SERVICE_HOST") != NULL;
    parallel_run(facts_all(&facts->cluster), ask_setup, &asking);
    *ret_notices = gather_notices(&asking);
    for (unsigned i = 0; i < facts->cluster.node_count; i++) {
        take_answer(facts, i, asking.answers[i]);
        cli_answer_cleanup(&asking.answers[i]);
        if (facts->unlock[i].place_unknown == older) {
            facts->officers_unknown =
                facts->officers_unknown == silent ? officers_older : facts->officers_unknown;
        }
        if (facts->unlock[i].place_unknown != silent &&
            ((facts->recovery_unknown != NULL && facts->recovery_unknown != withheld) ||
             facts->cluster.nodes[i].self)) {
            ask_recovery(cli, facts, i);
        }
    }
    facts->keep_unknown = facts->recovery_unknown;
    ask_approvals(cli, facts);
    if (facts->cluster.master_key.reseals > 0) {
        ask_anchor(cli->handle, facts);
    }
    if (facts->cluster.backup_unix_s != 0) { /* a backup proves a recovery secret to any client */
        facts->has_recovery |= facts->recovery_unknown != NULL;
        facts->recovery_unknown = NULL;
    }
    return facts->officers_unknown == officers_older ? count_officers(cli, facts) : EXIT_DONE;
}

/* ---- printing ---- */

static const struct {
    const char *name;
    enum output_style style;
} states[] = {
    [NEED_MET] = {"ok", STYLE_GOOD},
    [NEED_UNKNOWN] = {"unknown", STYLE_WARN},
    [NEED_LACKING] = {"lacking", STYLE_BAD},
};

static json_t *lines_json(const char *const *lines)
{
    json_t *list = json_array();

    for (; *lines != NULL; lines++) {
        (void)json_array_append_new(list, json_string(*lines));
    }
    return list;
}

static json_t *result_json(const struct need *need, const struct need_result *result)
{
    return json_pack(
        "{s:s, s:s, s:o, s:o, s:o, s:{s:s?, s:o}, s:o}", "check", need->name, "status",
        states[result->state].name, "what", cli_json_text(result->what), "advice",
        cli_json_maybe_text(result->cure.advice), "commands", lines_json(result->cure.commands),
        "alternative", "advice", result->alternative.advice, "commands",
        lines_json(result->alternative.commands), "deploy", lines_json(result->deploy));
}

static void print_cure(const struct output *output, const char *advice, const char *const *lines)
{
    if (advice != NULL) {
        output_say(output, "%9s%s%s", "", advice, lines[0] != NULL ? ":" : "");
    }
    for (; *lines != NULL; lines++) {
        output_say(output, "%11s%s", "", *lines);
    }
}

static void print_result(const struct output *output, const struct need_result *result)
{
    char safe[NEED_TEXT_ROOM];

    output_safe(result->what, strlen(result->what), safe, sizeof safe);
    (void)fprintf(output->out, "%s%-7s%s  %s\n", output_style(output, states[result->state].style),
                  states[result->state].name, output_plain(output), safe);
    print_cure(output, result->cure.advice, result->cure.commands);
    print_cure(output, result->alternative.advice, result->alternative.commands);
    if (result->deploy[0] != NULL) {
        print_cure(output,
                   "with a deploy file, write this there instead, also for a host that has this "
                   "key itself, and apply it",
                   result->deploy);
    }
}

static int report(const struct output *output, const struct needs_facts *facts, json_t *notices)
{
    static const char *const verdicts[] = {
        [NEED_MET] = "has what production needs",
        [NEED_UNKNOWN] = "lacks nothing that could be checked, but some checks are open",
        [NEED_LACKING] = "is not ready for production",
    };
    enum need_state worst = NEED_MET;
    json_t *checks = json_array(), *lost = json_array();

    for (unsigned i = 0; i < facts->cluster.node_count; i++) {
        if (facts->unlock[i].place == NEEDS_PLACE_LOST) {
            (void)json_array_append_new(lost, cli_json_text(facts->cluster.nodes[i].name));
        }
    }
    for (const struct need *need = needs; need->name != NULL; need++) {
        struct need_result result;
        char later[NEED_TEXT_ROOM];

        needs_judge(need, facts, &result);
        if (verdict_changes_wait(&facts->verdict) && result.cure.commands[0] != NULL &&
            findings_need_leader(result.cure.commands[0], "quadhsm ")) {
            (void)snprintf(later, sizeof(later), "%s" FINDING_LATER, result.cure.advice);
            result.cure.advice = later;
        }
        worst = result.state > worst ? result.state : worst;
        (void)json_array_append_new(checks, result_json(need, &result));
        if (!output->json) {
            print_result(output, &result);
        }
    }
    faults_print_notices(notices, output);
    (void)output_result(output,
                        json_pack("{s:o, s:s, s:o, s:o, s:O}", "cluster",
                                  cli_json_text(facts->cluster.cluster), "status",
                                  states[worst].name, "checks", checks, "cannot_restart", lost,
                                  "notices", notices),
                        "cluster %s %s", facts->cluster.cluster, verdicts[worst]);
    return worst == NEED_MET ? EXIT_DONE : EXIT_FAILED;
}

static int run_doctor(struct cli *cli)
{
    static struct needs_facts facts; /* too large for the stack */
    JSON_SCOPED json_t *notices = NULL;
    int status = cli_open(cli);

    if (status == EXIT_DONE) {
        status = gather(cli, &facts, &notices);
    }
    return status == EXIT_DONE ? report(&cli->output, &facts, notices) : status;
}

const struct command doctor_commands[] = {
    {.group = "doctor",
     .name = "",
     .arguments = "",
     .summary = "Say what the cluster lacks for production.",
     .text =
         "Checks for good health, a recovery secret, a recent backup with all keys, the retention\n"
         "of deleted keys, a spare security officer, a third place, unlock keys that are off the\n"
         "data disks and outlast a reboot, the same timing on all nodes, and a current ca.crt.\n"
         "Prints the commands that fix each problem, and changes nothing. The exit status is 1 if\n"
         "something is lacking or cannot be checked.\n"
         "\n"
         "Notices name the keys that have repeated an IV of zeroes, and count those that need no\n"
         "login or can be exported. They also name partitions without the rule fixed-keys, shared\n"
         "PINs beside limited users, and partitions with keys that stop OpenSSL's engine libp11.\n"
         "One warns when a hold has kept a newer format back for 14 days. They do not change the\n"
         "exit status.\n"
         "\n"
         "Use an administrator's client. A login is needed only to count the officers of nodes\n"
         "that run an older version. For that it uses a kept login, --password-file or --user,\n"
         "and never QUADHSM_PASSWORD_FILE.",
     .example = "quadhsm doctor",
     .options = cli_so_options,
     .run = run_doctor},
    {.run = NULL},
};
