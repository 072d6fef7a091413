/* Defines the exported functions that use a handle. Each runs its implementation as a guest
 * (client/core/guest.h). */
#include "client/api/entry.h"

#include "base/forward.h"
#include "base/shield.h"
#include "client/api/functions.h"
#include "client/api/token.h"
#include "client/cluster/handle.h"
#include "client/core/guest.h"
#include "client/core/notice.h"

static bool handle_works(const struct quadhsm *handle)
{
    if (handle != NULL && handle_is_broken(handle)) {
        guest_explain();
        return false;
    }
    return true;
}

bool entry_token_works(const struct quadhsm_token *token)
{
    return token == NULL || handle_works(token_handle(token));
}

#define WORKS(owner)                                \
    _Generic((owner), struct quadhsm *              \
             : handle_works, struct quadhsm_token * \
             : entry_token_works)(owner)

int entry_end(int result)
{
    guest_end();
    return result;
}

void entry_end_failed(const char *function)
{
    guest_end_failed();
    if (!shield_is_closed()) {
        notice_failure("%s: %s", function, quadhsm_error_detail());
    }
}

#define DEFINE(name, count, ...)                               \
    ENTRY_DEFINE(int, name, (PARAMETERS_##count(__VA_ARGS__)), \
                 WORKS(a) ? impl_##name(ARGUMENTS_##count) : QUADHSM_ESYSTEM, QUADHSM_ESYSTEM)

/* clang-format off */
CLIENT_FUNCTIONS_TABLE(DEFINE)
ENTRY_DEFINE(int, quadhsm_open, (const char *a, struct quadhsm **b), impl_quadhsm_open(a, b),
          QUADHSM_ESYSTEM)
ENTRY_DEFINE(enum quadhsm_role, quadhsm_token_role, (struct quadhsm_token *a),
          WORKS(a) ? impl_quadhsm_token_role(a) : QUADHSM_ROLE_NONE, QUADHSM_ROLE_NONE)
static ENTRY_DEFINE(int, use_many, (struct quadhsm_token *a, struct quadhsm_item *b, size_t c),
                 WORKS(a) ? impl_quadhsm_use_many(a, b, c) : QUADHSM_ESYSTEM, QUADHSM_ESYSTEM)
ENTRY_DEFINE_VOID(quadhsm_logout, struct quadhsm_token *, WORKS(a))
ENTRY_DEFINE_VOID(quadhsm_forbid_threads, struct quadhsm *, WORKS(a))
ENTRY_DEFINE_VOID(quadhsm_close, struct quadhsm *, a != NULL)
ENTRY_DEFINE_VOID(quadhsm_token_close, struct quadhsm_token *, a != NULL)
    /* clang-format on */

    /* No item may look successful if the call cannot begin, or jumps to its shield. */
    int quadhsm_use_many(struct quadhsm_token *token, struct quadhsm_item *items, size_t count)
{
    for (size_t i = 0; items != NULL && i < count; i++) {
        items[i].error = QUADHSM_ESYSTEM;
        items[i].used = (struct quadhsm_used){.size = 0};
        if (items[i].detail != NULL && items[i].detail_room > 0) {
            items[i].detail[0] = '\0';
        }
    }
    return use_many(token, items, count);
}
