/* Reads and writes the frame of a CMS AuthEnvelopedData (RFC 5083) with AES-GCM (RFC 5084), whose
 * content key is wrapped by an AES key (KEKRecipientInfo, RFC 5652, 6.2.3). It does not encrypt.
 *
 * OpenSSL's CMS functions cannot do this work, because they need the bytes of the AES key, and read
 * a whole message into memory. Thread: one. */
#ifndef QH_CLI_USE_ENVELOPE_H
#define QH_CLI_USE_ENVELOPE_H

#include "base/bytes.h"
#include "base/err.h"

#define ENVELOPE_ID_SIZE_MAX 256u /* bytes of a key's identifier */
#define ENVELOPE_KEY_SIZE_MAX 32u /* bytes of a content key */
#define ENVELOPE_WRAP_SIZE 8u     /* bytes that wrapping adds to it */
#define ENVELOPE_NONCE_SIZE 12u
#define ENVELOPE_TAG_SIZE_MIN 12u
#define ENVELOPE_TAG_SIZE_MAX 16u
#define ENVELOPE_CONTENT_SIZE_MAX ((UINT64_C(1) << 36) - 32) /* bytes; NIST SP 800-38D, 5.2.1.1 */
#define ENVELOPE_FRAME_ROOM 512u
#define ENVELOPE_DEPTH_MAX 8u

struct envelope {
    uint8_t id[ENVELOPE_ID_SIZE_MAX]; /* of the AES key */
    size_t id_size;
    size_t wrapping_size; /* bytes of the AES key: 16, 24 or 32 */
    size_t key_size;      /* the same of the content key */
    uint8_t wrapped[ENVELOPE_KEY_SIZE_MAX + ENVELOPE_WRAP_SIZE];
    uint8_t nonce[ENVELOPE_NONCE_SIZE];
    uint8_t tag[ENVELOPE_TAG_SIZE_MAX];
    size_t tag_size;
};

/* A message is the head, any number of chunks, and the tail. The ciphertext of a chunk follows the
 * bytes of envelope_chunk(). Lengths are indefinite, so the size need not be known in advance. Each
 * result points into @frame. */
struct bytes envelope_head(const struct envelope *envelope, uint8_t frame[ENVELOPE_FRAME_ROOM]);
struct bytes envelope_chunk(size_t size, uint8_t frame[ENVELOPE_FRAME_ROOM]);
struct bytes envelope_tail(const struct envelope *envelope, uint8_t frame[ENVELOPE_FRAME_ROOM]);

/* The caller sets @read, @take and @argument, and zeroes the rest. */
struct envelope_reader {
    /* Read @room bytes, or fewer if the input ends. Returns false after an error. */
    bool (*read)(void *argument, void *base, size_t room, size_t *ret_size);
    /* Gets each recipient with an AES key. The envelope of the head has the first one. */
    void (*take)(void *argument, const struct envelope *recipient);
    void *argument;
    enum qh_err err;     /* the first error; it ends all reading */
    const char *problem; /* for a person, with QH_ECIPHERTEXT */

    uint64_t offset;
    uint64_t ends[ENVELOPE_DEPTH_MAX]; /* of the open elements; UINT64_MAX: indefinite */
    unsigned depth;
    bool has_next; /* the header of the next element has been read */
    uint8_t next_tag;
    uint64_t next_size;
    bool in_chunks;
    uint64_t chunk_left, content_size;
};

/* These functions read DER and BER, and are called in this order.
 * Errors: QH_ECIPHERTEXT, QH_EIO (@read has failed). */
QH_RESULT envelope_read_head(struct envelope_reader *reader, struct envelope *envelope);
/* Read up to @room bytes of the ciphertext. *ret_size is 0 at its end. */
QH_RESULT envelope_read_content(struct envelope_reader *reader, uint8_t *base, size_t room,
                                size_t *ret_size);
/* Read the tag, and check that the input ends. */
QH_RESULT envelope_read_tail(struct envelope_reader *reader, struct envelope *envelope);

#endif
