/* Reads when clients were last seen. */
#include "node/access/client_times.h"

#include <stdlib.h>
#include <string.h>

#include "crypto/pki/pki.h"
#include "hsm/record.h"
#include "proto/renewal.pb-c.h"
#include "wire/frame.h"

#define DAY_S 86400u
#define IN_USE_S (2u * DAY_S) /* the records lag by up to an hour */
#define SETTLED_S DAY_S       /* time for all processes to adopt a new certificate */
#define SOON_S (30u * DAY_S)

struct entry { /* clients sorted by id */
    uint8_t client[CLIENT_ID_SIZE];
    unsigned index;
};

struct scan {
    const struct keyring *keyring;
    const struct entry *entries;
    unsigned count;
    struct client_times *times;
};

static int entry_order(const void *left, const void *right)
{
    return memcmp(left, right, CLIENT_ID_SIZE);
}

static void later(uint64_t *time, uint64_t other)
{
    *time = other > *time ? other : *time;
}

static bool visit(void *data, const struct store_record *record)
{
    struct scan *scan = data;
    const Quadhsm__SeenClients *seen;
    ProtobufCMessage *message;

    if (record_open(scan->keyring, record->key, record->value, &quadhsm__seen_clients__descriptor,
                    &message) != QH_OK) {
        return true;
    }
    seen = (const Quadhsm__SeenClients *)message;
    for (size_t i = 0; i < seen->n_clients; i++) {
        const Quadhsm__SeenClient *client = seen->clients[i];
        const struct entry *entry = client->client.len == CLIENT_ID_SIZE
                                        ? bsearch(client->client.data, scan->entries, scan->count,
                                                  sizeof *entry, entry_order)
                                        : NULL;

        if (entry != NULL) {
            later(&scan->times[entry->index].unix_s, client->unix_s);
            later(&scan->times[entry->index].old_unix_s, client->old_unix_s);
        }
    }
    wire_message_free(message);
    return true;
}

QH_RESULT client_times_load(const struct keyring *keyring, const struct store *store,
                            const struct directory *directory, struct client_times **ret_times)
{
    struct client_times *times = calloc(directory->client_count + 1, sizeof *times);
    MEMORY_SCOPED struct entry *entries = calloc(directory->client_count + 1, sizeof *entries);
    struct scan scan = {keyring, entries, directory->client_count, times};

    if (times == NULL || entries == NULL) {
        free(times);
        return QH_ENOMEM;
    }
    for (unsigned i = 0; i < directory->client_count; i++) {
        memcpy(entries[i].client, directory->clients[i].id, CLIENT_ID_SIZE);
        entries[i].index = i;
    }
    qsort(entries, directory->client_count, sizeof *entries, entry_order);
    if (keyring != NULL) {
        record_scan(store, record_prefix("v"), visit, &scan);
    }
    *ret_times = times;
    return QH_OK;
}

uint64_t client_times_last(const struct client_times *times)
{
    return times->unix_s > times->old_unix_s ? times->unix_s : times->old_unix_s;
}

bool client_times_uses_old(const struct directory_client *client, const struct client_times *times,
                           uint64_t now_unix_s)
{
    uint64_t life_s = (uint64_t)PKI_LEAF_DAYS * DAY_S;
    uint64_t ends_s = client->certificate_ends_unix_s;
    uint64_t issued_s = ends_s > life_s ? ends_s - life_s : 0;

    return client->old_ends_unix_s > now_unix_s && times->old_unix_s > issued_s + SETTLED_S &&
           times->old_unix_s + IN_USE_S > client_times_last(times);
}

bool client_times_matter(const struct directory *directory, uint64_t now_unix_s)
{
    for (unsigned i = 0; i < directory->client_count; i++) {
        uint64_t ends = directory->clients[i].old_ends_unix_s;

        if (ends > now_unix_s && ends < now_unix_s + SOON_S) {
            return true;
        }
    }
    return false;
}
