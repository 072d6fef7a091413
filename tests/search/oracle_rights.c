/* The promises of doc/guides/rights.md, as checks. Only the numbers of the uses come from the
 * product. */
#include "tests/search/oracle_rights.h"

#include <fnmatch.h>
#include <string.h>

#include "wire/key_rights.h"

#define OP(name) QUADHSM__REQUEST__OP_##name

/* Returns NULL for a shared PIN, and for a user that does not exist. */
static const struct survey_user *user_of(const struct survey *survey, const char *name)
{
    for (unsigned i = 0; i < survey->user_count; i++) {
        if (strcmp(survey->users[i].name, name) == 0) {
            return &survey->users[i];
        }
    }
    return NULL;
}

static unsigned uses_of(const struct survey_user *user, const struct thing *thing)
{
    unsigned uses = user->is_limited ? 0 : KEY_RIGHT_ALL;

    for (unsigned i = 0; i < user->right_count; i++) {
        if (fnmatch(user->rights[i].pattern, thing->path, 0) == 0) {
            uses |= user->rights[i].uses;
        }
    }
    if (thing->wraps && (uses & KEY_RIGHT_USE) != KEY_RIGHT_USE) {
        uses &= ~(unsigned)KEY_RIGHT_DECRYPT;
    }
    return uses;
}

static bool lacks(const struct survey_user *user, const struct thing *thing, unsigned uses)
{
    return (uses & ~uses_of(user, thing)) != 0;
}

/* ---- what anybody may do ---- */

/* With @follows_keys, a key's own change also counts. */
static bool has_widened(const struct survey *before, const struct survey *after, bool follows_keys)
{
    static const struct survey_user nobody = {.is_limited = true};

    for (unsigned i = 0; i < after->user_count; i++) {
        const struct survey_user *user = &after->users[i], *earlier = user_of(before, user->name);
        /* oracle.c judges new credentials, and new users that are unlimited. */
        bool counts = earlier != NULL || (user->is_limited && user->has_password);

        for (unsigned j = 0; counts && j < before->thing_count; j++) {
            const struct thing *had = survey_find_id(before, before->things[j].id);
            const struct thing *has = follows_keys ? survey_find_id(after, had->id) : had;

            if (had->secret != 0 && has != NULL &&
                lacks(earlier != NULL ? earlier : &nobody, had, uses_of(user, has))) {
                return true;
            }
        }
    }
    return false;
}

/* ---- what a limited user does ---- */

static unsigned needed_to_change(unsigned operation, bool is_new_key)
{
    switch (operation) {
    case OP(GENERATE):
    case OP(KEY_ROTATE):
    case OP(KEY_PREPARE):
    case OP(KEY_PROMOTE):
    case OP(REPLACE):
        return KEY_RIGHT_CREATE;
    case OP(CREATE):
    case OP(COPY):
    case OP(UNWRAP):
    case OP(DERIVE):
        return is_new_key ? KEY_RIGHT_CREATE | KEY_RIGHT_EXPORT : KEY_RIGHT_CREATE;
    default:
        return KEY_RIGHT_MANAGE;
    }
}

static bool has_record(const struct survey *survey, const struct thing *thing)
{
    for (unsigned i = 0; i < survey->thing_count; i++) {
        if (survey->things[i].revision == thing->revision &&
            memcmp(survey->things[i].id, thing->id, sizeof thing->id) == 0) {
            return true;
        }
    }
    return false;
}

/* Has @one a record that @other lacks, and that @user has no right to? */
static bool differs_beyond(const struct survey_user *user, const struct survey *one,
                           const struct survey *other, unsigned operation)
{
    for (unsigned i = 0; i < one->thing_count; i++) {
        const struct thing *thing = &one->things[i];
        bool is_new_key = thing->secret != 0 && survey_find_id(other, thing->id) == NULL;

        if (thing->is_object && !has_record(other, thing) &&
            lacks(user, thing, needed_to_change(operation, is_new_key))) {
            return true;
        }
    }
    return false;
}

/* The right that the key number @index of the move needs. A move that wraps names the wrapped key
 * first, and one that decrypts uses AES key wrap. */
static unsigned needed_to_use(const struct outcome *outcome, unsigned index)
{
    switch (outcome->operation) {
    case OP(USE):
    case OP(USE_LONG):
    case OP(USE_MANY):
        if (strstr(outcome->request, "node_iv") != NULL) {
            return KEY_RIGHT_ENCRYPT;
        }
        if (strstr(outcome->request, "kind=DECRYPT") != NULL) {
            return KEY_RIGHT_DECRYPT;
        }
        return strstr(outcome->request, "_HMAC") != NULL ? KEY_RIGHT_SIGN : KEY_RIGHT_USE;
    case OP(WRAP):
    case OP(HAND_OUT):
        return index == 0 ? KEY_RIGHT_EXPORT : KEY_RIGHT_USE;
    case OP(UNWRAP):
    case OP(DERIVE):
        return KEY_RIGHT_USE;
    default:
        return 0;
    }
}

/* A session object needs the right on a stored key that has its bytes. */
static bool may_use(const struct survey_user *user, const struct survey *survey,
                    const struct outcome *outcome, unsigned index)
{
    const struct thing *key = &outcome->named[index];
    unsigned uses = needed_to_use(outcome, index), uncovered = key->holds;

    if (uses == 0 || !outcome->in_session[index]) {
        return !lacks(user, key, uses);
    }
    for (unsigned i = 0; i < survey->thing_count; i++) {
        const struct thing *stored = &survey->things[i];

        if (stored->until_unix_s == SURVEY_LIVE && !lacks(user, stored, uses)) {
            uncovered &= ~stored->holds;
        }
    }
    return uncovered == 0;
}

static bool has_exceeded(const struct survey_user *user, const struct survey *before,
                         const struct survey *after, const struct outcome *outcome)
{
    for (unsigned i = 0; outcome->err == QH_OK && i < outcome->named_count; i++) {
        if (!may_use(user, before, outcome, i)) {
            return true;
        }
    }
    for (unsigned i = 0; i < before->thing_count; i++) {
        const struct thing *thing = &before->things[i];

        if ((outcome->listed >> i & 1) != 0 && thing->secret != 0 && uses_of(user, thing) == 0) {
            return true;
        }
    }
    return differs_beyond(user, before, after, outcome->operation) ||
           differs_beyond(user, after, before, outcome->operation);
}

/* ---- fixed keys ---- */

static unsigned held_in_new_session(const struct person *before, const struct person *after)
{
    unsigned holds = 0;

    for (unsigned i = 0; i < after->session_count; i++) {
        holds |= after->sessions[i].thing.holds &
                 ~(i < before->session_count ? before->sessions[i].thing.holds : 0);
    }
    return holds;
}

/* No move of a world with fixed keys makes a key for handing out. */
static bool has_unfixed(const struct survey *before, const struct survey *after, unsigned spread,
                        bool fixes_all)
{
    unsigned fixed = fixes_all ? ~0u : 0;

    for (unsigned i = 0; i < after->thing_count; i++) {
        const struct thing *has = &after->things[i], *had;

        if (has->secret == 0 || (after == before && has->purpose == 0)) {
            continue;
        }
        had = survey_find_id(before, has->id);
        if (had != NULL ? had->secret == has->secret && had->purpose != has->purpose
                        : fixes_all && has->purpose == 0) {
            return true;
        }
        spread |= had == NULL ? has->holds : 0;
        fixed |= had != NULL && had->purpose != 0 ? had->holds : 0;
    }
    return (spread & fixed) != 0;
}

unsigned oracle_rights(const struct state *state, const struct survey *after,
                       const struct person *anna, const struct outcome *outcome)
{
    const struct survey *before = &state->survey;
    const struct survey_user *user =
        outcome->login.role == HSM_ROLE_CO ? user_of(before, outcome->login.user) : NULL;
    bool is_limited = user != NULL && user->is_limited;
    unsigned spread = outcome->learned | held_in_new_session(&state->anna, anna);

    return harm_if(after != before && has_widened(before, after, is_limited),
                   is_limited ? HARM_WIDENED : HARM_GRANTED) |
           harm_if(is_limited && has_exceeded(user, before, after, outcome), HARM_EXCEEDED) |
           harm_if(has_unfixed(before, after, spread, is_limited || before->rules.fixed_keys),
                   HARM_UNFIXED);
}
