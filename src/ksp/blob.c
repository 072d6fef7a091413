/* The layouts of key blobs. Headers are little-endian, and the numbers of CNG are big-endian. */
#include "ksp/blob.h"

#include "ksp/utf16.h"

#define LEGACY_PUBLIC u"CAPIPUBLICBLOB"
#define POINT_UNCOMPRESSED 4u

/* What a blob holds, as its magic number tells. */
enum content {
    RSA_PUBLIC = 1 << 0,
    RSA_PRIVATE = 1 << 1,
    RSA_FULL = 1 << 2,
    EC_PUBLIC = 1 << 3,
    EC_PRIVATE = 1 << 4,
    ANY_PUBLIC = RSA_PUBLIC | EC_PUBLIC,
    ANY_PRIVATE = RSA_PRIVATE | RSA_FULL | EC_PRIVATE
};

/* Returns the contents that a blob of @type may have, or 0. */
static int contents_of(const uint16_t *type)
{
    static const struct {
        const uint16_t *type;
        int contents;
    } types[] = {
        {u"PUBLICBLOB", ANY_PUBLIC},      {u"RSAPUBLICBLOB", RSA_PUBLIC},
        {u"ECCPUBLICBLOB", EC_PUBLIC},    {u"PRIVATEBLOB", ANY_PRIVATE},
        {u"RSAPRIVATEBLOB", RSA_PRIVATE}, {u"RSAFULLPRIVATEBLOB", RSA_FULL},
        {u"ECCPRIVATEBLOB", EC_PRIVATE},
    };

    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
        if (utf16_equal(type, types[i].type)) {
            return types[i].contents;
        }
    }
    return 0;
}

bool blob_is_private(const uint16_t *type)
{
    return (contents_of(type) & ANY_PRIVATE) != 0 || utf16_equal(type, BLOB_PKCS8);
}

uint32_t blob_count_bits(struct bytes number)
{
    for (size_t i = 0; i < number.size; i++) {
        if (number.base[i] != 0) {
            return (uint32_t)(8 * (number.size - i - 1)) + 32u -
                   (uint32_t)__builtin_clz(number.base[i]);
        }
    }
    return 0;
}

/* ---- reading ---- */

/* Returns 0 for an unknown @magic. */
static int content_of(uint32_t magic, const struct algorithm **ret_algorithm)
{
    for (size_t i = 0; i < ALGORITHM_COUNT; i++) {
        const struct algorithm *algorithm = &algorithm_table[i];
        bool rsa = algorithm_is_rsa(algorithm);

        *ret_algorithm = algorithm;
        if (magic == algorithm->public_magic) {
            return rsa ? RSA_PUBLIC : EC_PUBLIC;
        }
        if (magic == algorithm->private_magic) {
            return rsa ? RSA_PRIVATE : EC_PRIVATE;
        }
        if (rsa && magic == CNG_RSAFULLPRIVATE_MAGIC) {
            return RSA_FULL;
        }
    }
    return 0;
}

/* Callers round the header's number of bits up to whole bytes, or do not. */
static bool read_rsa(struct bytes_reader *reader, int content, struct key_rsa_parts *ret_rsa)
{
    uint64_t bits = bytes_read_u32(reader);
    uint32_t e_size = bytes_read_u32(reader);
    uint32_t n_size = bytes_read_u32(reader);
    uint32_t p_size = bytes_read_u32(reader);
    uint32_t q_size = bytes_read_u32(reader);

    ret_rsa->e = bytes_read_span(reader, e_size);
    ret_rsa->n = bytes_read_span(reader, n_size);
    if (content != RSA_PUBLIC) {
        ret_rsa->p = bytes_read_span(reader, p_size);
        ret_rsa->q = bytes_read_span(reader, q_size);
    }
    if (content == RSA_FULL) {
        ret_rsa->dp = bytes_read_span(reader, p_size);
        ret_rsa->dq = bytes_read_span(reader, q_size);
        ret_rsa->qinv = bytes_read_span(reader, p_size);
        ret_rsa->d = bytes_read_span(reader, n_size);
    }
    return e_size > 0 && e_size <= BLOB_EXPONENT_SIZE_MAX && n_size > 0 &&
           n_size <= KEY_RSA_BITS_MAX / 8 && (bits + 7) / 8 == n_size &&
           (content == RSA_PUBLIC ||
            (p_size > 0 && p_size <= n_size && q_size > 0 && q_size <= n_size));
}

static bool read_ec(struct bytes_reader *reader, struct blob *blob)
{
    size_t size = algorithm_field_size(blob->algorithm);
    bool fits = bytes_read_u32(reader) == size;

    blob->xy = bytes_read_span(reader, 2 * size);
    if (blob->has_private) {
        blob->value = bytes_read_span(reader, size);
    }
    return fits;
}

enum cng_status blob_read(const uint16_t *type, struct bytes data, struct blob *ret_blob)
{
    struct blob blob = {.algorithm = NULL};
    struct bytes_reader reader;
    int content;
    bool fits;

    if (contents_of(type) == 0) {
        return CNG_NOT_SUPPORTED;
    }
    bytes_reader_init(&reader, data.base, data.size);
    content = content_of(bytes_read_u32(&reader), &blob.algorithm);
    if ((content & contents_of(type)) == 0) {
        return reader.failed ? CNG_BAD_DATA : CNG_BAD_TYPE;
    }
    blob.has_private = (content & ANY_PRIVATE) != 0;
    fits = algorithm_is_rsa(blob.algorithm) ? read_rsa(&reader, content, &blob.rsa)
                                            : read_ec(&reader, &blob);
    if (!fits || reader.failed || reader.left > 0) {
        return CNG_BAD_DATA;
    }
    *ret_blob = blob;
    return CNG_OK;
}

/* ---- writing ---- */

static void write_rsa(struct bytes_writer *writer, const struct key_public *public)
{
    bytes_write_u32(writer, CNG_RSAPUBLIC_MAGIC);
    bytes_write_u32(writer, blob_count_bits(public->modulus));
    bytes_write_u32(writer, (uint32_t) public->public_exponent.size);
    bytes_write_u32(writer, (uint32_t) public->modulus.size);
    bytes_write_u64(writer, 0); /* the sizes of both primes */
    bytes_write_span(writer, public->public_exponent.base, public->public_exponent.size);
    bytes_write_span(writer, public->modulus.base, public->modulus.size);
}

static void write_reversed(struct bytes_writer *writer, struct bytes number, size_t size)
{
    writer->failed = writer->failed || number.size > size;
    for (size_t i = 0; i < size; i++) {
        bytes_write_u8(writer, i < number.size ? number.base[number.size - 1 - i] : 0);
    }
}

/* A BLOBHEADER, an RSAPUBKEY and the modulus. Here the numbers are little-endian. */
static void write_legacy(struct bytes_writer *writer, const struct key_public *public)
{
    bytes_write_u8(writer, CNG_PUBLICKEYBLOB);
    bytes_write_u8(writer, CNG_CUR_BLOB_VERSION);
    bytes_write_u16(writer, 0);
    bytes_write_u32(writer, CNG_CALG_RSA_KEYX);
    bytes_write_u32(writer, CNG_RSAPUBLIC_MAGIC);
    bytes_write_u32(writer, (uint32_t)(8 * public->modulus.size));
    write_reversed(writer, public->public_exponent, sizeof(uint32_t));
    write_reversed(writer, public->modulus, public->modulus.size);
}

/* @point is CKA_EC_POINT, which ends with both coordinates. */
static void write_ec(struct bytes_writer *writer, const struct algorithm *algorithm,
                     struct bytes point)
{
    size_t size = algorithm_field_size(algorithm);

    if (point.size <= 2 * size || point.base[point.size - 2 * size - 1] != POINT_UNCOMPRESSED) {
        writer->failed = true;
        return;
    }
    bytes_write_u32(writer, algorithm->public_magic);
    bytes_write_u32(writer, (uint32_t)size);
    bytes_write_span(writer, point.base + point.size - 2 * size, 2 * size);
}

enum cng_status blob_write(const uint16_t *type, const struct algorithm *algorithm,
                           const struct key_public *public, uint8_t ret_blob[BLOB_PUBLIC_SIZE_MAX],
                           size_t *ret_size)
{
    bool legacy = utf16_equal(type, LEGACY_PUBLIC);
    int contents = legacy ? RSA_PUBLIC : contents_of(type);
    struct bytes_writer writer;

    if ((contents & ANY_PUBLIC) == 0) {
        return CNG_NOT_SUPPORTED;
    }
    if ((contents & (algorithm_is_rsa(algorithm) ? RSA_PUBLIC : EC_PUBLIC)) == 0) {
        return CNG_BAD_TYPE;
    }
    bytes_writer_init(&writer, ret_blob, BLOB_PUBLIC_SIZE_MAX);
    if (legacy) {
        write_legacy(&writer, public);
    } else if (algorithm_is_rsa(algorithm)) {
        write_rsa(&writer, public);
    } else {
        write_ec(&writer, algorithm, public->ec_point);
    }
    if (writer.failed) {
        return CNG_NOT_SUPPORTED;
    }
    *ret_size = writer.size;
    return CNG_OK;
}
