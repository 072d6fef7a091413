/* Receipts of uses of keys. */
#include "client/core/use_receipt.h"

#include <stdlib.h>
#include <string.h>

#include "base/os/thread.h"
#include "client/quadhsm.h"

/* A thread's receipt is released with the thread. */
struct receipt {
    size_t size;
    uint8_t bytes[];
};

static _Thread_local bool wanted;
static struct thread_once once;
static struct thread_slot slot;
static bool has_slot;

static void make_slot(void)
{
    has_slot = thread_slot_init(&slot);
}

static struct receipt *receipt_of_thread(void)
{
    thread_once(&once, make_slot);
    return has_slot ? thread_slot_get(&slot) : NULL;
}

static void forget(void)
{
    struct receipt *stored = receipt_of_thread();

    if (stored != NULL) {
        (void)thread_slot_set(&slot, NULL);
        free(stored);
    }
}

bool use_receipt_begin(void)
{
    bool was_wanted = wanted;

    if (was_wanted) {
        forget();
    }
    wanted = false;
    return was_wanted;
}

void use_receipt_keep(const Quadhsm__Response *response)
{
    const Quadhsm__UseReceipt *receipt = response->result_case == QUADHSM__RESPONSE__RESULT_OUTPUT
                                             ? response->output->receipt
                                             : NULL;
    struct receipt *stored;

    if (receipt == NULL) {
        return;
    }
    forget();
    stored = malloc(sizeof *stored + quadhsm__use_receipt__get_packed_size(receipt));
    if (stored == NULL) {
        return;
    }
    stored->size = quadhsm__use_receipt__pack(receipt, stored->bytes);
    if (!has_slot || !thread_slot_set(&slot, stored)) {
        free(stored);
    }
}

void quadhsm_want_receipt(void)
{
    wanted = true;
}

int quadhsm_take_receipt(void **ret_receipt, size_t *ret_size)
{
    struct receipt *stored = receipt_of_thread();
    void *copy;

    if (stored == NULL) {
        return QUADHSM_ENOTFOUND;
    }
    copy = malloc(stored->size);
    if (copy == NULL) {
        return QUADHSM_ENOMEM;
    }
    memcpy(copy, stored->bytes, stored->size);
    *ret_receipt = copy;
    *ret_size = stored->size;
    forget();
    return QUADHSM_OK;
}
