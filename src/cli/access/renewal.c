/* `quadhsm client request` and `renew` request and renew client certificates manually. */
#include "cli/core/cli.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cli/access/credentials.h"
#include "cli/core/node_socket.h"
#include "cli/core/outfile.h"
#include "wire/frame.h"

/* ---- request ---- */

static int write_request(struct cli *cli, const struct credentials *credentials)
{
    const char *out = options_text(&cli->options, "out");
    const char *name = options_argument(&cli->options, 0);
    struct buffer pem = {0};
    enum qh_err err = pki_request_to_pem(
        (struct bytes){.base = credentials->csr.base, .size = credentials->csr.size}, &pem);
    int status;

    if (err != QH_OK) {
        return output_fail(&cli->output, err, NULL, "making the request");
    }
    status = outfile_write(cli, (struct bytes){.base = pem.base, .size = pem.size}, 0644);
    buffer_free(&pem);
    if (status != EXIT_DONE) {
        return status;
    }
    if (cli->output.json) {
        output_json(&cli->output,
                    json_pack("{s:o, s:o, s:o, s:b}", "client", cli_json_text(name), "folder",
                              cli_json_text(credentials->dir), "request", cli_json_text(out),
                              "new_key", (int)credentials->wrote_key));
        return EXIT_DONE;
    }
    output_say(&cli->output, "%s is a request for the %s in %s, which is secret and stays there",
               out, credentials->wrote_key ? "new client.key" : "client.key", credentials->dir);
    output_say(&cli->output,
               "next, as administrator: quadhsm client enroll %s --csr %s --out %s.new", name, out,
               name);
    return EXIT_DONE;
}

static int run_request(struct cli *cli)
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
    const char *officer = options_text(&cli->options, "user");
    int status;

    if (options_text(&cli->options, "user-key") != NULL) {
        return cli_login_so(cli);
    }
    status = cli_password(cli, "password-file", "password of the security officer", false,
                          PASSWORD_SIZE_MIN, ret_password);
    if (status == EXIT_DONE) {
        reissue->so_password = cli_borrow(*ret_password);
        reissue->officer = wire_borrow(officer != NULL ? officer : "");
    }
    return status;
}

static int send_renewal(struct cli *cli, const struct credentials *credentials,
                        Quadhsm__Response **ret_response)
{
    SECRET_SCOPED struct secret *password = NULL;
    Quadhsm__Request request = QUADHSM__REQUEST__INIT;
    Quadhsm__ClientReissue reissue;
    int status = node_socket_open(cli);

    quadhsm__client_reissue__init(&reissue);
    if (status == EXIT_DONE) {
        status = authenticate(cli, &reissue, &password);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    reissue.name = (char *)(uintptr_t)options_argument(&cli->options, 0);
    reissue.csr =
        (ProtobufCBinaryData){.data = credentials->csr.base, .len = credentials->csr.size};
    request.op_case = QUADHSM__REQUEST__OP_CLIENT_REISSUE;
    request.client_reissue = &reissue;
    return cli_call(cli, &request, "renewing the certificate", ret_response);
}

static int take_renewed(struct cli *cli, const struct credentials *credentials,
                        const Quadhsm__Response *response)
{
    const Quadhsm__ClientCertificate *answer = response->client_certificate;
    const char *name = options_argument(&cli->options, 0);
    struct pki_life life;
    char day[16] = "";
    struct tm parts;
    time_t ends;
    int status;

    if (response->result_case != QUADHSM__RESPONSE__RESULT_CLIENT_CERTIFICATE ||
        pki_cert_life(
            (struct bytes){.base = answer->certificate.data, .size = answer->certificate.len},
            &life) != QH_OK) {
        return output_fail(&cli->output, QH_EMALFORMED,
                           "use the same version of quadhsm as the node",
                           "renewing the certificate");
    }
    status = credentials_renew(cli, credentials, answer);
    if (status != EXIT_DONE) {
        return status;
    }
    if (cli->output.json) {
        output_json(&cli->output, json_pack("{s:o, s:o, s:I}", "client", cli_json_text(name),
                                            "folder", cli_json_text(credentials->dir),
                                            "certificate_ends_unix_s", (json_int_t)life.until_s));
        return EXIT_DONE;
    }
    ends = (time_t)life.until_s;
    if (gmtime_r(&ends, &parts) != NULL) {
        (void)strftime(day, sizeof day, "%Y-%m-%d", &parts);
    }
    output_say(&cli->output, "client %s has a certificate until %s, in %s/client.crt", name, day,
               credentials->dir);
    output_say(&cli->output, "%s",
               options_text(&cli->options, "csr") != NULL
                   ? "copy client.crt and ca.crt to its machine"
                   : "applications that run there use it within a minute");
    return EXIT_DONE;
}

static int run_renew(struct cli *cli)
{
    const char *name = options_argument(&cli->options, 0);
    const char *dir = options_text(&cli->options, "dir");
    const char *csr = options_text(&cli->options, "csr");
    struct credentials credentials = {0};
    Quadhsm__Response *response = NULL;
    bool sent = false;
    int status = csr != NULL ? credentials_begin_request(cli, dir, name, csr, &credentials)
                             : credentials_begin_again(cli, dir, name, false, &credentials);

    if (status == EXIT_DONE) {
        status = send_renewal(cli, &credentials, &response);
    }
    if (status == EXIT_DONE) {
        sent = true;
        status = take_renewed(cli, &credentials, response);
        wire_message_free(&response->base);
    }
    credentials_close(&credentials, sent);
    return status;
}

static const struct option_spec request_options[] = {
    OPT_REQUIRED("dir", "DIR", "the client's folder; it gets a client.key if it has none"),
    OPT_REQUIRED("out", "FILE", "the file for the request"),
    OPT_END,
};
static const struct option_spec renew_options[] = {
    OPT_REQUIRED("dir", "DIR", "the client's folder, whose client.crt and ca.crt are replaced"),
    OPT_TEXT("csr", "FILE",
             "a request of a client on another machine; DIR is then a new folder, to be copied"),
    OPT_SO_PASSWORD,
    CLI_USER_OPTIONS,
    OPT_END,
};

const struct command client_renewal_commands[] = {
    {"client", "request", "NAME", 1, 1, "Make a certificate request for a client.",
     "Runs on the client's machine, which needs no connection. An administrator gives the file to\n"
     "`quadhsm client enroll` or `quadhsm client renew`. The key never leaves the folder.",
     "quadhsm client request shop --dir /etc/quadhsm --out shop.csr", request_options, NULL,
     run_request},
    {"client", "renew", "NAME", 1, 1, "Renew a client's certificate after it has expired.",
     "Running clients renew their certificates automatically. Use this command for a client that\n"
     "was offline for too long. Run it on the machine of a node. It uses that node's control\n"
     "socket. If the client's folder is lost, `quadhsm client enroll --control` makes a new "
     "client.",
     "quadhsm client renew shop --dir /etc/quadhsm", renew_options, node_socket_options, run_renew},
    {.run = NULL},
};
