/* Writes the folder of a client: ca.crt, client.crt, client.key, client.yaml. The private key is
 * made where the folder is used, or was made with the folder, and is never sent. Only renewed
 * certificates are overwritten.
 *
 * A new folder has the file "unfinished" until it is complete. A command that finds this file
 * continues with the key that the interrupted command has left. Thread: one. */
#ifndef QH_CLI_ACCESS_CREDENTIALS_H
#define QH_CLI_ACCESS_CREDENTIALS_H

#include "base/buffer.h"
#include "cli/core/cli.h"
#include "config/client_config.h"
#include "crypto/pki/pki.h"

struct credentials {
    char *dir;
    bool made_dir;
    bool wrote_key;
    bool marked;  /* this command has made the file "unfinished" */
    bool resumed; /* an interrupted command has made it */
    struct buffer csr;
};

/* Has an interrupted command left @dir incomplete? */
bool credentials_are_unfinished(const char *dir);

/* Make the folder if it is missing and check that it can be written. Make the key, and the
 * certificate request, and write client.key. Returns an exit status. Owns: credentials_close(),
 * whatever is returned. */
int credentials_begin(struct cli *cli, const char *dir, const char *client_name,
                      struct credentials *ret_credentials);
/* The same with a request that was made elsewhere, from the file @csr. The folder gets no key. */
int credentials_begin_request(struct cli *cli, const char *dir, const char *client_name,
                              const char *csr, struct credentials *ret_credentials);
/* The same for a folder that already has a key. If it has none, a new key is made if
 * @may_make_key. */
int credentials_begin_again(struct cli *cli, const char *dir, const char *client_name,
                            bool may_make_key, struct credentials *ret_credentials);
/* Write the other files. @endpoints are HOST:PORT texts. */
int credentials_finish(struct cli *cli, struct credentials *credentials,
                       const Quadhsm__ClientCertificate *certificate, const char *const *endpoints,
                       size_t count);
/* Write only client.yaml, after which the folder counts as finished. */
int credentials_put_yaml(struct cli *cli, const char *dir, const char *const *endpoints,
                         size_t count);
/* Replace client.crt and ca.crt in the folder. */
int credentials_renew(struct cli *cli, const struct credentials *credentials,
                      const Quadhsm__ClientCertificate *certificate);
/* Without @keep, remove what this command has made. */
void credentials_close(struct credentials *credentials, bool keep);

/* Enroll the client that the command's argument names, into the folder of --out (client.c). Returns
 * an exit status. */
int client_enroll(struct cli *cli, bool gateway);
/* The same without options. @request is one of the operations with a ClientEnroll, and @enroll is
 * its body, which gets the request of the file @csr or, if that is NULL, of a new key. */
struct cli_request;
int client_enroll_into(struct cli *cli, const struct cli_request *request,
                       Quadhsm__ClientEnroll *enroll, const char *out, const char *csr);

/* HOST:PORT, with brackets around IPv6. */
void credentials_endpoint(const char *host, unsigned port, char *ret_text, size_t room);

/* Write a new file into @dir, or check that it has none of @files. Both return an exit status. */
int credentials_put(struct cli *cli, const char *dir, const char *name, struct bytes content,
                    unsigned mode);
int credentials_check_free(struct cli *cli, const char *dir, const char *const *files,
                           size_t count);
void credentials_remove(const char *dir, const char *name);

#endif
