/* The public keys that the partition officer trusts. */
#ifndef QH_CLI_KEY_TRUST_H
#define QH_CLI_KEY_TRUST_H

#include "cli/core/cli.h"

#endif
