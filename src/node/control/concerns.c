/* Finds the concerns. See concerns.h. */
#include "node/control/concerns.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "hsm/directory_credential.h"
#include "hsm/named.h"
#include "hsm/succession.h"
#include "node/control/last_copy.h"
#include "node/request/node.h"

#define DAY_S UINT64_C(86400)
#define STEPS 1000u /* data objects that one run examines */

/* ---- credentials ---- */

struct survey {
    const struct directory *directory;
    uint64_t now_unix_ms;
    unsigned counts[FACTS_CONCERNS];
    struct directory_credential_match first[FACTS_CONCERNS];
};

/* A program can change between its own certificate and an authority without noticing. */
static unsigned family_of(const struct directory_credential *credential)
{
    return credential->kind == DIRECTORY_CREDENTIAL_KIND(AUTHORITY)
               ? DIRECTORY_CREDENTIAL_KIND(CERTIFICATE)
               : credential->kind;
}

/* The end of a credential is no concern if a newer one outlasts it, and was used later. */
static bool ends_alone(const struct survey *survey, struct directory_credential_match match)
{
    const struct directory_credential *credential = match.credential;
    uint64_t ends_ms = credential->ends_unix_ms, span_ms = CONCERNS_CREDENTIAL_DAYS * DAY_S * 1000;
    uint64_t used_day = credential->notes.used_unix_s / DAY_S;
    bool ended = directory_credential_has_ended(credential, survey->now_unix_ms);
    bool alone = ends_ms != 0 && ends_ms < survey->now_unix_ms + span_ms &&
                 survey->now_unix_ms < ends_ms + span_ms;

    for (const struct directory_credential *newer = credential + 1;
         alone && newer < match.user->credentials + match.user->credential_count; newer++) {
        alone = family_of(newer) != family_of(credential) ||
                directory_credential_has_ended(newer, ends_ms) || newer->notes.used_unix_s == 0 ||
                newer->notes.used_unix_s / DAY_S < used_day + !ended;
    }
    return alone;
}

static bool has_number(struct directory_credential_match match, void *number)
{
    return match.credential->number == *(const uint64_t *)number;
}

static struct directory_credential_match rival_of(const struct survey *survey,
                                                  const struct directory_credential *credential)
{
    uint64_t rival = credential->notes.rival;

    return rival != 0 ? directory_credential_find(survey->directory, survey->now_unix_ms, false,
                                                  has_number, &rival)
                      : (struct directory_credential_match){NULL, NULL};
}

/* Count the credential, and remember the one that ends first. This finds none. */
static bool visit(struct directory_credential_match match, void *data)
{
    struct survey *survey = data;
    const struct directory_credential *credential = match.credential;
    bool works = !directory_credential_has_ended(credential, survey->now_unix_ms);
    const bool concerns[FACTS_CONCERNS] = {
        [FACTS_CREDENTIAL_ENDS] = ends_alone(survey, match),
        [FACTS_CREDENTIAL_WEAK] = works && credential->notes.weak,
        [FACTS_CREDENTIAL_CLASH] = works && rival_of(survey, credential).user != NULL};

    for (unsigned i = 0; i < FACTS_CONCERNS; i++) {
        if (concerns[i] && (survey->counts[i]++ == 0 ||
                            credential->ends_unix_ms < survey->first[i].credential->ends_unix_ms)) {
            survey->first[i] = match;
        }
    }
    return false;
}

static void say_credential(struct text *text, const struct survey *survey,
                           struct directory_credential_match match)
{
    char id[DIRECTORY_CREDENTIAL_ID_LENGTH + 1];

    directory_credential_id_text(match.credential->id, id);
    text_add(text, "credential %s of user %s in partition %s", id, match.user->name,
             directory_partition(survey->directory, match.user->partition)->name);
}

static void say(const struct survey *survey, enum facts_concern concern, struct text *text)
{
    const struct directory_credential *credential = survey->first[concern].credential;
    char time[32];

    say_credential(text, survey, survey->first[concern]);
    if (concern == FACTS_CREDENTIAL_ENDS && credential->exposed &&
        directory_credential_has_ended(credential, survey->now_unix_ms)) {
        text_add(text, " was exposed, and has ended"); /* The end of a past grace is not kept. */
    } else if (concern == FACTS_CREDENTIAL_ENDS) {
        text_add(text, " %s at %s UTC",
                 credential->ends_unix_ms > survey->now_unix_ms ? "ends" : "has ended",
                 text_time(credential->ends_unix_ms / 1000, "%Y-%m-%d %H:%M", time, sizeof time));
    } else if (concern == FACTS_CREDENTIAL_WEAK) {
        text_add(text, " has a weak key");
    } else {
        struct directory_credential_match rival = rival_of(survey, credential);

        text_add(text, " loses its logins to ");
        if (rival.user != NULL) { /* another thread may just have noted another rival */
            say_credential(text, survey, rival);
        }
    }
    if (survey->counts[concern] > 1) {
        text_add(text, ", and %u more like it", survey->counts[concern] - 1);
    }
}

/* ---- the users of revoked gateways ---- */

struct waits {
    unsigned count;
    struct succession_wait first;
};

static bool count_wait(const struct succession_wait *wait, void *data)
{
    struct waits *waits = data;

    if (waits->count++ == 0) {
        waits->first = *wait;
    }
    return true;
}

static void say_waits(const struct directory *directory, struct text *text)
{
    struct waits waits = {.count = 0};

    (void)succession_each_wait(directory, count_wait, &waits);
    if (waits.count > 0) {
        text_add(text, "gateway %s was revoked, and has lost ", waits.first.gateway);
        text_add(text, "%s in partition %s", waits.first.users, waits.first.partition->name);
    }
    if (waits.count > 1) {
        text_add(text, ", and %u more like it", waits.count - 1);
    }
}

/* ---- issuers ---- */

static void say_late_issuer(const struct directory *directory,
                            const struct directory_issuer *issuer, struct text *text)
{
    const struct directory_client *refresher = directory_issuer_refresher(directory, issuer);
    char time[32];

    text_add(text, "the refresh of issuer %s in partition %s is late: ", issuer->name,
             directory_partition(directory, issuer->partition)->name);
    if (refresher == NULL) {
        text_add(text, "its refresher was revoked or not restored, so it has no keys");
    } else if (issuer->refreshed_unix_s == 0) {
        text_add(text, "client %s has sent no keys yet", refresher->name);
    } else {
        text_add(text, "client %s has sent no keys since %s UTC", refresher->name,
                 text_time(issuer->refreshed_unix_s, "%Y-%m-%d %H:%M", time, sizeof time));
    }
}

static void say_late_issuers(const struct survey *survey, struct text *text)
{
    const struct directory *directory = survey->directory;
    unsigned count = 0;

    for (unsigned i = 0; i < directory->issuer_count; i++) {
        const struct directory_issuer *issuer = &directory->issuers[i];

        if (directory_partition(directory, issuer->partition) != NULL &&
            directory_issuer_is_late(directory, issuer, survey->now_unix_ms / 1000) &&
            count++ == 0) {
            say_late_issuer(directory, issuer, text);
        }
    }
    if (count > 1) {
        text_add(text, ", and %u more like it", count - 1);
    }
}

/* ---- rotations ---- */

/* Only the control thread uses it. */
static struct {
    unsigned index; /* of the partition */
    uint8_t partition[PARTITION_ID_SIZE], after[OBJECT_ID_SIZE];
    uint64_t after_created; /* 0: at the start of the partition */
} walk;

/* The walk stays at a name for as long as its rotation is overdue. */
static const struct directory_partition *stuck_in(const struct node *node)
{
    const struct view_object *found = view_object(node->view, walk.partition, walk.after);
    uint64_t now_unix_s = node_unix_ms(node) / 1000u;

    return found != NULL && named_is_head(found->object) &&
                   named_is_due(found->object, now_unix_s) &&
                   named_is_due(found->object, now_unix_s - CONCERNS_OVERDUE_S)
               ? directory_partition(view_directory(node->view), walk.partition)
               : NULL;
}

static void walk_on(const struct node *node)
{
    static const uint8_t data_class[sizeof(uint64_t)] = {CKO_DATA};
    static const struct attribute wanted = {CKA_CLASS, {data_class, sizeof data_class}};
    const struct view_query query = {.partition = walk.partition,
                                     .template = {&wanted, 1},
                                     .with_private = true,
                                     .after = walk.after_created > 0 ? walk.after : NULL,
                                     .after_created = walk.after_created,
                                     .limit = STEPS,
                                     .steps = 2 * STEPS,
                                     .patient = true};
    struct view_page page = {.list = NULL};
    bool more = view_find(node->view, &query, &page) == QH_OK && page.more, stuck = false;

    for (unsigned i = 0; i < page.count && !stuck; i++) {
        memcpy(walk.after, page.list[i]->id, sizeof walk.after);
        walk.after_created = page.list[i]->create_revision;
        stuck = stuck_in(node) != NULL;
    }
    free(page.list);
    if (!more && !stuck) {
        walk.index++;
        walk.after_created = 0;
    }
}

static void run(struct job *job)
{
    VIEW_SCOPED;
    const struct directory *directory = view_directory(job->node->view);

    if (directory->partition_count > 0 && stuck_in(job->node) == NULL) {
        walk.index %= directory->partition_count;
        memcpy(walk.partition, directory->partitions[walk.index].id, sizeof walk.partition);
        walk_on(job->node);
    }
}

const struct job_type concerns_job = {.every_ms = 1000, .needs = JOB_UNLOCKED, .run = run};

void concerns_list(const struct node *node, struct facts_concerns *ret_concerns)
{
    struct survey survey = {view_directory(node->view), node_unix_ms(node), {0}, {{NULL, NULL}}};
    const struct directory_partition *partition;
    char id[2 * OBJECT_ID_SIZE + 1];

    memset(ret_concerns, 0, sizeof *ret_concerns);
    if (control_keyring(node->control) == NULL) {
        return;
    }
    (void)directory_credential_find(survey.directory, 0, false, visit, &survey);
    for (unsigned i = 0; i < FACTS_CONCERNS; i++) {
        struct text text = text_begin(ret_concerns->texts[i], sizeof ret_concerns->texts[i], "...");

        if (survey.counts[i] > 0) {
            say(&survey, (enum facts_concern)i, &text);
        } else if (i == FACTS_GATEWAY_USERS) {
            say_waits(survey.directory, &text);
        } else if (i == FACTS_ISSUER_LATE) {
            say_late_issuers(&survey, &text);
        } else if (i == FACTS_COPY_FAILED) {
            last_copy_say_failure(node, &text);
        } else if (i == FACTS_ROTATION_OVERDUE && (partition = stuck_in(node)) != NULL) {
            text_add(&text, "the rotation of name %s in partition %s is overdue",
                     sodium_bin2hex(id, sizeof id, walk.after, sizeof walk.after), partition->name);
        }
    }
}
