#include "cli/access/rights_show.h"
