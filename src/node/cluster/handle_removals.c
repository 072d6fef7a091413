/* Lists what officers have removed (hsm/reseal/removals.h), and adds an earlier removal that only
 * an operator's machine remembers. node/change/removals_gate.h notes all others. */
#include "base/text.h"
#include "hsm/reseal/removals.h"
#include "node/approval/phrase.h"
#include "node/control/change_list.h"

static enum qh_err fill_list(struct request *request)
{
    const struct control *control = request->node->control;
    struct removals removals;
    enum qh_err err =
        control_keyring(control) != NULL
            ? removals_load(control_keyring(control), control_store(control), &removals)
            : QH_ELOCKED;

    if (err == QH_OK) {
        request->response->result_case = QUADHSM__RESPONSE__RESULT_REMOVALS;
        request->response->removals = removals.message;
    }
    return err;
}

static enum qh_err build_add(struct request *request, const struct store *store,
                             struct change_list *list, const char **ret_detail)
{
    const Quadhsm__Removal *removal = request->message->removal_add;
    struct record_key key = record_key_removals();
    SCOPED(removals_close) struct removals removals = {.message = NULL};
    enum qh_err err = view_require(request->node->view, FEATURE_REMOVALS, ret_detail);

    if (err == QH_OK) {
        err = removals_load(view_keyring(request->node->view), store, &removals);
    }
    if (err != QH_OK ||
        removals_has(removals.message, removal->kind, removal->name, removal->partition)) {
        return err;
    }
    err = removals_add(&removals, removal->kind, removal->name, removal->partition);
    return err == QH_OK
               ? change_update_record(list, request->node->control, &key, &removals.message->base)
               : err;
}

static void sentence_removal_add(struct draft *draft)
{
    const Quadhsm__Removal *removal = draft->message->removal_add;

    SAY(draft, "note the removal of the %s ", removals_kind_name(removal->kind));
    approval_text_name(draft->text, removal->name);
    if (removal->kind == REMOVAL_KIND(GRANT)) {
        SAY(draft, " in the partition ");
        approval_text_name(draft->text, removal->partition);
    }
}

static bool has_its_partition(const void *message)
{
    const Quadhsm__Removal *removal = message;

    return (removal->kind == REMOVAL_KIND(GRANT)) == (text_bytes(removal->partition).size > 0);
}

const struct descriptor descriptor_removal_list = {.read_store = fill_list};

const struct descriptor descriptor_removal_add = {
    .shape =
        SHAPE(FIELD(Removal, kind,
                    BETWEEN(REMOVAL_KIND(NODE), REMOVAL_KIND(GRANT), QH_EINVAL,
                            "this kind of removal is not known")),
              FIELD(Removal, name,
                    BETWEEN(1, NODE_NAME_LENGTH_MAX, QH_EINVAL, "a name has 1 to %u characters",
                            NODE_NAME_LENGTH_MAX)),
              FIELD(Removal, partition,
                    AT_MOST(PARTITION_NAME_LENGTH_MAX, QH_EINVAL,
                            "a partition's name has at most %u bytes")),
              SHAPE_RULE(has_its_partition, "a grant names a partition, and nothing else does")),
    .build = build_add,
    .sentence = {sentence_removal_add, .fields = "kind name partition"},
};
