/* Applies the rules of a partition: which keys may be made, and how they may be used. Pure. Thread:
 * any.
 *
 * A key that is shorter than the rules require can still decrypt, unwrap and verify. Otherwise a
 * stricter rule would make existing data unreadable. Other rules have no exception.
 *
 * Errors of all functions: QH_EMECHANISM, QH_EKEYSIZE, QH_ECURVE, as if the partition did not
 * support the mechanism, size or curve, and QH_EDATA if the signed data is not an approved hash.
 * *ret_why then says which rule forbids it and who can change this rule. It is unchanged
 * otherwise. */
#ifndef QH_HSM_RULES_JUDGE_H
#define QH_HSM_RULES_JUDGE_H

#include "hsm/object.h"
#include "hsm/rules.h"

/* May keys be made by this mechanism? @flag: CKF_GENERATE or CKF_GENERATE_KEY_PAIR. @bits: of an
 * RSA modulus; 0: not known yet. */
QH_RESULT rules_judge_generate(const struct rules *rules, CK_MECHANISM_TYPE type, CK_FLAGS flag,
                               unsigned bits, const char **ret_why);

/* May this new object be created? Objects that are not keys always may. */
QH_RESULT rules_judge_made(const struct rules *rules, const struct object *object,
                           const char **ret_why);

/* May the partition make and hand out keys with CKA_QUADHSM_HAND_OUT? Errors: QH_EPOLICY. */
QH_RESULT rules_judge_hand_out(const struct rules *rules, const char **ret_why);

/* May @key be used like this? @data: the data to sign, verify, encrypt or decrypt, if all of it is
 * available; empty otherwise. */
QH_RESULT rules_judge_use(const struct rules *rules, const struct object *key, enum object_use use,
                          const struct mech_params *params, struct bytes data,
                          const char **ret_why);

/* May a key with bytes of @origin do this? A key that the rules forbid does not become stronger by
 * known bytes that are added to it. Errors: as rules_judge_made(). */
QH_RESULT rules_judge_origin(const struct rules *rules, const struct object *origin,
                             enum object_use use, const char **ret_why);

#endif
