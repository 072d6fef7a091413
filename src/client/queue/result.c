/* Copies an answer or an error into one block of memory. */
#include "client/queue/result.h"

#include <stdlib.h>
#include <string.h>

#include "client/api/use_item.h"
#include "client/core/error.h"
#include "wire/frame.h"

struct result result_of_code(int error)
{
    return (struct result){.shown = {.error = error, .detail = "", .node = ""}};
}

/* Allocate @size bytes, and put the node's name behind them. Returns NULL without memory. */
static uint8_t *allocate(struct result *result, size_t size)
{
    const char *node = quadhsm_last_node();
    size_t node_size = strlen(node) + 1;

    if (buffer_new(size + node_size, &result->memory) != QH_OK) {
        return NULL;
    }
    result->shown.node = memcpy(result->memory.base + size, node, node_size);
    return result->memory.base;
}

struct result result_of_error(enum qh_err err)
{
    struct result result = result_of_code(error_public(err));
    const char *detail = quadhsm_error_detail();
    size_t size = strlen(detail) + 1;
    uint8_t *base = allocate(&result, size);

    if (base != NULL) {
        result.shown.detail = memcpy(base, detail, size);
    }
    if (err == QH_EBUSY) {
        result.shown.retry_after_ms = quadhsm_error_retry_after_ms();
    }
    return result;
}

struct result result_of_output(const Quadhsm__Use *use, const Quadhsm__Output *output)
{
    static const Quadhsm__Output nothing;
    struct result result = result_of_code(QUADHSM_OK);
    struct quadhsm_result *shown = &result.shown;
    uint8_t *base;

    if (output == NULL && use->kind == QUADHSM__USE_KIND__USE_VERIFY) {
        output = &nothing;
    }
    if (output == NULL ||
        (use->ref == NULL && use_item_take_version(output, &shown->used) != QH_OK)) {
        return result_of_code(error_public(QH_EMALFORMED));
    }
    shown->used.size = output->data.len;
    if (output->receipt != NULL) {
        shown->receipt_size = quadhsm__use_receipt__get_packed_size(output->receipt);
    }
    base = allocate(&result, shown->used.size + shown->receipt_size);
    if (base == NULL) {
        return result_of_code(QUADHSM_ENOMEM);
    }
    shown->out = output->data.len > 0 ? memcpy(base, output->data.data, output->data.len) : base;
    if (output->receipt != NULL) {
        shown->receipt = base + output->data.len;
        (void)quadhsm__use_receipt__pack(output->receipt, base + output->data.len);
    }
    return result;
}

void result_close(struct result *result)
{
    wire_free(result->memory.base, result->memory.size);
    *result = (struct result){0};
}

void quadhsm_result_free(struct quadhsm_result *result)
{
    if (result != NULL) {
        result_close((struct result *)(void *)result);
        free(result);
    }
}
