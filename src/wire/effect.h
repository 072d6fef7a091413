/* Names the effects that approvals guard, and computes which of them a policy guards.
 *
 * The owner chooses kinds of approval, and each kind guards effects. A change needs an approval if
 * it can lead to a guarded effect, whatever its own kind is. A kind is therefore implied if its
 * changes would get around a chosen kind. operation.h has the effects of each operation.
 * Pure. Thread: any. */
#ifndef QH_WIRE_EFFECT_H
#define QH_WIRE_EFFECT_H

#include "proto/approvals.pb-c.h"

/* What an owner wants to guard, as bits. */
enum effect {
    EFFECT_LEAVE = 1 << 0,   /* the bytes of a key leave the cluster */
    EFFECT_USE = 1 << 1,     /* a key with CKA_QUADHSM_APPROVAL is used */
    EFFECT_LOSE = 1 << 2,    /* a key is lost for good */
    EFFECT_CONTROL = 1 << 3, /* control of the cluster or of a partition passes to somebody else */
    EFFECT_TRAIL = 1 << 4,   /* the audit trail loses something */
};
#define EFFECT_COUNT 5u
#define EFFECTS_ALL ((1u << EFFECT_COUNT) - 1u)

struct effect_words {
    const char *name; /* one word */
    const char *text; /* a clause */
};
/* The words for the effect 1 << i are at index i. */
extern const struct effect_words effect_words[EFFECT_COUNT];

/* The bit of a kind in ApprovalPolicy.kinds: EFFECT_KIND(DELETE). */
#define EFFECT_KIND(kind) (1u << QUADHSM__APPROVAL_KIND__APPROVAL_##kind)

/* A kind that a policy can name. */
struct effect_kind {
    Quadhsm__ApprovalKind kind;
    const char *name;
    const char *text;  /* the changes of this kind */
    unsigned guards;   /* effects that need an approval while the kind is on */
    unsigned leads_to; /* effects that the changes of this kind can lead to */
    const char *how;   /* how these changes get around other kinds; NULL: they do not */
};
#define EFFECT_KIND_COUNT 7u
extern const struct effect_kind effect_kinds[EFFECT_KIND_COUNT];

/* The effects that need an approval while approvals are on for @kinds, which are bits as in
 * ApprovalPolicy.kinds. Every policy guards EFFECT_CONTROL and EFFECT_USE. */
unsigned effect_guarded(unsigned kinds);

/* @kinds, and the kinds that they imply. */
unsigned effect_kinds_in_force(unsigned kinds);

#endif
