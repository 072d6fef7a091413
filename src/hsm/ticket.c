/* Seals and checks tickets. The plaintext, little-endian: partition, u8 role, u8 context, u8 zero x
 * 6, u64 epoch, fingerprint, u64 expiry, and the user if there is one. The ticket of a program then
 * has its credential and u64 until. It is sealed with the ticket key for the place "ticket". */
#include "hsm/ticket.h"

#include <sodium.h>
#include <string.h>

#include "base/assert.h"
#include "base/clocks.h"
#include "base/number.h"
#include "crypto/core/seal.h"
#include "hsm/directory_credential.h"
#include "hsm/former.h"
#include "proto/access.pb-c.h"

#define TICKET_ZEROES 6u
#define TICKET_PLAIN_SIZE (PARTITION_ID_SIZE + 2u + TICKET_ZEROES + 8u + FINGERPRINT_SIZE + 8u)
#define TICKET_PLAIN_SIZE_USER (TICKET_PLAIN_SIZE + USER_ID_SIZE)
#define TICKET_PLAIN_SIZE_MAX (TICKET_PLAIN_SIZE_USER + CREDENTIAL_ID_SIZE + 8u)

_Static_assert(TICKET_PLAIN_SIZE_MAX + SEAL_OVERHEAD <= TICKET_SIZE_MAX, "a ticket has room");
_Static_assert(FORMER_LOGINS_S * 1000u >= TICKET_LIFETIME_MS, "a planned reseal ends no ticket");

static struct seal_place ticket_place(const struct keyring *keyring)
{
    static const uint8_t name[] = {'t', 'i', 'c', 'k', 'e', 't'};

    return (struct seal_place){keyring_cluster(keyring), {name, sizeof name}, 0};
}

static bool is_of_program(const struct ticket *ticket)
{
    return !sodium_is_zero(ticket->credential, sizeof ticket->credential);
}

QH_RESULT ticket_seal(const struct keyring *keyring, const struct ticket *ticket,
                      uint8_t ret_sealed[TICKET_SIZE_MAX], size_t *ret_size)
{
    static const uint8_t zeroes[TICKET_ZEROES];
    struct seal_place place = ticket_place(keyring);
    uint8_t plain[TICKET_PLAIN_SIZE_MAX];
    struct bytes_writer writer;

    bytes_writer_init(&writer, plain, sizeof plain);
    bytes_write_span(&writer, ticket->partition, PARTITION_ID_SIZE);
    bytes_write_u8(&writer, (uint8_t)ticket->role);
    bytes_write_u8(&writer, ticket->context);
    bytes_write_span(&writer, zeroes, sizeof zeroes);
    bytes_write_u64(&writer, ticket->epoch);
    bytes_write_span(&writer, ticket->fingerprint, FINGERPRINT_SIZE);
    bytes_write_u64(&writer, ticket->expires_unix_ms);
    if (!sodium_is_zero(ticket->user, sizeof ticket->user)) {
        bytes_write_span(&writer, ticket->user, sizeof ticket->user);
    }
    if (is_of_program(ticket)) {
        bytes_write_span(&writer, ticket->credential, sizeof ticket->credential);
        bytes_write_u64(&writer, ticket->until_unix_ms);
    }
    QH_ASSERT(!writer.failed);
    place.counter = ticket->master_key;
    return seal_close(keyring_ticket_key(keyring), &place, (struct bytes){plain, writer.size},
                      ret_sealed, TICKET_SIZE_MAX, ret_size);
}

static struct directory_credential_match program_of(const struct directory *directory,
                                                    const struct ticket *ticket)
{
    const struct directory_user *user = directory_user(directory, ticket->user);

    return (struct directory_credential_match){
        user, user != NULL ? directory_credential(user, ticket->credential) : NULL};
}

/* With another refresher the ticket's epoch is wrong, so the gateway logs in again. */
static uint64_t tag_of(const struct directory *directory, const struct ticket *ticket)
{
    return is_of_program(ticket)
               ? directory_credential_tag(program_of(directory, ticket).credential)
               : 0;
}

static const struct former_key *stolen_key_of(const struct directory *directory,
                                              const struct ticket *ticket)
{
    return ticket->stolen ? former_find(directory->former, ticket->master_key, FORMER_LOGINS, 0)
                          : NULL;
}

QH_RESULT ticket_issue(const struct keyring *keyring, const struct directory *directory,
                       const struct ticket *ticket, uint8_t ret_sealed[TICKET_SIZE_MAX],
                       size_t *ret_size)
{
    const struct former_key *key = stolen_key_of(directory, ticket);
    struct ticket present = *ticket;

    if (ticket->stolen) {
        return key != NULL ? ticket_seal(key->keyring, ticket, ret_sealed, ret_size) : QH_ETICKET;
    }
    present.epoch ^= tag_of(directory, ticket);
    present.master_key = former_reseals(directory->former);
    return ticket_seal(keyring, &present, ret_sealed, ret_size);
}

static bool ticket_parse(struct bytes plain, struct ticket *ret_ticket)
{
    struct bytes_reader reader;
    uint8_t role, context;
    bool zeroes = true;

    memset(ret_ticket, 0, sizeof *ret_ticket);
    bytes_reader_init(&reader, plain.base, plain.size);
    memcpy(ret_ticket->partition, bytes_read_span(&reader, PARTITION_ID_SIZE).base,
           PARTITION_ID_SIZE);
    role = bytes_read_u8(&reader);
    context = bytes_read_u8(&reader);
    for (unsigned i = 0; i < TICKET_ZEROES; i++) {
        zeroes = bytes_read_u8(&reader) == 0 && zeroes;
    }
    ret_ticket->epoch = bytes_read_u64(&reader);
    memcpy(ret_ticket->fingerprint, bytes_read_span(&reader, FINGERPRINT_SIZE).base,
           FINGERPRINT_SIZE);
    ret_ticket->expires_unix_ms = bytes_read_u64(&reader);
    if (plain.size >= TICKET_PLAIN_SIZE_USER) {
        memcpy(ret_ticket->user, bytes_read_span(&reader, USER_ID_SIZE).base, USER_ID_SIZE);
    }
    if (plain.size == TICKET_PLAIN_SIZE_MAX) {
        memcpy(ret_ticket->credential, bytes_read_span(&reader, CREDENTIAL_ID_SIZE).base,
               CREDENTIAL_ID_SIZE);
        ret_ticket->until_unix_ms = bytes_read_u64(&reader);
    }
    ret_ticket->role = (enum hsm_role)role;
    ret_ticket->context = context == 1;
    return role > HSM_ROLE_NONE && role < HSM_ROLES && context <= 1 && zeroes;
}

uint64_t ticket_end_unix_ms(const struct directory *directory, const struct ticket *ticket)
{
    const struct directory_credential *credential =
        is_of_program(ticket) ? program_of(directory, ticket).credential : NULL;
    const struct former_key *key = stolen_key_of(directory, ticket);
    uint64_t end_unix_ms = directory_credential_earlier(
        ticket->until_unix_ms, credential != NULL ? credential->ends_unix_ms : 0);

    return directory_credential_earlier(end_unix_ms,
                                        key != NULL ? key->ends_unix_ms[FORMER_LOGINS] : 0);
}

const struct directory_role *ticket_credential(const struct directory *directory,
                                               const struct ticket *ticket)
{
    static const uint8_t none[PARTITION_ID_SIZE];
    const struct directory_partition *partition;
    const struct directory_user *user;

    if (is_of_program(ticket) && program_of(directory, ticket).credential == NULL) {
        return NULL;
    }
    if (!sodium_is_zero(ticket->user, sizeof ticket->user)) {
        user = directory_user(directory, ticket->user);
        return user != NULL && user->role == ticket->role &&
                       memcmp(user->partition, ticket->partition, PARTITION_ID_SIZE) == 0
                   ? &user->auth
                   : NULL;
    }
    if (ticket->role == HSM_ROLE_SO) {
        return memcmp(ticket->partition, none, sizeof none) == 0 ? &directory->so : NULL;
    }
    partition = directory_partition(directory, ticket->partition);
    return partition != NULL ? &partition->roles[ticket->role] : NULL;
}

/* May the client still log in as the ticket's role? */
static bool is_admitted(const struct directory *directory, const struct ticket *ticket)
{
    const struct directory_client *client = directory_client_of(directory, ticket->fingerprint);

    if (client == NULL) {
        return ticket->role == HSM_ROLE_SO && local_admin_is(ticket->fingerprint);
    }
    if (ticket->role == HSM_ROLE_SO) {
        return client->admin;
    }
    if (is_of_program(ticket)) {
        struct directory_credential_match match = program_of(directory, ticket);

        if (match.credential == NULL || directory_credential_lacks_keys(match.credential) ||
            !directory_credential_admits(match, client)) {
            return false;
        }
    }
    return hsm_role_is_of_cluster(ticket->role) ||
           (directory_client_roles(client, ticket->partition) & (1u << ticket->role)) != 0;
}

/* Does the credential exist? A named user may have no password, because a key is enough. */
static bool is_ready(const struct ticket *ticket, const struct directory_role *role)
{
    return role != NULL &&
           (role->verifier[0] != '\0' || !sodium_is_zero(ticket->user, sizeof ticket->user));
}

/* Check that the ticket belongs to the client. It stays valid if the client has renewed its
 * certificate since the login.
 * Errors: QH_ETICKET, and QH_ESTALE if @directory may not know the ticket's certificate yet. */
static QH_RESULT check_owner(const struct directory *directory, const struct ticket *ticket,
                             const uint8_t fingerprint[FINGERPRINT_SIZE])
{
    const struct directory_client *owner;

    if (sodium_memcmp(ticket->fingerprint, fingerprint, FINGERPRINT_SIZE) == 0) {
        return QH_OK;
    }
    owner = directory_client_of(directory, ticket->fingerprint);
    if (owner == NULL) {
        return local_admin_is(ticket->fingerprint) ? QH_ETICKET : QH_ESTALE;
    }
    return owner == directory_client_of(directory, fingerprint) ? QH_OK : QH_ETICKET;
}

uint64_t ticket_lifetime_ms(const struct directory *directory, const struct ticket *ticket,
                            bool *ret_limited)
{
    const struct directory_partition *partition =
        hsm_role_is_of_cluster(ticket->role) ? NULL
                                             : directory_partition(directory, ticket->partition);

    *ret_limited = partition != NULL && partition->rules.login_s > 0 &&
                   partition->rules.login_s < TICKET_LIFETIME_MS / 1000u;
    return *ret_limited ? partition->rules.login_s * UINT64_C(1000) : TICKET_LIFETIME_MS;
}

/* A stricter rule for the lifetime of logins also ends older logins. */
static bool is_too_long(const struct directory *directory, const struct ticket *ticket,
                        uint64_t now_unix_ms)
{
    bool limited;
    uint64_t lifetime_ms = ticket_lifetime_ms(directory, ticket, &limited);

    return limited &&
           ticket->expires_unix_ms > now_unix_ms + lifetime_ms + TICKET_CLOCK_TOLERANCE_MS;
}

bool ticket_read(const struct keyring *keyring, struct bytes sealed, struct ticket *ret_ticket)
{
    struct seal_place place = ticket_place(keyring);
    uint8_t plain[TICKET_PLAIN_SIZE_MAX];
    size_t size;

    /* The plaintext is on the stack, because every request opens a ticket, and it contains no
     * key. */
    return (sealed.size == TICKET_PLAIN_SIZE + SEAL_OVERHEAD ||
            sealed.size == TICKET_PLAIN_SIZE_USER + SEAL_OVERHEAD ||
            sealed.size == TICKET_PLAIN_SIZE_MAX + SEAL_OVERHEAD) &&
           seal_open(keyring_ticket_key(keyring), &place, sealed, plain, sizeof plain, &size) ==
               QH_OK &&
           ticket_parse((struct bytes){plain, size}, ret_ticket);
}

bool ticket_is_of_successor(const struct directory *directory, struct bytes sealed)
{
    uint64_t number;

    return seal_counter(sealed, &number) == QH_OK &&
           number == former_reseals(directory->former) + UINT64_C(1);
}

/* A gateway keeps the ticket that it got for a session token, which must not outlive the token. The
 * ticket for a chain of certificates looks the same, and the gateway logs in with that again. */
static bool may_be_of_session(const struct ticket *ticket)
{
    return ticket->until_unix_ms != 0;
}

/* Could this login have been made before the theft? A thief can claim any epoch, so a new PIN would
 * otherwise end only the real tickets. */
static bool predates_theft(const struct directory *directory, const struct ticket *ticket)
{
    const struct directory_role *role = ticket_credential(directory, ticket);
    const struct directory_user *user = directory_user(directory, ticket->user);

    if (role == NULL) {
        return false;
    }
    if (is_of_program(ticket)) {
        return true;
    }
    if (ticket->epoch != role->epoch) {
        return role->old_exposed;
    }
    return role->verifier[0] != '\0' ? role->exposed : user != NULL && user->public_key_size > 0;
}

/* Read a ticket from before a reseal. Returns false unless it still counts. */
static bool read_former(const struct directory *directory, struct bytes sealed,
                        uint64_t now_unix_ms, struct ticket *ticket)
{
    const struct directory_partition *partition;
    const struct former_key *key;
    uint64_t number;

    if (seal_counter(sealed, &number) != QH_OK) {
        return false;
    }
    key = former_find(directory->former, number, FORMER_LOGINS, now_unix_ms);
    if (key == NULL || !ticket_read(key->keyring, sealed, ticket)) {
        return false;
    }
    ticket->master_key = key->number;
    ticket->stolen = key->stolen;
    ticket->expires_unix_ms = number_min(ticket->expires_unix_ms, key->ends_unix_ms[FORMER_LOGINS]);
    partition = directory_partition(directory, ticket->partition);
    return (ticket->role == HSM_ROLE_CO || ticket->role == HSM_ROLE_CU) && partition != NULL &&
           former_knew(key, partition->first_reseal) && !may_be_of_session(ticket) &&
           (!key->stolen || predates_theft(directory, ticket));
}

QH_RESULT ticket_open(const struct keyring *keyring, const struct directory *directory,
                      struct bytes sealed, const uint8_t fingerprint[FINGERPRINT_SIZE],
                      uint64_t now_unix_ms, struct ticket *ret_ticket)
{
    const struct directory_role *role;
    struct ticket ticket;
    uint64_t end_unix_ms;
    enum qh_err err;

    if (!ticket_read(keyring, sealed, &ticket) &&
        !read_former(directory, sealed, now_unix_ms, &ticket)) {
        return QH_ETICKET;
    }
    err = check_owner(directory, &ticket, fingerprint);
    if (err != QH_OK) {
        return err;
    }
    ticket.epoch ^= tag_of(directory, &ticket);
    role = ticket_credential(directory, &ticket);
    if (!is_admitted(directory, &ticket) || !is_ready(&ticket, role) ||
        role->epoch < ticket.epoch) {
        return QH_ESTALE;
    }
    if (role->epoch > ticket.epoch &&
        (role->old_epoch != ticket.epoch ||
         !ticket_overlap_lasts(role->old_until_unix_ms, now_unix_ms))) {
        return QH_ETICKET;
    }
    if (is_too_long(directory, &ticket, now_unix_ms)) {
        return QH_ETICKET;
    }
    /* A credential that was replaced since the login ends before its ticket. */
    end_unix_ms = ticket_end_unix_ms(directory, &ticket);
    if (end_unix_ms != 0 && end_unix_ms < ticket.expires_unix_ms) {
        if (now_unix_ms >= end_unix_ms) {
            return QH_ETICKET;
        }
        ticket.expires_unix_ms = end_unix_ms;
    }
    if (now_unix_ms >= ticket.expires_unix_ms) {
        return QH_ECLOCK;
    }
    memcpy(ticket.fingerprint, fingerprint, FINGERPRINT_SIZE); /* for a renewed ticket */
    *ret_ticket = ticket;
    return QH_OK;
}

bool ticket_from_future(const struct ticket *ticket, uint64_t now_unix_ms)
{
    return ticket->expires_unix_ms > now_unix_ms + TICKET_LIFETIME_MS + TICKET_CLOCK_TOLERANCE_MS;
}

bool ticket_overlap_lasts(uint64_t until_unix_ms, uint64_t now_unix_ms)
{
    return clocks_before(now_unix_ms, until_unix_ms,
                         QUADHSM__ROLE_OVERLAP__ROLE_OVERLAP_MAX_S * UINT64_C(1000));
}

/* ---- the identity at the control socket ---- */

/* Nobody can make a certificate whose SHA-256 begins with 128 given bits. */
static const uint8_t prefix[FINGERPRINT_SIZE - CLIENT_ID_SIZE] = "control socket";

void local_admin_fingerprint(const uint8_t id[CLIENT_ID_SIZE],
                             uint8_t ret_fingerprint[FINGERPRINT_SIZE])
{
    memcpy(ret_fingerprint, prefix, sizeof prefix);
    memcpy(ret_fingerprint + sizeof prefix, id, CLIENT_ID_SIZE);
}

bool local_admin_is(const uint8_t fingerprint[FINGERPRINT_SIZE])
{
    return sodium_memcmp(fingerprint, prefix, sizeof prefix) == 0;
}
