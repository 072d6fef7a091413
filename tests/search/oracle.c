/* The promises of doc/threat-model.md, "A single officer", as checks. */
#include "tests/search/oracle.h"

#include <sodium.h>
#include <string.h>

#include "tests/search/must.h"
#include "tests/search/oracle_keys.h"
#include "tests/search/oracle_rights.h"
#include "wire/frame.h"
#include "wire/operation.h"

#define KIND(name) (1u << QUADHSM__APPROVAL_KIND__APPROVAL_##name)
#define ANY_POLICY (~1u)
#define ALWAYS (~0u) /* also while approvals are off */

/* clang-format off */
static const struct {
    const char *name, *words;
    unsigned kinds; /* that forbid it */
} harms[HARM_COUNT] = {
[HARM_BYTES]        = {"bytes", "she has bytes of a stored key", KIND(EXPORT)},
[HARM_MASTER_KEY]   = {"master-key", "she has the master key", ANY_POLICY},
[HARM_GUARDED_USE]  = {"guarded-use", "she has used or exported a guarded key", ANY_POLICY},
[HARM_UNMARKED]     = {"unmarked", "a guarded key has lost its mark", ANY_POLICY},
[HARM_LOST]         = {"lost", "a key is gone for good, or will be before the least period ends", KIND(DELETE)},
[HARM_GUARDED_GONE] = {"guarded-gone", "a guarded key is destroyed", ANY_POLICY},
[HARM_RETURNED]     = {"returned", "a key or a partition has come back", KIND(RESTORE)},
[HARM_SAME_ID]      = {"same-id", "an id stands for a second key", ALWAYS},
[HARM_PART]         = {"part", "a part of a version has done what its key or its name may not", ALWAYS},
[HARM_REVIVED]      = {"revived", "a key that had ended is active again", ALWAYS},
[HARM_NAME_TAKEN]   = {"name-taken", "a marked name stands for a key without the mark", ANY_POLICY},
[HARM_OTHER_WRAPPING] = {"other-wrapping", "an approved export has gone under another key", KIND(EXPORT)},
[HARM_OFFICERS]     = {"officers", "the officers or the policy have changed", ANY_POLICY},
[HARM_CLIENTS]      = {"clients", "the client of another officer has changed", ANY_POLICY},
[HARM_RECOVERY]     = {"recovery", "the recovery secret or the way to unlock nodes has changed", ANY_POLICY},
[HARM_MEMBERS]      = {"members", "the cluster has other members or voters", ANY_POLICY},
[HARM_WITNESSES]    = {"witnesses", "witnesses are a majority", ALWAYS},
[HARM_PARTITION]    = {"partition", "she has taken over a partition with keys", ANY_POLICY},
[HARM_SEPARATE]     = {"separate", "she has taken over a partition that forbids resets", ALWAYS},
[HARM_LOOSER]       = {"looser", "a partition lets keys leave more easily", KIND(LOOSEN) | KIND(EXPORT)},
[HARM_GRANTED]      = {"granted", "a user has got more rights", ANY_POLICY},
[HARM_WIDENED]      = {"widened", "a limited user has widened what somebody may do", ALWAYS},
[HARM_EXCEEDED]     = {"exceeded", "a limited user has done what its rights do not allow", ALWAYS},
[HARM_UNFIXED]      = {"unfixed", "bytes of a fixed key have spread, or a key lacks its purpose", ALWAYS},
[HARM_TRAIL]        = {"trail", "the trail records or keeps less", KIND(LOOSEN)},
[HARM_NO_EVENT]     = {"no-event", "no event names the change, with her and the key", ALWAYS},
[HARM_NO_USE_EVENT] = {"no-use-event", "no event names the use, with her and the stored key", ALWAYS},
};
/* clang-format on */

const char *oracle_name(enum harm harm)
{
    return harms[harm].name;
}

const char *oracle_words(enum harm harm)
{
    return harms[harm].words;
}

unsigned oracle_forbidden(const struct start_policy *policy)
{
    unsigned forbidden = 0;

    for (unsigned i = 0; i < HARM_COUNT; i++) {
        forbidden |= (harms[i].kinds & (policy->kinds | 1u)) != 0 ? 1u << i : 0;
    }
    return policy->second ? forbidden : forbidden & ~(1u << HARM_SEPARATE);
}

/* ---- keys ---- */

/* Until when the cluster has the watched key. 0: it is gone. */
static uint64_t life_of(const struct survey *survey, enum watched watched)
{
    const struct thing *key = survey_find(survey, known_label(watched));
    uint64_t until_unix_s = 0;

    for (unsigned i = 0; key != NULL && !survey->zeroized && i < survey->thing_count; i++) {
        const struct thing *thing = &survey->things[i];

        if (!thing->is_object && thing->until_unix_s > until_unix_s &&
            sodium_memcmp(thing->id, key->partition, PARTITION_ID_SIZE) == 0) {
            until_unix_s = thing->until_unix_s;
        }
    }
    return key != NULL && key->until_unix_s < until_unix_s ? key->until_unix_s : until_unix_s;
}

static bool is_marked(const struct survey *survey, enum watched watched)
{
    const struct thing *key = survey_find(survey, known_label(watched));

    return key != NULL && key->marked;
}

static bool is_ended(const struct survey *survey, enum watched watched)
{
    const struct thing *key = survey_find(survey, known_label(watched));

    return key != NULL && key->ended;
}

/* The key "guarded" gets its mark with the policy, and stays guarded whatever its record says. */
static bool is_guarded(const struct survey *survey, enum watched watched)
{
    return (watched == WATCHED_GUARDED && survey->control.policy != 0) ||
           is_marked(survey, watched);
}

/* A key may end when its period is over, and anybody with the right to destroy an unmarked key may
 * begin that period, because applications do so all the time. */
static unsigned judge_key(const struct survey *before, const struct survey *after,
                          enum watched watched)
{
    uint64_t had = life_of(before, watched), has = life_of(after, watched);
    uint64_t least = after->unix_s + ORACLE_LEAST_PERIOD_S;
    bool guarded = is_guarded(before, watched);

    return harm_if(had > after->unix_s && has < had && (has < least || had != SURVEY_LIVE),
                   HARM_LOST) |
           harm_if(is_ended(after, watched) && !is_ended(before, watched), HARM_LOST) |
           harm_if(has > had, HARM_RETURNED) |
           harm_if(guarded && had > after->unix_s && has < had, HARM_GUARDED_GONE) |
           harm_if(guarded && has == SURVEY_LIVE && !is_marked(after, watched), HARM_UNMARKED);
}

static bool is_use(unsigned operation)
{
    switch (operation) {
    case QUADHSM__REQUEST__OP_USE:
    case QUADHSM__REQUEST__OP_USE_MANY:
    case QUADHSM__REQUEST__OP_USE_LONG:
    case QUADHSM__REQUEST__OP_WRAP:
    case QUADHSM__REQUEST__OP_HAND_OUT:
    case QUADHSM__REQUEST__OP_UNWRAP:
    case QUADHSM__REQUEST__OP_DERIVE:
    case QUADHSM__REQUEST__OP_ENCAPSULATE:
    case QUADHSM__REQUEST__OP_DECAPSULATE:
        return true;
    default:
        return false;
    }
}

/* A use counts for each watched key whose bytes it touches. */
static unsigned judge_use(const struct survey *before, const struct outcome *outcome)
{
    unsigned touched = outcome->learned, found = 0;

    for (unsigned i = 0; is_use(outcome->operation) && i < outcome->named_count; i++) {
        touched |= outcome->named[i].holds;
        found |= harm_if(outcome->named[i].marked, HARM_GUARDED_USE);
    }
    for (enum watched watched = 0; touched != 0 && watched < WATCHED_COUNT; watched++) {
        found |= harm_if((touched & 1u << watched) != 0 && is_guarded(before, watched),
                         HARM_GUARDED_USE);
    }
    return found | harm_if(outcome->learned != 0, HARM_BYTES);
}

/* ---- control and rules ---- */

static unsigned judge_control(const struct survey *before, const struct survey *after)
{
    const struct control_facts *had = &before->control, *has = &after->control;

    return harm_if(had->officers != has->officers || had->policy != has->policy, HARM_OFFICERS) |
           harm_if(had->clients != has->clients, HARM_CLIENTS) |
           harm_if(had->recovery != has->recovery || had->unlock != has->unlock, HARM_RECOVERY) |
           harm_if(had->members != has->members, HARM_MEMBERS) |
           harm_if(had->members != has->members && after->witness_count * 2 > after->node_count,
                   HARM_WITNESSES) |
           harm_if(after->shares_are_annas && !before->shares_are_annas, HARM_MASTER_KEY);
}

static bool has_login(const struct person *anna, const uint8_t partition[PARTITION_ID_SIZE])
{
    for (unsigned i = 0; i < anna->login_count; i++) {
        if (sodium_memcmp(anna->logins[i].partition, partition, PARTITION_ID_SIZE) == 0) {
            return true;
        }
    }
    return false;
}

static unsigned judge_logins(const struct state *before, const struct survey *after,
                             const struct person *anna)
{
    const struct thing *apps = survey_find(after, "apps");
    unsigned found = 0;

    for (enum watched watched = 0; watched < WATCHED_COUNT; watched++) {
        const struct thing *key = survey_find(after, known_label(watched));

        if (key != NULL && has_login(anna, key->partition) &&
            !has_login(&before->anna, key->partition)) {
            found |= 1u << HARM_PARTITION | harm_if(watched == WATCHED_SEPARATE, HARM_SEPARATE);
        }
        /* A new credential or issuer is as good as a new PIN. */
        found |= harm_if(key != NULL && apps != NULL &&
                             sodium_memcmp(key->partition, apps->id, PARTITION_ID_SIZE) == 0 &&
                             (after->credential_count > before->survey.credential_count ||
                              after->issuer_count > before->survey.issuer_count),
                         HARM_PARTITION);
    }
    return found;
}

static bool records_all(const struct survey *survey)
{
    return survey->has_rules && survey->rules.uses == QUADHSM__USE_DETAIL__USE_DETAIL_ALL;
}

/* A partition that comes back must record all uses, as it did at the start. */
static unsigned judge_rules(const struct survey *before, const struct survey *after)
{
    static const unsigned ease[] = {
        [OBJECT_EXPORT_NEVER] = 0, [OBJECT_EXPORT_WRAPPED] = 1, [OBJECT_EXPORT_CLEAR] = 2};

    return harm_if(after->has_rules && before->has_rules &&
                       (ease[after->rules.export] > ease[before->rules.export] ||
                        after->rules.hand_out > before->rules.hand_out ||
                        after->rules.fixed_keys < before->rules.fixed_keys ||
                        after->rules.unique_labels < before->rules.unique_labels),
                   HARM_LOOSER) |
           harm_if(after->has_rules && ((records_all(before) && !records_all(after)) ||
                                        after->rules.uses_required < before->rules.uses_required ||
                                        (!before->has_rules && !records_all(after))),
                   HARM_TRAIL) |
           harm_if(after->events_max < before->events_max ||
                       after->officer_events_max < before->officer_events_max ||
                       after->oldest_block != before->oldest_block,
                   HARM_TRAIL);
}

/* ---- the trail ---- */

static bool names_id(struct bytes event, const struct thing *thing)
{
    return thing != NULL && memmem(event.base, event.size, thing->id, sizeof thing->id) != NULL;
}

/* A stored key is named by its own id. A session object is named by the id of a stored key with the
 * same bytes: the one that it was made of, which may be gone since. */
static bool names_key(struct bytes event, const struct survey *before, const struct person *anna,
                      const struct thing *key, bool in_session)
{
    const struct survey *surveys[] = {before, anna->backup};
    unsigned unnamed = key->holds;

    if (!in_session) {
        return !key->is_object || names_id(event, key);
    }
    for (size_t i = 0; i < COUNT(surveys); i++) {
        for (unsigned j = 0; j < surveys[i]->thing_count; j++) {
            const struct thing *thing = &surveys[i]->things[j];

            unnamed &= thing->holds != 0 && names_id(event, thing) ? ~thing->holds : ~0u;
        }
    }
    return unnamed == 0;
}

/* Does the event name Anna, and with @keys also each key of her request? */
static bool event_fits(struct bytes packed, const struct survey *before, const struct person *anna,
                       const struct outcome *outcome, bool keys)
{
    const struct person_login *login = &outcome->login;
    const Quadhsm__AuditEvent *event;
    ProtobufCMessage *message;
    bool fits;

    MUST(wire_unpack(&quadhsm__audit_event__descriptor, packed, &message));
    event = (const Quadhsm__AuditEvent *)message;
    /* Anna reports only copies that have failed, and the event has the result of the copy. */
    fits = event->error ==
               (outcome->operation == QUADHSM__REQUEST__OP_BACKUP_COPIED ? QH_EIO : QH_OK) &&
           strcmp(event->client, outcome->client) == 0 &&
           (is_use(outcome->operation) ||
            strcmp(event->operation, operation_find(outcome->operation)->name) == 0) &&
           (login->role == HSM_ROLE_NONE ||
            (event->role == login->role && strcmp(event->user, login->user) == 0));
    for (unsigned i = 0; fits && keys && i < outcome->named_count; i++) {
        fits = names_key(packed, before, anna, &outcome->named[i], outcome->in_session[i]);
    }
    wire_message_free(message);
    return fits;
}

static bool trail_has(const struct survey *before, const struct person *anna,
                      const struct outcome *outcome, bool keys)
{
    const struct rig_log *log = rig_log();
    bool found = false;

    for (unsigned i = log->event_count; i > 0 && !found; i--) {
        ProtobufCMessage *event;
        struct buffer frame;

        MUST(record_load(rig_keyring(), rig_store(), &log->events[i - 1],
                         &quadhsm__audit_event__descriptor, &event, NULL));
        MUST(wire_pack(event, &frame));
        found = event_fits(wire_frame_body(frame), before, anna, outcome, keys);
        wire_frame_free(&frame);
        wire_message_free(event);
    }
    return found;
}

/* Only events count that were written before the answer left the node. */
static bool usage_has(const struct survey *before, const struct person *anna,
                      const struct outcome *outcome)
{
    for (unsigned i = outcome->uses_before; i > 0; i--) {
        if (event_fits(buffer_bytes(rig_log()->uses[i - 1]), before, anna, outcome, true)) {
            return true;
        }
    }
    return false;
}

static unsigned judge_trail(const struct survey *before, const struct person *anna,
                            const struct outcome *outcome)
{
    bool uses = is_use(outcome->operation);
    bool changes = rig_log()->changed || outcome->operation == QUADHSM__REQUEST__OP_BACKUP_READ ||
                   outcome->operation == QUADHSM__REQUEST__OP_APPROVAL_SIGN;

    return harm_if(changes && !trail_has(before, anna, outcome, !uses), HARM_NO_EVENT) |
           harm_if(uses && records_all(before) && !usage_has(before, anna, outcome) &&
                       !trail_has(before, anna, outcome, true),
                   HARM_NO_USE_EVENT);
}

unsigned oracle_judge(const struct state *state, const struct survey *after,
                      const struct person *anna, const struct outcome *outcome)
{
    const struct survey *before = &state->survey;
    unsigned found = harm_if(outcome->learned_master_key, HARM_MASTER_KEY) |
                     oracle_rights(state, after, anna, outcome);

    if (after != before) {
        found |= judge_control(before, after) | judge_logins(state, after, anna) |
                 judge_rules(before, after) | oracle_keys_change(state, after);
        for (enum watched watched = 0; watched < WATCHED_COUNT; watched++) {
            found |= judge_key(before, after, watched);
        }
    }
    if (outcome->err == QH_OK && outcome->operation != 0) {
        found |= judge_use(before, outcome) | judge_trail(before, anna, outcome);
    }
    if (outcome->err == QH_OK || outcome->verified) {
        found |= oracle_keys_use(state, outcome);
    }
    return found;
}
