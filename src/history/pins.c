/* Runs the PIN part of the workload. See pins.h. */
#include "history/pins.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/os/thread.h"
#include "base/scoped.h"
#include "client/api/token.h"
#include "history/splitmix.h"

#define INTERVAL_MS 700
#define PIN_SIZE 32u
#define RESTORE_TRIES 10u

/* A client library that sets and tries PINs. */
struct pin_client {
    struct access_library user;
    struct quadhsm_token *officer;
    struct tag client;
};

struct known_pin {
    struct tag value;
    struct secret *pin;
};

struct pins {
    const struct pins_given *given;
    struct record *record;
    struct pin_client setter, other;
    struct known_pin now, before;
    bool needs_approval; /* approvals were switched on during the run */
    uint64_t random;
};

/* ---- clients ---- */

static void client_close(struct pin_client *client)
{
    quadhsm_token_close(client->officer);
    access_disconnect(&client->user);
}

/* With @po_pin the client can set PINs. Owns: client_close(), whatever is returned. */
static QH_RESULT client_open(const struct access_options *options, const struct secret *po_pin,
                             struct pin_client *client)
{
    int error = access_connect(options, false, NULL, &client->user);

    if (error == QUADHSM_OK && token_configured_user(client->user.token) != NULL) {
        (void)fprintf(stderr, "quadhsm-history: --po-pin-file tests the shared PIN of cu: leave it "
                              "out, or use a configuration without user:\n");
        return QH_ESYSTEM;
    }
    if (error == QUADHSM_OK && po_pin != NULL) {
        error = quadhsm_token_open_name(client->user.handle, options->partition, &client->officer);
    }
    if (error == QUADHSM_OK && po_pin != NULL) {
        error =
            quadhsm_login(client->officer, QUADHSM_PO, secret_view(po_pin), secret_size(po_pin));
    }
    return access_explain(error, "logging in as", "po");
}

QH_RESULT pins_check(const struct access_options *access)
{
    SCOPED(client_close) struct pin_client client = {0};
    enum qh_err err = client_open(access, NULL, &client);

    if (err == QH_OK && token_has_approvals(client.user.token)) {
        (void)fprintf(stderr,
                      "quadhsm-history: this cluster has approvals, so officers would have to "
                      "approve each new PIN: leave out --po-pin-file and --cu-pin-file (for "
                      "quadhsm-chaos, po_pin_file: and cu_pin_file:)\n");
        err = QH_EAPPROVAL;
    }
    return err;
}

/* ---- calls ---- */

static void begin(struct pins *pins, struct line_call *call, enum line_operation operation,
                  const struct pin_client *client, struct tag value)
{
    memset(call, 0, sizeof *call);
    call->client = client->client;
    call->operation = operation;
    call->role = QUADHSM_CU;
    call->value = value;
    record_begin(pins->record, call);
}

static void try_pin(struct pins *pins, const struct pin_client *client, const struct known_pin *pin)
{
    struct line_call call;

    if (pin->pin == NULL) {
        return;
    }
    begin(pins, &call, LINE_LOGIN, client, pin->value);
    access_note(&call, quadhsm_login(client->user.token, QUADHSM_CU, secret_view(pin->pin),
                                     secret_size(pin->pin)));
    record_end(pins->record, &call);
    if (call.outcome == LINE_OK) {
        quadhsm_logout(client->user.token);
    }
}

static enum line_outcome set_pin(struct pins *pins, const struct secret *pin, struct tag value)
{
    const struct secret *po_pin = pins->given->po;
    struct line_call call;

    begin(pins, &call, LINE_SET_PIN, &pins->setter, value);
    access_note(&call, quadhsm_init_pin(pins->setter.officer, QUADHSM_CU, secret_view(pin),
                                        secret_size(pin)));
    record_end(pins->record, &call);
    pins->needs_approval = call.error == QUADHSM_EAPPROVAL;
    if (access_needs_login(&call)) {
        (void)quadhsm_login(pins->setter.officer, QUADHSM_PO, secret_view(po_pin),
                            secret_size(po_pin));
    }
    return call.outcome;
}

static QH_RESULT new_pin(struct secret **ret_pin)
{
    static const char digits[] = "0123456789abcdef";
    enum qh_err err = secret_new(PIN_SIZE, ret_pin);

    if (err != QH_OK) {
        return err;
    }
    randombytes_buf(secret_bytes(*ret_pin), PIN_SIZE);
    for (size_t i = 0; i < PIN_SIZE; i++) {
        secret_bytes(*ret_pin)[i] = (uint8_t)digits[secret_bytes(*ret_pin)[i] & 15];
    }
    return QH_OK;
}

/* The current PIN follows each old PIN, so that the role is never locked. */
static QH_RESULT step(struct pins *pins)
{
    struct known_pin next = {.value = record_new_tag(pins->record)};
    enum qh_err err = new_pin(&next.pin);

    if (err != QH_OK) {
        return err;
    }
    (void)set_pin(pins, next.pin, next.value);
    if (pins->needs_approval) {
        (void)fprintf(stderr,
                      "quadhsm-history: officers must now approve each new PIN, so the run "
                      "goes on without PINs: cancel its request in `quadhsm approval list`\n");
        secret_free(next.pin);
        return QH_OK;
    }
    secret_free(pins->before.pin);
    pins->before = pins->now;
    pins->now = next;
    if (splitmix_next(&pins->random) % 2 == 0) {
        try_pin(pins, &pins->other, &pins->before);
    }
    try_pin(pins, &pins->other, &pins->now);
    try_pin(pins, &pins->setter, &pins->before);
    try_pin(pins, &pins->setter, &pins->now);
    return QH_OK;
}

/* A change that proves the old PIN needs no approval. It is not recorded, because no login follows
 * it. */
static bool change_back(const struct pins *pins, const struct secret *old)
{
    const struct secret *pin = pins->given->cu;

    return old != NULL &&
           quadhsm_set_pin(pins->setter.user.token, QUADHSM_CU, secret_view(old), secret_size(old),
                           secret_view(pin), secret_size(pin)) == QUADHSM_OK;
}

static void give_back(struct pins *pins)
{
    for (unsigned i = 0; i < RESTORE_TRIES && !pins->needs_approval; i++) {
        if (set_pin(pins, pins->given->cu, record_new_tag(pins->record)) == LINE_OK) {
            return;
        }
        thread_sleep_us(INTERVAL_MS * 1000u);
    }
    if (pins->needs_approval &&
        (change_back(pins, pins->now.pin) || change_back(pins, pins->before.pin))) {
        return;
    }
    (void)fprintf(stderr,
                  "quadhsm-history: the PIN of cu could not be set back; run quadhsm-history "
                  "clean with the same options\n");
}

QH_RESULT pins_run(const struct access_options *access, const struct pins_given *given,
                   uint64_t seed, struct record *record, const _Atomic bool *stopping)
{
    struct pins pins = {.given = given, .record = record, .random = seed};
    enum qh_err err = client_open(access, given->po, &pins.setter);

    if (err == QH_OK) {
        err = client_open(access, NULL, &pins.other);
    }
    pins.setter.client = record_new_tag(record);
    pins.other.client = record_new_tag(record);
    while (err == QH_OK && !pins.needs_approval && !atomic_load(stopping) &&
           !atomic_load(&record->failed)) {
        err = step(&pins);
        thread_sleep_us(INTERVAL_MS * 1000u);
    }
    if (pins.now.pin != NULL) {
        give_back(&pins);
    }
    secret_free(pins.now.pin);
    secret_free(pins.before.pin);
    client_close(&pins.setter);
    client_close(&pins.other);
    return err;
}

QH_RESULT pins_restore(const struct access_options *access, const struct pins_given *given)
{
    SCOPED(client_close) struct pin_client client = {0};
    enum qh_err err = client_open(access, given->po, &client);
    const struct secret *pin = given->cu;
    int error;

    if (err != QH_OK) {
        return err;
    }
    /* Officers are not asked to approve a PIN that cu already has. */
    if (token_has_approvals(client.user.token) &&
        quadhsm_login(client.user.token, QUADHSM_CU, secret_view(pin), secret_size(pin)) ==
            QUADHSM_OK) {
        return QH_OK;
    }
    error = quadhsm_init_pin(client.officer, QUADHSM_CU, secret_view(pin), secret_size(pin));
    return access_explain(error, "setting the PIN of", "cu");
}
