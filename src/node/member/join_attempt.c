/* The value that links a node's attempts to join. */
#include "node/member/join_attempt.h"

#include <sodium.h>
#include <string.h>

#include "base/os/folder.h"
#include "base/scoped.h"

#define ATTEMPT_FILE "join-attempt"

QH_RESULT join_attempt_obtain(const char *dir, uint8_t ret_attempt[JOIN_ATTEMPT_SIZE])
{
    SCOPED(buffer_free) struct buffer file = {0};
    enum qh_err err = folder_read(dir, ATTEMPT_FILE, JOIN_ATTEMPT_SIZE, &file);

    if (err == QH_OK && file.size == JOIN_ATTEMPT_SIZE) {
        memcpy(ret_attempt, file.base, file.size);
        return QH_OK;
    }
    randombytes_buf(ret_attempt, JOIN_ATTEMPT_SIZE);
    return folder_replace(dir, ATTEMPT_FILE, (struct bytes){ret_attempt, JOIN_ATTEMPT_SIZE});
}

void join_attempt_end(const char *dir)
{
    (void)!folder_remove(dir, ATTEMPT_FILE);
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
