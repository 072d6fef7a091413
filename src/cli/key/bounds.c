/* Reads and applies --purpose and --folder. See bounds.h. */
#include "cli/key/bounds.h"

#include <string.h>

#include "base/cryptoki.h"
#include "base/key_name.h"
#include "base/text.h"
#include "cli/core/ask.h"
#include "cli/object/describe.h"
#include "hsm/formats.h"
#include "wire/key_reach.h"

static const char *folder_of(const struct cli *cli)
{
    return options_maybe_text(&cli->options, "folder");
}

enum purpose keybounds_purpose(const struct cli *cli)
{
    const char *name = options_maybe_text(&cli->options, "purpose");

    return name != NULL ? purpose_by_name(name) : PURPOSE_NONE;
}

int keybounds_check(struct cli *cli)
{
    static const struct {
        const char *option;
        enum purpose_group group;
    } uses[] = {{"transport", PURPOSE_GROUP_OTHER}, {"sign-only", PURPOSE_GROUP_SIGN}};
    enum purpose purpose = keybounds_purpose(cli);
    const char *folder = folder_of(cli);

    if (purpose == PURPOSE_NONE && options_maybe_given(&cli->options, "purpose")) {
        return output_misuse(&cli->output, "--purpose is sign, encrypt or general");
    }
    for (size_t i = 0; i < sizeof uses / sizeof uses[0]; i++) {
        if (options_maybe_given(&cli->options, uses[i].option) &&
            (purpose_groups(purpose) & uses[i].group) == 0) {
            return output_misuse(&cli->output,
                                 "--%s and --purpose %s leave the key no use: give only one",
                                 uses[i].option, purpose_name(purpose));
        }
    }
    if (folder != NULL && !key_name_is_folder(text_bytes(folder))) {
        return output_misuse(&cli->output, "%s", key_name_folder_rule);
    }
    return EXIT_DONE;
}

static int ask_format(struct cli *cli, unsigned *ret_format)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__ClusterStatus question = {0};
    int status = cli_ask(cli, CLI_OP(cluster_status, &question), CLI_RESULT(CLUSTER),
                         "asking for the cluster's format version", &answer);

    if (status == EXIT_DONE) {
        *ret_format = answer->cluster->format;
    }
    return status;
}

/* An older node would ignore the purpose of a rotation. Once the cluster writes a format, it has no
 * node that is too old for it. */
int keybounds_require(struct cli *cli)
{
    bool has_folder = folder_of(cli) != NULL;
    bool has_steps = options_maybe_given(&cli->options, "prepare") ||
                     options_maybe_given(&cli->options, "promote");
    unsigned format = 0;
    int status;

    if (!has_folder && !has_steps && keybounds_purpose(cli) == PURPOSE_NONE) {
        return EXIT_DONE;
    }
    status = ask_format(cli, &format);
    if (status == EXIT_DONE && format < formats_version(has_steps    ? FEATURE_PENDING_VERSIONS
                                                        : has_folder ? FEATURE_RIGHTS
                                                                     : FEATURE_FIXED_KEYS)) {
        return output_fail(&cli->output, QH_EUNSUPPORTED,
                           "a node runs an older version, so nothing was changed: upgrade all "
                           "nodes" FORMATS_IF_HELD,
                           "giving a key a %s",
                           has_steps    ? "pending version"
                           : has_folder ? "folder"
                                        : "purpose");
    }
    return status;
}

/* Releases have made such labels as they are. To split them would give the key to another team. */
void keybounds_warn_of_slash(struct cli *cli, struct quadhsm_token *token)
{
    const char *label = options_text(&cli->options, "label");
    const struct bytes folder = key_reach_split(text_bytes(label != NULL ? label : "")).folder;
    const struct quadhsm_attribute query =
        quadhsm_bytes(CKA_QUADHSM_FOLDER, folder.base, folder.size);
    OBJECTS_SCOPED struct objects found = {0};

    if (label != NULL && folder.size > 0 && folder_of(cli) == NULL &&
        quadhsm_find(token, &query, 1, 1, &found.list, &found.count) == QUADHSM_OK &&
        found.count > 0) {
        cli_notice(cli,
                   "warning: the label keeps its slash, and does not put the key into the folder "
                   "%.*s: for that, give --folder %.*s --label %s",
                   (int)folder.size, label, (int)folder.size, label, label + folder.size + 1);
    }
}

/* Only the node knows the user's folder. An older node would match nothing with an empty one. */
int keybounds_find_scope(struct cli *cli, const char **ret_folder)
{
    const char *folder = folder_of(cli);
    unsigned format = 0;
    int status = folder == NULL ? ask_format(cli, &format) : EXIT_DONE;

    if (status == EXIT_DONE) {
        *ret_folder = format >= formats_version(FEATURE_RIGHTS) ? "" : folder;
    }
    return status;
}

void keybounds_add_scope(const char *folder, struct attrlist *query)
{
    if (folder != NULL) {
        attrlist_add_text(query, CKA_QUADHSM_FOLDER, folder);
    }
}

void keybounds_add(const struct cli *cli, uint64_t object_class, struct attrlist *template)
{
    enum purpose purpose = keybounds_purpose(cli);
    const char *folder = folder_of(cli);

    if (folder != NULL) {
        attrlist_add_text(template, CKA_QUADHSM_FOLDER, folder);
    }
    if (purpose != PURPOSE_NONE &&
        (object_class == CKO_PRIVATE_KEY || object_class == CKO_SECRET_KEY)) {
        attrlist_add_number(template, CKA_QUADHSM_PURPOSE, purpose);
    }
    /* A public key has no purpose, but must not encrypt what its private half cannot decrypt. */
    if (object_class == CKO_PUBLIC_KEY && (purpose == PURPOSE_SIGN || purpose == PURPOSE_ENCRYPT)) {
        attrlist_replace(template, purpose == PURPOSE_SIGN ? CKA_ENCRYPT : CKA_VERIFY, "\0", 1);
    }
}

void keybounds_warn(const struct cli *cli, const struct quadhsm_object *object)
{
    enum purpose purpose = keybounds_purpose(cli);
    const char *folder = folder_of(cli);
    struct keyinfo info;

    keyinfo_of(object, &info);
    if (folder != NULL && strcmp(info.folder, folder) != 0) {
        cli_notice(cli, "warning: %s %s is in %s%s, and not in %s", info.type, info.label,
                   info.folder[0] != '\0' ? "the folder " : "no folder", info.folder, folder);
    }
    if (purpose != PURPOSE_NONE && purpose != info.purpose &&
        (attrlist_class_is(object, CKO_PRIVATE_KEY) || attrlist_class_is(object, CKO_SECRET_KEY))) {
        cli_notice(cli,
                   "warning: the existing key %s lacks the purpose %s: destroy it, and import it "
                   "again",
                   info.label, purpose_name(purpose));
    }
}
