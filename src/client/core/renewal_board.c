/* Keeps one certificate in memory that fork() does not copy. */
#include "client/core/renewal_board.h"

#include <sodium.h>
#include <string.h>

#include "base/os/memory.h"

struct renewal_post {
    uint8_t sum[RENEWAL_BOARD_SUM_SIZE];
    volatile uint32_t size; /* a reader loads it once, because another process may change it */
    uint8_t der[RENEWAL_BOARD_SIZE_MAX];
};

void renewal_board_init(struct renewal_board *board)
{
    *board = (struct renewal_board){.shared = memory_new_shared(sizeof *board->shared)};
}

void renewal_board_close(struct renewal_board *board)
{
    if (board->shared != NULL) {
        memory_free_shared(board->shared, sizeof *board->shared);
    }
    board->shared = NULL;
}

void renewal_board_post(struct renewal_board *board, struct bytes der)
{
    struct renewal_post *post = board->shared;

    if (post == NULL || der.size > RENEWAL_BOARD_SIZE_MAX) {
        return;
    }
    memcpy(post->der, der.base, der.size);
    post->size = (uint32_t)der.size;
    (void)crypto_generichash(post->sum, sizeof post->sum, der.base, der.size, NULL, 0);
}

bool renewal_board_read(struct renewal_board *board, struct buffer *ret_der)
{
    const struct renewal_post *post = board->shared;
    size_t size = post != NULL ? post->size : 0;
    uint8_t sum[RENEWAL_BOARD_SUM_SIZE];
    struct buffer der;

    if (size == 0 || size > RENEWAL_BOARD_SIZE_MAX ||
        sodium_memcmp(post->sum, board->seen, sizeof sum) == 0 || buffer_new(size, &der) != QH_OK) {
        return false;
    }
    memcpy(der.base, post->der, size);
    (void)crypto_generichash(sum, sizeof sum, der.base, size, NULL, 0);
    if (sodium_memcmp(post->sum, sum, sizeof sum) != 0) {
        buffer_free(&der);
        return false;
    }
    memcpy(board->seen, sum, sizeof sum);
    *ret_der = der;
    return true;
}
