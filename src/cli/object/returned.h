/* Collects what nodes say about objects that come back from the trash or a backup, and tells which
 * keys work again and which have got another name. The lists are bounded. Thread: one. */
#ifndef QH_CLI_OBJECT_RETURNED_H
#define QH_CLI_OBJECT_RETURNED_H

#include "cli/core/cli.h"

#define RETURNED_LISTED_MAX 1000u /* elements of each list in JSON */
#define RETURNED_SAID_MAX 20u     /* lines of each list for people */

struct returned { /* all zero at first */
    json_t *usable, *renamed, *shared;
    json_t *headless; /* the newest number of each name that is back without this version */
    json_t *highest;  /* the highest number of each name; negative: it seems to be pending */
    uint64_t usable_count, renamed_count, unusable_count;
    bool has_version;
};

void returned_add(struct returned *returned, const Quadhsm__KeptInfo *info);
/* Correct @info, which was added, if a later answer has brought the newest version of its name. */
void returned_update(const struct returned *returned, Quadhsm__KeptInfo *info);
/* Note the labels and KMIP Names of @answer that other keys have too. */
void returned_add_shared(struct returned *returned, const Quadhsm__KeptInfoList *answer);
void returned_close(struct returned *returned);

/* Print the lines for people. */
void returned_say(const struct returned *returned, const struct output *output);
/* Add the lists, and the full lengths of two, to the object @json, and return it. */
json_t *returned_json(const struct returned *returned, json_t *json);
/* Add "name", "version", "usable", "missing_newest" and "former_name" to @json as far as they
 * apply, and return it.
 */
json_t *returned_describe(const Quadhsm__KeptInfo *info, json_t *json);

#endif
