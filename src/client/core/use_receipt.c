/* Receipts of uses of keys. */
#include "client/core/use_receipt.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "client/quadhsm.h"

/* A thread's receipt is released with the thread. */
struct kept {
    size_t size;
    uint8_t bytes[];
};

static _Thread_local bool wanted;
static pthread_once_t once = PTHREAD_ONCE_INIT;
static pthread_key_t key;
static bool has_key;

/* The destructor is free() itself, because this library may be unloaded before the thread exits. */
static void make_key(void)
{
    has_key = pthread_key_create(&key, free) == 0;
}

static struct kept *kept_of_thread(void)
{
    (void)pthread_once(&once, make_key);
    return has_key ? pthread_getspecific(key) : NULL;
}

static void forget(void)
{
    struct kept *kept = kept_of_thread();

    if (kept != NULL) {
        (void)pthread_setspecific(key, NULL);
        free(kept);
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
    struct kept *kept;

    if (receipt == NULL) {
        return;
    }
    forget();
    kept = malloc(sizeof *kept + quadhsm__use_receipt__get_packed_size(receipt));
    if (kept == NULL) {
        return;
    }
    kept->size = quadhsm__use_receipt__pack(receipt, kept->bytes);
    if (!has_key || pthread_setspecific(key, kept) != 0) {
        free(kept);
    }
}

void quadhsm_want_receipt(void)
{
    wanted = true;
}

int quadhsm_take_receipt(void **ret_receipt, size_t *ret_size)
{
    struct kept *kept = kept_of_thread();
    void *copy;

    if (kept == NULL) {
        return QUADHSM_ENOTFOUND;
    }
    copy = malloc(kept->size);
    if (copy == NULL) {
        return QUADHSM_ENOMEM;
    }
    memcpy(copy, kept->bytes, kept->size);
    *ret_receipt = copy;
    *ret_size = kept->size;
    forget();
    return QUADHSM_OK;
}
