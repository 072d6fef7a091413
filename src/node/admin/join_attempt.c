/* The value that links a node's attempts to join. */
#include "node/admin/join_attempt.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "raft-glue/base/diskio.h"

#define ATTEMPT_FILE "join-attempt"

QH_RESULT join_attempt_obtain(const char *dir, uint8_t ret_attempt[JOIN_ATTEMPT_SIZE])
{
    uint8_t *base = NULL;
    size_t size = 0;
    int dir_fd;
    enum qh_err err = diskio_open_dir(dir, NULL, &dir_fd);

    if (err != QH_OK) {
        return err;
    }
    if (diskio_read(dir_fd, ATTEMPT_FILE, JOIN_ATTEMPT_SIZE, &base, &size) == QH_OK &&
        size == JOIN_ATTEMPT_SIZE) {
        memcpy(ret_attempt, base, size);
    } else {
        randombytes_buf(ret_attempt, JOIN_ATTEMPT_SIZE);
        err = diskio_replace(dir_fd, ATTEMPT_FILE, (struct bytes){ret_attempt, JOIN_ATTEMPT_SIZE});
    }
    free(base);
    (void)close(dir_fd);
    return err;
}

void join_attempt_end(const char *dir)
{
    int dir_fd;

    if (diskio_open_dir(dir, NULL, &dir_fd) == QH_OK) {
        (void)unlinkat(dir_fd, ATTEMPT_FILE, 0);
        (void)close(dir_fd);
    }
}

bool join_attempt_hash(const Quadhsm__Join *join, uint8_t ret_hash[JOIN_ATTEMPT_SIZE])
{
    crypto_hash_sha256_state state;

    if (join->attempt.len != JOIN_ATTEMPT_SIZE) {
        return false;
    }
    (void)crypto_hash_sha256_init(&state);
    (void)crypto_hash_sha256_update(&state, join->attempt.data, join->attempt.len);
    (void)crypto_hash_sha256_update(&state, (const uint8_t *)join->node, strlen(join->node));
    (void)crypto_hash_sha256_final(&state, ret_hash);
    return true;
}
