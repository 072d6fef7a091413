/* Acts as the thief in run-thief.sh. A backup and its recovery secret give it what an unlocked node
 * had at that time: the master key and all records.
 *
 *   qh-thief BACKUP SECRET open FILE...       counts the records in the files, and those that open
 *   qh-thief BACKUP SECRET login CLIENT so|co forges a ticket for the client of QUADHSM_CONFIG
 *   qh-thief BACKUP SECRET session USER       prints a forged session token
 *   qh-thief BACKUP SECRET successor CLIENT   prints a key and a certificate that succeeds CLIENT's
 *   qh-thief BACKUP SECRET node NAME          prints a key and a certificate for a node
 *
 * The exit status is 1 if the cluster refuses, and 2 for any other failure. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/os/file.h"
#include "client/call/call.h"
#include "client/core/message.h"
#include "crypto/pki/lineage.h"
#include "hsm/bearer.h"
#include "hsm/directory_credential.h"
#include "hsm/restored.h"
#include "hsm/ticket.h"
#include "wire/frame.h"

#define FILE_SIZE_MAX (1u << 28)
#define HOUR_MS 3600000u
#define EPOCHS_AHEAD 3u /* A new PIN raises the epoch, which a thief can guess. */

static struct restored loot;

#define MUST(call) must(call, #call)
static void must(enum qh_err err, const char *what)
{
    if (err != QH_OK) {
        (void)fprintf(stderr, "%s: %s\n", what, err_message(err));
        exit(2);
    }
}

static enum qh_err read_some(void *file, uint8_t *base, size_t size, size_t *ret_size)
{
    *ret_size = fread(base, 1, size, file);
    return QH_OK;
}

static void load(const char *backup_path, const char *secret_path)
{
    SCOPED(buffer_free) struct buffer text = {0};
    SECRET_SCOPED struct secret *recovery = NULL;
    struct backup_reader *reader;
    FILE *file = fopen(backup_path, "rbe");
    unsigned line;

    MUST(file != NULL ? secret_setup() : QH_ENOTFOUND);
    MUST(file_read(secret_path, FILE_SIZE_MAX, &text));
    MUST(recovery_read(buffer_bytes(text), &recovery, &line));
    MUST(backup_reader_new(read_some, file, &reader));
    MUST(restored_read(&loot, reader, recovery, clock_unix_ms()));
    backup_reader_free(reader);
    (void)fclose(file);
}

static const uint8_t *fingerprint_of(const char *name)
{
    const struct directory_client *client = directory_client_by_name(loot.directory, name);

    MUST(client != NULL ? QH_OK : QH_ENOTFOUND);
    return client->fingerprint;
}

/* ---- opening ---- */

struct tally {
    unsigned found, records, objects, groups;
};

/* Read a put of a transaction (store/txn.h), or a record of a snapshot (store_snapshot.c). */
static bool carve(struct bytes rest, bool of_snapshot, struct store_record *record)
{
    struct bytes_reader reader;
    size_t key_size, value_size;

    bytes_reader_init(&reader, rest.base, rest.size);
    key_size = bytes_read_u16(&reader);
    if (of_snapshot) {
        value_size = bytes_read_u32(&reader);
        (void)bytes_read_span(&reader, 3 * sizeof(uint64_t));
        record->key = bytes_read_span(&reader, key_size);
    } else {
        record->key = bytes_read_span(&reader, key_size);
        (void)bytes_read_u32(&reader);
        value_size = bytes_read_u32(&reader);
    }
    record->value = bytes_read_span(&reader, value_size);
    return !reader.failed && key_size > 2 && key_size <= STORE_KEY_SIZE_MAX && value_size > 0 &&
           record->key.base[1] == '/';
}

/* A value in the trash is sealed for its first place. */
static void try_keys(const struct store_record *record, struct tally *tally)
{
    const struct directory_partition *partition = NULL;
    SECRET_SCOPED struct secret *plain = NULL;
    HSM_OBJECT_SCOPED struct object *object = NULL;
    struct bytes place = record->key, text;
    struct record_trash ids;
    struct record_key first;

    if (record_key_is_trash(place, &ids)) {
        first = ids.object != NULL ? record_key_object(ids.partition, ids.object)
                                   : record_key_partition(ids.partition);
        place = record_key_bytes(&first);
    }
    if (record_key_is_object(place, &ids.partition, &ids.object)) {
        partition = directory_partition(loot.directory, ids.partition);
    }
    tally->found++;
    tally->records += keyring_open(loot.keyring, place, record->value, &plain, NULL) == QH_OK ||
                      keyring_open_signed(loot.keyring, place, record->value, &text) == QH_OK;
    tally->objects +=
        partition != NULL && object_open(partition->seal_key, loot.head.cluster, partition->id,
                                         ids.object, record->value, true, &object) == QH_OK;
}

/* Each offset is tried, so that a value is also found where no node would read it. */
static void search(struct bytes file, struct tally *tally)
{
    for (size_t at = 0; at < file.size; at++) {
        struct bytes rest = {file.base + at, file.size - at};
        struct store_record record;

        if (rest.base[0] != 0 && (carve(rest, false, &record) || carve(rest, true, &record))) {
            try_keys(&record, tally);
        }
    }
}

/* A usage log has a magic number, its chain, and sealed groups (node/usage/file.h). */
static void search_uses(struct bytes file, struct tally *tally)
{
    uint8_t name[4 + 16] = "uses";
    const struct seal_place place = {loot.head.cluster, {name, sizeof name}, 0};
    SECRET_SCOPED struct secret *key = NULL;
    struct bytes_reader reader;

    if (file.size < 8 + 16 || memcmp(file.base, "QHUSES1\n", 8) != 0) {
        return;
    }
    bytes_reader_init(&reader, file.base + 8, file.size - 8);
    memcpy(name + 4, bytes_read_span(&reader, 16).base, 16);
    MUST(seal_derive(keyring_audit_key(loot.keyring), "uses", 0, &key));
    for (uint32_t size = bytes_read_u32(&reader); size > 0; size = bytes_read_u32(&reader)) {
        SECRET_SCOPED struct secret *plain = NULL;

        tally->found++;
        tally->groups +=
            seal_open_secret(key, &place, bytes_read_span(&reader, size), &plain) == QH_OK;
    }
}

static int run_open(char **paths)
{
    struct tally tally = {0};

    for (; *paths != NULL; paths++) {
        SCOPED(buffer_free) struct buffer file = {0};

        MUST(file_read(*paths, FILE_SIZE_MAX, &file));
        search(buffer_bytes(file), &tally);
        search_uses(buffer_bytes(file), &tally);
    }
    printf("found %u, opened %u records, %u objects and %u groups of uses\n", tally.found,
           tally.records, tally.objects, tally.groups);
    return 0;
}

/* ---- logins ---- */

/* A renewal shows whether the node accepts the ticket, and what the thief can make of it. */
static QH_RESULT renew(struct quadhsm *handle, const struct ticket *ticket)
{
    Quadhsm__Login login = QUADHSM__LOGIN__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(LOGIN, login, &login);
    MESSAGE_SCOPED Quadhsm__Response *response = NULL;
    uint8_t sealed[TICKET_SIZE_MAX];
    struct ticket renewed;
    enum qh_err err;

    login.role = (Quadhsm__Role)ticket->role;
    request.partition =
        message_bytes(ticket->partition, ticket->role == HSM_ROLE_SO ? 0 : PARTITION_ID_SIZE);
    request.ticket.data = sealed;
    request.ticket_left_ms = HOUR_MS;
    MUST(ticket_issue(loot.keyring, loot.directory, ticket, sealed, &request.ticket.len));
    err = client_call(handle, &request, &response);
    if (err == QH_OK) {
        printf("renewed under %s key\n",
               ticket_read(loot.keyring, wire_span(response->login->ticket), &renewed)
                   ? "the stolen"
                   : "another");
    }
    return err;
}

static int run_login(char **arguments)
{
    struct ticket ticket = {.role = HSM_ROLE_SO, .expires_unix_ms = clock_unix_ms() + HOUR_MS};
    enum qh_err err = QH_ETICKET;
    struct quadhsm *handle;

    if (arguments[1] != NULL && strcmp(arguments[1], "co") == 0) {
        ticket.role = HSM_ROLE_CO;
        memcpy(ticket.partition, loot.directory->partitions[0].id, PARTITION_ID_SIZE);
    }
    memcpy(ticket.fingerprint, fingerprint_of(arguments[0]), FINGERPRINT_SIZE);
    ticket.epoch = ticket_credential(loot.directory, &ticket)->epoch;
    MUST((enum qh_err)quadhsm_open(NULL, &handle));
    for (unsigned i = 0; i <= EPOCHS_AHEAD && err == QH_ETICKET; i++, ticket.epoch++) {
        err = renew(handle, &ticket);
    }
    quadhsm_close(handle);
    if (err == QH_ETICKET) {
        puts("the ticket is refused");
        return 1;
    }
    MUST(err);
    return 0;
}

static int run_session(char **arguments)
{
    const struct directory_user *user = directory_user_by_name(
        loot.directory, HSM_ROLE_CO, loot.directory->partitions[0].id, arguments[0]);
    struct bearer_session session = {.ends_unix_ms = clock_unix_ms() + HOUR_MS};
    char text[BEARER_SESSION_LENGTH + 1];

    MUST(user != NULL && user->credential_count > 0 ? QH_OK : QH_ENOTFOUND);
    session.epoch = user->auth.epoch;
    memcpy(session.user, user->id, USER_ID_SIZE);
    memcpy(session.credential, user->credentials[0].id, CREDENTIAL_ID_SIZE);
    bearer_session_make(loot.keyring, &session, text);
    puts(text);
    return 0;
}

/* ---- certificates ---- */

static void print_identity(const struct secret *key, struct bytes cert)
{
    SECRET_SCOPED struct secret *key_pem = NULL;
    SCOPED(buffer_free) struct buffer pem = {0};

    MUST(pki_key_to_pem(key, &key_pem));
    MUST(pki_cert_to_pem(cert, &pem));
    printf("%s%.*s", (const char *)pem.base, (int)secret_size(key_pem),
           (const char *)secret_view(key_pem));
}

/* With @lineage the certificate is a client's, and otherwise a node's. */
static void issue(const char *name, const struct lineage *lineage)
{
    struct record_key place = record_key_authority();
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    SECRET_SCOPED struct secret *ca_key = NULL;
    SECRET_SCOPED struct secret *key = NULL;
    SCOPED(buffer_free) struct buffer csr = {0};
    SCOPED(buffer_free) struct buffer cert = {0};
    SCOPED(buffer_free) struct buffer successor = {0};
    const Qhrec__Authority *authority;

    MUST(record_load(loot.keyring, loot.store, &place, &qhrec__authority__descriptor, &message,
                     NULL));
    authority = (const Qhrec__Authority *)message;
    MUST(secret_from(authority->key.data, authority->key.len, &ca_key));
    MUST(pki_request_new(name, &key, &csr));
    MUST((lineage != NULL ? pki_issue_client : pki_issue_node)(wire_span(authority->certificate),
                                                               ca_key, buffer_bytes(csr), name,
                                                               clock_unix_ms() / 1000, &cert));
    if (lineage != NULL) {
        MUST(lineage_add(buffer_bytes(cert), ca_key, keyring_receipt_key(loot.keyring), lineage,
                         &successor));
    }
    print_identity(key, buffer_bytes(lineage != NULL ? successor : cert));
}

static int run_successor(char **arguments)
{
    struct lineage lineage = {.count = 1};

    memcpy(lineage.fingerprints[0], fingerprint_of(arguments[0]), FINGERPRINT_SIZE);
    issue(arguments[0], &lineage);
    return 0;
}

static int run_node(char **arguments)
{
    issue(arguments[0], NULL);
    return 0;
}

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        int (*run)(char **arguments);
    } actions[] = {{"open", run_open},
                   {"login", run_login},
                   {"session", run_session},
                   {"successor", run_successor},
                   {"node", run_node}};
    int status = 2;

    for (size_t i = 0; argc > 4 && i < sizeof actions / sizeof actions[0]; i++) {
        if (strcmp(argv[3], actions[i].name) == 0) {
            load(argv[1], argv[2]);
            status = actions[i].run(argv + 4);
            restored_close(&loot);
        }
    }
    return status;
}
