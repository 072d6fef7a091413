#include "cli/access/rights_ask.h"
