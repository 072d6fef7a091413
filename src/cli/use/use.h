/* The commands that use keys, for the table of `quadhsm key`, and `quadhsm random`. */
#ifndef QH_CLI_USE_USE_H
#define QH_CLI_USE_USE_H

#include "cli/core/cli.h"

#define USE_OPT_IN(what) OPT_TEXT("in", "FILE", what " (default: standard input)")
#define USE_OPT_OUT(what) \
    OPT_TEXT("out", "FILE", "the file for " what " (default: standard output)")
#define USE_OPT_HASH(otherwise) \
    OPT_TEXT("hash", "HASH", "sha256, sha384, sha512, sha3-256 ... (default: " otherwise ")")
#define USE_OPT_PSS OPT_FLAG("pss", "with RSA: PSS instead of PKCS#1 v1.5")
#define USE_FILES_TEXT                                                                         \
    "An existing file of --out is replaced, but only by a complete result. With --pin-file - " \
    "and\n"                                                                                    \
    "no --in, the first line of standard input is the PIN, and the rest is the data."

/* sign.c */
extern const struct command random_commands[];
extern const struct option_spec use_sign_options[], use_verify_options[], use_public_options[];
int use_run_sign(struct cli *cli);
int use_run_verify(struct cli *cli);
int use_run_public(struct cli *cli);

/* crypt.c */
extern const struct option_spec use_encrypt_options[], use_decrypt_options[];
int use_run_encrypt(struct cli *cli);
int use_run_decrypt(struct cli *cli);

/* request.c */
extern const struct option_spec use_request_options[];
int use_run_request(struct cli *cli);

/* uri.c */
extern const struct option_spec use_uri_options[];
int use_run_uri(struct cli *cli);

#endif
