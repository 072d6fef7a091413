/* Reads the backup that a command's first argument names, and the recovery secret. The backup is
 * read only once, so it can come from a pipe. In a folder or at a remote, backup_choice.h finds it.
 * Functions that return an int report their errors and
 * return an exit status. Thread: one. */
#ifndef QH_CLI_CORE_BACKUP_INPUT_H
#define QH_CLI_CORE_BACKUP_INPUT_H

#include "cli/core/cli.h"
#include "cli/shares/backup_choice.h"
#include "cli/shares/share_input.h"
#include "hsm/restored.h"

/* For the commands' tables. */
#define BACKUP_INPUT_RECOVERY                                                               \
    OPT_MANY("recovery", "FILE",                                                            \
             "the recovery secret, as `quadhsm backup secret` wrote it, or a share of it; " \
             "repeat it for each share (-, or without it: typed)")

#define BACKUP_INPUT_PUBLIC_KEY                                                                   \
    OPT_TEXT("public-key", "AUDITKEY",                                                            \
             "refuse a backup that the cluster with this audit key did not make; `quadhsm audit " \
             "key` prints it")

#define BACKUP_INPUT_CONTENT_ROOM 320u

struct backup_source {
    const char *place;           /* a file, a folder or REMOTE:PATH */
    const char *rclone_config;   /* NULL: rclone's own */
    const char *cluster;         /* only backups of a cluster of this name; NULL: any */
    const struct secret *secret; /* the recovery secret, which is copied; NULL: it is read */
    /* A command's second backup has an option instead of --recovery, and ignores --public-key. */
    const char *secret_option;
    /* For the choice in a folder. */
    const uint8_t *cluster_id; /* NULL: any */
    const char *content;       /* for backup_input_search(), as in "key web"; NULL: none */
    bool without_secret;       /* backup_input_skim() follows */
};

struct backup_input {
    const char *path;             /* as the user gave it, or the chosen file */
    struct backup_choice *choice; /* NULL: the user has named the file */
    int fd;
    int copy;   /* a file in memory with what was read; -1: none */
    int errnum; /* of a read that failed */
    struct backup_reader *reader;
    struct secret *secret; /* the recovery secret */
    const char *secret_option;
    struct share_split split; /* of the secret, if it was read */
    struct restored restored; /* the records */
    bool has_trusted;         /* --public-key was given */
    uint8_t trusted[AUDIT_PUBLIC_SIZE];
    enum backup_origin origin;
};

/* Open the backup and read its head. If the backup is standard input, the terminal becomes standard
 * input. @copy is for backup_input_hand_over().
 * Owns: backup_input_close(), whatever is returned. */
int backup_input_open_source(struct cli *cli, const struct backup_source *source, bool copy,
                             struct backup_input *ret_input);
/* The command's first argument, with its DESTINATION_OPTION. */
struct backup_source backup_input_source(const struct cli *cli);
/* backup_input_open_source() for that source. */
int backup_input_open(struct cli *cli, bool copy, struct backup_input *ret_input);
void backup_input_close(struct backup_input *input);

/* Read the rest in one of four ways. Without the secret, which finds damage and checks the
 * signature against --public-key: */
int backup_input_skim(struct cli *cli, struct backup_input *input);
/* With the secret of --recovery, into input->restored, without judging the origin: */
int backup_input_load(struct cli *cli, struct backup_input *input);
/* The same, and then refuse a foreign backup: */
int backup_input_load_own(struct cli *cli, struct backup_input *input);
/* The same, and then backup_input_try_restore(): */
int backup_input_rehearse(struct cli *cli, struct backup_input *input);

/* Do everything that a restore of the cluster does with the loaded records. */
int backup_input_try_restore(struct cli *cli, struct backup_input *input);

/* backup_input_load() for a source with a content. In a folder, it goes back to older backups until
 * @has returns true. */
int backup_input_search(struct cli *cli, struct backup_input *input,
                        bool (*has)(const void *data, const struct restored *backup),
                        const void *data);

/* After backup_input_load(): refuse a backup that the cluster with @audit_key did not make. */
int backup_input_check_maker(struct cli *cli, struct backup_input *input,
                             const uint8_t audit_key[AUDIT_PUBLIC_SIZE]);

/* Say whether the file is signed, and what proves its origin. */
void backup_input_say_origin(const struct output *output, const struct backup_input *input);
/* Add "file" and, for a folder, "choice" to the object @json. Returns @json. */
json_t *backup_input_add_file(json_t *json, const struct backup_input *input);
/* Add these, and the origin: "backup", "signed" and "origin_proved". */
void backup_input_add_origin(json_t *json, const struct backup_input *input);

/* Release input->restored, and get a path at which a child process reads the same bytes again.
 * Errors: QH_ESYSTEM. */
#define BACKUP_INPUT_PATH_ROOM 32u
QH_RESULT backup_input_hand_over(struct backup_input *input, char ret_path[BACKUP_INPUT_PATH_ROOM]);

/* What a restore of the cluster leaves out, as a JSON array of phrases. Owns: json_decref(). */
json_t *backup_input_left_out(const struct backup_input *input);
/* Add a phrase to such an array. */
void backup_input_note(json_t *phrases, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Print each of @phrases in a line that begins with @lead. */
void backup_input_say(const struct output *output, const char *lead, const json_t *phrases);

#endif
