/* The failures and the JSON of a cloud's request. See proxy_call.h. */
#include "gateway/cloud/proxy_call.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/base64.h"
#include "base/text.h"
#include "client/core/error.h"
#include "client/core/reference.h"
#include "gateway/core/absence.h"
#include "gateway/core/jsonmem.h"

/* The gateway sends only mechanisms that the nodes know, so EMECHANISM means that a rule of the
 * partition or of the key forbids one. */
static const struct {
    int err;
    enum proxy_fault fault;
} faults[] = {
    {QUADHSM_EINVAL, PROXY_INVALID},
    {QUADHSM_EDATA, PROXY_INVALID},
    {QUADHSM_EDATASIZE, PROXY_INVALID},
    {QUADHSM_EPIN, PROXY_STRANGER},
    {QUADHSM_ETICKET, PROXY_STRANGER},
    {QUADHSM_ENOLOGIN, PROXY_DENIED},
    {QUADHSM_EPERM, PROXY_DENIED},
    {QUADHSM_EREFUSED, PROXY_DENIED},
    {QUADHSM_EPOLICY, PROXY_DENIED},
    {QUADHSM_EAPPROVAL, PROXY_DENIED},
    {QUADHSM_EMECHANISM, PROXY_DENIED},
    {QUADHSM_ENOTFOUND, PROXY_NO_KEY},
    {QUADHSM_EKEYUSE, PROXY_KEY_STATE},
    {QUADHSM_EKEYTYPE, PROXY_KEY_USAGE},
    {QUADHSM_EKEYSIZE, PROXY_KEY_USAGE},
    {QUADHSM_ECIPHERTEXT, PROXY_CIPHERTEXT},
    {QUADHSM_ECIPHERTEXTSIZE, PROXY_CIPHERTEXT},
    {QUADHSM_EBUSY, PROXY_THROTTLED},
    {QUADHSM_ECONN, PROXY_UNAVAILABLE},
    {QUADHSM_ETLS, PROXY_UNAVAILABLE},
    {QUADHSM_ELOCKED, PROXY_UNAVAILABLE},
    {QUADHSM_ESTALE, PROXY_UNAVAILABLE},
    {QUADHSM_ENOQUORUM, PROXY_UNAVAILABLE},
    {QUADHSM_ETIMEOUT, PROXY_UNAVAILABLE},
    {QUADHSM_EUNKNOWN, PROXY_UNAVAILABLE},
};

static enum proxy_fault fault_of(int err)
{
    for (size_t i = 0; i < sizeof faults / sizeof *faults; i++) {
        if (faults[i].err == err) {
            return faults[i].fault;
        }
    }
    return PROXY_INTERNAL;
}

bool proxy_call_fail(struct proxy_call *call, enum proxy_fault fault, const char *format, ...)
{
    if (call->fault != PROXY_NO_FAULT) {
        return false;
    }
    call->fault = fault;
    TEXT_FORMAT(call->message, sizeof call->message, format);
    text_make_printable(call->message);
    return false;
}

/* The cloud logs the message, so it gets neither the addresses of nodes nor the path of a file. */
static bool fail_for(struct proxy_call *call, int err, enum detail_reason reason,
                     const char *detail)
{
    enum proxy_fault fault = error_tells_of_crash(err, detail) ? PROXY_CRASHES : fault_of(err);
    int length = (int)error_length_without_client(detail);

    if (call->fault != PROXY_NO_FAULT) {
        return false;
    }
    call->err = err;
    call->err_reason = reason;
    if (absence_is_of_partition(reason)) {
        call->err = QUADHSM_EPERM;
        return proxy_call_fail(call, fault, ABSENCE_OF_PARTITION);
    }
    /* A cloud may have data under a destroyed key, so the advice is never to make a new one. */
    if (reason == DETAIL_REASON_NAME_ABSENT) {
        return proxy_call_fail(call, fault,
                               "no key has the name %s; if it was destroyed, restore it with "
                               "quadhsm trash restore KEY, because a new key opens no old data",
                               call->key);
    }
    if (fault >= PROXY_THROTTLED || fault == PROXY_STRANGER) {
        (void)snprintf(call->cause, sizeof call->cause, "%s", detail);
        length = 0;
    }
    return proxy_call_fail(call, fault, "%s%s%.*s", quadhsm_error_message(err),
                           length > 0 ? ": " : "", length, detail);
}

bool proxy_call_fail_with(struct proxy_call *call, int err, const char *detail)
{
    return fail_for(call, err, DETAIL_REASON_NONE, detail);
}

/* A stranger does not learn whether a credential exists. */
bool proxy_call_fail_login(struct proxy_call *call, int err, const char *detail)
{
    if (fault_of(err) >= PROXY_THROTTLED) {
        return proxy_call_fail_with(call, err, detail);
    }
    (void)snprintf(call->cause, sizeof call->cause, "%s", detail);
    return proxy_call_fail(call, PROXY_STRANGER,
                           "the credential is wrong, or its user does not name this gateway; see "
                           "quadhsm credential list");
}

bool proxy_call_check(struct proxy_call *call, int err)
{
    return err == QUADHSM_OK || fail_for(call, err, error_reason_for(err), quadhsm_error_detail());
}

/* ---- input ---- */

bool proxy_call_parse(struct proxy_call *call, struct bytes body)
{
    int position = 0;

    call->input = jsonmem_load(body, JSON_REJECT_DUPLICATES, &position);
    if (call->input == NULL) {
        return proxy_call_fail(call, PROXY_INVALID, "the body is not valid JSON at byte %d",
                               position);
    }
    return json_is_object(call->input) ||
           proxy_call_fail(call, PROXY_INVALID, "the body must be a JSON object");
}

bool proxy_call_has(const json_t *object, const char *name)
{
    const json_t *value = json_object_get(object, name);

    return value != NULL && !json_is_null(value);
}

const char *proxy_call_text(struct proxy_call *call, const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));

    if (text == NULL) {
        (void)proxy_call_fail(call, PROXY_INVALID, "%s is required, and must be a string", name);
    }
    return text != NULL ? text : "";
}

bool proxy_call_refer(struct proxy_call *call, const char *name, const char *id)
{
    const json_t *object = json_object_get(call->input, name);
    const char *text;

    if (!json_is_object(object)) {
        return proxy_call_fail(call, PROXY_INVALID, "%s is required, and must be an object", name);
    }
    text = proxy_call_text(call, object, id);
    call->reference[reference_clean(text, (uint8_t *)call->reference)] = '\0';
    quadhsm_set_reference(call->reference);
    return call->fault == PROXY_NO_FAULT;
}

uint8_t *proxy_call_room(struct proxy_call *call, size_t size)
{
    uint8_t *block;

    QH_ASSERT(call->block_count < PROXY_CALL_BLOCKS_MAX);
    if (call->fault != PROXY_NO_FAULT) {
        return NULL;
    }
    block = malloc(size + 1);
    if (block == NULL) {
        (void)proxy_call_fail_with(call, QUADHSM_ENOMEM, "");
        return NULL;
    }
    call->blocks[call->block_count++] = block;
    return block;
}

static enum base64_form form_of(bool url)
{
    return url ? BASE64_URL : BASE64_PADDED;
}

struct bytes proxy_call_bytes(struct proxy_call *call, const char *name, bool url)
{
    const char *text = proxy_call_text(call, call->input, name);
    size_t length = strlen(text), room = BASE64_DATA_ROOM(length), size = 0;
    uint8_t *block = proxy_call_room(call, room);

    for (unsigned i = 0; url && i < 2 && length > 0 && text[length - 1] == '='; i++) {
        length--;
    }
    if (block != NULL && !base64_decode(text, length, form_of(url), NULL, block, room, &size)) {
        (void)proxy_call_fail(call, PROXY_INVALID, "%s is not valid %s", name,
                              url ? "base64url" : "Base64");
        size = 0;
    }
    return (struct bytes){block, size};
}

/* ---- output ---- */

void proxy_call_answer(struct proxy_call *call, json_t *output)
{
    json_decref(call->output);
    call->output = output;
    if (output == NULL) {
        (void)proxy_call_fail_with(call, QUADHSM_ENOMEM, "");
    }
}

void proxy_call_put(struct proxy_call *call, const char *name, struct bytes data, bool url)
{
    size_t room = BASE64_TEXT_ROOM(data.size);
    char *text;

    if (call->fault != PROXY_NO_FAULT) {
        return;
    }
    if (call->output == NULL) {
        call->output = json_object();
    }
    text = malloc(room);
    if (text != NULL) {
        base64_encode(data, form_of(url), text);
    }
    if (text == NULL ||
        json_object_set_new_nocheck(call->output, name, json_string_nocheck(text)) != 0) {
        (void)proxy_call_fail_with(call, QUADHSM_ENOMEM, "");
    }
    wipe_free(text);
}

void proxy_call_release(struct proxy_call *call)
{
    json_decref(call->input);
    json_decref(call->output);
    call->input = call->output = NULL;
    while (call->block_count > 0) {
        wipe_free(call->blocks[--call->block_count]);
    }
}
