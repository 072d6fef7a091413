/* `quadhsm key`: the keys of a partition. */
#include <string.h>

#include "base/cryptoki.h"
#include "cli/core/cli.h"
#include "cli/key/bounds.h"
#include "cli/key/commands.h"
#include "cli/key/derive.h"
#include "cli/key/names.h"
#include "cli/key/trust.h"
#include "cli/object/attrlist.h"
#include "cli/object/describe.h"
#include "cli/object/find.h"
#include "cli/object/listing.h"
#include "cli/object/template.h"
#include "cli/term/progress.h"
#include "cli/use/use.h"
#include "cli/use/usekey.h"

/* ---- list and show ---- */

/* Read the objects page by page, so that only one page of their attributes is in memory. */
static int read_pages(struct cli *cli, struct quadhsm_token *token, const struct attrlist *query,
                      struct listing *listing)
{
    const size_t before = listing->count;
    struct quadhsm_place after;
    bool more = true;

    while (more) {
        OBJECTS_SCOPED struct objects page = {0};
        int err = quadhsm_find_page(token, query->list, query->count,
                                    listing->count == before ? NULL : &after, 0, &page.list,
                                    &page.count, &more);

        if (err != QUADHSM_OK) {
            return cli_fail(cli, err, "listing the keys");
        }
        if (page.count == 0) {
            break;
        }
        if (listing_add(listing, page.list, page.count) != QH_OK) {
            return output_fail(&cli->output, QH_ENOMEM, NULL, "listing the keys");
        }
        memcpy(after.id, page.list[page.count - 1]->id, sizeof(after.id));
        after.created = page.list[page.count - 1]->created;
    }
    return EXIT_DONE;
}

static void add_filters(const struct cli *cli, struct attrlist *query)
{
    static const struct {
        const char *option;
        uint64_t type;
        bool value;
    } filters[] = {{"public-access", CKA_PRIVATE, false},
                   {"extractable", CKA_EXTRACTABLE, true},
                   {"hand-out", CKA_QUADHSM_HAND_OUT, true}};

    for (size_t i = 0; i < sizeof filters / sizeof filters[0]; i++) {
        if (options_flag(&cli->options, filters[i].option)) {
            attrlist_add_flag(query, filters[i].type, filters[i].value);
        }
    }
}

/* Read the secret and private keys that pass the filters. */
static int read_filtered(struct cli *cli, struct quadhsm_token *token, struct listing *listing)
{
    static const uint64_t classes[] = {CKO_SECRET_KEY, CKO_PRIVATE_KEY};
    int status = EXIT_DONE;

    for (size_t i = 0; status == EXIT_DONE && i < sizeof classes / sizeof classes[0]; i++) {
        struct attrlist query = {.count = 0};

        attrlist_add_number(&query, CKA_CLASS, classes[i]);
        add_filters(cli, &query);
        status = read_pages(cli, token, &query, listing);
    }
    return status;
}

static int log_in_to_read(struct cli *cli, struct quadhsm_token **ret_token)
{
    const char *role = options_text(&cli->options, "role");
    bool audits = role != NULL ? strcmp(role, "auditor") == 0
                               : options_text(&cli->options, "password-file") != NULL;

    return audits ? cli_open_as_auditor(cli, ret_token) : usekey_login(cli, ret_token);
}

static int read_rule(struct cli *cli, struct quadhsm_token *token, bool *ret_fixes_all)
{
    int err = token_fixes_keys(token, ret_fixes_all);

    return err == QUADHSM_OK ? EXIT_DONE : cli_fail(cli, err, "reading the partition's rules");
}

static int run_list(struct cli *cli)
{
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    SCOPED(listing_close)
    struct listing listing = {.unfolded = options_flag(&cli->options, "versions")};
    struct attrlist filters = {.count = 0};
    int status = log_in_to_read(cli, &token);

    add_filters(cli, &filters);
    if (status == EXIT_DONE) {
        status = read_rule(cli, token, &listing.fixes_all);
    }
    if (status == EXIT_DONE) {
        status = filters.count > 0 ? read_filtered(cli, token, &listing)
                                   : read_pages(cli, token, &filters, &listing);
    }
    if (status == EXIT_DONE && listing.count == 0 && !cli->output.json) {
        output_say(&cli->output, "%s",
                   filters.count > 0 ? "none" : "none yet: `quadhsm key generate NAME` makes one");
    } else if (status == EXIT_DONE) {
        listing_print(&listing, &cli->output);
    }
    return status;
}

static void show_all(const struct cli *cli, const struct keyfind *found, bool fixes_all)
{
    json_t *list = json_array();

    for (size_t i = 0; i < found->count; i++) {
        (void)json_array_append_new(list, keyinfo_ruled_json(found->objects[i], fixes_all));
        keyinfo_print(found->objects[i], fixes_all, &cli->output);
    }
    output_json_only(&cli->output, list);
}

static int run_show(struct cli *cli)
{
    const char *name = options_argument(&cli->options, 0);
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    SCOPED(keyfind_close) struct keyfind found = {.count = 0};
    bool fixes_all = false;
    int status = log_in_to_read(cli, &token);

    if (status == EXIT_DONE) {
        status = keyfind_open(cli, token, name, &found);
    }
    if (status == EXIT_DONE && (found.more || found.count == 0)) {
        status = keyfind_fail_none(cli, &found, name);
    }
    if (status == EXIT_DONE) {
        status = read_rule(cli, token, &fixes_all);
    }
    if (status == EXIT_DONE) {
        show_all(cli, &found, fixes_all);
    }
    return status;
}

/* ---- generate ---- */

static int generate(struct cli *cli, struct quadhsm_token *token, const struct keyplan *plan)
{
    struct quadhsm_object *objects[2] = {NULL, NULL};
    SCOPED(listing_close) struct listing listing = {0};
    struct progress *progress;
    char text[PROGRESS_TEXT_ROOM];
    size_t count = plan->pair ? 2 : 1;
    int err;

    (void)snprintf(text, sizeof(text), "making a key of type %s",
                   options_text(&cli->options, "type"));
    progress = progress_begin(&cli->output, !plan->slow, text);
    err = plan->pair ? quadhsm_generate_pair(token, &plan->mechanism, plan->first.list,
                                             plan->first.count, plan->private.list,
                                             plan->private.count, &objects[0], &objects[1])
                     : quadhsm_generate(token, &plan->mechanism, plan->first.list,
                                        plan->first.count, &objects[0]);
    progress_end(progress);
    if (err != QUADHSM_OK) {
        return cli_fail(cli, err, "%s", text);
    }
    if (cli->output.json) {
        output_json(&cli->output, CLI_JSON_LIST(objects, count, keyinfo_object_json));
    } else if (listing_add(&listing, objects, count) == QH_OK) {
        listing_print(&listing, &cli->output);
    }
    keynames_say_schedule(cli);
    quadhsm_object_free(objects[0]);
    quadhsm_object_free(objects[1]);
    return EXIT_DONE;
}

/* PKCS#11 allows several keys with one label, but applications that search by label then take any
 * of them. This also happens when an interrupted command is run again. */
static int warn_of_twin(struct cli *cli, struct quadhsm_token *token, const struct keyplan *plan)
{
    const char *label = options_text(&cli->options, "label");
    uint64_t object_class = plan->pair ? CKO_PRIVATE_KEY : CKO_SECRET_KEY;
    OBJECTS_SCOPED struct objects found = {0};
    struct attrlist query = {.count = 0};
    struct keyinfo info;
    const char *folder = NULL;
    int status = keybounds_find_scope(cli, &folder);

    attrlist_add_number(&query, CKA_CLASS, object_class);
    attrlist_add_text(&query, CKA_LABEL, label);
    keybounds_add_scope(folder, &query);
    if (status == EXIT_DONE) {
        status = keyfind_query_visible(cli, token, &query, label, &found);
    }
    if (found.count > 0) {
        keyinfo_of(found.list[0], &info);
        cli_notice(cli,
                   "key %s has this label already, and this command makes another one "
                   "unless the partition has the rule unique-labels; if an "
                   "interrupted run made the first, destroy one of them by its id. `quadhsm key "
                   "generate NAME` makes a key whose name is unique",
                   info.id[0] != '\0' && info.folder[0] == '\0' ? info.id : info.handle);
    }
    return status;
}

/* KMIP clients find a key by its tag Name. @plan then borrows @tags. */
static int add_hand_out(struct cli *cli, struct keyplan *plan, uint8_t tags[QUADHSM_TAGS_SIZE_MAX])
{
    const char *label = options_text(&cli->options, "label");
    const struct quadhsm_tag name = {QUADHSM_TAG_NAME, QUADHSM_TAG_TEXT, label, strlen(label)};
    struct quadhsm_attribute attribute;

    if (plan->pair) {
        return output_misuse(&cli->output,
                             "only secret keys are handed out: give --type aes:256 or hmac:256");
    }
    if (options_text(&cli->options, "name") != NULL) {
        return output_misuse(&cli->output,
                             "a key that is handed out has no versions: give --label, and no name");
    }
    attrlist_add_flag(&plan->first, CKA_QUADHSM_HAND_OUT, true);
    if (quadhsm_tags(&name, 1, tags, &attribute) != QUADHSM_OK) {
        return output_misuse(&cli->output,
                             "the tags of a key have at most %u bytes: shorten the label",
                             TAGS_SIZE_MAX);
    }
    attrlist_add(&plan->first, attribute.type, attribute.value, attribute.size);
    return EXIT_DONE;
}

static int add_derive(struct cli *cli, struct keyplan *plan)
{
    const uint64_t key_type = plan->mechanism.type == CKM_EC_KEY_PAIR_GEN ? CKK_EC
                              : plan->mechanism.type == CKM_EC_MONTGOMERY_KEY_PAIR_GEN
                                  ? CKK_EC_MONTGOMERY
                                  : CK_UNAVAILABLE_INFORMATION;

    keyderive_add(cli, CKO_PRIVATE_KEY, key_type, &plan->private);
    return keyderive_check(cli, key_type);
}

static int complete_generate(struct cli *cli)
{
    const char *name = options_argument(&cli->options, 0);

    if (name != NULL && cli_given(cli, "name")) {
        return output_misuse(&cli->output, "give NAME or --name, not both");
    }
    if (name == NULL && !cli_given(cli, "name") && !cli_given(cli, "label")) {
        return output_misuse(&cli->output, "NAME is missing: write for example `quadhsm key "
                                           "generate site`, or give only --label");
    }
    if (name != NULL) {
        options_supply(&cli->options, "name", name);
    }
    if (!cli_given(cli, "type")) {
        if (name != NULL && keyplan_is_type(name)) {
            cli_notice(cli, "%s is taken as the name of a P-256 pair; --type chooses the type",
                       name);
        }
        options_supply(&cli->options, "type", "ec:P-256");
    }
    return keynames_choose_label(cli);
}

static int run_generate(struct cli *cli)
{
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    struct keyplan plan;
    uint8_t tags[QUADHSM_TAGS_SIZE_MAX];
    const char *problem = NULL;
    int status = complete_generate(cli);

    if (status == EXIT_DONE) {
        status = keybounds_check(cli);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    if (keyplan_generate(options_text(&cli->options, "type"), options_text(&cli->options, "label"),
                         options_text(&cli->options, "id"),
                         options_flag(&cli->options, "extractable"), &plan, &problem) != QH_OK) {
        return output_misuse(&cli->output, "%s", problem);
    }
    if (options_flag(&cli->options, "approval") && options_flag(&cli->options, "extractable")) {
        return output_misuse(&cli->output,
                             "give --approval or --extractable, not both: a copy that has left the "
                             "cluster would work without an approval");
    }
    if (options_flag(&cli->options, "approval")) {
        attrlist_add_flag(plan.pair ? &plan.private : &plan.first, CKA_QUADHSM_APPROVAL, true);
    }
    keybounds_add(cli, plan.pair ? CKO_PUBLIC_KEY : CKO_SECRET_KEY, &plan.first);
    if (plan.pair) {
        keybounds_add(cli, CKO_PRIVATE_KEY, &plan.private);
    }
    keynames_add_name(cli, plan.pair ? &plan.private : &plan.first);
    status = keynames_add_settings(cli, plan.pair ? &plan.private : &plan.first);
    if (status == EXIT_DONE) {
        status = add_derive(cli, &plan);
    }
    if (status == EXIT_DONE && options_flag(&cli->options, "hand-out")) {
        status = add_hand_out(cli, &plan, tags);
    }
    if (status == EXIT_DONE) {
        status = usekey_login(cli, &token);
    }
    if (status == EXIT_DONE) {
        keybounds_warn_of_slash(cli, token);
        status = keybounds_require(cli);
    }
    if (status == EXIT_DONE && options_text(&cli->options, "name") == NULL &&
        !options_flag(&cli->options, "hand-out")) {
        status = warn_of_twin(cli, token, &plan);
    }
    return status == EXIT_DONE ? generate(cli, token, &plan) : status;
}

/* ---- the table ---- */

static const struct option_spec common_options[] = {
    OPT_PARTITION,
    OPT_TEXT("pin-file", "FILE", "the PIN, or the password of --user (-: standard input)"),
    CLI_USER_OPTIONS,
    OPT_TEXT("role", "co|cu", "the role to log in as (default: co)"),
    OPT_CONFIG,
    OPT_END,
};
static const struct option_spec generate_options[] = {
    OPT_TEXT("type", "TYPE", "such as ec, rsa, ed25519, aes or hmac (default: ec:P-256)"),
    OPT_TEXT("label", "L", "the label by which applications find the key (default: the name)"),
    OPT_TEXT("name", "NAME", "the same as the argument"),
    KEYNAMES_OPT_EVERY,
    KEYNAMES_OPT_HMAC,
    OPT_TEXT("id", "HEX",
             "CKA_ID, the same for both halves of a pair (default: SHA-1 of the public key)"),
    KEYBOUNDS_OPT_PURPOSE,
    KEYBOUNDS_OPT_FOLDER,
    KEYDERIVE_OPT,
    OPT_FLAG("extractable", "allow the key to leave the cluster wrapped"),
    OPT_FLAG("hand-out", "programs may fetch this secret key, by KMIP with its label as Name"),
    OPT_FLAG("approval", "officers must approve each use: see quadhsm approval ask KEY"),
    OPT_END,
};
#define AUDITOR_OPTION \
    OPT_TEXT("password-file", "FILE", "an auditor's password; for other logins give --role auditor")
static const struct option_spec list_options[] = {
    OPT_FLAG("versions", "a row for each version, HMAC key and name object"),
    OPT_FLAG("public-access", "only secret and private keys that need no login"),
    OPT_FLAG("extractable", "only keys with CKA_EXTRACTABLE"),
    OPT_FLAG("hand-out", "only keys that were made to be handed out"),
    AUDITOR_OPTION,
    OPT_END,
};
static const struct option_spec show_options[] = {AUDITOR_OPTION, OPT_END};
static const struct option_spec destroy_options[] = {OPT_YES, OPT_END};
static const struct option_spec rotate_options[] = {
    KEYBOUNDS_OPT_PURPOSE,
    OPT_FLAG("prepare", "only make the version, and leave it pending"),
    OPT_FLAG("promote", "make the pending version the newest one"),
    OPT_END,
};
static const struct option_spec trust_options[] = {
    OPT_TEXT("label", "L", "of the stored key (default: trusted- and the start of its SHA-256)"),
    OPT_END,
};

const struct command key_commands[] = {
    {"key", "list", "", 0, 0, "List a partition's keys.",
     "The list is sorted by label, and has one row for a key pair and one for a name with all\n"
     "its versions. It has states unless all keys are active and without a name. With --json\n"
     "it has an element for each object, so a pair has two.\n\n"
     "Purposes and folders have columns if any key has one. \"by rule\" marks a key that is fixed\n"
     "only while the partition has the rule fixed-keys. A limited user sees only the private\n"
     "objects on which it has a right.\n\n"
     "Certificates add the columns ends and subject, and the fields ends_unix_s and subject.\n\n"
     "An auditor who has run `quadhsm login` gives --role auditor.",
     "quadhsm key list --partition payments", list_options, common_options, run_list},
    {"key", "show", "KEY", 1, 1, "Show a key.", NULL,
     "quadhsm key show signing --partition payments", show_options, common_options, run_show},
    {"key", "generate", "NAME", 0, 1, "Make a key.",
     "NAME is unique in the partition, and the key gets versions under it when it is rotated.\n"
     "With only --label the key has no name, and several keys can have one label.\n"
     "The private half stays in the cluster; without --extractable it cannot even leave wrapped."
     "\n\n"
     "These are the types. The first one of a line is also meant by ec, rsa, aes or hmac.\n\n"
     "  to sign             ec:P-256, P-384, P-521, P-224, secp256k1, brainpoolP256r1\n"
     "                      ed25519, ed448\n"
     "                      hmac:256 (128 to 4096)\n"
     "                      ml-dsa-65 (44, 87), slh-dsa-sha2-128s (shake, 192, 256, f)\n"
     "  to sign or encrypt  rsa:3072 (2048 to 8192)\n"
     "  to encrypt          aes:256 (128, 192)\n"
     "  to agree on a key   x25519, x448, ml-kem-768 (512, 1024)\n\n"
     "Other usual spellings also work, such as rsa-2048, ecdsa-p256 and aes256-gcm96.\n\n"
     "A key with --purpose is fixed: it is never copied, and leaves only under a key of\n"
     "`quadhsm key trust`. With sign it only signs and verifies. With encrypt it only encrypts\n"
     "and decrypts, by AES-GCM with the node's IV, AES key wrap or RSA-OAEP. Most PKCS#11\n"
     "programs that encrypt need general.\n\n"
     "The Brainpool curves are P256, P320, P384 and P512, each as r1 and t1.\n"
     "`quadhsm status` names the data nodes that lack OpenSSL 3.5 for post-quantum keys.",
     "quadhsm key generate signing --type ec:P-256 --partition payments", generate_options,
     common_options, run_generate},
    {"key", "public", "KEY", 1, 1, "Print the public key as PEM.", NULL,
     "quadhsm key public signing --out signing.pem", use_public_options, common_options,
     use_run_public},
    {"key", "uri", "KEY", 1, 1, "Write a key's URI as a PEM file for pkcs11-provider.",
     "Programs with that provider read the file like a private key. It holds no secret. The URI\n"
     "names the key by its id and label, and stays with its version when the key is rotated.\n"
     "--out replaces only an older file of this kind.",
     "quadhsm key uri site --out /etc/ssl/site.key", use_uri_options, common_options, use_run_uri},
    {"key", "sign", "KEY", 1, 1, "Sign a file or a pipe.",
     "The key chooses the mechanism, within its CKA_ALLOWED_MECHANISMS and the partition's rules.\n"
     "The hash is sha384 for curves of 320 and 384 bits, sha512 for larger curves, and otherwise\n"
     "sha256. OpenSSL verifies signatures of RSA and EC keys, and those of other key pairs, "
     "with\n\n"
     "  openssl dgst -sha256 -verify PUBLIC.pem -signature SIG FILE\n"
     "  openssl pkeyutl -verify -rawin -pubin -inkey PUBLIC.pem -sigfile SIG -in FILE\n\n"
     "`quadhsm key public KEY` writes PUBLIC.pem. A secret key makes an HMAC or a CMAC. Ed448\n"
     "signs at most 64 MiB, and ML-DSA and SLH-DSA 1 MiB.\n\n" USE_FILES_TEXT,
     "quadhsm key sign signing --in release.tar --out release.sig", use_sign_options,
     common_options, use_run_sign},
    {"key", "verify", "KEY", 1, 1, "Verify a signature.",
     "Chooses the mechanism as `quadhsm key sign` does. The exit status is 0 only if the "
     "signature\n"
     "is valid, and 1 if it is invalid. A name means its newest version, so write NAME:vN for a\n"
     "signature from before a rotation.",
     "quadhsm key verify signing --in release.tar --signature release.sig", use_verify_options,
     common_options, use_run_verify},
    {"key", "encrypt", "KEY", 1, 1, "Encrypt a file or a pipe.",
     "An AES key encrypts less than 64 GiB into a CMS AuthEnvelopedData with AES-GCM. An RSA key\n"
     "encrypts a short secret with OAEP, 190 bytes with 2048 bits. With a copy of the key,\n"
     "OpenSSL decrypts them, but only files of less than 2 GiB:\n\n"
     "  openssl cms -decrypt -binary -inform DER -secretkey HEX -in FILE\n"
     "  openssl pkeyutl -decrypt -inkey PRIVATE.pem -in FILE \\\n"
     "      -pkeyopt rsa_padding_mode:oaep -pkeyopt rsa_oaep_md:sha256\n\n" USE_FILES_TEXT,
     "quadhsm key encrypt data --in dump.sql --out dump.cms", use_encrypt_options, common_options,
     use_run_encrypt},
    {"key", "decrypt", "KEY", 1, 1, "Decrypt a file or a pipe.",
     "Reads the formats of `quadhsm key encrypt`. The command writes nothing until it has checked\n"
     "the whole message, so a long message for a pipe needs room in TMPDIR. Only its owner can\n"
     "read the file of --out. OpenSSL encrypts for an RSA key with\n\n"
     "  openssl pkeyutl -encrypt -pubin -inkey PUBLIC.pem -in FILE \\\n"
     "      -pkeyopt rsa_padding_mode:oaep -pkeyopt rsa_oaep_md:sha256\n\n" USE_FILES_TEXT,
     "quadhsm key decrypt data --in dump.cms --out dump.sql", use_decrypt_options, common_options,
     use_run_decrypt},
    {"key", "request", "KEY", 1, 1, "Make a certificate request or a self-signed certificate.",
     "Writes PEM. The subject is in UTF-8, and may also have the form \"O = Example, CN = www\".\n"
     "TLS clients compare a host name only with --san. `quadhsm key import FILE` stores the\n"
     "certificate beside the key.",
     "quadhsm key request site --subject /CN=www.example.com --san www.example.com",
     use_request_options, common_options, use_run_request},
    {"key", "destroy", "KEY", 1, 1, "Destroy a key, both halves of it.",
     "`quadhsm trash restore KEY` restores the key within the period of `quadhsm trash keep`.\n"
     "Otherwise only a backup can restore it. Asks first, unless --yes is given.\n\n"
     "The command refuses a name that means several keys. The key's certificate stays, and\n"
     "the command says how to remove it. The name of a key with versions means all of them,\n"
     "and NAME:vN one with its public half and its HMAC key. If that is the newest version,\n"
     "the highest one that is left becomes the newest again.",
     "quadhsm key destroy signing --partition payments", destroy_options, common_options,
     keydestroy_run},
    {"key", "rotate", "KEY", 1, 1, "Make the next version of a key.",
     "The new version has the type, the uses and the label of the last one, whose label becomes\n"
     "NAME:vN. Older versions only decrypt and verify. A key without a name first gets its label\n"
     "as its name. The first rotation after a restore or a recovery skips numbers.\n\n"
     "A key with a certificate is rotated in two steps. --prepare makes a pending version\n"
     "NAME:vN, for which `quadhsm key request` works, and changes nothing for applications.\n"
     "--promote then gives it the label, and also its certificate if that has the label NAME:vN.\n"
     "No other rotation is made meanwhile. `quadhsm key destroy NAME:vN` gives the version up.\n\n"
     "--purpose binds the new version and all later ones, but no older one. It can only narrow\n"
     "the purpose of the last version.",
     "quadhsm key rotate data --partition payments", rotate_options, common_options,
     keynames_run_rotate},
    {"key", "name", "KEY [NAME]", 1, 2, "Give a key a name, so that it can have versions.",
     "The key becomes version 1 and keeps its label, which is also the default of NAME. The\n"
     "gateway serves only keys with a name.",
     "quadhsm key name data --partition payments", NULL, common_options, keynames_run_name},
    {"key", "versions", "[NAME]", 0, 1, "List the versions of a name, or all names.", NULL,
     "quadhsm key versions data --partition payments", NULL, common_options, keynames_run_versions},
    {"key", "set", "KEY", 1, 1, "Change a name's settings, or a key's folder or uses.",
     "Each setting of a name can be changed back, because no version is destroyed.\n\n"
     "--folder is for a key, certificate or data object without a name, and cannot be undone.\n"
     "It changes all objects with this label or id, and needs an unlimited co. Afterwards only\n"
     "the rights on that folder match them.\n\n"
     "--derive and --no-derive change one key. A name means its newest version, which passes\n"
     "the use on to later ones.",
     "quadhsm key set data --rotate-every 90d --min-decrypt-version 3", keynames_set_options,
     common_options, keynames_run_set},
    {"key", "disable", "KEY", 1, 1, "Stop all uses of a key until it is enabled.",
     "A name or its label means all its versions, and NAME:vN or an id one. Copies of the key\n"
     "stop as well.",
     "quadhsm key disable data --partition payments", NULL, common_options, keystate_run_disable},
    {"key", "enable", "KEY", 1, 1, "Undo `quadhsm key disable`.",
     "A stored copy of a destroyed key keeps that key's restrictions. Enabling the copy lifts "
     "those\n"
     "that could be lifted from the key: disabled, not active yet, dates and minimum versions.",
     "quadhsm key enable data --partition payments", NULL, common_options, keystate_run_enable},
    {"key", "state", "KEY STATE", 2, 2, "Activate a key, or end its use for new data.",
     "STATE is active, deactivated or compromised. In the last two a key only decrypts and\n"
     "verifies, for ever. Asks first, unless --yes is given. A name means its newest version.",
     "quadhsm key state data:v1 compromised --partition payments", destroy_options, common_options,
     keystate_run_state},
    {"key", "restrict", "KEY", 1, 1, "Make a key unextractable, for ever.",
     "The key can then no longer be wrapped or read, and its other uses stay. A name or its label\n"
     "means all its versions and those that rotations make later, and NAME:vN or an id one.\n"
     "Asks first, unless --yes is given.\n\n"
     "Copies of the key are bound, also after it is destroyed. The command names other stored\n"
     "keys that are extractable and seem to have the same value. It changes neither destroyed\n"
     "versions nor backups, so repeat it after restoring a key.",
     "quadhsm key restrict signing --partition payments", destroy_options, common_options,
     keyrestrict_run},
    {"key", "tag", "KEY", 1, 1, "Set or remove tags of a key.",
     "`quadhsm key show KEY` shows the tags. A new version gets those of the last one.",
     "quadhsm key tag data --set owner=billing", keystate_tag_options, common_options,
     keystate_run_tag},
    {"key", "import", "FILE", 0, 1, "Import a key and its certificates from a file.",
     "FILE is PKCS#12, a JSON Web Key or a set of them, a private or TSIG key of BIND, a secret\n"
     "(with --secret), or one of these in PEM or DER: PKCS#8 (encrypted or not), a traditional\n"
     "RSA or EC key, a certificate, a public key. The command wraps the key on this machine with\n"
     "a transfer key that the cluster makes, and the cluster unwraps it. Objects that the\n"
     "partition already has are skipped. Use --wrapped instead of FILE for a key that was wrapped\n"
     "for a transport key or a `quadhsm key wrapping-key`. Asks for the passphrase first, then\n"
     "for the PIN of co. Compare the check value of a secret key with that of its source.\n\n"
     "FILE can also be PKCS#7, or in OpenSSH's format without a passphrase. The command\n"
     "imports all keys and certificates, and lists other contents. It refuses RSA keys\n"
     "with more than two primes. An imported key is sensitive. If the import fails, the\n"
     "command destroys the objects that it has made.\n\n"
     "The first key gets the label. Further keys get their names in the file, or the label\n"
     "with a number. A key is recognized by its id, and the command fails if another key\n"
     "has that id. A secret or wrapped key without --id is recognized by its label and its\n"
     "check value or public key. If another key has the label, the command warns.\n\n"
     "Without --format a secret key is raw bytes. If they look like hexadecimal digits or\n"
     "Base64, the command refuses a key of AES or triple DES, and warns for a generic\n"
     "secret. It also warns for other text.\n\n"
     "The file of --wrapped is raw bytes, Base64, hexadecimal digits, Azure's .byok, or the\n"
     "JSON of the CloudHSM CLI. The command detects the forms rsa-aes, rsa-oaep, aes-kwp\n"
     "(RFC 5649), aes-kw (RFC 3394), aes-kw-pkcs7, aes-gcm, aes-gcm-iv-first and\n"
     "aes-gcm-iv-last. The forms aes-cbc-pad and rsa-pkcs have no integrity check, and need\n"
     "--form, which also takes a mechanism's name. If the wrapping key needs approvals, the\n"
     "command makes only one attempt, so name the form unless `quadhsm key export` wrote it.",
     "quadhsm key import server.pem --partition payments --label server", keyimport_options,
     cli_co_options, keyimport_run},
    {"key", "export", "KEY", 1, 1, "Export a key, wrapped by another key.",
     "`quadhsm key public KEY` writes the public key of a pair. With --wrapped, writes the key\n"
     "itself, if its CKA_EXTRACTABLE and the partition's rules allow it. An RSA wrapping key\n"
     "uses CKM_RSA_AES_KEY_WRAP, and an AES key uses CKM_AES_KEY_WRAP_KWP (RFC 5649).\n\n"
     "A fixed key leaves only under a key of `quadhsm key trust`. Give that key's file or label.",
     "quadhsm key export server --partition payments --wrapped --wrapping-key backup.pub \\\n"
     "      --out server.wrapped",
     keyexport_options, cli_co_options, keyexport_run},
    {"key", "trust", "FILE", 1, 1, "Let fixed keys be exported under a public key.",
     "Stores the RSA public key of FILE with CKA_TRUSTED. Asks for the PIN of po. The holder of\n"
     "the private half can read each export, and so can the users of a partition that has this\n"
     "half. Ask the holder for the key's SHA-256 first, and compare it with\n\n"
     "  openssl pkey -pubin -in FILE -outform DER | sha256sum",
     "quadhsm key trust escrow.pub --partition payments --label escrow", trust_options,
     cli_po_options, keytrust_run_trust},
    {"key", "trusted", "", 0, 0, "List the public keys under which fixed keys can be exported.",
     "Asks for the PIN of po.", "quadhsm key trusted --partition payments", NULL, cli_po_options,
     keytrust_run_list},
    {"key", "distrust", "FILE|KEY", 1, 1, "Undo `quadhsm key trust`.",
     "Clears CKA_TRUSTED of each stored object with this public key, and destroys those that\n"
     "cannot be modified. Asks for the PIN of po. It changes neither destroyed keys nor backups,\n"
     "so look at `quadhsm key trusted` after a restore.",
     "quadhsm key distrust escrow --partition payments", NULL, cli_po_options,
     keytrust_run_distrust},
    {"key", "wrapping-key", "", 0, 0, "Make or find a key pair for importing wrapped keys.",
     "The private half stays in the cluster and can only unwrap.\n\n"
     "Without --bits a new pair has the first size of 3072, 4096, 6144 and 8192 bits that\n"
     "the partition's rules allow.",
     "quadhsm key wrapping-key --partition payments --out wrap.pem", keywrapped_options,
     cli_co_options, keywrapped_run},
    {.run = NULL},
};
