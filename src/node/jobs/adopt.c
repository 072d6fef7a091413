/* Writes the certificate of a lost renewal (request/successor.h) into its client's record, as that
 * renewal had done. A revoked client has no record, so it stays refused. */
#include "node/jobs/jobs.h"

#include <sodium.h>
#include <stdio.h>

#include "node/audit/event.h"
#include "node/request/successor.h"
#include "proto/renewal.pb-c.h"
#include "wire/frame.h"

static struct bytes certificate_of(const struct successor *successor)
{
    return (struct bytes){successor->certificate, successor->size};
}

/* The client has got another certificate meanwhile. If that is for another key, an officer may have
 * replaced a stolen one. */
static bool has_newest_key(const struct job *job, const struct directory_client *client,
                           const struct successor *successor)
{
    struct record_key key = record_key_issued(client->id);
    MESSAGE_SCOPED Quadhsm__IssuedCertificate *issued = NULL;

    return control_load_record(job->control, &key, &quadhsm__issued_certificate__descriptor,
                               &issued) == QH_OK &&
           lineage_same_key(wire_span(issued->certificate), certificate_of(successor));
}

/* Two machines may have renewed one certificate, before and after the loss. The earlier renewal
 * replaces the later one, whose machine may still show the certificate before. If that machine does
 * show the later one, the record gets both, so the two never take turns. */
static bool is_earlier(const struct directory_client *client, const struct successor *successor,
                       struct pki_life life)
{
    uint64_t ends_unix_s = directory_client_ends_unix_s(client);

    return life.until_s != ends_unix_s
               ? life.until_s < ends_unix_s
               : bytes_compare((struct bytes){successor->fingerprint, FINGERPRINT_SIZE},
                               (struct bytes){client->fingerprint, FINGERPRINT_SIZE}) < 0;
}

/* The successor becomes the newest certificate. With @follows it is the renewal of the present one.
 */
static QH_RESULT put_client(const struct job *job, const struct directory_client *client,
                            struct successor *successor, bool follows, struct change_list *list)
{
    struct record_key key = record_key_client(client->id);
    char details[sizeof "name=, sha256=" + CLIENT_NAME_LENGTH_MAX + 2 * FINGERPRINT_SIZE];
    char hex[2 * FINGERPRINT_SIZE + 1];
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    Qhrec__Client changed;
    struct pki_life life;
    enum qh_err err = pki_cert_life(certificate_of(successor), &life);

    if (err == QH_OK) {
        err = control_load_record(job->control, &key, &qhrec__client__descriptor, &message);
    }
    if (err != QH_OK) {
        return err;
    }
    changed = *(Qhrec__Client *)message;
    if (follows || !is_earlier(client, successor, life)) {
        changed.old_fingerprint = changed.fingerprint;
        changed.old_ends_unix_s = directory_client_ends_unix_s(client);
    }
    changed.fingerprint = (ProtobufCBinaryData){FINGERPRINT_SIZE, successor->fingerprint};
    changed.certificate_ends_unix_s = life.until_s;
    (void)snprintf(details, sizeof details, "name=%s, sha256=%s", client->name,
                   sodium_bin2hex(hex, sizeof hex, successor->fingerprint, FINGERPRINT_SIZE));
    return audit_own_update(list, job->node, &key, &changed.base, "client_adopt", details);
}

static QH_RESULT adopt(const struct job *job, struct successor *successor, struct change_list *list)
{
    Quadhsm__IssuedCertificate issued = QUADHSM__ISSUED_CERTIFICATE__INIT;
    bool newest = false;
    const struct directory_client *client =
        successor_client(view_directory(job->node->view), successor, &newest);
    struct record_key key;
    enum qh_err err;

    if (client == NULL || (!newest && !has_newest_key(job, client, successor))) {
        return QH_ENOTFOUND;
    }
    err = put_client(job, client, successor, newest, list);
    if (err != QH_OK) {
        return err;
    }
    key = record_key_issued(client->id);
    issued.certificate = wire_lend(certificate_of(successor));
    return change_update_record(list, job->control, &key, &issued.base);
}

static enum qh_err build(struct job *job, struct change_list *list)
{
    MEMORY_SCOPED struct successor *successor = successor_take();

    return successor != NULL && !control_is_alone(job->node) ? adopt(job, successor, list)
                                                             : QH_ENOTFOUND;
}

const struct job_type adopt_job = {.needs = JOB_UNLOCKED | JOB_THAWED, .build = build};
