/* Caches search results by template, in a ring where a new search replaces the oldest. */
#include "pkcs11/search_cache.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"

#define ATTRIBUTE_HEADER_SIZE 16u /* type and size */

struct cached {
    uint8_t *bytes; /* the encoded template; it follows the handles */
    size_t size;
    uint64_t slot, login, revision, until_ms;
    size_t count;
    CK_OBJECT_HANDLE handles[];
};

static struct cached *cached[SEARCH_CACHE_MAX];
static uint64_t hashes[SEARCH_CACHE_MAX];           /* of the templates in @cached */
static size_t next_index;                           /* the place of the next search */
static uint8_t hash_key[crypto_shorthash_KEYBYTES]; /* the hashed values are untrusted */
static bool hash_key_made;

/* ---- templates ---- */

QH_RESULT search_template_copy(const struct template *template, struct search_template *ret_copy)
{
    struct search_template copy = {.count = template->count};
    struct bytes_writer writer;

    for (size_t i = 0; i < template->count; i++) {
        copy.size += ATTRIBUTE_HEADER_SIZE + template->attributes[i].size;
    }
    copy.bytes = malloc(copy.size + 1);
    copy.attributes = calloc(template->count + 1, sizeof *copy.attributes);
    if (copy.bytes == NULL || copy.attributes == NULL) {
        free(copy.bytes);
        free(copy.attributes);
        return QH_ENOMEM;
    }
    bytes_writer_init(&writer, copy.bytes, copy.size);
    for (size_t i = 0; i < template->count; i++) {
        const struct quadhsm_attribute *from = &template->attributes[i];

        bytes_write_u64(&writer, from->type);
        bytes_write_u64(&writer, from->size);
        copy.attributes[i] = (struct quadhsm_attribute){
            .type = from->type, .value = copy.bytes + writer.size, .size = from->size};
        bytes_write_span(&writer, from->value, from->size);
    }
    *ret_copy = copy;
    return QH_OK;
}

void search_template_close(struct search_template *template)
{
    /* A search template may contain a secret value. */
    if (template->bytes != NULL) {
        sodium_memzero(template->bytes, template->size);
    }
    free(template->bytes);
    free(template->attributes);
    *template = (struct search_template){.count = 0};
}

/* ---- what was found ---- */

static uint64_t hash_of(const struct search_template *template)
{
    uint8_t hash[crypto_shorthash_BYTES];
    uint64_t number;

    if (!hash_key_made) {
        randombytes_buf(hash_key, sizeof hash_key);
        hash_key_made = true;
    }
    crypto_shorthash(hash, template->bytes, template->size, hash_key);
    memcpy(&number, hash, sizeof number);
    return number;
}

static void drop(struct cached **place)
{
    if (*place != NULL) {
        sodium_memzero((*place)->bytes, (*place)->size);
        free(*place);
        *place = NULL;
    }
}

void search_cache_clear(void)
{
    for (size_t i = 0; i < SEARCH_CACHE_MAX; i++) {
        drop(&cached[i]);
    }
}

/* A result is outdated if one of its handles has been removed with its object. */
static bool all_known(const struct cached *entry, const struct handle_table *objects)
{
    for (size_t i = 0; i < entry->count; i++) {
        if (handle_find(objects, entry->handles[i]) == NULL) {
            return false;
        }
    }
    return true;
}

static bool answers(const struct cached *entry, const struct search_cache_key *key)
{
    const struct search_template *template = key->template;

    return entry->slot == key->slot && entry->login == key->login &&
           entry->size == template->size &&
           sodium_memcmp(entry->bytes, template->bytes, template->size) == 0;
}

/* Returns NULL if the search is not kept. */
static struct cached **find_place(const struct search_cache_key *key, uint64_t hash)
{
    for (size_t i = 0; i < SEARCH_CACHE_MAX; i++) {
        if (hashes[i] == hash && cached[i] != NULL && answers(cached[i], key)) {
            return &cached[i];
        }
    }
    return NULL;
}

/* Returns an empty place. An earlier result of the same search leaves its place to the new one. */
static struct cached **take_place(const struct search_cache_key *key)
{
    uint64_t hash = hash_of(key->template);
    struct cached **place = find_place(key, hash);

    if (place == NULL) {
        place = &cached[next_index];
        hashes[next_index] = hash;
        next_index = (next_index + 1) % SEARCH_CACHE_MAX;
    }
    drop(place);
    return place;
}

CK_OBJECT_HANDLE *search_cache_get(const struct search_cache_key *key,
                                   const struct handle_table *objects, uint64_t now_ms,
                                   size_t *ret_count)
{
    struct cached **place = find_place(key, hash_of(key->template));
    const struct cached *entry = place != NULL ? *place : NULL;
    CK_OBJECT_HANDLE *handles;

    if (entry == NULL) {
        return NULL;
    }
    if (now_ms >= entry->until_ms || entry->revision != key->revision ||
        !all_known(entry, objects)) {
        drop(place);
        return NULL;
    }
    handles = calloc(entry->count, sizeof *handles);
    if (handles != NULL) {
        memcpy(handles, entry->handles, entry->count * sizeof *handles);
        *ret_count = entry->count;
    }
    return handles;
}

void search_cache_put(const struct search_cache_key *key, uint64_t until_ms,
                      const CK_OBJECT_HANDLE *handles, size_t count)
{
    const struct search_template *template = key->template;
    struct cached **place;
    struct cached *entry;

    if (count == 0 || count > SEARCH_CACHE_HANDLES_MAX ||
        template->size > SEARCH_CACHE_TEMPLATE_MAX) {
        return;
    }
    place = take_place(key);
    entry = calloc(1, sizeof *entry + count * sizeof *handles + template->size);
    if (entry == NULL) {
        return;
    }
    entry->bytes = (uint8_t *)(entry->handles + count);
    if (template->size > 0) {
        memcpy(entry->bytes, template->bytes, template->size);
    }
    memcpy(entry->handles, handles, count * sizeof *handles);
    entry->size = template->size;
    entry->count = count;
    entry->slot = key->slot;
    entry->login = key->login;
    entry->revision = key->revision;
    entry->until_ms = until_ms;
    *place = entry;
}
