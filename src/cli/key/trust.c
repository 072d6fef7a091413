/* The public keys that the partition officer trusts. */
#include "cli/key/trust.h"
