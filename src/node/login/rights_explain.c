#include "node/request/descriptor.h"

const struct descriptor descriptor_limited_user_add = {.shape = NULL};
const struct descriptor descriptor_limited_program_add = {.shape = NULL};
const struct descriptor descriptor_rights_set = {.shape = NULL};
const struct descriptor descriptor_rights_list = {.shape = NULL};
const struct descriptor descriptor_rights_explain = {.shape = NULL};
