/* Accesses a partition through the Transit API of a gateway.
 *
 * Transit has no free attribute, so a key's value is its period of rotation: a year, and one more
 * second for each tag of the process. Only the process that has made a key can read this value, so
 * each process works on its own keys. Transit destroys no keys. */
#include <inttypes.h>
#include <jansson.h>
#include <openssl/pem.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "base/os/file.h"
#include "history/remote.h"

#define PERIOD_BASE_S (365u * 86400u)
#define REQUEST_ROOM 1024u
#define REPLY_ROOM (1u << 20) /* for the names of 20,000 keys */
#define BODY_ROOM 256u
#define SIGNATURE_PREFIX "vault:v1:"

struct transit {
    struct remote remote; /* first */
    struct secret *token; /* ends with a NUL */
    char reply[REPLY_ROOM];
};

static struct transit *transit_of(struct access *access)
{
    return (struct transit *)access;
}

/* ---- one request ---- */

/* Returns the JSON of the answer, or NULL. */
static json_t *receive(struct transit *transit, struct reply *ret_reply)
{
    enum reply_state state = REPLY_PARTIAL;
    json_t *json = NULL;

    for (size_t size = 0; state == REPLY_PARTIAL && size < sizeof transit->reply;) {
        size_t more =
            remote_receive(&transit->remote, transit->reply + size, sizeof transit->reply - size);

        if (more == 0) {
            return NULL;
        }
        size += more;
        state = reply_read((struct bytes){(const uint8_t *)transit->reply, size}, ret_reply);
    }
    if (state == REPLY_WHOLE) {
        json = json_loadb((const char *)ret_reply->body.base, ret_reply->body.size, 0, NULL);
    }
    if (json == NULL) {
        remote_drop(&transit->remote, "the answer is not of Transit, or is too long");
    } else if (ret_reply->last) {
        remote_drop(&transit->remote, "it has ended the connection");
    }
    return json;
}

/* The gateway reads a key after it has changed it, so most errors do not tell whether the change
 * has happened. */
static void note_error(struct transit *transit, struct line_call *call, unsigned status,
                       const json_t *errors)
{
    const char *text = json_string_value(json_array_get(errors, 0));

    call->error = status;
    (void)snprintf(transit->remote.why, sizeof transit->remote.why, "status %u: %.400s", status,
                   text != NULL ? text : "");
    if (text != NULL ? status == 400 && strstr(text, "encryption key not found") == text
                     : status == 404 && json_is_array(errors)) {
        call->outcome = call->operation == LINE_CREATE ? LINE_UNKNOWN : LINE_ABSENT;
    } else if (status == 400 && call->operation == LINE_VERIFY) {
        call->outcome = LINE_INVALID;
    } else if (status == 409) {
        call->outcome = LINE_REFUSED;
    }
}

/* Returns the member "data" if the outcome is LINE_OK, and otherwise NULL. The path is @before, the
 * name of @key if there is one, and @after. Owns: json_decref(). */
static json_t *ask(struct access *access, struct line_call *call, const char *before,
                   struct tag key, const char *after, const char *body)
{
    struct transit *transit = transit_of(access);
    char request[REQUEST_ROOM], name[ACCESS_TEXT_ROOM];
    struct reply reply = {0};
    json_auto_t *answer = NULL;
    int length = snprintf(request, sizeof request,
                          "%s /v1/transit/%s%s%s HTTP/1.1\r\nHost: gateway\r\nX-Vault-Token: %s\r\n"
                          "Content-Length: %zu\r\n\r\n%s",
                          body[0] != '\0' ? "POST" : "GET", before,
                          tag_is_none(key) ? "" : access_write(ACCESS_NAME, key, name), after,
                          (const char *)secret_view(transit->token), strlen(body), body);

    if (remote_send(&transit->remote, call, request, (size_t)length)) {
        answer = receive(transit, &reply);
    }
    sodium_memzero(request, sizeof request);
    if (answer != NULL && reply.status == 200 && json_is_object(json_object_get(answer, "data"))) {
        call->outcome = LINE_OK;
        return json_incref(json_object_get(answer, "data"));
    }
    if (answer != NULL) {
        note_error(transit, call, reply.status, json_object_get(answer, "errors"));
    }
    return NULL;
}

/* ---- keys ---- */

static uint64_t period_of(struct tag value)
{
    return PERIOD_BASE_S + value.number % RECORD_NAMES_PER_PROCESS;
}

static struct tag value_of(struct tag key, const json_t *data)
{
    uint64_t period_s = (uint64_t)json_integer_value(json_object_get(data, "auto_rotate_period"));

    key.number += period_s - period_of(key);
    return key;
}

static void note_public(struct line_call *call, const json_t *data)
{
    const json_t *first = json_object_get(json_object_get(data, "keys"), "1");
    const char *pem = json_string_value(json_object_get(first, "public_key"));
    BIO *memory = pem != NULL ? BIO_new_mem_buf(pem, -1) : NULL;
    unsigned char *der = NULL;
    long size = 0;

    if (memory != NULL &&
        PEM_bytes_read_bio(&der, &size, NULL, "PUBLIC KEY", memory, NULL, NULL) == 1 &&
        (size_t)size <= sizeof call->public_key) {
        memcpy(call->public_key, der, (size_t)size);
        call->public_size = (size_t)size;
    }
    OPENSSL_free(der);
    BIO_free(memory);
}

static void write_value(struct access *access, struct line_call *call, const char *after,
                        const char *more)
{
    char body[BODY_ROOM];
    json_auto_t *data = NULL;

    (void)snprintf(body, sizeof body, "{%s\"auto_rotate_period\":%" PRIu64 "}", more,
                   period_of(call->value));
    data = ask(access, call, "keys/", call->key, after, body);
    if (call->operation == LINE_CREATE) {
        note_public(call, data);
    }
}

static void transit_create(struct access *access, struct line_call *call,
                           union access_object *ret_object)
{
    write_value(access, call, "", "\"type\":\"ecdsa-p256\",");
    ret_object->id = NULL; /* the name follows from the key's tag */
}

static void transit_change(struct access *access, union access_object object,
                           struct line_call *call)
{
    (void)object;
    write_value(access, call, "/config", "");
}

static void transit_read(struct access *access, struct line_call *call,
                         union access_object *ret_object)
{
    json_auto_t *data = ask(access, call, "keys/", call->key, "", "");

    if (data != NULL) {
        call->count = 1;
        call->value = value_of(call->key, data);
        note_public(call, data);
        ret_object->id = NULL;
    }
}

static bool is_of_process(const struct access *access, const json_t *name, struct tag *ret_key)
{
    return access_parse(ACCESS_NAME, json_string_value(name), json_string_length(name), ret_key) &&
           ret_key->run == access->client.run &&
           ret_key->number / RECORD_NAMES_PER_PROCESS ==
               access->client.number / RECORD_NAMES_PER_PROCESS;
}

static void transit_list(struct access *access, struct line_call *call,
                         union access_object *ret_objects)
{
    json_auto_t *list = ask(access, call, "keys", (struct tag){0}, "?list=true", "");
    const json_t *names = json_object_get(list, "keys");

    for (size_t i = 0; i < json_array_size(names) && call->found_count < LINE_FOUND_MAX &&
                       call->outcome != LINE_REFUSED;
         i++) {
        struct tag key;
        json_auto_t *data = is_of_process(access, json_array_get(names, i), &key)
                                ? ask(access, call, "keys/", key, "", "")
                                : NULL;

        if (data != NULL) {
            ret_objects[call->found_count].id = NULL;
            call->found[call->found_count++] = (struct line_pair){key, value_of(key, data)};
        }
    }
    access_end_list(access, call, ret_objects);
    remote_return(&transit_of(access)->remote);
}

static void transit_sign(struct access *access, union access_object object, const void *data,
                         size_t size, struct line_call *call)
{
    const size_t skip = sizeof SIGNATURE_PREFIX - 1;
    char body[BODY_ROOM], input[2 * LINE_DATA_ROOM];
    const char *text;
    json_auto_t *answer = NULL;

    (void)object;
    (void)snprintf(
        body, sizeof body, "{\"input\":\"%s\",\"marshaling_algorithm\":\"jws\"}",
        sodium_bin2base64(input, sizeof input, data, size, sodium_base64_VARIANT_ORIGINAL));
    answer = ask(access, call, "sign/", call->key, "", body);
    text = json_string_value(json_object_get(answer, "signature"));
    /* A malformed signature is recorded all the same, so that the checker reports it. */
    call->has_signature = answer != NULL;
    if (text != NULL && strncmp(text, SIGNATURE_PREFIX, skip) == 0 &&
        !base64_decode_exactly(text + skip, strlen(text + skip), BASE64_URL, call->signature,
                               sizeof call->signature)) {
        memset(call->signature, 0, sizeof call->signature);
    }
}

/* Ask to sign the tag of the call's value, or to verify @signature of it. */
static json_t *ask_about_value(struct access *access, struct line_call *call, const char *signature)
{
    char body[BODY_ROOM], data[TAG_TEXT_ROOM], input[2 * TAG_TEXT_ROOM];

    tag_text(call->value, data);
    (void)snprintf(body, sizeof body, "{\"input\":\"%s%s%s\"}",
                   sodium_bin2base64(input, sizeof input, (const uint8_t *)data, strlen(data),
                                     sodium_base64_VARIANT_ORIGINAL),
                   signature[0] != '\0' ? "\",\"signature\":\"" : "", signature);
    return ask(access, call, signature[0] != '\0' ? "verify/" : "sign/", call->key, "", body);
}

static void transit_rotate(struct access *access, struct line_call *call,
                           struct access_proof *ret_proof)
{
    json_auto_t *answer = ask(access, call, "keys/", call->key, "/rotate", "{}");
    const char *text;

    if (answer != NULL) {
        json_decref(answer);
        answer = ask_about_value(access, call, "");
    }
    text = json_string_value(json_object_get(answer, "signature"));
    if (text != NULL) {
        (void)snprintf(ret_proof->text, sizeof ret_proof->text, "%s", text);
    } else if (call->outcome != LINE_ABSENT) {
        call->outcome = LINE_UNKNOWN;
    }
}

static void transit_verify(struct access *access, const struct access_proof *proof,
                           struct line_call *call)
{
    json_auto_t *answer = ask_about_value(access, call, proof->text);

    if (answer != NULL && !json_is_true(json_object_get(answer, "valid"))) {
        call->outcome = LINE_INVALID;
    }
}

static void transit_forget(union access_object object)
{
    (void)object;
}

static void transit_close(struct access *access)
{
    struct transit *transit = transit_of(access);

    remote_close(&transit->remote);
    secret_cleanup(&transit->token);
    free(transit);
}

static const struct access_methods methods = {
    .create = transit_create,
    .change = transit_change,
    .read = transit_read,
    .list = transit_list,
    .sign = transit_sign,
    .forget = transit_forget,
    .close = transit_close,
    .rotate = transit_rotate,
    .verify = transit_verify,
};

/* ---- opening ---- */

static QH_RESULT read_token(const char *path, struct secret *token)
{
    char *text = (char *)secret_bytes(token);
    size_t size = 0;

    if (file_read_into(path, secret_bytes(token), secret_size(token) - 1, &size) != QH_OK) {
        size = 0;
    }
    text[size] = '\0';
    text[strcspn(text, "\r\n")] = '\0';
    if (text[0] == '\0') {
        (void)fprintf(stderr,
                      "quadhsm-history: --token-file %s has no token: write there what `quadhsm "
                      "credential add USER --token --role ROLE` prints\n",
                      path);
        return QH_ESYSTEM;
    }
    return QH_OK;
}

QH_RESULT access_open_transit(const struct access_options *options, struct record *record,
                              unsigned number, struct access **ret_access)
{
    struct transit *transit = calloc(1, sizeof *transit);
    enum qh_err err;

    if (transit == NULL) {
        return QH_ENOMEM;
    }
    transit->remote.access.methods = &methods;
    err = secret_new(CREDENTIAL_TEXT_SIZE_MAX + 3, &transit->token);
    if (err == QH_OK) {
        err = read_token(options->token_file, transit->token);
    }
    if (err == QH_OK) {
        err = remote_open(&transit->remote, options->transit, options, record, number);
    }
    if (err != QH_OK) {
        transit_close(&transit->remote.access);
        return err;
    }
    *ret_access = &transit->remote.access;
    return QH_OK;
}
