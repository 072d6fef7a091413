/* The parts of shape_check() that are in other files. Errors: as there. Thread: any. */
#ifndef QH_NODE_SHAPE_PRIVATE_H
#define QH_NODE_SHAPE_PRIVATE_H

#include "base/err.h"
#include "proto/quadhsm.pb-c.h"

QH_RESULT shape_check_renewal(const Quadhsm__Request *message, const char **ret_detail);
QH_RESULT shape_check_access(const Quadhsm__Request *message, const char **ret_detail);
QH_RESULT shape_check_users(const Quadhsm__Request *message, const char **ret_detail);
QH_RESULT shape_check_approvals(const Quadhsm__Request *message, const char **ret_detail);
QH_RESULT shape_check_zeroize(const Quadhsm__Request *message, const char **ret_detail);
QH_RESULT shape_check_unlock(const Quadhsm__Request *message, const char **ret_detail);
QH_RESULT shape_check_backup(const Quadhsm__Request *message, const char **ret_detail);

#endif
