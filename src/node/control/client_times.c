/* Reads when clients were last seen. */
#include "node/control/client_times.h"

#include <stdlib.h>
#include <string.h>

#include "base/number.h"
#include "crypto/pki/pki.h"
#include "node/request/node.h"
#include "proto/renewal.pb-c.h"
#include "wire/frame.h"

#define DAY_S 86400u
#define IN_USE_S (2u * DAY_S) /* the records lag by up to an hour */
#define SETTLED_S DAY_S       /* time for all processes to adopt a new certificate */
#define SOON_S (30u * DAY_S)
#define FORGOTTEN_S (30u * DAY_S) /* after its end, a certificate no longer causes a warning */

struct entry { /* clients sorted by id */
    uint8_t client[CLIENT_ID_SIZE];
    unsigned index;
};

struct scan {
    const struct control *control;
    const struct entry *entries;
    unsigned count;
    struct client_times *times;
};

static int entry_order(const void *left, const void *right)
{
    return memcmp(left, right, CLIENT_ID_SIZE);
}

static bool visit(void *data, const struct store_record *record)
{
    struct scan *scan = data;
    const Quadhsm__SeenClients *seen;
    uint64_t raft_id = record->key.size == 10 ? number_get_big(record->key.base + 2, 8) : 0;
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;

    if (record_open(control_keyring(scan->control), record->key, record->value,
                    &quadhsm__seen_clients__descriptor, &message) != QH_OK) {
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
            struct client_times *times = &scan->times[entry->index];

            times->unix_s = number_max(times->unix_s, client->unix_s);
            times->old_unix_s = number_max(times->old_unix_s, client->old_unix_s);
            times->present |=
                client->present && replica_hears_unlocked(control_replica(scan->control), raft_id);
        }
    }
    return true;
}

QH_RESULT client_times_load(const struct control *control, const struct directory *directory,
                            struct client_times **ret_times)
{
    struct client_times *times = calloc(directory->client_count + 1, sizeof *times);
    MEMORY_SCOPED struct entry *entries = calloc(directory->client_count + 1, sizeof *entries);
    struct scan scan = {control, entries, directory->client_count, times};

    if (times == NULL || entries == NULL) {
        free(times);
        return QH_ENOMEM;
    }
    for (unsigned i = 0; i < directory->client_count; i++) {
        memcpy(entries[i].client, directory->clients[i].id, CLIENT_ID_SIZE);
        entries[i].index = i;
    }
    qsort(entries, directory->client_count, sizeof *entries, entry_order);
    if (control_keyring(control) != NULL) {
        record_scan(control_store(control), record_prefix("v"), visit, &scan);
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

/* The times are worth loading only if a previous certificate expires soon. */
static bool times_matter(const struct directory *directory, uint64_t now_unix_s)
{
    for (unsigned i = 0; i < directory->client_count; i++) {
        uint64_t ends = directory->clients[i].old_ends_unix_s;

        if (ends > now_unix_s && ends < now_unix_s + SOON_S) {
            return true;
        }
    }
    return false;
}

uint64_t client_times_first_end(const struct node *node, const uint8_t *only, const char **ret_name)
{
    const struct directory *directory = view_directory(node->view);
    uint64_t now_unix_s = node_unix_ms(node) / 1000, first = 0;
    MEMORY_SCOPED struct client_times *times = NULL;

    *ret_name = "";
    if (times_matter(directory, now_unix_s) &&
        client_times_load(node->control, directory, &times) != QH_OK) {
        return 0;
    }
    for (unsigned i = 0; i < directory->client_count; i++) {
        const struct directory_client *client = &directory->clients[i];
        uint64_t ends = times != NULL && client_times_uses_old(client, &times[i], now_unix_s)
                            ? client->old_ends_unix_s
                            : directory_client_ends_unix_s(client);

        if (ends + FORGOTTEN_S > now_unix_s && (first == 0 || ends < first) &&
            (only == NULL || memcmp(only, client->id, CLIENT_ID_SIZE) == 0)) {
            first = ends;
            *ret_name = client->name;
        }
    }
    return first;
}
