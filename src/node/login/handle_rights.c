#include "node/login/handle_rights.h"
