/* Adds a credential for another command. Thread: one. */
#ifndef QH_CLI_ACCESS_CREDENTIAL_H
#define QH_CLI_ACCESS_CREDENTIAL_H

#include "cli/core/cli.h"

/* Do what `quadhsm credential add` does, and return its JSON in place of printing it. @prepare may
 * be NULL. It runs with @data after the login of the partition's officer. Both return an exit
 * status. Owns: json_decref(). */
int credential_add(struct cli *cli,
                   int (*prepare)(struct cli *cli, struct quadhsm_token *token, const void *data),
                   const void *data, json_t **ret_json);

/* Open the partition, and log in as its officer, a security officer or an auditor. Returns an exit
 * status. Owns: quadhsm_token_close(), whatever is returned. */
int credential_open_to_list(struct cli *cli, struct quadhsm_token **token);

#define CREDENTIAL_KIND_OPTIONS                                                                  \
    OPT_FLAG("token", "make a token, and print it once"),                                        \
        OPT_FLAG("access-key", "make an access key for AWS, and print it once"),                 \
        OPT_TEXT("certificate", "FILE",                                                          \
                 "accept exactly this certificate; the file may have its chain"),                \
        OPT_TEXT("authority", "FILE", "accept this authority's certificates for --common-name"), \
        OPT_TEXT("common-name", "CN", "the common name in the program's certificates"),          \
        OPT_TEXT("lifetime", "DURATION", "end the credential after this time, such as 90d")

#endif
