/* Gives new and existing keys the use CKA_DERIVE. See derive.h. */
#include "cli/key/derive.h"

#include "base/cryptoki.h"
#include "cli/key/bounds.h"
#include "cli/use/usekey.h"

static const char only_curves[] =
    "only the private keys of ec:CURVE, x25519 and x448 agree on keys";

static bool is_wanted(const struct cli *cli)
{
    return options_maybe_given(&cli->options, "derive");
}

static bool type_agrees(uint64_t key_type)
{
    return key_type == CKK_EC || key_type == CKK_EC_MONTGOMERY;
}

static bool can_agree(const struct quadhsm_object *object)
{
    return object != NULL && attrlist_class_is(object, CKO_PRIVATE_KEY) &&
           type_agrees(attribute_number(object, CKA_KEY_TYPE, CK_UNAVAILABLE_INFORMATION));
}

static bool purpose_agrees(enum purpose purpose)
{
    return purpose == PURPOSE_NONE || purpose == PURPOSE_GENERAL;
}

int keyderive_check(struct cli *cli, uint64_t key_type)
{
    if (is_wanted(cli) && !type_agrees(key_type)) {
        return output_misuse(&cli->output, "%s: leave --derive out", only_curves);
    }
    if (is_wanted(cli) && !purpose_agrees(keybounds_purpose(cli))) {
        return output_misuse(&cli->output,
                             "the purpose %s has no key agreement: give --purpose general",
                             purpose_name(keybounds_purpose(cli)));
    }
    return EXIT_DONE;
}

/* The keys of X25519 and X448 have no other use, so they have this one without the option. */
void keyderive_add(const struct cli *cli, uint64_t object_class, uint64_t key_type,
                   struct attrlist *template)
{
    if (is_wanted(cli) && object_class == CKO_PRIVATE_KEY && key_type == CKK_EC) {
        attrlist_add_flag(template, CKA_DERIVE, true);
    }
}

void keyderive_warn(const struct cli *cli, const struct quadhsm_object *object)
{
    struct keyinfo info;

    if (is_wanted(cli) && can_agree(object) && !quadhsm_object_flag(object, CKA_DERIVE)) {
        keyinfo_of(object, &info);
        cli_notice(cli,
                   "warning: the existing key %s does not agree on keys: run `quadhsm key set %s "
                   "--derive`",
                   info.label, info.handle);
    }
}

static int change(const struct usekey *key, bool allowed)
{
    const struct quadhsm_attribute use = quadhsm_flag(CKA_DERIVE, allowed);
    const struct output *output = &key->cli->output;
    OBJECT_SCOPED struct quadhsm_object *changed = NULL;
    int err;

    if (!can_agree(key->hidden)) {
        return output_fail(output, QH_EKEYTYPE, only_curves, "changing key %s", key->name);
    }
    if (allowed && !purpose_agrees(key->info.purpose)) {
        return output_fail(output, QH_EREADONLY,
                           "its purpose has no key agreement, and never changes: make a key with "
                           "--purpose general --derive",
                           "changing key %s", key->name);
    }
    err = quadhsm_set_attributes(key->token, key->hidden, &use, 1, &changed);
    if (err != QUADHSM_OK) {
        return cli_fail(key->cli, err, "changing key %s", key->name);
    }
    return output_result(output, keyinfo_object_json(changed), "%s%s%s %s agree on keys",
                         KEYINFO_WITH_FOLDER(key->info, label), allowed ? "may" : "may not");
}

int keyderive_run(struct cli *cli)
{
    SCOPED(usekey_close) struct usekey key = {.cli = NULL};
    int status;

    if (is_wanted(cli) && options_flag(&cli->options, "no-derive")) {
        return output_misuse(&cli->output, "give --derive or --no-derive, not both");
    }
    status = usekey_open_parts(cli, &key);
    if (status == EXIT_DONE) {
        status = usekey_pick(&key);
    }
    return status == EXIT_DONE ? change(&key, is_wanted(cli)) : status;
}
