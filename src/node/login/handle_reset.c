/* Resets the security officer's password when it is lost. The owner of the recovery secret sets a
 * new one at a node's control socket. This gives the owner no new power, because the secret already
 * opens every backup, including the password's verifier. */
#include "base/log.h"
#include "crypto/recovery/recovery.h"
#include "node/approval/phrase.h"
#include "node/change/duties.h"
#include "node/login/login.h"
#include "node/login/user_list.h"

static QH_RESULT check_owner(const struct login_new_pin *reset, const struct directory *directory,
                             const char **ret_detail)
{
    if (!directory->has_backup_key) {
        *ret_detail = "the cluster has no recovery secret, so only the old password can change it";
        return QH_EREFUSED;
    }
    return duties_check_recovery(directory, reset->recovery, ret_detail);
}

static enum qh_err build_reset(struct request *request, const struct store *store,
                               struct change_list *list, const char **ret_detail)
{
    static const uint8_t cluster[PARTITION_ID_SIZE]; /* the officer has no partition */
    const struct keyring *keyring = view_keyring(request->node->view);
    const struct login_new_pin *reset = request->state;
    SCOPED(role_record_close) struct role_record record = {.message = NULL};
    enum qh_err err = role_record_load(keyring, store, cluster, HSM_ROLE_SO, &record);

    if (err == QH_OK) {
        err = check_owner(reset, view_directory(request->node->view), ret_detail);
    }
    if (err == QH_OK) {
        err = user_list_answer_shared(request, HSM_ROLE_SO, record.verifier[0] != '\0');
    }
    if (err == QH_OK) {
        err = role_record_put(keyring, &record, reset->verifier, list);
        logins_record_delete(store, cluster, HSM_ROLE_SO, list);
    }
    return err;
}

static void tell(struct request *request)
{
    log_warning("the recovery secret has set another password of the security officer");
    request_answer(request, QH_OK, NULL);
}

static void make_verifier(struct request *request)
{
    struct login_new_pin *reset = request->state;

    if (login_make_verifier(request, &reset->pin, reset->verifier)) {
        change_run_then(request, build_reset, tell);
    }
}

static enum qh_err admit_reset(struct request *request, const char **ret_detail)
{
    Quadhsm__PasswordReset *message = request->message->password_reset;
    struct login_new_pin *reset = login_new_pin_begin(request);
    enum qh_err err = reset != NULL ? change_begin_local(request) : QH_ENOMEM;

    (void)ret_detail;
    if (err == QH_OK) {
        err = login_take_pin(&message->recovery, &reset->recovery);
    }
    return err == QH_OK ? login_take_pin(&message->new_password, &reset->pin) : err;
}

static void sentence_password_reset(struct draft *draft)
{
    SAY(draft, "use the recovery secret to ");
    phrase_new_shared(draft, HSM_ROLE_SO, 0);
}

const struct descriptor descriptor_password_reset = {
    .shape = SHAPE(FIELD(PasswordReset, recovery,
                         EXACTLY(RECOVERY_SECRET_SIZE, "a recovery secret has %u bytes")),
                   FIELD(PasswordReset, new_password,
                         BETWEEN(PASSWORD_SIZE_MIN, PIN_SIZE_MAX, QH_EPINRANGE,
                                 "the security officer's password has 8 to 255 bytes"))),
    .admit = admit_reset,
    .on_slow = make_verifier,
    .sentence = {sentence_password_reset, .fields = "recovery new_password"},
};
