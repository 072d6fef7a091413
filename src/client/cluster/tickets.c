/* Keeps and renews the tickets of logins. */
#include "client/cluster/tickets.h"

#include <sodium.h>
#include <stdatomic.h>
#include <string.h>

#include "base/clock.h"
#include "client/cluster/handle.h"
#include "client/core/message.h"

static atomic_uint_least64_t numbers;

void tickets_link(struct quadhsm *handle, struct tickets *login)
{
    handle_lock(handle);
    login->next = handle->logins;
    if (handle->logins != NULL) {
        handle->logins->where = &login->next;
    }
    login->where = &handle->logins;
    handle->logins = login;
    handle_unlock(handle);
}

void tickets_unlink(struct quadhsm *handle, struct tickets *login)
{
    handle_lock(handle);
    *login->where = login->next;
    if (login->next != NULL) {
        login->next->where = login->where;
    }
    handle_unlock(handle);
}

void tickets_set(struct quadhsm *handle, struct tickets *login, enum quadhsm_role role,
                 struct client_ticket *ticket, uint64_t revision)
{
    handle_lock(handle);
    login->role = role;
    login->revision = revision;
    login->number = atomic_fetch_add(&numbers, 1) + 1;
    login->ticket = *ticket;
    handle_unlock(handle);
    sodium_memzero(ticket, sizeof *ticket);
}

void tickets_end(struct quadhsm *handle, struct tickets *login)
{
    handle_lock(handle);
    login->role = QUADHSM_ROLE_NONE;
    login->number = 0;
    sodium_memzero(login->ticket.ticket, sizeof login->ticket.ticket);
    login->ticket.ticket_size = 0;
    login->ticket.folder[0] = '\0';
    handle_unlock(handle);
}

QH_RESULT tickets_take(ProtobufCBinaryData sealed, uint64_t lifetime_ms, ProtobufCBinaryData folder,
                       struct client_ticket *ret_ticket)
{
    if (sealed.len == 0 || sealed.len > CLIENT_TICKET_ROOM ||
        folder.len >= sizeof ret_ticket->folder) {
        return QH_EMALFORMED;
    }
    memset(ret_ticket->folder, 0, sizeof ret_ticket->folder);
    if (folder.len > 0) {
        memcpy(ret_ticket->folder, folder.data, folder.len);
    }
    memcpy(ret_ticket->ticket, sealed.data, sealed.len);
    ret_ticket->ticket_size = sealed.len;
    ret_ticket->renew_ms = lifetime_ms > 0 ? clock_monotonic_ms() + lifetime_ms / TICKETS_RENEW_PART
                                           : UINT64_MAX; /* the expiry is unknown */
    ret_ticket->ends_ms = lifetime_ms > 0 ? clock_monotonic_ms() + lifetime_ms : 0;
    return QH_OK;
}

QH_RESULT tickets_take_ticket(const Quadhsm__Response *response, struct client_ticket *ret_ticket)
{
    return response->result_case == QUADHSM__RESPONSE__RESULT_LOGIN
               ? tickets_take(response->login->ticket, response->login->lifetime_ms,
                              response->login->folder, ret_ticket)
               : QH_EMALFORMED;
}

uint64_t tickets_left_ms(const struct client_ticket *ticket)
{
    uint64_t now_ms = clock_monotonic_ms();

    if (ticket->ends_ms == 0) {
        return 0;
    }
    return ticket->ends_ms > now_ms ? ticket->ends_ms - now_ms : 1;
}

/* ---- renewal ---- */

bool tickets_renewal_begin(struct quadhsm *handle, struct tickets_renewal *ret_renewal)
{
    uint64_t now_ms = clock_monotonic_ms();
    struct tickets *login;

    handle_lock(handle);
    login = handle->logins;
    while (login != NULL && (login->number == 0 || now_ms < login->ticket.renew_ms)) {
        login = login->next;
    }
    if (login != NULL) {
        *ret_renewal = (struct tickets_renewal){login->number, login->role, login->ticket};
        login->ticket.renew_ms = now_ms + TICKETS_RENEW_AGAIN_MS;
    }
    handle_unlock(handle);
    return login != NULL;
}

void tickets_renewal_request(const struct tickets_renewal *renewal, Quadhsm__Request *ret_request,
                             Quadhsm__Login *ret_login)
{
    const struct client_ticket *ticket = &renewal->ticket;

    *ret_request = MESSAGE_REQUEST(LOGIN, login, ret_login);
    quadhsm__login__init(ret_login);
    ret_login->role = (Quadhsm__Role)renewal->role;
    ret_request->partition = message_bytes(ticket->partition, sizeof ticket->partition);
    ret_request->ticket = message_bytes(ticket->ticket, ticket->ticket_size);
    ret_request->ticket_left_ms = tickets_left_ms(ticket);
}

void tickets_renewal_end(struct quadhsm *handle, uint64_t number, const Quadhsm__Response *response)
{
    struct client_ticket ticket;
    struct tickets *login;

    if (response->error != QH_OK || tickets_take_ticket(response, &ticket) != QH_OK) {
        return;
    }
    handle_lock(handle);
    login = handle->logins;
    while (login != NULL && login->number != number) {
        login = login->next;
    }
    if (login != NULL) {
        memcpy(ticket.partition, login->ticket.partition, sizeof ticket.partition);
        login->ticket = ticket;
    }
    handle_unlock(handle);
    sodium_memzero(&ticket, sizeof ticket);
}
