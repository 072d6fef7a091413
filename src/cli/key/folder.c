/* `quadhsm key set --folder`. */
#include "cli/key/commands.h"
