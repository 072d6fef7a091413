/* The table of the rules that a partition can have. The node's checks, the comparison of
 * strictness, the texts for approvals and the audit trail, and the options and output of `quadhsm
 * partition` all come from it. rules_judge.h and the handlers enforce the rules. Pure. Thread: any.
 *
 * A rule's field has the same name in `struct rules` and in the messages. Most rules are fields of
 * the nested message Rules (proto/rules.proto). The rules export, legacy and max-staleness are
 * fields of the enclosing message, such as PartitionInfo or the partition's record. */
#ifndef QH_HSM_RULE_H
#define QH_HSM_RULE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "hsm/object.h"
#include "proto/rules.pb-c.h"

#define RULES_MECHANISMS_MAX 128u
#define RULES_LOGIN_MAX_S 604800u /* a week; logins last as long without the rule */
#define RULE_COUNT 16u

/* The rules of one partition. Each value has 32 bits, and a new partition has only zeros. */
struct rules {
    uint32_t fips;
    uint32_t mechanism_count;
    uint64_t mechanisms[RULES_MECHANISMS_MAX];
    uint32_t rsa_bits_min, ec_bits_min;
    uint32_t login_s;
    Quadhsm__UseDetail uses;
    uint32_t uses_required;
    uint32_t objects_max;
    uint32_t operations_max; /* in a second, on each node */
    enum object_export export;
    uint32_t max_staleness_s;
    uint32_t legacy; /* the partition may have and use keys for which object_is_weak() is true */
    Quadhsm__SoReset so_reset; /* node/change/duties.h */
    uint32_t hand_out;
    uint32_t fixed_keys;    /* gate/fixed.h */
    uint32_t unique_labels; /* node/change/labels_gate.h */
};

enum rule_kind {
    RULE_SWITCH,     /* 0 is off, and 1 is on. */
    RULE_NUMBER,     /* 0 is no limit. */
    RULE_DURATION,   /* The value is in seconds, and 0 is no limit. */
    RULE_CHOICE,     /* The value is one of @choices. */
    RULE_MECHANISMS, /* The value is the length of the list, and 0 allows every mechanism. */
};

struct rule_choice {
    const char *name;
    uint32_t value;
};

struct rule {
    const char *option; /* without the dashes; also the rule's name in texts */
    const char *json;
    const char *field; /* in the messages */
    size_t offset;     /* in struct rules */
    enum rule_kind kind;
    bool larger_is_stricter;
    bool binds_so;     /* it limits the security officer, so the partition officer loosens it */
    uint32_t min, max; /* the range of a limit */
    const char *unit;  /* printed after a number; may be NULL */
    const struct rule_choice *choices; /* from loose to strict, up to one without a name */
    const char *argument, *help;       /* for --help */
    const char *syntax;                /* completes "--OPTION is" for a duration or a choice */
    const char *refusal;               /* the node's answer to a value that is not valid */
};

/* The rows are in the order in which the command shows them. */
extern const struct rule rule_table[RULE_COUNT];

/* Is the rule a field of the nested message Rules? */
bool rule_is_nested(const struct rule *rule);

uint32_t rule_value(const struct rule *rule, const struct rules *rules);
/* Is @value in the rule's range, or one of its choices? */
bool rule_accepts(const struct rule *rule, uint32_t value);
/* Returns "unknown" for a choice of a later version. */
const char *rule_choice_name(const struct rule *rule, uint32_t value);
/* Does this rule allow anything in @after that it forbids in @before? */
bool rule_is_loosened(const struct rule *rule, const struct rules *before,
                      const struct rules *after);

/* Read the rule's field of @message itself, not of a nested message. Returns false if the message
 * has no such field, or if the field is part of a oneof and is not set. */
bool rule_get(const struct rule *rule, const ProtobufCMessage *message, uint32_t *ret_value);
/* Set the field. Returns false if @message has no such field. The caller sets the list of
 * RULE_MECHANISMS itself. */
bool rule_set(const struct rule *rule, ProtobufCMessage *message, uint32_t value);

/* Writes the rules of a partition as text, for the audit trail and for officers who approve them:
 * "fips, rsa-min 3072, mechanisms CKM_ECDSA CKM_AES_GCM". Pure. Thread: any. */

/* The names are those of the options of `quadhsm partition rules`. Without rules the text is "no
 * rules". A text that does not fit is cut and ends with "...". @room: at least 16. */
void rules_text(const Quadhsm__Rules *rules, char *ret_text, size_t room);

#define RULES_TEXT_MECHANISM_ROOM 20u
/* Returns the mechanism's name. A mechanism of a later version has only its number, which is then
 * written to @ret_text. */
const char *rules_text_mechanism(uint64_t type, char ret_text[RULES_TEXT_MECHANISM_ROOM]);

#endif
