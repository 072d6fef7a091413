/* Asks the nodes whether a key may be used. */
#include "client/api/verdict.h"

#include "base/clock.h"
#include "client/api/token.h"
#include "client/core/call_options.h"
#include "client/core/reason.h"
#include "crypto/key/key.h"

#define EARLY_MS 500u
/* A bit in the field refusal: the nodes were too busy for the last question. */
#define WAS_BUSY 0x10000

/* The module and the provider have one cluster in a process. */
static _Atomic uint64_t paused_until_ms;
static atomic_bool paused_without_node;

bool verdict_is_due(struct verdict *verdict)
{
    uint64_t now_ms = clock_monotonic_ms(), until_ms = atomic_load(&verdict->until_ms);

    return now_ms >= until_ms || (atomic_load(&verdict->refusal) & ~WAS_BUSY) != QUADHSM_OK ||
           (now_ms + EARLY_MS >= until_ms && !atomic_exchange(&verdict->renewing, true));
}

static bool is_paused(const struct quadhsm_token *token, uint64_t now_ms)
{
    return now_ms < atomic_load(&paused_until_ms) &&
           !(atomic_load(&paused_without_node) && token_has_ready_node(token));
}

static bool is_no_answer(int error)
{
    return error == QUADHSM_ECONN || error == QUADHSM_ETLS || error == QUADHSM_ETIMEOUT ||
           error == QUADHSM_EUNKNOWN || error == QUADHSM_ELOCKED || error == QUADHSM_ESTALE ||
           error == QUADHSM_ENOQUORUM;
}

/* These errors come before a node looks at the key, or in place of its result. */
static bool says_nothing(int error)
{
    return error == QUADHSM_ETICKET || error == QUADHSM_ENOLOGIN || error == QUADHSM_EPERM ||
           error == QUADHSM_ENOTENROLLED || error == QUADHSM_ENOMEM || error == QUADHSM_ESYSTEM ||
           error == QUADHSM_EUNRECORDED || error == QUADHSM_ECRASHED;
}

int verdict_ask(struct verdict *verdict, struct quadhsm_token *token,
                int (*request)(struct quadhsm_token *token, void *data), void *data)
{
    uint64_t now_ms = clock_monotonic_ms();
    struct call_options usual = call_options_of_thread();
    int first, error;

    if (is_paused(token, now_ms)) {
        atomic_fetch_and(&verdict->refusal, ~WAS_BUSY);
        return QUADHSM_OK;
    }
    call_options_set((struct call_options){.end_ms = now_ms + VERDICT_WAIT_MS});
    first = request(token, data);
    error = first == QUADHSM_ETICKET ? request(token, data) : first; /* now without a login */
    call_options_set(usual);
    if (error == QUADHSM_EBUSY) { /* A node answers, so wait as long as for any other use. */
        now_ms = clock_monotonic_ms();
        error = request(token, data);
    }
    if (error == QUADHSM_EBUSY) {
        atomic_fetch_or(&verdict->refusal, WAS_BUSY);
        atomic_store(&paused_until_ms, 0);
    } else if (is_no_answer(error)) {
        atomic_fetch_and(&verdict->refusal, ~WAS_BUSY);
        atomic_store(&paused_without_node, !token_has_ready_node(token));
        atomic_store(&paused_until_ms, now_ms + VERDICT_PAUSE_MS);
    } else {
        if (says_nothing(error)) {
            atomic_fetch_and(&verdict->refusal, ~WAS_BUSY);
        } else {
            atomic_store(&verdict->refusal, error == QUADHSM_EKEYUSE || error == QUADHSM_ENOTFOUND
                                                ? error
                                                : QUADHSM_OK);
        }
        atomic_store(&paused_until_ms, 0);
        atomic_store(&verdict->until_ms, now_ms + VERDICT_VALID_MS);
        atomic_store(&verdict->renewing, false);
    }
    return first == QUADHSM_ETICKET ? first : QUADHSM_OK;
}

int verdict_refusal(const struct verdict *verdict)
{
    int error = atomic_load(&verdict->refusal);

    if (error == WAS_BUSY && clock_monotonic_ms() >= atomic_load(&verdict->until_ms)) {
        return QUADHSM_EBUSY;
    }
    error &= ~WAS_BUSY;
    if (error == QUADHSM_EKEYUSE && !reason_is_given()) {
        reason_give(
            "a node has refused this use of the key; see its state with quadhsm key show KEY");
    }
    return error;
}

void verdict_inherit(struct verdict *verdict, const struct verdict *before, bool changed)
{
    atomic_store(&verdict->until_ms, changed ? 0 : atomic_load(&before->until_ms));
    atomic_store(&verdict->refusal, atomic_load(&before->refusal));
}

int verdict_request_use(struct quadhsm_token *token, void *data)
{
    const struct verdict_use *use = data;
    uint8_t out[KEY_RSA_BITS_MAX / 8];
    size_t size;

    if (use->kind == VERDICT_ENCRYPT) {
        return quadhsm_encrypt(token, use->key, use->mechanism, "\1", 1, out, sizeof out, &size);
    }
    /* A longer message would be a stream, which may outlast the wait. */
    size = use->data.size < USE_DATA_SIZE_MAX ? use->data.size : USE_DATA_SIZE_MAX;
    return quadhsm_verify(token, use->key, use->mechanism, use->data.base, size,
                          use->signature.base, use->signature.size);
}
