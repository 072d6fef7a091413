/* Derives keys with a PRF as in NIST SP 800-108, in counter, feedback and double-pipeline mode. The
 * caller describes the PRF's input piece by piece (mech.h), because it differs between
 * protocols. */
#include <sodium.h>
#include <string.h>

#include "crypto/core/scoped.h"
#include "crypto/mech/mech_private.h"

#define NUMBER_SIZE_MAX 8u /* bytes */
#define STACK_SIZE 8192u   /* bytes to wipe, because a MAC's output is a key here */

struct piece {
    uint8_t type, form;
    size_t size;       /* bytes in the input; 0 for a non-numeric iteration variable */
    struct bytes data; /* of an array */
};

struct kdf {
    struct mech_call prf; /* prf.data is the input */
    size_t prf_size;      /* bytes of an output */
    struct bytes pieces;
    uint64_t count;        /* outputs so far, including the current one */
    struct bytes variable; /* the iteration variable, unless it is a number */
    bool counts;           /* the iteration variable is the counter */
    uint64_t key_bits, segment_bits;
    uint8_t *input;
};

/* ---- pieces ---- */

static struct piece read_piece(struct bytes_reader *reader)
{
    struct piece piece;

    piece.type = bytes_read_u8(reader);
    piece.form = bytes_read_u8(reader);
    piece.size = bytes_read_u16(reader);
    piece.data = bytes_read_span(reader, piece.type == CK_SP800_108_BYTE_ARRAY ? piece.size : 0);
    return piece;
}

static bool is_number(const struct piece *piece, bool counts)
{
    if (piece->type == CK_SP800_108_ITERATION_VARIABLE && !counts) {
        return piece->size == 0;
    }
    return piece->size > 0 && piece->size <= NUMBER_SIZE_MAX;
}

static bool has_room(size_t number_size, uint64_t number)
{
    return number_size >= NUMBER_SIZE_MAX || number >> (8 * number_size) == 0;
}

/* Require one iteration variable, at most one length, and at most one counter (none in counter
 * mode). Each number must be wide enough for its largest value. */
static enum qh_err check_pieces(const struct kdf *kdf)
{
    unsigned seen[CK_SP800_108_BYTE_ARRAY + 1] = {0};
    uint64_t count = kdf->segment_bits / 8 / kdf->prf_size;
    struct bytes_reader reader;

    bytes_reader_init(&reader, kdf->pieces.base, kdf->pieces.size);
    while (reader.left > 0 && !reader.failed) {
        struct piece piece = read_piece(&reader);

        if (piece.type == 0 || piece.type > CK_SP800_108_BYTE_ARRAY ||
            (piece.type != CK_SP800_108_BYTE_ARRAY && !is_number(&piece, kdf->counts))) {
            return QH_EPARAMETER;
        }
        if (piece.type == CK_SP800_108_DKM_LENGTH &&
            !has_room(piece.size, (piece.form & MECH_PIECE_OF_SEGMENTS) != 0 ? kdf->segment_bits
                                                                             : kdf->key_bits)) {
            return QH_EPARAMETER;
        }
        if (piece.type < CK_SP800_108_DKM_LENGTH && piece.size > 0 &&
            !has_room(piece.size, count)) {
            return QH_EKEYSIZE;
        }
        seen[piece.type]++;
    }
    return !reader.failed && seen[CK_SP800_108_ITERATION_VARIABLE] == 1 &&
                   seen[CK_SP800_108_OPTIONAL_COUNTER] <= (kdf->counts ? 0u : 1u) &&
                   seen[CK_SP800_108_DKM_LENGTH] <= 1
               ? QH_OK
               : QH_EPARAMETER;
}

/* This is an upper bound, because the longest number is twice as long as a piece's header. */
static size_t input_size_max(size_t pieces_size)
{
    return 2 * pieces_size + MECH_IV_SIZE_MAX;
}

static void put(struct kdf *kdf, struct bytes data)
{
    if (data.size > 0) {
        memcpy(kdf->input + kdf->prf.data.size, data.base, data.size);
        kdf->prf.data.size += data.size;
    }
}

static void put_number(struct kdf *kdf, const struct piece *piece, uint64_t number)
{
    uint8_t bytes[NUMBER_SIZE_MAX];

    for (size_t i = 0; i < piece->size; i++) {
        size_t at = (piece->form & MECH_PIECE_LITTLE_ENDIAN) != 0 ? i : piece->size - 1 - i;

        bytes[at] = (uint8_t)(number >> (8 * i));
    }
    put(kdf, (struct bytes){bytes, piece->size});
}

/* Build the PRF's next input. With @fixed, omit the pieces that change between outputs. */
static void fill_input(struct kdf *kdf, bool fixed)
{
    struct bytes_reader reader;

    kdf->prf.data.size = 0;
    bytes_reader_init(&reader, kdf->pieces.base, kdf->pieces.size);
    while (reader.left > 0) {
        struct piece piece = read_piece(&reader);

        if (piece.type == CK_SP800_108_BYTE_ARRAY) {
            put(kdf, piece.data);
        } else if (piece.type == CK_SP800_108_DKM_LENGTH) {
            put_number(kdf, &piece,
                       (piece.form & MECH_PIECE_OF_SEGMENTS) != 0 ? kdf->segment_bits
                                                                  : kdf->key_bits);
        } else if (!fixed && piece.size > 0) {
            put_number(kdf, &piece, kdf->count);
        } else if (!fixed) {
            put(kdf, kdf->variable);
        }
    }
}

/* ---- modes ---- */

static enum qh_err run_prf(const struct kdf *kdf, uint8_t ret_output[MECH_DIGEST_SIZE_MAX])
{
    size_t size = 0;

    return mech_mac.make(&kdf->prf, ret_output, MECH_DIGEST_SIZE_MAX, &size);
}

/* Drop the key's cached MAC context, because it still holds the last output. */
static void forget_output(const struct kdf *kdf)
{
    struct key_op_id id = {.use = KEY_SIGN, .type = kdf->prf.info->type};
    struct key_op *op = key_op_find(kdf->prf.key, &id);

    if (op != NULL) {
        key_op_drop(op);
    }
    sodium_stackzero(STACK_SIZE);
}

/* Replace the previous output in @output with the next. @pipeline is A(i) of the double-pipeline
 * mode. */
static enum qh_err next_output(struct kdf *kdf, CK_MECHANISM_TYPE mode, uint8_t *output,
                               uint8_t *pipeline)
{
    enum qh_err err = QH_OK;

    if (mode == CKM_SP800_108_DOUBLE_PIPELINE_KDF) {
        if (kdf->count == 1) {
            fill_input(kdf, true);
        } else {
            kdf->prf.data.size = 0;
            put(kdf, kdf->variable);
        }
        err = run_prf(kdf, pipeline);
        kdf->variable = (struct bytes){pipeline, kdf->prf_size};
    }
    if (err == QH_OK) {
        fill_input(kdf, false);
        err = run_prf(kdf, output);
    }
    if (mode == CKM_SP800_108_FEEDBACK_KDF) {
        kdf->variable = (struct bytes){output, kdf->prf_size};
    }
    return err;
}

static enum qh_err run(struct kdf *kdf, CK_MECHANISM_TYPE mode, struct secret *value)
{
    size_t size = secret_size(value), input_size = input_size_max(kdf->pieces.size);
    SECRET_SCOPED struct secret *room = NULL;
    uint8_t *output, *pipeline;
    enum qh_err err = secret_new(input_size + 2 * MECH_DIGEST_SIZE_MAX, &room);

    if (err != QH_OK) {
        return err;
    }
    kdf->input = secret_bytes(room);
    kdf->prf.data.base = kdf->input;
    output = kdf->input + input_size;
    pipeline = output + MECH_DIGEST_SIZE_MAX;
    for (size_t at = 0; err == QH_OK && at < size; at += kdf->prf_size) {
        size_t left = size - at;

        kdf->count++;
        err = next_output(kdf, mode, output, pipeline);
        if (err == QH_OK) {
            memcpy(secret_bytes(value) + at, output, left < kdf->prf_size ? left : kdf->prf_size);
        }
    }
    forget_output(kdf);
    return err;
}

/* ---- */

bool mech_is_prf(CK_MECHANISM_TYPE type)
{
    return type == CKM_AES_CMAC || key_hash_of_hmac(type) != NULL;
}

enum qh_err mech_derive_sp800(const struct mech_call *call, size_t size, struct secret **ret_value)
{
    const struct mech_params *params = call->params;
    struct mech_params prf = {.type = params->hash};
    struct kdf kdf = {.pieces = params->info,
                      .variable = params->iv,
                      .counts = params->type == CKM_SP800_108_COUNTER_KDF};
    SECRET_SCOPED struct secret *value = NULL;
    enum qh_err err;

    if (!mech_is_prf(prf.type) || params->info.size > MECH_DERIVE_DATA_SIZE_MAX ||
        params->iv.size > MECH_IV_SIZE_MAX) {
        return QH_EPARAMETER;
    }
    if (prf.type == CKM_AES_CMAC && call->key->type != CKK_AES) {
        return QH_EKEYTYPE;
    }
    if (size == 0 || size > KEY_SECRET_SIZE_MAX) {
        return QH_EKEYSIZE;
    }
    kdf.prf = (struct mech_call){
        .key = call->key, .params = &prf, .info = mech_find(prf.type), .use = KEY_SIGN};
    kdf.prf_size = mech_mac_size(prf.type);
    kdf.key_bits = 8 * size;
    kdf.segment_bits = 8 * ((size + kdf.prf_size - 1) / kdf.prf_size * kdf.prf_size);
    err = check_pieces(&kdf);
    if (err == QH_OK) {
        err = secret_new(size, &value);
    }
    if (err == QH_OK) {
        err = run(&kdf, params->type, value);
    }
    return scoped_give(err, &value, ret_value);
}
