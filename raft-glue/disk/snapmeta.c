/* Reads and writes raft_uv's files snapshot-TERM-INDEX-TIME.meta (0.15.0) without libraft. */
#include "raft-glue/disk/snapmeta.h"

#include <raft.h>
#include <stdlib.h>
#include <string.h>

#include "base/limits.h"
#include "raft-glue/base/crc32.h"

#define FORMAT 1u
#define HEAD_SIZE 32u /* before the configuration */
#define SUMMED_AT 16u /* offset of the first byte that the CRC covers */
#define CONFIGURATION_VERSION 1u
#define ALIGNMENT 8u

static bool read_server(struct bytes_reader *reader)
{
    uint64_t id = bytes_read_u64(reader);
    const uint8_t *end;

    if (reader->failed || id == 0 || reader->left == 0) {
        return false;
    }
    end = memchr(reader->next, 0, reader->left);
    if (end == NULL) {
        return false;
    }
    (void)bytes_read_span(reader, (size_t)(end - reader->next) + 1);
    return bytes_read_u8(reader) <= RAFT_SPARE && !reader->failed;
}

bool snapmeta_configuration_valid(struct bytes encoded)
{
    struct bytes_reader reader;
    uint64_t count;

    bytes_reader_init(&reader, encoded.base, encoded.size);
    if (bytes_read_u8(&reader) != CONFIGURATION_VERSION) {
        return false;
    }
    count = bytes_read_u64(&reader);
    if (reader.failed || count == 0 || count > NODES_MAX) {
        return false;
    }
    for (uint64_t i = 0; i < count; i++) {
        if (!read_server(&reader)) {
            return false;
        }
    }
    return reader.left < ALIGNMENT;
}

const char *snapmeta_check(struct bytes file, uint64_t *ret_configuration_index)
{
    struct bytes configuration;
    struct bytes_reader reader;
    uint64_t stored;
    uint64_t index;
    uint64_t size;

    bytes_reader_init(&reader, file.base, file.size);
    if (bytes_read_u64(&reader) != FORMAT) {
        return "it does not begin with a known format";
    }
    stored = bytes_read_u64(&reader);
    index = bytes_read_u64(&reader);
    size = bytes_read_u64(&reader);
    if (reader.failed || size != reader.left) {
        return "it has the wrong size";
    }
    if (crc32_update(0, file.base + SUMMED_AT, file.size - SUMMED_AT) != stored) {
        return "its checksum is wrong";
    }
    configuration = bytes_read_span(&reader, (size_t)size);
    if (index == 0 || !snapmeta_configuration_valid(configuration)) {
        return "its configuration cannot be read";
    }
    *ret_configuration_index = index;
    return NULL;
}

QH_RESULT snapmeta_decode(struct bytes file, struct raft_configuration *configuration,
                          uint64_t *ret_configuration_index)
{
    struct bytes_reader reader;
    uint64_t index = 0;

    if (snapmeta_check(file, &index) != NULL) {
        return QH_ECORRUPT;
    }
    bytes_reader_init(&reader, file.base + HEAD_SIZE + 1, file.size - HEAD_SIZE - 1);
    for (uint64_t left = bytes_read_u64(&reader); left > 0; left--) {
        uint64_t id = bytes_read_u64(&reader);
        const char *name = (const char *)reader.next;
        int rv;

        (void)bytes_read_span(&reader, strlen(name) + 1);
        rv = raft_configuration_add(configuration, id, name, bytes_read_u8(&reader));
        if (rv != 0) {
            return rv == RAFT_NOMEM ? QH_ENOMEM : QH_ECORRUPT;
        }
    }
    *ret_configuration_index = index;
    return QH_OK;
}

static size_t configuration_size(const struct raft_configuration *configuration)
{
    size_t size = sizeof(uint8_t) + sizeof(uint64_t);

    for (unsigned i = 0; i < configuration->n; i++) {
        size += sizeof(uint64_t) + strlen(configuration->servers[i].address) + 1 + sizeof(uint8_t);
    }
    return (size + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
}

static void write_configuration(struct bytes_writer *writer,
                                const struct raft_configuration *configuration)
{
    bytes_write_u8(writer, CONFIGURATION_VERSION);
    bytes_write_u64(writer, configuration->n);
    for (unsigned i = 0; i < configuration->n; i++) {
        const struct raft_server *server = &configuration->servers[i];

        bytes_write_u64(writer, server->id);
        bytes_write_span(writer, server->address, strlen(server->address) + 1);
        bytes_write_u8(writer, (uint8_t)server->role);
    }
}

QH_RESULT snapmeta_encode(const struct raft_configuration *configuration, uint64_t index,
                          struct buffer *ret_file)
{
    size_t size = HEAD_SIZE + configuration_size(configuration);
    uint8_t *base = calloc(1, size); /* the padding is zero */
    struct bytes_writer writer;

    if (base == NULL) {
        return QH_ENOMEM;
    }
    bytes_writer_init(&writer, base + SUMMED_AT, size - SUMMED_AT);
    bytes_write_u64(&writer, index);
    bytes_write_u64(&writer, size - HEAD_SIZE);
    write_configuration(&writer, configuration);
    bytes_writer_init(&writer, base, SUMMED_AT);
    bytes_write_u64(&writer, FORMAT);
    bytes_write_u64(&writer, crc32_update(0, base + SUMMED_AT, size - SUMMED_AT));
    *ret_file = (struct buffer){base, size};
    return QH_OK;
}
