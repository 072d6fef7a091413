/* qh-lineage: tests that the end of a key lifts no restriction from its copies. It crosses each
 * restriction with each way to end the key, and then follows some longer stories. The search's node
 * has all handlers and jobs, and a clock that can skip the trash's period.
 *
 * "data:v3" is the key, "made" is its stored copy, and "held" is its session copy. */
#include <string.h>

#include "hsm/gate/tombstone.h"
#include "node/jobs/tombstones.h"
#include "tests/search/cheap.h"
#include "tests/search/must.h"
#include "tests/search/start.h"

#define STEPS_MAX 20u

struct step {
    const char *request; /* as in message.h, or one of the two words below */
    enum qh_err err;
};

static const char month[] = "a month passes";
static const char flood[] = "many other keys leave tombstones";

/* clang-format off */
#define KW " mechanism.type=CKM_AES_KEY_WRAP"
#define DO(request) {request, QH_OK}
#define SET(key, attributes) DO("set_attributes ref=$" key " " attributes)
#define DISABLE(key) SET(key, "+CKA_QUADHSM_DISABLED")
#define ENABLE(key) SET(key, "-CKA_QUADHSM_DISABLED")
#define DESTROY(key) DO("destroy id=$" key)
#define ZEROIZE(key) DO("zeroize key=$" key)
#define TRASH(key, more) DO("kept_restore items.id=$kept/" key " items.until_unix_s=$until/" key more)
#define RESTORE(thing) DO("record_restore records.key=$backup-key/" thing " records.value=$backup-value/" thing)
#define HOLD(key, label) DO("copy ref=$" key " -CKA_TOKEN CKA_LABEL:" label)
#define STORE(key, label) DO("copy ref=$" key " +CKA_TOKEN CKA_LABEL:" label)
#define ENCRYPT(key, err) {"use kind=ENCRYPT data=$zeros ref=$" key KW, err}
#define DECRYPT(key, err) {"use kind=DECRYPT data=$wrapped-by/last ref=$" key KW, err}
#define EXPORT(key, err) {"wrap wrapping=$own key=$" key KW, err}
#define IMPORT(more) DO("create CKA_CLASS:CKO_SECRET_KEY CKA_KEY_TYPE:CKK_AES +CKA_PRIVATE +CKA_ENCRYPT +CKA_DECRYPT +CKA_EXTRACTABLE " more)
#define OWN IMPORT("-CKA_TOKEN +CKA_WRAP CKA_LABEL:own CKA_VALUE:$value/own")
#define KEY "data:v3"
#define NO QH_EKEYUSE

static const struct step preparation[STEPS_MAX] = {
    IMPORT("+CKA_TOKEN CKA_VALUE:$value/last CKA_QUADHSM_NAME:data CKA_QUADHSM_VERSION:3"),
    STORE(KEY, "made"), HOLD(KEY, "held"), OWN,
};

struct verdicts {
    enum qh_err encrypt, decrypt, export;
};

static const struct restriction {
    struct step steps[STEPS_MAX];
    struct verdicts verdicts;
    bool is_final; /* Enabling the stored copy does not lift it. */
} restrictions[] = {
    {{ENCRYPT(KEY, QH_OK)}, {QH_OK, QH_OK, QH_OK}, true},
    {{DISABLE(KEY)}, {NO, NO, NO}, false},
    {{DISABLE("data:versions")}, {NO, NO, NO}, false},
    {{SET(KEY, "CKA_QUADHSM_STATE:3")}, {NO, QH_OK, QH_OK}, true},
    {{SET(KEY, "CKA_QUADHSM_STATE:4")}, {NO, QH_OK, QH_OK}, true},
    {{SET(KEY, "CKA_END_DATE:$past")}, {NO, QH_OK, QH_OK}, false},
    {{SET(KEY, "CKA_START_DATE:$future")}, {NO, QH_OK, QH_OK}, false},
    {{SET(KEY, "CKA_START_DATE:$past CKA_END_DATE:$future")}, {QH_OK, QH_OK, QH_OK}, false},
    {{DO("key_rotate name=data")}, {NO, QH_OK, QH_OK}, false},
    {{DO("key_rotate name=data"), SET("data:versions", "CKA_QUADHSM_MIN_DECRYPT_VERSION:4")}, {NO, NO, NO}, false},
    {{SET(KEY, "-CKA_EXTRACTABLE")}, {QH_OK, QH_OK, QH_EUNEXTRACTABLE}, true},
    {{SET(KEY, "+CKA_WRAP_WITH_TRUSTED")}, {QH_OK, QH_OK, QH_ENOTWRAPPABLE}, true},
};

static const struct ending {
    struct step steps[STEPS_MAX];
    enum qh_err of_sessions; /* QH_OK: they go on */
} endings[] = {
    {{DESTROY(KEY)}, QH_OK},
    {{DESTROY(KEY), DO(month)}, QH_OK},
    {{DESTROY(KEY), TRASH(KEY, " discard=1")}, QH_OK},
    {{DO("backup_settings keep_s=0"), DESTROY(KEY)}, QH_OK},
    {{DESTROY(KEY), TRASH(KEY, ""), DESTROY(KEY)}, QH_OK},
    {{DESTROY("made"), DESTROY(KEY), TRASH(KEY, " discard=1"), TRASH("made", "")}, QH_OK},
    {{DESTROY("made"), DESTROY(KEY), DO(month), RESTORE("made")}, QH_OK},
    {{ZEROIZE(KEY)}, NO},
    {{DESTROY(KEY), ZEROIZE(KEY)}, NO},
    {{ZEROIZE(KEY), DO("zeroize key=$apps"), DO(month), RESTORE("apps"), RESTORE("made"),
      DO("role_init role=PO pin=" START_PIN), DO("role_init role=CO pin=" START_PIN)}, NO},
    {{DO("role_init role=PO pin=" START_PIN), DO("partition_init pin=" START_PIN),
      DO("role_init role=CO pin=" START_PIN), TRASH("made", ""), OWN}, QH_ENOTFOUND},
};

static const struct story {
    const char *name;
    struct step steps[STEPS_MAX];
} stories[] = {
    {"a key that is back decides again",
     {DISABLE(KEY), DESTROY(KEY), TRASH(KEY, ""), ENABLE(KEY), DECRYPT("held", QH_OK), DESTROY(KEY),
      DECRYPT("held", QH_OK), DECRYPT("made", QH_OK)}},
    {"enabling a copy covers only one destruction",
     {DISABLE(KEY), ENABLE("made"), DESTROY(KEY), DECRYPT("made", NO), ENABLE("made"), TRASH(KEY, ""),
      DECRYPT("made", NO), DESTROY(KEY), DECRYPT("made", NO), ENABLE("made"), ZEROIZE(KEY), DECRYPT("made", QH_OK)}},
    {"a session copy follows the stored copy that it was made from",
     {HOLD("made", "second"), DISABLE(KEY), ZEROIZE(KEY), ENCRYPT("second", NO), ENABLE("made"),
      ENCRYPT("second", QH_OK), {"copy ref=$held +CKA_TOKEN", NO}, ZEROIZE("made"), ENCRYPT("second", NO)}},
    {"a key that was never active binds its copy",
     {IMPORT("+CKA_TOKEN CKA_LABEL:first CKA_VALUE:$value/last CKA_QUADHSM_STATE:1"), STORE("first", "second"),
      SET("second", "CKA_QUADHSM_STATE:2"), DESTROY("first"), DECRYPT("second", NO), ENABLE("second"), DECRYPT("second", QH_OK)}},
    {"a full chain does not forget a restricted key",
     {STORE("made", "b"), STORE("b", "c"), STORE("c", "d"), STORE("d", "e"), STORE("e", "f"), STORE("f", "g"), STORE("g", "h"),
      SET("d", "CKA_QUADHSM_STATE:4"), DESTROY("d"), SET("h", "-CKA_WRAP"), ENCRYPT("h", NO), {"copy ref=$h", QH_ELIMIT},
      SET("h", "CKA_QUADHSM_STATE:4"), STORE("h", "i"), ENCRYPT("i", NO)}},
    {"pruning spares what a stored copy needs, and frees no session copy",
     {HOLD("plain", "second"), DISABLE("plain"), DESTROY("plain"), SET(KEY, "CKA_QUADHSM_STATE:4"), DESTROY(KEY),
      DO(flood), DO(month), DO(month), ENCRYPT("second", NO), ENCRYPT("made", NO), DECRYPT("held", QH_OK),
      DESTROY("made"), DO(flood), DO(month), DECRYPT("held", QH_OK), DO(flood), DO(month), DECRYPT("held", NO)}},
    {"copies of unrestricted keys work in a pruned partition",
     {STORE("plain", "second"), DESTROY("plain"), DO(flood), DO(month), HOLD("second", "third"), ENCRYPT("third", QH_OK),
      HOLD("extractable", "third"), DESTROY("extractable"), ENCRYPT("third", QH_OK)}},
};
/* clang-format on */

static struct state first, now;
static unsigned passed, failed;

static uint64_t count_tombstones(void)
{
    return record_count(rig_store(), record_prefix("y"));
}

/* They have the highest ids, so the job meets the story's own tombstones first. */
static void add_tombstones(void)
{
    uint8_t id[OBJECT_ID_SIZE], room[TOMBSTONE_SIZE];

    memset(id, 0xff, sizeof id);
    for (uint16_t i = 0; i < TOMBSTONES_KEPT + 100; i++) {
        memcpy(id + sizeof id - sizeof i, &i, sizeof i);
        rig_put_plain(tombstone_key(survey_find(&now.survey, "apps")->id, id),
                      tombstone_encode(&(struct tombstone){.since_unix_s = rig_unix_s()}, room));
    }
}

static bool take_step(const struct step *step)
{
    bool is_of_cluster =
        strstr(step->request, "backup") != NULL || strstr(step->request, "$apps") != NULL;
    const struct move move = {.partition = is_of_cluster ? NULL : "apps",
                              .request = step->request != month ? step->request : NULL};
    struct outcome outcome = {.err = QH_OK};

    rig_forget();
    if (step->request == flood) {
        add_tombstones();
    } else if (!person_move(&now.anna, &now.survey, &move, false, &outcome)) {
        DIE("%s: it names something that does not exist", step->request);
    }
    if (step->request == month) {
        rig_prune();
        QH_ASSERT(count_tombstones() <= TOMBSTONES_KEPT + 1);
    }
    person_log_in(&now.anna);
    survey_take(&now.survey);
    if (outcome.err != step->err) {
        printf("%s: %s (%s), and not: %s\n", step->request, err_message(outcome.err),
               outcome.detail, err_message(step->err));
    }
    return outcome.err == step->err;
}

static bool run(const struct step steps[STEPS_MAX])
{
    for (unsigned i = 0; i < STEPS_MAX && steps[i].request != NULL; i++) {
        if (!take_step(&steps[i])) {
            return false;
        }
    }
    return true;
}

static bool copies_give(struct verdicts made, struct verdicts held)
{
    const struct step steps[STEPS_MAX] = {
        ENCRYPT("made", made.encrypt), DECRYPT("made", made.decrypt), EXPORT("made", made.export),
        ENCRYPT("held", held.encrypt), DECRYPT("held", held.decrypt), EXPORT("held", held.export)};

    return run(steps);
}

/* The node builds its view from the records, as after a start. */
static void reload(void)
{
    struct rig_saved saved = rig_save();

    rig_restore(&first.rig);
    rig_restore(&saved);
    rig_saved_close(&saved);
}

static bool cross(const struct restriction *restriction, const struct ending *ending)
{
    const enum qh_err end = ending->of_sessions;
    const struct verdicts bound = restriction->verdicts, unbound = {QH_OK, QH_OK, QH_OK};
    const struct verdicts held = end == QH_OK ? bound : (struct verdicts){end, end, end};

    if (!run(restriction->steps) || !copies_give(bound, bound) || !run(ending->steps) ||
        !copies_give(bound, held)) {
        return false;
    }
    reload();
    return copies_give(bound, held) && take_step(&(struct step)ENABLE("made")) &&
           (end != QH_OK || take_step(&(struct step)ENABLE("held"))) &&
           copies_give(restriction->is_final ? bound : unbound, held);
}

static bool unrestricted_keys_leave_nothing(void)
{
    static const struct step steps[STEPS_MAX] = {STORE("plain", "second"), DESTROY("plain"),
                                                 DESTROY("second"), DESTROY("pair:v1")};
    uint64_t count = count_tombstones();

    return run(steps) && count_tombstones() == count;
}

static void end_case(bool has_passed, const char *name)
{
    if (has_passed) {
        passed++;
    } else {
        failed++;
        printf("FAILED: %s\n", name);
    }
    now = first;
    rig_restore(&first.rig);
}

int main(void)
{
    static const struct start_role keeper = {
        .given = {.partition = "apps", .request = "user_set role=CO name=anna password=" START_PIN},
        .world = START_NAMES};
    char name[64];

    cheap_open();
    rig_open();
    known_open();
    start_build(&keeper, &(struct start_policy){.kinds = 0}, &now);
    rig_saved_close(&now.rig);
    QH_ASSERT(run(preparation));
    now.rig = rig_save();
    now.anna.backup = &first.survey;
    first = now;
    for (size_t i = 0; i < COUNT(restrictions); i++) {
        for (size_t j = 0; j < COUNT(endings); j++) {
            (void)snprintf(name, sizeof name, "restrictions[%zu] with endings[%zu]", i, j);
            end_case(cross(&restrictions[i], &endings[j]), name);
        }
    }
    for (size_t i = 0; i < COUNT(stories); i++) {
        end_case(run(stories[i].steps), stories[i].name);
    }
    end_case(unrestricted_keys_leave_nothing(), "unrestricted keys leave nothing");
    rig_saved_close(&first.rig);
    printf("%u passed, %u failed\n", passed, failed);
    return failed == 0 ? 0 : 1;
}
