/* Provides programs, directories and the clock to the benchmarks. */
#include "tests/bench/bench.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/magic.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/clock.h"

void bench_die(const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    (void)fflush(stdout);
    (void)fputs("benchmark stopped: ", stderr);
    (void)vfprintf(stderr, format, arguments);
    (void)fputc('\n', stderr);
    va_end(arguments);
    exit(1);
}

void bench_program(const char *folder, const char *name, char ret_path[BENCH_PATH_SIZE])
{
    char *path = driver_path(folder, name);

    if (snprintf(ret_path, BENCH_PATH_SIZE, "%s", path) >= (int)BENCH_PATH_SIZE) {
        bench_die("path too long: %s", path);
    }
    if (access(path, X_OK) != 0) {
        bench_die("%s is not built: run make bench", path);
    }
    free(path);
}

void bench_capture(const char *const *argv, char *ret_line, size_t room)
{
    if (driver_run(argv, ret_line, room) != 0) {
        bench_die("%s %s failed: %s", argv[0], argv[1], ret_line);
    }
    ret_line[strcspn(ret_line, "\n")] = '\0';
}

void bench_make_dir(char ret_path[BENCH_PATH_SIZE])
{
    const char *base = getenv("TMPDIR");
    struct statfs info;
    char current[BENCH_PATH_SIZE];

    if (base == NULL || statfs(base, &info) != 0 || info.f_type == TMPFS_MAGIC) {
        base = getcwd(current, sizeof current);
    }
    if (base == NULL || statfs(base, &info) != 0 || info.f_type == TMPFS_MAGIC) {
        bench_die("no directory on a real disk: set TMPDIR to one");
    }
    if (snprintf(ret_path, BENCH_PATH_SIZE, "%s/qh-bench.XXXXXX", base) >= (int)BENCH_PATH_SIZE ||
        mkdtemp(ret_path) == NULL) {
        bench_die("cannot make a directory below %s: %s", base, strerror(errno));
    }
}

unsigned bench_free_port(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (fd < 0 || bind(fd, (struct sockaddr *)&address, size) != 0 ||
        getsockname(fd, (struct sockaddr *)&address, &size) != 0) {
        bench_die("no free port: %s", strerror(errno));
    }
    (void)close(fd);
    return ntohs(address.sin_port);
}

void bench_sleep_ms(unsigned ms)
{
    (void)poll(NULL, 0, (int)ms);
}

double bench_now_ms(void)
{
    return (double)clock_monotonic_ns() / 1e6;
}

double bench_resident_kib(pid_t pid)
{
    char path[64];
    char line[256];
    double kib = 0;
    FILE *file;

    (void)snprintf(path, sizeof path, "/proc/%d/status", (int)pid);
    file = fopen(path, "re");
    if (file == NULL) {
        bench_die("cannot open %s: %s", path, strerror(errno));
    }
    while (fgets(line, sizeof line, file) != NULL) {
        if (strncmp(line, "VmRSS:", 6) == 0) {
            kib = strtod(line + 6, NULL);
        }
    }
    (void)fclose(file);
    return kib;
}

double bench_cpu_seconds(pid_t pid)
{
    char path[64];
    char line[1024];
    char *field;
    unsigned long user = 0;
    unsigned long system = 0;
    FILE *file;

    (void)snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
    file = fopen(path, "re");
    if (file == NULL || fgets(line, sizeof line, file) == NULL) {
        bench_die("cannot read %s: %s", path, strerror(errno));
    }
    (void)fclose(file);
    field = strrchr(line, ')'); /* the name before it may hold blanks; utime is the 12th after */
    for (unsigned i = 0; i < 12 && field != NULL; i++) {
        field = strchr(field + 1, ' ');
    }
    if (field != NULL) {
        user = strtoul(field, &field, 10);
        system = strtoul(field, NULL, 10);
    }
    return (double)(user + system) / (double)sysconf(_SC_CLK_TCK);
}

void bench_print_load(void)
{
    double averages[3] = {0};

    (void)getloadavg(averages, 3);
    (void)printf("Load of the machine: %.1f (last minute) on %ld processors.\n", averages[0],
                 sysconf(_SC_NPROCESSORS_ONLN));
}
