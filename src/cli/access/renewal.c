/* `quadhsm client request` and `renew` request and renew client certificates manually. */
#include "cli/access/client.h"

#include <unistd.h>

#include "cli/access/credentials.h"
#include "cli/core/ask.h"
#include "cli/core/node_socket.h"
#include "cli/core/outfile.h"

/* ---- request ---- */

static int write_request(struct cli *cli, const struct credentials *credentials)
{
    const char *out = options_text(&cli->options, "out");
    const char *name = options_argument(&cli->options, 0);
    MEMORY_SCOPED char *certificate = cli_path(credentials->dir, "client.crt");
    SCOPED(buffer_free) struct buffer pem = {0};
    enum qh_err err = pki_request_to_pem(buffer_bytes(credentials->csr), &pem);
    int status;

    if (err != QH_OK) {
        return output_fail(&cli->output, err, NULL, "making the request");
    }
    status = outfile_write(cli, buffer_bytes(pem), 0644);
    if (status != EXIT_DONE) {
        return status;
    }
    (void)output_result(&cli->output,
                        json_pack("{s:o, s:o, s:o, s:b}", "client", cli_json_text(name), "folder",
                                  cli_json_text(credentials->dir), "request", cli_json_text(out),
                                  "new_key", (int)credentials->wrote_key),
                        "%s is a request for the %s in %s, which is secret and stays there", out,
                        credentials->wrote_key ? "new client.key" : "client.key", credentials->dir);
    if (certificate != NULL && access(certificate, F_OK) == 0) {
        output_say(&cli->output, "next, on a node: quadhsm client renew %s --csr %s --dir %s.new",
                   name, out, name);
        output_say(
            &cli->output,
            "a revoked or new client needs `quadhsm client enroll NAME --csr FILE --out DIR`");
        return EXIT_DONE;
    }
    output_say(&cli->output,
               "next, as administrator: quadhsm client enroll %s --csr %s --out %s.new", name, out,
               name);
    output_say(&cli->output, "add --partition NAME there, or the client may use all partitions");
    return EXIT_DONE;
}

int renewal_run_request(struct cli *cli)
{
    struct credentials credentials = {0};
    int status = outfile_check(cli);

    if (status == EXIT_DONE) {
        status = credentials_begin_again(cli, options_text(&cli->options, "dir"),
                                         options_argument(&cli->options, 0), true, &credentials);
    }
    if (status == EXIT_DONE) {
        status = write_request(cli, &credentials);
    }
    credentials_close(&credentials, status == EXIT_DONE);
    return status;
}

/* ---- renew ---- */

/* A password goes into the request, because an older node has no login at its control socket. */
static int authenticate(struct cli *cli, Quadhsm__ClientReissue *reissue,
                        struct secret **ret_password)
{
    int status;

    if (cli_given(cli, "user-key")) {
        return cli_login_so(cli);
    }
    status = cli_login_secret(cli, ret_password);
    if (status == EXIT_DONE) {
        reissue->so_password = cli_borrow(*ret_password);
        reissue->officer = wire_borrow(options_text(&cli->options, "user"));
    }
    return status;
}

static int send_renewal(struct cli *cli, const struct credentials *credentials,
                        Quadhsm__Response **ret_answer)
{
    SECRET_SCOPED struct secret *password = NULL;
    Quadhsm__ClientReissue reissue = {.name = wire_borrow(options_argument(&cli->options, 0)),
                                      .csr = {credentials->csr.size, credentials->csr.base}};
    int status = node_socket_open(cli);

    if (status == EXIT_DONE) {
        status = authenticate(cli, &reissue, &password);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    return cli_ask(cli, CLI_OP(client_reissue, &reissue), CLI_RESULT(CLIENT_CERTIFICATE),
                   "renewing the certificate", ret_answer);
}

static int take_renewed(struct cli *cli, const struct credentials *credentials,
                        const Quadhsm__ClientCertificate *answer)
{
    const char *name = options_argument(&cli->options, 0);
    char day[OUTPUT_TIME_ROOM];
    struct pki_life life;
    int status;

    if (pki_cert_life(wire_span(answer->certificate), &life) != QH_OK) {
        return cli_malformed(cli, "renewing the certificate");
    }
    status = credentials_renew(cli, credentials, answer);
    if (status != EXIT_DONE) {
        return status;
    }
    (void)output_result(&cli->output,
                        json_pack("{s:o, s:o, s:I}", "client", cli_json_text(name), "folder",
                                  cli_json_text(credentials->dir), "certificate_ends_unix_s",
                                  (json_int_t)life.until_s),
                        "client %s has a certificate until %s, in %s/client.crt", name,
                        output_time((uint64_t)life.until_s, TIME_DAY, day), credentials->dir);
    output_say(&cli->output, "%s",
               cli_given(cli, "csr") ? "copy client.crt and ca.crt to its machine"
                                     : "applications that run there use it within a minute");
    return EXIT_DONE;
}

int renewal_run_renew(struct cli *cli)
{
    const char *name = options_argument(&cli->options, 0);
    const char *dir = options_text(&cli->options, "dir");
    const char *csr = options_text(&cli->options, "csr");
    struct credentials credentials = {0};
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    int status = csr != NULL ? credentials_begin_request(cli, dir, name, csr, &credentials)
                             : credentials_begin_again(cli, dir, name, false, &credentials);

    if (status == EXIT_DONE) {
        status = send_renewal(cli, &credentials, &response);
    }
    if (status == EXIT_DONE) {
        status = take_renewed(cli, &credentials, response->client_certificate);
    }
    credentials_close(&credentials, response != NULL);
    return status;
}
