/* Encrypt and Decrypt with AES keys, in one part. */
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/key_name.h"
#include "gateway/kmip/verbs.h"

#define BLOCK 16u
#define GCM_IV_SIZE 12u
#define TAG_SIZE_MIN 12u
#define IV_SIZE_MAX 128u /* of a random one */
#define OUTPUT_EXTRA 64u /* bytes that an output can be longer than its input */

enum { CBC = 1, ECB = 2, CTR = 6, GCM = 9 };
enum { NO_PADDING = 1, PKCS5 = 3, X9_23 = 6 };

/* The gateway pads where the nodes have no mechanism that does. */
static const struct mode {
    int mode, padding;
    uint64_t mechanism;
    unsigned iv_size; /* the usual one; 0: none */
    bool pads;
} modes[] = {
    {GCM, NO_PADDING, QUADHSM_CKM_AES_GCM, GCM_IV_SIZE, false},
    {CBC, NO_PADDING, QUADHSM_CKM_AES_CBC, BLOCK, false},
    {CBC, PKCS5, QUADHSM_CKM_AES_CBC_PAD, BLOCK, false},
    {CBC, X9_23, QUADHSM_CKM_AES_CBC, BLOCK, true},
    {ECB, NO_PADDING, QUADHSM_CKM_AES_ECB, 0, false},
    {ECB, PKCS5, QUADHSM_CKM_AES_ECB, 0, true},
    {ECB, X9_23, QUADHSM_CKM_AES_ECB, 0, true},
    {CTR, NO_PADDING, QUADHSM_CKM_AES_CTR, BLOCK, false},
};

struct use {
    struct item *item;
    struct ttlv parameters;
    const struct mode *mode;
    struct quadhsm_mechanism mechanism;
    size_t tag_size;
    bool random_iv, node_iv;
    uint8_t iv[IV_SIZE_MAX];
    struct wipe_buffer input;
    uint8_t *output;
};

/* ---- checks ---- */

/* Only a node writes events. So it is asked to refuse what it will refuse, and gets no data. */
static void leave_event(const struct item *item, bool encrypts)
{
    const struct quadhsm_mechanism mechanism = quadhsm_mechanism_gcm_random(NULL, 0);
    uint8_t out[OUTPUT_EXTRA];
    size_t size;

    if (attribute_number(item->object, QUADHSM_CKA_STATE, QUADHSM_ACTIVE) != QUADHSM_ACTIVE) {
        (void)(encrypts ? quadhsm_encrypt : quadhsm_decrypt)(item->token, item->object, &mechanism,
                                                             NULL, 0, out, sizeof out, &size);
    }
}

static bool check_key(struct item *item, bool encrypts)
{
    const struct attrs *attrs = &item->managed.attrs;
    enum quadhsm_state state = item->managed.state;
    const char *verb = encrypts ? "Encrypt" : "Decrypt";

    if (attrs_number(attrs, KMIP_OBJECT_TYPE, 0) != WORDS_SYMMETRIC_KEY ||
        attrs_number(attrs, KMIP_CRYPTOGRAPHIC_ALGORITHM, 0) != WORDS_AES) {
        return fault_set(&item->fault, FAULT_OBJECT_TYPE, "this object is no AES key; use one");
    }
    if ((attrs_number(attrs, KMIP_CRYPTOGRAPHIC_USAGE_MASK, 0) &
         (encrypts ? WORDS_ENCRYPT : WORDS_DECRYPT)) == 0) {
        return fault_set(&item->fault, FAULT_USAGE_MASK,
                         "the key's Cryptographic Usage Mask lacks %s; use another key", verb);
    }
    /* Decrypt would open the keys that were exported under such a key. */
    if (quadhsm_object_flag(item->object, QUADHSM_CKA_WRAP) ||
        quadhsm_object_flag(item->object, QUADHSM_CKA_UNWRAP)) {
        return fault_set(&item->fault, FAULT_USAGE_MASK,
                         "this key may wrap or unwrap keys of the cluster; use a key that only "
                         "encrypts and decrypts");
    }
    if (state == QUADHSM_PRE_ACTIVE || (encrypts && state != QUADHSM_ACTIVE)) {
        leave_event(item, encrypts);
        return fault_set(&item->fault, FAULT_WRONG_STATE, "the key is %s; %s",
                         key_name_state(state),
                         state == QUADHSM_PRE_ACTIVE ? "activate it" : "encrypt with another key");
    }
    if (encrypts ? attrs_number(attrs, KMIP_PROTECT_STOP_DATE, INT64_MAX) <= item->now_s
                 : attrs_number(attrs, KMIP_PROCESS_START_DATE, INT64_MIN) > item->now_s) {
        return fault_set(&item->fault, FAULT_WRONG_STATE, "%s",
                         encrypts ? "the key is past its Protect Stop Date; use another key"
                                  : "the key's Process Start Date has not come; wait for it");
    }
    return true;
}

static bool choose_mode(struct use *use)
{
    struct item *item = use->item;
    const struct attr *stored = attrs_find(&item->managed.attrs, KMIP_CRYPTOGRAPHIC_PARAMETERS);
    int64_t mode, padding;

    use->parameters = ttlv_find(item->payload, KMIP_CRYPTOGRAPHIC_PARAMETERS);
    if (use->parameters.tag == 0 && stored != NULL) {
        use->parameters = stored->item;
    }
    mode = ttlv_find_number(use->parameters, KMIP_BLOCK_CIPHER_MODE, 0);
    /* Clients also name a padding for modes that need none. */
    padding = mode == GCM || mode == CTR
                  ? NO_PADDING
                  : ttlv_find_number(use->parameters, KMIP_PADDING_METHOD, NO_PADDING);
    for (size_t i = 0; i < sizeof modes / sizeof *modes; i++) {
        if (modes[i].mode == mode && modes[i].padding == padding &&
            ttlv_find_number(use->parameters, KMIP_CRYPTOGRAPHIC_ALGORITHM, WORDS_AES) ==
                WORDS_AES &&
            ttlv_find(use->parameters, KMIP_INITIAL_COUNTER_VALUE).tag == 0) {
            use->mode = &modes[i];
            return true;
        }
    }
    (void)fault_set(&item->fault, mode == 0 ? FAULT_BAD_PARAMETERS : FAULT_UNSUPPORTED_PARAMETERS,
                    "the Cryptographic Parameters name no supported mode; use AES with GCM, with "
                    "CTR and a whole counter block, or with CBC or ECB and the Padding Method "
                    "None, PKCS5 or ANSI X9.23");
    return false;
}

static bool choose_iv(struct use *use, bool encrypts)
{
    struct ttlv given = ttlv_find(use->item->payload, KMIP_IV_COUNTER_NONCE);
    int64_t bits = ttlv_find_number(use->parameters, KMIP_IV_LENGTH, 8 * use->mode->iv_size);

    if (use->mode->iv_size == 0 || given.tag != 0) {
        use->mechanism.iv = given.value.base;
        use->mechanism.iv_size = use->mode->iv_size != 0 ? given.value.size : 0;
        return true;
    }
    if (!encrypts || ttlv_find_number(use->parameters, KMIP_RANDOM_IV, 0) == 0) {
        return fault_set(&use->item->fault, FAULT_INVALID_MESSAGE,
                         "this mode needs an IV; send IV/Counter/Nonce%s",
                         encrypts ? ", or Random IV in the Cryptographic Parameters" : "");
    }
    if (bits < 8 * GCM_IV_SIZE || bits > 8 * IV_SIZE_MAX || bits % 8 != 0) {
        return fault_set(&use->item->fault, FAULT_BAD_PARAMETERS,
                         "a random IV cannot have %d bits; leave IV Length out", (int)bits);
    }
    use->random_iv = true;
    use->node_iv = use->mode->mode == GCM && bits == 8 * GCM_IV_SIZE && use->tag_size == BLOCK;
    if (use->node_iv) {
        use->mechanism = quadhsm_mechanism_gcm_random(use->mechanism.aad, use->mechanism.aad_size);
    } else {
        randombytes_buf(use->iv, (size_t)bits / 8);
        /* A short counter that began at a random value could overflow. */
        for (unsigned bit = 0;
             use->mechanism.counter_bits < 64 && bit < use->mechanism.counter_bits && bit < 32;
             bit++) {
            use->iv[BLOCK - 1 - bit / 8] &= (uint8_t) ~(1u << bit % 8);
        }
        use->mechanism.iv = use->iv;
        use->mechanism.iv_size = (size_t)bits / 8;
    }
    return true;
}

static bool choose_mechanism(struct use *use, bool encrypts)
{
    struct item *item = use->item;
    struct bytes aad = ttlv_find(item->payload, KMIP_AEAD_ADDITIONAL_DATA).value;
    int64_t tag_size = ttlv_find_number(use->parameters, KMIP_TAG_LENGTH, BLOCK);

    use->mechanism = quadhsm_mechanism_of(use->mode->mechanism);
    if (use->mode->mode == CTR) {
        use->mechanism.counter_bits =
            (uint32_t)ttlv_find_number(use->parameters, KMIP_COUNTER_LENGTH, 0);
    }
    if (use->mode->mode != GCM) {
        return aad.size == 0 && ttlv_find(item->payload, KMIP_AEAD_TAG).value.size == 0
                   ? choose_iv(use, encrypts)
                   : fault_set(&item->fault, FAULT_BAD_PARAMETERS,
                               "this mode authenticates nothing; use GCM");
    }
    if (tag_size < TAG_SIZE_MIN || tag_size > BLOCK) {
        return fault_set(&item->fault, FAULT_BAD_PARAMETERS,
                         "a tag cannot have %d bytes; use a Tag Length of 12 to 16", (int)tag_size);
    }
    use->tag_size = (size_t)tag_size;
    use->mechanism.tag_bits = 8 * (uint32_t)tag_size;
    use->mechanism.aad = aad.base;
    use->mechanism.aad_size = aad.size;
    return choose_iv(use, encrypts);
}

/* ---- the data ---- */

/* Copy the data and @tail, and make room for the output. */
static bool gather(struct use *use, struct bytes tail)
{
    struct bytes data = ttlv_find(use->item->payload, KMIP_DATA).value;

    return (wipe_append(&use->input, data.base, data.size) &&
            wipe_append(&use->input, tail.base, tail.size) &&
            (use->output = malloc(use->input.size + OUTPUT_EXTRA)) != NULL) ||
           fault_of_call(&use->item->fault, QUADHSM_ENOMEM, "");
}

static struct bytes padding_of(const struct mode *mode, size_t size, uint8_t room[BLOCK])
{
    memset(room, mode->padding == PKCS5 ? (int)size : 0, BLOCK);
    room[size - 1] = (uint8_t)size;
    return (struct bytes){room, mode->pads ? size : 0};
}

static void put_data(struct item *item, struct bytes data)
{
    item_put_id(item, item->object->id);
    if (!item->ephemeral) {
        ttlv_put(item->out, KMIP_DATA, TTLV_BYTES, data);
    }
}

static bool encrypt_data(struct use *use)
{
    struct item *item = use->item;
    size_t size = ttlv_find(item->payload, KMIP_DATA).value.size;
    size_t skipped = use->node_iv ? GCM_IV_SIZE : 0;
    size_t tag_size = item->version >= 14 ? use->tag_size : 0;
    uint8_t room[BLOCK];

    if (!gather(use, padding_of(use->mode, BLOCK - size % BLOCK, room)) ||
        !fault_check(&item->fault, quadhsm_encrypt(item->token, item->object, &use->mechanism,
                                                   use->input.base, use->input.size, use->output,
                                                   use->input.size + OUTPUT_EXTRA, &size))) {
        return false;
    }
    if (size < skipped + tag_size) {
        return fault_of_call(&item->fault, QUADHSM_ESYSTEM, "a node's answer is too short");
    }
    put_data(item, (struct bytes){use->output + skipped, size - skipped - tag_size});
    if (use->random_iv) {
        ttlv_put(item->out, KMIP_IV_COUNTER_NONCE, TTLV_BYTES,
                 use->node_iv ? (struct bytes){use->output, GCM_IV_SIZE}
                              : (struct bytes){use->iv, use->mechanism.iv_size});
    }
    if (tag_size > 0) {
        ttlv_put(item->out, KMIP_AEAD_TAG, TTLV_BYTES,
                 (struct bytes){use->output + size - tag_size, tag_size});
    }
    return true;
}

static bool remove_padding(const struct use *use, size_t *size)
{
    size_t count = *size >= BLOCK ? use->output[*size - 1] : 0;
    uint8_t room[BLOCK];

    if (count < 1 || count > BLOCK ||
        sodium_memcmp(padding_of(use->mode, count, room).base, use->output + *size - count,
                      count) != 0) {
        return fault_of_call(&use->item->fault, QUADHSM_ECIPHERTEXT, "");
    }
    *size -= count;
    return true;
}

static bool decrypt_data(struct use *use)
{
    struct item *item = use->item;
    struct ttlv tag = ttlv_find(item->payload, KMIP_AEAD_TAG);
    size_t size = 0;

    if (tag.tag != 0 && tag.value.size != use->tag_size) {
        return fault_set(&item->fault, FAULT_BAD_PARAMETERS,
                         "the tag has %zu bytes and not %zu; send the Tag Length of Encrypt",
                         tag.value.size, use->tag_size);
    }
    if (!gather(use, tag.value) ||
        !fault_check(&item->fault, quadhsm_decrypt(item->token, item->object, &use->mechanism,
                                                   use->input.base, use->input.size, use->output,
                                                   use->input.size + OUTPUT_EXTRA, &size)) ||
        (use->mode->pads && !remove_padding(use, &size))) {
        return false;
    }
    put_data(item, (struct bytes){use->output, size});
    return true;
}

static bool run(struct item *item, bool encrypts)
{
    struct use use = {.item = item};
    bool done;

    if (ttlv_find_number(item->payload, KMIP_INIT_INDICATOR, 0) !=
        ttlv_find_number(item->payload, KMIP_FINAL_INDICATOR, 0)) {
        return fault_set(&item->fault, FAULT_FEATURE_NOT_SUPPORTED,
                         "an operation in several parts is not supported; send all data at once");
    }
    done = item_load(item) && check_key(item, encrypts);
    if (done && (!choose_mode(&use) || !choose_mechanism(&use, encrypts))) {
        /* No newer state of the key mends the parameters of the request. */
        item->doubtful = ttlv_find(item->payload, KMIP_CRYPTOGRAPHIC_PARAMETERS).tag == 0;
        return false;
    }
    done = done && (encrypts ? encrypt_data(&use) : decrypt_data(&use));
    wipe_clear(&use.input);
    wipe_free(use.output);
    return done;
}

static bool run_encrypt(struct item *item)
{
    return run(item, true);
}

static bool run_decrypt(struct item *item)
{
    return run(item, false);
}

/* Encrypt has the same fields without the first. */
static const struct schema_field fields[] = {
    {KMIP_AEAD_TAG, .type = TTLV_BYTES},
    ITEM_ID_FIELD,
    {KMIP_CRYPTOGRAPHIC_PARAMETERS, TTLV_STRUCTURE, .fields = attrs_parameter_fields},
    {KMIP_DATA, TTLV_BYTES, .flags = SCHEMA_REQUIRED},
    {KMIP_IV_COUNTER_NONCE, .type = TTLV_BYTES},
    {KMIP_CORRELATION_VALUE, .refusal = "send all data at once"},
    {KMIP_INIT_INDICATOR, .type = TTLV_BOOLEAN},
    {KMIP_FINAL_INDICATOR, .type = TTLV_BOOLEAN},
    {KMIP_AEAD_ADDITIONAL_DATA, .type = TTLV_BYTES},
    {0},
};
const struct item_operation data_encrypt = {0x1f, "encrypt", run_encrypt, fields + 1, 0};
const struct item_operation data_decrypt = {0x20, "decrypt", run_decrypt, fields, 0};
