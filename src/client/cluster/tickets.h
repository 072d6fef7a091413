/* The logins of a handle's tokens: their tickets, and how these are renewed. The calls that log in
 * and out are in token.h.
 *
 * Thread: the handle's lock guards a login. The functions take it themselves. */
#ifndef QH_CLIENT_CLUSTER_TICKETS_H
#define QH_CLIENT_CLUSTER_TICKETS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/key_name.h"
#include "client/quadhsm.h"
#include "proto/quadhsm.pb-c.h"

#define CLIENT_TICKET_ROOM 192u

struct client_ticket {
    uint8_t partition[QUADHSM_PARTITION_ID_SIZE];
    uint8_t ticket[CLIENT_TICKET_ROOM];
    size_t ticket_size; /* 0: no login */
    uint64_t renew_ms;  /* by the monotonic clock: when to renew it */
    uint64_t ends_ms;   /* by the same clock: when it expires; 0: not known */
    char folder[KEY_NAME_FOLDER_SIZE_MAX + 1]; /* of the user, when the node gave the ticket */
};

/* The login of a token. */
struct tickets {
    struct tickets *next, **where; /* in the handle's list; *@where points to this one */
    uint64_t number;               /* unique in this process; 0: not logged in */
    enum quadhsm_role role;
    struct client_ticket ticket; /* also names the token's partition if there is no login */
    uint64_t revision;           /* of the node that accepted the login, at that time */
};

/* Add @login to the handle. From now on the prober renews its ticket. */
void tickets_link(struct quadhsm *handle, struct tickets *login);
void tickets_unlink(struct quadhsm *handle, struct tickets *login);

/* Moves @ticket into @login and wipes the original. */
void tickets_set(struct quadhsm *handle, struct tickets *login, enum quadhsm_role role,
                 struct client_ticket *ticket, uint64_t revision);
/* Wipes the ticket. */
void tickets_end(struct quadhsm *handle, struct tickets *login);

/* Get the ticket from the response to a Login, without its partition.
 * Errors: QH_EMALFORMED. */
QH_RESULT tickets_take_ticket(const Quadhsm__Response *response, struct client_ticket *ret_ticket);
/* The same from the fields of any answer. */
QH_RESULT tickets_take(ProtobufCBinaryData sealed, uint64_t lifetime_ms, ProtobufCBinaryData folder,
                       struct client_ticket *ret_ticket);

/* The remaining time, at least 1; 0 if it is not known. */
uint64_t tickets_left_ms(const struct client_ticket *ticket);

/* ---- renewal by the prober; calls neither wait for it nor fail because of it ---- */

#define TICKETS_RENEW_PART 3u /* a ticket is renewed after this part of its lifetime (1/3) */
#define TICKETS_RENEW_AGAIN_MS 60000u /* unanswered renewals are repeated after this time */

struct tickets_renewal {
    uint64_t login; /* its number */
    enum quadhsm_role role;
    struct client_ticket ticket;
};

/* Get a login of @handle whose ticket must be renewed now. Other callers do not get the same login
 * for a while. Returns false if there is none. The caller wipes *ret_renewal. */
bool tickets_renewal_begin(struct quadhsm *handle, struct tickets_renewal *ret_renewal);
/* @ret_request and @ret_login borrow from @renewal. */
void tickets_renewal_request(const struct tickets_renewal *renewal, Quadhsm__Request *ret_request,
                             Quadhsm__Login *ret_login);
/* Take the new ticket from @response, unless the login has ended in the meantime. A refusal does
 * not end the login. The next call gets the same refusal, and can report it to the application. */
void tickets_renewal_end(struct quadhsm *handle, uint64_t number,
                         const Quadhsm__Response *response);

#endif
