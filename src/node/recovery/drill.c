/* The throw-away node of a backup drill. */
#include "node/recovery/drill.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/log.h"
#include "base/os/memory.h"
#include "base/text.h"
#include "base/utf8.h"
#include "base/version.h"
#include "hsm/drill/key_check.h"
#include "node/control/control.h"
#include "node/disk/key_file.h"

#define LEAD_TIMEOUT_MS 120000u

/* ---- the node ---- */

/* A configuration must have addresses and a control socket. An isolated node opens none of them. */
static const char configuration[] = "node: drill\n"
                                    "region: drill\n"
                                    "data: /proc/self/cwd/data\n"
                                    "control: /proc/self/cwd/control.sock\n"
                                    "client: {listen: '127.0.0.1:1'}\n"
                                    "peer: {listen: '127.0.0.1:2'}\n"
                                    "unlock: {method: file, file: /proc/self/cwd/unlock.key}\n";

QH_RESULT drill_configure(const char *folder, struct node_config **ret_config)
{
    MEMORY_SCOPED char *error = NULL;
    enum qh_err err;

    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || chdir(folder) != 0) {
        log_error("the drill cannot begin: %s dir=%s", strerror(errno), folder);
        return QH_ESYSTEM;
    }
    if (access("/proc/self/cwd", F_OK) != 0) {
        log_error("the drill cannot begin without /proc: mount it");
        return QH_ESYSTEM;
    }
    err = node_config_parse("drill", text_bytes(configuration), 1, ret_config, &error);
    if (err != QH_OK) {
        log_error("the drill cannot begin: %s", error);
    }
    return err;
}

/* The mapping stays, because it keeps the file out of swap space. Returns false with errno. */
static bool write_key(int fd)
{
    const size_t size = 2 * KEY_FILE_KEY_SIZE + 1;
    SECRET_SCOPED struct secret *key = NULL;
    char *text;

    if (fchmod(fd, S_IRUSR) != 0 || ftruncate(fd, (off_t)size) != 0) {
        return false;
    }
    text = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (text == MAP_FAILED || !memory_lock((uintptr_t)text, size) ||
        secret_new(KEY_FILE_KEY_SIZE, &key) != QH_OK) {
        return false;
    }
    randombytes_buf(secret_bytes(key), KEY_FILE_KEY_SIZE);
    (void)sodium_bin2hex(text, size, secret_view(key), KEY_FILE_KEY_SIZE);
    text[size - 1] = '\n';
    return true;
}

QH_RESULT drill_make_key(const struct node_config *config)
{
    int fd = memfd_create("unlock.key", MFD_CLOEXEC); /* open until the process ends */
    char target[32];

    (void)snprintf(target, sizeof target, "/proc/self/fd/%d", fd);
    if (fd < 0 || !write_key(fd) || symlink(target, config->unlock_file) != 0) {
        log_error("the drill cannot make its unlock key: %s", strerror(errno));
        return QH_ESYSTEM;
    }
    return QH_OK;
}

static QH_RESULT await_lead(const struct node *node)
{
    uint64_t end_ms = clock_monotonic_ms() + LEAD_TIMEOUT_MS;

    while (!control_is_leader(node->control) ||
           atomic_load(&node->readiness) != QUADHSM__READINESS__READINESS_READY) {
        if (clock_monotonic_ms() > end_ms) {
            log_error("the restored node does not become ready: check the disk of TMPDIR");
            return QH_ETIMEOUT;
        }
        (void)uv_run(control_loop(node->control), UV_RUN_ONCE);
    }
    return QH_OK;
}

/* ---- the report ---- */

/* A label may have any bytes. Unless it is UTF-8, each byte stands for one character. */
static void print_string(const char *before, const char *text)
{
    bool is_text = utf8_is_text(text, strlen(text));

    (void)printf("%s\"", before);
    for (const uint8_t *at = (const uint8_t *)text; *at != 0; at++) {
        if (is_text && *at >= ' ' && *at != '"' && *at != '\\') {
            (void)putchar(*at);
        } else {
            (void)printf("\\u%04x", *at);
        }
    }
    (void)putchar('"');
}

static void print_partition(const struct key_check_partition *partition)
{
    print_string("{\"partition\": ", partition->name);
    (void)printf(", \"deleted\": %s, \"objects\": %" PRIu64 ", \"keys\": %" PRIu64
                 ", \"pairs\": %" PRIu64 ", \"destroyed\": %" PRIu64 ", \"failed\": %" PRIu64 "}",
                 partition->deleted ? "true" : "false", partition->objects, partition->keys,
                 partition->pairs, partition->destroyed, partition->failed);
}

static void print_failure(const struct key_check *check, const struct key_check_failure *failure)
{
    const struct key_check_partition *partition = &check->partitions[failure->partition];
    char id[2 * OBJECT_ID_SIZE + 1];

    print_string("{\"partition\": ", partition->name);
    print_string(", \"object\": ", sodium_bin2hex(id, sizeof id, failure->object, OBJECT_ID_SIZE));
    print_string(", \"label\": ", failure->label);
    print_string(", \"problem\": ", failure->problem);
    (void)printf(", \"in_trash\": %s}",
                 failure->destroyed || partition->deleted ? "true" : "false");
}

static QH_RESULT print_report(const struct key_check *check)
{
    print_string("{\"version\": ", version_text());
    (void)printf(", \"damaged_records\": %" PRIu64 ", \"partitions\": [", check->damaged_records);
    for (size_t i = 0; i < check->partition_count; i++) {
        (void)puts(i > 0 ? "," : "");
        print_partition(&check->partitions[i]);
    }
    (void)printf("], \"failures\": [");
    for (size_t i = 0; i < check->failure_count; i++) {
        (void)puts(i > 0 ? "," : "");
        print_failure(check, &check->failures[i]);
    }
    (void)puts("]}");
    return fflush(stdout) == 0 ? QH_OK : QH_EIO;
}

/* The keys come first, because a leader empties the trash of an old backup and rotates its keys. */
QH_RESULT drill_check(const struct node *node)
{
    const struct control *control = node->control;
    SCOPED(key_check_close) struct key_check check = {0};
    enum qh_err err = key_check_run(&check, control_keyring(control), control_cluster(control),
                                    control_store(control));

    if (err != QH_OK) {
        log_error("the keys cannot be checked: %s", err_message(err));
        return err;
    }
    err = await_lead(node);
    return err == QH_OK ? print_report(&check) : err;
}
