/* The table of Transit's paths. See router.h. */
#include "gateway/transit/router.h"

#include <sodium.h>
#include <string.h>

#include "gateway/transit/operations.h"

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-."

#define GUIDE "; see doc/guides/transit.md of Quadhsm"

static const char no_path[] =
    "unsupported path: this is a Quadhsm gateway, which serves only Transit, "
    "at the mounts that its gateway.yaml names" GUIDE;
static const char not_served[] =
    "unsupported path: the mount is right, but a Quadhsm gateway lacks this part of Transit" GUIDE;
static const char no_certificates[] =
    "unsupported path: a Quadhsm gateway has no certificates for keys; use `quadhsm key request "
    "KEY` and `quadhsm key import FILE`" GUIDE;
static const char no_trim[] =
    "unsupported path: a Quadhsm gateway does not trim keys; raise min_decryption_version, or use "
    "`quadhsm key destroy NAME:vN`" GUIDE;
static const char no_import[] =
    "unsupported path: a Quadhsm gateway imports no keys; use `quadhsm key import FILE`" GUIDE;
const char router_no_login[] =
    "unsupported path: a Quadhsm gateway takes only its own tokens, auth/cert/login, and a JWT at "
    "auth/MOUNT/login, and makes no child tokens" GUIDE;
static const char stays[] = "keys do not leave the cluster through the gateway" GUIDE;
static const char bad_name[] = "the name of a key has 1 to 128 letters, digits, '_', '-' and '.'";

/* In a pattern, M is a mount, K is the name of a key, O is an option, P is all up to the last
 * slash, and * is any rest. */
static const struct row {
    const char *method, *pattern, *operation;
    void (*run)(struct call *call);
    enum route_access access;
    unsigned group_max;
    bool changes;
    const char *refusal;
} rows[] = {
    {"POST", "M/encrypt/K", "encrypt", .run = cipher_encrypt, .group_max = ROUTE_GROUP_MAX},
    {"POST", "M/decrypt/K", "decrypt", .run = cipher_decrypt, .group_max = ROUTE_GROUP_MAX},
    {"POST", "M/sign/K", "sign", .run = signature_sign, .group_max = ROUTE_SIGNING_GROUP_MAX},
    {"POST", "M/sign/K/O", "sign", .run = signature_sign, .group_max = ROUTE_SIGNING_GROUP_MAX},
    {"POST", "M/verify/K", "verify", .run = signature_verify, .group_max = ROUTE_SIGNING_GROUP_MAX},
    {"POST", "M/verify/K/O", "verify", .run = signature_verify,
     .group_max = ROUTE_SIGNING_GROUP_MAX},
    {"POST", "M/hmac/K", "hmac", .run = signature_hmac, .group_max = ROUTE_GROUP_MAX},
    {"POST", "M/hmac/K/O", "hmac", .run = signature_hmac, .group_max = ROUTE_GROUP_MAX},
    {"POST", "M/rewrap/K", "rewrap", .run = cipher_rewrap, .group_max = ROUTE_GROUP_MAX},
    {"POST", "M/datakey/O/K", "datakey", .run = cipher_datakey},
    {"LIST", "M/keys", "list", .run = keys_list},
    {"GET", "M/keys/K", "read", .run = keys_read},
    {"POST", "M/keys/K", "create", .run = keys_create, .changes = true},
    {"POST", "M/keys/K/rotate", "rotate", .run = keys_rotate, .changes = true},
    {"POST", "M/keys/K/config", "config", .run = keys_configure, .changes = true},
    {"DELETE", "M/keys/K", "delete", .run = deletion_run, .changes = true},
    {"GET", "M/export/public-key/K", "export", .run = keys_read},
    {"GET", "M/export/public-key/K/O", "export", .run = keys_read},
    {"POST", "M/random", "random", .run = tools_random},
    {"POST", "M/random/O", "random", .run = tools_random},
    {"POST", "M/random/O/O", "random", .run = tools_random},
    {"POST", "M/hash", "hash", .run = tools_hash},
    {"POST", "M/hash/O", "hash", .run = tools_hash},
    {"GET", "M/export/*", "other", .refusal = stays},
    {"GET", "M/byok-export/*", "other", .refusal = stays},
    {"GET", "M/backup/*", "other", .refusal = stays},
    /* Vault's client drops the text of a 404 for a GET, and then reports a missing mount. */
    {"GET", "M/wrapping_key", "other", .refusal = no_import},
    {"GET", "auth/token/lookup-self", "lookup-self", .run = auth_lookup},
    {"POST", "auth/token/lookup-self", "lookup-self", .run = auth_lookup},
    {"POST", "auth/token/renew-self", "renew-self", .run = auth_renew},
    {"POST", "auth/token/revoke-self", "revoke-self", .run = auth_revoke},
    {"POST", "auth/cert/login", "login", .run = auth_login, .access = ROUTE_CERTIFICATE},
    {"POST", "auth/kubernetes/login", "login", .run = auth_login_jwt, .access = ROUTE_JWT},
    {"POST", "auth/jwt/login", "login", .run = auth_login_jwt, .access = ROUTE_JWT},
    {"POST", "auth/P/login", "login", .run = auth_login_other, .access = ROUTE_JWT},
    {"GET", "sys/health", "health", .run = status_health, .access = ROUTE_OPEN},
    {"GET", "sys/seal-status", "health", .run = status_seal, .access = ROUTE_OPEN},
    {"GET", "sys/init", "health", .run = status_init, .access = ROUTE_OPEN},
    {"GET", "sys/leader", "health", .run = status_leader, .access = ROUTE_OPEN},
};

/* The parts of Transit that have no row, by their paths below a mount. The first match counts. */
static const struct {
    const char *pattern, *reason;
} lacking[] = {
    {"/keys/K/csr", no_certificates}, {"/keys/K/set-certificate", no_certificates},
    {"/keys/K/trim", no_trim},        {"/keys/K/import*", no_import},
    {"/restore*", no_import},
};

/* Copy a segment of a path, or "" if it cannot be a name. */
static bool take_segment(const char *at, size_t length, char *ret_text, size_t length_max)
{
    bool valid = length <= length_max && strspn(at, NAME_CHARACTERS) >= length;

    memcpy(ret_text, at, valid ? length : 0);
    ret_text[valid ? length : 0] = '\0';
    return valid;
}

static bool matches(const char *pattern, const char *at, struct route *route)
{
    route->key[0] = route->option[0] = '\0';
    for (; *pattern != '\0' && *pattern != '*'; pattern++) {
        size_t length = 1;

        if (*at == '\0') {
            return false;
        }
        if (*pattern == 'K' || *pattern == 'O') {
            length = strcspn(at, "/");
        } else if (*pattern == 'P') {
            const char *slash = strrchr(at, '/');

            length = slash != NULL ? (size_t)(slash - at) : 0;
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
    return *pattern == '*' || *at == '\0';
}

static const char *meant_method(const char *method, const char *target)
{
    const char *list = (const char *)message_parameter(target, "list").base;

    if (strcmp(method, "PUT") == 0) {
        return "POST";
    }
    if (strcmp(method, "HEAD") == 0) {
        return "GET";
    }
    return strcmp(method, "GET") == 0 && strspn(list, "tT1") > 0 ? "LIST" : method;
}

/* Copy the path without its query and its last slash. Only the characters of names are unescaped,
 * so that an escape never makes a new segment. */
static void copy_path(const char *target, char ret_path[MESSAGE_HEAD_SIZE_MAX])
{
    size_t length = 0;

    for (; *target != '\0' && *target != '?' && length < MESSAGE_HEAD_SIZE_MAX - 1; target++) {
        char byte[2] = "";
        bool escaped = *target == '%' && strnlen(target, 3) == 3 &&
                       sodium_hex2bin((uint8_t *)byte, 1, target + 1, 2, NULL, NULL, NULL) == 0 &&
                       strspn(byte, NAME_CHARACTERS) == 1;

        ret_path[length++] = *(escaped ? byte : target);
        target += escaped ? 2 : 0;
    }
    ret_path[length - (length > 0 && ret_path[length - 1] == '/')] = '\0';
}

/* The length of the mount with which @path begins, or 0. */
static size_t mount_length(const struct gateway_config *config, const char *path)
{
    for (unsigned i = 0; i <= config->mount_count; i++) {
        const char *mount = i < config->mount_count ? config->mounts[i] : "transit";

        if (strncmp(path, mount, strlen(mount)) == 0 && path[strlen(mount)] == '/') {
            return strlen(mount);
        }
    }
    return 0;
}

/* Return why no row has @path, which begins with a mount of @mount characters. */
static const char *explain_path(const char *path, size_t mount)
{
    struct route scratch;

    if (mount == 0) {
        return strncmp(path, "auth/", 5) == 0 ? router_no_login : no_path;
    }
    for (size_t i = 0; i < sizeof lacking / sizeof *lacking; i++) {
        if (matches(lacking[i].pattern, path + mount, &scratch)) {
            return lacking[i].reason;
        }
    }
    return not_served;
}

void router_find(const struct gateway_config *config, const char *method, const char *target,
                 struct route *ret_route)
{
    char path[MESSAGE_HEAD_SIZE_MAX];
    size_t mount;

    *ret_route = (struct route){.operation = "other", .status = 404, .reason = no_path};
    if (strncmp(target, "/v1/", 4) != 0) {
        return;
    }
    method = meant_method(method, target);
    copy_path(target + 4, path);
    mount = mount_length(config, path);
    ret_route->reason = explain_path(path, mount);
    for (const struct row *row = rows; row < rows + sizeof rows / sizeof *rows; row++) {
        if (row->pattern[0] == 'M'
                ? mount == 0 || !matches(row->pattern + 1, path + mount, ret_route)
                : !matches(row->pattern, path, ret_route)) {
            continue;
        }
        if (strcmp(row->method, method) != 0) {
            ret_route->status = 405;
            ret_route->reason = "unsupported operation" GUIDE;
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
