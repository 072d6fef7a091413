/* Writes the rules of a partition as text, for the audit trail and for officers who approve them:
 * "fips, rsa-min 3072, mechanisms CKM_ECDSA CKM_AES_GCM". Pure. Thread: any. */
#ifndef QH_HSM_RULES_TEXT_H
#define QH_HSM_RULES_TEXT_H

#include <stddef.h>

#include "proto/rules.pb-c.h"

/* The names are those of the options of `quadhsm partition rules`. Without rules the text is "no
 * rules". A text that does not fit is cut and ends with "...". @room: at least 16. */
void rules_text(const Quadhsm__Rules *rules, char *ret_text, size_t room);

#define RULES_TEXT_MECHANISM_ROOM 20u
/* Returns the mechanism's name. A mechanism of a later version has only its number, which is then
 * written to @ret_text. */
const char *rules_text_mechanism(uint64_t type, char ret_text[RULES_TEXT_MECHANISM_ROOM]);

#endif
