#include "node/login/rights_keys.h"
