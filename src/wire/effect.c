/* The effects, and the table of the kinds of approval. */
#include "wire/effect.h"

#include <stddef.h>

/* One officer who could take control could also change the policy. A marked key needs an approval
 * for each use under every policy. */
#define ALWAYS_GUARDED (EFFECT_CONTROL | EFFECT_USE)

const struct effect_words effect_words[EFFECT_COUNT] = {
    {"leave", "the bytes of a key leave the cluster"},
    {"use", "a marked key is used"},
    {"lose", "a key is lost for good"},
    {"control", "control of the cluster or of a partition passes to somebody else"},
    {"trail", "the audit trail loses something"},
};

const struct effect_kind effect_kinds[EFFECT_KIND_COUNT] = {
    {.kind = QUADHSM__APPROVAL_KIND__APPROVAL_DELETE,
     .name = "delete",
     .text = "losing keys for good: deleting a partition, zeroize, a shorter time to undelete",
     .guards = EFFECT_LOSE,
     .leads_to = EFFECT_LOSE},
    {.kind = QUADHSM__APPROVAL_KIND__APPROVAL_LOOSEN,
     .name = "loosen",
     .text = "a rule that allows more, or records less, than before",
     .guards = EFFECT_TRAIL,
     .leads_to = EFFECT_LEAVE | EFFECT_TRAIL,
     .how = "a looser rule can let applications read keys"},
    {.kind = QUADHSM__APPROVAL_KIND__APPROVAL_EXPORT,
     .name = "export",
     .text = "a key that leaves the cluster",
     .guards = EFFECT_LEAVE,
     .leads_to = EFFECT_LEAVE},
    {.kind = QUADHSM__APPROVAL_KIND__APPROVAL_RESTORE,
     .name = "restore",
     .text = "restoring from a backup, undeleting and purging",
     .guards = EFFECT_USE,
     .leads_to = EFFECT_LEAVE | EFFECT_USE | EFFECT_LOSE | EFFECT_TRAIL,
     .how = "an older record can lack a key's mark, or have looser rules"},
    {.kind = QUADHSM__APPROVAL_KIND__APPROVAL_RECOVER,
     .name = "recover",
     .text = "another recovery secret or password",
     .guards = EFFECT_CONTROL,
     .leads_to = EFFECTS_ALL,
     .how = "a recovery secret opens a backup, which has all keys"},
    {.kind = QUADHSM__APPROVAL_KIND__APPROVAL_NODES,
     .name = "nodes",
     .text = "adding or removing a node, moving a vote, switching repair on, finalizing the format",
     .guards = EFFECT_CONTROL,
     .leads_to = EFFECTS_ALL,
     .how = "a new node gets all keys, and a vote"},
    {.kind = QUADHSM__APPROVAL_KIND__APPROVAL_OFFICERS,
     .name = "officers",
     .text = "officers, administrators, new PINs for existing keys, and this policy; always",
     .guards = EFFECT_CONTROL,
     .leads_to = EFFECTS_ALL,
     .how = "officers can change this policy"},
};

/* An implied kind guards its own effects, which can imply further kinds. */
static void close_over(unsigned kinds, unsigned *ret_kinds, unsigned *ret_guarded)
{
    unsigned guarded = ALWAYS_GUARDED;
    unsigned before;

    do {
        before = guarded;
        for (const struct effect_kind *row = effect_kinds; row < effect_kinds + EFFECT_KIND_COUNT;
             row++) {
            if ((kinds & 1u << row->kind) != 0 || (row->leads_to & guarded) != 0) {
                kinds |= 1u << row->kind;
                guarded |= row->guards;
            }
        }
    } while (guarded != before);
    *ret_kinds = kinds;
    *ret_guarded = guarded;
}

unsigned effect_guarded(unsigned kinds)
{
    unsigned guarded;

    close_over(kinds, &kinds, &guarded);
    return guarded;
}

unsigned effect_kinds_in_force(unsigned kinds)
{
    unsigned guarded;

    close_over(kinds, &kinds, &guarded);
    return kinds;
}
