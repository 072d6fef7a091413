/* Checks, words and records rights, also for the operations that add a limited user. */
#ifndef QH_NODE_LOGIN_HANDLE_RIGHTS_H
#define QH_NODE_LOGIN_HANDLE_RIGHTS_H

#include "node/approval/phrase.h"

/* The rows for the rights of a UserSet or a ProgramSet. Only the operations that add a limited user
 * have rights, and these need them. */
#define SHAPE_NEW_RIGHTS(T) \
    SHAPE_MESSAGE(T, rights, handle_rights_shape), SHAPE_CHECK(handle_rights_check_new)
extern const struct shape_row handle_rights_shape[];
enum qh_err handle_rights_check_new(const Quadhsm__Request *request, const char **ret_detail);

/* The rest is for the control thread, inside view_enter(). */

/* Call this when building a change that adds a user. @rights is NULL for an unlimited one.
 * Errors: those of key_rights_read() and formats_require(). */
QH_RESULT handle_rights_build_new(struct request *request, const Quadhsm__Rights *rights,
                                  const char **ret_detail);

/* End a sentence about a user with its rights. Both say nothing about an unlimited user. */
void handle_rights_say(struct draft *draft, const struct key_rights *rights);
void handle_rights_say_new(struct draft *draft, const Quadhsm__Rights *rights);

#endif
