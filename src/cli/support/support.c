/* `quadhsm support` collects diagnostics in one file. */
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/text.h"
#include "cli/status/view.h"
#include "cli/support/bundle.h"
#include "cli/support/tarball.h"
#include "cli/term/newfile.h"
#include "cli/term/progress.h"

#define NODE_CONFIG "/etc/quadhsm/node.yaml"
#define LINES_DEFAULT 5000u
#define LINES_MAX 1000000u
#define PATH_ROOM 400u

/* ---- writing ---- */

/* Name the archive and its top folder, for example "quadhsm-support-alpha-20260102T030405Z". */
static void make_name(char *ret_name, size_t room)
{
    char host[65] = "";
    char stamp[32] = "";

    (void)gethostname(host, sizeof host - 1);
    host[strcspn(host, "./")] = '\0';
    (void)text_time(clock_unix_ms() / 1000u, "%Y%m%dT%H%M%SZ", stamp, sizeof stamp);
    (void)snprintf(ret_name, room, "quadhsm-support-%.40s-%.16s", host, stamp);
}

static QH_RESULT write_parts(struct tarball *tarball, const char *folder,
                             const struct support_bundle *bundle)
{
    uint64_t now_unix_s = clock_unix_ms() / 1000u;
    char name[TARBALL_NAME_LENGTH_MAX + 1];
    enum qh_err err = QH_OK;

    for (unsigned i = 0; i < bundle->count && err == QH_OK; i++) {
        const struct support_part *part = &bundle->parts[i];

        if (part->text != NULL) {
            (void)snprintf(name, sizeof name, "%s/%s", folder, part->name);
            err = tarball_add(tarball, name,
                              (struct bytes){(const uint8_t *)part->text, part->size}, now_unix_s);
        }
    }
    return err;
}

static int write_bundle(const struct output *output, const char *path, const char *folder,
                        const struct support_bundle *bundle)
{
    SCOPED(staged_close) struct staged file = {.fd = -1};
    struct tarball tarball;
    enum qh_err err, ended;
    bool streams = strcmp(path, "-") == 0;
    int status = streams ? EXIT_DONE : outfile_new_begin(&file, output, path);

    if (status != EXIT_DONE) {
        return status;
    }
    err = tarball_begin(streams ? STDOUT_FILENO : file.fd, &tarball);
    if (err == QH_OK) {
        err = write_parts(&tarball, folder, bundle);
        ended = tarball_end(&tarball);
        err = err == QH_OK ? ended : err;
    }
    if (err == QH_OK && streams) {
        return EXIT_DONE;
    }
    return err == QH_OK ? outfile_new_commit(&file, output)
                        : output_fail(output, err,
                                      err == QH_ENOTFOUND ? "gzip is missing: install gzip"
                                                          : "\ncheck whether the disk is full",
                                      "writing %s", path);
}

/* ---- telling ---- */

static void cell_size(struct table *table, const json_t *bytes)
{
    char size[32];

    status_view_size((uint64_t)json_integer_value(bytes), size, sizeof size);
    table_cell(table, STYLE_PLAIN, "%s", size);
}

static void tell(const struct output *output, const char *path, const struct support_bundle *bundle)
{
    static const struct column columns[] = {
        {"file", "name", STYLE_BOLD, NULL},
        {">size", "bytes", STYLE_PLAIN, cell_size},
        {"what", "what", STYLE_PLAIN, NULL},
        {.head = NULL},
    };
    json_t *parts = json_array();
    json_auto_t *missing = json_array();

    for (unsigned i = 0; i < bundle->count; i++) {
        const struct support_part *part = &bundle->parts[i];

        if (part->text != NULL) {
            (void)json_array_append_new(parts,
                                        json_pack("{s:s, s:s, s:I}", "name", part->name, "what",
                                                  part->what, "bytes", (json_int_t)part->size));
        }
        if (part->why[0] != '\0') {
            (void)json_array_append_new(missing, json_pack("{s:s, s:o}", "name", part->name, "why",
                                                           cli_json_text(part->why)));
        }
    }
    if (output->json) {
        output_json(output, json_pack("{s:o, s:o, s:O}", "file", cli_json_text(path), "parts",
                                      parts, "missing", missing));
        return;
    }
    output_rows(output, columns, parts);
    for (unsigned i = 0; i < bundle->count; i++) {
        const struct support_part *part = &bundle->parts[i];

        if (part->why[0] != '\0') {
            output_say(output, "%s %s: %s",
                       part->text == NULL ? "missing:" : "incomplete:", part->name, part->why);
        }
    }
    (void)fputc('\n', output->out);
    output_say(output,
               "%s is written. It has no keys and no PINs, but names of clients, partitions "
               "and machines, and addresses. Read it before you send it.",
               path);
}

/* ---- the command ---- */

static int run_support(struct cli *cli)
{
    const char *node_config = options_text(&cli->options, "config");
    const struct support_places places = {
        .node_config = node_config != NULL              ? node_config
                       : access(NODE_CONFIG, F_OK) == 0 ? NODE_CONFIG
                                                        : NULL,
        .control = options_text(&cli->options, "control"),
        .client_config = options_text(&cli->options, "client-config"),
        .log = options_text(&cli->options, "log"),
        .lines = options_number(&cli->options, "lines", LINES_DEFAULT),
    };
    const char *path = options_text(&cli->options, "out");
    SCOPED(support_bundle_close) struct support_bundle bundle = {.count = 0};
    struct progress *progress;
    char own_path[PATH_ROOM];
    char folder[80];
    int status;

    make_name(folder, sizeof folder);
    (void)snprintf(own_path, sizeof own_path, "%s.tar.gz", folder);
    path = path != NULL ? path : own_path;
    if (strcmp(path, "-") == 0 && (cli->output.json || isatty(STDOUT_FILENO))) {
        return output_misuse(&cli->output,
                             "--out - writes an archive: redirect it, and omit --json");
    }
    progress = progress_begin(&cli->output, true, "asking the cluster and this machine");
    support_gather(&bundle, &places);
    progress_end(progress);
    status = write_bundle(&cli->output, path, folder, &bundle);
    if (status == EXIT_DONE && strcmp(path, "-") != 0) {
        tell(&cli->output, path, &bundle);
    }
    return status;
}

static const struct option_spec support_options[] = {
    OPT_TEXT("out", "FILE",
             "the file, or - for stdout (default: quadhsm-support-HOST-TIME.tar.gz)"),
    OPT_TEXT("log", "FILE", "the node's log, if it is not in the journal"),
    OPT_NUMBER("lines", "N", 1, LINES_MAX, "the last lines of the log (default: 5000)"),
    OPT_TEXT("client-config", "FILE", "the client's configuration (default: see quadhsm.yaml(5))"),
    OPT_CONTROL,
    OPT_TEXT("config", "NODE.yaml", "the node's configuration (default: " NODE_CONFIG ")"),
    OPT_END,
};

const struct command support_commands[] = {
    {"support", "", "", 0, 0, "Collect states and logs in one file, for support.",
     "The command reports missing parts, and also works when the node is down. On a node,\n"
     "run it as root, because other users cannot read the node's log and data directory.\n\n"
     "The file is a compressed tar archive that only you can read:\n"
     "  versions.txt   versions of Quadhsm and of the system\n"
     "  client.yaml    the configurations, without comments\n"
     "  node.yaml\n"
     "  cluster.json   the output of cluster status,\n"
     "  check.json     of cluster check\n"
     "  node.json      and of node status\n"
     "  log.txt        the end of the node's log\n"
     "  metrics.txt    the node's metrics, if it has metrics.local\n"
     "  system.txt     kernel, memory, disks, clock, the daemon's limits,\n"
     "                 and the names and sizes of the node's files\n\n"
     "It has no keys, PINs, passwords or key labels, and a log with a private key is\n"
     "left out. It has addresses and the names of clients, users, partitions and machines.\n"
     "Read it before you send it.",
     "quadhsm support --out support.tar.gz", support_options, NULL, run_support},
    {.run = NULL},
};
