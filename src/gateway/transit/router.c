/* The table of Transit's paths. See router.h. */
#include "gateway/transit/router.h"

#include <string.h>

#include "gateway/transit/operations.h"

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-."

static const char stays[] = "keys do not leave the cluster through the gateway";
static const char bad_name[] = "the name of a key has 1 to 128 letters, digits, '_', '-' and '.'";

/* In a pattern, K is the name of a key, O is an option, and * is any rest. */
static const struct row {
    const char *method, *pattern, *operation;
    void (*run)(struct call *call);
    enum route_access access;
    unsigned group_max;
    bool changes;
    const char *refusal;
} rows[] = {
    {"POST", "transit/encrypt/K", "encrypt", .run = cipher_encrypt, .group_max = ROUTE_GROUP_MAX},
    {"POST", "transit/decrypt/K", "decrypt", .run = cipher_decrypt, .group_max = ROUTE_GROUP_MAX},
    {"POST", "transit/sign/K", "sign", .run = signature_sign, .group_max = ROUTE_SIGNING_GROUP_MAX},
    {"POST", "transit/sign/K/O", "sign", .run = signature_sign,
     .group_max = ROUTE_SIGNING_GROUP_MAX},
    {"POST", "transit/verify/K", "verify", .run = signature_verify,
     .group_max = ROUTE_SIGNING_GROUP_MAX},
    {"POST", "transit/verify/K/O", "verify", .run = signature_verify,
     .group_max = ROUTE_SIGNING_GROUP_MAX},
    {"POST", "transit/hmac/K", "hmac", .run = signature_hmac, .group_max = ROUTE_GROUP_MAX},
    {"POST", "transit/hmac/K/O", "hmac", .run = signature_hmac, .group_max = ROUTE_GROUP_MAX},
    {"POST", "transit/rewrap/K", "rewrap", .run = cipher_rewrap, .group_max = ROUTE_GROUP_MAX},
    {"POST", "transit/datakey/O/K", "datakey", .run = cipher_datakey},
    {"LIST", "transit/keys", "list", .run = keys_list},
    {"GET", "transit/keys/K", "read", .run = keys_read},
    {"POST", "transit/keys/K", "create", .run = keys_create, .changes = true},
    {"POST", "transit/keys/K/rotate", "rotate", .run = keys_rotate, .changes = true},
    {"POST", "transit/keys/K/config", "config", .run = keys_configure, .changes = true},
    {"DELETE", "transit/keys/K", "other",
     .refusal = "deletion is not allowed through the gateway; use `quadhsm key destroy`"},
    {"GET", "transit/export/*", "other", .refusal = stays},
    {"GET", "transit/byok-export/*", "other", .refusal = stays},
    {"GET", "transit/backup/*", "other", .refusal = stays},
    {"GET", "auth/token/lookup-self", "lookup-self", .run = auth_lookup},
    {"POST", "auth/token/lookup-self", "lookup-self", .run = auth_lookup},
    {"POST", "auth/token/renew-self", "renew-self", .run = auth_renew},
    {"POST", "auth/cert/login", "login", .run = auth_login, .access = ROUTE_CERTIFICATE},
    {"GET", "sys/health", "health", .run = status_health, .access = ROUTE_OPEN},
    {"GET", "sys/seal-status", "health", .run = status_seal, .access = ROUTE_OPEN},
    {"GET", "sys/leader", "health", .run = status_leader, .access = ROUTE_OPEN},
};

/* Copy a segment of a path, or "" if it cannot be a name. */
static bool take_segment(const char *at, size_t length, char *ret_text, size_t length_max)
{
    bool valid = length <= length_max && strspn(at, NAME_CHARACTERS) >= length;

    memcpy(ret_text, at, valid ? length : 0);
    ret_text[valid ? length : 0] = '\0';
    return valid;
}

static bool matches(const char *pattern, const char *at, const char *end, struct route *route)
{
    route->key[0] = route->option[0] = '\0';
    for (; *pattern != '\0' && *pattern != '*'; pattern++) {
        size_t length = 1;

        if (at >= end) {
            return false;
        }
        if (*pattern == 'K' || *pattern == 'O') {
            length = strcspn(at, "/?");
        } else if (*pattern != *at) {
            return false;
        }
        if (*pattern == 'K') {
            (void)take_segment(at, length, route->key, QUADHSM_NAME_SIZE_MAX);
        }
        if (length == 0 || (*pattern == 'O' &&
                            !take_segment(at, length, route->option, ROUTE_OPTION_LENGTH_MAX))) {
            return false;
        }
        at += length;
    }
    return *pattern == '*' || at == end;
}

/* @query is empty or begins with '?'. */
static bool asks_for_list(const char *query)
{
    for (; *query != '\0'; query += 1 + strcspn(query + 1, "&")) {
        if (strncmp(query + 1, "list=", 5) == 0) {
            return query[6] == 't' || query[6] == 'T' || query[6] == '1';
        }
    }
    return false;
}

static const char *meant_method(const char *method, const char *query)
{
    if (strcmp(method, "PUT") == 0) {
        return "POST";
    }
    if (strcmp(method, "HEAD") == 0) {
        return "GET";
    }
    return strcmp(method, "GET") == 0 && asks_for_list(query) ? "LIST" : method;
}

void router_find(const char *method, const char *target, struct route *ret_route)
{
    const char *query = target + strcspn(target, "?"), *end = query;

    *ret_route = (struct route){.operation = "other", .status = 404, .reason = "unsupported path"};
    if (strncmp(target, "/v1/", 4) != 0) {
        return;
    }
    method = meant_method(method, query);
    end -= end[-1] == '/';
    for (const struct row *row = rows; row < rows + sizeof rows / sizeof *rows; row++) {
        if (!matches(row->pattern, target + 4, end, ret_route)) {
            continue;
        }
        if (strcmp(row->method, method) != 0) {
            ret_route->status = 405;
            ret_route->reason = "unsupported operation";
            continue;
        }
        ret_route->operation = row->operation;
        ret_route->access = row->access;
        ret_route->status = 400;
        ret_route->reason = row->refusal;
        if (strchr(row->pattern, 'K') != NULL && ret_route->key[0] == '\0') {
            ret_route->reason = bad_name;
        } else {
            ret_route->run = row->run;
            ret_route->group_max = row->group_max;
            ret_route->changes = row->changes;
        }
        return;
    }
}
