/* Writes the metrics of the process, under the standard names of Prometheus. */
#include <dirent.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/os/file.h"
#include "node/metrics/show.h"

#define FD_DIR "/proc/self/fd"

/* Since Linux 6.2 the size of the directory is the number of its files. */
static double count_files(void)
{
    struct stat info;
    double count = 0;
    DIR *dir;

    if (stat(FD_DIR, &info) == 0 && info.st_size > 0) {
        return (double)info.st_size;
    }
    dir = opendir(FD_DIR);
    while (dir != NULL && readdir(dir) != NULL) {
        count++;
    }
    if (dir != NULL) {
        (void)closedir(dir);
    }
    return count > 3 ? count - 3 : 0; /* without ".", ".." and the descriptor of dir */
}

static void show_memory(const struct show *show)
{
    unsigned long size = 0;
    unsigned long resident = 0;
    double page_size = (double)sysconf(_SC_PAGESIZE);
    char line[128];

    if (file_read_line("/proc/self/statm", line, sizeof line) &&
        sscanf(line, "%lu %lu", &size, &resident) == 2) {
        show_gauge(show, "process_virtual_memory_bytes", "Virtual memory size in bytes.",
                   (double)size * page_size);
        show_gauge(show, "process_resident_memory_bytes", "Resident memory size in bytes.",
                   (double)resident * page_size);
    }
}

static double seconds(struct timeval time)
{
    return (double)time.tv_sec + (double)time.tv_usec / 1e6;
}

void show_process(const struct show *show)
{
    struct rusage usage;
    struct rlimit limit;

    if (getrusage(RUSAGE_SELF, &usage) == 0) {
        promtext_single(show->text, "process_cpu_seconds_total", PROMTEXT_COUNTER,
                        "Total user and system CPU time spent in seconds.",
                        seconds(usage.ru_utime) + seconds(usage.ru_stime));
    }
    show_gauge(show, "process_open_fds", "Number of open file descriptors.", count_files());
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0) {
        show_gauge(show, "process_max_fds", "Maximum number of open file descriptors.",
                   (double)limit.rlim_cur);
    }
    show_gauge(show, "process_start_time_seconds",
               "Start time of the process since unix epoch in seconds.",
               (double)show->started_unix_s);
    show_memory(show);
}
