/* Rotates the names that have a schedule (hsm/named.h), early if a key is worn (control/wear.h).
 *
 * The leader walks through the name objects of all partitions, and sends itself the operation
 * key_rotate_due for each that is due. The request names the object's revision, so a new leader
 * does not rotate the key again. A cluster that was off makes one version, however many periods it
 * has missed. */
#include "node/jobs/jobs.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "hsm/named.h"
#include "node/control/freeze.h"
#include "node/control/reserve.h"
#include "node/control/wear.h"
#include "node/request/node.h"
#include "wire/frame.h"

#define STEPS 1000u     /* data objects that one run examines */
#define WORK_MS 600000u /* for the primes of the longest RSA key */
#define PAUSE_MS 60000u /* before a refused rotation is tried again */
#define REFUSED_MAX 64u /* names that pause by themselves; with more, the whole walk pauses */

/* The place of the walk. */
struct walk {
    unsigned index; /* of the partition */
    uint8_t partition[PARTITION_ID_SIZE];
    uint8_t after[OBJECT_ID_SIZE];
    uint64_t after_created;                       /* 0: at the start of the partition */
    uint8_t refused[REFUSED_MAX][OBJECT_ID_SIZE]; /* name objects */
    unsigned refused_count;
    uint64_t forget_ms;               /* when they are tried again */
    char name[KEY_NAME_SIZE_MAX + 1]; /* that is being rotated */
    char partition_name[PARTITION_NAME_LENGTH_MAX + 1];
};

static void pass(struct walk *walk, const struct view_object *object)
{
    memcpy(walk->after, object->id, sizeof walk->after);
    walk->after_created = object->create_revision;
}

static bool was_refused(const struct walk *walk, const uint8_t id[OBJECT_ID_SIZE])
{
    for (unsigned i = 0; i < walk->refused_count; i++) {
        if (memcmp(walk->refused[i], id, OBJECT_ID_SIZE) == 0) {
            return true;
        }
    }
    return false;
}

/* Look at the next data objects of @partition. Returns the revision of a name object that is due,
 * or 0. At the end of the partition the walk moves to the next one. Inside view_enter(). */
static uint64_t find_due(struct job *job, const struct directory_partition *partition)
{
    static const uint8_t data_class[sizeof(uint64_t)] = {CKO_DATA};
    static const struct attribute wanted = {CKA_CLASS, {data_class, sizeof data_class}};
    struct walk *walk = job->state;
    const struct view_query query = {.partition = partition->id,
                                     .template = {&wanted, 1},
                                     .with_private = true,
                                     .after = walk->after_created > 0 ? walk->after : NULL,
                                     .after_created = walk->after_created,
                                     .limit = STEPS,
                                     .steps = 2 * STEPS,
                                     .patient = true};
    uint64_t now_unix_s = job->unix_ms / 1000u, revision = 0;
    struct view_page page = {.list = NULL};
    bool more = !partition->returning && !partition->incomplete &&
                view_find(job->node->view, &query, &page) == QH_OK && page.more;

    for (unsigned i = 0; revision == 0 && i < page.count; i++) {
        const struct object *object = page.list[i]->object;
        struct bytes name = named_name(object);

        pass(walk, page.list[i]);
        if (named_is_head(object) && wear_name_is_due(job->node, partition, object, now_unix_s) &&
            !was_refused(walk, walk->after)) {
            (void)snprintf(walk->name, sizeof walk->name, "%.*s", (int)name.size,
                           (const char *)name.base);
            revision = page.list[i]->mod_revision;
        }
    }
    free(page.list);
    if (revision == 0 && !more) {
        walk->index++;
        walk->after_created = 0;
    }
    return revision;
}

static void ask(struct job *job, uint64_t revision)
{
    struct walk *walk = job->state;
    Quadhsm__KeyRotate rotate;
    Quadhsm__Request message = QUADHSM__REQUEST__INIT;

    quadhsm__key_rotate__init(&rotate);
    rotate.name = walk->name;
    rotate.if_revision = revision;
    message.id = 1;
    message.partition = wire_lend((struct bytes){walk->partition, sizeof walk->partition});
    message.work_ms = WORK_MS;
    message.op_case = QUADHSM__REQUEST__OP_KEY_ROTATE_DUE;
    message.key_rotate_due = &rotate;
    job_ask(job, &message);
}

static void run(struct job *job)
{
    struct walk *walk = job->state;
    const struct directory *directory;
    uint64_t revision = 0;
    bool ended;

    if (reserve_level(job->node) >= DISK_SPACE_SHORT) {
        return; /* A new version grows the store. The status names an overdue rotation. */
    }
    view_enter();
    directory = view_directory(job->node->view);
    while (walk->index < directory->partition_count) {
        const struct directory_partition *partition = &directory->partitions[walk->index];

        if (memcmp(walk->partition, partition->id, sizeof walk->partition) != 0) {
            memcpy(walk->partition, partition->id, sizeof walk->partition);
            walk->after_created = 0;
        }
        (void)snprintf(walk->partition_name, sizeof walk->partition_name, "%s", partition->name);
        revision = find_due(job, partition);
        if (walk->after_created > 0) {
            break;
        }
    }
    ended = walk->index >= directory->partition_count;
    view_leave();
    if (revision > 0) {
        ask(job, revision);
    } else if (!ended) {
        job->next_ms = job->now_ms + 100;
    } else {
        walk->index = 0;
        job->next_ms += walk->refused_count == REFUSED_MAX ? PAUSE_MS : 0;
        if (job->next_ms >= walk->forget_ms) {
            walk->refused_count = 0;
        }
    }
}

/* The next walk repeats a rotation that has failed for a passing reason, without a warning. */
static bool is_lasting(enum qh_err err)
{
    return err != QH_OK && err != QH_ECONFLICT && err != QH_EPERM && err != QH_ENOQUORUM &&
           err != QH_EUNKNOWN && err != QH_EBUSY && err != QH_ECANCELED && err != QH_ETIMEOUT;
}

static void answered(struct job *job, enum qh_err err, const char *detail)
{
    struct walk *walk = job->state;
    char id[2 * OBJECT_ID_SIZE + 1];

    if (is_lasting(err) && freeze_revision(control_store(job->control)) == 0) {
        log_warning("a scheduled rotation has failed: %s partition=%s id=%s",
                    detail != NULL && detail[0] != '\0' && strstr(detail, walk->name) == NULL
                        ? detail
                        : err_message(err),
                    walk->partition_name,
                    sodium_bin2hex(id, sizeof id, walk->after, sizeof walk->after));
        if (walk->refused_count == 0) {
            walk->forget_ms = job->now_ms + PAUSE_MS;
        }
        if (walk->refused_count < REFUSED_MAX) {
            memcpy(walk->refused[walk->refused_count++], walk->after, OBJECT_ID_SIZE);
        }
    }
    job->next_ms = 0;
}

const struct job_type rotation_job = {.every_ms = 1000,
                                      .needs = JOB_LEADER | JOB_UNLOCKED | JOB_TIME | JOB_THAWED,
                                      .state_size = sizeof(struct walk),
                                      .run = run,
                                      .answered = answered};
