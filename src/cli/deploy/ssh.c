/* Runs scripts on hosts with ssh. See ssh.h. */
#include "cli/deploy/ssh.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"

#define PLAIN "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.,:/@%+="

char *deploy_remote_quote(const char *text)
{
    size_t length = strlen(text);
    char *quoted = malloc(4 * length + 3);
    size_t at = 0;

    if (quoted != NULL && length > 0 && strspn(text, PLAIN) == length) {
        memcpy(quoted, text, length + 1);
        return quoted;
    }

    if (quoted == NULL) {
        return NULL;
    }
    quoted[at++] = '\'';
    for (size_t i = 0; i < length; i++) {
        if (text[i] == '\'') {
            memcpy(quoted + at, "'\\''", 4);
            at += 4;
        } else {
            quoted[at++] = text[i];
        }
    }
    quoted[at++] = '\'';
    quoted[at] = '\0';
    return quoted;
}

static void add(const char *ret_arguments[DEPLOY_ARGUMENTS_MAX + 1], unsigned *count,
                const char *argument)
{
    QH_ASSERT(*count < DEPLOY_ARGUMENTS_MAX);
    ret_arguments[(*count)++] = argument;
}

static void add_option(const char *ret_arguments[DEPLOY_ARGUMENTS_MAX + 1], unsigned *count,
                       const char *name, const char *value)
{
    if (value != NULL && value[0] != '\0') {
        add(ret_arguments, count, name);
        add(ret_arguments, count, value);
    }
}

void deploy_remote_arguments(const struct deploy_host *host, const char *command,
                             struct deploy_remote *remote,
                             const char *ret_arguments[DEPLOY_ARGUMENTS_MAX + 1])
{
    const struct deploy_ssh *ssh = &host->ssh;
    unsigned count = 0;

    remote->port[0] = '\0';
    if (ssh->port != 0) {
        (void)snprintf(remote->port, sizeof(remote->port), "%u", ssh->port);
    }
    add(ret_arguments, &count, "ssh");
    add(ret_arguments, &count, "-T");
    /* Forbid prompts. Hosts are contacted in parallel, so a prompt would be ambiguous. */
    add_option(ret_arguments, &count, "-o", "BatchMode=yes");
    add_option(ret_arguments, &count, "-o", "ConnectTimeout=15");
    add_option(ret_arguments, &count, "-o", "ServerAliveInterval=15");
    add_option(ret_arguments, &count, "-F", ssh->config);
    add_option(ret_arguments, &count, "-i", ssh->identity);
    add_option(ret_arguments, &count, "-l", ssh->user);
    add_option(ret_arguments, &count, "-p", remote->port);
    add(ret_arguments, &count, "--");
    add(ret_arguments, &count, ssh->host);
    add(ret_arguments, &count, command);
    ret_arguments[count] = NULL;
}

/* Return the variable assignments followed by the script. */
static char *write_script(const char *script, const struct deploy_variable *variables)
{
    char *text = NULL;
    size_t size = 0;
    FILE *file = open_memstream(&text, &size);
    bool written = file != NULL;

    for (; written && variables != NULL && variables->name != NULL; variables++) {
        char *quoted = deploy_remote_quote(variables->value);

        written = quoted != NULL && fprintf(file, "%s=%s\n", variables->name, quoted) > 0;
        free(quoted);
    }
    written = written && fputs(script, file) >= 0;
    if (file == NULL || fclose(file) != 0 || !written) {
        free(text);
        return NULL;
    }
    return text;
}

QH_RESULT deploy_remote_prepare(const struct deploy_host *host, const char *script,
                                const struct deploy_variable *variables,
                                struct deploy_remote *remote, struct deploy_job *ret_job)
{
    size_t size;

    remote->script = write_script(script, variables);
    if (remote->script == NULL) {
        return QH_ENOMEM;
    }
    size = strlen(remote->script);
    /* head reads exactly the script, and leaves the rest as the script's standard input. A shell
     * that read the script itself would also consume part of that input. */
    (void)snprintf(remote->command, sizeof(remote->command),
                   "exec %s/bin/sh -c 'eval \"$(head -c %zu)\"'", host->ssh.sudo ? "sudo -n " : "",
                   size);
    *ret_job = (struct deploy_job){.input_count = 1};
    ret_job->inputs[0] = (struct deploy_input){.base = remote->script, .size = size};
    deploy_remote_arguments(host, remote->command, remote, ret_job->arguments);
    return QH_OK;
}

void deploy_remote_free(struct deploy_remote *remote)
{
    free(remote->script);
    remote->script = NULL;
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
