/* Names the roles as options, JSON, metrics and the audit trail do. A role has the same number in
 * the protocol, the records and quadhsm.h, and 0 is no role. Pure. Thread: any. */
#ifndef QH_BASE_ROLE_H
#define QH_BASE_ROLE_H

/* Returns "so", "po" and so on, or @otherwise if @role is not a role. */
const char *role_word(unsigned role, const char *otherwise);
/* Returns 0 if @word is not the name of a role. */
unsigned role_by_word(const char *word);

#endif
