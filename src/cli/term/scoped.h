/* Lets JSON values release themselves, like the variables of base/scoped.h. */
#ifndef QH_CLI_TERM_SCOPED_H
#define QH_CLI_TERM_SCOPED_H

#include <jansson.h>

#include "base/scoped.h"

#define JSON_SCOPED SCOPED(json_decrefp)

#endif
