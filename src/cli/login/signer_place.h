/* Names the place of a person's key (signer.h). */
#ifndef QH_CLI_LOGIN_SIGNER_PLACE_H
#define QH_CLI_LOGIN_SIGNER_PLACE_H

/* The user's options for the key. NULL: not given. */
struct cli_signer_place {
    const char *key;        /* a path, or pkcs11:token=T;object=O (signer_uri.h) */
    const char *module;     /* the token's library, if the URI does not name it */
    const char *pin_file;   /* the passphrase or the token's PIN; "-": standard input; NULL: ask */
    const char *key_option; /* the names of these options, for messages */
    const char *module_option, *pin_option;
};

#endif
