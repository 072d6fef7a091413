/* Reads and finds the credentials and gateways of users, and the issuers of their JWTs. */
#include "hsm/directory_credential.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "hsm/directory_private.h"
#include "hsm/former.h"
#include "wire/frame.h"

/* ---- reading ---- */

static bool copy_if_set(uint8_t *ret_bytes, size_t size, ProtobufCBinaryData data)
{
    return data.len == 0 || directory_copy_bytes(ret_bytes, size, data);
}

static QH_RESULT read_jwt(const struct directory *directory, const Qhrec__Credential *message,
                          struct directory_credential *credential)
{
    enum qh_err err = jwt_trust_init(&credential->jwt, message->jwt_issuer, message->jwt_audience,
                                     message->jwt_subject, wire_span(message->jwt_keys));

    if (err != QH_OK || message->issuer.len != ISSUER_ID_SIZE) {
        return err;
    }
    credential->issuer = directory_issuer(directory, message->issuer.data);
    if (credential->issuer != NULL) {
        credential->jwt.terms = &credential->issuer->terms;
    } else {
        credential->ends_unix_ms = 1; /* The time of the issuer's removal is not kept. */
    }
    return QH_OK;
}

static QH_RESULT read_one(const struct directory *directory, const Qhrec__Credential *message,
                          struct directory_credential *credential)
{
    bool single = message->kind == DIRECTORY_CREDENTIAL_KIND(CERTIFICATE);
    size_t size = message->authority.len + message->path.len;
    struct bytes_writer writer;
    struct bytes_reader id;

    if (!directory_copy_bytes(credential->id, CREDENTIAL_ID_SIZE, message->id) ||
        !copy_if_set(credential->hash, FINGERPRINT_SIZE, message->hash) ||
        !copy_if_set(credential->client, CLIENT_ID_SIZE, message->client) ||
        !copy_if_set(credential->sealed_secret, ACCESS_KEY_SEALED_SIZE, message->sealed_secret) ||
        !directory_copy_text(credential->common_name, sizeof credential->common_name,
                             single ? message->subject : message->common_name)) {
        return QH_ECORRUPT;
    }
    bytes_reader_init(&id, credential->id, sizeof credential->id);
    credential->number = message->number != 0 ? message->number : bytes_read_u64(&id);
    credential->kind = message->kind;
    credential->created_unix_ms = message->created_unix_ms;
    credential->exposed = message->exposed;
    credential->ends_unix_ms = former_credential_end_unix_ms(directory->former, message);
    atomic_init(&credential->notes.used_unix_s, message->used_unix_s);
    atomic_init(&credential->notes.rival, message->rival);
    atomic_init(&credential->notes.weak, message->weak);
    /* The path of an authority has only its issuers. */
    if (buffer_new(size, &credential->certificates) != QH_OK) {
        return QH_ENOMEM;
    }
    bytes_writer_init(&writer, credential->certificates.base, size);
    bytes_write_span(&writer, message->authority.data, message->authority.len);
    bytes_write_span(&writer, message->path.data, message->path.len);
    return read_jwt(directory, message, credential);
}

static QH_RESULT read_gateways(const Qhrec__User *message, struct directory_user *user)
{
    if (message->n_gateways == 0) {
        return QH_OK;
    }
    user->gateways = calloc(message->n_gateways, CLIENT_ID_SIZE);
    if (user->gateways == NULL) {
        return QH_ENOMEM;
    }
    for (size_t i = 0; i < message->n_gateways; i++) {
        if (!directory_copy_bytes(user->gateways[user->gateway_count++], CLIENT_ID_SIZE,
                                  message->gateways[i])) {
            return QH_ECORRUPT;
        }
    }
    return QH_OK;
}

QH_RESULT directory_read_credentials(const struct directory *directory, const Qhrec__User *message,
                                     struct directory_user *user)
{
    enum qh_err err;

    if (message->n_gateways == 0 && message->n_credentials == 0) {
        return QH_OK;
    }
    if ((user->role != HSM_ROLE_CO && user->role != HSM_ROLE_CU) ||
        message->n_gateways > USER_GATEWAYS_MAX || message->n_credentials > USER_CREDENTIALS_MAX) {
        return QH_ECORRUPT;
    }
    user->credentials = calloc(message->n_credentials + 1, sizeof *user->credentials);
    err = user->credentials != NULL ? read_gateways(message, user) : QH_ENOMEM;
    for (size_t i = 0; err == QH_OK && i < message->n_credentials; i++) {
        err = read_one(directory, message->credentials[i],
                       &user->credentials[user->credential_count++]);
    }
    if (err != QH_OK) {
        directory_free_credentials(user);
    }
    return err;
}

void directory_free_credentials(struct directory_user *user)
{
    for (unsigned i = 0; i < user->credential_count; i++) {
        buffer_free(&user->credentials[i].certificates);
        buffer_free(&user->credentials[i].jwt.keys);
    }
    free(user->credentials);
    free(user->gateways);
}

/* ---- finding ---- */

const struct directory_credential *directory_credential(const struct directory_user *user,
                                                        const uint8_t id[CREDENTIAL_ID_SIZE])
{
    for (unsigned i = 0; i < user->credential_count; i++) {
        if (memcmp(user->credentials[i].id, id, CREDENTIAL_ID_SIZE) == 0) {
            return &user->credentials[i];
        }
    }
    return NULL;
}

struct directory_credential_match
directory_credential_named(const struct directory *directory,
                           const uint8_t partition[PARTITION_ID_SIZE], const char *id)
{
    uint8_t bytes[CREDENTIAL_ID_SIZE];
    size_t size = 0;
    bool is_id = sodium_hex2bin(bytes, sizeof bytes, id, strlen(id), NULL, &size, NULL) == 0 &&
                 size == sizeof bytes;

    for (unsigned i = 0; is_id && i < directory->user_count; i++) {
        const struct directory_user *user = &directory->users[i];
        const struct directory_credential *credential = directory_credential(user, bytes);

        if (credential != NULL && memcmp(user->partition, partition, PARTITION_ID_SIZE) == 0) {
            return (struct directory_credential_match){user, credential};
        }
    }
    return (struct directory_credential_match){NULL, NULL};
}

void directory_credential_id_text(const uint8_t id[CREDENTIAL_ID_SIZE],
                                  char ret_text[DIRECTORY_CREDENTIAL_ID_LENGTH + 1])
{
    (void)sodium_bin2hex(ret_text, DIRECTORY_CREDENTIAL_ID_LENGTH + 1, id, CREDENTIAL_ID_SIZE);
}

struct directory_credential_match directory_credential_find(
    const struct directory *directory, uint64_t now_unix_ms, bool with_deleted,
    bool (*fits)(struct directory_credential_match match, void *data), void *data)
{
    struct directory_credential_match best = {NULL, NULL};

    for (unsigned i = 0; i < directory->user_count; i++) {
        const struct directory_user *user = &directory->users[i];

        if (user->credential_count == 0 ||
            (!with_deleted && directory_partition(directory, user->partition) == NULL)) {
            continue;
        }
        for (unsigned j = 0; j < user->credential_count; j++) {
            struct directory_credential_match match = {user, &user->credentials[j]};

            if (!directory_credential_has_ended(match.credential, now_unix_ms) &&
                (best.credential == NULL ||
                 match.credential->created_unix_ms < best.credential->created_unix_ms) &&
                fits(match, data)) {
                best = match;
            }
        }
    }
    return best;
}

bool directory_credential_has_ended(const struct directory_credential *credential,
                                    uint64_t now_unix_ms)
{
    return credential->ends_unix_ms != 0 && now_unix_ms >= credential->ends_unix_ms;
}

bool directory_credential_lacks_keys(const struct directory_credential *credential)
{
    return credential->issuer != NULL && credential->issuer->terms.keys.size == 0;
}

/* The ids of clients are random. */
static uint64_t tag_of(const uint8_t client[CLIENT_ID_SIZE])
{
    struct bytes_reader reader;

    bytes_reader_init(&reader, client, CLIENT_ID_SIZE);
    return bytes_read_u64(&reader);
}

uint64_t directory_credential_tag(const struct directory_credential *credential)
{
    return credential != NULL && credential->issuer != NULL ? tag_of(credential->issuer->refresher)
                                                            : 0;
}

bool directory_credential_tag_is_valid(const struct directory *directory, uint64_t tag)
{
    bool valid = tag == 0;

    for (unsigned i = 0; !valid && i < directory->client_count; i++) {
        valid = tag_of(directory->clients[i].id) == tag;
    }
    return valid;
}

uint64_t directory_credential_earlier(uint64_t one, uint64_t other)
{
    return one == 0 || (other != 0 && other < one) ? other : one;
}

/* ---- notes ---- */

#define DAY_S 86400u

/* Only another day counts, so that a credential in use changes its record once a day. */
void directory_credential_note(const struct directory_user *user,
                               const uint8_t id[CREDENTIAL_ID_SIZE], uint64_t now_unix_s, bool weak,
                               uint64_t rival)
{
    const struct directory_credential *found = directory_credential(user, id);
    struct directory_credential_notes *notes;
    bool news = false;

    if (found == NULL) {
        return;
    }
    notes = &user->credentials[found - user->credentials].notes;
    /* Clocks that differ a little must not move the day back and forth at midnight. */
    if (now_unix_s / DAY_S > notes->used_unix_s / DAY_S ||
        (now_unix_s != 0 && now_unix_s + DAY_S < notes->used_unix_s)) {
        notes->used_unix_s = now_unix_s;
        news = true;
    }
    news = (weak && !atomic_exchange(&notes->weak, true)) || news;
    news = (rival != 0 && atomic_exchange(&notes->rival, rival) != rival) || news;
    if (news) {
        notes->unwritten = true;
    }
}

void directory_credential_keep_notes(const struct directory_user *user,
                                     const struct directory_user *before)
{
    for (unsigned i = 0; i < before->credential_count; i++) {
        const struct directory_credential *old = &before->credentials[i];
        const struct directory_credential *same = directory_credential(user, old->id);
        uint64_t used_unix_s = old->notes.used_unix_s;

        if (same != NULL && old->notes.unwritten) {
            directory_credential_note(user, old->id,
                                      used_unix_s > same->notes.used_unix_s ? used_unix_s : 0,
                                      old->notes.weak, old->notes.rival);
        }
    }
}

/* ---- clients ---- */

bool directory_credential_is_gateway(const struct directory_user *user,
                                     const struct directory_client *client)
{
    for (unsigned i = 0; client->gateway && i < user->gateway_count; i++) {
        if (memcmp(user->gateways[i], client->id, CLIENT_ID_SIZE) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_client(const struct directory_credential *credential,
                      const struct directory_client *client)
{
    return credential->kind == DIRECTORY_CREDENTIAL_KIND(CLIENT) &&
           memcmp(credential->client, client->id, CLIENT_ID_SIZE) == 0;
}

bool directory_credential_admits(struct directory_credential_match match,
                                 const struct directory_client *client)
{
    return match.credential->kind == DIRECTORY_CREDENTIAL_KIND(CLIENT)
               ? is_client(match.credential, client)
               : directory_credential_is_gateway(match.user, client);
}

bool directory_credential_trusts(const struct directory_user *user,
                                 const struct directory_client *client)
{
    for (unsigned i = 0; i < user->credential_count; i++) {
        if (is_client(&user->credentials[i], client)) {
            return true;
        }
    }
    return directory_credential_is_gateway(user, client);
}

const struct directory_client *directory_credential_client(const struct directory *directory,
                                                           const uint8_t id[CLIENT_ID_SIZE])
{
    for (unsigned i = 0; i < directory->client_count; i++) {
        if (memcmp(directory->clients[i].id, id, CLIENT_ID_SIZE) == 0) {
            return &directory->clients[i];
        }
    }
    return NULL;
}

/* ---- issuers ---- */

#define REFRESHES_UNTIL_LATE 4u

QH_RESULT directory_issuer_read(const Qhrec__Issuer *message, struct directory_issuer *issuer)
{
    *issuer = (struct directory_issuer){.terms.leeway_s = message->leeway_s,
                                        .terms.lifetime_s = message->jwt_lifetime_s,
                                        .terms.session_lifetime_s = message->session_lifetime_s,
                                        .refreshed = message->refresher.len > 0,
                                        .late_after_s = message->late_after_s,
                                        .refreshed_unix_s = message->refreshed_unix_s};
    if (!directory_copy_bytes(issuer->id, ISSUER_ID_SIZE, message->id) ||
        !directory_copy_bytes(issuer->partition, PARTITION_ID_SIZE, message->partition) ||
        !directory_copy_text(issuer->name, sizeof issuer->name, message->name) ||
        !directory_copy_text(issuer->url, sizeof issuer->url, message->url) ||
        !copy_if_set(issuer->refresher, CLIENT_ID_SIZE, message->refresher)) {
        return QH_ECORRUPT;
    }
    return buffer_copy(wire_span(message->keys), &issuer->terms.keys);
}

/* A revoked refresher may have sent a thief's key, which no refresh would replace. Applying this
 * rule when the record is read also covers restores and reseals. The clients are read first. */
static void drop_keys_of_revoked(const struct directory *directory, struct directory_issuer *issuer)
{
    if (issuer->refreshed && directory_issuer_refresher(directory, issuer) == NULL) {
        buffer_free(&issuer->terms.keys);
        issuer->refreshed_unix_s = 0;
    }
}

QH_RESULT directory_add_issuer(struct directory *directory, const Qhrec__Issuer *message)
{
    struct directory_issuer *issuers =
        realloc(directory->issuers, (directory->issuer_count + 1u) * sizeof *issuers);
    enum qh_err err;

    if (issuers == NULL) {
        return QH_ENOMEM;
    }
    directory->issuers = issuers;
    err = directory_issuer_read(message, &issuers[directory->issuer_count]);
    if (err == QH_OK) {
        drop_keys_of_revoked(directory, &issuers[directory->issuer_count++]);
    }
    return err;
}

void directory_free_issuers(struct directory *directory)
{
    for (unsigned i = 0; i < directory->issuer_count; i++) {
        buffer_free(&directory->issuers[i].terms.keys);
    }
    free(directory->issuers);
}

const struct directory_issuer *directory_issuer(const struct directory *directory,
                                                const uint8_t id[ISSUER_ID_SIZE])
{
    for (unsigned i = 0; i < directory->issuer_count; i++) {
        if (memcmp(directory->issuers[i].id, id, ISSUER_ID_SIZE) == 0) {
            return &directory->issuers[i];
        }
    }
    return NULL;
}

const struct directory_issuer *directory_issuer_by_name(const struct directory *directory,
                                                        const uint8_t partition[PARTITION_ID_SIZE],
                                                        const char *name)
{
    for (unsigned i = 0; i < directory->issuer_count; i++) {
        const struct directory_issuer *issuer = &directory->issuers[i];

        if (memcmp(issuer->partition, partition, PARTITION_ID_SIZE) == 0 &&
            strcmp(issuer->name, name) == 0) {
            return issuer;
        }
    }
    return NULL;
}

bool directory_issuer_has_refresher(const struct directory_issuer *issuer,
                                    const uint8_t client[CLIENT_ID_SIZE])
{
    return issuer->refreshed && memcmp(issuer->refresher, client, CLIENT_ID_SIZE) == 0;
}

const struct directory_client *directory_issuer_refresher(const struct directory *directory,
                                                          const struct directory_issuer *issuer)
{
    return issuer->refreshed ? directory_credential_client(directory, issuer->refresher) : NULL;
}

/* A time from a clock that was ahead must not hide that the refreshes have stopped. */
static uint64_t age_s(const struct directory_issuer *issuer, uint64_t now_unix_s)
{
    return now_unix_s >= issuer->refreshed_unix_s ? now_unix_s - issuer->refreshed_unix_s
                                                  : issuer->refreshed_unix_s - now_unix_s;
}

bool directory_issuer_is_due(const struct directory_issuer *issuer, uint64_t now_unix_s)
{
    return age_s(issuer, now_unix_s) >= issuer->late_after_s / REFRESHES_UNTIL_LATE;
}

bool directory_issuer_is_late(const struct directory *directory,
                              const struct directory_issuer *issuer, uint64_t now_unix_s)
{
    return issuer->refreshed && (age_s(issuer, now_unix_s) > issuer->late_after_s ||
                                 directory_issuer_refresher(directory, issuer) == NULL);
}
