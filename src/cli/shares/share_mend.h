/* Puts a secret or a share together from the text of a terminal, where a corrected line comes after
 * the lines that follow it. Pure. Thread: any. */
#ifndef QH_CLI_CORE_SHARE_MEND_H
#define QH_CLI_CORE_SHARE_MEND_H

#include "crypto/recovery/pasted.h"

/* Continue the beginning that pasted_find() has found in the decoded @text with lines from anywhere
 * in that text, and update @pasted, except for its offsets. Later lines are preferred.
 * Errors: as pasted_find(). Owns: secret_free() the secret that is set in @pasted. */
QH_RESULT share_mend(struct bytes text, struct pasted *pasted);

/* Has a line of the decoded @text the shape of a line of a secret, unlike a greeting? */
bool share_mend_has_line(struct bytes text);

#endif
