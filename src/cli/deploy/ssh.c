/* Runs scripts on hosts with ssh. See ssh.h. */
#include "base/scoped.h"
#include "cli/deploy/ssh.h"
#include "base/os/ssh.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ALIVE_S 15u
#define MARK "quadhsm-script-begins"   /* ends the output of the login shell */
#define END_MARK "quadhsm-script-ends" /* the login shell may print more after it */

QH_RESULT deploy_remote_command(const struct deploy_host *host, const char *const *words,
                                struct deploy_remote *remote, struct arguments *ret_arguments)
{
    const struct deploy_ssh *ssh = &host->ssh;
    const struct ssh_target target = {.host = ssh->host,
                                      .user = ssh->user,
                                      .port = ssh->port,
                                      .identity = ssh->identity,
                                      .config = ssh->config,
                                      .alive_s = ALIVE_S,
                                      .sudo = ssh->sudo};

    return ssh_command(&target, words, ret_arguments, &remote->line);
}

/* A script runs either not at all or to its end, whenever this process is killed. The shell parses
 * the whole function before it runs any of it. The output is held back until the script has ended,
 * because a write to the closed connection would kill the writer. */
#define SCRIPT_HEAD "printf " MARK "\nscript() (:\n"
#define SCRIPT_TAIL                                                                               \
    "\n)\n"                                                                                       \
    "held() { out=$(\"$@\"; s=$?; echo .; exit $s); s=$?; printf %s \"${out%.}\"; return $s; }\n" \
    "swapped() { \"$@\" 3>&1 1>&2 2>&3 3>&-; }\n"                                                 \
    "held swapped held swapped script\n"

/* Return the variable assignments followed by the script. */
static char *write_script(const char *script, const struct deploy_variable *variables)
{
    char *text = NULL;
    size_t size = 0;
    FILE *file = open_memstream(&text, &size);
    bool written = file != NULL && fputs(SCRIPT_HEAD, file) >= 0;

    for (; written && variables != NULL && variables->name != NULL; variables++) {
        MEMORY_SCOPED char *quoted = ssh_quote(variables->value);

        written = quoted != NULL && fprintf(file, "%s=%s\n", variables->name, quoted) > 0;
    }
    written = written && fputs(script, file) >= 0 && fputs(SCRIPT_TAIL, file) >= 0;
    if (file == NULL || fclose(file) != 0 || !written) {
        free(text);
        return NULL;
    }
    return text;
}

QH_RESULT deploy_remote_prepare(const struct deploy_host *host, const char *script,
                                const struct deploy_variable *variables,
                                struct deploy_remote *remote, struct process_run *ret_job)
{
    char reader[128];
    const char *const words[] = {"/bin/sh", "-c", reader, NULL};
    size_t size;

    *remote = (struct deploy_remote){.script = write_script(script, variables)};
    if (remote->script == NULL) {
        return QH_ENOMEM;
    }
    size = strlen(remote->script);
    /* head reads exactly the script, and leaves the rest as the script's standard input. A shell
     * that read the script itself would also consume part of that input. The subshell
     * lets a script use exec, and trap its exit. */
    (void)snprintf(reader, sizeof(reader),
                   "(eval \"$(head -c %zu)\"); s=$?; printf " END_MARK "; exit $s", size);
    *ret_job =
        (struct process_run){.inputs = {{.base = remote->script, .size = size}}, .input_count = 1};
    return deploy_remote_command(host, words, remote, &ret_job->arguments);
}

bool deploy_remote_trim(struct process_run *job)
{
    const char *mark = memmem(job->out, job->out_size, MARK, strlen(MARK));
    char *end = memmem(job->out, job->out_size, END_MARK, strlen(END_MARK));

    if (end != NULL && (mark == NULL || end > mark)) {
        *end = '\0';
        job->out_size = (size_t)(end - job->out);
    }
    if (mark != NULL) {
        job->out_size -= (size_t)(mark - job->out) + strlen(MARK);
        memmove(job->out, mark + strlen(MARK), job->out_size + 1);
    }
    return mark != NULL && mark != job->out;
}

void deploy_remote_free(struct deploy_remote *remote)
{
    free(remote->script);
    free(remote->line);
    *remote = (struct deploy_remote){.script = NULL};
}

const char *deploy_remote_hint(const char *ssh_error)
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
        {"Connection refused", "start sshd there, or correct the port"},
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
