/* Reports which data remains after a zeroization, and where. */
#include "node/life/zeroize_report.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "hsm/record.h"
#include "wire/frame.h"

#define REMAINS_MAX (2u * NODES_MAX + 4u) /* members, other nodes, backups, copies, "and more" */
#define TEXT_ROOM 640u
#define BLOCKS_MAX 400u /* newest audit blocks that are searched; this limits the time */

void zeroize_report_add(Quadhsm__ZeroizeReport *report, const char *format, ...)
{
    char text[TEXT_ROOM];
    char *copy;

    if (report->remains == NULL) {
        report->remains = wire_zalloc(REMAINS_MAX * sizeof(char *));
    }
    TEXT_FORMAT(text, sizeof text, format);
    copy = report->remains != NULL && report->n_remains < REMAINS_MAX
               ? wire_string(report->n_remains < REMAINS_MAX - 1 ? text : "and more; see the log")
               : NULL;
    if (copy != NULL) {
        report->remains[report->n_remains++] = copy;
    }
}

void zeroize_report_nodes(Quadhsm__ZeroizeReport *report, const struct replica_status *status,
                          uint64_t revision)
{
    for (unsigned i = 0; i < status->peer_count; i++) {
        const struct replica_peer_status *peer = &status->peers[i];

        if (!peer->connected) {
            zeroize_report_add(
                report,
                "node %s: it does not answer, so its disk and memory may still have it; it removes "
                "it when it is back among the others; if it is lost or left out, run `quadhsm "
                "zeroize node` there",
                peer->name);
        } else if (peer->compacted < revision && peer->condition.disk.fault != DISK_FAULT_NONE) {
            zeroize_report_add(report,
                               "node %s: it cannot write, so its disk and memory still have it, "
                               "and it still serves it; mend its disk, or stop the node",
                               peer->name);
        } else if (peer->compacted < revision) {
            zeroize_report_add(report,
                               "node %s: its log and snapshots still have it, encrypted; it is "
                               "removing them, and says so in its log",
                               peer->name);
        }
    }
}

void zeroize_report_outsiders(Quadhsm__ZeroizeReport *report, const struct directory *directory,
                              const struct replica_status *status)
{
    for (unsigned i = 0; i < directory->node_count; i++) {
        if (replica_status_peer(status, directory->nodes[i].raft_id) == NULL) {
            zeroize_report_add(
                report,
                "node %s: it was not reached, because a recovery left it out or it "
                "has not finished joining; run `quadhsm zeroize node` on its machine",
                directory->nodes[i].name);
        }
    }
}

/* ---- backups ---- */

struct newest {
    const struct keyring *keyring;
    uint64_t unix_ms; /* 0: none was found */
    char client[CLIENT_NAME_LENGTH_MAX + 1];
    char node[NODE_NAME_LENGTH_MAX + 1];
};

static void look_at(struct newest *newest, const Quadhsm__AuditEvent *event)
{
    if (strcmp(event->operation, "backup_read") == 0 && event->error == 0 &&
        event->unix_ms >= newest->unix_ms) {
        newest->unix_ms = event->unix_ms;
        (void)snprintf(newest->client, sizeof newest->client, "%s", event->client);
        (void)snprintf(newest->node, sizeof newest->node, "%s", event->node);
    }
}

/* Visit an event that is not in a block yet. */
static bool visit_event(void *data, const struct store_record *record)
{
    struct newest *newest = data;
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;

    if (record_open(newest->keyring, record->key, record->value, &quadhsm__audit_event__descriptor,
                    &message) == QH_OK) {
        look_at(newest, (const Quadhsm__AuditEvent *)message);
    }
    return true;
}

static void look_at_block(struct newest *newest, const Quadhsm__AuditBlock *block)
{
    for (size_t i = 0; i < block->n_events; i++) {
        MESSAGE_SCOPED Quadhsm__AuditEvent *event = quadhsm__audit_event__unpack(
            &wire_allocator, block->events[i].len, block->events[i].data);

        if (event != NULL) {
            look_at(newest, event);
        }
    }
}

static uint64_t last_block(const struct keyring *keyring, const struct store *store)
{
    struct record_key key = record_key_audit();
    MESSAGE_SCOPED ProtobufCMessage *head = NULL;
    enum qh_err err =
        record_load(keyring, store, &key, &quadhsm__audit_head__descriptor, &head, NULL);

    return err == QH_OK ? ((const Quadhsm__AuditHead *)head)->block : 0;
}

static void find_newest(struct newest *newest, const struct store *store)
{
    uint64_t number = last_block(newest->keyring, store);

    record_scan(store, record_prefix("e"), visit_event, newest);
    for (unsigned i = 0; i < BLOCKS_MAX && number > 0 && newest->unix_ms == 0; i++, number--) {
        struct record_key key = record_key_block(number);
        MESSAGE_SCOPED ProtobufCMessage *message = NULL;

        if (record_load(newest->keyring, store, &key, &quadhsm__audit_block__descriptor, &message,
                        NULL) != QH_OK) {
            return; /* older blocks were removed */
        }
        look_at_block(newest, (const Quadhsm__AuditBlock *)message);
    }
}

void zeroize_report_backups(Quadhsm__ZeroizeReport *report, const struct keyring *keyring,
                            const struct store *store)
{
    struct newest newest = {.keyring = keyring};
    char text[32];

    if (keyring != NULL) {
        find_newest(&newest, store);
    }
    if (newest.unix_ms == 0) {
        zeroize_report_add(report, "backups: all that were made while it existed have it, "
                                   "encrypted; the audit trail names none lately");
        return;
    }
    (void)text_time(newest.unix_ms / 1000, "%Y-%m-%d %H:%M UTC", text, sizeof text);
    zeroize_report_add(
        report,
        "backups: all that were made while it existed have it, encrypted; the newest "
        "backup is of %s, made by %s on node %s",
        text, newest.client[0] != '\0' ? newest.client : "the operator", newest.node);
}
