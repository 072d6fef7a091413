/* Remembers the shapes of served and of blamed requests. */
#include "client/policy/strike.h"

#include <stddef.h>
#include <string.h>

static uint64_t mix(uint64_t hash, uint64_t value)
{
    hash = (hash ^ value) * UINT64_C(0x9e3779b97f4a7c15);
    return hash ^ hash >> 32;
}

static size_t count_items(const Quadhsm__Request *request)
{
    return request->op_case == QUADHSM__REQUEST__OP_USE_MANY ? request->use_many->n_items : 1;
}

/* Returns NULL if the request is no use. */
static const Quadhsm__Use *use_of(const Quadhsm__Request *request, size_t index)
{
    if (request->op_case == QUADHSM__REQUEST__OP_USE_MANY) {
        return request->use_many->items[index]->use;
    }
    return request->op_case == QUADHSM__REQUEST__OP_USE ? request->use : NULL;
}

static uint64_t shape_of(const Quadhsm__Request *request, size_t index)
{
    const Quadhsm__Use *use = use_of(request, index);
    uint64_t hash =
        request->partition.len > 0 ? request->partition.data[0] : 0; /* ids are random */

    if (use == NULL) {
        return mix(hash << 32, request->op_case);
    }
    hash = mix(hash << 32, use->mechanism != NULL ? use->mechanism->type : 0);
    hash = mix(hash, (uint64_t)use->kind << 2 | (use->receipt ? 2u : 0u) | (use->ref != NULL));
    return mix(hash, use->data.len);
}

/* Returns 0 if the request is no use. */
static uint64_t data_of(const Quadhsm__Request *request, size_t index)
{
    const Quadhsm__Use *use = use_of(request, index);
    uint64_t hash = 0;

    for (size_t i = 0; use != NULL && i < use->data.len; i++) {
        hash = mix(hash + 1u, use->data.data[i]);
    }
    return hash;
}

static bool is_served(const struct strike_memory *memory, uint64_t shape)
{
    return (memory->served[shape % STRIKE_SHAPES / 64u] >> shape % 64u & 1u) != 0;
}

void strike_note_served(struct strike_memory *memory, const Quadhsm__Request *request)
{
    for (size_t i = 0; i < count_items(request); i++) {
        uint64_t shape = shape_of(request, i);

        memory->served[shape % STRIKE_SHAPES / 64u] |= UINT64_C(1) << shape % 64u;
    }
}

bool strike_is_familiar(const struct strike_memory *memory, const Quadhsm__Request *request)
{
    for (size_t i = 0; i < count_items(request); i++) {
        if (!is_served(memory, shape_of(request, i))) {
            return false;
        }
    }
    return true;
}

static bool has_blamed(const struct strike_memory *memory, uint64_t now_ms)
{
    return memory->blamed_ms != 0 && now_ms < memory->blamed_ms + STRIKE_MEMORY_MS;
}

void strike_note_blamed(struct strike_memory *memory, const Quadhsm__Request *request,
                        const struct strikes *strikes, uint64_t now_ms)
{
    const struct strike *first = &strikes->list[0];

    memory->several = has_blamed(memory, now_ms) && memory->blamed[0].node == first->node &&
                      memory->blamed[0].start == first->start &&
                      (memory->several || memory->blamed[1].node != strikes->list[1].node);
    memcpy(memory->blamed, strikes->list, sizeof memory->blamed);
    memory->blamed_ms = now_ms;
    memory->blamed_shape = shape_of(request, 0);
    memory->blamed_data = data_of(request, 0);
}

void strike_forget_blamed(struct strike_memory *memory)
{
    memory->blamed_ms = 0;
}

bool strike_is_like_blamed(const struct strike_memory *memory, const Quadhsm__Request *request,
                           uint64_t now_ms)
{
    if (!has_blamed(memory, now_ms)) {
        return false;
    }
    for (size_t i = 0; i < count_items(request); i++) {
        if (shape_of(request, i) == memory->blamed_shape &&
            (!is_served(memory, memory->blamed_shape) ||
             (memory->blamed_data != 0 && data_of(request, i) == memory->blamed_data))) {
            return true;
        }
    }
    return memory->several;
}
