/* Changes how restarted nodes get the cluster's key: from officers with shares, and from running
 * members. */

#include <inttypes.h>
#include <sodium.h>

#include "crypto/recovery/recovery.h"
#include "crypto/recovery/shamir.h"
#include "hsm/reseal/custody.h"
#include "node/approval/phrase.h"
#include "node/change/change.h"
#include "node/control/control.h"
#include "wire/frame.h"

/* The stored policy. */
struct policy {
    Qhrec__Settings *settings;
    Quadhsm__UnlockShares *shares; /* NULL: there are no shares */
};

static void close_policy(struct policy *policy)
{
    wire_message_cleanup(&policy->settings);
    wire_message_cleanup(&policy->shares);
}

static QH_RESULT load_policy(const struct control *control, struct policy *policy)
{
    struct record_key settings = record_key_settings(), shares = record_key_unlock();
    enum qh_err err =
        control_load_record(control, &settings, &qhrec__settings__descriptor, &policy->settings);

    if (err != QH_OK) {
        return err;
    }
    err =
        control_load_record(control, &shares, &quadhsm__unlock_shares__descriptor, &policy->shares);
    return err == QH_ENOTFOUND ? QH_OK : err;
}

/* Answer with an UnlockState. @shares may be NULL. */
static QH_RESULT tell_policy(struct request *request, const Qhrec__Settings *settings,
                             const Quadhsm__UnlockShares *shares)
{
    Quadhsm__UnlockState state = QUADHSM__UNLOCK_STATE__INIT;
    uint8_t id[RECOVERY_ID_SIZE];
    Quadhsm__Output *output;
    enum qh_err err;

    if (shares != NULL) {
        recovery_id(shares->share_key.data, id);
        state.shares_id = (ProtobufCBinaryData){sizeof id, id};
        state.needed = shares->needed;
        state.shares = shares->shares;
    }
    state.members = settings->unlock_by_member;
    err = request_output(request, protobuf_c_message_get_packed_size(&state.base) + 1, &output);
    if (err == QH_OK) {
        output->data.len = protobuf_c_message_pack(&state.base, output->data.data);
    }
    return err;
}

/* ---- changes ---- */

/* The record has the cluster's key, sealed to the public half of the shares' secret. */
static QH_RESULT make_shares(struct request *request, const struct policy *policy,
                             struct change_list *list, const char **ret_detail)
{
    const Quadhsm__UnlockPolicy *message = request->message->unlock_policy;
    const struct control *control = request->node->control;
    Quadhsm__UnlockShares shares = QUADHSM__UNLOCK_SHARES__INIT;
    uint8_t sealed[crypto_box_SEALBYTES + KEYRING_CMK_SIZE];
    struct record_key key = record_key_unlock();
    enum qh_err err;

    if (policy->shares != NULL && !message->replace) {
        *ret_detail = "there are shares already. Give --replace to make new ones; the old shares "
                      "then unlock nothing";
        return QH_EEXIST;
    }
    if (message->share_key.len != crypto_box_PUBLICKEYBYTES ||
        crypto_box_seal(sealed, secret_view(control_master_key(control)), KEYRING_CMK_SIZE,
                        message->share_key.data) != 0) {
        return QH_EINVAL;
    }
    shares.needed = message->needed;
    shares.shares = message->shares;
    shares.share_key = message->share_key;
    shares.sealed_key = (ProtobufCBinaryData){sizeof sealed, sealed};
    err = change_update_record(list, control, &key, &shares.base);
    return err == QH_OK ? tell_policy(request, policy->settings, &shares) : err;
}

static enum qh_err build_policy(struct request *request, const struct store *store,
                                struct change_list *list, const char **ret_detail)
{
    const Quadhsm__UnlockPolicy *message = request->message->unlock_policy;
    const struct control *control = request->node->control;
    struct record_key settings = record_key_settings(), shares = record_key_unlock();
    SCOPED(close_policy) struct policy policy = {NULL, NULL};
    enum qh_err err = view_require(request->node->view, FEATURE_UNLOCK_POLICY, ret_detail);

    if (err == QH_OK) {
        err = load_policy(control, &policy);
    }
    if (err != QH_OK) {
        return err;
    }
    if (message->members != QUADHSM__UNLOCK_POLICY__MEMBERS__MEMBERS_KEEP) {
        policy.settings->unlock_by_member =
            message->members == QUADHSM__UNLOCK_POLICY__MEMBERS__MEMBERS_ALLOW;
    }
    if (message->share_key.len > 0 || message->drop_shares) {
        policy.settings->shares_custody =
            custody_of_new(view_directory(request->node->view), policy.settings->shares_custody,
                           message->pending && !message->drop_shares);
    }
    err = change_update_record(list, control, &settings, &policy.settings->base);
    if (err != QH_OK) {
        return err;
    }
    if (message->share_key.len > 0) {
        return make_shares(request, &policy, list, ret_detail);
    }
    if (policy.shares == NULL) {
        return tell_policy(request, policy.settings, NULL);
    }
    if (message->drop_shares) {
        change_compare_unchanged(list, store, &shares);
        change_delete(list, record_key_bytes(&shares));
        return tell_policy(request, policy.settings, NULL);
    }
    err = change_update_record(list, control, &shares, &policy.shares->base);
    return err == QH_OK ? tell_policy(request, policy.settings, policy.shares) : err;
}

/* ---- reading the policy ---- */

static void show_policy(struct request *request)
{
    const struct control *control = request->node->control;
    SCOPED(close_policy) struct policy policy = {NULL, NULL};
    enum qh_err err = QH_ELOCKED;

    if (control_keyring(control) != NULL && control_replica(control) != NULL) {
        err = load_policy(control, &policy);
    }
    request_answer(request,
                   err == QH_OK ? tell_policy(request, policy.settings, policy.shares) : err, NULL);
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
    MESSAGE_SCOPED Quadhsm__UnlockShares *old = NULL;
    enum qh_err err = control_load_record(draft->request->node->control, &key,
                                          &quadhsm__unlock_shares__descriptor, &old);

    if (err == QH_OK) {
        say_shares(draft, old->share_key, old->needed, old->shares);
    } else {
        SAY(draft, "none");
        draft->err = err == QH_ENOTFOUND ? draft->err : err;
    }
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
        SAY(draft, "%s",
            policy->pending && !policy->drop_shares ? ", which is not handed out yet" : "");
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
                 .fields = "share_key needed shares drop_shares members replace pending"},
};
