/* Indexes the objects that the partition already has. See existing.h. */
#include "cli/migrate/existing.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#define DIGEST_SIZE 16u

struct entry {
    struct entry *next;
    uint8_t digest[DIGEST_SIZE]; /* of the name */
    struct there_name found;
};

struct there {
    struct quadhsm_token *token;
    size_t bucket_count;
    struct entry *buckets[];
};

struct there *there_new(struct quadhsm_token *token, size_t expected)
{
    size_t count = expected > 0 ? expected : 1;
    struct there *there = calloc(1, sizeof(*there) + count * sizeof(there->buckets[0]));

    if (there != NULL) {
        there->token = token;
        there->bucket_count = count;
    }
    return there;
}

void there_free(struct there *there)
{
    for (size_t i = 0; there != NULL && i < there->bucket_count; i++) {
        for (struct entry *entry = there->buckets[i]; entry != NULL;) {
            struct entry *next = entry->next;

            quadhsm_objects_free(entry->found.list, entry->found.count);
            free(entry);
            entry = next;
        }
    }
    free(there);
}

static void digest_name(const struct attrlist *name, uint8_t ret_digest[DIGEST_SIZE])
{
    crypto_generichash_state state;

    (void)crypto_generichash_init(&state, NULL, 0, DIGEST_SIZE);
    for (size_t i = 0; i < name->count; i++) {
        const struct quadhsm_attribute *attribute = &name->list[i];
        const uint64_t head[] = {attribute->type, attribute->size};

        (void)crypto_generichash_update(&state, (const uint8_t *)head, sizeof(head));
        (void)crypto_generichash_update(&state, attribute->value, attribute->size);
    }
    (void)crypto_generichash_final(&state, ret_digest, DIGEST_SIZE);
}

int there_find(struct there *there, const struct attrlist *name, struct there_name **ret_found)
{
    uint8_t digest[DIGEST_SIZE];
    struct entry **bucket;
    struct entry *entry;
    size_t place;
    int error;

    digest_name(name, digest);
    memcpy(&place, digest, sizeof(place));
    bucket = &there->buckets[place % there->bucket_count];
    for (entry = *bucket; entry != NULL; entry = entry->next) {
        if (memcmp(entry->digest, digest, DIGEST_SIZE) == 0) {
            *ret_found = &entry->found;
            return QUADHSM_OK;
        }
    }
    entry = calloc(1, sizeof(*entry));
    if (entry == NULL) {
        return QUADHSM_ENOMEM;
    }
    error = quadhsm_find(there->token, name->list, name->count, 0, &entry->found.list,
                         &entry->found.count);
    if (error != QUADHSM_OK) {
        free(entry);
        return error;
    }
    memcpy(entry->digest, digest, DIGEST_SIZE);
    entry->next = *bucket;
    *bucket = entry;
    *ret_found = &entry->found;
    return QUADHSM_OK;
}
