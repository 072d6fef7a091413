/* C_InitToken: sets the PIN of po, then destroys everything in the partition.
 *
 * It begins with a change that happens once. The change removes the PINs of co and cu, invalidates
 * all tickets, sets the name, and puts the request's id into the partition's record. From then on
 * the existing objects cannot be used, even if there are more of them than one transaction can
 * delete. wipe.c destroys them and then removes the id. While the id is there, co and cu cannot get
 * a new PIN. A repeated request continues where the first one stopped.
 *
 * A named user of po has no PIN of the role. That user logs in first, and sends no PIN. */
#include <string.h>

#include "node/admin/admin.h"
#include "node/approval/judge.h"
#include "node/approval/phrase.h"
#include "node/control/trash.h"
#include "node/login/login.h"
#include "node/login/ticket_judge.h"
#include "node/partition/wipe.h"
#include "wire/frame.h"

static QH_RESULT set_name(const struct request *request, const struct store *store,
                          Qhrec__Partition *message, struct change_list *list,
                          const char **ret_detail)
{
    const struct view *view = request->node->view;
    const char *label = request->message->partition_init->label;
    char *name;

    if (label[0] == '\0' || strcmp(label, message->name) == 0) {
        return QH_OK;
    }
    if (directory_partition_by_name(view_directory(view), label) != NULL) {
        *ret_detail = "there is a partition of this name: choose another one";
        return QH_EEXIST;
    }
    name = wire_string(label);
    if (name == NULL) {
        return QH_ENOMEM;
    }
    if (message->name != protobuf_c_empty_string) {
        wire_allocator.free(wire_allocator.allocator_data, message->name);
    }
    message->name = name;
    return role_record_touch_settings(view_keyring(view), store, list);
}

/* Put the request's id into the record, in place of any leftover id. An empty partition gets no id.
 * If an object is then created concurrently, the change is refused and built again. */
static QH_RESULT set_id(const struct request *request, const struct store *store,
                        Qhrec__Partition *message, struct change_list *list)
{
    const ProtobufCBinaryData *id = &request->message->request_id;
    struct record_key objects = record_prefix_objects(request->message->partition.data);

    wire_allocator.free(wire_allocator.allocator_data, message->init.data);
    message->init = (ProtobufCBinaryData){0, NULL};
    if (record_count(store, objects) == 0) {
        change_compare(list, TXN_FEWER_THAN, record_key_bytes(&objects), 1);
        return QH_OK;
    }
    message->init = wire_bytes(wire_span(*id));
    return message->init.len == id->len ? QH_OK : QH_ENOMEM;
}

static QH_RESULT reset_roles(struct request *request, const struct store *store,
                             struct role_record *record, struct change_list *list)
{
    const struct login *login = request->state;
    bool claim = login != NULL && login->claim;
    enum qh_err err = role_record_reset(record, HSM_ROLE_PO, claim ? login->new_verifier : NULL);

    for (enum hsm_role role = HSM_ROLE_CO; err == QH_OK && role <= HSM_ROLE_CU; role++) {
        err = role_record_reset(record, role, "");
        logins_record_delete(store, request->message->partition.data, role, list);
    }
    return err;
}

/* The caller is a named officer, gave the right PIN, or claims the partition with its first PIN. */
static QH_RESULT put_init(struct request *request, const struct store *store,
                          struct role_record *record, struct change_list *list,
                          const char **ret_detail)
{
    Qhrec__Partition *message = (Qhrec__Partition *)record->message;
    enum qh_err err = set_name(request, store, message, list, ret_detail);

    message->claimable = false;
    message->generation++;
    if (err == QH_OK) {
        err = reset_roles(request, store, record, list);
    }
    if (err == QH_OK) {
        err = set_id(request, store, message, list);
    }
    return err == QH_OK ? role_record_write(view_keyring(request->node->view), record, list) : err;
}

static bool is_claimable(const struct request *request)
{
    VIEW_SCOPED;
    const struct directory_partition *partition =
        directory_partition(view_directory(request->node->view), request->message->partition.data);

    return partition != NULL && partition->claimable &&
           view_object_count(request->node->view, partition->id) == 0;
}

/* The view lacks objects that are damaged or not yet loaded, and those in the trash. */
static bool has_objects(const struct store *store, const uint8_t id[PARTITION_ID_SIZE])
{
    return record_count(store, record_prefix_objects(id)) > 0 || trash_has_objects(store, id);
}

static QH_RESULT build_claim(const struct request *request, const struct store *store,
                             struct change_list *list, struct role_record *ret_record,
                             const char **ret_detail)
{
    struct record_key settings = record_key_settings();
    enum qh_err err = role_record_load(view_keyring(request->node->view), store,
                                       request->message->partition.data, HSM_ROLE_PO, ret_record);

    if (err != QH_OK) {
        *ret_detail = "the partition is gone, or its record is damaged";
        return err;
    }
    if (!is_claimable(request)) {
        *ret_detail = "somebody else claimed it at the same time";
        return QH_ECONFLICT;
    }
    if (has_objects(store, request->message->partition.data)) {
        *ret_detail = "the partition has objects, perhaps destroyed ones, so it cannot be claimed: "
                      "the security officer sets the PIN with quadhsm role init --role ROLE";
        return QH_ENOPIN;
    }
    /* A change that gives the partition a user writes the settings. */
    change_compare_unchanged(list, store, &settings);
    return QH_OK;
}

static enum qh_err build_init(struct request *request, const struct store *store,
                              struct change_list *list, const char **ret_detail)
{
    const struct login *login = request->state;
    SCOPED(role_record_close) struct role_record record = {.message = NULL};
    enum qh_err err;

    if (login->claim) {
        err = build_claim(request, store, list, &record, ret_detail);
    } else {
        err = login_build(request, view_keyring(request->node->view), store, list, &record,
                          ret_detail);
    }
    if (err == QH_OK && (login->claim || login->right)) {
        err = put_init(request, store, &record, list, ret_detail);
    } else if (err == QH_OK) {
        role_record_compare(&record, list);
    }
    return err;
}

/* This runs on the slow worker. */
static void check_pin(struct request *request)
{
    struct login *login = request->state;

    if (login->claim ? login_make_verifier(request, &login->pin, login->new_verifier)
                     : login_verify(request)) {
        change_run_then(request, build_init, wipe_run);
    }
}

/* ---- by a named officer ---- */

/* Inside view_enter(). */
static QH_RESULT check_user(struct request *request, const char **ret_detail)
{
    const Quadhsm__Request *message = request->message;
    const struct directory_user *user;
    struct ticket ticket;
    enum qh_err err = ticket_judge(request, wire_span(message->ticket), node_unix_ms(request->node),
                                   &ticket, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    user = directory_user(view_directory(request->node->view), ticket.user);
    if (user == NULL || ticket.context || ticket.role != HSM_ROLE_PO ||
        memcmp(ticket.partition, message->partition.data, PARTITION_ID_SIZE) != 0) {
        *ret_detail = "no PIN was given";
        return QH_EPIN;
    }
    request->ticket = ticket;
    memcpy(request->user_name, user->name, sizeof request->user_name);
    return QH_OK;
}

static enum qh_err build_by_user(struct request *request, const struct store *store,
                                 struct change_list *list, const char **ret_detail)
{
    SCOPED(role_record_close) struct role_record record = {.message = NULL};
    enum qh_err err = role_record_load(view_keyring(request->node->view), store,
                                       request->message->partition.data, HSM_ROLE_PO, &record);

    if (err != QH_OK) {
        *ret_detail = "the partition is gone, or its record is damaged";
        return err;
    }
    return put_init(request, store, &record, list, ret_detail);
}

static void run_by_user(struct request *request)
{
    const char *detail = NULL;
    enum qh_err err;

    view_enter();
    err = view_keyring(request->node->view) != NULL ? check_user(request, &detail) : QH_ELOCKED;
    view_leave();
    if (err == QH_OK) {
        change_run_then(request, build_by_user, wipe_run);
    } else {
        request_answer(request, err, detail);
    }
}

/* ---- the request ---- */

static void handle_partition_init(struct request *request)
{
    Quadhsm__PartitionInit *message = request->message->partition_init;
    const char *detail = NULL;
    enum qh_err err;

    if (message->label[0] != '\0' && !admin_name_valid(message->label)) {
        request_answer(request, QH_EINVAL, admin_name_rule);
        return;
    }
    if (message->pin.len == 0 && request->message->ticket.len > 0) {
        run_by_user(request);
        return;
    }
    err = is_claimable(request) ? login_begin_claim(request, &message->pin, &detail)
                                : login_begin(request, HSM_ROLE_PO, &message->pin, &detail);
    if (err != QH_OK) {
        request_answer(request, err, detail);
    } else {
        request_run_on(request, REQUEST_SLOW, check_pin);
    }
}

static void sentence_partition_init(struct draft *draft)
{
    const char *label = draft->message->partition_init->label;
    const struct directory_partition *partition =
        directory_partition(draft->directory, draft->message->partition.data);

    SAY(draft, "initialize ");
    phrase_partition(draft, draft->message->partition.data);
    SAY(draft, ": destroy each of its keys and other objects");
    phrase_kept(draft);
    SAY(draft, "; remove the PINs and users of co and cu");
    if (partition != NULL && partition->claimable) {
        SAY(draft, "; give po a first PIN that the asker has chosen");
    }
    if (partition != NULL && label[0] != '\0' && strcmp(label, partition->name) != 0) {
        SAY(draft, "; rename it to ");
        approval_text_name(draft->text, label);
    }
}

static struct judgment judge_partition_init(const struct trial *trial)
{
    return judge_is_empty(trial) ? judge_harmless
                                 : judge_loss(trial, trial->message->partition.data, false);
}

const struct descriptor descriptor_partition_init = {
    .shape = SHAPE(FIELD(PartitionInit, label, LIMIT_NAME), FIELD(PartitionInit, pin, LIMIT_PIN)),
    .handle = handle_partition_init,
    .judge = judge_partition_init,
    .sentence = {sentence_partition_init, .fields = "pin label"},
};
