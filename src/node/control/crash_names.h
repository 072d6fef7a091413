/* Gives the ids of a crash their names. Thread: any, inside view_enter(). */
#ifndef QH_NODE_CONTROL_CRASH_NAMES_H
#define QH_NODE_CONTROL_CRASH_NAMES_H

#include "base/crash.h"
#include "health/facts.h"
#include "hsm/directory.h"

/* The name of the operation, as in the audit trail. It is empty if no request is blamed. */
const char *crash_names_operation(const struct crash_cause *cause);

/* An id that @directory lacks is written in hex. @others is the number of further causes. */
struct facts_crash crash_names_describe(const struct directory *directory,
                                        const struct crash *crash, unsigned others);

#endif
