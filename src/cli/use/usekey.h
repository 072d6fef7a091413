/* Logs in, finds the one key that the command's argument names, and uses it with the mechanism that
 * scheme.h chooses. Functions that return an int have reported their error and return an exit
 * status. Thread: one. */
#ifndef QH_CLI_USE_USEKEY_H
#define QH_CLI_USE_USEKEY_H

#include "cli/object/describe.h"
#include "cli/object/find.h"
#include "cli/use/data.h"
#include "cli/use/scheme.h"

#define USEKEY_ALGORITHM_ROOM 48u

struct usekey { /* all zero at first */
    struct cli *cli;
    struct quadhsm_token *token;
    const char *name;
    struct keyfind found;
    /* The private or secret key, and the public key. One of them may be NULL. */
    const struct quadhsm_object *hidden, *public;
    const struct quadhsm_object *first; /* @hidden, or else @public; @info describes it */
    struct quadhsm_object *made;        /* a session object for a public half */
    struct keyinfo info;
    /* If usekey_open() got a use: */
    CK_FLAGS use;
    const struct scheme_hash *given_hash; /* by --hash, or NULL */
    const struct quadhsm_object *object;  /* the half for @use */
    struct scheme scheme;
    char algorithm[USEKEY_ALGORITHM_ROOM]; /* "ECDSA with sha256" */
};

/* Open the partition and log in as --role. Owns: quadhsm_token_close(). */
int usekey_login(struct cli *cli, struct quadhsm_token **ret_token);

/* Log in and find the key. Unless @use is 0, also choose the scheme for it, which follows --hash
 * and --pss. Owns: usekey_close(), whatever was returned. */
int usekey_open(struct cli *cli, CK_FLAGS use, struct usekey *key);
void usekey_close(struct usekey *key);
/* Call this if a signature or a ciphertext does not fit the key, because the node may have missed a
 * rotation. It looks the name up again after the command's barrier, and fails without a majority.
 * All objects of @key are replaced. *ret_changed says whether the name means another key now. */
int usekey_confirm(struct usekey *key, bool *ret_changed);
/* Log in and call keyfind_open_parts(). Owns: usekey_close(), whatever was returned. */
int usekey_open_parts(struct cli *cli, struct usekey *ret_key);
/* The same with KEYFIND_DESTROY, for a command that ends the use of a key. */
int usekey_open_strictly(struct cli *cli, struct usekey *ret_key);
/* Then set the halves and the description, or fail unless the named objects are one key. */
int usekey_pick(struct usekey *key);
/* Report with @err that the text fits several keys. @doing precedes the text. */
int usekey_fail_ambiguous(const struct usekey *key, enum qh_err err, const char *doing);

/* Open --in, --out with these @flags, and the key, and call @act with them. The files come first,
 * so that a wrong name costs neither a PIN nor an approved use. */
int usekey_filter(struct cli *cli, CK_FLAGS use, unsigned flags,
                  int (*act)(struct usekey *key, struct data_in *in, struct data_out *out));

/* The folder that answers write before key->name, with its slash. It is empty if the text has the
 * folder already or may be an object id. Returns @ret_text. */
const char *usekey_folder_prefix(const struct usekey *key, char ret_text[KEYINFO_TEXT_ROOM + 1]);

/* Has the user written NAME:vN, which stands for no other version? */
bool usekey_has_version_suffix(const struct usekey *key);
/* The SubjectPublicKeyInfo, which the key owns. */
int usekey_public_info(const struct usekey *key, struct bytes *ret_der);
/* The fields that describe the key and its scheme in a result. */
json_t *usekey_json(const struct usekey *key);
/* Report a failed use. @detail is NULL for the detail of the library. */
int usekey_fail(const struct usekey *key, int err, const char *detail);
/* Report that @in has more bytes than the scheme takes. */
int usekey_fail_size(const struct usekey *key, const struct data_in *in);

/* Sign or verify all of @in. The signature has OpenSSL's form. Owns: buffer_free(). */
int usekey_sign(struct usekey *key, struct data_in *in, struct buffer *ret_signature);
int usekey_verify(struct usekey *key, struct data_in *in, struct bytes signature);
/* Encrypt or decrypt with one request. @invalid is the detail if the key refuses the ciphertext. */
int usekey_crypt(struct usekey *key, struct bytes data, const char *invalid, struct secret *result,
                 size_t *ret_size);

#endif
