/* The options --purpose and --folder of new keys. */
#ifndef QH_CLI_KEY_BOUNDS_H
#define QH_CLI_KEY_BOUNDS_H

#include "cli/core/cli.h"

#endif
