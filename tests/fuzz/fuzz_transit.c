/* Fuzzes the paths, the JSON and the signatures of Transit. An input is a method, a space, a
 * target, a line end and a body. It runs once for each family of keys, and in place of a cluster
 * every use succeeds and no key can be read. Each answer is a JSON object, with errors if its
 * status says so. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "gateway/transit/field.h"
#include "gateway/transit/flat.h"
#include "gateway/transit/kind.h"
#include "gateway/transit/router.h"
#include "tests/fuzz/fuzz.h"

static const struct gateway_config config = {.mounts = {"team/keys"}, .mount_count = 1};
static const struct kind *current;

__typeof__(quadhsm_use_many) __wrap_quadhsm_use_many;
__typeof__(quadhsm_random) __wrap_quadhsm_random;
__typeof__(kind_hint) __wrap_kind_hint;
__typeof__(kind_ask) __wrap_kind_ask;
__typeof__(quadhsm_find_name) __wrap_quadhsm_find_name;
__typeof__(quadhsm_rotate) __wrap_quadhsm_rotate;

int __wrap_quadhsm_use_many(struct quadhsm_token *token, struct quadhsm_item *items, size_t count)
{
    size_t size = current->family == KIND_RSA ? current->size : 2 * current->size;

    (void)token;
    for (struct quadhsm_item *item = items; item < items + count; item++) {
        const struct quadhsm_use *use = &item->use;

        QH_ASSERT(use->name[0] != '\0');
        QH_ASSERT(use->mechanism->type != 0);
        QH_ASSERT(use->version > 0 || use->kind == QUADHSM_SIGN || use->kind == QUADHSM_ENCRYPT);
        item->error = QUADHSM_OK;
        item->used = (struct quadhsm_used){.version = 1};
        if (use->kind != QUADHSM_VERIFY) {
            QH_ASSERT(size <= item->room);
            memset(item->out, (int)use->data_size, size);
            item->used.size = size;
        }
    }
    return QUADHSM_OK;
}

int __wrap_quadhsm_random(struct quadhsm *handle, void *out, size_t size)
{
    (void)handle;
    memset(out, 7, size);
    return QUADHSM_OK;
}

int __wrap_quadhsm_find_name(struct quadhsm_token *token, const char *name,
                             struct quadhsm_object **ret_name)
{
    (void)token;
    (void)ret_name;
    QH_ASSERT(strlen(name) <= QUADHSM_NAME_SIZE_MAX);
    return QUADHSM_ECONN;
}

int __wrap_quadhsm_rotate(struct quadhsm_token *token, const char *name, uint64_t revision,
                          struct quadhsm_object **ret_name)
{
    (void)revision;
    return __wrap_quadhsm_find_name(token, name, ret_name);
}

const struct kind *__wrap_kind_hint(const struct call *call)
{
    (void)call;
    return NULL;
}

int __wrap_kind_ask(const struct call *call, const struct kind **ret_kind)
{
    (void)call;
    *ret_kind = current;
    return QUADHSM_OK;
}

static void try_call(const struct route *route, struct bytes body)
{
    static const struct gateway gateway = {.config = &config};
    static const struct login login;
    struct call call = {.gateway = &gateway, .route = route, .login = &login};
    struct wipe_buffer output = {0};
    unsigned status;
    json_t *answer;

    if (field_parse(&call, body)) {
        route->run(&call);
    }
    status = call_finish(&call, &output);
    answer = json_loadb((const char *)output.base, output.size, 0, NULL);
    QH_ASSERT(json_is_object(answer));
    QH_ASSERT(status >= 200 && status <= 599);
    QH_ASSERT(json_is_array(json_object_get(answer, "errors"))
                  ? status >= 400
                  : json_is_object(json_object_get(answer, "data")));
    json_decref(answer);
    wipe_clear(&output);
}

/* The short way for flat objects agrees with jansson in both directions. */
static void try_flat(struct bytes body)
{
    json_t *slow = json_loadb((const char *)body.base, body.size, 0, NULL), *fast = flat_read(body);
    char *text = json_dumps(slow, JSON_COMPACT);
    struct wipe_buffer output = {0};

    QH_ASSERT(fast == NULL || json_equal(fast, slow));
    QH_ASSERT(text == NULL ||
              (flat_write(slow, &output) && strcmp(text, (const char *)output.base) == 0));
    wipe_clear(&output);
    free(text);
    json_decref(fast);
    json_decref(slow);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const names[] = {"aes256-gcm96", "ecdsa-p521", "ed25519", "rsa-2048"};
    const uint8_t *end = size > 0 ? memchr(data, '\n', size) : NULL;
    char *method = end != NULL ? strndup((const char *)data, (size_t)(end - data)) : NULL;
    char *target = method != NULL ? strchr(method, ' ') : NULL;
    struct route route;

    if (target != NULL) {
        struct bytes body = {end + 1, size - (size_t)(end + 1 - data)};

        try_flat(body);
        *target++ = '\0';
        router_find(&config, method, target, &route);
        QH_ASSERT(route.run != NULL || route.reason != NULL);
        QH_ASSERT(strchr(route.key, '/') == NULL);
        for (size_t i = 0; i < 4 && route.run != NULL && route.key[0] != '\0'; i++) {
            current = kind_named(names[i]);
            try_call(&route, body);
        }
    }
    free(method);
    return 0;
}
