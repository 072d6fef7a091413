/* Decides when the client's certificate is renewed, and which certificate is used. renewal_file.c
 * handles the files. */
#include "client/cluster/renewal.h"

#include <openssl/err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/os/fork.h"
#include "base/scoped.h"
#include "base/text.h"
#include "client/cluster/handle.h"
#include "client/core/guest.h"
#include "client/core/notice.h"
#include "client/net/renewal_file.h"
#include "crypto/pki/pki.h"
#include "wire/frame.h"

#define DAY_S 86400u
#define ASK_AGAIN_MS (24u * 3600u * 1000u)
#define WARN_S (30u * DAY_S)
/* A test build overrides these with shorter times. */
#ifndef RENEWAL_LOOK_MS
#define RENEWAL_LOOK_MS 5000u
#define RENEWAL_SETTLE_S 60u /* until a new certificate is presented */
#endif

/* ---- certificates from other processes ---- */

/* A restart would go back to the old certificate in the file. A certificate that is only in memory
 * is therefore presented as late as possible, so that the nodes see that the old one is in use. */
static uint64_t last_day_unix_s(const struct renewal *renewal)
{
    return renewal_state_ends_unix_s(renewal) - DAY_S;
}

static void look_at_file(struct renewal *renewal, const char *path)
{
    X509 *certificate = file_has_changed(path, &renewal->stamp) ? renewal_file_read(path) : NULL;

    if (certificate != NULL &&
        renewal_state_take(renewal, certificate, clock_unix_ms() / 1000 + RENEWAL_SETTLE_S)) {
        renewal->trouble[0] = '\0';
    }
}

static void look_at_board(struct renewal *renewal)
{
    SCOPED(buffer_free) struct buffer der = {0};
    X509 *certificate;

    if (!renewal_board_read(&renewal->board, &der)) {
        return;
    }
    certificate = renewal_file_parse(buffer_bytes(der));
    if (certificate != NULL) {
        (void)renewal_state_take(renewal, certificate, last_day_unix_s(renewal));
    }
}

void renewal_look(struct quadhsm *handle)
{
    struct renewal *renewal = &handle->renewal;
    uint64_t now_ms = clock_monotonic_ms();

    if (now_ms >= renewal->look_ms) {
        renewal->look_ms = now_ms + RENEWAL_LOOK_MS;
        look_at_file(renewal, handle->config->certificate);
    }
    look_at_board(renewal);
    /* The change of certificates must not wait for a new connection, which may never come. */
    if (renewal->next != NULL) {
        X509 *present = renewal_state_present(renewal, clock_unix_ms() / 1000);

        fork_gate_enter();
        X509_free(present);
        fork_gate_leave();
    }
}

static void read_name(struct quadhsm *handle)
{
    char subject[sizeof PKI_CLIENT_PREFIX + CLIENT_NAME_LENGTH_MAX] = "";
    size_t prefix = strlen(PKI_CLIENT_PREFIX);

    fork_gate_enter();
    (void)X509_NAME_get_text_by_NID(
        X509_get_subject_name(SSL_CTX_get0_certificate(handle->context)), NID_commonName, subject,
        (int)sizeof subject);
    fork_gate_leave();
    (void)snprintf(handle->name, sizeof handle->name, "%.*s", (int)CLIENT_NAME_LENGTH_MAX,
                   strncmp(subject, PKI_CLIENT_PREFIX, prefix) == 0 ? subject + prefix : subject);
}

void renewal_open(struct quadhsm *handle)
{
    read_name(handle);
    /* The first check always reads the file, because it may have been replaced meanwhile. */
    renewal_state_open(&handle->renewal, SSL_CTX_get0_certificate(handle->context));
}

void renewal_restart(struct quadhsm *handle)
{
    read_name(handle);
    renewal_state_replace(&handle->renewal, SSL_CTX_get0_certificate(handle->context));
}

void renewal_close(struct quadhsm *handle)
{
    renewal_state_close(&handle->renewal);
}

/* ---- asking a node ---- */

/* Make a certificate request for the handle's key. The subject does not matter. The caller is
 * inside the gate. */
static bool make_request(const SSL_CTX *context, ProtobufCBinaryData *ret_csr)
{
    EVP_PKEY *key = SSL_CTX_get0_privatekey(context);
    const EVP_MD *digest = EVP_PKEY_get_base_id(key) == EVP_PKEY_ED25519 ? NULL : EVP_sha256();
    X509_REQ *request = X509_REQ_new_ex(guest_library(), NULL);
    unsigned char *next;
    int size = -1;

    if (request != NULL && X509_REQ_set_pubkey(request, key) == 1 &&
        X509_REQ_sign(request, key, digest) > 0) {
        size = i2d_X509_REQ(request, NULL);
    }
    ret_csr->data = size > 0 ? malloc((size_t)size) : NULL;
    if (ret_csr->data != NULL) {
        next = ret_csr->data;
        ret_csr->len = (size_t)i2d_X509_REQ(request, &next);
    }
    X509_REQ_free(request);
    ERR_clear_error();
    return ret_csr->data != NULL;
}

bool renewal_is_due(const struct quadhsm *handle)
{
    return clock_monotonic_ms() >= handle->renewal.ask_ms &&
           renewal_state_is_due(&handle->renewal, clock_unix_ms() / 1000);
}

bool renewal_begin(struct quadhsm *handle, Quadhsm__ClientRenew *ret_renew)
{
    bool due;

    handle_lock(handle);
    due = renewal_is_due(handle);
    if (due) {
        handle->renewal.ask_ms = clock_monotonic_ms() + ASK_AGAIN_MS;
    }
    handle_unlock(handle);
    if (!due) {
        return false;
    }
    quadhsm__client_renew__init(ret_renew);
    fork_gate_enter();
    due = make_request(handle->context, &ret_renew->csr);
    fork_gate_leave();
    return due;
}

/* Add an authority, which new connections trust at once. */
static void trust(const struct quadhsm *handle, struct bytes der)
{
    X509 *authority = renewal_file_parse(der);

    fork_gate_enter();
    if (authority != NULL) {
        (void)X509_STORE_add_cert(SSL_CTX_get_cert_store(handle->context), authority);
        ERR_clear_error();
    }
    X509_free(authority);
    fork_gate_leave();
}

static void note_trouble(struct quadhsm *handle, const char *what, const char *why)
{
    handle_lock(handle);
    (void)snprintf(handle->renewal.trouble, sizeof handle->renewal.trouble, "%.80s: %.70s", what,
                   why);
    handle_unlock(handle);
    notice_warning("the certificate %s is due for renewal, and %s: %s; run `quadhsm client check` "
                   "as this user",
                   handle->config->certificate, what, why);
}

/* The two files need not change atomically, because each works with the old version of the
 * other. */
static bool write_files(struct quadhsm *handle, const X509 *certificate,
                        const Quadhsm__ClientCertificate *answer)
{
    const struct client_config *config = handle->config;
    char why[RENEWAL_FILE_TEXT_ROOM];

    if (renewal_file_has_key_of(config->certificate, certificate, why) &&
        renewal_file_add_authority(config->ca, wire_span(answer->ca), why) &&
        renewal_file_replace(config->certificate, wire_span(answer->certificate), why)) {
        return true;
    }
    note_trouble(handle, "the new one cannot be written to its file", why);
    return false;
}

void renewal_end(struct quadhsm *handle, const Quadhsm__Response *response)
{
    const Quadhsm__ClientCertificate *answer = response->client_certificate;
    struct renewal *renewal = &handle->renewal;
    uint64_t from_s = clock_unix_ms() / 1000 + RENEWAL_SETTLE_S;
    X509 *certificate;
    bool written;

    if (response->error != QH_OK ||
        response->result_case != QUADHSM__RESPONSE__RESULT_CLIENT_CERTIFICATE) {
        note_trouble(handle, "the nodes do not renew it",
                     response->error != QH_OK ? err_message((enum qh_err)response->error)
                                              : "unknown answer");
        return;
    }
    certificate = renewal_file_parse(wire_span(answer->certificate));
    if (certificate == NULL) {
        return;
    }
    trust(handle, wire_span(answer->ca));
    written = write_files(handle, certificate, answer);
    handle_lock(handle);
    if (written) {
        renewal->trouble[0] = '\0';
    } else {
        from_s = last_day_unix_s(renewal);
        renewal_board_post(&renewal->board, wire_span(answer->certificate));
    }
    (void)renewal_state_take(renewal, certificate, from_s);
    handle_unlock(handle);
}

/* ---- for people ---- */

void renewal_explain(struct quadhsm *handle, char ret_text[RENEWAL_TEXT_ROOM])
{
    const struct renewal *renewal = &handle->renewal;
    uint64_t now_s = clock_unix_ms() / 1000;
    char day[16];
    uint64_t ends;

    ret_text[0] = '\0';
    handle_lock(handle);
    ends = renewal_state_ends_unix_s(renewal);
    (void)text_time(ends, "%Y-%m-%d", day, sizeof day);
    if (now_s >= ends) {
        (void)snprintf(ret_text, RENEWAL_TEXT_ROOM,
                       "this client's certificate ended on %s: run `quadhsm client renew %s --dir "
                       "FOLDER` on the machine of a node",
                       day, handle->name);
    } else if (renewal->trouble[0] != '\0' && now_s + WARN_S >= ends) {
        (void)snprintf(ret_text, RENEWAL_TEXT_ROOM, "this client's certificate ends on %s, and %s",
                       day, renewal->trouble);
    }
    handle_unlock(handle);
}
