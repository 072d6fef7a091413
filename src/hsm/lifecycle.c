/* Judges and stamps the states of keys. */
#include "hsm/lifecycle.h"

#include "hsm/object_private.h"

#define ONLY_OPENS ", and only decrypts, unwraps and verifies: "

static const struct {
    CK_ATTRIBUTE_TYPE since;
    bool opens, protects;
    const char *why_not;
} states[] = {
    [LIFECYCLE_PRE_ACTIVE] = {CKA_QUADHSM_CREATED_AT, false, false,
                              "the key is not active yet: run quadhsm key state KEY active"},
    [LIFECYCLE_ACTIVE] = {CKA_QUADHSM_ACTIVATED_AT, true, true, NULL},
    [LIFECYCLE_DEACTIVATED] = {CKA_QUADHSM_DEACTIVATED_AT, true, false,
                               "the key is deactivated" ONLY_OPENS "rotate it, or use another key"},
    [LIFECYCLE_COMPROMISED] = {CKA_QUADHSM_COMPROMISED_AT, true, false,
                               "the key is compromised" ONLY_OPENS "rotate it, or use another key"},
};

/* A state of a later version counts as the last one. */
CK_ULONG lifecycle_state(const struct object *object)
{
    CK_ULONG state = object_ulong(object, CKA_QUADHSM_STATE, LIFECYCLE_ACTIVE);

    return state >= LIFECYCLE_PRE_ACTIVE && state <= LIFECYCLE_COMPROMISED ? state
                                                                           : LIFECYCLE_COMPROMISED;
}

bool lifecycle_is_used(const struct object *object)
{
    const struct attribute *attribute;
    struct object_walk walk = {0, 0};

    while ((attribute = object_next(object, &walk)) != NULL) {
        if (attribute->type >= CKA_QUADHSM_NAME && attribute->type <= CKA_QUADHSM_SERIES) {
            return true;
        }
    }
    return false;
}

struct bytes lifecycle_tags(const struct object *object)
{
    return object != NULL ? object_bytes(object, CKA_QUADHSM_TAGS) : (struct bytes){NULL, 0};
}

/* The number of the day of a CK_DATE, counted from an epoch whose years begin in March. */
static int64_t day_of(const uint8_t digits[sizeof(CK_DATE)])
{
    int64_t number = 0, year, month;

    for (size_t i = 0; i < sizeof(CK_DATE); i++) {
        number = number * 10 + (digits[i] - '0');
    }
    month = (number / 100 % 100 + 9) % 12;
    year = number / 10000 - month / 10 + 400;
    return 365 * year + year / 4 - year / 100 + year / 400 + (153 * month + 2) / 5 + number % 100;
}

int64_t lifecycle_days_since(const uint8_t date[sizeof(CK_DATE)], uint64_t now_unix_s)
{
    return day_of((const uint8_t *)"19700101") + (int64_t)(now_unix_s / 86400u) - day_of(date);
}

/* An empty date gives 0. */
static int64_t days_since(const struct object *key, CK_ATTRIBUTE_TYPE type, uint64_t now_unix_s)
{
    const struct attribute *date = object_attribute(key, type);

    if (date == NULL || date->value.size != sizeof(CK_DATE)) {
        return 0;
    }
    return lifecycle_days_since(date->value.base, now_unix_s);
}

static const char *why_not(const struct object *key, enum object_use use, uint64_t now_unix_s)
{
    bool opens = object_use_opens(use);
    CK_ULONG state;

    if (object_flag(key, CKA_QUADHSM_DISABLED)) {
        return "the key is disabled: run quadhsm key enable KEY";
    }
    /* KMIP clients fetch keys that they never activate. A copy has the state of its key. */
    if (use == OBJECT_HAND_OUT || use == OBJECT_COPY ||
        object_attribute(key, CKA_QUADHSM_STATE) == NULL) {
        return NULL;
    }
    state = lifecycle_state(key);
    if (!(opens ? states[state].opens : states[state].protects)) {
        return states[state].why_not;
    }
    if (!opens && days_since(key, CKA_START_DATE, now_unix_s) < 0) {
        return "the key's CKA_START_DATE has not come yet: wait, or change the date";
    }
    if (!opens && days_since(key, CKA_END_DATE, now_unix_s) > 0) {
        return "the key is past its CKA_END_DATE" ONLY_OPENS "use another key, or change the date";
    }
    return NULL;
}

QH_RESULT lifecycle_may(const struct object *key, enum object_use use, uint64_t now_unix_s,
                        const char **ret_why)
{
    const char *why = why_not(key, use, now_unix_s);

    if (why == NULL) {
        return QH_OK;
    }
    *ret_why = why;
    return QH_EKEYUSE;
}

void lifecycle_mark(struct amendment *amendment)
{
    CK_OBJECT_CLASS object_class = amendment->object->object_class;

    if (object_class == CKO_SECRET_KEY || object_class == CKO_PRIVATE_KEY) {
        amendment_put_flag(amendment, CKA_EXTRACTABLE, false);
        amendment_put_flag(amendment, CKA_QUADHSM_APPROVAL, true);
    }
}

void lifecycle_share(struct amendment *amendment, const struct attribute *change, bool from_key)
{
    bool is_set = change->value.size == 1 && change->value.base[0] != 0;

    if (change->type == CKA_QUADHSM_STATE &&
        object_number_of(change->value) > lifecycle_state(amendment->object)) {
        amendment_put(amendment, change->type, change->value);
    } else if (change->type == CKA_QUADHSM_DISABLED) {
        amendment_put_flag(amendment, change->type, is_set);
    } else if (change->type == CKA_QUADHSM_APPROVAL && is_set) {
        lifecycle_mark(amendment);
    } else if ((change->type == CKA_START_DATE || change->type == CKA_END_DATE) && from_key) {
        amendment_put(amendment, change->type, change->value);
    }
}

static void take_time(struct amendment *amendment, const struct object *from,
                      CK_ATTRIBUTE_TYPE type)
{
    if (object_attribute(from, type) != NULL && object_attribute(amendment->object, type) == NULL) {
        amendment_put(amendment, type, object_bytes(from, type));
    }
}

void lifecycle_restrict(struct amendment *amendment, const struct object *by, bool from_key)
{
    static const CK_ATTRIBUTE_TYPE dates[] = {CKA_START_DATE, CKA_END_DATE};
    CK_ULONG state = lifecycle_state(by), own = lifecycle_state(amendment->object);

    if ((state >= LIFECYCLE_DEACTIVATED && state > own) ||
        (state == LIFECYCLE_PRE_ACTIVE && own == LIFECYCLE_ACTIVE && from_key)) {
        amendment_put_ulong(amendment, CKA_QUADHSM_STATE, state);
        take_time(amendment, by, CKA_QUADHSM_DEACTIVATED_AT);
        take_time(amendment, by, CKA_QUADHSM_COMPROMISED_AT);
    }
    if (object_flag(by, CKA_QUADHSM_DISABLED)) {
        amendment_put_flag(amendment, CKA_QUADHSM_DISABLED, true);
        take_time(amendment, by, CKA_QUADHSM_DISABLED_AT);
    }
    if (object_flag(by, CKA_QUADHSM_APPROVAL)) {
        lifecycle_mark(amendment);
    }
    for (size_t i = 0; from_key && i < sizeof dates / sizeof dates[0]; i++) {
        if (object_bytes(by, dates[i]).size > 0) {
            amendment_put(amendment, dates[i], object_bytes(by, dates[i]));
        }
    }
}

/* Put the object of @draft in place of *object, unless @err is an error. */
static QH_RESULT finish(struct draft *draft, enum qh_err err, struct object **object)
{
    struct object *changed;

    if (err == QH_OK) {
        err = draft_finish(draft, &changed);
    }
    draft_close(draft);
    if (err == QH_OK) {
        object_free(*object);
        *object = changed;
    }
    return err;
}

QH_RESULT lifecycle_link(struct object **object, CK_ATTRIBUTE_TYPE type,
                         const uint8_t id[OBJECT_ID_SIZE])
{
    struct draft draft;
    enum qh_err err = draft_init_from(&draft, *object);

    draft_put(&draft, type, (struct bytes){id, OBJECT_ID_SIZE});
    return finish(&draft, err, object);
}

static void put_once(struct draft *draft, CK_ATTRIBUTE_TYPE type, uint64_t now_unix_s)
{
    if (draft_find(draft, type) == NULL) {
        draft_put_ulong(draft, type, now_unix_s);
    }
}

QH_RESULT lifecycle_stamp(struct object **object, bool is_new, uint64_t now_unix_s)
{
    struct draft draft;
    enum qh_err err;

    if (!lifecycle_is_used(*object)) {
        return QH_OK;
    }
    err = draft_init_from(&draft, *object);
    if (draft_find(&draft, CKA_QUADHSM_STATE) != NULL) {
        put_once(&draft, states[lifecycle_state(*object)].since, now_unix_s);
        if (is_new) {
            put_once(&draft, CKA_QUADHSM_CREATED_AT, now_unix_s);
        }
    }
    if (draft_flag(&draft, CKA_QUADHSM_DISABLED)) {
        put_once(&draft, CKA_QUADHSM_DISABLED_AT, now_unix_s);
    } else {
        draft_remove(&draft, CKA_QUADHSM_DISABLED_AT);
    }
    return finish(&draft, err, object);
}
