/* Lists slots, and logs users in. */
#include <string.h>

#include "base/clock.h"
#include "base/distance.h"
#include "base/number.h"
#include "base/text.h"
#include "crypto/core/signer.h"
#include "node/control/control.h"
#include "node/control/reserve.h"
#include "node/login/challenge.h"
#include "node/login/login.h"
#include "node/login/ticket_judge.h"
#include "node/object/slot_list.h"
#include "node/request/descriptor.h"
#include "wire/detail.h"
#include "wire/frame.h"
#include "wire/key_rights.h"

/* A login with the right PIN waits this long for a majority to clear earlier failures. */
#define CLEAR_WAIT_MS 1000u
#define CLEAR_ROUND_TRIPS 2u

static const char out_of_memory[] = "the node is out of memory: ask another one";
static const char node_locked[] = "the node was locked: ask another one";
static const char given_ended[] = "the login that was given has ended: log in without it";
static const char from_future[] =
    "the ticket comes from the future: the clocks of this node and of the node that issued the "
    "ticket differ; set them, for example with NTP";

_Static_assert((int)HSM_ROLE_SO == (int)QUADHSM__ROLE__ROLE_SO, "roles");
_Static_assert((int)HSM_ROLE_PO == (int)QUADHSM__ROLE__ROLE_PO, "roles");
_Static_assert((int)HSM_ROLE_CO == (int)QUADHSM__ROLE__ROLE_CO, "roles");
_Static_assert((int)HSM_ROLE_CU == (int)QUADHSM__ROLE__ROLE_CU, "roles");
_Static_assert((int)HSM_ROLE_AUDITOR == (int)QUADHSM__ROLE__ROLE_AUDITOR, "roles");
_Static_assert((int)HSM_ROLE_MONITOR == (int)QUADHSM__ROLE__ROLE_MONITOR, "roles");

/* ---- slots ---- */

static QH_RESULT fill_slots(struct request *request)
{
    Quadhsm__SlotList *list = request_result(request->response, QUADHSM__RESPONSE__RESULT_SLOTS);

    return list != NULL ? slot_list_fill(request, list) : QH_ENOMEM;
}

/* ---- login ---- */

/* @until_unix_ms is the expiry of the ticket to renew, or 0 for a new ticket. Inside
 * view_enter(). */
static uint64_t lifetime_of(const struct request *request, const struct ticket *ticket,
                            uint64_t until_unix_ms)
{
    uint64_t now_unix_ms = node_unix_ms(request->node);
    bool limited;
    uint64_t lifetime_ms =
        ticket_lifetime_ms(view_directory(request->node->view), ticket, &limited);
    uint64_t end_unix_ms = ticket_end_unix_ms(view_directory(request->node->view), ticket);

    if (end_unix_ms != 0 && end_unix_ms < now_unix_ms + lifetime_ms) {
        lifetime_ms = end_unix_ms > now_unix_ms ? end_unix_ms - now_unix_ms : 1;
    }
    if (ticket->context && lifetime_ms > LOGIN_CONTEXT_MS) {
        return LOGIN_CONTEXT_MS;
    }
    if (limited && until_unix_ms > now_unix_ms && until_unix_ms - now_unix_ms < lifetime_ms) {
        return until_unix_ms - now_unix_ms;
    }
    return lifetime_ms;
}

QH_RESULT login_give_folder(const struct directory_user *user, ProtobufCBinaryData *folder)
{
    if (user == NULL || user->rights == NULL || user->rights->folder[0] == '\0') {
        return QH_OK;
    }
    *folder = wire_bytes(text_bytes(user->rights->folder));
    return folder->data != NULL ? QH_OK : QH_ENOMEM;
}

/* Inside view_enter(). A ticket whose expires_unix_ms is 0 is new. Any other ticket is renewed.
 * @wanted_ms shortens its lifetime, unless it is 0. */
static QH_RESULT answer_ticket(struct request *request, struct ticket *ticket, uint64_t wanted_ms)
{
    uint64_t lifetime_ms = lifetime_of(request, ticket, ticket->expires_unix_ms);
    Quadhsm__LoginDone *done = request_result(request->response, QUADHSM__RESPONSE__RESULT_LOGIN);
    uint8_t sealed[TICKET_SIZE_MAX];
    size_t size;
    enum qh_err err;

    if (done == NULL ||
        login_give_folder(directory_user(view_directory(request->node->view), ticket->user),
                          &done->folder) != QH_OK) {
        return QH_ENOMEM;
    }
    if (wanted_ms > 0 && wanted_ms < lifetime_ms) {
        lifetime_ms = wanted_ms;
    }
    ticket->expires_unix_ms = node_unix_ms(request->node) + lifetime_ms;
    err = ticket_issue(view_keyring(request->node->view), view_directory(request->node->view),
                       ticket, sealed, &size);
    if (err == QH_OK) {
        done->ticket = wire_bytes((struct bytes){sealed, size});
        done->lifetime_ms = lifetime_ms;
        err = done->ticket.data != NULL ? QH_OK : QH_ENOMEM;
    }
    return err;
}

/* Inside view_enter(). */
static QH_RESULT fill_ticket(struct request *request)
{
    const struct login *login = request->state;
    struct ticket ticket = {.role = login->role,
                            .context = login->context,
                            .epoch = login->with_old ? login->old_epoch : login->epoch};

    memcpy(ticket.partition, login->who.partition, PARTITION_ID_SIZE);
    memcpy(ticket.user, login->who.user, USER_ID_SIZE);
    memcpy(ticket.fingerprint, request->fingerprint, FINGERPRINT_SIZE);
    return answer_ticket(request, &ticket, 0);
}

static enum qh_err build_login(struct request *request, const struct store *store,
                               struct change_list *list, const char **ret_detail)
{
    const struct login *login = request->state;
    enum qh_err err = login_record(request, store, list, ret_detail);

    return err == QH_OK && login->right ? fill_ticket(request) : err;
}

/* Answer the right PIN from this node's records, and leave any @failures to the job. */
static void grant(struct request *request, const struct login_clear *failures)
{
    enum qh_err err;

    view_enter();
    err = view_keyring(request->node->view) != NULL ? fill_ticket(request) : QH_ELOCKED;
    view_leave();
    if (err == QH_OK && failures->failed > 0) {
        login_clear_add(failures);
    }
    request_answer(request, err,
                   err == QH_ELOCKED  ? node_locked
                   : err == QH_ENOMEM ? out_of_memory
                                      : NULL);
}

/* The role may have been locked during the wait. */
static void grant_after_wait(struct request *request)
{
    struct login_clear failures;
    const char *detail = NULL;
    enum qh_err err = login_failures(request, &failures, &detail);

    if (err == QH_OK) {
        grant(request, &failures);
    } else {
        request_answer(request, err, detail);
    }
}

/* The right PIN needs no majority. While there seems to be one, the login clears the failures
 * before its answer, so that the client then has all its tries. */
static void accept_right(struct request *request, const struct login_clear *failures)
{
    const struct node *node = request->node;
    uint64_t now_ms = clock_monotonic_ms();
    uint64_t left_ms = request->deadline_ms - number_min(request->deadline_ms, now_ms);
    unsigned wait_ms =
        distance_limit_ms(CLEAR_WAIT_MS, CLEAR_ROUND_TRIPS, atomic_load(&node->round_trip_ms));

    if (failures->failed == 0 || !atomic_load(&node->has_leader) || node_is_stalled(node) ||
        login_clear_has(failures)) {
        grant(request, failures);
    } else {
        change_run_optional(request, build_login, now_ms + number_min(wait_ms, left_ms / 2u),
                            grant_after_wait);
    }
}

/* This runs on the slow worker, unless the PIN is cached. All clients of a role change the same
 * record. */
static void verify(struct request *request)
{
    const struct login *login = request->state;
    struct login_clear failures;
    const char *detail;
    bool current;

    if (!login_verify(request)) {
        return;
    }
    current = login_failures(request, &failures, &detail) == QH_OK;
    if (current && login->right) {
        accept_right(request, &failures);
    } else if (current && !login->by_key &&
               (control_is_alone(request->node) || reserve_has_fault(request->node))) {
        /* This tells the client nothing new, because the right PIN would have logged it in. After
         * QH_ENOQUORUM the try stays pending, which limits the guesses (login_pending.h). */
        request_answer(request, QH_ENOQUORUM,
                       detail_mark(DETAIL_REASON_PIN_WRONG, DETAIL_PIN_WRONG));
    } else {
        change_run_contended(request, build_login);
    }
}

/* Open the ticket that came with the request. Inside view_enter(). */
static QH_RESULT open_given(struct request *request, struct ticket *ret_ticket,
                            const char **ret_detail)
{
    const struct view *view = request->node->view;
    struct bytes sealed = {request->message->ticket.data, request->message->ticket.len};
    struct ticket ticket;
    enum qh_err err;

    if (view_keyring(view) == NULL) {
        *ret_detail = node_locked;
        return QH_ELOCKED;
    }
    err = ticket_judge_as_is(request, sealed, node_unix_ms(request->node), &ticket, ret_detail);
    if (err == QH_OK && ticket.context) {
        err = QH_ETICKET;
    }
    if (err == QH_ETICKET) {
        *ret_detail = given_ended;
    }
    if (err == QH_OK) {
        *ret_ticket = ticket;
    }
    return err;
}

static bool is_same_login(const Quadhsm__Request *message, const struct ticket *ticket)
{
    return (int)ticket->role == (int)message->login->role &&
           (hsm_role_is_of_cluster(ticket->role) ||
            (message->partition.len == PARTITION_ID_SIZE &&
             memcmp(ticket->partition, message->partition.data, PARTITION_ID_SIZE) == 0));
}

/* Inside view_enter(). This node's clock may be behind that of the node that issued the ticket. The
 * new ticket would then expire before the old one, so another node has to renew it. */
static QH_RESULT renew(struct request *request, struct ticket *ticket, const char **ret_detail)
{
    const Quadhsm__Login *login = request->message->login;
    enum qh_err err;

    if (ticket_from_future(ticket, node_unix_ms(request->node))) {
        *ret_detail = from_future;
        return QH_ECLOCK;
    }
    err = login->unless_locked ? login_check_unlocked(request, ticket, ret_detail) : QH_OK;
    if (err != QH_OK) {
        return err;
    }
    err = answer_ticket(request, ticket, login->lifetime_s * UINT64_C(1000));
    *ret_detail = err == QH_OK ? NULL : err == QH_ETICKET ? given_ended : out_of_memory;
    return err;
}

/* Handle a request that carries a ticket for the same role and partition. Without a PIN, the ticket
 * is renewed. With a PIN, the ticket's user authenticates again for a single operation. */
static QH_RESULT build_on_login(struct request *request, uint8_t ret_user[USER_ID_SIZE],
                                bool *ret_context, bool *ret_renewed, const char **ret_detail)
{
    struct ticket ticket;
    VIEW_SCOPED;
    enum qh_err err = open_given(request, &ticket, ret_detail);

    if (err == QH_OK && is_same_login(request->message, &ticket)) {
        *ret_renewed = request->message->login->pin.len == 0;
        *ret_context = !*ret_renewed;
        memcpy(ret_user, ticket.user, USER_ID_SIZE);
        if (*ret_renewed) {
            err = renew(request, &ticket, ret_detail);
        }
    }
    return err;
}

static void handle_login(struct request *request)
{
    Quadhsm__Login *message = request->message->login;
    uint8_t user[USER_ID_SIZE] = {0};
    bool context = false, renewed = false;
    const char *detail = NULL;
    enum qh_err err = QH_OK;
    struct login *login;

    if (request->message->ticket.len > 0) {
        err = build_on_login(request, user, &context, &renewed, &detail);
    }
    if (err == QH_OK && !renewed) {
        err = login_begin_user(request, (enum hsm_role)message->role, user, &message->pin, &detail);
    }
    if (err != QH_OK || renewed) {
        request_answer(request, err, detail);
        return;
    }
    login = request->state;
    login->context = context;
    login_accept_old(request);
    login_submit(request, verify);
}

/* ---- logins of named users ---- */

static enum qh_err fill_challenge(struct request *request)
{
    Quadhsm__Output *output;
    enum qh_err err = view_keyring(request->node->view) != NULL
                          ? request_output(request, CHALLENGE_SIZE, &output)
                          : QH_ELOCKED;

    if (err == QH_OK) {
        challenge_make(request, output->data.data);
        output->data.len = CHALLENGE_SIZE;
    }
    return err;
}

/* A user logs in with a password, or with a signature of the challenge. */
static QH_RESULT begin_user(struct request *request, const char **ret_detail)
{
    Quadhsm__UserLogin *message = request->message->user_login;
    enum hsm_role role = (enum hsm_role)message->role;
    uint8_t user[USER_ID_SIZE];
    enum qh_err err = login_find_user(request, role, message->name, user, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    if (message->signature.len == 0) {
        return login_begin_user(request, role, user, &message->password, ret_detail);
    }
    err = challenge_valid(request, ret_detail);
    return err == QH_OK ? login_begin_key(request, role, user, ret_detail) : err;
}

static void handle_user_login(struct request *request)
{
    login_accept_old(request);
    login_submit(request, verify);
}

/* ---- the descriptors ---- */

/* Auditors and monitors share no password, so they can only renew a ticket. */
static enum qh_err check_renews(const Quadhsm__Request *message, const char **ret_detail)
{
    bool renews = message->ticket.len > 0 && message->login->pin.len == 0;

    return renews || message->login->role <= QUADHSM__ROLE__ROLE_CU
               ? QH_OK
               : shape_fail(QH_EINVAL, "this role is not known", ret_detail);
}

const struct descriptor descriptor_slots = {
    .shape = SHAPE(FIELD(Slots, wanted, LIMIT_FRAME)),
    .read = fill_slots,
};

const struct descriptor descriptor_login = {
    .shape = SHAPE(FIELD(Login, role, LIMIT_ROLE(MONITOR)), SHAPE_CHECK(check_renews),
                   FIELD(Login, pin, LIMIT_PIN)),
    .handle = handle_login,
};

const struct descriptor descriptor_user_challenge = {.read = fill_challenge};

const struct descriptor descriptor_user_login = {
    .shape =
        SHAPE(FIELD(UserLogin, password, LIMIT_PIN),
              FIELD(UserLogin, signature, AT_MOST(SIGNER_SIGNATURE_SIZE_MAX, QH_ESIGNATURE, NULL)),
              FIELD(UserLogin, role, LIMIT_ROLE(MONITOR)), FIELD(UserLogin, name, LIMIT_USER_NAME),
              FIELD(UserLogin, challenge, LIMIT_FRAME)),
    .admit = begin_user,
    .handle = handle_user_login,
};
