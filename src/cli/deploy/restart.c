/* `quadhsm deploy restart`: restarts nodes and gateways, one at a time. */
#include "cli/deploy/deploy.h"
