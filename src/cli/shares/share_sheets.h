/* Writes a new secret into a file, or its shares into a folder: share-1.txt and so on.
 * Each function reports its errors and returns an exit status. Thread: one. */
#ifndef QH_CLI_CORE_SHARE_SHEETS_H
#define QH_CLI_CORE_SHARE_SHEETS_H

#include "cli/shares/share_input.h"

/* The options --need and --of, for commands that make shares. */
#define SHARE_SHEETS_NUMBER(name, argument, help, required)                                 \
    {                                                                                       \
        name, OPTION_NUMBER, argument, help, required, SHAMIR_NEEDED_MIN, SHAMIR_SHARES_MAX \
    }
#define SHARE_SHEETS_OPTIONS(required)                                                 \
    SHARE_SHEETS_NUMBER("need", "M", "how many shares are needed together", required), \
        SHARE_SHEETS_NUMBER("of", "N", "how many shares to make, one per person", required)
/* The option --again, for a second call after an approval or an interruption. */
#define SHARE_SHEETS_AGAIN OPT_FLAG("again", "continue with what an earlier call wrote to --out")

/* Read the numbers of --need and --of. Both are 0 if neither was given. */
int share_sheets_numbers(struct cli *cli, unsigned *ret_needed, unsigned *ret_count);

/* Write a new secret to --out, which must not exist: @count shares into a folder or, if @count is
 * 0, the whole recovery secret into a file. After an error, nothing is left. */
int share_sheets_write(struct cli *cli, enum shamir_kind kind, const struct secret *secret,
                       unsigned needed, unsigned count);
/* Read the secret that an earlier call has written. Its shares must be as many as --of and --need
 * say, and not name another cluster. Owns: secret_free(). */
int share_sheets_read(struct cli *cli, enum shamir_kind kind, struct secret **ret_secret);

/* The same without options and without a cluster. */
struct share_sheets {
    const char *path;
    const char *cluster; /* its name */
    enum shamir_kind kind;
    struct share_split split;
};
int share_sheets_write_at(struct cli *cli, const struct share_sheets *sheets,
                          const struct secret *secret);
/* Read a whole secret, or all shares that @folder still has. Owns: secret_free(). */
int share_sheets_read_file(struct cli *cli, const char *path, struct secret **ret_secret);
int share_sheets_read_folder(struct cli *cli, const char *folder, enum shamir_kind kind,
                             struct secret **ret_secret);

/* Report that --out has the secret of another cluster. */
int share_sheets_fail_foreign(struct cli *cli);

/* Before the login: check that --out is a new name, unless --again was given. */
int share_sheets_check(const struct cli *cli);
/* Report the error @err of the request that gives the cluster the public half of the secret in
 * --out, which is a folder of shares or one file. --out is removed only if this command has written
 * it and the cluster has certainly refused it. Otherwise the report says how to continue. */
int share_sheets_fail(struct cli *cli, enum qh_err err, const char *what);

#endif
