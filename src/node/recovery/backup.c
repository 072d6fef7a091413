/* Makes a backup, page by page. */
#include "node/recovery/backup.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/text.h"
#include "crypto/recovery/backup_file.h"
#include "hsm/formats.h"
#include "hsm/record.h"
#include "hsm/record_kinds.h"
#include "node/audit/event.h"
#include "raft-glue/base/aside.h"
#include "wire/frame.h"

#define BACKUP_ID_SIZE 16u
#define PAGE_ROOM                                                                    \
    (BACKUP_FILE_HEAD_SIZE + BACKUP_FILE_PART_SIZE_MAX + BACKUP_FILE_PART_OVERHEAD + \
     BACKUP_FILE_SIGNATURE_SIZE + BACKUP_FILE_END_SIZE)

struct backup {
    uint8_t id[BACKUP_ID_SIZE];
    struct store_view *view;      /* NULL after the last page */
    struct backup_writer *writer; /* NULL after the last page */
    uint32_t next_page;
    uint64_t asked_ms; /* for the newest page, by the monotonic clock */
    uint64_t revision, record_count, records_done;
    char cluster_name[BACKUP_FILE_NAME_ROOM];
    uint8_t after[STORE_KEY_SIZE_MAX]; /* the last key that was visited */
    size_t after_size;
    size_t page_size; /* of the newest page */
    uint8_t page[PAGE_ROOM];
    uint8_t text[BACKUP_FILE_PART_SIZE_MAX]; /* the plaintext of a part */
};

struct held {
    struct backup *backup; /* NULL: none */
    uint64_t revision;     /* of the backup that began last, which was sealed to @key */
    uint8_t key[RECOVERY_PUBLIC_SIZE];
};

static void end(struct backup *backup)
{
    aside_release_view(backup->view);
    backup_writer_free(backup->writer);
    backup->view = NULL;
    backup->writer = NULL;
}

static void release(struct backup *backup)
{
    if (backup->view != NULL) {
        log_warning("backup given up: nobody asked for its next page in time page=%u",
                    backup->next_page);
    }
    end(backup);
    free(backup);
}

/* ---- records ---- */

static bool is_left_out(struct bytes key)
{
    const struct record_kind *kind = record_kinds_find(key);

    return kind != NULL && kind->restore == RESTORE_NEVER_SEES;
}

struct filling {
    struct backup *backup;
    struct bytes_writer text;
    bool more;    /* the part is full */
    bool skipped; /* the scan reached a prefix that is left out */
};

static void remember(struct backup *backup, struct bytes key)
{
    memcpy(backup->after, key.base, key.size);
    backup->after_size = key.size;
}

static bool visit_record(void *data, const struct store_record *record)
{
    struct filling *filling = data;
    struct backup_file_record written = {record->key, record->value, record->create_revision,
                                         record->mod_revision, record->expires_at};

    if (is_left_out(record->key)) {
        /* Continue after all keys with this prefix. No other prefix begins with these bytes. */
        const uint8_t next[] = {record->key.base[0], '/' + 1};

        remember(filling->backup, (struct bytes){next, sizeof next});
        filling->skipped = true;
        return false;
    }
    if (filling->text.size + backup_record_size(&written) > filling->text.room) {
        filling->more = true;
        return false;
    }
    backup_write_record(&filling->text, &written);
    remember(filling->backup, record->key);
    filling->backup->records_done++;
    return true;
}

static void make_page(struct backup *backup)
{
    struct filling filling = {.backup = backup};

    bytes_writer_init(&filling.text, backup->text, sizeof backup->text);
    do { /* Add as many records as fit into the part. */
        filling.skipped = false;
        store_view_scan(backup->view, (struct bytes){backup->after, backup->after_size},
                        visit_record, &filling);
    } while (filling.skipped);
    backup->page_size =
        backup_writer_part(backup->writer, (struct bytes){backup->text, filling.text.size},
                           !filling.more, backup->page);
    backup->next_page++;
    if (!filling.more) {
        QH_ASSERT(backup->records_done == backup->record_count);
        log_info("backup made: revision=%llu records=%llu", (unsigned long long)backup->revision,
                 (unsigned long long)backup->record_count);
        end(backup);
    }
}

/* ---- the first page ---- */

static uint64_t count_records(const struct store_view *view)
{
    uint64_t count = store_view_count(view, (struct bytes){NULL, 0});

    for (const struct record_kind *kind = record_kinds; kind->name != NULL; kind++) {
        if (kind->restore == RESTORE_NEVER_SEES) {
            count -= store_view_count(view, text_bytes(kind->name));
        }
    }
    return count;
}

static void write_partitions(struct backup *backup, const struct directory *directory,
                             struct bytes_writer *text)
{
    struct backup_file_partition partitions[PARTITIONS_MAX] = {0};
    unsigned count = 0;

    for (; count < directory->partition_count && count < PARTITIONS_MAX; count++) {
        const struct directory_partition *partition = &directory->partitions[count];
        struct record_key prefix = record_prefix_objects(partition->id);

        memcpy(partitions[count].id, partition->id, PARTITION_ID_SIZE);
        memcpy(partitions[count].name, partition->name, sizeof partition->name);
        partitions[count].object_count = store_view_count(backup->view, record_key_bytes(&prefix));
    }
    backup_write_partitions(text, partitions, count);
}

static void fill_head(const struct node *node, const struct directory *directory,
                      const struct backup *backup, struct backup_file_head *head)
{
    memcpy(head->cluster, control_cluster(node->control), sizeof head->cluster);
    memcpy(head->cluster_name, directory->cluster_name, sizeof head->cluster_name - 1);
    memcpy(head->node, node->config->node, sizeof node->config->node);
    recovery_id(directory->backup_key, head->key_id);
    head->format = directory->format;
    head->made_unix_s = node_unix_ms(node) / 1000;
    head->revision = backup->revision;
    head->generation = atomic_load(&node->generation);
    head->record_count = backup->record_count;
}

static QH_RESULT write_first(struct backup *backup, const struct node *node)
{
    VIEW_SCOPED;
    const struct directory *directory = view_directory(node->view);
    struct backup_file_head head = {.revision = 0};
    const struct secret *signer = formats_allow(directory, FEATURE_SIGNED_BACKUPS)
                                      ? keyring_audit_key(control_keyring(node->control))
                                      : NULL;
    struct bytes_writer text;
    enum qh_err err;

    if (!directory->has_backup_key) {
        return QH_EREFUSED;
    }
    backup->revision = store_view_revision(backup->view);
    backup->record_count = count_records(backup->view);
    fill_head(node, directory, backup, &head);
    memcpy(backup->cluster_name, head.cluster_name, sizeof backup->cluster_name);
    err = backup_writer_new(&head, directory->backup_key, control_master_key(node->control), signer,
                            backup->page, &backup->writer);
    if (err != QH_OK) {
        return err;
    }
    bytes_writer_init(&text, backup->text, sizeof backup->text);
    write_partitions(backup, directory, &text);
    QH_ASSERT(!text.failed);
    backup->page_size = BACKUP_FILE_HEAD_SIZE +
                        backup_writer_part(backup->writer, (struct bytes){backup->text, text.size},
                                           false, backup->page + BACKUP_FILE_HEAD_SIZE);
    backup->next_page = 1;
    return QH_OK;
}

static QH_RESULT begin(const struct node *node, const uint8_t *id, struct backup **ret_backup)
{
    struct backup *backup = calloc(1, sizeof *backup);
    enum qh_err err;

    if (backup == NULL) {
        return QH_ENOMEM;
    }
    memcpy(backup->id, id, BACKUP_ID_SIZE);
    err = store_freeze(control_store(node->control), &backup->view);
    if (err == QH_OK) {
        err = write_first(backup, node);
    }
    if (err != QH_OK) {
        end(backup);
        free(backup);
        return err;
    }
    *ret_backup = backup;
    return QH_OK;
}

/* ---- requests ---- */

static QH_RESULT answer_page(struct request *request, const struct backup *backup)
{
    Quadhsm__BackupPage *page = request_result(request->response, QUADHSM__RESPONSE__RESULT_BACKUP);

    if (page == NULL) {
        return QH_ENOMEM;
    }
    page->data = wire_bytes((struct bytes){backup->page, backup->page_size});
    page->cluster_name = wire_string(backup->cluster_name);
    page->last = backup->view == NULL;
    page->record_count = backup->record_count;
    page->records_done = backup->records_done;
    page->revision = backup->revision;
    return page->data.data != NULL && page->cluster_name != NULL ? QH_OK : QH_ENOMEM;
}

/* Find the backup that the request names. A request for the first page begins the backup. */
static QH_RESULT find(const struct request *request, struct backup **ret_backup,
                      const char **ret_detail)
{
    const Quadhsm__BackupRead *read = request->message->backup_read;
    struct held *held = job_state(request->node->control, &backup_job);
    struct backup *backup = held->backup;
    enum qh_err err;

    if (backup != NULL && memcmp(backup->id, read->backup.data, BACKUP_ID_SIZE) == 0) {
        *ret_backup = backup;
        return QH_OK;
    }
    if (read->page != 0) {
        *ret_detail = "the node has abandoned this backup: start the backup again";
        return QH_ENOTFOUND;
    }
    if (backup != NULL && backup->view != NULL &&
        clock_monotonic_ms() - backup->asked_ms < BACKUP_YIELD_MS) {
        *ret_detail =
            "another backup is being read from this node: wait until it has ended, or use "
            "another node";
        return QH_ECONFLICT;
    }
    err = begin(request->node, read->backup.data, ret_backup);
    if (err == QH_EREFUSED) {
        *ret_detail = "the cluster has no recovery secret yet, which backups need: run "
                      "quadhsm backup secret --out FILE";
    }
    if (err == QH_OK) {
        if (backup != NULL) {
            release(backup);
        }
        held->backup = *ret_backup;
        held->revision = held->backup->revision;
        view_enter();
        memcpy(held->key, view_directory(request->node->view)->backup_key, sizeof held->key);
        view_leave();
        audit_event_note(request);
    }
    return err;
}

static QH_RESULT read_page(struct request *request, const char **ret_detail)
{
    uint32_t number = request->message->backup_read->page;
    struct backup *backup = NULL;
    enum qh_err err = find(request, &backup, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    backup->asked_ms = clock_monotonic_ms();
    if (number == backup->next_page && backup->view != NULL) {
        make_page(backup);
    } else if (number + 1 != backup->next_page) {
        *ret_detail = "the pages of a backup are read in their order";
        return QH_EINVAL;
    }
    return answer_page(request, backup);
}

void backup_answer_page(struct request *request)
{
    const struct control *control = request->node->control;
    const char *detail = NULL;
    enum qh_err err;

    if (!node_kind_has_master_key(request->node->config->kind)) {
        err = QH_EINVAL;
        detail = "a witness can read nothing and makes no backup: ask an hsm node";
    } else if (control_replica(control) == NULL) {
        err = QH_EUNINITIALIZED;
    } else if (control_keyring(control) == NULL) {
        err = QH_ELOCKED;
        detail = "run quadhsm node unlock on it, or ask another node";
    } else {
        err = read_page(request, &detail);
    }
    request_answer(request, err, detail);
}

const uint8_t *backup_key_at(struct control *control, uint64_t revision)
{
    const struct held *held = job_state(control, &backup_job);

    return revision > 0 && held->revision == revision ? held->key : NULL;
}

static void release_idle(struct job *job)
{
    struct held *held = job->state;

    if (held->backup != NULL && job->now_ms >= held->backup->asked_ms + BACKUP_IDLE_MS) {
        release(held->backup);
        held->backup = NULL;
    }
}

const struct job_type backup_job = {.state_size = sizeof(struct held), .run = release_idle};
