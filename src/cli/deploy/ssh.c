/* Runs scripts on hosts with ssh. See ssh.h. */
#include "cli/deploy/ssh.h"

#include <fcntl.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/os/fd.h"
#include "base/os/ssh.h"
#include "base/scoped.h"
#include "base/text.h"

#define ALIVE_S 15u
#define CLEAN_MS 10000u
#define END_MARK "quadhsm-script-ends" /* The login shell may print more after it. */

/* ---- shared connections ---- */

static const char cleaner[] =
    "exec >/dev/null 2>&1; read -r end; for socket in \"$0\"/*; do [ ! -S \"$socket\" ] || "
    "ssh -F /dev/null -S \"$socket\" -O exit host; done; command -p rm -rf \"$0\"";

static QH_RESULT open_pool(struct deploy_ssh_pool *pool)
{
    const char *const arguments[] = {"/bin/sh", "-c", cleaner, pool->folder, NULL};
    FD_SCOPED int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
    enum qh_err err;
    int fds[2];

    (void)snprintf(pool->folder, sizeof pool->folder, "/tmp/quadhsm.XXXXXX");
    if (mkdtemp(pool->folder) == NULL || pipe2(fds, O_CLOEXEC) != 0) {
        return QH_ESYSTEM;
    }
    err = process_start(arguments, (const int[]){fds[0], null, null}, PROCESS_NEW_SESSION,
                        &pool->cleaner);
    (void)close(fds[0]);
    pool->lifeline = fds[1];
    return err;
}

void deploy_ssh_pool_close(struct deploy_ssh_pool *pool)
{
    if (pool->cleaner.state != PROCESS_DOWN) {
        fd_close(&pool->lifeline);
        (void)process_finish(&pool->cleaner, CLEAN_MS);
    }
}

/* Rows with the same settings share a connection. The token %C of ssh would also mix up hosts of
 * one address behind different jump hosts. */
static uint64_t connection_of(const struct deploy_ssh *ssh)
{
    char text[3 * 4096] = "";
    uint64_t hash[2];

    (void)text_append(text, sizeof text, "%s\n%s\n%u\n%s\n%s", ssh->host, ssh->user, ssh->port,
                      ssh->identity != NULL ? ssh->identity : "",
                      ssh->config != NULL ? ssh->config : "");
    (void)crypto_generichash((uint8_t *)hash, sizeof hash, (const uint8_t *)text, strlen(text),
                             NULL, 0);
    return hash[0];
}

static bool is_users_own(const struct deploy_ssh_pool *pool, const struct deploy_ssh *ssh)
{
    for (unsigned i = 0; i < pool->own_count; i++) {
        if (pool->own[i] == connection_of(ssh)) {
            return true;
        }
    }
    return false;
}

static struct ssh_target target_of(const struct deploy_ssh *ssh)
{
    return (struct ssh_target){.host = ssh->host,
                               .user = ssh->user,
                               .port = ssh->port,
                               .identity = ssh->identity,
                               .config = ssh->config,
                               .alive_s = ALIVE_S};
}

/* Where a login needs a second factor, the user opens a shared connection by hand. */
static bool adopt_users_own(struct deploy_ssh_pool *pool, const struct deploy_ssh *ssh,
                            const struct process_run *run)
{
    static const char *const check[] = {"-O", "check", NULL};
    SCOPED(process_run_close) struct process_run probe = {.out = NULL};
    struct ssh_target target = target_of(ssh);
    MEMORY_SCOPED char *line = NULL;

    target.options = check;
    if (pool == NULL || run->status != DEPLOY_SSH_FAILED ||
        strstr(run->err, "Permission denied") == NULL || is_users_own(pool, ssh) ||
        ssh_command(&target, (const char *const[]){"true", NULL}, &probe.arguments, &line) !=
            QH_OK ||
        process_run(&probe, CLEAN_MS) != QH_OK || probe.status != 0) {
        return false;
    }
    pool->own[pool->own_count++] = connection_of(ssh);
    return true;
}

/* ---- scripts ---- */

/* A script runs either not at all or to its end, whenever this process is killed. The shell parses
 * the whole function before it runs any of it. The output is held back until the script has ended,
 * because a write to the closed connection would kill the writer. */
#define SCRIPT_HEAD "printf " DEPLOY_SSH_MARK "\nscript() (:\n"
#define SCRIPT_TAIL                                                                               \
    "\n)\n"                                                                                       \
    "held() { out=$(\"$@\"; s=$?; echo .; exit $s); s=$?; printf %s \"${out%.}\"; return $s; }\n" \
    "swapped() { \"$@\" 3>&1 1>&2 2>&3 3>&-; }\n"                                                 \
    "held swapped held swapped script\n"

/* head reads exactly the script, and leaves the rest as the script's standard input. A shell that
 * read the script itself would also consume part of that input. The subshell lets a script use
 * exec, and trap its exit. $1 names the FIFO, if there is one. */
#define READER                                                                            \
    "(s=$(head -c %zu); [ $# = 0 ] || exec <\"$1\"; eval \"$s\"); s=$?; printf " END_MARK \
    "; exit $s"

/* The login user runs this, with the reader as $0. */
#define PAST_SUDO                                                                                \
    "d=$(mktemp -d /tmp/quadhsm.XXXXXX) && mkfifo \"$d/in\" || exit; s=$(head -c %zu; echo .); " \
    "exec 3<&0; "                                                                                \
    "cat <&3 2>/dev/null >\"$d/in\" & printf %%s \"${s%%.}\" | sudo -n /bin/sh -c \"$0\" sh "    \
    "\"$d/in\" 3<&-; "                                                                           \
    "s=$?; kill $! 2>/dev/null; rm -r \"$d\"; exit $s"

/* Return the variable assignments followed by the script. */
static char *write_script(const char *script, const struct deploy_variable *variables, bool streams)
{
    char *text = NULL;
    size_t size = 0;
    FILE *file = open_memstream(&text, &size);
    bool written = file != NULL && fputs(SCRIPT_HEAD, file) >= 0;

    for (; written && variables != NULL && variables->name != NULL; variables++) {
        MEMORY_SCOPED char *quoted = ssh_quote(variables->value);

        written = quoted != NULL && fprintf(file, "%s=%s\n", variables->name, quoted) > 0;
    }
    written = written && fputs(script, file) >= 0 &&
              fputs(streams ? "\n)\nscript\n" : SCRIPT_TAIL, file) >= 0;
    if (file == NULL || fclose(file) != 0 || !written) {
        free(text);
        return NULL;
    }
    return text;
}

void deploy_calls_add(struct deploy_calls *calls, const struct deploy_host *host,
                      const char *script, const struct deploy_variable *variables)
{
    struct deploy_call *call = &calls->all[calls->count];

    if (calls->err != QH_OK) {
        return;
    }
    call->host = host;
    call->source = script;
    call->script = write_script(script, variables, call->streams);
    calls->count++;
    calls->err = call->script != NULL ? QH_OK : QH_ENOMEM;
    deploy_calls_feed(
        calls, (struct process_input){.base = call->script, .size = text_bytes(call->script).size});
}

void deploy_calls_feed(struct deploy_calls *calls, struct process_input input)
{
    if (calls->err == QH_OK && input.size > 0) {
        struct process_run *run = &calls->runs[calls->count - 1];

        run->inputs[run->input_count++] = input;
    }
}

void deploy_calls_close(struct deploy_calls *calls)
{
    for (unsigned i = 0; i < calls->count; i++) {
        process_run_close(&calls->runs[i]);
        free(calls->all[i].script);
        free(calls->all[i].line);
    }
}

QH_RESULT deploy_calls_prepare(struct deploy_calls *calls, unsigned index)
{
    struct deploy_call *call = &calls->all[index];
    struct process_run *run = &calls->runs[index];
    const struct deploy_ssh *ssh = &call->host->ssh;
    const char *const shared[] = {"-o", "ControlMaster=auto", "-o", "ControlPersist=12h",
                                  "-o", call->socket,         NULL};
    char reader[sizeof READER + 24], past[sizeof PAST_SUDO + 24];
    bool has_data = ssh->sudo && (run->input_count > 1 || call->streams);
    const char *const words[] = {"/bin/sh", "-c", has_data ? past : reader,
                                 has_data ? reader : NULL, NULL};
    struct ssh_target target = target_of(ssh);

    if (calls->pool != NULL && !is_users_own(calls->pool, ssh)) {
        if (calls->pool->cleaner.state == PROCESS_DOWN && open_pool(calls->pool) != QH_OK) {
            return QH_ESYSTEM;
        }
        (void)snprintf(call->socket, sizeof call->socket, "ControlPath=%s/%016" PRIx64,
                       calls->pool->folder, connection_of(ssh));
        target.options = shared;
    }
    target.sudo = ssh->sudo && !has_data;
    (void)snprintf(reader, sizeof reader, READER, strlen(call->script));
    (void)snprintf(past, sizeof past, PAST_SUDO, strlen(call->script));
    free(call->line);
    call->line = NULL;
    return ssh_command(&target, words, &run->arguments, &call->line);
}

static void trim(struct process_run *run)
{
    const char *mark = memmem(run->out, run->out_size, DEPLOY_SSH_MARK, strlen(DEPLOY_SSH_MARK));
    char *end = memmem(run->out, run->out_size, END_MARK, strlen(END_MARK));

    if (end != NULL && (mark == NULL || end > mark)) {
        *end = '\0';
        run->out_size = (size_t)(end - run->out);
    }
    if (mark != NULL) {
        run->out_size -= (size_t)(mark - run->out) + strlen(DEPLOY_SSH_MARK);
        memmove(run->out, mark + strlen(DEPLOY_SSH_MARK), run->out_size + 1);
    }
}

static QH_RESULT run_some(struct deploy_calls *calls, unsigned first, unsigned count)
{
    enum qh_err err = QH_OK;

    for (unsigned i = first; err == QH_OK && i < first + count; i++) {
        process_run_close(&calls->runs[i]);
        err = deploy_calls_prepare(calls, i);
    }
    return err == QH_OK ? process_run_all(&calls->runs[first], count) : err;
}

QH_RESULT deploy_calls_run(struct deploy_calls *calls)
{
    enum qh_err err = calls->err;

    for (unsigned at = 0; err == QH_OK && at < calls->count; at += DEPLOY_SSH_PARALLEL_MAX) {
        unsigned left = calls->count - at;

        err = run_some(calls, at, left < DEPLOY_SSH_PARALLEL_MAX ? left : DEPLOY_SSH_PARALLEL_MAX);
    }
    for (unsigned i = 0; err == QH_OK && i < calls->count; i++) {
        if (adopt_users_own(calls->pool, &calls->all[i].host->ssh, &calls->runs[i])) {
            err = run_some(calls, i, 1);
        }
        if (err == QH_OK) {
            trim(&calls->runs[i]);
        }
    }
    return err;
}

static const char *find_hint(const char *ssh_error)
{
    static const struct {
        const char *part, *hint;
    } hints[] = {
        {"Host key verification failed",
         "run `ssh` to this host once, and compare the key that it shows with that of the host"},
        {"REMOTE HOST IDENTIFICATION HAS CHANGED",
         "another machine may have taken the host's address: find out before you change "
         "known_hosts"},
        {"Permission denied", "`ssh` to this host must work without a prompt: load the key with "
                              "ssh-add, or name it with identity:"},
        {"sudo: a password is required",
         "sudo must work without a password for this user, or write user: root"},
        {"not in the sudoers", "sudo must work for this user, or write user: root"},
        {"must have a tty", "write `Defaults:USER !requiretty` in sudoers, or write user: root"},
        {"command-line and remote command", "write `RemoteCommand none` for this host"},
        {"sudo: not found", "install sudo there, or write user: root"},
        {"sudo: command not found", "install sudo there, or write user: root"},
        {"Could not resolve", "write the host's address, or correct ssh.host"},
        {"Connection refused",
         "start sshd there, or correct the port. A firewall may also limit logins"},
        {"timed out", "check that the host runs and that a firewall lets ssh through"},
        {"No route to host", "check that the host runs, and its address"},
    };

    for (size_t i = 0; i < sizeof(hints) / sizeof(hints[0]); i++) {
        if (strstr(ssh_error, hints[i].part) != NULL) {
            return hints[i].hint;
        }
    }
    return "";
}

void deploy_calls_explain(const struct process_run *run, char *ret_text, size_t room)
{
    /* The same words can be in the log of a service that a script shows. */
    bool is_login = run->status == DEPLOY_SSH_FAILED || strstr(run->err, "sudo") != NULL;
    const char *at =
        run->err + (text_begins(text_bytes(run->err), "quadhsm: ") ? strlen("quadhsm: ") : 0);

    ret_text[0] = '\0';
    for (at += strspn(at, "\r\n"); *at != '\0';
         at += strspn(at, "\r\n")) { /* ssh ends lines with both. */
        (void)text_append(ret_text, room, "%.*s\n", (int)strcspn(at, "\r\n"), at);
        at += strcspn(at, "\r\n");
    }
    if (ret_text[0] == '\0') {
        (void)text_append(ret_text, room, "it ended with exit status %d\n", run->status);
    }
    (void)text_append(ret_text, room, "%s", is_login ? find_hint(run->err) : "");
}
