/* The options --purpose and --folder of new keys. */
#include "cli/key/bounds.h"
