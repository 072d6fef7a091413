/* Sets the data of a former node aside. See old_data.h. */
#include "cli/deploy/old_data.h"
