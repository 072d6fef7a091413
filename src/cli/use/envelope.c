/* The frame of an encrypted message. See envelope.h.
 *
 *   SEQUENCE { OID authEnvelopedData, [0] { SEQUENCE {
 *       INTEGER 0,
 *       SET { [2] { INTEGER 4, SEQUENCE { id }, SEQUENCE { OID aes-wrap }, wrapped key } ... },
 *       SEQUENCE { OID data, SEQUENCE { OID aes-gcm, SEQUENCE { nonce, tag size } }, [0] content },
 *       tag } } }
 */
#include "cli/use/envelope.h"

#include <openssl/objects.h>

#include "base/assert.h"
#include "base/number.h"
#include "cli/keyfile/keyfile.h"
#include "crypto/core/der.h"

#define TAG_END 0x00u /* also stands for the end of an element with a definite length */
#define TAG_SET 0x31u
#define TAG_CONTENT 0x80u /* the ciphertext in one piece */
#define TAG_KEK_RECIPIENT (DER_CONTEXT + 2u)
#define TAG_CONSTRUCTED 0x20u
#define INDEFINITE UINT64_MAX
#define LENGTH_SIZE_MAX 6u /* bytes of a length */
#define OID_SIZE_MAX 32u
#define KEK_VERSION 4u

#define HOW \
    "`openssl cms -encrypt -binary -aes-256-gcm -secretkey HEX -secretkeyid ID -outform DER`"
static const char foreign[] =
    "it is not a CMS AuthEnvelopedData in DER; give the output of `quadhsm key encrypt` or of " HOW;
static const char damaged[] =
    "the message is damaged, or has parts that this command does not read; get a new copy";
static const char cut[] = "the message is cut off; get a whole copy";

static const struct {
    size_t key_size;
    int wrap, gcm;
} ciphers[] = {
    {16, NID_id_aes128_wrap, NID_aes_128_gcm},
    {24, NID_id_aes192_wrap, NID_aes_192_gcm},
    {32, NID_id_aes256_wrap, NID_aes_256_gcm},
};
#define CIPHERS (sizeof(ciphers) / sizeof(ciphers[0]))

/* ---- writing, which goes from the end to the front ---- */

static struct bytes oid_of_cipher(size_t key_size, bool wrap)
{
    size_t i = 0;

    while (ciphers[i].key_size != key_size) {
        i++;
        QH_ASSERT(i < CIPHERS);
    }
    return keyfile_oid(wrap ? ciphers[i].wrap : ciphers[i].gcm);
}

static void write_open(struct der_writer *writer, uint8_t tag)
{
    const uint8_t header[] = {tag, 0x80};

    der_write_raw(writer, (struct bytes){header, sizeof(header)});
}

static void write_number(struct der_writer *writer, uint8_t number)
{
    der_write(writer, DER_INTEGER, (struct bytes){&number, 1});
}

static void write_recipients(struct der_writer *writer, const struct envelope *envelope)
{
    size_t recipient = der_mark(writer);
    size_t inner;

    der_write(writer, DER_OCTET_STRING,
              (struct bytes){envelope->wrapped, envelope->key_size + ENVELOPE_WRAP_SIZE});
    inner = der_mark(writer);
    der_write(writer, DER_OID, oid_of_cipher(envelope->wrapping_size, true));
    der_wrap(writer, DER_SEQUENCE, inner);
    inner = der_mark(writer);
    der_write(writer, DER_OCTET_STRING, (struct bytes){envelope->id, envelope->id_size});
    der_wrap(writer, DER_SEQUENCE, inner);
    write_number(writer, KEK_VERSION);
    der_wrap(writer, TAG_KEK_RECIPIENT, recipient);
    der_wrap(writer, TAG_SET, recipient);
}

struct bytes envelope_head(const struct envelope *envelope, uint8_t frame[ENVELOPE_FRAME_ROOM])
{
    struct der_writer writer;
    size_t algorithm;

    der_writer_init(&writer, frame, ENVELOPE_FRAME_ROOM);
    write_open(&writer, DER_CONTEXT);
    algorithm = der_mark(&writer);
    write_number(&writer, (uint8_t)envelope->tag_size);
    der_write(&writer, DER_OCTET_STRING, (struct bytes){envelope->nonce, ENVELOPE_NONCE_SIZE});
    der_wrap(&writer, DER_SEQUENCE, algorithm);
    der_write(&writer, DER_OID, oid_of_cipher(envelope->key_size, false));
    der_wrap(&writer, DER_SEQUENCE, algorithm);
    der_write(&writer, DER_OID, keyfile_oid(NID_pkcs7_data));
    write_open(&writer, DER_SEQUENCE);
    write_recipients(&writer, envelope);
    write_number(&writer, 0);
    write_open(&writer, DER_SEQUENCE);
    write_open(&writer, DER_CONTEXT);
    der_write(&writer, DER_OID, keyfile_oid(NID_id_smime_ct_authEnvelopedData));
    write_open(&writer, DER_SEQUENCE);
    QH_ASSERT(!writer.failed);
    return der_written(&writer);
}

struct bytes envelope_chunk(size_t size, uint8_t frame[ENVELOPE_FRAME_ROOM])
{
    uint8_t *end = frame;

    ASN1_put_object(&end, 0, (int)size, V_ASN1_OCTET_STRING, V_ASN1_UNIVERSAL);
    return (struct bytes){frame, (size_t)(end - frame)};
}

struct bytes envelope_tail(const struct envelope *envelope, uint8_t frame[ENVELOPE_FRAME_ROOM])
{
    static const uint8_t ends[6] = {0}; /* each pair of zeroes closes one element */
    struct der_writer writer;

    der_writer_init(&writer, frame, ENVELOPE_FRAME_ROOM);
    der_write_raw(&writer, (struct bytes){ends, 6});
    der_write(&writer, DER_OCTET_STRING, (struct bytes){envelope->tag, envelope->tag_size});
    der_write_raw(&writer, (struct bytes){ends, 4});
    return der_written(&writer);
}

/* ---- elements; after an error these functions do nothing ---- */

static void require(struct envelope_reader *reader, bool condition, const char *problem)
{
    if (!condition && reader->err == QH_OK) {
        reader->err = QH_ECIPHERTEXT;
        reader->problem = problem;
    }
}

static size_t read_some(struct envelope_reader *reader, void *base, size_t room)
{
    size_t size = 0;

    if (reader->err == QH_OK && !reader->read(reader->argument, base, room, &size)) {
        reader->err = QH_EIO;
    }
    reader->offset += size;
    return size;
}

static void read_all(struct envelope_reader *reader, void *base, size_t size)
{
    require(reader, read_some(reader, base, size) == size, cut);
}

static void read_header(struct envelope_reader *reader)
{
    uint8_t header[2] = {0};
    uint8_t length[LENGTH_SIZE_MAX] = {0};
    size_t count;

    read_all(reader, header, sizeof(header));
    count = header[1] > 0x80 ? header[1] - 0x80u : 0;
    require(reader, count <= sizeof(length), damaged);
    require(reader, header[1] != 0x80 || (header[0] & TAG_CONSTRUCTED) != 0, damaged);
    require(reader, header[0] != TAG_END || header[1] == 0, damaged);
    reader->has_next = true;
    reader->next_tag = header[0];
    reader->next_size = header[1] == 0x80 ? INDEFINITE : count == 0 ? header[1] : 0;
    if (reader->err == QH_OK && count > 0) {
        read_all(reader, length, count);
        reader->next_size = number_get_big(length, count);
    }
}

/* The tag of the next element. */
static uint8_t peek(struct envelope_reader *reader)
{
    uint64_t end = reader->depth > 0 ? reader->ends[reader->depth - 1] : INDEFINITE;

    if (reader->err == QH_OK && !reader->has_next) {
        if (reader->offset == end) {
            return TAG_END;
        }
        read_header(reader);
        require(reader, end == INDEFINITE || reader->next_tag != TAG_END, damaged);
        require(reader,
                reader->offset + (reader->next_size != INDEFINITE ? reader->next_size : 0) <= end,
                damaged);
    }
    return reader->err == QH_OK ? reader->next_tag : TAG_END;
}

/* Take the header of the next element, and return the size of its content. */
static uint64_t take(struct envelope_reader *reader, uint8_t tag)
{
    require(reader, peek(reader) == tag, damaged);
    reader->has_next = false;
    return reader->err == QH_OK ? reader->next_size : 0;
}

static void enter(struct envelope_reader *reader, uint8_t tag)
{
    uint64_t size = take(reader, tag);

    QH_ASSERT(reader->depth < ENVELOPE_DEPTH_MAX);
    reader->ends[reader->depth++] = size == INDEFINITE ? INDEFINITE : reader->offset + size;
}

static void leave(struct envelope_reader *reader)
{
    (void)take(reader, TAG_END);
    reader->depth--;
}

/* Skip the next element, which must have a definite length. */
static void skip(struct envelope_reader *reader)
{
    uint64_t left = take(reader, peek(reader));
    uint8_t waste[256];

    require(reader, left != INDEFINITE, damaged);
    while (left > 0 && reader->err == QH_OK) {
        size_t size = left < sizeof(waste) ? (size_t)left : sizeof(waste);

        read_all(reader, waste, size);
        left -= size;
    }
}

static size_t read_value(struct envelope_reader *reader, uint8_t tag, uint8_t *base, size_t room)
{
    uint64_t size = take(reader, tag);

    require(reader, size <= room, damaged);
    if (reader->err == QH_OK) {
        read_all(reader, base, (size_t)size);
    }
    return reader->err == QH_OK ? (size_t)size : 0;
}

static unsigned read_number(struct envelope_reader *reader)
{
    uint8_t number = 0;

    require(reader, read_value(reader, DER_INTEGER, &number, 1) == 1, damaged);
    return number;
}

static bool read_oid_is(struct envelope_reader *reader, int nid)
{
    uint8_t oid[OID_SIZE_MAX];
    size_t size = read_value(reader, DER_OID, oid, sizeof(oid));

    return bytes_compare((struct bytes){oid, size}, keyfile_oid(nid)) == 0;
}

/* The size of the key of the cipher that the next OID names, or 0 for another algorithm. */
static size_t read_cipher(struct envelope_reader *reader, bool wrap)
{
    uint8_t oid[OID_SIZE_MAX];
    size_t size = read_value(reader, DER_OID, oid, sizeof(oid));

    for (size_t i = 0; i < CIPHERS; i++) {
        if (bytes_compare((struct bytes){oid, size}, oid_of_cipher(ciphers[i].key_size, wrap)) ==
            0) {
            return ciphers[i].key_size;
        }
    }
    return 0;
}

/* ---- the message ---- */

static void read_recipient(struct envelope_reader *reader, struct envelope *recipient)
{
    size_t wrapped_size;

    enter(reader, TAG_KEK_RECIPIENT);
    require(reader, read_number(reader) == KEK_VERSION, damaged);
    enter(reader, DER_SEQUENCE);
    recipient->id_size = read_value(reader, DER_OCTET_STRING, recipient->id, sizeof(recipient->id));
    while (peek(reader) != TAG_END) { /* a date, or another attribute of the key */
        skip(reader);
    }
    leave(reader);
    enter(reader, DER_SEQUENCE);
    recipient->wrapping_size = read_cipher(reader, true);
    require(reader, recipient->wrapping_size > 0, damaged);
    leave(reader);
    wrapped_size =
        read_value(reader, DER_OCTET_STRING, recipient->wrapped, sizeof(recipient->wrapped));
    require(reader, wrapped_size > ENVELOPE_WRAP_SIZE, damaged);
    recipient->key_size = wrapped_size - ENVELOPE_WRAP_SIZE;
    leave(reader);
}

static void read_recipients(struct envelope_reader *reader, struct envelope *envelope)
{
    bool found = false;

    enter(reader, TAG_SET);
    while (peek(reader) != TAG_END) {
        struct envelope recipient = {.id_size = 0};

        if (peek(reader) != TAG_KEK_RECIPIENT) {
            skip(reader);
            continue;
        }
        read_recipient(reader, &recipient);
        if (reader->err == QH_OK) {
            reader->take(reader->argument, &recipient);
        }
        if (!found) {
            *envelope = recipient;
        }
        found = true;
    }
    leave(reader);
    require(reader, found, "the message is not encrypted for an AES key; make it with " HOW);
}

static void read_algorithm(struct envelope_reader *reader, struct envelope *envelope)
{
    enter(reader, DER_SEQUENCE);
    envelope->key_size = read_cipher(reader, false);
    require(reader, envelope->key_size > 0,
            "the message is damaged, or not encrypted with AES-GCM; make it with " HOW);
    enter(reader, DER_SEQUENCE);
    require(reader,
            read_value(reader, DER_OCTET_STRING, envelope->nonce, ENVELOPE_NONCE_SIZE) ==
                ENVELOPE_NONCE_SIZE,
            damaged);
    envelope->tag_size = peek(reader) == DER_INTEGER ? read_number(reader) : ENVELOPE_TAG_SIZE_MIN;
    require(reader,
            envelope->tag_size >= ENVELOPE_TAG_SIZE_MIN &&
                envelope->tag_size <= ENVELOPE_TAG_SIZE_MAX,
            damaged);
    leave(reader);
    leave(reader);
}

QH_RESULT envelope_read_head(struct envelope_reader *reader, struct envelope *envelope)
{
    *envelope = (struct envelope){.id_size = 0};
    enter(reader, DER_SEQUENCE);
    require(reader, read_oid_is(reader, NID_id_smime_ct_authEnvelopedData), foreign);
    if (reader->err == QH_ECIPHERTEXT) {
        reader->problem = foreign;
    }
    enter(reader, DER_CONTEXT);
    enter(reader, DER_SEQUENCE);
    require(reader, read_number(reader) == 0, damaged);
    if (peek(reader) == DER_CONTEXT) { /* the certificates of the sender */
        skip(reader);
    }
    read_recipients(reader, envelope);
    enter(reader, DER_SEQUENCE);
    require(reader, read_oid_is(reader, NID_pkcs7_data), damaged);
    read_algorithm(reader, envelope);
    reader->in_chunks = peek(reader) == DER_CONTEXT;
    if (reader->in_chunks) {
        enter(reader, DER_CONTEXT);
    } else {
        reader->chunk_left = take(reader, TAG_CONTENT);
    }
    return reader->err;
}

QH_RESULT envelope_read_content(struct envelope_reader *reader, uint8_t *base, size_t room,
                                size_t *ret_size)
{
    size_t size;

    while (reader->chunk_left == 0 && reader->in_chunks && peek(reader) != TAG_END) {
        reader->chunk_left = take(reader, DER_OCTET_STRING);
    }
    require(reader, reader->chunk_left <= ENVELOPE_CONTENT_SIZE_MAX - reader->content_size,
            damaged);
    size = reader->chunk_left < room ? (size_t)reader->chunk_left : room;
    read_all(reader, base, size);
    if (reader->err == QH_OK) {
        reader->chunk_left -= size;
        reader->content_size += size;
        *ret_size = size;
    }
    return reader->err;
}

QH_RESULT envelope_read_tail(struct envelope_reader *reader, struct envelope *envelope)
{
    uint8_t more;

    if (reader->in_chunks) {
        leave(reader);
    }
    leave(reader);
    require(reader,
            read_value(reader, DER_OCTET_STRING, envelope->tag, sizeof(envelope->tag)) ==
                envelope->tag_size,
            damaged);
    while (reader->depth > 0) {
        leave(reader);
    }
    require(reader, read_some(reader, &more, 1) == 0,
            "other data follows the message; give exactly one message");
    return reader->err;
}
