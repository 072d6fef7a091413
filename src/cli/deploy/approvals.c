/* Lists the approvals of a plan, and waits for them. See approvals.h. */
#include "cli/deploy/approvals.h"

#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/duration.h"
#include "base/os/thread.h"
#include "base/text.h"
#include "cli/term/progress.h"

#define TERMINAL_WAIT_S 3600u
#define AGAIN_US 1000000u
#define ID_ROOM 33u
#define LIST_ROOM 16384u

int deploy_approvals_time(const struct deploy *deploy, bool patient, uint32_t *ret_wait_s)
{
    const char *time = options_text(&deploy->cli->options, "wait");

    if (time == NULL) {
        *ret_wait_s = patient && isatty(STDIN_FILENO) == 1 ? TERMINAL_WAIT_S : 0;
    } else if (!duration_parse(time, ret_wait_s)) {
        return output_misuse(&deploy->cli->output,
                             "--wait must be a duration such as 0s, 30m or 12h");
    }
    return EXIT_DONE;
}

/* Nodes of all releases name the beginning of the approval's id only in the detail. */
static void read_id(const json_t *refusal, char ret_id[ID_ROOM])
{
    static const char lead[] = "approval sign ";
    const char *id = strstr(cli_json_field_text(refusal, "detail"), lead);

    id = id != NULL ? id + strlen(lead) : "";
    (void)snprintf(ret_id, ID_ROOM, "%.*s", (int)strspn(id, "0123456789abcdef"), id);
}

static const json_t *find_approval(const json_t *approvals, const char *id)
{
    for (size_t i = 0; id[0] != '\0' && i < json_array_size(approvals); i++) {
        const json_t *approval = json_array_get(approvals, i);

        if (strncmp(cli_json_field_text(approval, "id"), id, strlen(id)) == 0) {
            return approval;
        }
    }
    return NULL;
}

/* Returns NULL if the cluster does not answer. Owns: json_decref(). */
static json_t *list_approvals(const struct deploy *deploy)
{
    static const char *const arguments[] = {"approval", "list", "--json", NULL};
    SCOPED(process_run_close) struct process_run job = {.out = NULL};

    if (deploy_command_run(deploy, false, arguments, &job) != QH_OK || job.status != EXIT_DONE) {
        return NULL;
    }
    return json_loads(job.out, 0, NULL);
}

void deploy_approvals_show(const struct deploy *deploy, const json_t *refusals)
{
    const struct output *output = &deploy->cli->output;
    JSON_SCOPED json_t *approvals = list_approvals(deploy);
    char id[ID_ROOM];

    output_say(
        output,
        "call the officers now. They run `quadhsm approval sign ID --key KEY` for each of these:");
    for (size_t i = 0; i < json_array_size(refusals); i++) {
        const char *text, *sentence;

        read_id(json_array_get(refusals, i), id);
        text = cli_json_field_text(find_approval(approvals, id), "text");
        sentence = strstr(text, "\nallows");
        sentence = sentence != NULL ? sentence + 1 : "";
        output_say(output, "  %s  %.*s", id, (int)strcspn(sentence, "\n"), sentence);
    }
    (void)fflush(output->out);
}

enum answer { ANSWER_SIGNED, ANSWER_OPEN, ANSWER_ENDED };

/* With ANSWER_ENDED, @ret_id names the approval that no longer exists. */
static enum answer ask_cluster(const struct deploy *deploy, const json_t *refusals,
                               char ret_id[ID_ROOM])
{
    JSON_SCOPED json_t *approvals = list_approvals(deploy);
    enum answer answer = ANSWER_SIGNED;

    if (approvals == NULL) {
        return ANSWER_OPEN;
    }
    for (size_t i = 0; i < json_array_size(refusals); i++) {
        const json_t *approval;

        read_id(json_array_get(refusals, i), ret_id);
        approval = find_approval(approvals, ret_id);
        if (approval == NULL) {
            return ANSWER_ENDED;
        }
        if (json_array_size(json_object_get(approval, "officers")) <
            (size_t)cli_json_field(approval, "needed")) {
            answer = ANSWER_OPEN;
        }
    }
    return answer;
}

static int fail_unsigned(const struct deploy *deploy, const json_t *refusals)
{
    char detail[LIST_ROOM];
    struct text text = text_begin(detail, sizeof detail, "`quadhsm approval list` has the rest\n");

    for (size_t i = 0; i < json_array_size(refusals); i++) {
        text_add(&text, "%s\n", cli_json_field_text(json_array_get(refusals, i), "detail"));
    }
    return deploy_report(deploy, EXIT_FAILED, QH_EAPPROVAL, detail,
                         "the rest of the plan waits: officers must approve it first");
}

int deploy_approvals_await(const struct deploy *deploy, const json_t *refusals, uint32_t wait_s)
{
    uint64_t end_ms = clock_monotonic_ms() + wait_s * UINT64_C(1000);
    enum answer answer = ANSWER_OPEN;
    struct progress *progress;
    char id[ID_ROOM] = "";

    progress = progress_begin(&deploy->cli->output, true, "waiting for the officers");
    while (answer == ANSWER_OPEN && clock_monotonic_ms() < end_ms) {
        thread_sleep_us(AGAIN_US);
        answer = ask_cluster(deploy, refusals, id);
    }
    progress_end(progress);
    if (answer == ANSWER_ENDED && id[0] != '\0') {
        return deploy_fail(deploy, EXIT_FAILED, "the same command asks for a new one",
                           "approval %s was refused or cancelled, or has expired", id);
    }
    return answer == ANSWER_SIGNED ? EXIT_DONE : fail_unsigned(deploy, refusals);
}
