/* The run's two ways out: one client with one login, and ssh. See session.h. */
#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/fd.h"
#include "base/os/file.h"
#include "cli/deploy/session.h"

#define RELAY_SILENCE_MS \
    120000u /* The relay has one connection, so no ping shows that the node works. */
#define RELAY_END_MS 10000u
#define WARNING "quadhsm: warning: "

/* ---- the cluster ---- */

int deploy_ask_officer(struct deploy *deploy, bool fresh)
{
    struct cli *cli = deploy->cli;
    int status;

    if (deploy->has_officer) {
        return EXIT_DONE;
    }
    if (fresh && deploy_has_user(deploy)) {
        return output_misuse(&cli->output, "a new cluster has no users yet: leave --user and "
                                           "--user-key out, and name the officers in the file");
    }
    status = fresh ? cli_password(cli, "password-file", "new password of the security officer",
                                  true, PASSWORD_SIZE_MIN, &deploy->officer.password)
                   : login_person_open(cli, &deploy->officer);
    deploy->has_officer = status == EXIT_DONE;
    return status;
}

int deploy_link_open(struct deploy *deploy, bool officer)
{
    struct cli *link = &deploy->link;
    int status = officer ? deploy_ask_officer(deploy, false) : EXIT_DONE;

    deploy->fault = (struct output_fault){.err = QH_OK};
    link->advice = NULL;
    link->unsure = false;
    link->person = &deploy->officer;
    if (link->so_ticket_size == 0 ||
        clock_monotonic_ms() - deploy->login_ms > link->so_ticket_left_ms / 2) {
        link->so_ticket_size = 0; /* A run may outlast a login. */
        deploy->login_ms = clock_monotonic_ms();
    }
    if (status == EXIT_DONE) {
        status = cli_open(link);
    }
    return status == EXIT_DONE && officer ? cli_login_so(link) : status;
}

void deploy_link_close(struct deploy *deploy, bool logout)
{
    struct cli *link = &deploy->link;

    if (logout) {
        cli_close(link);
        link->so_ticket_size = 0;
    } else if (link->handle != NULL) {
        quadhsm_close(link->handle);
        link->handle = link->freshness.handle = NULL;
    }
}

int deploy_link_end(struct deploy *deploy, int status, const char *host, const char *doing)
{
    const struct output_fault *fault = &deploy->fault;
    char what[DEPLOY_NOTE_ROOM] = "", detail[DEPLOY_DETAIL_ROOM] = "";

    if (status == EXIT_DONE || fault->err == QH_OK) {
        return status; /* Any error was reported at once. */
    }
    if (fault->err == QH_EAPPROVAL) {
        deploy_names_set(deploy->approvals, fault->detail, true);
        return DEPLOY_WAITS;
    }
    (void)text_append(what, sizeof what, "%s%s%s failed", host != NULL ? host : "",
                      host != NULL ? ": " : "", doing);
    (void)text_append(detail, sizeof detail, "%s: %s\n%s", fault->what, err_message(fault->err),
                      fault->detail);
    return deploy_report(deploy, status, status == EXIT_UNREACHABLE ? QH_ECONN : QH_EREFUSED,
                         detail, what);
}

int deploy_link_end_err(struct deploy *deploy, enum qh_err err, const char *host, const char *doing)
{
    return err == QH_OK ? EXIT_DONE
                        : deploy_link_end(deploy, cli_fail(&deploy->link, (int)err, "%s", doing),
                                          host, doing);
}

int deploy_ask(struct deploy *deploy, struct cli_request request,
               Quadhsm__Response__ResultCase result, const char *doing,
               Quadhsm__Response **ret_answer)
{
    int status = deploy_link_open(deploy, false);

    if (status == EXIT_DONE) {
        status = cli_ask(&deploy->link, request, result, doing, ret_answer);
    }
    return deploy_link_end(deploy, status, NULL, doing);
}

int deploy_change(struct deploy *deploy, struct cli_request request, const char *doing)
{
    int status = deploy_link_end(deploy, deploy_link_open(deploy, true), NULL, doing);

    request.if_unsupported = "a node runs an older build: first run `quadhsm deploy upgrade FILE`";
    return status == EXIT_DONE ? deploy_ask(deploy, request, CLI_ANY_RESULT, doing, NULL) : status;
}

/* ---- a node's control socket ---- */

/* Skip what the login shell prints. */
static bool await_mark(int fd)
{
    char last[sizeof DEPLOY_SSH_MARK] = "";
    const size_t length = strlen(DEPLOY_SSH_MARK);

    while (memcmp(last, DEPLOY_SSH_MARK, length) != 0) {
        memmove(last, last + 1, length - 1);
        if (read(fd, &last[length - 1], 1) != 1) {
            return false;
        }
    }
    return true;
}

int deploy_at_socket(struct deploy *deploy, unsigned index, int (*run)(struct deploy *deploy),
                     const char *doing)
{
    const struct deploy_host *host = &deploy->config->hosts[index];
    SCOPED(deploy_calls_close)
    struct deploy_calls calls = {.pool = &deploy->pool, .all = {{.streams = true}}};
    struct process ssh = {.state = PROCESS_DOWN};
    enum qh_err err;
    int fds[2], status;

    deploy_calls_add(&calls, host, deploy_script_relay, NULL);
    err = calls.err == QH_OK ? deploy_calls_prepare(&calls, 0) : calls.err;
    if (err != QH_OK || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) != 0) {
        return output_fail(&deploy->cli->output, QH_ESYSTEM, strerror(errno), "%s", doing);
    }
    err = process_start(calls.runs[0].arguments.list, (const int[]){fds[1], fds[1], -1}, 0, &ssh);
    (void)close(fds[1]);
    deploy_link_close(deploy, true);
    deploy->link.at_socket = true;
    deploy->link.socket = (struct control_link){.fd = fds[0], .silence_ms = RELAY_SILENCE_MS};
    if (err == QH_OK && file_write_all(fds[0], text_bytes(calls.all[0].script)) == QH_OK &&
        await_mark(fds[0])) {
        status = deploy_link_end(deploy, run(deploy), host->name, doing);
    } else {
        status =
            deploy_fail(deploy, EXIT_UNREACHABLE, "ssh did not reach the node's control socket",
                        "%s: %s failed", host->name, doing);
    }
    deploy_link_close(deploy, true);
    (void)process_finish(&ssh, RELAY_END_MS);
    return status;
}

/* ---- scripts ---- */

/* The command on the host may report its error as JSON. */
static void explain(const struct process_run *run, char ret_text[DEPLOY_NOTE_ROOM * 2])
{
    JSON_SCOPED json_t *object = json_loads(run->err, 0, NULL);
    const json_t *error = json_object_get(object, "error");
    const char *detail = cli_json_field_text(error, "detail");

    deploy_calls_explain(run, ret_text, (size_t)DEPLOY_NOTE_ROOM * 2);
    if (error != NULL) {
        (void)snprintf(ret_text, (size_t)DEPLOY_NOTE_ROOM * 2, "%s: %s\n%s",
                       cli_json_field_text(error, "what"), cli_json_field_text(error, "message"),
                       detail[0] != '\0' ? detail : cli_json_field_text(error, "hint"));
    }
}

/* Programs expect one error, so it names all hosts that failed. */
int deploy_scripts(struct deploy *deploy, struct deploy_calls *calls, const char *doing)
{
    char one[DEPLOY_NOTE_ROOM * 2], all[4 * DEPLOY_DETAIL_ROOM] = "";
    const char *name = NULL;
    unsigned count = 0;
    int status = deploy_format_mark_starts(deploy, calls);
    enum qh_err err;

    if (status != EXIT_DONE) {
        return status;
    }
    err = deploy_calls_run(calls);
    if (err != QH_OK) {
        return output_fail(&deploy->cli->output, err, NULL, "%s", doing);
    }
    for (unsigned i = 0; i < calls->count; i++) {
        const struct process_run *run = &calls->runs[i];

        for (const char *at = run->err; run->status == 0 && (at = strstr(at, WARNING)) != NULL;) {
            at += strlen(WARNING);
            (void)fprintf(deploy->cli->output.err, WARNING "%s:\n", calls->all[i].host->name);
            (void)snprintf(one, sizeof one, "%.*s", (int)strcspn(at, "\n"), at);
            output_detail(&deploy->cli->output, one);
        }
    }
    for (unsigned i = 0; i < calls->count; i++) {
        if (calls->runs[i].status != 0) {
            name = calls->all[i].host->name;
            status = calls->runs[i].status == DEPLOY_SSH_FAILED ? EXIT_UNREACHABLE : EXIT_FAILED;
            explain(&calls->runs[i], one);
            (void)text_append(all, sizeof all, "%s: %s%s", name, one,
                              one[strlen(one) - 1] == '\n' ? "" : "\n");
            count++;
        }
    }
    if (count > 1) {
        return deploy_fail(deploy, status, all, "%s failed on %u hosts", doing, count);
    }
    return count == 0 ? EXIT_DONE : deploy_fail(deploy, status, one, "%s: %s failed", name, doing);
}

int deploy_script(struct deploy *deploy, const struct deploy_host *host, const char *script,
                  const struct deploy_variable *variables, struct bytes input, const char *doing,
                  char **ret_output)
{
    SCOPED(deploy_calls_close) struct deploy_calls calls = {.pool = &deploy->pool};
    int status;

    deploy_calls_add(&calls, host, script, variables);
    deploy_calls_feed(&calls, (struct process_input){.base = input.base, .size = input.size});
    status = deploy_scripts(deploy, &calls, doing);
    if (status == EXIT_DONE && ret_output != NULL) {
        *ret_output = calls.runs[0].out;
        calls.runs[0].out = NULL;
    }
    return status;
}
