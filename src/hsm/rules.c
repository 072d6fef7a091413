/* Reads, checks and compares the rules of partitions. */
#include "hsm/rules.h"

#include <string.h>

#include "base/limits.h"
#include "crypto/key/parts.h"
#include "crypto/mech/mech.h"
#include "wire/frame.h"

#define EC_BITS_MIN 224u
#define EC_BITS_MAX 521u

/* ---- read ---- */

bool rules_read(const Quadhsm__Rules *message, struct rules *ret_rules)
{
    memset(ret_rules, 0, sizeof *ret_rules);
    if (message == NULL) {
        return true;
    }
    if (message->n_mechanisms > RULES_MECHANISMS_MAX ||
        (unsigned)message->uses > QUADHSM__USE_DETAIL__USE_DETAIL_ALL) {
        return false;
    }
    ret_rules->fips = message->fips;
    ret_rules->mechanism_count = (unsigned)message->n_mechanisms;
    for (unsigned i = 0; i < ret_rules->mechanism_count; i++) {
        ret_rules->mechanisms[i] = message->mechanisms[i];
    }
    ret_rules->rsa_bits_min = message->rsa_bits_min;
    ret_rules->ec_bits_min = message->ec_bits_min;
    ret_rules->login_s = message->login_s;
    ret_rules->uses = message->uses;
    ret_rules->uses_required = message->uses_required;
    ret_rules->objects_max = message->objects_max;
    ret_rules->operations_max = message->operations_max;
    return true;
}

/* ---- checked ---- */

/* 0 is always allowed, because it means that there is no such rule. */
static bool is_within(uint32_t value, uint32_t least, uint32_t most)
{
    return value == 0 || (value >= least && value <= most);
}

static bool knows_mechanisms(const Quadhsm__Rules *message)
{
    for (size_t i = 0; i < message->n_mechanisms; i++) {
        if (mech_find(message->mechanisms[i]) == NULL) {
            return false;
        }
    }
    return true;
}

bool rules_valid(const Quadhsm__Rules *message, const char **ret_detail)
{
    const char *detail = NULL;

    if (message->n_mechanisms > RULES_MECHANISMS_MAX) {
        detail = "the list has more than 128 mechanisms";
    } else if (!knows_mechanisms(message)) {
        detail = "the list names a mechanism that this node does not have";
    } else if (!is_within(message->rsa_bits_min, KEY_RSA_BITS_MIN, KEY_RSA_BITS_MAX)) {
        detail = "the least size of RSA keys is 2048 to 8192 bits";
    } else if (!is_within(message->ec_bits_min, EC_BITS_MIN, EC_BITS_MAX)) {
        detail = "the least size of keys on curves is 224 to 521 bits";
    } else if (!is_within(message->login_s, RULES_LOGIN_MIN_S, RULES_LOGIN_MAX_S)) {
        detail = "a login lasts one minute to seven days";
    } else if ((unsigned)message->uses > QUADHSM__USE_DETAIL__USE_DETAIL_ALL) {
        detail = "this node does not know the detail of the audit trail";
    } else if (!is_within(message->objects_max, 1, OBJECTS_MAX)) {
        detail = "a partition has at most 1000000 objects";
    } else if (!is_within(message->operations_max, 1, RULES_OPERATIONS_MAX)) {
        detail = "the limit for operations in a second is at most 1000000";
    }
    if (detail != NULL) {
        *ret_detail = detail;
    }
    return detail == NULL;
}

/* ---- compared ---- */

static bool lists(const struct rules *rules, uint64_t mechanism)
{
    for (unsigned i = 0; i < rules->mechanism_count; i++) {
        if (rules->mechanisms[i] == mechanism) {
            return true;
        }
    }
    return rules->mechanism_count == 0;
}

static bool lists_more(const struct rules *before, const struct rules *after)
{
    if (before->mechanism_count > 0 && after->mechanism_count == 0) {
        return true;
    }
    for (unsigned i = 0; i < after->mechanism_count; i++) {
        if (!lists(before, after->mechanisms[i])) {
            return true;
        }
    }
    return false;
}

bool rules_any(const struct rules *rules)
{
    static const struct rules none;

    return !rules_same(rules, &none);
}

bool rules_same(const struct rules *rules, const struct rules *others)
{
    return rules->fips == others->fips && !lists_more(rules, others) &&
           !lists_more(others, rules) && rules->rsa_bits_min == others->rsa_bits_min &&
           rules->ec_bits_min == others->ec_bits_min && rules->login_s == others->login_s &&
           rules->uses == others->uses && rules->uses_required == others->uses_required &&
           rules->objects_max == others->objects_max &&
           rules->operations_max == others->operations_max;
}

/* Does an upper limit allow more than before? 0 means no limit. */
static bool is_raised(uint32_t before, uint32_t after)
{
    return before != 0 && (after == 0 || after > before);
}

/* Rank the settings by how much they record in the audit trail. */
static unsigned detail_rank(Quadhsm__UseDetail detail)
{
    static const unsigned ranks[] = {
        [QUADHSM__USE_DETAIL__USE_DETAIL_NONE] = 0,
        [QUADHSM__USE_DETAIL__USE_DETAIL_FAILURES] = 1,
        [QUADHSM__USE_DETAIL__USE_DETAIL_COUNTS] = 2,
        [QUADHSM__USE_DETAIL__USE_DETAIL_ALL] = 3,
    };

    return ranks[detail];
}

const char *rules_loosened(const struct rules *before, const struct rules *after)
{
    if (before->fips && !after->fips) {
        return "--fips";
    }
    if (lists_more(before, after)) {
        return "--mechanisms";
    }
    if (after->rsa_bits_min < before->rsa_bits_min) {
        return "--rsa-min";
    }
    if (after->ec_bits_min < before->ec_bits_min) {
        return "--ec-min";
    }
    if (is_raised(before->login_s, after->login_s)) {
        return "--login";
    }
    if (detail_rank(after->uses) < detail_rank(before->uses)) {
        return "--audit";
    }
    if (before->uses_required && !after->uses_required) {
        return "--audit-required";
    }
    if (is_raised(before->objects_max, after->objects_max)) {
        return "--objects";
    }
    return is_raised(before->operations_max, after->operations_max) ? "--operations" : NULL;
}

/* ---- written ---- */

Quadhsm__Rules *rules_message(const struct rules *rules)
{
    Quadhsm__Rules *message = wire_zalloc(sizeof *message);
    size_t size = rules->mechanism_count * sizeof message->mechanisms[0];

    if (message == NULL) {
        return NULL;
    }
    quadhsm__rules__init(message);
    if (size > 0) {
        message->mechanisms = wire_zalloc(size);
        if (message->mechanisms == NULL) {
            wire_message_free(&message->base);
            return NULL;
        }
        memcpy(message->mechanisms, rules->mechanisms, size);
        message->n_mechanisms = rules->mechanism_count;
    }
    message->fips = rules->fips;
    message->rsa_bits_min = rules->rsa_bits_min;
    message->ec_bits_min = rules->ec_bits_min;
    message->login_s = rules->login_s;
    message->uses = rules->uses;
    message->uses_required = rules->uses_required;
    message->objects_max = rules->objects_max;
    message->operations_max = rules->operations_max;
    return message;
}
