/* Lets a majority confirm reads. */
#include "client/api/latest.h"

#include <stdio.h>

#include "base/clock.h"
#include "client/api/token.h"
#include "client/core/error.h"
#include "client/core/haste.h"
#include "wire/frame.h"

static _Thread_local bool wanted;

void latest_for_thread(bool on)
{
    wanted = on;
}

bool latest_is_absent(enum qh_err err, const Quadhsm__Response *response)
{
    return err == QH_ENOTFOUND ||
           (err == QH_OK && response->result_case == QUADHSM__RESPONSE__RESULT_OBJECTS &&
            response->objects->n_objects == 0);
}

static QH_RESULT call_majority(struct quadhsm_token *token, Quadhsm__Request *request,
                               Quadhsm__Response **ret_response)
{
    Quadhsm__Level level = request->level;
    enum qh_err err;

    request->level = QUADHSM__LEVEL__LEVEL_LINEARIZABLE;
    err = token_call(token, request, ret_response);
    request->level = level;
    return err;
}

static bool lacks_majority(enum qh_err err)
{
    return err == QH_ENOQUORUM || err == QH_ETIMEOUT;
}

QH_RESULT latest_call(struct quadhsm_token *token, Quadhsm__Request *request,
                      Quadhsm__Response **ret_response)
{
    if (wanted) {
        struct haste usual = haste_of_thread(), brief = usual;
        enum qh_err err;

        brief.end_ms = usual.end_ms != 0 ? usual.end_ms : clock_monotonic_ms() + LATEST_WAIT_MS;
        haste_set(brief);
        err = call_majority(token, request, ret_response);
        haste_set(usual);
        if (!lacks_majority(err)) {
            return err;
        }
        error_clear();
    }
    return token_call(token, request, ret_response);
}

QH_RESULT latest_call_if_absent(struct quadhsm_token *token, Quadhsm__Request *request,
                                Quadhsm__Response **ret_response)
{
    Quadhsm__Response *first = NULL, *second = NULL;
    enum qh_err again, err = token_call(token, request, &first);
    char detail[512];

    if (!latest_is_absent(err, first)) {
        *ret_response = first;
        return err;
    }
    (void)snprintf(detail, sizeof detail, "%s", quadhsm_error_detail());
    again = call_majority(token, request, &second);
    if (lacks_majority(again)) {
        error_set_detail("%s", detail);
        *ret_response = first;
        return err;
    }
    wire_message_free(first != NULL ? &first->base : NULL);
    *ret_response = second;
    return again;
}
