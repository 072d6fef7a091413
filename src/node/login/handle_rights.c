/* Replaces the rights of a user. The partition officer does this. No change raises the user's
 * epoch, because each request is judged by the rights of its moment. */
#include "node/login/handle_rights.h"

#include <string.h>

#include "node/approval/judge.h"
#include "node/audit/details.h"
#include "node/login/rights_list.h"
#include "node/login/role_record.h"
#include "wire/frame.h"

/* For the old and the new rights with their folders. Quoting at most doubles a pattern. */
#define DETAILS_ROOM            \
    (AUDIT_DETAILS_LENGTH_MAX + \
     (KEY_RIGHTS_USES_ROOM + 2 * KEY_RIGHTS_PATTERN_ROOM + 8) * (KEY_RIGHTS_MAX + 1) * 2)

/* ---- shapes ---- */

/* A field of a later version might restrict the user further. */
static bool is_all_known(const void *message)
{
    return ((const ProtobufCMessage *)message)->n_unknown_fields == 0;
}

#define SHAPE_ALL_KNOWN \
    SHAPE_RULE(is_all_known, "this node does not know all fields of these rights: upgrade it")

/* key_rights_read() has the limits. */
const struct shape_row handle_rights_shape[] = {
    SHAPE_COUNT(Rights, rights, LIMIT_FRAME),
    SHAPE_EACH_MESSAGE(Rights, rights, SHAPE(FIELD(Right, pattern, LIMIT_FRAME), SHAPE_ALL_KNOWN)),
    FIELD(Rights, folder, LIMIT_FRAME),
    SHAPE_ALL_KNOWN,
    {.kind = SHAPE_KIND_END},
};

static bool adds_key_user(Quadhsm__Role role, bool change)
{
    return !change && (role == QUADHSM__ROLE__ROLE_CO || role == QUADHSM__ROLE__ROLE_CU);
}

static bool has_due_rights(const Quadhsm__Request *request)
{
    const Quadhsm__ProgramSet *program = request->program_set;
    const Quadhsm__UserSet *user = request->user_set;

    switch ((int)request->op_case) {
    case QUADHSM__REQUEST__OP_LIMITED_USER_ADD:
        return user->rights != NULL && adds_key_user(user->role, user->change);
    case QUADHSM__REQUEST__OP_LIMITED_PROGRAM_ADD:
        return program->rights != NULL && adds_key_user(program->role, program->change);
    case QUADHSM__REQUEST__OP_USER_SET:
        return user->rights == NULL;
    default:
        return program->rights == NULL;
    }
}

enum qh_err handle_rights_check_new(const Quadhsm__Request *request, const char **ret_detail)
{
    return has_due_rights(request)
               ? QH_OK
               : shape_fail(
                     QH_EINVAL,
                     "rights come only with a new limited user of co or cu, which needs them",
                     ret_detail);
}

/* A client that forgets the rights must not lift the limit. */
static bool has_one_wish(const void *message)
{
    const Quadhsm__RightsSet *set = message;

    return set->unlimited == (set->rights == NULL);
}

/* ---- the event ---- */

static void write_rights(struct text *text, const char *field, const struct key_rights *rights)
{
    char pattern[KEY_RIGHTS_PATTERN_ROOM], uses[KEY_RIGHTS_USES_ROOM];
    char quoted[AUDIT_DETAILS_LENGTH_MAX + 1];

    if (rights == NULL) {
        text_add(text, ", %s=unlimited", field);
        return;
    }
    text_add(text, ", %s=[", field);
    for (unsigned i = 0; i < rights->count; i++) {
        audit_quoted(key_rights_pattern_text(&rights->list[i], pattern), quoted);
        text_add(text, "%s%s on %s", i > 0 ? "; " : "",
                 key_rights_uses_text(rights->list[i].uses, uses), quoted);
    }
    text_add(text, "]");
    if (rights->folder[0] != '\0') {
        text_add(text, " with the folder \"%s\"", rights->folder);
    }
}

/* @user is NULL for a new user. */
static QH_RESULT note_event(struct request *request, const struct directory_user *user,
                            const struct key_rights *rights)
{
    MEMORY_SCOPED char *details = malloc(DETAILS_ROOM);
    char arguments[AUDIT_DETAILS_LENGTH_MAX + 1];
    struct text text;

    if (details == NULL) {
        return QH_ENOMEM;
    }
    audit_request_details(request->message, arguments);
    text = text_begin(details, DETAILS_ROOM, "...");
    text_add(&text, "%s", arguments);
    write_rights(&text, "rights", rights);
    if (user != NULL) {
        write_rights(&text, "before", user->rights);
    }
    return audit_details_replace(request, details);
}

/* ---- building ---- */

/* Owns: free(). */
static QH_RESULT read_rights(const struct request *request, const Quadhsm__Rights *message,
                             struct key_rights **ret_rights, const char **ret_detail)
{
    enum qh_err err = view_require(request->node->view, FEATURE_RIGHTS, ret_detail);

    return err == QH_OK ? key_rights_read(message, ret_rights, ret_detail) : err;
}

QH_RESULT handle_rights_build_new(struct request *request, const Quadhsm__Rights *rights,
                                  const char **ret_detail)
{
    MEMORY_SCOPED struct key_rights *read = NULL;
    enum qh_err err;

    if (rights == NULL) {
        return QH_OK;
    }
    err = read_rights(request, rights, &read, ret_detail);
    return err == QH_OK ? note_event(request, NULL, read) : err;
}

/* A limited user's change can depend on the rights of all users. It then compares the settings
 * (change/limited_gate.c), so each change of rights writes them. */
static QH_RESULT put_rights(const struct request *request, const struct store *store,
                            const struct directory_user *user, struct change_list *list)
{
    const struct keyring *keyring = view_keyring(request->node->view);
    const struct logins_rule rule = {.role = user->role};
    SCOPED(role_record_close) struct role_record record = {.message = NULL};
    Qhrec__User changed;
    enum qh_err err = role_record_load_user(keyring, store, user->id, &rule, &record);

    if (err != QH_OK) {
        return err;
    }
    changed = *(const Qhrec__User *)record.message;
    changed.rights = request->message->rights_set->rights;
    err = change_put_record(list, keyring, &record.key, &record.record, &changed.base);
    return err == QH_OK ? role_record_touch_settings(keyring, store, list) : err;
}

static enum qh_err build_set(struct request *request, const struct store *store,
                             struct change_list *list, const char **ret_detail)
{
    const Quadhsm__RightsSet *set = request->message->rights_set;
    MEMORY_SCOPED struct key_rights *rights = NULL;
    const struct directory_user *user = NULL;
    char revision[RIGHTS_LIST_REVISION_ROOM];
    enum qh_err err = read_rights(request, set->rights, &rights, ret_detail);

    if (err == QH_OK) {
        err = rights_list_find(request, set->role, set->name, &user, ret_detail);
    }
    if (err != QH_OK) {
        return err;
    }
    if (set->if_revision[0] != '\0' &&
        strcmp(set->if_revision, rights_list_revision(user, user->rights, revision)) != 0) {
        *ret_detail = "the user's rights have changed since they were read: read them again with "
                      "quadhsm rights list";
        return QH_ECONFLICT;
    }
    err = put_rights(request, store, user, list);
    if (err == QH_OK) {
        err = note_event(request, user, rights);
    }
    return err == QH_OK ? rights_list_answer(request, user, rights) : err;
}

/* ---- approvals ---- */

static bool has_right(const struct key_rights *rights, const struct key_right *right)
{
    for (unsigned i = 0; i < rights->count; i++) {
        if (rights->list[i].uses == right->uses &&
            key_rights_same_pattern(&rights->list[i], right)) {
            return true;
        }
    }
    return false;
}

/* Name those of @rights that @others also has if @common is true, and otherwise the rest. */
static void say_some(struct draft *draft, const struct key_rights *rights,
                     const struct key_rights *others, bool common)
{
    char pattern[KEY_RIGHTS_PATTERN_ROOM], uses[KEY_RIGHTS_USES_ROOM];
    unsigned said = 0;

    for (const struct key_right *right = rights->list; right < rights->list + rights->count;
         right++) {
        if (has_right(others, right) == common) {
            SAY(draft, "%s%s on ", said++ > 0 ? " and " : "",
                key_rights_uses_text(right->uses, uses));
            approval_text_name(draft->text, key_rights_pattern_text(right, pattern));
        }
    }
    SAY(draft, "%s", said == 0 ? "none" : "");
}

static void say_folder(struct draft *draft, const char *folder)
{
    if (folder[0] != '\0') {
        approval_text_name(draft->text, folder);
    } else {
        SAY(draft, "none");
    }
}

static void say_all(struct draft *draft, const struct key_rights *rights)
{
    if (rights == NULL) {
        SAY(draft, "unlimited (all uses of all keys)");
        return;
    }
    say_some(draft, rights, rights, true);
    if (rights->folder[0] != '\0') {
        SAY(draft, " with the folder ");
        say_folder(draft, rights->folder);
    }
}

/* Officers would overlook one new right in two long lists. */
static void say_difference(struct draft *draft, const struct key_rights *before,
                           const struct key_rights *after)
{
    if (strcmp(before->folder, after->folder) != 0) {
        SAY(draft, "the folder from ");
        say_folder(draft, before->folder);
        SAY(draft, " to ");
        say_folder(draft, after->folder);
        SAY(draft, "; ");
    }
    SAY(draft, "add ");
    say_some(draft, after, before, false);
    SAY(draft, "; remove ");
    say_some(draft, before, after, false);
    SAY(draft, "; keep ");
    say_some(draft, after, before, true);
}

/* Returns false if the sentence has failed. Owns: free(). */
static bool read_for(struct draft *draft, const Quadhsm__Rights *message,
                     struct key_rights **ret_rights)
{
    if (draft->err == QH_OK) {
        draft->err = key_rights_read(message, ret_rights, &draft->detail);
    }
    return draft->err == QH_OK;
}

void handle_rights_say(struct draft *draft, const struct key_rights *rights)
{
    if (rights != NULL) {
        SAY(draft, "; the user's only rights: ");
        say_all(draft, rights);
    }
}

void handle_rights_say_new(struct draft *draft, const Quadhsm__Rights *rights)
{
    MEMORY_SCOPED struct key_rights *read = NULL;

    if (read_for(draft, rights, &read)) {
        handle_rights_say(draft, read);
    }
}

static void sentence_rights_set(struct draft *draft)
{
    const Quadhsm__RightsSet *set = draft->message->rights_set;
    MEMORY_SCOPED struct key_rights *after = NULL;
    const struct directory_user *user;

    SAY(draft, "change the rights of ");
    user = phrase_user(draft, set->role, set->name);
    if (user == NULL || !read_for(draft, set->rights, &after)) {
        return;
    }
    if (user->rights != NULL && after != NULL) {
        SAY(draft, ": ");
        say_difference(draft, user->rights, after);
    } else {
        SAY(draft, " to ");
        say_all(draft, after);
        SAY(draft, "; until now: ");
        say_all(draft, user->rights);
    }
}

static struct judgment judge_rights_set(const struct trial *trial)
{
    const Quadhsm__RightsSet *set = trial->message->rights_set;
    MEMORY_SCOPED struct key_rights *after = NULL;
    const struct directory_user *user;
    const char *why;

    if (rights_list_find(trial->request, set->role, set->name, &user, &why) != QH_OK ||
        key_rights_read(set->rights, &after, &why) != QH_OK) {
        return trial->worst;
    }
    return key_rights_widen(user->rights, after) ? judge_by_objects(trial) : judge_harmless;
}

const struct descriptor descriptor_rights_set = {
    .shape =
        SHAPE(FIELD(RightsSet, role, LIMIT_RIGHTS_ROLE), FIELD(RightsSet, name, LIMIT_USER_NAME),
              FIELD(RightsSet, if_revision, LIMIT_NAME),
              SHAPE_MESSAGE(RightsSet, rights, handle_rights_shape),
              SHAPE_RULE(has_one_wish, "the user gets either rights or no limit")),
    .build = build_set,
    .judge = judge_rights_set,
    .sentence = {sentence_rights_set, .fields = "name role rights unlimited if_revision"},
};
