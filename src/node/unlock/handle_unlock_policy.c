/* Changes how restarted nodes get the cluster's key: from officers with shares, and from running
 * members. */

#include <inttypes.h>

#include "crypto/recovery/recovery.h"
#include "crypto/recovery/shamir.h"
#include "node/approval/phrase.h"
#include "node/change/change.h"
#include "node/control/control.h"
#include "node/jobs/unlock_shares.h"
#include "wire/frame.h"

/* The stored policy, which a change edits in place. */
struct policy {
    struct store_record settings_record, shares_record;
    Qhrec__Settings *settings;
    Quadhsm__UnlockShares *shares; /* NULL: there are no shares */
    bool had_shares;
};

static void close_policy(struct policy *policy)
{
    wire_message_free(policy->settings != NULL ? &policy->settings->base : NULL);
    wire_message_free(policy->shares != NULL ? &policy->shares->base : NULL);
}

static QH_RESULT load_policy(const struct control *control, const struct store *store,
                             struct policy *policy)
{
    const struct keyring *keyring = control_keyring(control);
    struct record_key settings = record_key_settings();
    struct record_key shares = record_key_unlock();
    ProtobufCMessage *message;
    enum qh_err err = record_load(keyring, store, &settings, &qhrec__settings__descriptor, &message,
                                  &policy->settings_record);

    if (err != QH_OK) {
        return err;
    }
    policy->settings = (Qhrec__Settings *)message;
    err = record_load(keyring, store, &shares, &quadhsm__unlock_shares__descriptor, &message,
                      &policy->shares_record);
    if (err == QH_OK) {
        policy->shares = (Quadhsm__UnlockShares *)message;
        policy->had_shares = true;
    }
    return err == QH_ENOTFOUND ? QH_OK : err;
}

/* Answer with an UnlockState. */
static QH_RESULT tell_policy(struct request *request, const struct policy *policy)
{
    Quadhsm__UnlockState state = QUADHSM__UNLOCK_STATE__INIT;
    uint8_t id[RECOVERY_ID_SIZE];
    Quadhsm__Output *output;
    enum qh_err err;

    if (policy->shares != NULL) {
        recovery_id(policy->shares->share_key.data, id);
        state.shares_id = (ProtobufCBinaryData){sizeof id, id};
        state.needed = policy->shares->needed;
        state.shares = policy->shares->shares;
    }
    state.members = policy->settings->unlock_by_member;
    err = request_output(request, protobuf_c_message_get_packed_size(&state.base) + 1, &output);
    if (err == QH_OK) {
        output->data.len = protobuf_c_message_pack(&state.base, output->data.data);
    }
    return err;
}

/* ---- changes ---- */

static QH_RESULT make_shares(const struct control *control, const Quadhsm__UnlockPolicy *message,
                             struct policy *policy, const char **ret_detail)
{
    Quadhsm__UnlockShares *shares;
    enum qh_err err;

    if (policy->shares != NULL && !message->replace) {
        *ret_detail = "there are shares already. Give --replace to make new ones; the old shares "
                      "then unlock nothing";
        return QH_EEXIST;
    }
    shares = wire_message_new(&quadhsm__unlock_shares__descriptor);
    if (shares == NULL) {
        return QH_ENOMEM;
    }
    shares->needed = message->needed;
    shares->shares = message->shares;
    err = unlock_shares_seal(control_master_key(control), wire_span(message->share_key), shares);
    if (err != QH_OK) {
        wire_message_free(&shares->base);
        return err;
    }
    wire_message_free(policy->shares != NULL ? &policy->shares->base : NULL);
    policy->shares = shares;
    return QH_OK;
}

static QH_RESULT change_policy(const struct control *control, const Quadhsm__UnlockPolicy *message,
                               struct policy *policy, const char **ret_detail)
{
    enum qh_err err = QH_OK;

    if (message->share_key.len > 0) {
        err = make_shares(control, message, policy, ret_detail);
    } else if (message->drop_shares && policy->shares != NULL) {
        wire_message_free(&policy->shares->base);
        policy->shares = NULL;
    }
    if (message->members != QUADHSM__UNLOCK_POLICY__MEMBERS__MEMBERS_KEEP) {
        policy->settings->unlock_by_member =
            message->members == QUADHSM__UNLOCK_POLICY__MEMBERS__MEMBERS_ALLOW;
    }
    return err;
}

static QH_RESULT put_policy(const struct keyring *keyring, const struct policy *policy,
                            struct change_list *list)
{
    const struct store_record *old = policy->had_shares ? &policy->shares_record : NULL;
    struct record_key settings = record_key_settings();
    struct record_key shares = record_key_unlock();
    enum qh_err err = change_put_record(list, keyring, &settings, &policy->settings_record,
                                        &policy->settings->base);

    if (err == QH_OK && policy->shares != NULL) {
        err = change_put_record(list, keyring, &shares, old, &policy->shares->base);
    } else if (err == QH_OK && old != NULL) {
        change_compare(list, TXN_AT_REVISION, record_key_bytes(&shares), old->mod_revision);
        change_delete(list, record_key_bytes(&shares));
    }
    return err;
}

static enum qh_err build_policy(struct request *request, const struct store *store,
                                struct change_list *list, const char **ret_detail)
{
    const Quadhsm__UnlockPolicy *message = request->message->unlock_policy;
    const struct control *control = request->node->control;
    struct policy policy = {.settings = NULL};
    enum qh_err err;

    err = view_require(request->node->view, FEATURE_UNLOCK_POLICY, ret_detail);
    if (err != QH_OK) {
        return err;
    }
    err = load_policy(control, store, &policy);
    if (err == QH_OK) {
        err = change_policy(control, message, &policy, ret_detail);
    }
    if (err == QH_OK) {
        err = put_policy(control_keyring(control), &policy, list);
    }
    if (err == QH_OK) {
        err = tell_policy(request, &policy);
    }
    close_policy(&policy);
    return err;
}

/* ---- reading the policy ---- */

static void show_policy(struct request *request)
{
    const struct control *control = request->node->control;
    struct policy policy = {.settings = NULL};
    enum qh_err err = QH_ELOCKED;

    if (control_keyring(control) != NULL && control_replica(control) != NULL) {
        err = load_policy(control, control_store(control), &policy);
    }
    if (err == QH_OK) {
        err = tell_policy(request, &policy);
    }
    close_policy(&policy);
    request_answer(request, err, NULL);
}

static void handle_unlock_policy(struct request *request)
{
    const Quadhsm__UnlockPolicy *message = request->message->unlock_policy;

    if (message->share_key.len > 0 || message->drop_shares ||
        message->members != QUADHSM__UNLOCK_POLICY__MEMBERS__MEMBERS_KEEP) {
        change_run(request, build_policy);
    } else {
        request_run_on(request, REQUEST_CONTROL, show_policy);
    }
}

static void say_shares(struct draft *draft, ProtobufCBinaryData key, uint32_t needed,
                       uint32_t shares)
{
    if (key.len != RECOVERY_PUBLIC_SIZE) {
        SAY(draft, "none");
        return;
    }
    SAY(draft, "the set ");
    phrase_key_id(draft, key.data);
    SAY(draft, " (%" PRIu32 " of %" PRIu32 ")", needed, shares);
}

static void say_old_shares(struct draft *draft)
{
    struct record_key key = record_key_unlock();
    ProtobufCMessage *message;
    const Quadhsm__UnlockShares *old;
    enum qh_err err = record_load(view_keyring(draft->request->node->view), draft->store, &key,
                                  &quadhsm__unlock_shares__descriptor, &message, NULL);

    if (err != QH_OK) {
        SAY(draft, "none");
        draft->err = err == QH_ENOTFOUND ? draft->err : err;
        return;
    }
    old = (const Quadhsm__UnlockShares *)message;
    say_shares(draft, old->share_key, old->needed, old->shares);
    wire_message_free(message);
}

static void sentence_unlock_policy(struct draft *draft)
{
    const Quadhsm__UnlockPolicy *policy = draft->message->unlock_policy;

    if (policy->share_key.len > 0 || policy->drop_shares) {
        phrase_clause(draft);
        SAY(draft, "change the shares that open the master key from ");
        say_old_shares(draft);
        SAY(draft, " to ");
        say_shares(draft, policy->share_key, policy->needed, policy->shares);
    }
    if (policy->members != QUADHSM__UNLOCK_POLICY__MEMBERS__MEMBERS_KEEP) {
        phrase_clause(draft);
        SAY(draft, "switch the unlocking of restarted nodes by running members from %s to %s",
            draft->directory->unlock_by_member ? "on" : "off",
            policy->members == QUADHSM__UNLOCK_POLICY__MEMBERS__MEMBERS_ALLOW ? "on" : "off");
    }
    phrase_end_clauses(draft);
}

static enum qh_err check_shares(const Quadhsm__Request *message, const char **ret_detail)
{
    const Quadhsm__UnlockPolicy *policy = message->unlock_policy;

    if (policy->share_key.len == 0) {
        return QH_OK;
    }
    if (policy->drop_shares) {
        return shape_fail(QH_EINVAL, "shares are either made or dropped", ret_detail);
    }
    if (policy->needed < SHAMIR_NEEDED_MIN || policy->needed > policy->shares ||
        policy->shares > SHAMIR_SHARES_MAX) {
        return shape_fail(QH_EINVAL, "2 to 32 shares, of which at least 2 are needed", ret_detail);
    }
    return QH_OK;
}

const struct descriptor descriptor_unlock_policy = {
    .shape = SHAPE(FIELD(UnlockPolicy, members,
                         AT_MOST(QUADHSM__UNLOCK_POLICY__MEMBERS__MEMBERS_DENY, QH_EINVAL,
                                 "this rule for members is not known")),
                   FIELD(UnlockPolicy, share_key,
                         EMPTY_OR(RECOVERY_PUBLIC_SIZE, "the public key of shares has %u bytes")),
                   SHAPE_CHECK(check_shares)),
    .handle = handle_unlock_policy,
    .sentence = {sentence_unlock_policy,
                 .fields = "share_key needed shares drop_shares members replace"},
};
