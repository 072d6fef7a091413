/* Tries the ways to unwrap a key, and says what to do if none works. See unwrap.h. */
#include "cli/key/unwrap.h"

#include "base/explain.h"
#include "base/text.h"
#include "cli/core/pace.h"
#include "crypto/key/des.h"
#include "crypto/key/material.h"
#include "crypto/mech/mech.h"

#define ADVICE_ROOM 1024u

static bool needs_approvals(const struct unwrap *unwrap)
{
    return quadhsm_object_flag(unwrap->wrapping, CKA_QUADHSM_APPROVAL);
}

/* Returns 0 unless the wrapping key is an RSA key. */
static size_t modulus_size(const struct unwrap *unwrap)
{
    struct bytes modulus = attribute_bytes(unwrap->wrapping, CKA_MODULUS);

    return modulus.size > 0 ? (material_bits(modulus) + 7) / 8 : 0;
}

/* ---- errors ---- */

static int fail(const struct unwrap *unwrap, int err, const char *detail)
{
    return output_fail(&unwrap->importer->cli->output, (enum qh_err)err, detail, "importing %s",
                       unwrap->importer->label);
}

static int fail_wrapping_key(const struct unwrap *unwrap, int err)
{
    return fail(unwrap, err,
                "this key may not unwrap: `quadhsm key wrapping-key --out FILE` makes an RSA key "
                "that may unwrap, and `quadhsm key import --transport` an AES key");
}

static void advise_on_form(const struct unwrap *unwrap, struct text *advice)
{
    const struct wrap_clues *clues = unwrap->clues;
    bool is_private = clues->type->object_class == CKO_PRIVATE_KEY;

    if (modulus_size(unwrap) == 0) {
        text_add(advice, "\ngive --iv, --aad and --tag-bits if the sender has chosen them; CBC "
                         "needs --form aes-cbc-pad and --iv");
    } else if (clues->ciphertext.size == modulus_size(unwrap)) {
        text_add(advice, "\n%s",
                 is_private ? "plain RSA carries only secret keys: have it wrapped as rsa-aes"
                            : "PKCS#1 v1.5 needs --form rsa-pkcs");
    }
    if (modulus_size(unwrap) > 0 && (clues->hash != 0 || needs_approvals(unwrap))) {
        text_add(advice, "\ncheck --oaep-hash, --mgf-hash and --aes-bits");
    }
    if (is_private) {
        text_add(advice, "\na private key has to be PKCS#8 in DER inside: `openssl pkcs8 -topk8 "
                         "-nocrypt -outform DER`; an RSA key must have exactly two primes");
    }
    text_add(advice, "\nCloudHSM's key_mgmt_util has to wrap with -noheader");
}

static int fail_no_form(const struct unwrap *unwrap)
{
    char room[ADVICE_ROOM];
    struct text advice = text_begin(room, sizeof(room), "");

    text_add(&advice,
             "it cannot be unwrapped: no form under this %s key fits its %zu bytes and the "
             "options; check that the file is whole, and check --wrapping-key, --type and --form",
             modulus_size(unwrap) > 0 ? "RSA" : "AES", unwrap->clues->ciphertext.size);
    advise_on_form(unwrap, &advice);
    return fail(unwrap, QUADHSM_EWRAPPEDSIZE, room);
}

static int fail_all_ways(const struct unwrap *unwrap, int err)
{
    char room[ADVICE_ROOM];
    struct text advice = text_begin(room, sizeof(room), "");

    text_add(&advice, "it cannot be unwrapped: check that it was wrapped for this key, and that it "
                      "has the type that --type says");
    if (needs_approvals(unwrap)) {
        text_add(&advice,
                 "\neach attempt spends an approved use, so there was only one, as %s; name the "
                 "form with --form",
                 unwrap->ways.list[0].form->name);
    } else if (unwrap->refused != NULL) {
        text_add(&advice,
                 "\nit may be %s, but a rule, the wrapping key or an older node refuses %s",
                 unwrap->refused->name, mech_name((CK_MECHANISM_TYPE)unwrap->refused->mechanism));
    } else if (cli_given(unwrap->importer->cli, "form")) {
        text_add(&advice, "\nleave --form out to have the form detected");
    }
    advise_on_form(unwrap, &advice);
    return fail(unwrap, err, room);
}

/* The node gives a reason for EKEYUSE only if a state or a version is the cause. */
static int fail_attempt(const struct unwrap *unwrap, int err)
{
    if (err == QUADHSM_EWRAPPED || err == QUADHSM_EWRAPPEDSIZE) {
        return fail_all_ways(unwrap, err);
    }
    if (err == QUADHSM_EKEYUSE && quadhsm_error_detail()[0] == '\0') {
        return fail_wrapping_key(unwrap, err);
    }
    if (err == QUADHSM_EATTRVALUE && unwrap->clues->check_value.size > 0) {
        return fail(unwrap, err,
                    "the key has another check value; check --check-value, the file and any --iv. "
                    "If the key is padded with zeroes, give its bits, as in --type generic:160");
    }
    if (err == QUADHSM_ETEMPLATE && unwrap->clues->key_size > 0 &&
        quadhsm_error_detail()[0] == '\0') {
        return fail(unwrap, err,
                    "the key has another size than --type says, or the wrapping key's "
                    "CKA_UNWRAP_TEMPLATE forbids it; check the bits in --type");
    }
    if (err == QUADHSM_EMECHANISM && quadhsm_error_detail()[0] == '\0' &&
        unwrap->ways.list[0].mechanism.type == CKM_AES_KEY_WRAP_PKCS7) {
        return fail(unwrap, err,
                    "upgrade older nodes, and allow CKM_AES_KEY_WRAP_PKCS7 for the wrapping key");
    }
    if (err == QUADHSM_EMECHANISM) {
        return cli_fail(unwrap->importer->cli, err, "importing %s with %s", unwrap->importer->label,
                        mech_name((CK_MECHANISM_TYPE)unwrap->ways.list[0].mechanism.type));
    }
    return fail(unwrap, err, quadhsm_error_detail());
}

/* @shorter is the key without what looks like PKCS#7 padding, or NULL. */
static int fail_open_size(const struct unwrap *unwrap, const struct quadhsm_object *shorter)
{
    const struct wrap_way *way = &unwrap->ways.list[unwrap->next];
    const char *type = unwrap->clues->type->name;
    char room[ADVICE_ROOM];
    struct text advice = text_begin(room, sizeof(room), "");

    text_add(&advice,
             "the key's size is ambiguous, because RFC 3394 does not record padding; give "
             "--type %s:%zu if it was not padded, or else ",
             type, 8 * (way->ciphertext.size - way->form->check_size));
    if (shorter != NULL) {
        uint64_t size = unwrap->clues->type->key_type == CKK_DES3
                            ? DES_TWO_KEY_SIZE
                            : attribute_number(shorter, CKA_VALUE_LEN, 0);

        text_add(&advice, "--type %s:%u, which is likely because it ends like PKCS#7 padding", type,
                 8 * (unsigned)size);
    } else {
        text_add(&advice, "the bits that it has at its source, or have it wrapped as aes-kwp");
    }
    return fail(unwrap, QUADHSM_EWRAPPEDSIZE, room);
}

/* ---- attempts ---- */

/* The node compares the key with the check value, and with @key_size unless that is 0. It cuts off
 * the zeroes with which CKM_AES_KEY_WRAP pads a key of that size. Returns a code of quadhsm.h. */
static int ask_node(const struct unwrap *unwrap, const struct wrap_way *way,
                    const struct attrlist *template, size_t key_size,
                    struct quadhsm_object **ret_object)
{
    struct attrlist all = {.count = 0};
    struct pace pace = {0};
    int err;

    attrlist_add_all(&all, template);
    if (key_size > 0) {
        attrlist_add_number(&all, CKA_VALUE_LEN, key_size);
    }
    if (unwrap->clues->check_value.size > 0) {
        attrlist_add_bytes(&all, CKA_CHECK_VALUE, unwrap->clues->check_value);
    }
    do {
        err = quadhsm_unwrap(unwrap->importer->token, unwrap->wrapping, &way->mechanism,
                             way->ciphertext.base, way->ciphertext.size, all.list, all.count,
                             ret_object);
    } while (pace_waits(&pace, err));
    return err;
}

/* SoftHSM 2.6 pads with zeroes before KWP, and the node cuts nothing off under KWP. For whole
 * blocks, however, KWP is CKM_AES_KEY_WRAP with their size in its IV (RFC 5649, sections 3
 * and 4.1). */
static int attempt(const struct unwrap *unwrap, const struct wrap_way *way,
                   const struct attrlist *template, size_t key_size,
                   struct quadhsm_object **ret_object)
{
    int err = ask_node(unwrap, way, template, key_size, ret_object);

    if (err != QUADHSM_ETEMPLATE || way->mechanism.type != CKM_AES_KEY_WRAP_KWP ||
        key_size % way->form->block_size == 0 || needs_approvals(unwrap)) {
        return err;
    }
    size_t size = way->ciphertext.size - way->form->check_size;
    const uint8_t iv[] = {0xa6, 0x59, 0x59, 0xa6, 0, 0, (uint8_t)(size >> 8), (uint8_t)size};
    struct wrap_way plain = *way;

    plain.mechanism =
        (struct quadhsm_mechanism){.type = CKM_AES_KEY_WRAP, .iv = iv, .iv_size = sizeof(iv)};
    err = ask_node(unwrap, &plain, template, key_size, ret_object);
    return err == QUADHSM_EMECHANISM || err == QUADHSM_EWRAPPED || err == QUADHSM_EWRAPPEDSIZE
               ? QUADHSM_ETEMPLATE
               : err;
}

/* Rank an error by how far the attempt has come. 0 means that no other way would do better. */
static unsigned progress_of(const struct unwrap *unwrap, int err)
{
    switch (err) {
    case QUADHSM_EMECHANISM:
        return 1;
    case QUADHSM_EWRAPPED:
    case QUADHSM_EWRAPPEDSIZE:
        return 2;
    case QUADHSM_EATTRVALUE:
        return unwrap->clues->check_value.size > 0 ? 3 : 0;
    default:
        return 0;
    }
}

/* Try the remaining ways, and return a code of quadhsm.h. If the template @stores the key, the
 * search ends before a way whose size is open, with QUADHSM_OK and no object. */
static int search(struct unwrap *unwrap, const struct attrlist *template, bool stores,
                  struct quadhsm_object **ret_object)
{
    /* The node gives each triple DES key three parts, so its size only selects the ways. */
    size_t key_size = unwrap->clues->type->key_type == CKK_DES3 ? 0 : unwrap->clues->key_size;

    for (; unwrap->next < unwrap->ways.count; unwrap->next++) {
        const struct wrap_way *way = &unwrap->ways.list[unwrap->next];
        int err;

        if (unwrap->refused != NULL && unwrap->refused->mechanism == way->form->mechanism) {
            continue;
        }
        if (stores && way->size_is_open) {
            return QUADHSM_OK;
        }
        err = attempt(unwrap, way, template, key_size, ret_object);
        if (progress_of(unwrap, err) == 0) {
            return err;
        }
        if (err == QUADHSM_EMECHANISM) {
            unwrap->refused = way->form;
        }
        if (progress_of(unwrap, err) > progress_of(unwrap, unwrap->verdict)) {
            unwrap->verdict = err;
        }
    }
    return unwrap->verdict;
}

/* Test whether the current way, with @mechanism, yields a key that is @padding bytes shorter than
 * its blocks. It is read as a generic secret, which may have any size. Returns a code of quadhsm.h.
 */
static int attempt_shorter(const struct unwrap *unwrap, const struct attrlist *template,
                           uint64_t mechanism, size_t padding)
{
    struct wrap_way way = unwrap->ways.list[unwrap->next];
    const struct quadhsm_attribute type = quadhsm_number(CKA_KEY_TYPE, CKK_GENERIC_SECRET);
    size_t size = way.ciphertext.size - way.form->check_size - padding;
    OBJECT_SCOPED struct quadhsm_object *shorter = NULL;
    struct attrlist generic = {.count = 0};

    way.mechanism.type = mechanism;
    attrlist_add_all(&generic, template);
    attrlist_replace(&generic, CKA_KEY_TYPE, type.value, type.size);
    return attempt(unwrap, &way, &generic, size, &shorter);
}

/* One zero may be the padding of a generic secret, but a shorter AES key would leave eight. The
 * node cuts off at most seven. */
static bool may_end_in_zeroes(const struct unwrap *unwrap, const struct attrlist *template)
{
    const struct wrap_form *form = unwrap->ways.list[unwrap->next].form;
    size_t zeroes = unwrap->clues->type->size_step == 1 ? 1 : form->padding_max;

    return attempt_shorter(unwrap, template, form->mechanism, zeroes) != QUADHSM_ETEMPLATE;
}

/* Fail unless the node refuses each padded reading of the ciphertext that has yielded @key. */
static int exclude_padding(const struct unwrap *unwrap, const struct attrlist *template,
                           const struct quadhsm_object *key)
{
    const struct wrap_way *way = &unwrap->ways.list[unwrap->next];
    OBJECT_SCOPED struct quadhsm_object *shorter = NULL;
    struct wrap_way padded = *way;

    if (way->mechanism.type == CKM_AES_KEY_WRAP_PKCS7) {
        return fail_open_size(unwrap, key);
    }
    padded.mechanism.type = CKM_AES_KEY_WRAP_PKCS7;
    if (attempt(unwrap, &padded, template, 0, &shorter) != QUADHSM_EWRAPPED) {
        return fail_open_size(unwrap, shorter);
    }
    return may_end_in_zeroes(unwrap, template) ? fail_open_size(unwrap, NULL) : EXIT_DONE;
}

/* No random key ends in whole blocks of PKCS#7 padding, so the bits in --type are then a mistake.
 */
static int exclude_padding_blocks(const struct unwrap *unwrap, const struct attrlist *template)
{
    const struct wrap_way *way = &unwrap->ways.list[unwrap->next];
    size_t block = way->form->block_size, size = way->ciphertext.size - way->form->check_size;

    for (size_t padding = block; padding <= 2 * block && padding < size; padding += block) {
        if (attempt_shorter(unwrap, template, CKM_AES_KEY_WRAP_PKCS7, padding) == QUADHSM_OK) {
            return fail(unwrap, QUADHSM_EWRAPPEDSIZE,
                        explain_text("it ends in PKCS#7 padding: give --type %s:%zu, or "
                                     "--check-value if these bytes belong to the key",
                                     unwrap->clues->type->name, 8 * (size - padding)));
        }
    }
    return EXIT_DONE;
}

/* KWP records the size, and one key in 256 ends in a zero, so this refuses nothing. */
static void warn_of_zeroes(const struct unwrap *unwrap, const struct attrlist *template,
                           const struct quadhsm_object *key)
{
    const struct wrap_form *form = unwrap->ways.list[unwrap->next].form;

    if (attribute_number(key, CKA_VALUE_LEN, 0) % form->block_size == 0 &&
        attempt_shorter(unwrap, template, form->mechanism, 1) == QUADHSM_OK) {
        cli_notice(unwrap->importer->cli,
                   "warning: SoftHSM 2.6 may have padded this key: if it is shorter at its source, "
                   "destroy it here, and give its bits in --type");
    }
}

/* Look for padding in @key, which the current way has yielded. */
static int check_padding(const struct unwrap *unwrap, const struct attrlist *template,
                         const struct quadhsm_object *key)
{
    const struct wrap_way *way = &unwrap->ways.list[unwrap->next];
    const struct wrap_clues *clues = unwrap->clues;

    if (way->size_is_open) {
        return exclude_padding(unwrap, template, key);
    }
    if (clues->type->object_class != CKO_SECRET_KEY || clues->check_value.size > 0) {
        return EXIT_DONE;
    }
    if (way->mechanism.type == CKM_AES_KEY_WRAP) {
        return exclude_padding_blocks(unwrap, template);
    }
    if (way->mechanism.type == CKM_AES_KEY_WRAP_KWP && clues->key_size == 0 &&
        clues->type->size_step == 1) {
        warn_of_zeroes(unwrap, template, key);
    }
    return EXIT_DONE;
}

int unwrap_init(struct unwrap *unwrap, const struct importer *importer,
                const struct quadhsm_object *wrapping, const struct wrap_clues *clues)
{
    uint64_t type = attribute_number(wrapping, CKA_KEY_TYPE, CK_UNAVAILABLE_INFORMATION);

    *unwrap = (struct unwrap){.importer = importer, .wrapping = wrapping, .clues = clues};
    if (type != CKK_RSA && type != CKK_AES) {
        return fail_wrapping_key(unwrap, QUADHSM_EKEYTYPE);
    }
    wrap_form_ways(clues, type, modulus_size(unwrap), &unwrap->ways);
    if (unwrap->ways.count == 0) {
        return fail_no_form(unwrap);
    }
    if (needs_approvals(unwrap)) {
        unwrap->ways.count = 1;
    }
    return EXIT_DONE;
}

int unwrap_trial(struct unwrap *unwrap, const struct attrlist *template,
                 struct quadhsm_object **ret_object)
{
    struct quadhsm_object *key = NULL;
    struct wrap_way *way;
    int status, err;

    if (needs_approvals(unwrap)) {
        return EXIT_DONE;
    }
    err = search(unwrap, template, false, &key);
    if (err != QUADHSM_OK) {
        return err == QUADHSM_ETEMPLATE ? EXIT_DONE : fail_attempt(unwrap, err);
    }
    way = &unwrap->ways.list[unwrap->next];
    status = check_padding(unwrap, template, key);
    if (status != EXIT_DONE) {
        quadhsm_object_free(key);
        return status;
    }
    /* No other way may follow if the key cannot be stored in this one. */
    way->size_is_open = false;
    unwrap->ways.count = unwrap->next + 1;
    *ret_object = key;
    return EXIT_DONE;
}

int unwrap_store(struct unwrap *unwrap, const struct attrlist *template,
                 struct quadhsm_object **ret_object)
{
    const struct wrap_clues *clues = unwrap->clues;
    const struct wrap_form *form;
    struct quadhsm_object *key = NULL;
    int err = search(unwrap, template, true, &key);

    if (err != QUADHSM_OK) {
        return fail_attempt(unwrap, err);
    }
    if (key == NULL) {
        return fail_open_size(unwrap, NULL);
    }
    form = unwrap->ways.list[unwrap->next].form;
    if (form->unchecked && clues->check_value.size == 0) {
        (void)fprintf(unwrap->importer->cli->output.err,
                      "quadhsm: warning: %s has no integrity check, so this may be another key; "
                      "compare its %s with that at its source\n",
                      form->name,
                      clues->type->object_class == CKO_SECRET_KEY ? "check value" : "public key");
    }
    *ret_object = key;
    return EXIT_DONE;
}
