/* Asks whether partitions are served. See serving.h. */
#include "client/api/serving.h"

#include <string.h>

#include "base/clock.h"
#include "client/call/latest.h"
#include "client/call/call.h"
#include "client/cluster/handle.h"
#include "client/cluster/renewal.h"
#include "client/core/error.h"
#include "client/core/message.h"
#include "wire/frame.h"

#define PASSES 3u

static QH_RESULT call_briefly(struct quadhsm *handle, Quadhsm__Request *request, bool fail_fast,
                              Quadhsm__Response **ret_response)
{
    enum qh_err err;

    request->level = QUADHSM__LEVEL__LEVEL_SESSION; /* the handle's level may need a majority */
    request->confirm = QUADHSM__CONFIRM__CONFIRM_NOTHING;
    call_options_set((struct call_options){
        .end_ms = latest_end_ms(NULL), .any_revision = true, .fail_fast = fail_fast});
    err = client_call(handle, request, ret_response);
    call_options_set((struct call_options){0});
    return err;
}

/* Older nodes have no health check, but they check the client and the partition of any request
 * before they miss its login. Newer nodes also answer this form, so it suits a mixed cluster. */
static QH_RESULT check_in_older_form(struct quadhsm *handle, const Quadhsm__Slot *slot,
                                     bool fail_fast)
{
    Quadhsm__UserList list = QUADHSM__USER_LIST__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(USER_LIST, user_list, &list);
    MESSAGE_SCOPED Quadhsm__Response *response = NULL;
    enum qh_err err;

    request.partition = slot->partition;
    err = call_briefly(handle, &request, fail_fast, &response);
    return err == QH_ENOLOGIN ? QH_OK : err;
}

static QH_RESULT check_partition(struct quadhsm *handle, const Quadhsm__Slot *slot, bool fail_fast)
{
    Quadhsm__HealthCheck check = QUADHSM__HEALTH_CHECK__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(HEALTH_CHECK, health_check, &check);
    MESSAGE_SCOPED Quadhsm__Response *response = NULL;
    enum qh_err err;

    request.partition = slot->partition;
    err = call_briefly(handle, &request, fail_fast, &response);
    return err == QH_EUNSUPPORTED ? check_in_older_form(handle, slot, fail_fast) : err;
}

/* A partition that fails may take long for it. So the one that was asked last comes first, and
 * those with a maximum staleness come last. */
static unsigned pass_of(const Quadhsm__SlotList *slots, size_t index, size_t last)
{
    return index == last ? 0 : slots->slots[index]->max_staleness_s == 0 ? 1 : 2;
}

static QH_RESULT check_any(struct quadhsm *handle, const Quadhsm__SlotList *slots, const char *name,
                           atomic_size_t *asked)
{
    const size_t last = atomic_load(asked);
    enum qh_err err = QH_ENOTFOUND;
    bool has_waited = false; /* for nodes that are down or busy for a moment; once is enough */

    error_set_detail("this client may use no such partition: see quadhsm client list");
    for (size_t i = 0; i < PASSES * slots->n_slots && err != QH_OK; i++) {
        size_t index = i % slots->n_slots;

        if (pass_of(slots, index, last) == i / slots->n_slots &&
            (name == NULL || strcmp(slots->slots[index]->name, name) == 0)) {
            atomic_store(asked, index);
            err = check_partition(handle, slots->slots[index], has_waited);
            has_waited = true;
        }
    }
    return err;
}

/* A connection can outlive the certificate, but no new one can be made. */
static bool certificate_has_ended(struct quadhsm *handle)
{
    uint64_t ends_unix_s;

    handle_lock(handle);
    renewal_look(handle);
    ends_unix_s = renewal_state_ends_unix_s(&handle->renewal);
    handle_unlock(handle);
    return clock_unix_ms() / 1000 >= ends_unix_s;
}

int serving_check(struct quadhsm *handle, const char *name, atomic_size_t *asked)
{
    Quadhsm__Slots slots = QUADHSM__SLOTS__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(SLOTS, slots, &slots);
    MESSAGE_SCOPED Quadhsm__Response *response = NULL;
    enum qh_err err;

    if (certificate_has_ended(handle)) {
        error_set_detail(
            "this client's certificate has ended: run quadhsm client renew NAME --dir DIR");
        return QUADHSM_ETLS;
    }
    err = call_briefly(handle, &request, false, &response);
    if (err == QH_OK) {
        err = response->result_case == QUADHSM__RESPONSE__RESULT_SLOTS
                  ? check_any(handle, response->slots, name, asked)
                  : QH_EMALFORMED;
    }
    return error_public(err);
}
