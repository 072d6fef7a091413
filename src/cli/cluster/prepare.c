/* `quadhsm cluster prepare` writes the files with which nodes found a cluster without a person. It
 * asks no node. */
#include <errno.h>
#include <sodium.h>
#include <string.h>
#include <unistd.h>

#include "base/base64.h"
#include "base/clock.h"
#include "base/os/staged.h"
#include "base/text.h"
#include "cli/access/credentials.h"
#include "cli/cluster/commands.h"
#include "config/founding_file.h"
#include "crypto/core/password.h"

#define DIGIT_COUNT ((size_t)2 * FOUNDING_FILE_SECRET_SIZE)

struct preparation {
    struct credentials admin;
    struct secret *password; /* as its file has it */
    char text[4096];         /* of @file */
    struct founding_file file;
};

static QH_RESULT make_random(struct secret **ret_secret)
{
    enum qh_err err = secret_new(FOUNDING_FILE_SECRET_SIZE, ret_secret);

    if (err == QH_OK) {
        randombytes_buf(secret_bytes(*ret_secret), FOUNDING_FILE_SECRET_SIZE);
    }
    return err;
}

/* Make a line with the hex digits of a random secret or, with @first, of the join secret of the
 * node at @index. */
static QH_RESULT make_line(const struct founding_file *file, const struct secret *first,
                           unsigned index, struct secret **ret_line)
{
    SECRET_SCOPED struct secret *secret = NULL;
    enum qh_err err =
        first != NULL ? founding_file_secret(file, first, index, &secret) : make_random(&secret);

    if (err == QH_OK) {
        err = secret_new(DIGIT_COUNT + 1, ret_line);
    }
    if (err == QH_OK) {
        cli_hex(secret_view(secret), secret_size(secret), (char *)secret_bytes(*ret_line),
                DIGIT_COUNT + 1);
        secret_bytes(*ret_line)[DIGIT_COUNT] = '\n';
    }
    return err;
}

/* The password is random, because its verifier is public. The file's parser checks the options. */
static int compose(struct cli *cli, struct preparation *work)
{
    const char *witness = options_text(&cli->options, "witness");
    char request[BASE64_TEXT_ROOM(PKI_DER_SIZE_MAX)], verifier[PASSWORD_VERIFIER_SIZE];
    SECRET_SCOPED struct secret *password = NULL;
    MEMORY_SCOPED char *error = NULL;
    enum qh_err err = make_line(NULL, NULL, 0, &work->password);

    if (err == QH_OK) {
        err = secret_from(secret_view(work->password), DIGIT_COUNT, &password);
    }
    if (err == QH_OK) {
        err = password_make(password, verifier);
    }
    if (err != QH_OK) {
        return output_fail(&cli->output, err, NULL, "making the password");
    }
    base64_encode(buffer_bytes(work->admin.csr), BASE64_PADDED, request);
    (void)text_append(work->text, sizeof work->text,
                      "# Written by `quadhsm cluster prepare`. Any change makes it useless.\n"
                      "cluster: '%s'\nexpires: %llu\nadmin: %s\nadmin_request: %s\n"
                      "officer_verifier: '%s'\nnodes: [%s]\n",
                      options_text(&cli->options, "cluster"),
                      (unsigned long long)clock_unix_ms() / 1000 + FOUNDING_FILE_LIFETIME_S,
                      options_text(&cli->options, "admin"), request, verifier,
                      options_text(&cli->options, "nodes"));
    if (witness != NULL) {
        (void)text_append(work->text, sizeof work->text, "witness: '%s'\n", witness);
    }
    err = founding_file_parse("founding.yaml", text_bytes(work->text), &work->file, &error);
    return err == QH_OK ? EXIT_DONE
                        : output_misuse(&cli->output, "the options give no valid file: %s",
                                        error != NULL ? error : err_message(err));
}

/* Write the join secret of the node at @index or, without @first, its unlock key. */
static int put_secret(struct cli *cli, const char *dir, const struct founding_file *file,
                      const struct secret *first, unsigned index)
{
    SECRET_SCOPED struct secret *line = NULL;
    char name[NODE_NAME_LENGTH_MAX + sizeof ".unlock"];
    enum qh_err err = make_line(file, first, index, &line);

    (void)snprintf(name, sizeof name, "%s.%s", file->nodes[index],
                   first != NULL ? "join" : "unlock");
    return err == QH_OK ? credentials_put(cli, dir, name, cli_span(line), 0600)
                        : output_fail(&cli->output, err, NULL, "making %s", name);
}

static int make_folder(struct cli *cli, const char *dir)
{
    int errnum = dir == NULL ? ENOMEM : staged_make_folders(dir) != 0 ? errno : 0;

    return errnum == 0 ? EXIT_DONE
                       : output_fail(&cli->output, err_from_errno(errnum),
                                     errnum == EEXIST ? "it exists, and may have the keys of a "
                                                        "cluster: name a new folder"
                                                      : strerror(errnum),
                                     "making the folder %s", options_text(&cli->options, "out"));
}

/* The founding file comes last, so that nodes cannot use an incomplete folder. */
static int write_files(struct cli *cli, const char *dir, const struct preparation *work)
{
    MEMORY_SCOPED char *nodes = cli_path(dir, "nodes");
    SECRET_SCOPED struct secret *first = NULL;
    enum qh_err err = make_random(&first);
    int status = err == QH_OK ? make_folder(cli, nodes)
                              : output_fail(&cli->output, err, NULL, "making the secrets");

    if (status == EXIT_DONE) {
        status = credentials_put(cli, dir, "officer.password", cli_span(work->password), 0600);
    }
    for (unsigned i = 0; i < work->file.count && status == EXIT_DONE; i++) {
        status = put_secret(cli, nodes, &work->file, first, i);
        if (status == EXIT_DONE && i < work->file.hsm_count) {
            status = put_secret(cli, nodes, &work->file, NULL, i);
        }
    }
    return status == EXIT_DONE
               ? credentials_put(cli, nodes, "founding.yaml", text_bytes(work->text), 0644)
               : status;
}

int cluster_run_prepare(struct cli *cli)
{
    const char *dir = options_text(&cli->options, "out");
    const char *endpoint =
        cli_given(cli, "endpoint") ? options_text(&cli->options, "endpoint") : "127.0.0.1:7600";
    MEMORY_SCOPED char *admin = cli_path(dir, "admin");
    struct preparation work = {.password = NULL};
    struct config_address address;
    int status = config_address_parse(endpoint, &address) == QH_OK
                     ? make_folder(cli, admin != NULL ? dir : NULL)
                     : output_misuse(&cli->output, "--endpoint is no address: write HOST:PORT");

    if (status != EXIT_DONE) {
        return status;
    }
    status = credentials_begin(cli, admin, options_text(&cli->options, "admin"), &work.admin);
    if (status == EXIT_DONE) {
        status = compose(cli, &work);
    }
    if (status == EXIT_DONE) {
        status = credentials_put_yaml(cli, admin, &endpoint, 1);
    }
    if (status == EXIT_DONE) {
        status = write_files(cli, dir, &work);
    }
    secret_free(work.password);
    credentials_close(&work.admin, status == EXIT_DONE);
    if (status != EXIT_DONE) {
        (void)rmdir(dir);
        return status;
    }
    (void)output_result(
        &cli->output,
        json_pack("{s:s, s:o, s:I}", "cluster", work.file.cluster, "folder", cli_json_text(dir),
                  "expires_unix_s", (json_int_t)work.file.expires_unix_s),
        "%s/nodes has the nodes' files, for one day; keep the rest of %s", dir, dir);
    output_say(&cli->output,
               "next: start the nodes, and save `quadhsm node show-admin` as %s/client.crt, and "
               "with --ca as %s/ca.crt",
               admin, admin);
    return EXIT_DONE;
}
