/* Facts about this machine, for a support bundle. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/timex.h>
#include <sys/utsname.h>
#include <time.h>
#include <unistd.h>

#include "base/os/socket.h"
#include "base/text.h"
#include "cli/support/bundle.h"

#define LISTED_MAX 1000u /* files of the data directory */

/* Print the lines that begin with one of @words, or all lines if @words is NULL. */
static void print_lines(FILE *out, const char *path, const char *const *words)
{
    FILE *file = fopen(path, "re");
    char line[512];

    (void)fprintf(out, "\n== %s\n", path);
    if (file == NULL) {
        (void)fprintf(out, "cannot be read: %s\n", strerror(errno));
        return;
    }
    while (fgets(line, sizeof line, file) != NULL) {
        bool wanted = words == NULL;

        for (unsigned i = 0; !wanted && words[i] != NULL; i++) {
            wanted = strncmp(line, words[i], strlen(words[i])) == 0;
        }
        if (wanted) {
            (void)fputs(line, out);
        }
    }
    (void)fclose(file);
}

static void print_machine(FILE *out)
{
    static const char *const memory[] = {"MemTotal",    "MemAvailable", "SwapTotal", "SwapFree",
                                         "Unevictable", "Mlocked",      NULL};
    struct utsname name;

    if (uname(&name) == 0) {
        (void)fprintf(out, "%s %s %s %s on %s\n", name.sysname, name.release, name.version,
                      name.machine, name.nodename);
    }
    (void)fprintf(out, "processors: %ld\n", sysconf(_SC_NPROCESSORS_ONLN));
    print_lines(out, "/proc/uptime", NULL);
    print_lines(out, "/proc/loadavg", NULL);
    print_lines(out, "/proc/meminfo", memory);
}

/* Ask the kernel whether the clock is synchronised. */
static void print_clock(FILE *out)
{
    struct timex clock = {.modes = 0};
    int state = adjtimex(&clock);
    char text[64];

    (void)text_time((uint64_t)time(NULL), "%Y-%m-%dT%H:%M:%SZ", text, sizeof text);
    (void)fprintf(out, "\n== clock\n%s\n", text);
    if (state < 0) {
        (void)fprintf(out, "its synchronisation is not known: %s\n", strerror(errno));
        return;
    }
    (void)fprintf(out, "synchronised: %s\nlargest error: %ld us\nestimated error: %ld us\n",
                  state != TIME_ERROR && (clock.status & STA_UNSYNC) == 0 ? "yes" : "no",
                  clock.maxerror, clock.esterror);
}

static void print_disk(FILE *out, const char *path)
{
    struct statvfs info;

    if (statvfs(path, &info) != 0) {
        (void)fprintf(out, "%s: %s\n", path, strerror(errno));
        return;
    }
    (void)fprintf(
        out, "%s: %" PRIu64 " of %" PRIu64 " MiB are free, %" PRIu64 " of %" PRIu64 " inodes\n",
        path, (uint64_t)info.f_bavail * info.f_frsize >> 20,
        (uint64_t)info.f_blocks * info.f_frsize >> 20, (uint64_t)info.f_favail,
        (uint64_t)info.f_files);
}

/* List the files with their metadata, never their contents. */
static void print_folder(FILE *out, const char *path)
{
    DIR *dir = opendir(path);
    const struct dirent *entry;
    unsigned count = 0;

    (void)fprintf(out, "\n== files in %s\n", path);
    if (dir == NULL) {
        (void)fprintf(out, "cannot be read: %s; run this as root\n", strerror(errno));
        return;
    }
    while ((entry = readdir(dir)) != NULL && count < LISTED_MAX) {
        struct stat info;

        if (entry->d_name[0] != '.' &&
            fstatat(dirfd(dir), entry->d_name, &info, AT_SYMLINK_NOFOLLOW) == 0) {
            (void)fprintf(out, "%06o %4u %12jd %jd %s\n", info.st_mode, info.st_uid,
                          (intmax_t)info.st_size, (intmax_t)info.st_mtime, entry->d_name);
            count++;
        }
    }
    (void)fputs(entry != NULL ? "...\n" : "", out);
    (void)closedir(dir);
}

static void print_daemon(FILE *out, const char *control)
{
    static const char *const status[] = {"Name",  "State",  "Uid",     "VmPeak", "VmRSS",
                                         "VmLck", "VmSwap", "Threads", NULL};
    char path[64];
    int fd, pid = 0;

    if (control != NULL && socket_connect_local(control, false, &fd) == QH_OK) {
        pid = socket_peer_pid(fd);
        socket_close(fd);
    }
    if (pid <= 0) {
        (void)fputs("\n== quadhsmd\nno process answers at its control socket\n", out);
        return;
    }
    (void)snprintf(path, sizeof path, "/proc/%d/status", pid);
    print_lines(out, path, status);
    (void)snprintf(path, sizeof path, "/proc/%d/limits", pid);
    print_lines(out, path, NULL);
}

QH_RESULT support_system(const char *data, const char *control, char **ret_text, size_t *ret_size)
{
    char *text = NULL;
    char path[4096];
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);

    if (out == NULL) {
        return QH_ENOMEM;
    }
    print_machine(out);
    print_clock(out);
    (void)fputs("\n== disks\n", out);
    print_disk(out, "/");
    print_disk(out, "/var/log");
    if (data != NULL) {
        print_disk(out, data);
        print_folder(out, data);
        (void)snprintf(path, sizeof path, "%s/raft", data);
        print_folder(out, path);
    }
    print_daemon(out, control);
    if (fclose(out) != 0) {
        free(text);
        return QH_ENOMEM;
    }
    *ret_text = text;
    *ret_size = size;
    return QH_OK;
}
