/* Holds the format, finalizes it, or lets it move by itself. The leader makes the move
 * (node/jobs/formats.h). */
#include "base/explain.h"
#include "base/number.h"
#include "hsm/formats.h"
#include "node/approval/judge.h"
#include "node/approval/phrase.h"
#include "node/jobs/hold.h"

#define ACTION(name) QUADHSM__FORMAT_POLICY__ACTION__ACTION_##name

/* An approval names a version, and must not serve for a later one. */
static QH_RESULT finalize(const struct directory *directory, unsigned format,
                          struct directory_hold *hold, const char **ret_detail)
{
    if (formats_common(directory) != formats_newest(directory)) {
        *ret_detail = "some nodes run an older build: first upgrade those that `quadhsm cluster "
                      "status` names";
        return QH_EREFUSED;
    }
    if (formats_common(directory) < formats_current()) {
        *ret_detail = "the cluster has not yet recorded this node's upgrade: repeat the command";
        return QH_EREFUSED;
    }
    if (format != formats_common(directory)) {
        *ret_detail = explain_text("the nodes now read format version %u: repeat the command",
                                   formats_common(directory));
        return QH_EREFUSED;
    }
    if (hold->held) {
        *hold =
            (struct directory_hold){.held = true,
                                    .released = format,
                                    .abilities = hold->abilities | formats_abilities(directory)};
    }
    return QH_OK;
}

static bool differ(const struct directory_hold *one, const struct directory_hold *other)
{
    return one->held != other->held || one->released != other->released ||
           one->abilities != other->abilities;
}

/* A repeated request writes nothing. */
static enum qh_err build_policy(struct request *request, const struct store *store,
                                struct change_list *list, const char **ret_detail)
{
    const Quadhsm__FormatPolicy *policy = request->message->format_policy;
    const struct directory *directory = view_directory(request->node->view);
    struct directory_hold hold = directory->hold;
    enum qh_err err = QH_OK;

    (void)store;
    if (policy->action == ACTION(FINALIZE)) {
        err = finalize(directory, policy->format, &hold, ret_detail);
    } else if (policy->action == ACTION(AUTO)) {
        hold = (struct directory_hold){
            .released = (unsigned)number_max(formats_newest(directory), formats_current())};
    } else if (!hold.held) {
        hold = hold_begin(directory);
    } else if (hold.released > formats_writable(directory)) {
        hold.released = 0; /* takes back a finalize that still waits for a node */
    }
    return err == QH_OK && differ(&hold, &directory->hold)
               ? hold_update_record(list, request->node->control, formats_writable(directory),
                                    &hold)
               : err;
}

static void sentence_format_policy(struct draft *draft)
{
    const Quadhsm__FormatPolicy *policy = draft->message->format_policy;

    if (policy->action == ACTION(FINALIZE)) {
        SAY(draft, "finalize format version %u, after which no node can go back to an older build",
            policy->format);
    } else if (policy->action == ACTION(AUTO)) {
        SAY(draft, "let the cluster move to each newer format version, after which no node can go "
                   "back to an older build");
    } else {
        SAY(draft, "hold the format version, so that nodes can go back after an upgrade");
    }
}

static struct judgment judge_policy(const struct trial *trial)
{
    return judge_harmless_if(trial, trial->message->format_policy->action == ACTION(HOLD));
}

static bool names_format_to_finalize(const void *message)
{
    const Quadhsm__FormatPolicy *policy = message;

    return policy->action == ACTION(FINALIZE) || policy->format == 0;
}

const struct descriptor descriptor_format_policy = {
    .shape = SHAPE(FIELD(FormatPolicy, action,
                         BETWEEN(ACTION(HOLD), ACTION(AUTO), QH_EINVAL,
                                 "the action must be hold, finalize or auto")),
                   SHAPE_RULE(names_format_to_finalize, "only a finalize names a format version")),
    .build = build_policy,
    .judge = judge_policy,
    .sentence = {sentence_format_policy, .fields = "action format"},
};
