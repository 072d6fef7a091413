/* These cases of qh-faults truncate, change or remove files of a stopped node. The node must either
 * refuse to start and name the file and the remedy, or start and become equal to the others. It
 * must never hold a wrong state. */
#include <dirent.h>
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/torture/faults.h"
#include "tests/lib/driver.h"

#define VALUE_SIZE 2000u
#define CLOSED_MIN 3u /* closed segments */
#define COMPACTED_WRITES_MAX 60000u
#define WRITES_TURN 200u /* the files pass quickly through the wanted state */

/* A case selects a file in raft/ by the prefix of its name and its position in sorted order. */
enum which { FIRST, MIDDLE, LAST };

struct damage {
    const char *prefix; /* of the name in raft/; "0": a closed segment */
    const char *suffix; /* "" for any */
    enum which which;
    enum {
        CUT_HALF,
        CUT_EIGHT,
        CUT_EMPTY,
        FLIP_EARLY,
        FLIP_TERM,
        FLIP_MIDDLE,
        FLIP_END,
        REMOVE
    } how;
};

static bool fits(const char *name, const struct damage *damage)
{
    size_t length = strlen(name);
    size_t suffix_length = strlen(damage->suffix);
    bool is_meta = length > 5 && strcmp(name + length - 5, ".meta") == 0;

    return strncmp(name, damage->prefix, strlen(damage->prefix)) == 0 && length >= suffix_length &&
           strcmp(name + length - suffix_length, damage->suffix) == 0 &&
           (!is_meta || strcmp(damage->suffix, ".meta") == 0);
}

static int compare_versions(const struct dirent **left, const struct dirent **right)
{
    return strverscmp((*left)->d_name, (*right)->d_name);
}

/* The name of the file that @damage means, or NULL. free() it. */
static char *find_file(const char *dir, const struct damage *damage)
{
    struct dirent **entries = NULL;
    int count = scandir(dir, &entries, NULL, compare_versions);
    char *found = NULL;
    int fitting = 0;
    int wanted;

    for (int i = 0; i < count; i++) {
        fitting += fits(entries[i]->d_name, damage);
    }
    wanted = damage->which == FIRST ? 0 : damage->which == LAST ? fitting - 1 : fitting / 2;
    for (int i = 0; i < count; i++) {
        if (fits(entries[i]->d_name, damage) && wanted-- == 0) {
            found = driver_format("%s", entries[i]->d_name);
        }
        free(entries[i]);
    }
    free(entries);
    return found;
}

static bool flip_bit(const char *path, off_t offset)
{
    int fd = open(path, O_RDWR | O_CLOEXEC);
    unsigned char byte;
    bool done = fd >= 0 && pread(fd, &byte, 1, offset) == 1;

    if (done) {
        byte ^= 0x10;
        done = pwrite(fd, &byte, 1, offset) == 1;
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    return done;
}

static bool do_damage(const char *path, const struct damage *damage)
{
    struct stat info;

    if (stat(path, &info) != 0) {
        return false;
    }
    switch (damage->how) {
    case CUT_HALF:
        return truncate(path, info.st_size / 2) == 0;
    case CUT_EIGHT:
        return truncate(path, 8) == 0;
    case CUT_EMPTY:
        return truncate(path, 0) == 0;
    case FLIP_EARLY:
        return flip_bit(path, info.st_size > 100 ? 100 : 12);
    case FLIP_TERM: /* of a metadata file */
        return flip_bit(path, 16);
    case FLIP_MIDDLE:
        return flip_bit(path, info.st_size / 2);
    case FLIP_END:
        return flip_bit(path, info.st_size - 1);
    case REMOVE:
        return unlink(path) == 0;
    }
    return false;
}

/* The original cluster has three equal, stopped nodes. n1 has snapshots, closed segments and open
 * segments. It is made once, because that takes seconds, and each case gets a copy. */
static struct {
    char *dir; /* NULL: not made yet */
    char cluster_id[CLUSTER_ID_LENGTH + 1];
    uint64_t ids[3];
    struct writer_ack *acks;
    size_t ack_count;
} original;

static unsigned count_files(const char *dir, const struct damage *damage)
{
    struct dirent **entries = NULL;
    int count = scandir(dir, &entries, NULL, NULL);
    unsigned fitting = 0;

    for (int i = 0; i < count; i++) {
        fitting += fits(entries[i]->d_name, damage);
        free(entries[i]);
    }
    free(entries);
    return fitting;
}

/* Return whether n1 depends on its snapshots, because its log begins after the first entry. Its
 * middle closed segment must also have neighbours on both sides. */
static bool is_compacted(const struct scenario *scenario)
{
    struct damage first_snapshot = {.prefix = "snapshot-", .suffix = ".meta", .which = FIRST};
    struct damage first_segment = {.prefix = "0", .suffix = "", .which = FIRST};
    char *raft_dir = driver_format("%s/raft", scenario->cluster.nodes[0].dir);
    char *snapshot = find_file(raft_dir, &first_snapshot);
    char *segment = find_file(raft_dir, &first_segment);
    bool compacted = snapshot != NULL && segment != NULL && strtoull(segment, NULL, 10) > 1 &&
                     count_files(raft_dir, &first_segment) >= CLOSED_MIN;

    free(raft_dir);
    free(snapshot);
    free(segment);
    return compacted;
}

/* Has the first node noted how far its closed segments go? The number is at byte 16 of the note. */
static bool is_noted(struct cluster *cluster, const void *data)
{
    struct damage last = {.prefix = "0", .suffix = "", .which = LAST};
    char *raft_dir = driver_format("%s/raft", cluster->nodes[0].dir);
    char *note = driver_format("%s/closed", raft_dir);
    char *segment = find_file(raft_dir, &last);
    int fd = open(note, O_RDONLY | O_CLOEXEC);
    uint64_t noted = 0;
    bool is = false;

    (void)data;
    if (fd >= 0) {
        is = pread(fd, &noted, sizeof noted, 16) == (ssize_t)sizeof noted && segment != NULL &&
             le64toh(noted) == strtoull(strchr(segment, '-') + 1, NULL, 10);
        (void)close(fd);
    }
    free(raft_dir);
    free(note);
    free(segment);
    return is;
}

static bool write_until_compacted(struct scenario *scenario, unsigned *done)
{
    scenario->writer.on = true;
    while (!is_compacted(scenario)) {
        if (!scenario_expect(scenario, *done < COMPACTED_WRITES_MAX,
                             "log not compacted after %u writes", *done) ||
            !scenario_expect(scenario,
                             writer_wait_acks(&scenario->writer, WRITES_TURN, FAULTS_WAIT_MS),
                             "the cluster acknowledges no writes")) {
            return false;
        }
        *done += WRITES_TURN;
    }
    return scenario_goes_on(scenario);
}

static bool make_original(struct scenario *scenario)
{
    unsigned done = 0;

    if (!scenario_begin(scenario, 3, VALUE_SIZE)) {
        return false;
    }
    /* Few concurrent writes make many log entries, and the number of entries triggers snapshots. */
    scenario->writer.options.outstanding = 2;
    scenario->writer.options.rate = 0;
    /* Each case reads all of this data several times, so the first chance is taken. */
    do {
        if (!write_until_compacted(scenario, &done) || !scenario_settle(scenario) ||
            !scenario_expect(scenario,
                             cluster_wait(&scenario->cluster, is_noted, NULL, FAULTS_WAIT_MS),
                             "no note of the closed segments")) {
            return false;
        }
    } while (!is_compacted(scenario));
    (void)printf("the files to damage are made by %u writes\n", done);
    cluster_kill_all(&scenario->cluster);
    return true;
}

static void keep_original(const struct scenario *scenario)
{
    original.dir = driver_format("%s.original", scenario->dir);
    scenario_copy(scenario->dir, original.dir);
    memcpy(original.cluster_id, scenario->cluster.id, sizeof original.cluster_id);
    for (unsigned i = 0; i < 3; i++) {
        original.ids[i] = scenario->cluster.nodes[i].id;
    }
    original.ack_count = scenario->writer.ack_count;
    original.acks = calloc(original.ack_count, sizeof *original.acks);
    if (original.acks == NULL) {
        abort();
    }
    memcpy(original.acks, scenario->writer.acks, original.ack_count * sizeof *original.acks);
}

void faults_damage_close(void)
{
    if (original.dir != NULL) {
        driver_remove_tree(original.dir);
    }
    free(original.dir);
    free(original.acks);
    memset(&original, 0, sizeof original);
}

static void copy_original(struct scenario *scenario)
{
    static const char *const names[] = {"n1", "n2", "n3"};

    for (unsigned i = 0; i < 3; i++) {
        char *from = driver_format("%s/%s", original.dir, names[i]);

        scenario_copy(from, scenario->cluster.nodes[i].dir);
        scenario->cluster.nodes[i].id = original.ids[i];
        free(from);
    }
    memcpy(scenario->cluster.id, original.cluster_id, sizeof original.cluster_id);
    writer_adopt(&scenario->writer, original.acks, original.ack_count);
}

static bool prepare(struct scenario *scenario)
{
    if (original.dir == NULL) {
        if (!make_original(scenario)) {
            return false;
        }
        keep_original(scenario);
        return true;
    }
    scenario_lay_out(scenario, 3, VALUE_SIZE);
    copy_original(scenario);
    return true;
}

/* The node ended by itself, so its log must name the file and say what to do. */
static void expect_clear_refusal(struct scenario *scenario, const struct cluster_node *node,
                                 long from, const char *name)
{
    (void)scenario_expect(scenario, node->process.status == 1,
                          "%s does not start, but not in the orderly way: status %d", node->name,
                          node->process.status);
    (void)scenario_expect(scenario, cluster_log_has(node, from, name),
                          "the log does not name the file %s", name);
    (void)scenario_expect(
        scenario, cluster_log_has(node, from, "backup") || cluster_log_has(node, from, "new id"),
        "the log does not say what to do about %s", name);
}

/* Start the nodes, and check that the damaged first node refuses to start or becomes equal to the
 * others. With @must_refuse, it must not start. Its log has to name @told. */
static void run_damaged(struct scenario *scenario, const char *told, bool must_refuse)
{
    struct cluster_node *node = &scenario->cluster.nodes[0];
    long from = cluster_log_size(node);
    bool ended;

    cluster_start_all(&scenario->cluster);
    ended = !cluster_wait(&scenario->cluster, cluster_is_equal, NULL, FAULTS_WAIT_MS) ||
            node->process.state == PROCESS_DOWN;
    if (ended && scenario_expect(scenario, node->ended_itself,
                                 "%s runs but is not equal to the others", node->name)) {
        expect_clear_refusal(scenario, node, from, told);
    }
    (void)scenario_expect(scenario, ended || !must_refuse, "%s starts with the damaged %s",
                          node->name, told);
    scenario->writer.on = true;
    if (scenario->why[0] == '\0' && scenario_goes_on(scenario)) {
        (void)scenario_finish(scenario);
    }
}

static void run_damage(struct scenario *scenario, struct damage damage, bool must_refuse)
{
    const char *told;
    char *raft_dir;
    char *name;
    char *path;

    if (!prepare(scenario)) {
        return;
    }
    raft_dir = driver_format("%s/raft", scenario->cluster.nodes[0].dir);
    name = find_file(raft_dir, &damage);
    if (!scenario_expect(scenario, name != NULL, "there is no file %s*%s", damage.prefix,
                         damage.suffix)) {
        free(raft_dir);
        return;
    }
    path = driver_format("%s/%s", raft_dir, name);
    /* If a file is missing, the log names another file. If two files contradict each other, it may
     * name either. */
    told = damage.how == REMOVE ? raft_dir : damage.how == FLIP_TERM ? damage.prefix : name;
    if (scenario_expect(scenario, do_damage(path, &damage), "%s cannot be damaged", path)) {
        run_damaged(scenario, told, must_refuse);
    }
    free(raft_dir);
    free(name);
    free(path);
}

/* No snapshot is left, and the log does not reach back to the first entry. */
static void case_snapshots_gone(struct scenario *scenario)
{
    struct damage any = {.prefix = "snapshot-", .suffix = "", .which = FIRST};
    char *raft_dir;
    char *name;

    if (!prepare(scenario)) {
        return;
    }
    raft_dir = driver_format("%s/raft", scenario->cluster.nodes[0].dir);
    while ((name = find_file(raft_dir, &any)) != NULL) {
        char *path = driver_format("%s/%s", raft_dir, name);

        if (unlink(path) != 0) {
            abort();
        }
        free(path);
        free(name);
    }
    run_damaged(scenario, raft_dir, true);
    free(raft_dir);
}

#define DAMAGE_CASE(function, prefix, suffix, which, how, must_refuse)                  \
    static void function(struct scenario *scenario)                                     \
    {                                                                                   \
        run_damage(scenario, (struct damage){prefix, suffix, which, how}, must_refuse); \
    }

DAMAGE_CASE(case_closed_cut, "0", "", MIDDLE, CUT_HALF, true)
DAMAGE_CASE(case_closed_flip, "0", "", MIDDLE, FLIP_MIDDLE, true)
DAMAGE_CASE(case_closed_last_cut, "0", "", LAST, CUT_HALF, true)
DAMAGE_CASE(case_closed_last_flip, "0", "", LAST, FLIP_END, true)
DAMAGE_CASE(case_closed_gone, "0", "", MIDDLE, REMOVE, true)
/* Open segments with entries follow the missing segment, and their names have no indexes. */
DAMAGE_CASE(case_closed_last_gone, "0", "", LAST, REMOVE, true)
DAMAGE_CASE(case_note_flip, "closed", "", LAST, FLIP_MIDDLE, true)
DAMAGE_CASE(case_note_gone, "closed", "", LAST, REMOVE, false)
DAMAGE_CASE(case_open_eight, "open-", "", FIRST, CUT_EIGHT, false)
DAMAGE_CASE(case_open_empty, "open-", "", LAST, CUT_EMPTY, false)
DAMAGE_CASE(case_open_cut, "open-", "", FIRST, CUT_HALF, false)
DAMAGE_CASE(case_open_flip, "open-", "", FIRST, FLIP_EARLY, false)
DAMAGE_CASE(case_snapshot_cut, "snapshot-", "", LAST, CUT_HALF, true)
DAMAGE_CASE(case_snapshot_flip, "snapshot-", "", LAST, FLIP_MIDDLE, true)
/* A crash can also leave this state. The node starts from the state before that snapshot. */
DAMAGE_CASE(case_snapshot_gone, "snapshot-", "", LAST, REMOVE, false)
DAMAGE_CASE(case_snapshot_meta, "snapshot-", ".meta", LAST, FLIP_MIDDLE, true)
DAMAGE_CASE(case_metadata_flip, "metadata", "", LAST, FLIP_EARLY, false)
DAMAGE_CASE(case_metadata_term, "metadata", "", LAST, FLIP_TERM, false)
DAMAGE_CASE(case_metadata_cut, "metadata", "", LAST, CUT_EIGHT, false)

/* Everything in raft/ is gone, or raft/ itself. */
static void run_emptied(struct scenario *scenario, bool keep_folder)
{
    struct cluster_node *node;
    char *raft_dir;

    if (!scenario_begin(scenario, 3, VALUE_SIZE) || !scenario_settle(scenario)) {
        return;
    }
    node = &scenario->cluster.nodes[0];
    cluster_kill(node);
    raft_dir = driver_format("%s/raft", node->dir);
    driver_remove_tree(raft_dir);
    if (keep_folder && mkdir(raft_dir, 0700) != 0) {
        abort();
    }
    scenario->writer.on = true;
    if (scenario_refuses(scenario, node, node->dir, "new id") && scenario_goes_on(scenario)) {
        (void)scenario_finish(scenario);
    }
    free(raft_dir);
}

static void case_emptied(struct scenario *scenario)
{
    run_emptied(scenario, true);
}

static void case_folder_gone(struct scenario *scenario)
{
    run_emptied(scenario, false);
}

static void run_identity(struct scenario *scenario, struct damage damage)
{
    struct cluster_node *node;
    char *path;

    if (!scenario_begin(scenario, 3, VALUE_SIZE)) {
        return;
    }
    node = &scenario->cluster.nodes[0];
    cluster_kill(node);
    path = driver_format("%s/identity", node->dir);
    (void)scenario_expect(scenario, do_damage(path, &damage), "%s cannot be damaged", path);
    free(path);
    if (scenario_refuses(scenario, node, node->dir, NULL) && scenario_goes_on(scenario)) {
        (void)scenario_finish(scenario);
    }
}

static void case_identity_flip(struct scenario *scenario)
{
    run_identity(scenario, (struct damage){.how = FLIP_MIDDLE});
}

static void case_identity_cut(struct scenario *scenario)
{
    run_identity(scenario, (struct damage){.how = CUT_EIGHT});
}

static void case_identity_gone(struct scenario *scenario)
{
    run_identity(scenario, (struct damage){.how = REMOVE});
}

const struct faults_entry faults_damage_cases[] = {
    {"a_closed_segment_cut_in_half", case_closed_cut},
    {"a_closed_segment_with_a_flipped_bit", case_closed_flip},
    {"the_last_closed_segment_cut_in_half", case_closed_last_cut},
    {"the_last_closed_segment_with_its_last_bit_flipped", case_closed_last_flip},
    {"a_closed_segment_taken_away", case_closed_gone},
    {"the_last_closed_segment_taken_away", case_closed_last_gone},
    {"the_note_of_the_closed_segments_with_a_flipped_bit", case_note_flip},
    {"the_note_of_the_closed_segments_taken_away", case_note_gone},
    {"an_open_segment_cut_to_eight_bytes", case_open_eight},
    {"an_open_segment_cut_to_nothing", case_open_empty},
    {"an_open_segment_cut_in_half", case_open_cut},
    {"an_open_segment_with_a_flipped_bit", case_open_flip},
    {"a_snapshot_cut_in_half", case_snapshot_cut},
    {"a_snapshot_with_a_flipped_bit", case_snapshot_flip},
    {"a_snapshot_taken_away", case_snapshot_gone},
    {"all_snapshots_taken_away", case_snapshots_gone},
    {"a_snapshot's_meta_file_with_a_flipped_bit", case_snapshot_meta},
    {"the_metadata_with_a_flipped_bit", case_metadata_flip},
    {"the_metadata_with_a_flipped_bit_in_its_term", case_metadata_term},
    {"the_metadata_cut_to_eight_bytes", case_metadata_cut},
    {"an_emptied_raft_directory", case_emptied},
    {"a_raft_directory_taken_away", case_folder_gone},
    {"an_identity_with_a_flipped_bit", case_identity_flip},
    {"an_identity_cut_to_eight_bytes", case_identity_cut},
    {"an_identity_taken_away", case_identity_gone},
    {NULL, NULL},
};
