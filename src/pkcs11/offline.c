/* Describes slots without the cluster. See offline.h. */
#include "pkcs11/offline.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "pkcs11/client/cluster.h"

/* Programs keep their slots' numbers across C_Finalize, so this lasts as long as the process. */
static struct {
    struct slot known[OFFLINE_SLOTS_MAX];
    unsigned known_count;
    uint8_t known_path[crypto_generichash_BYTES_MIN]; /* the hash of their configuration's path */
    struct slot configured[CLIENT_CONFIG_SLOTS_MAX];
    bool has_listed_empty, has_listed_spare;
} offline;

static void hash_path(uint8_t ret_hash[crypto_generichash_BYTES_MIN])
{
    const char *path = cluster_current()->path;

    (void)crypto_generichash(ret_hash, crypto_generichash_BYTES_MIN, (const uint8_t *)path,
                             strlen(path), NULL, 0);
}

/* The counts of wrong PINs are left out. pkcs11-provider reads them once, and would never send a
 * PIN if they were out of date. */
void offline_remember(void)
{
    const struct slot_table *slots = module_slots();

    hash_path(offline.known_path);
    offline.known_count = 0;
    for (size_t i = 0; i < slots->count && offline.known_count < OFFLINE_SLOTS_MAX; i++) {
        const struct slot *slot = slots->list[i];
        struct slot *copy = &offline.known[offline.known_count];

        if (slot->position != SIZE_MAX) {
            copy->id = slot->id;
            copy->partition = slot->partition;
            copy->partition.po_tries = copy->partition.co_tries = copy->partition.cu_tries = 0;
            copy->user_role = slot->user_role;
            copy->allowed = slot->allowed;
            offline.known_count++;
        }
    }
}

static unsigned known_count(void)
{
    uint8_t path[crypto_generichash_BYTES_MIN];

    hash_path(path);
    return sodium_memcmp(path, offline.known_path, sizeof path) == 0 ? offline.known_count : 0;
}

static int compare_ids(const void *left, const void *right)
{
    const CK_SLOT_ID *a = left;
    const CK_SLOT_ID *b = right;

    return *a < *b ? -1 : *a > *b;
}

unsigned offline_list(CK_SLOT_ID ret_ids[OFFLINE_SLOTS_MAX])
{
    const struct client_config_slots *configured = &cluster_current()->slots;
    const unsigned count = known_count();

    for (unsigned i = 0; i < count; i++) {
        ret_ids[i] = offline.known[i].id;
    }
    if (count > 0) {
        return count;
    }
    if (configured->count == 0) {
        offline.has_listed_empty = offline.has_listed_spare = true;
        ret_ids[0] = OFFLINE_SPARE_ID;
        return 1;
    }
    for (unsigned i = 0; i < configured->count; i++) {
        offline.has_listed_empty = offline.has_listed_empty || configured->list[i].removable;
        ret_ids[i] = configured->list[i].number;
    }
    qsort(ret_ids, configured->count, sizeof ret_ids[0], compare_ids);
    return configured->count;
}

struct slot *offline_token(CK_SLOT_ID id)
{
    const struct client_config_slots *configured = &cluster_current()->slots;
    const struct client_config_slot *entry = client_config_slot_numbered(configured, id);
    const unsigned count = known_count();
    struct slot *slot;

    for (unsigned i = 0; i < count; i++) {
        if (offline.known[i].id == id) {
            return &offline.known[i];
        }
    }
    if (entry == NULL || entry->removable) {
        return NULL;
    }
    slot = &offline.configured[entry - configured->list];
    slot->id = id;
    slot->user_role = QUADHSM_CO;
    slot->partition.co_ready = slot->partition.cu_ready = true;
    memcpy(slot->partition.name, entry->partition, sizeof slot->partition.name);
    return slot;
}

bool offline_was_empty(CK_SLOT_ID id)
{
    const struct client_config_slots *configured = &cluster_current()->slots;
    const struct client_config_slot *entry = client_config_slot_numbered(configured, id);

    if (configured->count == 0) {
        return offline.has_listed_spare && id == OFFLINE_SPARE_ID;
    }
    return offline.has_listed_empty && entry != NULL && entry->removable;
}

bool offline_has_listed_empty(void)
{
    return offline.has_listed_empty;
}
