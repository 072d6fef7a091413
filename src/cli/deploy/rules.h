/* The rules of partitions in a deploy file. Each row of hsm/rule.h is a key, named like its option
 * with _ for -. They are read here because src/config lies below src/hsm. Pure. Thread: any. */
#ifndef QH_CLI_DEPLOY_RULES_H
#define QH_CLI_DEPLOY_RULES_H

#include "cli/partition/rules_text.h"
#include "config/deploy_config.h"

/* Fill config->rules. Errors, and *ret_error: as deploy_config_parse(). */
QH_RESULT deploy_rules_read(const char *path, struct deploy_config *config, char **ret_error);

#define DEPLOY_RULES_KEY_ROOM (DOCUMENT_KEY_LENGTH_MAX + 1u)
const char *deploy_rules_key(const struct rule *rule, char ret_key[DEPLOY_RULES_KEY_ROOM]);

/* The rules that the file names, and those of a new partition for the others. */
struct rules deploy_rules_wanted(const struct rules_given *given);

/* Return a rule's value as the file and the rule's option take it. */
#define DEPLOY_RULES_VALUE_ROOM 8192u
const char *deploy_rules_value(const struct rule *rule, const struct rules *rules,
                               char ret_text[DEPLOY_RULES_VALUE_ROOM]);

#endif
