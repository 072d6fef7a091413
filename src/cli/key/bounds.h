/* The options --purpose and --folder, which bound what a key does and whose rights match it.
 * Functions that return an int have reported their error, and return an exit status.
 * Thread: one. */
#ifndef QH_CLI_KEY_BOUNDS_H
#define QH_CLI_KEY_BOUNDS_H

#include "base/purpose.h"
#include "cli/core/cli.h"
#include "cli/object/attrlist.h"

#define KEYBOUNDS_OPT_PURPOSE \
    OPT_TEXT("purpose", "sign|encrypt|general", "make a fixed key, which does only this, for ever")
#define KEYBOUNDS_OPT_FOLDER \
    OPT_TEXT("folder", "F", "put the key into this folder for ever; see quadhsm rights")

/* Check the values of those options that the command has. This needs no cluster. */
int keybounds_check(struct cli *cli);
/* Fail if an option is given that some node does not know. */
int keybounds_require(struct cli *cli);
/* Warn if --label looks like FOLDER/LABEL for a folder that has objects. */
void keybounds_warn_of_slash(struct cli *cli, struct quadhsm_token *token);

enum purpose keybounds_purpose(const struct cli *cli);
/* Add the options to the template of a new object, which already has its uses. */
void keybounds_add(const struct cli *cli, uint64_t object_class, struct attrlist *template);
/* An object counts as being there already only in the folder that a new one would get, because
 * other users have the keys of other folders. *ret_folder is that of --folder, or empty for the
 * user's own one, or NULL if the cluster has no folders yet. */
int keybounds_find_scope(struct cli *cli, const char **ret_folder);
/* Limit a search to such a folder. */
void keybounds_add_scope(const char *folder, struct attrlist *query);
/* Warn if an imported @object differs from the options, because it has existed before. */
void keybounds_warn(const struct cli *cli, const struct quadhsm_object *object);

#endif
