#include "node/login/rights_list.h"
