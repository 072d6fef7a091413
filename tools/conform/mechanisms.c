/* Runs all exercises of one mechanism, and compares their uses with the flags that the token lists.
 */
#include "tools/conform/conform.h"

#include <stdio.h>

#define MESSAGE_USES                                                                     \
    (CKF_MESSAGE_ENCRYPT | CKF_MESSAGE_DECRYPT | CKF_MESSAGE_SIGN | CKF_MESSAGE_VERIFY | \
     CKF_MULTI_MESSAGE)
#define USAGE_OF_VERSION_3 (MESSAGE_USES | CKF_ENCAPSULATE | CKF_DECAPSULATE)
#define ALL_USES                                                                         \
    (CKF_ENCRYPT | CKF_DECRYPT | CKF_DIGEST | CKF_SIGN | CKF_SIGN_RECOVER | CKF_VERIFY | \
     CKF_VERIFY_RECOVER | CKF_GENERATE | CKF_GENERATE_KEY_PAIR | CKF_WRAP | CKF_UNWRAP | \
     CKF_DERIVE | USAGE_OF_VERSION_3)

/* A token refuses each use that it does not list for the mechanism. */
static void refuse_others(CK_MECHANISM_TYPE type, CK_FLAGS flags)
{
    CK_MECHANISM *mechanism = usual_mechanism(type);
    CK_SESSION_HANDLE session = conform.session;
    CK_OBJECT_HANDLE key = pair_imported(P_256)->private, made;

    if ((flags & CKF_DIGEST) == 0) {
        expect_rv(P11->C_DigestInit(session, mechanism), CKR_MECHANISM_INVALID, "C_DigestInit");
    }
    if ((flags & CKF_SIGN) == 0) {
        expect_rv(P11->C_SignInit(session, mechanism, key), CKR_MECHANISM_INVALID, "C_SignInit");
    }
    if ((flags & CKF_VERIFY) == 0) {
        expect_rv(P11->C_VerifyInit(session, mechanism, key), CKR_MECHANISM_INVALID,
                  "C_VerifyInit");
    }
    if ((flags & CKF_ENCRYPT) == 0) {
        expect_rv(P11->C_EncryptInit(session, mechanism, key), CKR_MECHANISM_INVALID,
                  "C_EncryptInit");
    }
    if ((flags & CKF_DECRYPT) == 0) {
        expect_rv(P11->C_DecryptInit(session, mechanism, key), CKR_MECHANISM_INVALID,
                  "C_DecryptInit");
    }
    if ((flags & CKF_DERIVE) == 0) {
        expect_rv(P11->C_DeriveKey(session, mechanism, key, NULL, 0, &made), CKR_MECHANISM_INVALID,
                  "C_DeriveKey");
    }
    if ((flags & CKF_GENERATE) == 0) {
        expect_rv(P11->C_GenerateKey(session, mechanism, NULL, 0, &made), CKR_MECHANISM_INVALID,
                  "C_GenerateKey");
    }
}

/* Quadhsm uses 3DES only to read old data, and only if the partition's rules allow it. */
static bool is_triple_des(CK_MECHANISM_TYPE type)
{
    return type >= CKM_DES3_KEY_GEN && type <= CKM_DES3_CMAC;
}

static CK_FLAGS run_exercises(CK_MECHANISM_TYPE type, const CK_MECHANISM_INFO *info)
{
    CK_FLAGS done = exercise_post_quantum(type);

    if (has_uses(CKF_DIGEST)) {
        done |= exercise_digest(type);
    }
    if (has_uses(CKF_SIGN)) {
        done |= exercise_sign(type) | exercise_mac(type, info);
    }
    if (has_uses(CKF_ENCRYPT | CKF_DECRYPT)) {
        done |= exercise_cipher(type);
    }
    if (has_uses(CKF_MESSAGE_ENCRYPT | CKF_MESSAGE_DECRYPT)) {
        done |= exercise_message_cipher(type);
    }
    if (has_uses(CKF_WRAP | CKF_UNWRAP)) {
        done |= exercise_wrap(type);
    }
    if (has_uses(CKF_DERIVE)) {
        done |= exercise_derive(type);
    }
    if (has_uses(CKF_GENERATE) || has_uses(CKF_GENERATE_KEY_PAIR)) {
        done |= exercise_generate(type, info);
    }
    return done & conform.uses;
}

void exercise_mechanism(CK_MECHANISM_TYPE type)
{
    CK_MECHANISM_INFO info = {0, 0, 0}; /* SoftHSM 2.6 adds some flags to the old value. */
    CK_FLAGS listed, done;
    CK_RV rv;

    if (options.quadhsm && is_triple_des(type)) {
        printf("not exercised: %s: needs a partition that allows 3DES\n", mechanism_name(type));
        return;
    }
    rv = P11->C_GetMechanismInfo(conform.slot, type, &info);
    if (rv != CKR_OK) {
        expect_rv(rv, CKR_OK, "C_GetMechanismInfo");
        return;
    }
    listed = info.flags & ALL_USES;
    /* Quadhsm gets all exercises, so that a flag that is missing from its list is also found. */
    conform.uses = options.quadhsm ? ALL_USES : listed;
    if (!conform.version_3) {
        conform.uses &= ~USAGE_OF_VERSION_3;
    }
    if (type == CKM_RSA_PKCS_OAEP || type == CKM_RSA_AES_KEY_WRAP) {
        choose_oaep();
    }
    done = run_exercises(type, &info);
    if (done == 0) {
        report_subject("");
        skip("qh-conform has no exercise for this mechanism");
        return;
    }
    about("flags");
    expect((done & ~listed) == 0, "the token lists the flags 0x%lx", done & ~listed);
    if ((listed & ~done) != 0) {
        skip("qh-conform has no exercise for the flags 0x%lx", listed & ~done);
    }
    about("unlisted uses");
    if (need_imported(P_256)) {
        refuse_others(type, info.flags);
    }
}
