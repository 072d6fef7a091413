/* qh-faults tests a cluster of real processes against failures of disks, files, certificates and
 * operators. It prints one line per case. */
#include "tests/torture/faults.h"

#include <errno.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>

#include <sodium.h>

#include "base/clock.h"
#include "tests/lib/driver.h"

#define LOG_LINES 20u

static const struct faults_entry *const usual_lists[] = {faults_member_cases, faults_peer_cases,
                                                         faults_disk_cases, NULL};
/* These cases copy and read gigabytes, so they run only with --damage. */
static const struct faults_entry *const damage_lists[] = {faults_damage_cases, NULL};

struct totals {
    unsigned passed, failed, skipped;
};

/* Unmount any small disk before the directories are removed. */
static void close_scenario(struct scenario *scenario)
{
    if (scenario->writer.cluster == NULL) {
        return;
    }
    cluster_kill_all(&scenario->cluster);
    for (unsigned i = 0; i < scenario->cluster.count; i++) {
        (void)umount2(scenario->cluster.nodes[i].dir, MNT_DETACH | UMOUNT_NOFOLLOW);
    }
    writer_close(&scenario->writer);
    cluster_close(&scenario->cluster);
}

static void run_case(const struct faults_entry *entry, uint64_t seed, struct totals *totals)
{
    static struct scenario scenario;
    uint64_t begin_ns = clock_monotonic_ns();
    double seconds;

    memset(&scenario, 0, sizeof scenario);
    scenario.seed = seed;
    scenario.dir = driver_format("/var/tmp/qh-faults-XXXXXX");
    if (mkdtemp(scenario.dir) == NULL) {
        (void)fprintf(stderr, "qh-faults: %s: %s\n", scenario.dir, strerror(errno));
        exit(EXIT_FAILURE);
    }
    entry->run(&scenario);
    seconds = (double)(clock_monotonic_ns() - begin_ns) / 1e9;
    if (scenario.skipped) {
        totals->skipped++;
        (void)printf("skipped: %s (%s)\n", scenario.why, entry->name);
    } else if (scenario.why[0] != '\0') {
        totals->failed++;
        (void)printf("FAILED %s: %s\n", entry->name, scenario.why);
        cluster_print_logs(&scenario.cluster, LOG_LINES);
    } else {
        totals->passed++;
        (void)printf("ok %s (%.1f s)\n", entry->name, seconds);
    }
    (void)fflush(stdout);
    close_scenario(&scenario);
    driver_remove_tree(scenario.dir);
    free(scenario.dir);
}

static bool is_wanted(const char *name, int count, char **wanted)
{
    for (int i = 0; i < count; i++) {
        if (strstr(name, wanted[i]) != NULL) {
            return true;
        }
    }
    return count == 0;
}

/* Enter a private mount namespace, so that mounts vanish however this process ends. Without the
 * privilege, the cases that need a mount are skipped. */
static void leave_mounts(void)
{
    if (unshare(CLONE_NEWNS) == 0) {
        (void)mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL);
    }
}

int main(int argc, char **argv)
{
    const char *given = getenv("QH_SEED");
    const uint64_t seed = given != NULL ? strtoull(given, NULL, 10) : 1;
    const bool damage = argc > 1 && strcmp(argv[1], "--damage") == 0;
    const struct faults_entry *const *lists = damage ? damage_lists : usual_lists;
    const int first = damage ? 2 : 1;
    struct totals totals = {0};

    if (sodium_init() < 0) {
        return 2;
    }
    if (argc > first && argv[first][0] == '-') {
        (void)fprintf(stderr, "usage: qh-faults [--damage] [PART-OF-A-NAME...]\n");
        return 2;
    }
    (void)printf("qh-faults: seed %llu\n", (unsigned long long)seed);
    leave_mounts();
    for (unsigned i = 0; lists[i] != NULL; i++) {
        for (const struct faults_entry *entry = lists[i]; entry->name != NULL; entry++) {
            if (is_wanted(entry->name, argc - first, argv + first)) {
                run_case(entry, seed, &totals);
            }
        }
    }
    faults_damage_close();
    if (totals.skipped > 0) {
        (void)printf("%u skipped\n", totals.skipped);
    }
    (void)printf("%u passed, %u failed\n", totals.passed, totals.failed);
    return totals.failed == 0 && totals.passed > 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
