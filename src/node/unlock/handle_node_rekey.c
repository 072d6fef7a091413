/* Changes how this node is unlocked. */
#include <stdio.h>
#include <stdlib.h>

#include "base/log.h"
#include "node/audit/event.h"
#include "node/control/control.h"
#include "node/disk/place.h"
#include "node/disk/rekey.h"
#include "node/jobs/member_key.h"
#include "node/login/login.h"
#include "node/request/descriptor.h"
#include "wire/frame.h"

#define FILE_LENGTH_MAX 4000u /* characters; PATH_MAX less room for a suffix */

struct rekey_state {
    struct control *control;
    struct secret *passphrase, *cmk;
    struct rekey rekey;
    bool configure;
    const char *detail;
    enum qh_err err;
};

static void free_state(void *data)
{
    struct rekey_state *state = data;

    (void)control_end_booting(state->control, state);
    secret_free(state->passphrase);
    secret_free(state->cmk);
    free(state);
}

static const char *method_name(const struct rekey_state *state)
{
    return state->rekey.method == CONFIG_UNLOCK_FILE     ? "file"
           : state->rekey.method == CONFIG_UNLOCK_MEMBER ? "member"
                                                         : "passphrase";
}

/* Put the lines that the configuration needs into the answer's detail, or "" if it needs none. */
static QH_RESULT tell_configuration(struct request *request, const struct rekey_state *state)
{
    char text[5000] = "";

    if (state->configure && state->rekey.method == CONFIG_UNLOCK_FILE) {
        (void)snprintf(text, sizeof text, "%sunlock:\n  method: file\n  file: %s",
                       place_compare(state->rekey.file, request->node->config->data) ==
                               PLACE_VOLATILE
                           ? "# Warning: " PLACE_WARNING ".\n"
                           : "",
                       state->rekey.file);
    } else if (state->configure) {
        (void)snprintf(text, sizeof text, "unlock:\n  method: %s", method_name(state));
    }
    request->response->detail = wire_string(text);
    return request->response->detail != NULL ? QH_OK : QH_ENOMEM;
}

static void finish(struct request *request)
{
    struct rekey_state *state = request->state;

    (void)control_end_booting(state->control, state);
    member_key_look(state->control);
    if (state->err != QH_OK) {
        log_warning("the node's keys were not sealed anew: %s", err_message(state->err));
        request_answer(request, state->err, state->detail);
        return;
    }
    log_info("the node's keys are sealed anew: method=%s%s", method_name(state),
             state->configure ? "; it takes effect at the first start with the new configuration"
                              : "");
    audit_event_note(request);
    if (tell_configuration(request, state) != QH_OK) {
        request_answer(request, QH_ENOMEM, "the keys are sealed anew, but the answer has no room");
        return;
    }
    request_answer(request, QH_OK, NULL);
}

static void seal_anew(struct request *request)
{
    struct rekey_state *state = request->state;

    state->err = rekey_run(request->node->config, control_cluster(state->control), state->cmk,
                           &state->rekey, &state->configure, &state->detail);
    request_run_on(request, REQUEST_CONTROL, finish);
}

static QH_RESULT check_members(const struct request *request, const char **ret_detail)
{
    VIEW_SCOPED;

    if (!view_directory(request->node->view)->unlock_by_member) {
        *ret_detail = "running nodes do not give the key: first run quadhsm cluster unlock-policy "
                      "--members allow";
        return QH_EREFUSED;
    }
    return QH_OK;
}

/* The policy may have changed until the cluster recorded that this node needs shares. From now on
 * the invariants keep the shares (hsm/invariants.h). */
static void seal_for_members(struct request *request)
{
    struct rekey_state *state = request->state;

    state->err = check_members(request, &state->detail);
    if (state->err == QH_OK) {
        request_run_on(request, REQUEST_SLOW, seal_anew);
    } else {
        finish(request);
    }
}

static QH_RESULT check(const struct request *request, const char **ret_detail)
{
    struct control *control = request->node->control;

    if (control_replica(control) == NULL) {
        *ret_detail = "run quadhsm node init --cluster NAME --admin NAME or quadhsm node join "
                      "--token-file FILE first";
        return QH_EUNINITIALIZED;
    }
    if (!node_kind_has_master_key(request->node->config->kind)) {
        *ret_detail = "a witness holds no cluster key, and is not unlocked";
        return QH_EINVAL;
    }
    if (control_is_booting(control)) {
        *ret_detail = "the node is being unlocked, or its keys are being sealed: wait";
        return QH_EBUSY;
    }
    if (control_master_key(control) == NULL) {
        *ret_detail = "the keys can be sealed anew only while they are open: run quadhsm node "
                      "unlock first";
        return QH_ELOCKED;
    }
    return request->message->node_rekey->method == QUADHSM__UNLOCK_METHOD__UNLOCK_MEMBER
               ? check_members(request, ret_detail)
               : QH_OK;
}

static QH_RESULT make_state(struct request *request, const char **ret_detail)
{
    struct rekey_state *state = request_state_new(request, sizeof *state, free_state);
    const struct secret *cmk = control_master_key(request->node->control);
    Quadhsm__NodeRekey *message = request->message->node_rekey;
    enum qh_err err;

    if (state == NULL) {
        return QH_ENOMEM;
    }
    state->control = request->node->control;
    state->rekey.method =
        message->method == QUADHSM__UNLOCK_METHOD__UNLOCK_KEEP     ? request->node->config->unlock
        : message->method == QUADHSM__UNLOCK_METHOD__UNLOCK_FILE   ? CONFIG_UNLOCK_FILE
        : message->method == QUADHSM__UNLOCK_METHOD__UNLOCK_MEMBER ? CONFIG_UNLOCK_MEMBER
                                                                   : CONFIG_UNLOCK_PASSPHRASE;
    state->rekey.file = message->file[0] != '\0' ? message->file : NULL;
    err = secret_from(secret_view(cmk), secret_size(cmk), &state->cmk);
    if (err == QH_OK && message->passphrase.len > 0) {
        err = login_take_pin(&message->passphrase, &state->passphrase);
        state->rekey.passphrase = state->passphrase;
    }
    if (err != QH_OK) {
        *ret_detail = "the limit of locked memory may be too low (ulimit -l)";
    }
    return err;
}

static void handle_node_rekey(struct request *request)
{
    const char *detail = NULL;
    struct rekey_state *state;
    enum qh_err err = check(request, &detail);

    if (err == QH_OK) {
        err = make_state(request, &detail);
    }
    if (err != QH_OK) {
        request_answer(request, err, detail);
        return;
    }
    state = request->state;
    control_begin_booting(state->control, state);
    if (state->rekey.method == CONFIG_UNLOCK_MEMBER) {
        member_key_announce(state->control, request, seal_for_members);
    } else {
        request_run_on(request, REQUEST_SLOW, seal_anew);
    }
}

#define WRONG_PATH "a key file needs an absolute path"

static bool is_absolute(const void *message)
{
    const Quadhsm__NodeRekey *rekey = message;

    return rekey->file[0] == '\0' || rekey->file[0] == '/';
}

const struct descriptor descriptor_node_rekey = {
    .shape = SHAPE(FIELD(NodeRekey, method,
                         AT_MOST(QUADHSM__UNLOCK_METHOD__UNLOCK_MEMBER, QH_EINVAL,
                                 "this method is not known")),
                   SHAPE_RULE(is_absolute, WRONG_PATH),
                   FIELD(NodeRekey, file, AT_MOST(FILE_LENGTH_MAX, QH_EINVAL, WRONG_PATH)),
                   FIELD(NodeRekey, passphrase, LIMIT_NEW_PIN)),
    .handle = handle_node_rekey,
};
