#include "wire/key_rights.h"
