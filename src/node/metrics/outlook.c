/* Judges what a cluster can still lose. */
#include "node/metrics/outlook.h"

#include <stddef.h>
#include <string.h>

/* The numbers of voters and of nodes with keys that answer. count_left() leaves out the members in
 * region @lost, unless @lost is NULL. */
struct tally {
    unsigned voters, keys;
};

static struct tally count_left(const struct outlook_member members[], unsigned count,
                               const char *lost)
{
    struct tally tally = {0, 0};

    for (unsigned i = 0; i < count; i++) {
        if (members[i].answers && (lost == NULL || strcmp(members[i].region, lost) != 0)) {
            tally.voters += members[i].voter;
            tally.keys += node_kind_has_master_key(members[i].kind);
        }
    }
    return tally;
}

static unsigned majority(const struct outlook_member members[], unsigned count)
{
    unsigned voters = 0;

    for (unsigned i = 0; i < count; i++) {
        voters += members[i].voter;
    }
    return voters / 2 + 1;
}

static enum outlook_rest judge(struct tally left, unsigned needed)
{
    return left.keys == 0 ? OUTLOOK_NOTHING : left.voters >= needed ? OUTLOOK_ALL : OUTLOOK_KEYS;
}

static bool has_region(const struct outlook *outlook, const char *name)
{
    for (unsigned i = 0; i < outlook->region_count; i++) {
        if (strcmp(outlook->regions[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

void outlook_judge(const struct outlook_member members[], unsigned count,
                   struct outlook *ret_outlook)
{
    unsigned needed = majority(members, count);
    struct tally left = count_left(members, count, NULL);
    struct outlook outlook = {
        .now = judge(left, needed),
        .spare = left.voters > needed ? left.voters - needed : 0,
        .spare_keys = left.keys > 1 ? left.keys - 1 : 0,
    };

    for (unsigned i = 0; i < count; i++) {
        const char *region = members[i].region;

        if (region[0] != '\0' && !has_region(&outlook, region)) {
            outlook.regions[outlook.region_count++] = (struct outlook_region){
                .name = region, .rest = judge(count_left(members, count, region), needed)};
        }
    }
    if (outlook.region_count == 1) {
        outlook.region_count = 0;
    }
    *ret_outlook = outlook;
}
