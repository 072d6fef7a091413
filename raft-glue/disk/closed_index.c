/* The file that remembers the last index of the closed segments. */
#include "raft-glue/disk/closed_index.h"

#include <sodium.h>
#include <string.h>

#include "base/os/folder.h"
#include "base/scoped.h"
#include "raft-glue/disk/sector.h"

#define MAGIC "QHCLOSED"
#define MAGIC_SIZE 8u
#define VERSION 1u
#define CHECKSUM_SIZE 32u
#define SUMMED_SIZE (CLOSED_INDEX_SIZE - CHECKSUM_SIZE)

static QH_RESULT decode(struct bytes content, uint64_t *ret_index)
{
    uint8_t sum[CHECKSUM_SIZE];
    struct bytes_reader reader;
    uint32_t version;

    if (content.size != CLOSED_INDEX_SIZE || memcmp(content.base, MAGIC, MAGIC_SIZE) != 0) {
        return QH_ECORRUPT;
    }
    (void)crypto_generichash(sum, sizeof sum, content.base, SUMMED_SIZE, NULL, 0);
    if (sodium_memcmp(sum, content.base + SUMMED_SIZE, CHECKSUM_SIZE) != 0) {
        return QH_ECORRUPT;
    }
    bytes_reader_init(&reader, content.base + MAGIC_SIZE, SUMMED_SIZE - MAGIC_SIZE);
    version = bytes_read_u32(&reader);
    (void)bytes_read_u32(&reader);
    if (version != VERSION) {
        return QH_EVERSION;
    }
    *ret_index = bytes_read_u64(&reader);
    return QH_OK;
}

QH_RESULT closed_index_read(int dir_fd, uint64_t *ret_index)
{
    SCOPED(buffer_free) struct buffer file = {0};
    enum qh_err err = folder_read_at(dir_fd, CLOSED_INDEX_NAME, CLOSED_INDEX_SIZE, &file);

    if (err == QH_ENOTFOUND) {
        *ret_index = 0;
        return QH_OK;
    }
    if (err != QH_OK) {
        return err == QH_ELIMIT ? QH_ECORRUPT : err;
    }
    return decode(buffer_bytes(file), ret_index);
}

QH_RESULT closed_index_write(int dir_fd, uint64_t index)
{
    uint8_t sector[SECTOR_SIZE];

    /* The file is the beginning of a sector whose number is the index. */
    sector_encode(MAGIC, index, NULL, 0, sector);
    return folder_replace_at(dir_fd, CLOSED_INDEX_NAME, (struct bytes){sector, CLOSED_INDEX_SIZE});
}
