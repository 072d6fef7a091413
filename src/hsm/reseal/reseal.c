/* Makes the keys of a reseal, and runs the steps that precede the writing. */
#include "hsm/reseal/reseal.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/explain.h"
#include "base/number.h"
#include "hsm/formats.h"
#include "hsm/former.h"
#include "hsm/reseal/reseal_private.h"
#include "wire/frame.h"

#define SO_PASSWORD_LENGTH 32u /* hexadecimal digits */

/* ---- the secrets ---- */

static QH_RESULT derive_keys(struct reseal *reseal)
{
    enum qh_err err = keyring_new(reseal->master_key, reseal->old->head.cluster, &reseal->keyring);

    return err == QH_OK ? audit_public(keyring_audit_key(reseal->keyring), reseal->made.audit_key)
                        : err;
}

static QH_RESULT make_password(struct reseal *reseal, const struct secret *given)
{
    static const uint8_t digits[] = "0123456789abcdef";
    enum qh_err err;

    if (given != NULL) {
        return secret_size(given) >= PASSWORD_SIZE_MIN && secret_size(given) <= PIN_SIZE_MAX
                   ? password_make(given, reseal->so_verifier)
                   : QH_EPINRANGE;
    }
    err = secret_new(SO_PASSWORD_LENGTH, &reseal->made.so_password);
    if (err != QH_OK) {
        return err;
    }
    for (unsigned i = 0; i < SO_PASSWORD_LENGTH; i++) {
        secret_bytes(reseal->made.so_password)[i] = digits[randombytes_uniform(sizeof digits - 1)];
    }
    return password_make(reseal->made.so_password, reseal->so_verifier);
}

static QH_RESULT make_secrets(struct reseal *reseal, const struct reseal_wish *wish)
{
    enum qh_err err = secret_new(KEYRING_CMK_SIZE, &reseal->master_key);

    if (err == QH_OK) {
        randombytes_buf(secret_bytes(reseal->master_key), KEYRING_CMK_SIZE);
        err = derive_keys(reseal);
    }
    if (err == QH_OK) {
        err = recovery_new_bound(reseal->made.audit_key, &reseal->made.recovery);
    }
    if (err != QH_OK) {
        return err;
    }
    recovery_public(reseal->made.recovery, reseal->made.backup_key);
    reseal->made.reseals = former_reseals(reseal->old->directory->former) + 1;
    reseal->made.exposes = wish->stolen;
    return reseal->old->directory->so.verifier[0] != '\0' ? make_password(reseal, wish->so_password)
                                                          : QH_OK;
}

/* Returns why @like cannot give its secrets to @old, or NULL. */
static const char *explain_unlike(const struct restored *old, const struct restored *like)
{
    if (memcmp(old->head.cluster, like->head.cluster, sizeof old->head.cluster) != 0) {
        return "the two backups are of different clusters: name one of the same cluster with "
               "--like";
    }
    if (like->directory->former == NULL && record_count(like->store, record_key_former()) > 0) {
        return "the backup of --like is damaged: name another one";
    }
    if (like->head.format < number_max(old->head.format, formats_version(FEATURE_RESEAL))) {
        return "the backup of --like has an older format version than the result: name a new "
               "backup of the cluster, from after its upgrade";
    }
    return NULL;
}

static uint64_t theft_of(const Qhrec__Former *former)
{
    return former != NULL ? former->theft_id : 0;
}

/* A resealed file keeps the generation of its source, and its restore begins a higher one. */
static bool precedes(const struct restored *one, const struct restored *other)
{
    if (one->head.generation != other->head.generation) {
        return one->head.generation < other->head.generation;
    }
    return former_reseals(one->directory->former) < former_reseals(other->directory->former);
}

static QH_RESULT take_secrets(struct reseal *reseal, const struct restored *like,
                              const char **ret_detail)
{
    MESSAGE_SCOPED Qhrec__Former *former = NULL;
    enum qh_err err;

    *ret_detail = explain_unlike(reseal->old, like);
    if (*ret_detail != NULL) {
        return QH_EREFUSED;
    }
    err = renew_load(like, record_key_former(), &qhrec__former__descriptor, &former);
    if (err == QH_OK) {
        err = secret_from(secret_view(like->cmk), KEYRING_CMK_SIZE, &reseal->master_key);
    }
    if (err != QH_OK) {
        return err;
    }
    if (theft_of(reseal->former) != 0 && theft_of(reseal->former) != theft_of(former) &&
        precedes(like, reseal->old)) {
        *ret_detail = "the backup of --like is from before a theft, so the thief could open the "
                      "result: name the old backup first, and a new one with --like";
        return QH_EREFUSED;
    }
    memcpy(reseal->made.backup_key, like->directory->backup_key, RECOVERY_PUBLIC_SIZE);
    reseal->format = like->head.format;
    reseal->recovery_custody = like->directory->recovery_custody;
    reseal->shares_custody = like->directory->shares_custody;
    reseal->made.reseals = former_reseals(like->directory->former);
    reseal->made.exposes = theft_of(former) != 0 && theft_of(former) != theft_of(reseal->former);
    return derive_keys(reseal);
}

/* ---- the keys of partitions ---- */

/* A partition that the other backup has must get the same key as there. */
static unsigned choose_first_reseal(const struct reseal *reseal, const struct opener *like,
                                    const struct opener_partition *old)
{
    const struct opener_partition *same = opener_partition(like, old->id);

    if (same != NULL) {
        return same->first_reseal;
    }
    return old->first_reseal > 0 ? old->first_reseal
                                 : former_reseals(reseal->old->directory->former) + 1;
}

static QH_RESULT derive_partition_keys(struct reseal *reseal, const struct restored *like)
{
    SCOPED(opener_close) struct opener other = {.keyring = NULL};
    enum qh_err err = like != NULL ? opener_init(&other, like) : QH_OK;

    reseal->partitions = calloc(reseal->opener.partition_count + 1, sizeof *reseal->partitions);
    if (reseal->partitions == NULL) {
        return QH_ENOMEM;
    }
    for (size_t i = 0; err == QH_OK && i < reseal->opener.partition_count; i++) {
        const struct opener_partition *old = &reseal->opener.partitions[i];
        struct reseal_partition *partition = &reseal->partitions[i];

        partition->first_reseal = choose_first_reseal(reseal, &other, old);
        err = keyring_partition_seal_key(reseal->keyring, old->id_key, partition->first_reseal > 0,
                                         &partition->seal_key);
    }
    return err;
}

/* ---- the steps ---- */

static QH_RESULT prepare_keys(struct reseal *reseal, const struct reseal_wish *wish,
                              const char **ret_detail)
{
    enum qh_err err = opener_init(&reseal->opener, reseal->old);

    if (err == QH_OK) {
        err = renew_load(reseal->old, record_key_former(), &qhrec__former__descriptor,
                         &reseal->former);
    }
    if (err == QH_OK) {
        err = wish->like != NULL ? take_secrets(reseal, wish->like, ret_detail)
                                 : make_secrets(reseal, wish);
    }
    return err == QH_OK ? derive_partition_keys(reseal, wish->like) : err;
}

static QH_RESULT prepare_records(struct reseal *reseal, const struct reseal_wish *wish,
                                 const char **ret_detail)
{
    enum qh_err err = survey_renewed(reseal);

    if (err == QH_OK) {
        err = renew_records(reseal, wish, ret_detail);
    }
    if (err == QH_OK) {
        err = survey_records(reseal, ret_detail);
    }
    if (err == QH_OK && reseal->made.damaged_count > 0 && !wish->drop_damaged) {
        *ret_detail = explain_text("the backup has damaged records (%s): use another backup, or "
                                   "give them up with --drop-damaged",
                                   reseal->made.damaged);
        return QH_ECORRUPT;
    }
    return err;
}

QH_RESULT reseal_new(struct restored *old, const struct reseal_wish *wish,
                     struct reseal **ret_reseal, const char **ret_detail)
{
    struct reseal *reseal = calloc(1, sizeof *reseal);
    enum qh_err err;

    if (reseal == NULL) {
        return QH_ENOMEM;
    }
    reseal->old = old;
    reseal->format = (unsigned)number_max(old->head.format, formats_version(FEATURE_RESEAL));
    err = prepare_keys(reseal, wish, ret_detail);
    if (err == QH_OK) {
        err = prepare_records(reseal, wish, ret_detail);
    }
    if (err != QH_OK) {
        reseal_free(reseal);
        return err;
    }
    *ret_reseal = reseal;
    return QH_OK;
}

void reseal_free(struct reseal *reseal)
{
    if (reseal == NULL) {
        return;
    }
    for (size_t i = 0; reseal->partitions != NULL && i < reseal->opener.partition_count; i++) {
        secret_free(reseal->partitions[i].seal_key);
    }
    free(reseal->partitions);
    opener_close(&reseal->opener);
    wire_message_cleanup(&reseal->former);
    keyring_free(reseal->keyring);
    secret_free(reseal->master_key);
    secret_free(reseal->made.recovery);
    secret_free(reseal->made.unlock);
    secret_free(reseal->made.so_password);
    free(reseal->made.hosts);
    buffer_free(&reseal->made.ca_cert);
    free(reseal);
}

const struct reseal_made *reseal_made(const struct reseal *reseal)
{
    return &reseal->made;
}
