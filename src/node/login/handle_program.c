/* Adds the users of programs, and changes their gateways. The partition officer does this. No
 * change raises the user's epoch, because each ticket is checked against its own gateway
 * (hsm/ticket.h). */
#include "node/login/handle_program.h"

#include "hsm/directory_credential.h"
#include "node/approval/judge.h"
#include "node/login/handle_rights.h"
#include "node/login/handle_user.h"
#include "wire/frame.h"

/* The new gateways of a user's record. The ids are borrowed. */
struct gateways {
    size_t count;
    ProtobufCBinaryData ids[USER_GATEWAYS_MAX];
};

QH_RESULT handle_program_load_user(const struct request *request, const struct store *store,
                                   const struct directory_user *user,
                                   struct role_record *ret_record)
{
    const struct logins_rule rule = {.role = user->role};

    return role_record_load_user(view_keyring(request->node->view), store, user->id, &rule,
                                 ret_record);
}

QH_RESULT handle_program_put_user(const struct request *request, const struct role_record *record,
                                  const Qhrec__User *changed, struct change_list *list)
{
    return change_put_record(list, view_keyring(request->node->view), &record->key, &record->record,
                             &changed->base);
}

QH_RESULT handle_program_find_client(const struct request *request, const char *name,
                                     Quadhsm__Role role, const struct directory_client **ret_client,
                                     const char **ret_detail)
{
    const struct directory_client *client =
        directory_client_by_name(view_directory(request->node->view), name);

    /* The answer is the same for both, because po may not list the clients of other partitions. */
    if (client == NULL || client->monitor ||
        (directory_client_roles(client, request->message->partition.data) & (1u << role)) == 0) {
        *ret_detail =
            "no client of this name may use the partition in the user's role: the security officer "
            "runs quadhsm client enroll NAME --out DIR, or quadhsm client grant NAME --partition P";
        return QH_ENOTFOUND;
    }
    *ret_client = client;
    return QH_OK;
}

/* ---- users and their gateways ---- */

static QH_RESULT find_gateways(const struct request *request, struct gateways *gateways,
                               const char **ret_detail)
{
    const Quadhsm__ProgramSet *set = request->message->program_set;

    for (size_t i = 0; i < set->n_gateways; i++) {
        const struct directory_client *client;
        enum qh_err err =
            handle_program_find_client(request, set->gateways[i], set->role, &client, ret_detail);
        bool again = false;

        if (err != QH_OK) {
            return err;
        }
        if (!client->gateway) {
            *ret_detail = "a named client is no gateway: the security officer enrolls one with "
                          "quadhsm client enroll NAME --gateway --out DIR";
            return QH_EREFUSED;
        }
        for (size_t j = 0; j < gateways->count; j++) {
            again = again || gateways->ids[j].data == client->id;
        }
        if (!again) {
            gateways->ids[gateways->count++] =
                wire_lend((struct bytes){client->id, CLIENT_ID_SIZE});
        }
    }
    return QH_OK;
}

static QH_RESULT put_gateways(const struct request *request, const struct store *store,
                              const struct directory_user *user, struct gateways *gateways,
                              struct change_list *list)
{
    SCOPED(role_record_close) struct role_record record = {.message = NULL};
    Qhrec__User changed;
    enum qh_err err = handle_program_load_user(request, store, user, &record);

    if (err != QH_OK) {
        return err;
    }
    changed = *(const Qhrec__User *)record.message;
    changed.gateways = gateways->ids;
    changed.n_gateways = gateways->count;
    return handle_program_put_user(request, &record, &changed, list);
}

static enum qh_err build_program(struct request *request, const struct store *store,
                                 struct change_list *list, const char **ret_detail)
{
    const Quadhsm__ProgramSet *set = request->message->program_set;
    enum hsm_role role = (enum hsm_role)set->role;
    const struct directory_user *user = NULL;
    struct gateways gateways = {.count = 0};
    Qhrec__User fields;
    enum qh_err err =
        formats_require(view_directory(request->node->view), FEATURE_CREDENTIALS, ret_detail);

    qhrec__user__init(&fields);
    if (err == QH_OK) {
        err = handle_user_find(request, role, set->name, set->change, &user, ret_detail);
    }
    if (err == QH_OK) {
        err = find_gateways(request, &gateways, ret_detail);
    }
    if (err == QH_OK) {
        err = handle_rights_build_new(request, set->rights, ret_detail);
    }
    if (err != QH_OK) {
        return err;
    }
    if (user != NULL) {
        return put_gateways(request, store, user, &gateways, list);
    }
    fields.name = set->name;
    fields.gateways = gateways.ids;
    fields.n_gateways = gateways.count;
    fields.rights = set->rights;
    return handle_user_put_new(request, store, role, &fields, "", list, ret_detail);
}

/* ---- the descriptor ---- */

void handle_program_say_gateways(struct draft *draft, const struct directory_user *user)
{
    const char *between = "";

    for (unsigned i = 0; i < user->gateway_count; i++) {
        const struct directory_client *client =
            directory_credential_client(draft->directory, user->gateways[i]);

        if (client != NULL) {
            SAY(draft, "%s", between);
            phrase_client(draft, client->name);
            between = " and ";
        }
    }
    SAY(draft, "%s", between[0] == '\0' ? "none" : "");
}

static void sentence_program_set(struct draft *draft)
{
    const Quadhsm__ProgramSet *set = draft->message->program_set;
    const struct directory_user *user;

    if (set->change) {
        SAY(draft, "change the gateways that may act for ");
        user = phrase_user(draft, set->role, set->name);
        if (user == NULL) {
            return;
        }
        SAY(draft, " from ");
        handle_program_say_gateways(draft, user);
        SAY(draft, " to ");
    } else {
        SAY(draft, "add the user ");
        approval_text_name(draft->text, set->name);
        SAY(draft, " to ");
        phrase_role(draft, set->role);
        SAY(draft, ", with no password and no key; the gateways that may act for it: ");
    }
    for (size_t i = 0; i < set->n_gateways; i++) {
        SAY(draft, "%s", i > 0 ? " and " : "");
        phrase_client(draft, set->gateways[i]);
    }
    SAY(draft, "%s", set->n_gateways == 0 ? "none" : "");
    handle_rights_say_new(draft, set->rights);
}

/* A gateway can act as a user who has a certificate, and it sees the tokens that pass. */
static struct judgment judge_program_set(const struct trial *trial)
{
    const Quadhsm__ProgramSet *set = trial->message->program_set;
    const struct directory_user *user = directory_user_by_name(
        trial->directory, (enum hsm_role)set->role, trial->message->partition.data, set->name);

    for (size_t i = 0; user != NULL && user->credential_count > 0 && i < set->n_gateways; i++) {
        const struct directory_client *client =
            directory_client_by_name(trial->directory, set->gateways[i]);

        if (client == NULL || !directory_credential_is_gateway(user, client)) {
            return judge_by_objects(trial);
        }
    }
    return judge_harmless;
}

static const struct shape_row set_shape[] = {
    FIELD(ProgramSet, role, LIMIT_PROGRAM_ROLE),
    FIELD(ProgramSet, name, LIMIT_NAME),
    SHAPE_COUNT(
        ProgramSet, gateways,
        AT_MOST(USER_GATEWAYS_MAX, QH_ELIMIT, "a user has at most %u gateways: name fewer")),
    SHAPE_EACH(ProgramSet, gateways, LIMIT_NAME),
    SHAPE_NEW_RIGHTS(ProgramSet),
    {.kind = SHAPE_KIND_END},
};

const struct descriptor descriptor_program_set = {
    .shape = set_shape,
    .build = build_program,
    .judge = judge_program_set,
    .sentence = {sentence_program_set, .fields = "name role gateways change rights"},
};

const struct descriptor descriptor_limited_program_add = {
    .shape = set_shape,
    .build = build_program,
    .sentence = {sentence_program_set, .fields = "name role gateways change rights"},
};
