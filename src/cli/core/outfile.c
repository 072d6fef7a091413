/* Checks and writes the outputs of a command. See outfile.h. */
#include "cli/core/outfile.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "base/explain.h"
#include "base/os/stream.h"
#include "cli/term/newfile.h"
#include "crypto/pki/pki.h"

#define PROBE_SIZE 32768u /* bytes; more than a client's folder or a wrapped key takes */

/* ---- checks ---- */

int outfile_check_streams(const struct output *output)
{
    int errnum = stream_check_output(fileno(output->out));

    if (!stream_fill_standard()) {
        return EXIT_FAILED;
    }
    if (errnum == 0) {
        return EXIT_DONE;
    }
    return output_fail(
        output, QH_EIO,
        explain_text(
            "standard output cannot be written (%s), so nothing was done: redirect it elsewhere",
            strerror(errnum)),
        "printing");
}

int outfile_probe(const struct cli *cli, const char *path)
{
    static const uint8_t filling[PROBE_SIZE];
    struct staged file;
    int status = outfile_new_begin(&file, &cli->output, path);

    if (status == EXIT_DONE) {
        status = outfile_new_write(&file, &cli->output, (struct bytes){filling, sizeof(filling)});
    }
    if (status == EXIT_DONE) {
        status = outfile_new_sync(&file, &cli->output);
    }
    staged_close(&file);
    if (status != EXIT_DONE) {
        cli_notice(cli,
                   "nothing was changed; name a place that can be written, and run the command "
                   "again");
    }
    return status;
}

int outfile_check_name(const struct cli *cli, const char *advice)
{
    const char *path = options_text(&cli->options, "out");
    struct stat status;

    if (path[0] == '\0' || strcmp(path, "-") == 0) {
        return output_misuse(&cli->output, "--out cannot be empty or standard output: give a name");
    }
    if (lstat(path, &status) == 0) {
        return output_fail(&cli->output, QH_EEXIST,
                           explain_text("it exists already, and %s", advice), "%s", path);
    }
    return errno == ENOENT ? EXIT_DONE
                           : output_fail(&cli->output, err_from_errno(errno), strerror(errno),
                                         "writing %s", path);
}

int outfile_check(const struct cli *cli)
{
    int status = outfile_check_name(cli, "nothing is overwritten: name another file with --out");

    return status == EXIT_DONE ? outfile_probe(cli, options_text(&cli->options, "out")) : status;
}

/* ---- writing ---- */

int outfile_put(const struct cli *cli, const char *path, struct bytes content, unsigned mode)
{
    SCOPED(staged_close) struct staged file = {.fd = -1};
    int status = outfile_new_begin_as(&file, &cli->output, path, mode);

    if (status == EXIT_DONE) {
        status = outfile_new_write(&file, &cli->output, content);
    }
    return status == EXIT_DONE ? outfile_new_commit(&file, &cli->output) : status;
}

int outfile_write(const struct cli *cli, struct bytes content, unsigned mode)
{
    mode_t mask = umask(0077);

    (void)umask(mask);
    return outfile_put(cli, options_text(&cli->options, "out"), content, mode & ~mask);
}

int outfile_write_public(const struct cli *cli, struct bytes spki)
{
    SCOPED(buffer_free) struct buffer pem = {0};
    enum qh_err err = pki_to_pem("PUBLIC KEY", spki, &pem);

    return err == QH_OK ? outfile_write(cli, buffer_bytes(pem), 0644)
                        : output_fail(&cli->output, err, NULL, "writing the public key");
}

void outfile_warn_open(const struct cli *cli, const char *what)
{
    struct stat status;

    if (fstat(fileno(cli->output.out), &status) == 0 && S_ISREG(status.st_mode) &&
        (status.st_mode & (S_IRGRP | S_IROTH)) != 0) {
        (void)fprintf(cli->output.err,
                      "quadhsm: warning: other users may read the file that gets %s; "
                      "write it with --out FILE\n",
                      what);
    }
}
