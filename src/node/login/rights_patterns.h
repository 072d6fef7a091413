/* Finds the patterns of rights that are probably mistakes, before an officer grants them.
 *
 * A label can be any text, and a right may precede its key, so no pattern is impossible. A pattern
 * is doubtful if it matches no object now, and either looks like something else, such as a version
 * or a list, or names a key in a way that rights do not follow. The nodes store any pattern, and
 * the command decides. Thread: any, inside view_enter(). */
#ifndef QH_NODE_LOGIN_RIGHTS_PATTERNS_H
#define QH_NODE_LOGIN_RIGHTS_PATTERNS_H

#include "node/view/view.h"
#include "proto/rights.pb-c.h"

/* Append the doubt about @pattern to @list, if there is one.
 * Errors: QH_EINVAL and QH_ELIMIT (it is no pattern), QH_ENOMEM. */
QH_RESULT rights_patterns_judge(const struct view *view,
                                const struct directory_partition *partition, const char *pattern,
                                Quadhsm__RightsInfoList *list);

#endif
