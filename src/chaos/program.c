/* Runs programs. See program.h. */
#include "chaos/program.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/os/file.h"
#include "base/os/ssh.h"

#define ALIVE_S 5u

void program_beside(const char *other, const char *name, char ret_path[PATH_MAX])
{
    (void)snprintf(ret_path, PATH_MAX, "%.*s%s", (int)file_name_offset(other), other, name);
}

const char *program_find(const char *name, char room[PATH_MAX])
{
    char self[PATH_MAX];
    ssize_t length = readlink("/proc/self/exe", self, sizeof(self) - 1);

    self[length > 0 ? length : 0] = '\0';
    program_beside(self, name, room);
    return access(room, X_OK) == 0 ? room : name;
}

QH_RESULT program_run(struct process_run *run, unsigned timeout_ms)
{
    run->flags = PROCESS_RESET_SIGNALS;
    return process_run(run, timeout_ms);
}

static QH_RESULT start_ssh(const struct plan_ssh *ssh, const char *login, const char *const *words,
                           const int fds[3], struct process *ret_process)
{
    const struct ssh_target target = {.host = login,
                                      .port = ssh->port,
                                      .identity = ssh->identity,
                                      .config = ssh->config,
                                      .alive_s = ALIVE_S,
                                      .sudo = ssh->sudo};
    struct arguments arguments;
    MEMORY_SCOPED char *line = NULL;
    enum qh_err err = ssh_command(&target, words, &arguments, &line);

    return err == QH_OK ? process_start(arguments.list, fds, PROGRAM_DETACHED, ret_process) : err;
}

QH_RESULT program_start(const struct plan_ssh *ssh, const char *login, const char *const *words,
                        int output, int *ret_input, struct process *ret_process)
{
    int input[2], fds[3] = {-1, output, -1};
    enum qh_err err;

    if (pipe2(input, O_CLOEXEC) != 0) {
        return QH_ESYSTEM;
    }
    fds[0] = input[0];
    err = login[0] != '\0' ? start_ssh(ssh, login, words, fds, ret_process)
                           : process_start(words, fds, PROGRAM_DETACHED, ret_process);
    (void)close(input[0]);
    if (err != QH_OK) {
        (void)close(input[1]);
        return err;
    }
    *ret_input = input[1];
    return QH_OK;
}

const char *program_last_line(char *text)
{
    size_t size = strlen(text);
    char *line;

    while (size > 0 && (text[size - 1] == '\n' || text[size - 1] == ' ')) {
        text[--size] = '\0';
    }
    line = strrchr(text, '\n');
    return line != NULL ? line + 1 : text;
}
