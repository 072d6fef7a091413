/* Tells which mechanisms a partition allows. */
#include "client/core/allowed.h"

#include <string.h>

#include "proto/quadhsm.pb-c.h"

void allowed_read(const Quadhsm__Rules *rules, uint32_t abilities, struct allowed *ret_allowed)
{
    memset(ret_allowed, 0, sizeof *ret_allowed);
    ret_allowed->post_quantum = (abilities & 1u << QUADHSM__ABILITY__ABILITY_POST_QUANTUM) != 0;
    if (rules == NULL) {
        return;
    }
    ret_allowed->fips = rules->fips;
    ret_allowed->fixed_keys = rules->fixed_keys;
    ret_allowed->rsa_bits_min = rules->rsa_bits_min;
    ret_allowed->ec_bits_min = rules->ec_bits_min;
    for (size_t i = 0; i < rules->n_mechanisms && i < ALLOWED_MECHANISMS_MAX; i++) {
        ret_allowed->mechanisms[ret_allowed->mechanism_count++] = rules->mechanisms[i];
    }
}

bool allowed_lists(const struct allowed *allowed, uint64_t type)
{
    for (unsigned i = 0; i < allowed->mechanism_count; i++) {
        if (allowed->mechanisms[i] == type) {
            return true;
        }
    }
    return allowed->mechanism_count == 0;
}
