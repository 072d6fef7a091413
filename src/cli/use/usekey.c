/* Finds and uses the key of a command. See usekey.h. */
#include "cli/use/usekey.h"

#include <inttypes.h>
#include <string.h>

#include "base/os/stream.h"
#include "base/text.h"
#include "cli/keyfile/keyfile.h"
#include "cli/object/template.h"
#include "crypto/mech/mech.h"

#define SEVERAL_SHOWN_MAX 8u /* keys that an error lists */
#define DETAIL_ROOM 2048u

int usekey_login(struct cli *cli, struct quadhsm_token **ret_token)
{
    const char *name = options_text(&cli->options, "role");
    enum quadhsm_role role = QUADHSM_CO;

    if (name != NULL && strcmp(name, "cu") == 0) {
        role = QUADHSM_CU;
    } else if (name != NULL && strcmp(name, "co") != 0) {
        return output_misuse(&cli->output, "--role is co (makes and uses keys) or cu (uses them)");
    }
    return cli_open_logged_in(cli, role, ret_token);
}

static const char *verb_of(const struct usekey *key)
{
    return key->use == CKF_SIGN      ? "signing with"
           : key->use == CKF_VERIFY  ? "verifying with"
           : key->use == CKF_ENCRYPT ? "encrypting with"
           : key->use == CKF_DECRYPT ? "decrypting with"
                                     : "reading";
}

int usekey_fail(const struct usekey *key, int err, const char *detail)
{
    return detail != NULL ? cli_refuse(key->cli, (enum qh_err)err, detail, "%s key %s",
                                       verb_of(key), key->name)
                          : cli_fail(key->cli, err, "%s key %s", verb_of(key), key->name);
}

int usekey_fail_size(const struct usekey *key, const struct data_in *in)
{
    uint64_t size_max = key->scheme.size_max;
    bool whole_mib = size_max > 0 && size_max % (1u << 20) == 0;
    char detail[DETAIL_ROOM];

    (void)snprintf(
        detail, sizeof(detail),
        "%s takes at most %" PRIu64 " %s with this key, and %.200s has more; %s", key->algorithm,
        whole_mib ? size_max >> 20 : size_max, whole_mib ? "MiB" : "bytes", in->name,
        key->use == CKF_ENCRYPT ? "encrypt it with an AES key"
                                : "sign a file with its hash, such as the output of sha512sum");
    return usekey_fail(key, QH_ELIMIT, detail);
}

json_t *usekey_json(const struct usekey *key)
{
    json_t *result =
        json_pack("{s:o, s:s}", "label", cli_json_text(key->info.label), "id", key->info.id);

    if (key->use != 0) {
        (void)json_object_set_new(result, "mechanism", json_string(mech_name(key->scheme.type)));
        (void)json_object_set_new(
            result, "hash",
            cli_json_maybe_text(key->scheme.hash != NULL ? key->scheme.hash->name : NULL));
    }
    return result;
}

/* ---- finding ---- */

static bool is_hidden(const struct quadhsm_object *object)
{
    return attrlist_class_is(object, CKO_PRIVATE_KEY) || attrlist_class_is(object, CKO_SECRET_KEY);
}

static bool is_key(const struct quadhsm_object *object)
{
    return is_hidden(object) || attrlist_class_is(object, CKO_PUBLIC_KEY);
}

/* A private key that was made without its CKA_PUBLIC_KEY_INFO has only its id to compare. */
static bool is_pair(const struct quadhsm_object *private, const struct quadhsm_object *public)
{
    uint64_t type =
        attribute_bytes(private, CKA_PUBLIC_KEY_INFO).size > 0 ? CKA_PUBLIC_KEY_INFO : CKA_ID;

    return attrlist_class_is(private, CKO_PRIVATE_KEY) &&
           bytes_compare(attribute_bytes(private, type), attribute_bytes(public, type)) == 0;
}

/* Return the name to list for @object, or NULL if its private half stands for it. This is the id
 * that `key list` shows, unless that also names another of the keys. */
static const char *name_among(const struct keyfind *found, const struct quadhsm_object *object,
                              const struct keyinfo *info)
{
    struct bytes id = attribute_bytes(object, CKA_ID);
    bool has_half = false;

    if (id.size == 0 || id.size > KEYPLAN_ID_SIZE_MAX) {
        return info->handle;
    }
    for (size_t i = 0; i < found->count; i++) {
        const struct quadhsm_object *other = found->objects[i];

        if (other == object || !is_key(other) ||
            bytes_compare(attribute_bytes(other, CKA_ID), id) != 0) {
            continue;
        }
        if (has_half || !keyfind_same_folder(object, other) ||
            is_hidden(object) == is_hidden(other) ||
            !(is_pair(object, other) || is_pair(other, object))) {
            return info->handle;
        }
        has_half = true;
    }
    return has_half && !is_hidden(object) ? NULL : info->id;
}

static int fail_several(const struct usekey *key)
{
    char detail[DETAIL_ROOM];
    struct keyinfo info;

    (void)snprintf(
        detail, sizeof(detail),
        "this %s matches several keys; name one of these instead:", keyref_noun(&key->found.set));
    for (size_t i = 0, shown = 0; i < key->found.count && shown <= SEVERAL_SHOWN_MAX; i++) {
        const struct quadhsm_object *object = key->found.objects[i];
        const char *name;

        keyinfo_of(object, &info);
        name = is_key(object) ? name_among(&key->found, object, &info) : NULL;
        if (name != NULL && shown++ == SEVERAL_SHOWN_MAX) {
            (void)text_append(detail, sizeof(detail), "\nand more, which `quadhsm key list` shows");
        } else if (name != NULL) {
            (void)text_append(detail, sizeof(detail), "\n%s%s%s  %s %s", info.folder,
                              info.folder[0] != '\0' ? "/" : "", name, info.type, info.size);
        }
    }
    return usekey_fail(key, QH_EINVAL, detail);
}

int usekey_fail_ambiguous(const struct usekey *key, enum qh_err err, const char *doing)
{
    char detail[KEYREF_DETAIL_ROOM];

    return output_fail(&key->cli->output, err, keyref_explain(&key->found.set, detail), "%s %s",
                       doing, key->name);
}

/* Certificates and data objects with the same name do not count. */
int usekey_pick(struct usekey *key)
{
    bool several = key->found.more;

    for (size_t i = 0; i < key->found.count; i++) {
        const struct quadhsm_object *object = key->found.objects[i];

        if (is_hidden(object)) {
            several = several || key->hidden != NULL;
            key->hidden = object;
        } else if (attrlist_class_is(object, CKO_PUBLIC_KEY)) {
            several = several || key->public != NULL;
            key->public = object;
        }
    }
    if (several ||
        (key->hidden != NULL && key->public != NULL &&
         !(keyfind_same_folder(key->hidden, key->public) && is_pair(key->hidden, key->public)))) {
        return key->found.more ? keyfind_fail_none(key->cli, &key->found, key->name)
                               : fail_several(key);
    }
    key->first = key->hidden != NULL ? key->hidden : key->public;
    if (key->first == NULL) {
        return keyfind_fail_none(key->cli, &key->found, key->name);
    }
    keyinfo_of(key->first, &key->info);
    return EXIT_DONE;
}

static int open_parts(struct cli *cli, enum keyfind_aim aim, struct usekey *ret_key)
{
    int status;

    *ret_key = (struct usekey){.cli = cli, .name = options_argument(&cli->options, 0)};
    status = usekey_login(cli, &ret_key->token);
    return status == EXIT_DONE
               ? keyfind_open_parts(cli, ret_key->token, ret_key->name, aim, &ret_key->found)
               : status;
}

int usekey_open_parts(struct cli *cli, struct usekey *ret_key)
{
    return open_parts(cli, KEYFIND_CHANGE, ret_key);
}

int usekey_open_strictly(struct cli *cli, struct usekey *ret_key)
{
    return open_parts(cli, KEYFIND_DESTROY, ret_key);
}

int usekey_public_info(const struct usekey *key, struct bytes *ret_der)
{
    const struct quadhsm_object *object = key->public != NULL ? key->public : key->hidden;

    if (attrlist_class_is(object, CKO_SECRET_KEY)) {
        return usekey_fail(key, QH_EKEYTYPE, "a secret key has no public half; name a key pair");
    }
    *ret_der = attribute_bytes(object, CKA_PUBLIC_KEY_INFO);
    return ret_der->size > 0 ? EXIT_DONE
                             : usekey_fail(key, QH_ENOTFOUND,
                                           "it was made without its CKA_PUBLIC_KEY_INFO; import "
                                           "its public key with `quadhsm key import FILE`");
}

/* Applications can store a private key without its public half, and an object's id names only one
 * half. A session object then takes the place of the public half. */
static int make_public(struct usekey *key)
{
    SECRET_SCOPED struct secret *content = NULL;
    char detail[KEYFILE_DETAIL_ROOM] = "";
    SCOPED(keyfile_close) struct keyfile file = {.key_count = 0};
    struct attrlist template = {.count = 0};
    struct bytes der = {0};
    int status = usekey_public_info(key, &der);
    enum qh_err err;

    if (status != EXIT_DONE) {
        return status;
    }
    err = secret_from(der.base, der.size, &content);
    if (err == QH_OK) {
        err = keyfile_parse(content, NULL, NULL, &file, detail);
    }
    if (err != QH_OK) {
        return usekey_fail(key, (int)err, detail);
    }
    attrlist_add_number(&template, CKA_CLASS, CKO_PUBLIC_KEY);
    attrlist_add_number(&template, CKA_KEY_TYPE, file.keys[0].key_type);
    attrlist_add_flag(&template, CKA_TOKEN, false);
    attrlist_add_flag(&template, key->use == CKF_VERIFY ? CKA_VERIFY : CKA_ENCRYPT, true);
    keyplan_add_public(&template, file.keys[0].key_type, &file.keys[0].public);
    err = (enum qh_err)quadhsm_create(key->token, template.list, template.count, &key->made);
    key->object = key->made;
    return err == QH_OK ? EXIT_DONE : usekey_fail(key, (int)err, NULL);
}

static int choose_half(struct usekey *key, struct scheme_wish *wish)
{
    bool hidden = key->use == CKF_SIGN || key->use == CKF_DECRYPT || key->public == NULL;

    if (hidden && key->hidden == NULL) {
        return usekey_fail(key, QH_ENOTFOUND,
                           "this name matches only a public key; name a private key");
    }
    key->object = hidden ? key->hidden : key->public;
    wish->other_half = hidden ? key->public : key->hidden;
    if ((key->use == CKF_VERIFY || key->use == CKF_ENCRYPT) &&
        attrlist_class_is(key->object, CKO_PRIVATE_KEY)) {
        wish->other_half = key->hidden;
        return make_public(key);
    }
    return EXIT_DONE;
}

static int read_rules(struct usekey *key, struct allowed *ret_rules)
{
    const char *name = options_text(&key->cli->options, "partition");
    MEMORY_SCOPED struct token_partition *list = NULL;
    size_t count = 0;
    int err = token_partitions(key->cli->handle, &list, &count);

    if (err != QUADHSM_OK) {
        return cli_fail(key->cli, err, "reading the rules of partition %s", name);
    }
    for (size_t i = 0; i < count; i++) {
        if (strcmp(list[i].public.name, name) == 0) {
            *ret_rules = list[i].allowed;
        }
    }
    return EXIT_DONE;
}

const char *usekey_folder_prefix(const struct usekey *key, char ret_text[KEYINFO_TEXT_ROOM + 1])
{
    const struct quadhsm_object *object = key->found.head != NULL ? key->found.head : key->first;
    struct keyinfo info = {.folder = ""};

    if (object != NULL) {
        keyinfo_of(object, &info);
    }
    (void)snprintf(ret_text, KEYINFO_TEXT_ROOM + 1, "%s/", info.folder);
    if (info.folder[0] == '\0' || strncmp(key->name, ret_text, strlen(ret_text)) == 0 ||
        strspn(key->name, "0123456789abcdefABCDEF") == 2 * (size_t)QUADHSM_OBJECT_ID_SIZE) {
        ret_text[0] = '\0';
    }
    return ret_text;
}

bool usekey_has_version_suffix(const struct usekey *key)
{
    struct keyref given;

    keyref_read(key->name, &given);
    return given.version != 0;
}

/* A message that AES has encrypted names its version (content_key.h). */
static bool may_use_other_version(const struct usekey *key)
{
    return key->use == CKF_DECRYPT && attrlist_class_is(key->object, CKO_SECRET_KEY) &&
           attribute_bytes(key->object, CKA_QUADHSM_NAME).size > 0 &&
           !usekey_has_version_suffix(key);
}

static int choose(struct usekey *key)
{
    const struct scheme_hash *hash = key->given_hash;
    struct allowed rules = {.mechanism_count = 0};
    struct scheme_wish wish = {.use = key->use, .rules = &rules, .hash = hash};
    char detail[SCHEME_TEXT_ROOM];
    int status = choose_half(key, &wish);
    enum qh_err err;

    if (status == EXIT_DONE) {
        status = read_rules(key, &rules);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    wish.key = key->object;
    wish.any_version = may_use_other_version(key);
    wish.pss = (key->use & (CKF_SIGN | CKF_VERIFY)) != 0 && options_flag(&key->cli->options, "pss");
    err = scheme_choose(&wish, &key->scheme, detail);
    if (freshness_defer(&key->cli->freshness, err)) {
        return EXIT_FAILED;
    }
    if (err != QH_OK) {
        return err == QH_EINVAL ? output_misuse(&key->cli->output, "%s", detail)
                                : usekey_fail(key, (int)err, detail);
    }
    hash = key->scheme.hash;
    (void)snprintf(key->algorithm, sizeof(key->algorithm), "%s%s%s", key->scheme.algorithm,
                   hash != NULL ? " with " : "", hash != NULL ? hash->name : "");
    return EXIT_DONE;
}

/* A file that AES has encrypted names its version, so any version will do to begin with. */
static int replace_missing_newest(struct usekey *key)
{
    struct keyfind *found = &key->found;
    int status;

    if (key->use != CKF_DECRYPT || found->count != 1 || found->objects[0] != found->head) {
        return EXIT_DONE;
    }
    status = keyfind_add_versions(key->cli, key->token,
                                  attribute_bytes(found->head, CKA_QUADHSM_NAME), key->name, found);
    for (size_t i = 0; status == EXIT_DONE && i < found->set.count; i++) {
        const struct keyref_object *part = &found->set.list[i];

        if (part->mark == KEYREF_PART && part->part == KEY_NAME_KEY &&
            part->object_class == CKO_SECRET_KEY) {
            found->objects[0] = part->source;
        }
    }
    return status;
}

/* A node would confirm that it refuses this key, but not that the name still means this key. */
static bool is_out_of_service(const struct usekey *key)
{
    bool protects = key->use == CKF_SIGN || key->use == CKF_ENCRYPT;

    return quadhsm_object_flag(key->first, CKA_QUADHSM_DISABLED) ||
           (protects &&
            attribute_number(key->first, CKA_QUADHSM_STATE, QUADHSM_ACTIVE) != QUADHSM_ACTIVE);
}

/* Find the key and its scheme, in place of those of an earlier call. */
static int look_up(struct cli *cli, void *data)
{
    struct usekey *key = data;
    int status;

    quadhsm_object_free(key->made);
    keyfind_close(&key->found);
    key->hidden = key->public = key->first = key->object = key->made = NULL;
    status = keyfind_open(cli, key->token, key->name, &key->found);
    if (status == EXIT_DONE) {
        status = replace_missing_newest(key);
    }
    if (status == EXIT_DONE) {
        status = usekey_pick(key);
    }
    if (status != EXIT_DONE || key->use == 0) {
        return status;
    }
    return is_out_of_service(key) && freshness_defer(&cli->freshness, QH_EKEYUSE) ? EXIT_FAILED
                                                                                  : choose(key);
}

int usekey_open(struct cli *cli, CK_FLAGS use, struct usekey *key)
{
    const char *hash_name = options_maybe_text(&cli->options, "hash");
    const struct scheme_hash *hash = hash_name != NULL ? scheme_hash_named(hash_name) : NULL;
    int status;

    *key = (struct usekey){
        .cli = cli, .name = options_argument(&cli->options, 0), .use = use, .given_hash = hash};
    if (hash_name != NULL && hash == NULL) {
        return output_misuse(&cli->output,
                             "the hash \"%s\" is not known; write one of " SCHEME_HASH_NAMES,
                             hash_name);
    }
    status = usekey_login(cli, &key->token);
    return status == EXIT_DONE ? cli_guess(cli, look_up, key) : status;
}

/* The input has been consumed, so another key must take it in the same form. */
static bool takes_same_input(const struct scheme *one, const struct scheme *other)
{
    return one->type == other->type && one->hash == other->hash &&
           one->prehashed == other->prehashed && one->size_max == other->size_max;
}

int usekey_confirm(struct usekey *key, bool *ret_changed)
{
    const struct scheme scheme = key->scheme;
    uint8_t id[QUADHSM_OBJECT_ID_SIZE];
    char what[OPTIONS_ERROR_ROOM];
    int status;

    memcpy(id, key->first->id, sizeof id);
    (void)freshness_catch_up(&key->cli->freshness);
    status = freshness_is_confirmed(&key->cli->freshness) ? look_up(key->cli, key) : EXIT_DONE;
    if (status != EXIT_DONE) {
        return status;
    }
    if (freshness_has_doubts(&key->cli->freshness) || !takes_same_input(&scheme, &key->scheme)) {
        (void)snprintf(what, sizeof what, "%s key %s", verb_of(key), key->name);
        return freshness_fail(&key->cli->freshness, &key->cli->output,
                              "the input does not fit the key", what);
    }
    *ret_changed = memcmp(id, key->first->id, sizeof id) != 0;
    return EXIT_DONE;
}

void usekey_close(struct usekey *key)
{
    quadhsm_object_free(key->made);
    keyfind_close(&key->found);
    quadhsm_token_close(key->token);
    *key = (struct usekey){.cli = NULL};
}

int usekey_filter(struct cli *cli, CK_FLAGS use, unsigned flags,
                  int (*act)(struct usekey *key, struct data_in *in, struct data_out *out))
{
    SCOPED(data_out_close) struct data_out out = {.file = {.fd = -1}, .fd = -1};
    SCOPED(usekey_close) struct usekey key = {.cli = NULL};
    SCOPED(data_in_close) struct data_in in = {.fd = -1};
    int status = data_in_open(cli, "in", &in);

    if (status == EXIT_DONE) {
        status = data_out_open(cli, flags, &out);
    }
    if (status == EXIT_DONE) {
        status = usekey_open(cli, use, &key);
    }
    return status == EXIT_DONE ? act(&key, &in, &out) : status;
}

/* ---- using ---- */

/* A key with CKA_ALWAYS_AUTHENTICATE needs the PIN once more, right before its use. */
static int authenticate(struct usekey *key)
{
    struct cli *cli = key->cli;
    const char *pin_file = options_text(&cli->options, "pin-file");
    SECRET_SCOPED struct secret *pin = NULL;
    int status, err;

    if (!quadhsm_object_flag(key->object, CKA_ALWAYS_AUTHENTICATE)) {
        return EXIT_DONE;
    }
    if (cli_given(cli, "user-key") || (pin_file != NULL && stream_is_named(pin_file))) {
        return output_misuse(
            &cli->output,
            "key %s has CKA_ALWAYS_AUTHENTICATE and needs the PIN or "
            "password a second time; type it, or give a regular file with --pin-file",
            key->name);
    }
    status = cli_given(cli, "user")
                 ? cli_password(cli, "pin-file", "password for this use of the key", false,
                                PIN_SIZE_MIN, &pin)
                 : cli_role_password(cli, (int)quadhsm_token_role(key->token), "pin-file",
                                     "PIN for this use of the key", &pin);
    if (status != EXIT_DONE) {
        return status;
    }
    err = quadhsm_login_context(key->token, secret_view(pin), secret_size(pin));
    return err == QUADHSM_OK ? EXIT_DONE : usekey_fail(key, err, NULL);
}

static int hash_input(struct usekey *key, struct data_in *in, struct buffer *ret_data)
{
    uint8_t chunk[DATA_CHUNK_SIZE];
    uint8_t hash[MECH_DIGEST_SIZE_MAX];
    struct mech_digest *digest = NULL;
    enum qh_err err = mech_digest_new(key->scheme.hash->type, &digest);
    int status = EXIT_DONE;
    size_t size = 0;

    while (err == QH_OK && status == EXIT_DONE && !in->ended) {
        status = data_in_read(in, chunk, sizeof(chunk), &size);
        err = status == EXIT_DONE ? mech_digest_update(digest, (struct bytes){chunk, size}) : QH_OK;
    }
    if (err == QH_OK && status == EXIT_DONE) {
        err = mech_digest_final(digest, hash, &size);
    }
    if (err == QH_OK && status == EXIT_DONE) {
        err = scheme_encode_hash(&key->scheme, (struct bytes){hash, size}, ret_data);
    }
    mech_digest_free(digest);
    return err == QH_OK ? status : usekey_fail(key, (int)err, "");
}

/* Prepare the data for the node, which is @in or its hash. *ret_source may borrow *ret_hash. */
static int prepare(struct usekey *key, struct data_in *in, struct buffer *ret_hash,
                   struct use_source *ret_source)
{
    int status;

    if (key->scheme.prehashed) {
        status = hash_input(key, in, ret_hash);
        *ret_source = (struct use_source){.base = ret_hash->base, .size = ret_hash->size};
        return status;
    }
    status = data_in_keep(in, key->scheme.size_max, ret_source);
    return status == EXIT_DONE && ret_source->size > key->scheme.size_max
               ? usekey_fail_size(key, in)
               : status;
}

int usekey_sign(struct usekey *key, struct data_in *in, struct buffer *ret_signature)
{
    uint8_t signature[SCHEME_SIGNATURE_SIZE_MAX];
    struct use_source source = {.size = 0};
    SCOPED(buffer_free) struct buffer hash = {0};
    size_t size = 0;
    int status = prepare(key, in, &hash, &source), err;

    if (status == EXIT_DONE) {
        status = authenticate(key);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    err = use_source_sign(key->token, key->object, &key->scheme.mechanism, &source, signature,
                          sizeof(signature), &size);
    if (err != QUADHSM_OK) {
        return in->status != EXIT_DONE ? in->status : usekey_fail(key, err, NULL);
    }
    err = (int)scheme_to_openssl(&key->scheme, (struct bytes){signature, size}, ret_signature);
    return err == QH_OK ? EXIT_DONE : usekey_fail(key, err, "");
}

/* OpenSSL 3.0 gives PSS the longest salt by default (RFC 8017, 9.1.1), and later versions a salt as
 * long as the hash. A partition with the rule "fips" refuses the longer salt. */
static int verify(struct usekey *key, const struct use_source *source, struct buffer signature)
{
    struct quadhsm_mechanism mechanism = key->scheme.mechanism;
    size_t encoded_size = (key->scheme.bits + 6) / 8;
    int err = use_source_verify(key->token, key->object, &mechanism, source, signature.base,
                                signature.size);

    if (err == QUADHSM_ESIGNATURE && key->scheme.pss && encoded_size > mechanism.salt_size + 2) {
        mechanism.salt_size = (uint32_t)encoded_size - mechanism.salt_size - 2;
        err = use_source_verify(key->token, key->object, &mechanism, source, signature.base,
                                signature.size);
        return err == QUADHSM_EMECHANISM ? QUADHSM_ESIGNATURE : err;
    }
    return err == QUADHSM_ESIGNATURESIZE ? QUADHSM_ESIGNATURE : err;
}

static int verify_encoded(struct usekey *key, const struct use_source *source,
                          struct bytes signature)
{
    SCOPED(buffer_free) struct buffer raw = {0};
    enum qh_err err = scheme_from_openssl(&key->scheme, signature, &raw);

    return err == QH_OK ? verify(key, source, raw) : (int)err;
}

static int fail_signature(const struct usekey *key)
{
    char detail[DETAIL_ROOM];
    uint64_t version = attribute_number(key->object, CKA_QUADHSM_VERSION, 0);

    (void)snprintf(detail, sizeof(detail), "it is not this key's signature of this data (%s)%s%s",
                   key->algorithm,
                   key->scheme.hash == NULL ? ""
                   : key->scheme.key_type == CKK_RSA
                       ? "; if it was made in another way, give --hash or --pss"
                       : "; if it was made with another hash, give --hash",
                   version > 1 ? "; if an older version made it, name that as NAME:vN" : "");
    return usekey_fail(key, QH_ESIGNATURE, detail);
}

int usekey_verify(struct usekey *key, struct data_in *in, struct bytes signature)
{
    struct use_source source = {.size = 0};
    SCOPED(buffer_free) struct buffer hash = {0};
    int status = prepare(key, in, &hash, &source);
    bool changed = false;
    int err;

    if (status != EXIT_DONE) {
        return status;
    }
    err = verify_encoded(key, &source, signature);
    if (err == QUADHSM_ESIGNATURE && in->status == EXIT_DONE) {
        status = usekey_confirm(key, &changed);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    if (changed) {
        err = verify_encoded(key, &source, signature);
    }
    if (in->status != EXIT_DONE || err == QUADHSM_OK) {
        return in->status;
    }
    return err == QUADHSM_ESIGNATURE ? fail_signature(key) : usekey_fail(key, err, NULL);
}

/* Returns an exit status. *ret_err is the node's answer, which has not been reported. */
static int crypt_once(struct usekey *key, struct bytes data, struct secret *result,
                      size_t *ret_size, int *ret_err)
{
    int status = authenticate(key);

    if (status == EXIT_DONE) {
        *ret_err = (key->use == CKF_ENCRYPT ? quadhsm_encrypt : quadhsm_decrypt)(
            key->token, key->object, &key->scheme.mechanism, data.base, data.size,
            secret_bytes(result), secret_size(result), ret_size);
    }
    return status;
}

int usekey_crypt(struct usekey *key, struct bytes data, const char *invalid, struct secret *result,
                 size_t *ret_size)
{
    bool changed = false;
    int err = QUADHSM_OK;
    int status = crypt_once(key, data, result, ret_size, &err);

    if (err == QUADHSM_ECIPHERTEXT || err == QUADHSM_ECIPHERTEXTSIZE) {
        status = usekey_confirm(key, &changed);
    }
    if (changed) {
        status = crypt_once(key, data, result, ret_size, &err);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    if (err == QUADHSM_ECIPHERTEXT || err == QUADHSM_ECIPHERTEXTSIZE) {
        return usekey_fail(key, QH_ECIPHERTEXT, invalid);
    }
    return err == QUADHSM_OK ? EXIT_DONE : usekey_fail(key, err, NULL);
}
