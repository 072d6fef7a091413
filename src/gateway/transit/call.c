/* Failures and answers of Transit. See call.h. */
#include "gateway/transit/call.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "client/core/error.h"
#include "gateway/core/absence.h"
#include "gateway/transit/flat.h"

/* All other errors of the library are faults of the request, with the status 400. The gateway
 * sends only mechanisms that the nodes know, so EMECHANISM means that a rule forbids one. */
static const struct {
    int err;
    unsigned status;
} statuses[] = {
    {QUADHSM_EPIN, 403},       {QUADHSM_EPINLOCKED, 403},  {QUADHSM_ETICKET, 403},
    {QUADHSM_ENOLOGIN, 403},   {QUADHSM_EPERM, 403},       {QUADHSM_EREFUSED, 403},
    {QUADHSM_EPOLICY, 403},    {QUADHSM_EAPPROVAL, 403},   {QUADHSM_ECONFLICT, 409},
    {QUADHSM_EBUSY, 429},      {QUADHSM_ENOMEM, 500},      {QUADHSM_ESYSTEM, 500},
    {QUADHSM_ECONFIG, 500},    {QUADHSM_EROOM, 500},       {QUADHSM_EUNSUPPORTED, 501},
    {QUADHSM_ECONN, 503},      {QUADHSM_ETLS, 503},        {QUADHSM_ENOTENROLLED, 503},
    {QUADHSM_ELOCKED, 503},    {QUADHSM_ESTALE, 503},      {QUADHSM_ENOQUORUM, 503},
    {QUADHSM_ETIMEOUT, 503},   {QUADHSM_EUNRECORDED, 503}, {QUADHSM_EUNKNOWN, 504},
    {QUADHSM_EMECHANISM, 403}, {QUADHSM_ECRASHED, 424},
};

static unsigned status_of(int err)
{
    for (size_t i = 0; i < sizeof statuses / sizeof *statuses; i++) {
        if (statuses[i].err == err) {
            return statuses[i].status;
        }
    }
    return 400;
}

bool call_fail(struct call *call, unsigned status, const char *format, ...)
{
    if (call->failed) {
        return false;
    }
    call->failed = true;
    call->status = status;
    call->plain = strchr(format, '%') == NULL;
    TEXT_FORMAT(call->error, sizeof call->error, format);
    /* The text may have been cut within a character, which JSON could not carry. */
    text_make_printable(call->error);
    return false;
}

bool call_fail_for(struct call *call, int err, enum detail_reason reason, const char *detail)
{
    unsigned status = reason == DETAIL_REASON_FROZEN ? 503 : status_of(err);
    /* The library names its configuration file there, which is not the caller's business. */
    int length = (int)error_length_without_client(detail);

    if (call->failed) {
        return false;
    }
    call->err_reason = reason;
    if (absence_is_of_partition(reason)) {
        call->err = QUADHSM_EPERM;
        return call_fail(call, 403, "permission denied: " ABSENCE_OF_PARTITION);
    }
    call->err = err;
    /* Vault's clients repeat a request after 504. The message says that the outcome is unknown. */
    if (error_tells_of_crash(err, detail)) {
        status = status_of(QUADHSM_ECRASHED);
    }
    /* Vault answers overload with 503, and keeps 429 for the limits of one caller. */
    if (err == QUADHSM_EBUSY && quadhsm_error_retry_after_ms() != 0) {
        call->retry_after_ms = quadhsm_error_retry_after_ms();
        status = 503;
    }
    if (err == QUADHSM_ENOTFOUND) {
        return call_fail(call, status, "encryption key not found: %.*s",
                         length > 0 ? length : QUADHSM_NAME_SIZE_MAX,
                         length > 0 ? detail : call->route->key);
    }
    return call_fail(call, status, "%s%s%s%.*s", status == 403 ? "permission denied: " : "",
                     quadhsm_error_message(err), length > 0 ? ": " : "", length, detail);
}

bool call_fail_with(struct call *call, int err, const char *detail)
{
    return call_fail_for(call, err, DETAIL_REASON_NONE, detail);
}

bool call_fail_login(struct call *call, int err, enum detail_reason reason, const char *detail)
{
    if (err == QUADHSM_EPIN || err == QUADHSM_ETICKET || status_of(err) == 400) {
        bool certificate = call->route->access == ROUTE_CERTIFICATE;

        /* Vault has no more to say of an unknown token. */
        detail = err == QUADHSM_EPIN && (certificate || call->route->access == ROUTE_JWT ||
                                         reason == DETAIL_REASON_CREDENTIAL_ENDED)
                     ? detail
                     : "";
        return call_fail(call, 403, "permission denied: invalid %s%s%s",
                         certificate ? "certificate" : "token", detail[0] != '\0' ? ": " : "",
                         detail);
    }
    return call_fail_for(call, err, reason,
                         status_of(err) < 500 && err != QUADHSM_ECRASHED ? detail : "");
}

bool call_check(struct call *call, int err)
{
    return err == QUADHSM_OK ||
           call_fail_for(call, err, error_reason_for(err), quadhsm_error_detail());
}

void call_fail_like(struct call *call, const struct call *other)
{
    if (other->failed && !call->failed) {
        call->err = other->err;
        call->retry_after_ms = other->retry_after_ms;
        call->err_reason = other->err_reason;
        (void)call_fail(call, other->status, "%s", other->error);
    }
}

void call_recover(struct call *call)
{
    call->failed = false;
    call->status = 0;
    call->retry_after_ms = 0;
    call->err = QUADHSM_OK;
    call->err_reason = DETAIL_REASON_NONE;
}

void call_put(struct call *call, json_t *object, const char *name, json_t *value)
{
    if (json_object_set_new_nocheck(object, name, value) != 0) {
        (void)call_fail_with(call, QUADHSM_ENOMEM, "");
    }
}

void call_make_id(struct call *call)
{
    uint8_t random[16];
    char hex[2 * sizeof random + 1];

    randombytes_buf(random, sizeof random);
    (void)sodium_bin2hex(hex, sizeof hex, random, sizeof random);
    (void)snprintf(call->id, sizeof call->id, "%.8s-%.4s-%.4s-%.4s-%.12s", hex, hex + 8, hex + 12,
                   hex + 16, hex + 20);
}

const char *call_date(uint64_t unix_s, char room[CALL_DATE_ROOM])
{
    return text_time(unix_s, "%Y-%m-%dT%H:%M:%SZ", room, CALL_DATE_ROOM);
}

static bool add_text(struct wipe_buffer *output, const char *text)
{
    return wipe_append(output, text, strlen(text));
}

static bool add_json(struct wipe_buffer *output, json_t *value)
{
    return value == NULL ? add_text(output, "null") : flat_write(value, output);
}

static bool add_answer(struct call *call, struct wipe_buffer *output)
{
    if (call->failed) {
        json_decref(call->bare);
        call->bare = json_pack("{s:[s]}", "errors", call->error);
        return call->bare != NULL && add_json(output, call->bare);
    }
    if (call->bare != NULL) {
        return add_json(output, call->bare);
    }
    return (call->data != NULL || call->auth != NULL) && add_text(output, "{\"request_id\":\"") &&
           add_text(output, call->id) &&
           add_text(output,
                    "\",\"lease_id\":\"\",\"renewable\":false,\"lease_duration\":0,\"data\":") &&
           add_json(output, call->data) && add_text(output, ",\"wrap_info\":null,\"warnings\":") &&
           add_json(output, call->warnings) && add_text(output, ",\"auth\":") &&
           add_json(output, call->auth) && add_text(output, "}");
}

unsigned call_finish(struct call *call, struct wipe_buffer *output)
{
    static const char made[] = "{\"data\":{},\"warnings\":[\"the change was made, but the gateway "
                               "had no memory to describe the key\"]}\n";
    bool complete = call->status == 204 || (!(call->changed && call->failed) &&
                                            add_answer(call, output) && add_text(output, "\n"));

    json_decref(call->input);
    json_decref(call->data);
    json_decref(call->auth);
    json_decref(call->bare);
    json_decref(call->warnings);
    call->input = call->data = call->auth = call->bare = call->warnings = NULL;
    if (!complete) {
        wipe_clear(output);
        (void)add_text(output, call->changed ? made : "");
        return call->changed ? 200 : 500;
    }
    return call->status != 0 ? call->status : 200;
}
