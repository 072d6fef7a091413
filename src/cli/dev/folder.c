/* Keeps the folder of `quadhsm dev`: its locks, its file env, and its removal. */
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/file.h"
#include "base/os/folder.h"
#include "base/os/ssh.h"
#include "base/os/system.h"
#include "base/text.h"
#include "cli/core/variables.h"
#include "cli/dev/dev.h"
#include "cli/local/installed.h"
#include "client/api/credential.h"

#define ENV "../env"
#define ENV_MARK "# Written by `quadhsm dev`, which removes it when it ends."
#define LOCK_POLL_MS 10u
#define LOCK_GRACE_MS 200u /* for a command that has just got a signal */

static int fail(const struct dev *dev, const char *doing, const char *path)
{
    return output_fail(&dev->cli->output, folder_error(errno), strerror(errno), "%s %s", doing,
                       path);
}

/* ---- files ---- */

struct dev_text dev_format(const char *format, ...)
{
    struct dev_text result;

    TEXT_FORMAT(result.text, sizeof result.text, format);
    return result;
}

struct dev_text dev_path(const struct dev *dev, const char *name)
{
    return dev_format("%s/%s", dev->home, name);
}

int dev_folder_empty(const struct dev *dev, const char *name)
{
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%s/%s", dev->home, name);
    return folder_remove_tree(path) && mkdir(path, 0700) == 0 ? EXIT_DONE
                                                              : fail(dev, "making", path);
}

int dev_folder_write(const struct dev *dev, const char *name, const char *format, ...)
{
    enum qh_err err = QH_ENOMEM;
    va_list arguments;
    char *text;
    int length;

    va_start(arguments, format);
    length = vasprintf(&text, format, arguments);
    va_end(arguments);
    if (length >= 0) {
        err = folder_replace(dev->home, name, (struct bytes){(uint8_t *)text, (size_t)length});
        explicit_bzero(text, (size_t)length);
        free(text);
    }
    return err == QH_OK
               ? EXIT_DONE
               : output_fail(&dev->cli->output, err, NULL, "writing %s/%s", dev->home, name);
}

json_t *dev_folder_json(const struct dev *dev, const char *name)
{
    int fd = openat(dev->home_fd, name, O_RDONLY | O_CLOEXEC);
    json_t *value = fd >= 0 ? json_loadfd(fd, 0, NULL) : NULL;

    (void)close(fd);
    return value;
}

/* ---- DIR/env ---- */

/* Returns true if there is a DIR/env that another program has made. */
static bool has_foreign_env(const char *dir)
{
    char path[PATH_MAX], line[sizeof ENV_MARK + 1];
    struct stat status;

    (void)snprintf(path, sizeof path, "%s/env", dir);
    return lstat(path, &status) == 0 &&
           (!S_ISREG(status.st_mode) || !file_read_line(path, line, sizeof line) ||
            strcmp(line, ENV_MARK) != 0);
}

static enum qh_err remove_if_pid(void *data, int dir_fd, const char *name)
{
    const char *suffix = strrchr(name, '.');

    (void)data;
    if (suffix != NULL && strcmp(suffix, ".pid") == 0) {
        (void)unlinkat(dir_fd, name, 0);
    }
    return QH_OK;
}

/* Remove DIR/env, the socket and the files with process ids. */
static void withdraw(const struct dev *dev)
{
    if (dev->home_fd >= 0) {
        if (!has_foreign_env(dev->dir)) {
            (void)unlinkat(dev->home_fd, ENV, 0);
        }
        (void)unlinkat(dev->home_fd, DEV_SOCKET, 0);
        (void)!folder_walk(dev->home_fd, remove_if_pid, NULL);
    }
}

struct env {
    FILE *file;
    bool export, failed;
};

static void set(struct env *env, const char *name, const char *value)
{
    MEMORY_SCOPED char *quoted = ssh_quote(value);

    env->failed |= quoted == NULL || fprintf(env->file, "export %s=%s\n", name, quoted) < 0 ||
                   (env->export && setenv(name, value, 1) != 0);
}

/* The programs of a built tree are not in PATH. They come last, so that they hide nothing. */
static void extend_path(struct env *env)
{
    const char *path = system_variable("PATH");
    char tree[PATH_MAX];
    char *quoted, *value = NULL;

    if (!installed_built_tree(tree) || strchr(tree, ':') != NULL) {
        return;
    }
    quoted = ssh_quote(tree);
    env->failed |= quoted == NULL || fprintf(env->file, "export PATH=\"$PATH\":%s\n", quoted) < 0;
    if (env->export && path != NULL && asprintf(&value, "%s:%s", path, tree) >= 0) {
        env->failed |= setenv("PATH", value, 1) != 0;
        free(value);
    }
    free(quoted);
}

static void set_clouds(const struct dev *dev, struct env *env)
{
    JSON_SCOPED json_t *access_key = dev_folder_json(dev, DEV_XKS_KEY);

    set(env, "XKS_URL", dev_format("https://%s:%u/" DEV_PARTITION, dev->host, dev->xks_port).text);
    set(env, "XKS_ACCESS_KEY_ID", cli_json_field_text(access_key, "id"));
    set(env, "XKS_SECRET_ACCESS_KEY", cli_json_field_text(access_key, "secret"));
    set(env, "AZURE_EKM_URL",
        dev_format("https://%s:%u/" DEV_PARTITION, dev->host, dev->azure_port).text);
    set(env, "AZURE_EKM_CERT", dev_path(dev, DEV_AZURE_STEM ".crt").text);
    set(env, "AZURE_EKM_KEY", dev_path(dev, DEV_AZURE_STEM ".key").text);
}

static void set_gateway(const struct dev *dev, struct env *env)
{
    char token[CREDENTIAL_TOKEN_LENGTH_MAX + 2];

    set(env, "VAULT_ADDR",
        dev_format("https://%s:%u", dev->host, dev->gateway.ports[DEV_CLIENT_PORT]).text);
    (void)file_read_line(dev_path(dev, DEV_GATEWAY_TOKEN).text, token, sizeof token);
    set(env, "VAULT_TOKEN", token);
    set(env, "VAULT_CACERT", dev_path(dev, DEV_GATEWAY_CA).text);
    set(env, "QUADHSM_PYKMIP_CONF", dev_path(dev, DEV_KMIP_CONF).text);
    set(env, "QUADHSM_KMS_SOCKET", dev_path(dev, DEV_GATEWAY_SOCKET).text);
}

/* The PIN leaves guarded memory on purpose, because PKCS#11 tools take no file. */
static void set_all(const struct dev *dev, struct env *env)
{
    const struct dev_node *shown = dev_shown_node(dev);
    char path[PATH_MAX], pin[PIN_SIZE_MAX + 1];

    (void)fprintf(env->file, "%s\n", ENV_MARK);
    set(env, CONFIG_VARIABLE, dev_path(dev, "client/client.yaml").text);
    set(env, "QUADHSM_PARTITION", DEV_PARTITION);
    set(env, PIN_VARIABLE, dev_path(dev, "co.pin").text);
    set(env, PASSWORD_VARIABLE, dev_path(dev, "so.password").text);
    set(env, DEV_HOME_VARIABLE, dev->home);
    set(env, "QUADHSM_DEV_PID", dev_format("%d", (int)getpid()).text);
    set(env, "QUADHSM_DEV_PAGE", shown != NULL ? dev_page_of(shown).text : "");
    (void)file_read_line(dev_path(dev, "co.pin").text, pin, sizeof pin);
    set(env, "QUADHSM_PIN", pin);
    if (installed_module(path)) {
        set(env, "QUADHSM_MODULE", path);
    } else {
        cli_notice(dev->cli, "the PKCS#11 module was not found, so QUADHSM_MODULE is not set");
    }
    if (dev->has_gateway) {
        set_gateway(dev, env);
        set_clouds(dev, env);
    }
    extend_path(env);
}

int dev_folder_publish(const struct dev *dev, bool export)
{
    int fd = openat(dev->home_fd, "env.new", O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    struct env env = {.file = fd >= 0 ? fdopen(fd, "w") : NULL, .export = export};

    if (env.file == NULL) {
        return fail(dev, "writing the file env in", dev->dir);
    }
    set_all(dev, &env);
    /* After a power loss, an empty file would look like another program's. */
    env.failed |= fflush(env.file) != 0 || fsync(fd) != 0;
    env.failed |= fclose(env.file) != 0;
    if (!env.failed && has_foreign_env(dev->dir)) {
        errno = EEXIST;
    } else if (!env.failed && renameat(dev->home_fd, "env.new", dev->home_fd, ENV) == 0) {
        return EXIT_DONE;
    }
    return fail(dev, "writing the file env in", dev->dir);
}

/* ---- the janitor ---- */

/* Wait until the command's end closes @fd. The command kills the janitor if it has cleaned up
 * itself. Nodes may still write for a moment, until they release the lock of the home folder. */
static void run_janitor(struct dev *dev, int fd)
{
    sigset_t all;
    char byte;

    (void)sigfillset(&all);
    (void)sigprocmask(SIG_BLOCK, &all, NULL);
    (void)setsid();
    (void)close(dev->lock_fd);
    for (int stream = STDIN_FILENO; stream <= STDERR_FILENO; stream++) {
        (void)close(stream);
    }
    while (read(fd, &byte, 1) != 0 && errno == EINTR) {
    }
    withdraw(dev);
    (void)close(dev->home_fd);
    if (dev->temporary) {
        (void)flock(open(dev->home, O_RDONLY | O_CLOEXEC), LOCK_EX);
        (void)folder_remove_tree(dev->dir);
    }
}

/* The writing end of the pipe stays open until this process ends. */
static int start_janitor(struct dev *dev)
{
    int fds[2];

    if (pipe2(fds, O_CLOEXEC) != 0 || process_fork(0, &dev->janitor) != QH_OK) {
        return fail(dev, "starting a process to clean", dev->dir);
    }
    if (dev->janitor.pid == 0) {
        (void)close(fds[1]);
        run_janitor(dev, fds[0]);
        _exit(0);
    }
    (void)close(fds[0]);
    return EXIT_DONE;
}

/* ---- opening ---- */

static int make_temporary(struct dev *dev)
{
    const char *base = system_variable("TMPDIR");
    char path[PATH_MAX];

    base = base != NULL && base[0] != '\0' ? base : "/tmp";
    (void)snprintf(path, sizeof path, "%s/quadhsm-XXXXXX", base);
    dev->dir = mkdtemp(path) != NULL ? realpath(path, NULL) : NULL;
    dev->temporary = dev->dir != NULL;
    return dev->dir != NULL ? EXIT_DONE : fail(dev, "making a temporary folder in", base);
}

/* Like `mkdir -p`. */
static int make_named(struct dev *dev, const char *dir)
{
    for (size_t i = 1; dir[i] != '\0' && i < PATH_MAX; i++) {
        if (dir[i] == '/') {
            (void)mkdir(dev_format("%.*s", (int)i, dir).text, 0777);
        }
    }
    dev->dir = mkdir(dir, 0777) == 0 || errno == EEXIST ? realpath(dir, NULL) : NULL;
    return dev->dir != NULL ? EXIT_DONE : fail(dev, "making", dir);
}

static enum qh_err refuse_any(void *data, int dir_fd, const char *name)
{
    (void)data;
    (void)dir_fd;
    (void)name;
    return QH_EEXIST;
}

static int refuse_foreign(const struct dev *dev, const char *name)
{
    return output_fail(
        &dev->cli->output, QH_EEXIST,
        "this user's `quadhsm dev` has not made it: move it away, or give another --dir",
        "using %s/%s", dev->dir, name);
}

/* Returns false, with errno, after @timeout_ms or a signal to stop. */
static bool lock_within(struct dev *dev, int fd, unsigned timeout_ms)
{
    uint64_t end_ms = clock_monotonic_ms() + timeout_ms;

    while (flock(fd, LOCK_EX | LOCK_NB) != 0) {
        if (errno != EWOULDBLOCK || dev->stop_signal != 0 || clock_monotonic_ms() >= end_ms) {
            return false;
        }
        (void)dev_pause(dev, LOCK_POLL_MS);
    }
    return true;
}

/* The lock file is the first entry of a home folder, so a foreign folder is one without it. The
 * second lock waits for the children of a command that is ending, or was killed. */
static int lock_home(struct dev *dev, int fd)
{
    struct stat status;

    if (fstat(fd, &status) != 0 || status.st_uid != geteuid() ||
        (folder_walk(fd, refuse_any, NULL) != QH_OK && !folder_has(dev->home, DEV_LOCK))) {
        return refuse_foreign(dev, DEV_HOME);
    }
    dev->lock_fd = openat(fd, DEV_LOCK, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (dev->lock_fd >= 0 && lock_within(dev, dev->lock_fd, LOCK_GRACE_MS) &&
        lock_within(dev, fd, DEV_WAIT_MS)) {
        return EXIT_DONE;
    }
    if (dev->stop_signal != 0) {
        return dev_interrupted(dev);
    }
    if (errno != EWOULDBLOCK) {
        return fail(dev, "locking", dev->home);
    }
    return output_fail(&dev->cli->output, QH_EEXIST,
                       "it is in use by another `quadhsm dev`: use its file env, stop it, or give "
                       "another --dir",
                       "using %s", dev->dir);
}

static int open_home(struct dev *dev)
{
    int status, fd;

    if (strlen(dev->dir) > PATH_MAX - 2 * DEV_NAME_ROOM) {
        errno = ENAMETOOLONG;
        return fail(dev, "using", dev->dir);
    }
    if (has_foreign_env(dev->dir)) {
        return refuse_foreign(dev, "env");
    }
    if (asprintf(&dev->home, "%s/" DEV_HOME, dev->dir) < 0) {
        dev->home = NULL;
        return fail(dev, "using", dev->dir);
    }
    fd = mkdir(dev->home, 0700) == 0 || errno == EEXIST
             ? open(dev->home, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
             : -1;
    if (fd < 0) {
        return fail(dev, "making", dev->home);
    }
    status = lock_home(dev, fd);
    if (status == EXIT_DONE) {
        dev->home_fd = fd;
    } else {
        (void)close(fd);
    }
    return status;
}

int dev_folder_open(struct dev *dev, const char *dir)
{
    int status;

    dev->home_fd = dev->lock_fd = dev->switch_fd = -1;
    status = dir != NULL ? make_named(dev, dir) : make_temporary(dev);
    if (status == EXIT_DONE) {
        status = open_home(dev);
    }
    withdraw(dev);
    return status == EXIT_DONE ? start_janitor(dev) : status;
}

void dev_folder_withdraw(struct dev *dev)
{
    withdraw(dev);
    (void)close(dev->switch_fd);
    (void)close(dev->lock_fd);
    dev->lock_fd = dev->switch_fd = -1;
}

void dev_folder_close(struct dev *dev)
{
    if (dev->temporary && !folder_remove_tree(dev->dir)) {
        (void)fail(dev, "removing", dev->dir);
    }
    process_kill(&dev->janitor);
    (void)close(dev->home_fd);
    free(dev->home);
    free(dev->dir);
}
