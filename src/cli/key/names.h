/* The commands of `quadhsm key` for names and their versions (doc/guides/rotation.md). Functions
 * that return an int have reported their error, and return an exit status. Thread: one. */
#ifndef QH_CLI_KEY_NAMES_H
#define QH_CLI_KEY_NAMES_H

#include "cli/object/find.h"

#define KEYNAMES_OPT_EVERY \
    OPT_TEXT("rotate-every", "DURATION", "let the cluster rotate the key: 12h, 90d, or off")
#define KEYNAMES_OPT_HMAC \
    OPT_TEXT("hmac", "on|off", "give each new version an HMAC key, as Transit's hmac needs")

extern const struct option_spec keynames_set_options[];

int keynames_run_name(struct cli *cli);
int keynames_run_rotate(struct cli *cli);
int keynames_run_versions(struct cli *cli);
int keynames_run_set(struct cli *cli);

/* Check --label and --name of a command that makes a key. Without --label, the name is the
 * label. */
int keynames_choose_label(struct cli *cli);
/* Add --name and --version to the template of a new key, if the command has them. */
void keynames_add_name(const struct cli *cli, struct attrlist *template);
/* Add the settings that the options give. */
int keynames_add_settings(struct cli *cli, struct attrlist *list);
/* Spell --rotate-every out after a key was made with it. */
void keynames_say_schedule(const struct cli *cli);

#endif
