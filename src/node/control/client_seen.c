/* When clients were last connected to this node. */
#include "node/control/client_seen.h"

#include <stdlib.h>
#include <string.h>

#include "base/number.h"
#include "node/control/client_times.h"
#include "node/control/reserve.h"
#include "node/request/node.h"
#include "proto/renewal.pb-c.h"
#include "wire/frame.h"

static struct client_seen_one *find(struct client_seen *seen, const uint8_t client[CLIENT_ID_SIZE])
{
    for (unsigned i = 0; i < seen->count; i++) {
        if (memcmp(seen->list[i].client, client, CLIENT_ID_SIZE) == 0) {
            return &seen->list[i];
        }
    }
    return NULL;
}

/* Remove the entries of revoked clients to make room. */
static void forget_revoked(struct client_seen *seen, const struct directory *directory)
{
    unsigned count = 0;

    for (unsigned i = 0; i < seen->count; i++) {
        bool there = false;

        for (unsigned j = 0; j < directory->client_count && !there; j++) {
            there = memcmp(directory->clients[j].id, seen->list[i].client, CLIENT_ID_SIZE) == 0;
        }
        if (there) {
            seen->list[count++] = seen->list[i];
        }
    }
    seen->count = count;
}

static struct client_seen_one *find_or_add(struct client_seen *seen,
                                           const struct directory *directory,
                                           const uint8_t client[CLIENT_ID_SIZE])
{
    struct client_seen_one *one = find(seen, client);

    if (one == NULL && seen->count == CLIENTS_MAX) {
        forget_revoked(seen, directory);
    }
    if (one == NULL && seen->count < CLIENTS_MAX) {
        one = &seen->list[seen->count++];
        *one = (struct client_seen_one){.unix_s = 0};
        memcpy(one->client, client, CLIENT_ID_SIZE);
    }
    return one;
}

void client_seen_note(struct client_seen *seen, const struct directory *directory,
                      uint64_t now_unix_s)
{
    for (unsigned i = 0; i < directory->certificate_count; i++) {
        const struct directory_certificate *certificate = &directory->certificates[i];
        struct client_seen_one *one;

        if (!directory_certificate_asked(directory, i)) {
            continue;
        }
        one = find_or_add(seen, directory, directory->clients[certificate->client].id);
        if (one != NULL) {
            *(certificate->old ? &one->old_unix_s : &one->unix_s) = now_unix_s;
            one->heard |= 1u;
        }
    }
}

/* ---- gateways ---- */

/* Without a majority the records are old, and nodes before format version 12 do not write what they
 * hear. Then no gateway becomes missing. */
static void look_at(const struct node *node, struct client_seen_one *one,
                    const struct client_times *times)
{
    bool decides = view_allows(node->view, FEATURE_VERSION_IDS) && !control_is_alone(node);

    one->present = decides && (one->present ? one->heard != 0
                                            : facts_count(one->heard) >= CLIENT_SEEN_STEADY_LOOKS);
    one->elsewhere = decides && times->present;
    if (one->heard != 0 || one->elsewhere || one->last_unix_s != client_times_last(times)) {
        one->quiet_looks = 0;
    } else if (decides) {
        one->quiet_looks++;
    }
    one->last_unix_s = client_times_last(times);
    one->heard = one->heard << 1 & ((1u << CLIENT_SEEN_HEARD_LOOKS) - 1);
}

static void look(const struct node *node, struct client_seen *seen)
{
    const struct directory *directory = view_directory(node->view);
    MEMORY_SCOPED struct client_times *times = NULL;

    for (unsigned i = 0; i < directory->client_count; i++) {
        const struct directory_client *client = &directory->clients[i];
        struct client_seen_one *one =
            client->gateway ? find_or_add(seen, directory, client->id) : NULL;

        if (one != NULL &&
            (times != NULL || client_times_load(node->control, directory, &times) == QH_OK)) {
            look_at(node, one, &times[i]);
            seen->flush = seen->flush || one->present != one->written_present;
        }
    }
}

static struct facts_gateway describe(const struct node *node, const struct directory_client *client)
{
    const struct client_seen_one *one =
        find(job_state(node->control, &client_seen_job), client->id);
    struct facts_gateway gateway = {.seen_unix_s = 0};

    memcpy(gateway.name, client->name, sizeof gateway.name);
    if (one != NULL) {
        gateway.present = one->heard != 0 || one->elsewhere;
        gateway.seen_unix_s =
            number_max(number_max(one->unix_s, one->old_unix_s), one->last_unix_s);
        gateway.missing = !gateway.present && gateway.seen_unix_s != 0 &&
                          one->quiet_looks >= CLIENT_SEEN_MISSING_LOOKS;
    }
    return gateway;
}

static int compare_gateways(const void *left, const void *right)
{
    const struct facts_gateway *a = left, *b = right;

    return a->missing != b->missing ? b->missing - a->missing : strcmp(a->name, b->name);
}

void client_seen_gateways(const struct node *node, struct facts_gateways *ret_list)
{
    const struct directory *directory = view_directory(node->view);

    ret_list->count = 0;
    for (unsigned i = 0; i < directory->client_count; i++) {
        struct facts_gateway gateway;

        if (!directory->clients[i].gateway) {
            continue;
        }
        gateway = describe(node, &directory->clients[i]);
        if (ret_list->count < FACTS_GATEWAYS_MAX) {
            ret_list->all[ret_list->count++] = gateway;
        } else if (compare_gateways(&gateway, &ret_list->all[ret_list->count - 1]) < 0) {
            ret_list->all[ret_list->count - 1] = gateway;
        }
        qsort(ret_list->all, ret_list->count, sizeof gateway, compare_gateways);
    }
}

/* ---- the record ---- */

/* A stored time in the future was written by a clock that was ahead. */
static bool is_due(uint64_t seen_s, uint64_t written_s)
{
    return seen_s >= written_s + CLIENT_SEEN_INTERVAL_S ||
           seen_s + CLIENT_SEEN_INTERVAL_S <= written_s;
}

static bool any_is_due(const struct client_seen *seen)
{
    for (unsigned i = 0; i < seen->count; i++) {
        const struct client_seen_one *one = &seen->list[i];

        if (is_due(one->unix_s, one->written_s) || is_due(one->old_unix_s, one->old_written_s) ||
            one->present != one->written_present) {
            return true;
        }
    }
    return false;
}

/* Merge the times that were stored before this process started into the list. A missing or damaged
 * record is ignored and later rewritten. */
static void load(const struct node *node, struct client_seen *seen, const struct record_key *key)
{
    MESSAGE_SCOPED Quadhsm__SeenClients *record = NULL;

    seen->loaded = true;
    if (control_load_record(node->control, key, &quadhsm__seen_clients__descriptor, &record) !=
        QH_OK) {
        return;
    }
    for (size_t i = 0; i < record->n_clients && seen->count < CLIENTS_MAX; i++) {
        const Quadhsm__SeenClient *client = record->clients[i];

        if (client->client.len == CLIENT_ID_SIZE) {
            struct client_seen_one *one =
                find_or_add(seen, view_directory(node->view), client->client.data);

            one->unix_s = number_max(one->unix_s, client->unix_s);
            one->old_unix_s = number_max(one->old_unix_s, client->old_unix_s);
            one->written_s = client->unix_s;
            one->old_written_s = client->old_unix_s;
            one->written_present = client->present;
        }
    }
}

static QH_RESULT put_record(const struct control *control, struct client_seen *seen,
                            const struct record_key *key, struct change_list *changes)
{
    MEMORY_SCOPED Quadhsm__SeenClient *clients = calloc(seen->count + 1, sizeof *clients);
    MEMORY_SCOPED Quadhsm__SeenClient **list =
        calloc(seen->count + 1, sizeof(Quadhsm__SeenClient *));
    Quadhsm__SeenClients record = QUADHSM__SEEN_CLIENTS__INIT;

    if (clients == NULL || list == NULL) {
        return QH_ENOMEM;
    }
    for (unsigned i = 0; i < seen->count; i++) {
        quadhsm__seen_client__init(&clients[i]);
        clients[i].client = (ProtobufCBinaryData){CLIENT_ID_SIZE, seen->list[i].client};
        clients[i].unix_s = seen->list[i].unix_s;
        clients[i].old_unix_s = seen->list[i].old_unix_s;
        clients[i].present = seen->list[i].present;
        list[i] = &clients[i];
        record.n_clients = i + 1;
    }
    record.clients = list;
    return change_update_record(changes, control, key, &record.base);
}

static enum qh_err build(struct job *job, struct change_list *list)
{
    struct client_seen *seen = job->state;
    struct record_key key;

    client_seen_note(seen, view_directory(job->node->view), node_unix_ms(job->node) / 1000);
    if (job->now_ms >= seen->look_ms) {
        seen->look_ms = job->now_ms + CLIENT_SEEN_LOOK_MS;
        look(job->node, seen);
    }
    if (!seen->flush) {
        return QH_ENOTFOUND;
    }
    seen->flush = false;
    key = record_key_seen(control_raft_id(job->control));
    if (!seen->loaded) {
        load(job->node, seen, &key);
    }
    if (!view_allows(job->node->view, FEATURE_CLIENT_SEEN) || reserve_defers_notes(job->node) ||
        !any_is_due(seen)) {
        return QH_ENOTFOUND;
    }
    return put_record(job->control, seen, &key, list);
}

static void done(struct job *job, bool applied)
{
    struct client_seen *seen = job->state;

    /* The times may be slightly newer than those that were written, which is harmless. */
    for (unsigned i = 0; applied && i < seen->count; i++) {
        seen->list[i].written_s = seen->list[i].unix_s;
        seen->list[i].old_written_s = seen->list[i].old_unix_s;
        seen->list[i].written_present = seen->list[i].present;
    }
}

const struct job_type client_seen_job = {
    .every_ms = 250,
    .needs = JOB_UNLOCKED,
    .state_size = sizeof(struct client_seen),
    .build = build,
    .done = done,
};

void client_seen_flush(struct control *control)
{
    struct job *job = job_find(control, &client_seen_job);
    struct client_seen *seen = job->state;

    seen->flush = true;
    job->next_ms = 0;
}
