#include "cli/access/rights_draft.h"
