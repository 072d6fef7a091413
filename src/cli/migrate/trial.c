/* Tries the ways for one key. See trial.h. */
#include "cli/migrate/trial.h"

#include "base/explain.h"

/* ---- why a key stays ---- */

/* A refusal of the key says more than a refusal of one mechanism. An outage leaves both in doubt.
 */
static unsigned weight_of(CK_RV rv)
{
    switch (rv) {
    case CKR_OK:
        return 0;
    case CKR_MECHANISM_INVALID:
    case CKR_MECHANISM_PARAM_INVALID:
    case CKR_ARGUMENTS_BAD:
        return 1;
    case CKR_KEY_UNEXTRACTABLE:
    case CKR_KEY_NOT_WRAPPABLE:
    case CKR_FUNCTION_REJECTED:
        return 3;
    default:
        return source_is_outage(rv) ? 4 : 2;
    }
}

static const char *why_kept(const struct trial *trial)
{
    const struct source *source = trial->ways->source;
    const char *limit = source->dialect->private_wrap_limit;
    CK_RV unprepared = trial->ways->refusal;

    if (source_flag(source, trial->key, CKA_WRAP_WITH_TRUSTED, false) ||
        source_has(source, trial->key, CKA_QUADHSM_PURPOSE)) {
        return "only a trusted key may wrap it: wrap it with one there, and use `quadhsm key "
               "import --wrapped FILE`";
    }
    switch (trial->refusal) {
    case CKR_OK:
        if (unprepared != CKR_OK) {
            return explain_text("the other token refuses a temporary wrapping key (CK_RV 0x%lx): "
                                "log in as a user who may create keys",
                                unprepared);
        }
        return "the other token and the partition have no way of wrapping it in common: check the "
               "mechanisms that both allow";
    case CKR_KEY_UNEXTRACTABLE:
    case CKR_KEY_NOT_WRAPPABLE:
        if (limit != NULL && trial->object_class == CKO_PRIVATE_KEY) {
            return explain_text("%s: replace the key", limit);
        }
        return "the other token wraps no keys of this type: import the key's file, or replace the "
               "key";
    case CKR_KEY_FUNCTION_NOT_PERMITTED:
        return "the other token forbids its export: check its state there, and the token's rules";
    case CKR_FUNCTION_REJECTED:
        return "rejected there: if exports need approvals, use `quadhsm key export KEY --out FILE`";
    default:
        return explain_text("the other token refuses each way to wrap it (CK_RV 0x%lx): check its "
                            "policies, and that this user owns the key",
                            trial->refusal);
    }
}

static void reach(struct trial *trial, enum trial_outcome outcome)
{
    if (outcome > trial->outcome) {
        trial->outcome = outcome;
    }
}

static bool is_unreadable(int error)
{
    return error == QUADHSM_EWRAPPED || error == QUADHSM_EWRAPPEDSIZE;
}

static bool forbids_way(int error)
{
    return error == QUADHSM_EMECHANISM || error == QUADHSM_EPARAMETER;
}

static void note_error(struct trial *trial, int error, const char *detail)
{
    if (detail[0] == '\0' && is_unreadable(error)) {
        detail = "the cluster does not support its size, curve or encoding: replace the key";
    } else if (detail[0] == '\0' && forbids_way(error)) {
        detail = "the partition allows no way in which the other token wraps it: see `quadhsm "
                 "partition rules`";
    }
    if (trial->error == QUADHSM_OK || !forbids_way(error)) {
        trial->error = error;
        (void)snprintf(trial->why, sizeof(trial->why), "%s", detail);
    }
    reach(trial, TRIAL_REFUSED);
}

/* ---- trying ---- */

/* No other way helps if the cluster has read the key and refuses it. */
static bool is_over(const struct trial *trial)
{
    return trial->outcome == TRIAL_ARRIVED ||
           (trial->error != QUADHSM_OK && !is_unreadable(trial->error) &&
            !forbids_way(trial->error));
}

/* SoftHSM 2.6 pads a key with zeroes to a multiple of 8 bytes before wrapping it with AES. The DER
 * of a private key shows where it ends, but an HMAC is the same with and without the zeroes. */
static bool may_be_padded(const struct trial *trial)
{
    CK_ULONG theirs = source_number(trial->ways->source, trial->key, CKA_VALUE_LEN, 0);
    uint64_t ours = attribute_number(trial->object, CKA_VALUE_LEN, 0);

    if (trial->object_class != CKO_SECRET_KEY || trial->material != NULL ||
        trial->key_type == CKK_DES3) {
        return false;
    }
    if (theirs != 0) {
        return ours != theirs;
    }
    return trial->parcel.way->form != NULL && trial->key_type != CKK_AES && ours % 8 == 0;
}

int trial_unwrap(const struct trial *trial, const struct attrlist *template,
                 struct quadhsm_object **ret_object)
{
    if (trial->material != NULL) {
        return transfer_key(trial->ways->transfer, trial->material, template, ret_object);
    }
    return ways_unwrap(trial->ways, &trial->parcel, template, ret_object);
}

static int receive(struct trial *trial)
{
    quadhsm_object_free(trial->object);
    trial->object = NULL;
    int error = trial_unwrap(trial, trial->template, &trial->object);

    if (error != QUADHSM_OK) {
        note_error(trial, error, quadhsm_error_detail());
        return ways_is_fatal(error) ? error : QUADHSM_OK;
    }
    if (may_be_padded(trial)) {
        reach(trial, TRIAL_PADDED);
        return QUADHSM_OK;
    }
    error = migrate_compare(trial->ways->source, trial->key, trial->ways->transfer->token,
                            trial->object, &trial->comparison);
    if (error == QUADHSM_OK) {
        reach(trial, trial->comparison.verdict == VERDICT_OTHER ? TRIAL_DIFFERS : TRIAL_ARRIVED);
    }
    return error;
}

static int try_way(struct trial *trial, const struct wrap_way *way)
{
    if (trial->object_class == CKO_PRIVATE_KEY && ways_is_plain_rsa(way)) {
        return QUADHSM_OK;
    }
    buffer_free(&trial->parcel.bytes);
    CK_RV rv = ways_wrap(trial->ways, way, trial->key, &trial->parcel);

    /* These codes are a refusal only if they come again. */
    if (rv == CKR_FUNCTION_FAILED || rv == CKR_GENERAL_ERROR) {
        buffer_free(&trial->parcel.bytes);
        rv = ways_wrap(trial->ways, way, trial->key, &trial->parcel);
    }
    if (weight_of(rv) > weight_of(trial->refusal)) {
        trial->refusal = rv;
    }
    return rv == CKR_OK ? receive(trial) : QUADHSM_OK;
}

/* Read the key in clear into locked memory, if the other token reveals it. */
static int try_reading(struct trial *trial)
{
    const struct source *source = trial->ways->source;

    if (source_flag(source, trial->key, CKA_SENSITIVE, true)) {
        return QUADHSM_OK;
    }
    enum qh_err err =
        source_material(source, trial->key, trial->object_class, trial->key_type, &trial->material);

    if (err == QH_EPERM) { /* The refusal to wrap has the same cause, and tells more. */
        return QUADHSM_OK;
    }
    if (err != QH_OK) {
        note_error(trial, (int)err, "");
        return QUADHSM_OK;
    }
    return receive(trial);
}

/* Each way has failed. That is no verdict on the key if the other token had an outage. */
static void note_outage(struct trial *trial)
{
    const CK_RV answers[] = {trial->ways->refusal, trial->ways->outage, trial->refusal};

    for (size_t i = 0; i < sizeof(answers) / sizeof(answers[0]); i++) {
        if (source_is_outage(answers[i])) {
            trial->refusal = answers[i];
            reach(trial, TRIAL_OUTAGE);
        }
    }
}

int trial_run(struct trial *trial)
{
    const struct wrap_way *way = NULL;
    size_t index = 0;

    do {
        int error = ways_get(trial->ways, index++, &way);

        if (error == QUADHSM_OK) {
            error = way != NULL ? try_way(trial, way) : try_reading(trial);
        }
        if (error != QUADHSM_OK) {
            return error;
        }
    } while (way != NULL && !is_over(trial));
    if (!is_over(trial)) {
        note_outage(trial);
    }
    if (trial->outcome == TRIAL_KEPT) {
        (void)snprintf(trial->why, sizeof(trial->why), "%s", why_kept(trial));
    }
    return QUADHSM_OK;
}

void trial_close(struct trial *trial)
{
    buffer_free(&trial->parcel.bytes);
    secret_free(trial->material);
    quadhsm_object_free(trial->object);
}
