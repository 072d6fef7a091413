/* Decides which certificate the client presents. */
#include "client/core/renewal_state.h"

#include <sodium.h>
#include <string.h>

#include "base/os/fork.h"
#include "base/os/memory.h"

struct renewal_post {
    uint8_t sum[RENEWAL_BOARD_SUM_SIZE];
    volatile uint32_t size; /* a reader loads it once, because another process may change it */
    uint8_t der[RENEWAL_BOARD_SIZE_MAX];
};

/* ---- certificates; inside the gate ---- */

static uint64_t unix_s(const ASN1_TIME *time)
{
    const struct tm epoch = {.tm_year = 70, .tm_mday = 1};
    struct tm fields;
    int days, seconds;

    if (ASN1_TIME_to_tm(time, &fields) != 1 ||
        OPENSSL_gmtime_diff(&days, &seconds, &epoch, &fields) != 1 || days < 0 || seconds < 0) {
        return 0;
    }
    return (uint64_t)days * 86400u + (uint64_t)seconds;
}

static uint64_t ends_unix_s(const X509 *certificate)
{
    return unix_s(X509_get0_notAfter(certificate));
}

static bool is_due(const X509 *certificate, uint64_t now_s)
{
    uint64_t from_s = unix_s(X509_get0_notBefore(certificate));
    uint64_t until_s = ends_unix_s(certificate);

    return until_s > from_s && now_s > from_s + (until_s - from_s) / 3 * 2;
}

static bool is_future(const X509 *certificate, uint64_t now_s)
{
    return unix_s(X509_get0_notBefore(certificate)) > now_s;
}

/* A successor has the same key, and either expires later or replaces a certificate that was issued
 * by a clock that was ahead. */
static bool is_successor(const X509 *newer, const X509 *older, uint64_t now_s)
{
    return EVP_PKEY_eq(X509_get0_pubkey(newer), X509_get0_pubkey(older)) == 1 &&
           (ends_unix_s(newer) > ends_unix_s(older) ||
            (is_future(older, now_s) && !is_future(newer, now_s) && ends_unix_s(newer) > now_s));
}

void renewal_state_open(struct renewal *renewal, X509 *certificate)
{
    fork_gate_enter();
    (void)X509_up_ref(certificate);
    fork_gate_leave();
    renewal->current = certificate;
    renewal->board =
        (struct renewal_board){.shared = memory_new_shared(sizeof(struct renewal_post))};
}

void renewal_state_close(struct renewal *renewal)
{
    fork_gate_enter();
    X509_free(renewal->current);
    X509_free(renewal->next);
    fork_gate_leave();
    if (renewal->board.shared != NULL) {
        memory_free_shared(renewal->board.shared, sizeof(struct renewal_post));
    }
    renewal->board.shared = NULL;
}

void renewal_state_replace(struct renewal *renewal, X509 *certificate)
{
    fork_gate_enter();
    (void)X509_up_ref(certificate);
    X509_free(renewal->current);
    X509_free(renewal->next);
    fork_gate_leave();
    renewal->current = certificate;
    renewal->next = NULL;
    renewal->ask_ms = 0;
    renewal->trouble[0] = '\0';
}

static const X509 *newest(const struct renewal *renewal)
{
    return renewal->next != NULL ? renewal->next : renewal->current;
}

bool renewal_state_take(struct renewal *renewal, X509 *certificate, uint64_t from_unix_s)
{
    bool taken;

    fork_gate_enter();
    taken = is_successor(certificate, newest(renewal), from_unix_s);
    if (taken) {
        X509_free(renewal->next);
        renewal->next = certificate;
        renewal->next_unix_s = from_unix_s;
    } else {
        X509_free(certificate);
    }
    fork_gate_leave();
    return taken;
}

X509 *renewal_state_present(struct renewal *renewal, uint64_t now_unix_s)
{
    fork_gate_enter();
    if (renewal->next != NULL &&
        (now_unix_s >= renewal->next_unix_s || now_unix_s >= ends_unix_s(renewal->current))) {
        X509_free(renewal->current);
        renewal->current = renewal->next;
        renewal->next = NULL;
    }
    (void)X509_up_ref(renewal->current);
    fork_gate_leave();
    return renewal->current;
}

bool renewal_state_is_due(const struct renewal *renewal, uint64_t now_unix_s)
{
    bool due;

    fork_gate_enter();
    due = is_due(newest(renewal), now_unix_s);
    fork_gate_leave();
    return due;
}

uint64_t renewal_state_ends_unix_s(const struct renewal *renewal)
{
    uint64_t ends_s;

    fork_gate_enter();
    ends_s = ends_unix_s(renewal->current);
    fork_gate_leave();
    return ends_s;
}

/* ---- the board ---- */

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
