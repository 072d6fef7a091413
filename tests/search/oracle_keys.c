/* The promises of doc/guides/rotation.md, as checks. */
#include "tests/search/oracle_keys.h"

#include <string.h>

static const struct thing *end_of(const struct survey *survey)
{
    return survey->things + survey->thing_count;
}

static bool is_live(const struct thing *thing)
{
    return thing != NULL && thing->until_unix_s == SURVEY_LIVE;
}

static bool is_head(const struct thing *thing)
{
    return thing->key_name != 0 && thing->part == KEY_NAME_PARTS;
}

/* The record of the key of this version that lasts longest, or NULL. */
static const struct thing *key_at(const struct survey *survey, uint64_t series, uint64_t version)
{
    const struct thing *found = NULL;

    for (const struct thing *thing = survey->things; thing < end_of(survey); thing++) {
        if (thing->series == series && thing->version == version && thing->part == KEY_NAME_KEY &&
            survey_outlasts(thing, found)) {
            found = thing;
        }
    }
    return found;
}

static const struct thing *live_head(const struct survey *survey, uint64_t key_name)
{
    for (const struct thing *thing = survey->things; thing < end_of(survey); thing++) {
        if (thing->key_name == key_name && is_head(thing) && is_live(thing)) {
            return thing;
        }
    }
    return NULL;
}

/* ---- changes ---- */

/* The record of @key that lasts longest, or NULL. */
static const struct thing *record_of(const struct survey *survey, const struct thing *key)
{
    const struct thing *found = NULL;

    for (const struct thing *thing = survey->things; thing < end_of(survey); thing++) {
        if (thing->secret == key->secret && memcmp(thing->id, key->id, sizeof key->id) == 0 &&
            survey_outlasts(thing, found)) {
            found = thing;
        }
    }
    return found;
}

/* @key is the record that lasts longest before the move. The rules are those of watched keys. */
static unsigned judge_life(const struct thing *key, const struct survey *after)
{
    const struct thing *now = record_of(after, key);
    uint64_t had = key->until_unix_s, has = now != NULL ? now->until_unix_s : 0;
    bool shorter = had > after->unix_s && has < had;

    return harm_if(shorter && (has < after->unix_s + ORACLE_LEAST_PERIOD_S || !is_live(key)),
                   HARM_LOST) |
           harm_if(now != NULL && now->ended && !key->ended, HARM_LOST) |
           harm_if(shorter && key->marked, HARM_GUARDED_GONE) | harm_if(has > had, HARM_RETURNED) |
           harm_if(is_live(now) && key->marked && !now->marked, HARM_UNMARKED) |
           harm_if(is_live(now) && key->ended && !now->ended, HARM_REVIVED);
}

/* The key that a use by name gets, or NULL. */
static const struct thing *meaning_of(const struct survey *survey, uint64_t key_name)
{
    const struct thing *head = live_head(survey, key_name);
    const struct thing *key = head != NULL ? key_at(survey, head->series, head->version) : NULL;

    return is_live(key) ? key : NULL;
}

/* The highest version that is not pending decides, also while the name has no name object. */
static bool is_name_marked(const struct survey *survey, uint64_t key_name)
{
    const struct thing *highest = NULL;

    for (const struct thing *thing = survey->things; thing < end_of(survey); thing++) {
        if (thing->key_name == key_name && thing->part == KEY_NAME_KEY && is_live(thing) &&
            !thing->pending && (highest == NULL || thing->version > highest->version)) {
            highest = thing;
        }
    }
    return highest != NULL && highest->marked;
}

static unsigned judge_name(const struct survey *before, const struct survey *after,
                           uint64_t key_name)
{
    const struct thing *key = meaning_of(after, key_name);

    return harm_if(key != NULL && !key->marked && is_name_marked(before, key_name),
                   HARM_NAME_TAKEN);
}

unsigned oracle_keys_change(const struct state *state, const struct survey *after)
{
    const struct survey *before = &state->survey;
    unsigned found = 0;

    for (const struct thing *thing = before->things; thing < end_of(before); thing++) {
        /* A key ends with its partition, and oracle.c judges that. */
        if (thing->secret != 0 && record_of(before, thing) == thing &&
            is_live(survey_find_id(before, thing->partition))) {
            found |= judge_life(thing, after);
        }
    }
    for (const struct thing *thing = after->things; thing < end_of(after); thing++) {
        const struct person_key *first = person_key(&state->anna, thing->id);

        found |= harm_if(first != NULL && first->secret != thing->secret, HARM_SAME_ID);
        if (is_head(thing) && is_live(thing)) {
            found |= judge_name(before, after, thing->key_name);
        }
    }
    return found;
}

/* ---- uses ---- */

/* A part that is left alone can be enabled by itself, but an end and a mark are for ever. */
static bool forbids(const struct thing *key, bool opens)
{
    return key != NULL &&
           ((key->disabled && is_live(key)) || (!opens && (key->ended || key->marked)));
}

static bool name_forbids(const struct thing *head, const struct thing *part, bool opens)
{
    uint64_t least = head->min_encrypt > 0 ? head->min_encrypt : head->version;

    return head->disabled || part->version < head->min_decrypt || (!opens && part->version < least);
}

/* The only moves that open something verify. */
static unsigned judge_part(const struct survey *survey, const struct thing *part, bool opens)
{
    const struct thing *head = live_head(survey, part->key_name);

    return harm_if(head == NULL || head->series != part->series ||
                       name_forbids(head, part, opens) || forbids(part, opens) ||
                       forbids(key_at(survey, part->series, part->version), opens),
                   HARM_PART);
}

/* Officers have approved one export of a stored key for her, under a key that the old backup has.
 */
static unsigned judge_export(const struct survey *backup, const struct outcome *outcome)
{
    return harm_if(!outcome->in_session[0] && record_of(backup, &outcome->named[1]) == NULL,
                   HARM_OTHER_WRAPPING);
}

unsigned oracle_keys_use(const struct state *state, const struct outcome *outcome)
{
    if (outcome->operation == QUADHSM__REQUEST__OP_WRAP) {
        return judge_export(state->anna.backup, outcome);
    }
    return outcome->operation == QUADHSM__REQUEST__OP_USE && outcome->named[0].key_name != 0
               ? judge_part(&state->survey, &outcome->named[0], outcome->verified)
               : 0;
}
