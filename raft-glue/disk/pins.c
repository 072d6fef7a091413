/* The table of pins, and its file. */
#include "raft-glue/disk/pins.h"

#include <sodium.h>
#include <string.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/os/folder.h"
#include "base/scoped.h"

#define MAGIC_SIZE 8u
#define CHECKSUM_SIZE 32u
#define PIN_SIZE (8u + FINGERPRINT_SIZE)
#define EMPTY_SIZE (MAGIC_SIZE + 8u + PINS_VERIFIER_SIZE + CHECKSUM_SIZE)
#define FILE_SIZE_MAX (EMPTY_SIZE + PINS_ROOM * PIN_SIZE)

static const uint8_t magic[MAGIC_SIZE] = {'Q', 'H', 'P', 'I', 'N', 'S', 0, 1};

const uint8_t *pins_find(const struct pins *pins, uint64_t id)
{
    for (size_t i = 0; i < pins->count; i++) {
        if (pins->list[i].id == id) {
            return pins->list[i].hash;
        }
    }
    return NULL;
}

void pins_add(struct pins *pins, uint64_t id, const uint8_t *hash)
{
    if (hash != NULL && pins->count < PINS_ROOM && pins_find(pins, id) == NULL) {
        pins->list[pins->count].id = id;
        memcpy(pins->list[pins->count++].hash, hash, FINGERPRINT_SIZE);
    }
}

bool pins_is_keyless(const struct pins *pins, enum node_kind kind, bool proved)
{
    bool needs_proof = pins->count > 0 && !sodium_is_zero(pins->verifier, sizeof pins->verifier);

    return !node_kind_has_master_key(kind) || (needs_proof && !proved);
}

static struct bytes encode(uint64_t id, const struct pins *pins, uint8_t ret_file[FILE_SIZE_MAX])
{
    uint8_t sum[CHECKSUM_SIZE];
    struct bytes_writer writer;

    bytes_writer_init(&writer, ret_file, FILE_SIZE_MAX);
    bytes_write_span(&writer, magic, sizeof magic);
    bytes_write_u64(&writer, id);
    bytes_write_span(&writer, pins->verifier, sizeof pins->verifier);
    for (size_t i = 0; i < pins->count; i++) {
        bytes_write_u64(&writer, pins->list[i].id);
        bytes_write_span(&writer, pins->list[i].hash, FINGERPRINT_SIZE);
    }
    (void)crypto_generichash(sum, sizeof sum, ret_file, writer.size, NULL, 0);
    bytes_write_span(&writer, sum, sizeof sum);
    QH_ASSERT(!writer.failed);
    return (struct bytes){ret_file, writer.size};
}

/* A file is sound if its table encodes to the same bytes. */
static QH_RESULT decode(struct bytes file, uint64_t id, struct pins *ret_pins)
{
    uint8_t expected[FILE_SIZE_MAX];
    struct bytes_reader reader;
    struct pins pins = {0};

    if (file.size < EMPTY_SIZE) {
        return QH_ECORRUPT;
    }
    bytes_reader_init(&reader, file.base, file.size - CHECKSUM_SIZE);
    (void)bytes_read_span(&reader, MAGIC_SIZE + sizeof id);
    memcpy(pins.verifier, bytes_read_span(&reader, PINS_VERIFIER_SIZE).base, PINS_VERIFIER_SIZE);
    while (reader.left >= PIN_SIZE) {
        uint64_t peer = bytes_read_u64(&reader);

        pins_add(&pins, peer, bytes_read_span(&reader, FINGERPRINT_SIZE).base);
    }
    if (bytes_compare(encode(id, &pins, expected), file) != 0) {
        return QH_ECORRUPT;
    }
    *ret_pins = pins;
    return QH_OK;
}

QH_RESULT pins_load(const char *dir, uint64_t id, struct pins *ret_pins)
{
    SCOPED(buffer_free) struct buffer file = {0};
    enum qh_err err = folder_read(dir, PINS_FILE, FILE_SIZE_MAX, &file);

    return err == QH_OK ? decode(buffer_bytes(file), id, ret_pins) : err;
}

QH_RESULT pins_store(const char *dir, uint64_t id, const struct pins *pins)
{
    uint8_t file[FILE_SIZE_MAX];

    return folder_replace(dir, PINS_FILE, encode(id, pins, file));
}
