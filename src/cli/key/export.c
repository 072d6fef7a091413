/* `quadhsm key export`: writes a key, wrapped by another one, if that is allowed, or a public key.
 */
#include "cli/key/commands.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/cryptoki.h"
#include "base/limits.h"
#include "cli/core/outfile.h"
#include "cli/key/trust.h"
#include "cli/key/wrap_input.h"
#include "cli/object/describe.h"
#include "cli/object/find.h"
#include "client/core/error.h"
#include "crypto/mech/mech.h"

const struct option_spec keyexport_options[] = {
    OPT_FLAG("wrapped", "export the key itself, always wrapped by --wrapping-key"),
    OPT_FLAG("public", "old form of `quadhsm key public`"),
    OPT_OLD("label", NULL),
    OPT_TEXT("wrapping-key", "FILE|KEY",
             "an RSA public key in a PEM file, or an AES or RSA key of the partition"),
    OPT_TEXT("oaep-hash", WRAP_FORM_HASHES, "with RSA: the hash of OAEP (default: sha256)"),
    OPT_REQUIRED("out", "FILE", "a new file for the key"),
    OPT_END,
};

static const char *reason(int err)
{
    if (error_has_reason(DETAIL_REASON_RIGHT_MISSING)) {
        return quadhsm_error_detail();
    }
    switch (err) {
    case QUADHSM_EUNEXTRACTABLE:
        return "it was made or imported without --extractable, or restricted later, which cannot "
               "be undone";
    case QUADHSM_EPOLICY:
        return "the partition's rules let no key leave it: see `quadhsm partition rules`";
    case QUADHSM_ENOTWRAPPABLE:
        return quadhsm_error_detail()[0] != '\0'
                   ? quadhsm_error_detail()
                   : "its CKA_WRAP_WITH_TRUSTED asks for a wrapping key that is CKA_TRUSTED";
    case QUADHSM_EKEYUSE:
        /* The node gives a reason only if a state, a version or a purpose is the cause. */
        return quadhsm_error_detail()[0] != '\0'
                   ? quadhsm_error_detail()
                   : "the wrapping key's CKA_WRAP is false: name another";
    default:
        return quadhsm_error_detail();
    }
}

static int wrap(struct cli *cli, struct quadhsm_token *token, const struct quadhsm_object *key,
                const struct quadhsm_object *wrapping, uint64_t hash)
{
    const char *path = options_text(&cli->options, "out");
    MEMORY_SCOPED uint8_t *wrapped = malloc(WRAPPED_SIZE_MAX);
    uint64_t type = attribute_number(wrapping, CKA_KEY_TYPE, CK_UNAVAILABLE_INFORMATION);
    const struct quadhsm_mechanism mechanism = wrap_form_export(type, hash);
    size_t size = 0;
    int status;
    int err = QUADHSM_ENOMEM;

    if (wrapped != NULL) {
        err = quadhsm_wrap(token, wrapping, &mechanism, key, wrapped, WRAPPED_SIZE_MAX, &size);
    }
    if (err != QUADHSM_OK) {
        return output_fail(&cli->output, (enum qh_err)err, reason(err), "exporting %s",
                           options_argument(&cli->options, 0));
    }
    status = outfile_write(cli, (struct bytes){wrapped, size}, 0600);
    if (status != EXIT_DONE) {
        return status;
    }
    return output_result(&cli->output,
                         json_pack("{s:o, s:s, s:I}", "exported", cli_json_text(path), "mechanism",
                                   mech_name((CK_MECHANISM_TYPE)mechanism.type), "size",
                                   (json_int_t)size),
                         "%s has the key, wrapped: %zu bytes of %s", path, size,
                         mech_name((CK_MECHANISM_TYPE)mechanism.type));
}

static int export(struct cli *cli, struct quadhsm_token *token, const struct keyfind *keys,
                  uint64_t hash)
{
    const char *label = options_argument(&cli->options, 0);
    const char *name = options_text(&cli->options, "wrapping-key");
    const struct quadhsm_object *key =
        keyfind_only(cli, keys, KEYFIND_PRIVATE | KEYFIND_SECRET, label);
    OBJECT_SCOPED struct quadhsm_object *made = NULL;
    const struct quadhsm_object *wrapping = NULL;
    SCOPED(keyfind_close) struct keyfind found = {.count = 0};
    int status;

    if (key == NULL) {
        return EXIT_FAILED;
    }
    if (access(name, F_OK) == 0) {
        status = keytrust_open_file(cli, token, name, &made);
        wrapping = made;
    } else {
        status = keyfind_open(cli, token, name, &found);
        if (status == EXIT_DONE) {
            wrapping = keyfind_only(cli, &found, KEYFIND_PUBLIC | KEYFIND_SECRET, name);
            status = wrapping != NULL ? EXIT_DONE : EXIT_FAILED;
        }
    }
    /* The public half of a pair wraps, but the private half has the flag. */
    for (size_t i = 0; status == EXIT_DONE && i < found.count; i++) {
        keyinfo_warn_exposed(&cli->output, found.objects[i], "open the file");
    }
    return status == EXIT_DONE ? wrap(cli, token, key, wrapping, hash) : status;
}

/* Both halves of a pair know the public key. An imported private key may have no public half. */
static int export_public(struct cli *cli, const struct keyfind *keys)
{
    const char *label = options_argument(&cli->options, 0);
    const char *path = options_text(&cli->options, "out");
    unsigned classes = KEYFIND_PRIVATE;
    const struct quadhsm_object *key;
    struct bytes spki;
    int status;

    for (size_t i = 0; i < keys->count; i++) {
        if (attrlist_class_is(keys->objects[i], CKO_PUBLIC_KEY)) {
            classes = KEYFIND_PUBLIC;
        }
    }
    key = keyfind_only(cli, keys, classes, label);
    if (key == NULL) {
        return EXIT_FAILED;
    }
    spki = attribute_bytes(key, CKA_PUBLIC_KEY_INFO);
    status = spki.size > 0 ? outfile_write_public(cli, spki)
                           : output_fail(&cli->output, QH_ENOTFOUND,
                                         "it was made without its CKA_PUBLIC_KEY_INFO",
                                         "exporting the public key of %s", label);
    if (status != EXIT_DONE) {
        return status;
    }
    return output_result(&cli->output, json_pack("{s:o}", "public_key", cli_json_text(path)),
                         "%s has the public key of %s", path, label);
}

/* Check the options. *ret_hash is for --wrapped. */
static int check_options(struct cli *cli, uint64_t *ret_hash)
{
    bool public = options_flag(&cli->options, "public");
    bool wrapping_key = cli_given(cli, "wrapping-key");

    if (public == options_flag(&cli->options, "wrapped")) {
        return output_misuse(&cli->output,
                             "give --wrapped, because keys leave wrapped or not at all, or use "
                             "`quadhsm key public KEY` for the public key");
    }
    if (public && (wrapping_key || cli_given(cli, "oaep-hash"))) {
        return output_misuse(&cli->output,
                             "--wrapping-key and --oaep-hash apply only to --wrapped");
    }
    if (!public && !wrapping_key) {
        return output_misuse(&cli->output, "--wrapped needs --wrapping-key FILE or LABEL");
    }
    return public ? EXIT_DONE : wrap_input_hash(cli, "oaep-hash", ret_hash);
}

int keyexport_run(struct cli *cli)
{
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    SCOPED(keyfind_close) struct keyfind keys = {.count = 0};
    uint64_t hash = 0;
    int status = check_options(cli, &hash);

    if (status == EXIT_DONE) {
        status = outfile_check(cli);
    }
    if (status == EXIT_DONE) {
        status = cli_open_logged_in(cli, QUADHSM_CO, &token);
    }
    if (status == EXIT_DONE) {
        status = keyfind_open(cli, token, options_argument(&cli->options, 0), &keys);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    return options_flag(&cli->options, "public") ? export_public(cli, &keys)
                                                 : export(cli, token, &keys, hash);
}
