/* Checks the outputs of a command before the command changes anything, and writes its files. A file
 * appears whole and synced, or not at all, and never replaces another one. Functions that return an
 * exit status have reported their error. Thread: one. */
#ifndef QH_CLI_CORE_OUTFILE_H
#define QH_CLI_CORE_OUTFILE_H

#include "base/bytes.h"
#include "cli/core/cli.h"

/* Check that standard output is open, has a reader and has room. Call this before any file is
 * opened, because a file would take the place of a closed standard stream. Returns an exit
 * status. */
int outfile_check_streams(const struct output *output);

/* Check that the folder of @path takes a new file. This writes and syncs more than a command needs,
 * and leaves nothing behind. Returns an exit status. */
int outfile_probe(const struct cli *cli, const char *path);

/* Check that nothing has the name of --out yet. @advice says what to do otherwise. Returns an exit
 * status. */
int outfile_check_name(const struct cli *cli, const char *advice);

/* Both checks, for the file of --out. Returns an exit status. */
int outfile_check(const struct cli *cli);

/* Make the file @path with exactly @mode. Returns an exit status. */
int outfile_put(const struct cli *cli, const char *path, struct bytes content, unsigned mode);

/* Make the file of --out with @mode, less the umask. Returns an exit status. */
int outfile_write(const struct cli *cli, struct bytes content, unsigned mode);

/* Write a public key as PEM, from its SubjectPublicKeyInfo. Returns an exit status. */
int outfile_write_public(const struct cli *cli, struct bytes spki);

/* Warn on stderr if standard output is a file that other users can read. @what: "the token". */
void outfile_warn_open(const struct cli *cli, const char *what);

#endif
