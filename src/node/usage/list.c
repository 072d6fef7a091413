/* The files of the usage log: their names and their frames. */
#include "node/usage/list.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/number.h"
#include "crypto/core/seal.h"

void usage_list_name(uint64_t number, char ret_name[USAGE_NAME_ROOM])
{
    (void)snprintf(ret_name, USAGE_NAME_ROOM, "%016" PRIx64, number);
}

static bool read_name(const char *name, uint64_t *ret_number)
{
    char same[USAGE_NAME_ROOM];
    uint64_t number = strtoull(name, NULL, 16);

    usage_list_name(number, same);
    *ret_number = number;
    return number > 0 && strcmp(name, same) == 0;
}

QH_RESULT usage_list_read(const char *folder, struct usage_list *ret_list)
{
    struct usage_list list = {0};
    DIR *stream = opendir(folder);
    struct dirent *entry;

    if (stream == NULL) {
        return err_from_errno(errno);
    }
    while ((entry = readdir(stream)) != NULL) {
        uint64_t number;

        if (!read_name(entry->d_name, &number)) {
            continue;
        }
        if (!ARRAY_GROW(list.numbers, list.count)) {
            free(list.numbers);
            (void)closedir(stream);
            return QH_ENOMEM;
        }
        list.numbers[list.count++] = number;
    }
    (void)closedir(stream);
    if (list.count > 0) {
        qsort(list.numbers, list.count, sizeof *list.numbers, number_compare);
    }
    *ret_list = list;
    return QH_OK;
}

void usage_seal_name(const uint8_t chain[AUDIT_CHAIN_SIZE], uint8_t ret_name[USAGE_SEAL_NAME_SIZE])
{
    memcpy(ret_name, "uses", 4);
    memcpy(ret_name + 4, chain, AUDIT_CHAIN_SIZE);
}

QH_RESULT usage_frames_begin(const struct usage_place *place, struct bytes file, uint8_t *room,
                             struct usage_frames *ret_frames)
{
    struct usage_frames frames = {.place = place, .room = room};
    struct bytes magic, chain;

    bytes_reader_init(&frames.rest, file.base, file.size);
    magic = bytes_read_span(&frames.rest, sizeof USAGE_FILE_MAGIC - 1);
    chain = bytes_read_span(&frames.rest, AUDIT_CHAIN_SIZE);
    if (frames.rest.failed || memcmp(magic.base, USAGE_FILE_MAGIC, magic.size) != 0) {
        return QH_EMALFORMED;
    }
    memcpy(frames.chain, chain.base, sizeof frames.chain);
    *ret_frames = frames;
    return QH_OK;
}

bool usage_frames_next(struct usage_frames *frames, struct bytes *ret_sealed)
{
    struct bytes_reader rest = frames->rest;
    uint32_t size = bytes_read_u32(&rest);
    struct bytes sealed = bytes_read_span(&rest, size);

    if (rest.failed || size < SEAL_OVERHEAD || size > USAGE_GROUP_SIZE_MAX + SEAL_OVERHEAD) {
        return false;
    }
    frames->rest = rest;
    *ret_sealed = sealed;
    return true;
}

QH_RESULT usage_frames_open(const struct usage_frames *frames, struct bytes sealed,
                            uint64_t *ret_first, struct usage_group *ret_group)
{
    uint8_t name[USAGE_SEAL_NAME_SIZE];
    struct seal_place place = {frames->place->cluster, {name, sizeof name}, 0};
    uint64_t first;
    size_t size;
    enum qh_err err = seal_counter(sealed, &first);

    usage_seal_name(frames->chain, name);
    if (err == QH_OK) {
        err = seal_open(frames->place->key, &place, sealed, frames->room, USAGE_GROUP_SIZE_MAX,
                        &size);
    }
    if (err == QH_OK) {
        err = usage_group_read((struct bytes){frames->room, size}, ret_group);
    }
    if (err == QH_OK) {
        *ret_first = first;
    }
    return err;
}
