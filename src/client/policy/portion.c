/* Fills portions, and judges their answers. */
#include "client/policy/portion.h"

#include "base/limits.h"
#include "client/policy/classify.h"

_Static_assert(PORTION_URGENT_SIZE_MAX <= KIND_BULKY_SIZE, "a bulky request has no deadline");

/* Return the bytes that grow with the caller's input. The result is at most a few times @most. */
static size_t size_of(const struct quadhsm_item *item, size_t most)
{
    const struct quadhsm_mechanism *mechanism = item->use.mechanism;
    const size_t parts[] = {
        item->use.data_size,         item->use.signature_size,
        mechanism->iv_size,          mechanism->aad_size,
        mechanism->label_size,       mechanism->public_data_size,
        mechanism->shared_data_size, mechanism->hkdf_salt_size,
        mechanism->info_size,        item->key != NULL ? item->key->session_size : 0,
    };
    size_t size = 0;

    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        size += parts[i] <= most ? parts[i] : most + 1;
    }
    return size;
}

bool portion_add(struct portion *portion, const struct quadhsm_item *item)
{
    size_t heavy_max = portion->urgent ? PORTION_URGENT_HEAVY_MAX : PORTION_HEAVY_MAX;
    size_t size_max = portion->urgent ? PORTION_URGENT_SIZE_MAX : PORTION_SIZE_MAX;
    enum kind_family family = kind_family(item->use.mechanism->type);
    size_t heavy = portion->heavy + (family != KIND_SYMMETRIC);
    size_t size = portion->size + (family == KIND_SLH_DSA ? size_max + 1 : size_of(item, size_max));

    if (portion->count > 0 &&
        (portion->count == USE_ITEMS_MAX || heavy > heavy_max || size > size_max)) {
        return false;
    }
    portion->count++;
    portion->heavy = heavy;
    portion->size = size;
    return true;
}

static enum kind_verdict verdict_of(uint32_t error)
{
    static const Quadhsm__Request use = {.op_case = QUADHSM__REQUEST__OP_USE};

    /* Other nodes are also asked before a login ends. */
    return error == QH_ETICKET ? KIND_ELSEWHERE : kind_verdict(&use, (enum qh_err)error);
}

bool portion_is_open(enum qh_err err)
{
    return err != QH_OK && verdict_of((uint32_t)err) != KIND_FINAL;
}

enum qh_err portion_judge(const Quadhsm__Request *request, bool behind, Quadhsm__Response *response)
{
    const Quadhsm__UseResults *list = response->use_results;
    Quadhsm__UseResult *best = NULL;
    char *detail = response->detail;

    if (response->result_case != QUADHSM__RESPONSE__RESULT_USE_RESULTS ||
        list->n_results != request->use_many->n_items) {
        return QH_EMALFORMED;
    }
    for (size_t i = 0; i < list->n_results; i++) {
        Quadhsm__UseResult *result = list->results[i];

        if (behind && result->error == QH_ENOTFOUND) {
            result->error = QH_ESTALE;
        }
        if (best == NULL || verdict_of(result->error) < verdict_of(best->error)) {
            best = result;
        }
    }
    if (best != NULL && verdict_of(best->error) != KIND_FINAL) {
        response->error = best->error;
        response->reason = best->reason;
        response->retry_after_ms = best->retry_after_ms;
        response->detail = best->detail;
        best->detail = detail;
    }
    return (enum qh_err)response->error;
}
