/* Judges the path of --out, and writes nothing. See outrule.h. */
#include "cli/core/outrule.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/os/file.h"
#include "base/os/stream.h"
#include "base/os/system.h"
#include "base/paste.h"
#include "base/text.h"
#include "cli/core/variables.h"
#include "cli/term/newfile.h"
#include "client/cluster/lookup.h"
#include "config/client_config.h"
#include "crypto/recovery/paper.h"
#include "crypto/recovery/shamir.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define HEAD_SIZE 2048u     /* bytes of a file by which a secret is recognized */
#define KEY_FILE_DIGITS 64u /* as in node/disk/key_file.h */

/* ---- links ---- */

int outrule_check_path(const struct cli *cli)
{
    const char *path = options_maybe_text(&cli->options, "out");
    MEMORY_SCOPED char *folder = NULL;
    struct stat status = {.st_mode = 0};
    const char *why;

    if (path == NULL || stream_descriptor(path, STDOUT_FILENO) >= 0) {
        return EXIT_DONE;
    }
    if (stat(path, &status) != 0 && (errno == ELOOP || errno == ENAMETOOLONG)) {
        return EXIT_DONE; /* The command cannot open it either, and says why. */
    }
    folder = S_ISDIR(status.st_mode) ? strdup(path) : file_folder(path);
    if (folder == NULL) {
        return output_fail(&cli->output, QH_ENOMEM, NULL, "writing %s", path);
    }
    why = outfile_explain_foreign_link(folder);
    return why == NULL ? EXIT_DONE : output_fail(&cli->output, QH_EPERM, why, "writing %s", path);
}

/* ---- files that are read ---- */

/* Does @path name the file with this @status? "-" is standard input. */
static bool names_file(const char *path, const struct stat *status)
{
    int fd = path != NULL ? stream_descriptor(path, STDIN_FILENO) : -1;
    struct stat other;

    return path != NULL && (fd >= 0 ? fstat(fd, &other) : stat(path, &other)) == 0 &&
           other.st_dev == status->st_dev && other.st_ino == status->st_ino;
}

/* Is it the client's configuration @config_path, or a file that this names? NULL stands for the
 * default places. */
static bool is_of_client(const char *config_path, const struct stat *status)
{
    MEMORY_SCOPED char *error = NULL;
    MEMORY_SCOPED char *addresses = NULL;
    struct client_config *config = NULL;
    bool found;

    if (client_config_load(config_path, &config, &error) != QH_OK) {
        return false;
    }
    if (config->cache != NULL && asprintf(&addresses, "%s" LOOKUP_FILE_SUFFIX, config->cache) < 0) {
        addresses = NULL;
    }
    found = names_file(config->path, status) || names_file(config->ca, status) ||
            names_file(config->certificate, status) || names_file(config->key, status) ||
            names_file(config->cache, status) || names_file(addresses, status);
    client_config_free(config);
    return found;
}

/* The table of options says which values can be files, so a new option needs no entry here. */
static bool is_in_option(const struct options *options, const struct stat *status)
{
    const struct option_spec *spec;

    for (unsigned i = 0; (spec = options_spec_at(options->command, i)) != NULL; i++) {
        if (spec->kind == OPTION_TEXT && strcmp(spec->name, "out") != 0 &&
            strstr(spec->argument, "FILE") != NULL) {
            const char *path = options_text(options, spec->name);

            if (names_file(path == NULL && strcmp(spec->name, "in") == 0 ? "-" : path, status)) {
                return true;
            }
        }
    }
    return false;
}

static bool is_read(const struct cli *cli, const struct stat *status)
{
    static const char *const variables[] = {PIN_VARIABLE, PASSWORD_VARIABLE, CONFIG_VARIABLE};

    for (size_t i = 0; i < COUNT(variables); i++) {
        if (names_file(system_variable(variables[i]), status)) {
            return true;
        }
    }
    return is_in_option(&cli->options, status) ||
           is_of_client(options_maybe_text(&cli->options, "config"), status);
}

/* ---- secrets that are known by their place ---- */

/* These files have random digits or a PEM key, as many ordinary files do. Each is known by the end
 * of its name and by a neighbour that the same command makes. */
static const struct {
    const char *end, *neighbour, *what;
} places[] = {
    {"officer.password", "nodes/founding.yaml", "the password of a security officer"},
    {"so-password", "resealed.qhbackup", "the password of a security officer"},
    {"so.password", DEV_LOCK, "the password of a security officer"},
    {".pin", DEV_LOCK, "a PIN"},
    {".join", "founding.yaml", "the secret with which a node joins"},
    {".unlock", "founding.yaml", "the key that unlocks a node"},
    {"tls.key", "gateway.yaml", "the key of a gateway"},
    {"kmip.key", "gateway.yaml", "the key of a gateway's user"},
    {"azure.key", "gateway.yaml", "the key of a gateway's user"},
    {"xks.json", "gateway.yaml", "the key of a gateway's user"},
};

/* Returns what the file is, or NULL. */
static const char *secret_by_place(const char *path, const struct stat *status)
{
    MEMORY_SCOPED char *folder = path != NULL ? file_folder(path) : NULL;
    MEMORY_SCOPED char *client = cli_path(folder, "client.yaml");

    if (client == NULL) {
        return NULL;
    }
    for (size_t i = 0; i < COUNT(places); i++) {
        MEMORY_SCOPED char *neighbour = cli_path(folder, places[i].neighbour);
        size_t length = strlen(path), end = strlen(places[i].end);

        if (length >= end && strcmp(path + length - end, places[i].end) == 0 && neighbour != NULL &&
            file_exists(neighbour)) {
            return places[i].what;
        }
    }
    return is_of_client(client, status) ? "a file of a client" : NULL;
}

/* ---- secrets that are known by their content ---- */

/* Each begins the file, or the field "token" of a saved answer of --json. */
static const struct {
    const char *start, *what;
} starts[] = {
    {"QHBACKUP", "a backup"},
    {"QHCMK", "the sealed master key of a node"},
    {"QHTLSKEY", "the sealed key of a node"},
    {"QHL1", "a kept login"},
    {"qhjoin", "a join token"},
    {"qht_", "a bearer token"},
};

static bool has_start(const char *text, const char *start)
{
    static const char field[] = "\"token\": \"";
    const char *value = text[0] == '{' ? strstr(text, field) : NULL;

    return strncmp(value != NULL ? value + strlen(field) : text, start, strlen(start)) == 0;
}

/* Does the text have the first line of a recovery secret or of a share, with the right check? One
 * line of random digits in 65,536 passes that by chance, so a line without dashes counts only if
 * another one follows. */
static bool has_paper_line(struct bytes text)
{
    static const uint8_t whole[PAPER_PLACE_SIZE] = {1};
    static const uint8_t share[PAPER_PLACE_SIZE] = {1, [PAPER_PLACE_SIZE - 1] = SHAMIR_PLACE_MARK};
    uint8_t data[PAPER_LINE_SIZE];
    struct bytes line, next;
    bool found = false;

    while (!found && paper_next(&text, &line)) {
        struct bytes rest = text;

        found = (paper_read(whole, line, data) || paper_read(share, line, data)) &&
                (memchr(line.base, '-', line.size) != NULL || paper_next(&rest, &next));
    }
    explicit_bzero(data, sizeof data);
    return found;
}

/* Only its mode tells a node's key file from the output of `quadhsm random 32 --hex`. Root may
 * write to it in spite of that mode. */
static bool is_key_file(struct bytes text, const struct stat *status)
{
    return (status->st_mode & S_IWUSR) == 0 && text.size == KEY_FILE_DIGITS + 1 &&
           strspn((const char *)text.base, "0123456789abcdef") == KEY_FILE_DIGITS;
}

/* @room has HEAD_SIZE bytes for the file, a zero byte, and HEAD_SIZE bytes for its text. */
static const char *secret_by_content(const char *path, const struct stat *status, uint8_t *room)
{
    struct bytes head = {room, 0};
    uint8_t *plain = room + HEAD_SIZE + 1;

    if (file_read_into(path, room, HEAD_SIZE, &head.size) != QH_OK) {
        return NULL;
    }
    for (size_t i = 0; i < COUNT(starts); i++) {
        if (has_start((const char *)room, starts[i].start)) {
            return starts[i].what;
        }
    }
    if (has_paper_line((struct bytes){plain, paste_decode(head, plain)})) {
        return "a recovery secret or a share";
    }
    return is_key_file(head, status) ? "the key that unlocks a node" : NULL;
}

/* ---- replacing ---- */

static int check_no_secret(const struct cli *cli, const char *path, const struct stat *old)
{
    SECRET_SCOPED struct secret *room = NULL;
    MEMORY_SCOPED char *real = realpath(path, NULL);
    enum qh_err err = secret_new(2 * HEAD_SIZE + 1, &room);
    const char *what;

    if (err != QH_OK) {
        return output_fail(&cli->output, err, "memory cannot be locked: raise `ulimit -l`",
                           "checking %s", path);
    }
    what = secret_by_content(path, old, secret_bytes(room));
    what = what != NULL ? what : secret_by_place(path, old);
    what = what != NULL ? what : secret_by_place(real, old);
    return what == NULL ? EXIT_DONE
                        : output_misuse(&cli->output,
                                        "%.150s is %s, which is never replaced; name another file "
                                        "with --out, or remove it first",
                                        path, what);
}

int outrule_check_replace(const struct cli *cli, const char *path, const struct stat *old)
{
    if (!S_ISREG(old->st_mode) && !S_ISBLK(old->st_mode)) {
        return EXIT_DONE;
    }
    if (is_read(cli, old)) {
        return output_misuse(&cli->output, "the output is a file that this command reads; name "
                                           "another file with --out");
    }
    return S_ISREG(old->st_mode) && stream_descriptor(path, STDOUT_FILENO) < 0
               ? check_no_secret(cli, path, old)
               : EXIT_DONE;
}
