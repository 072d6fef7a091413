/* The table of parameter sets. */
#include "crypto/key/pq_set.h"

/* NIST's arc for signatures (3) and key encapsulation (4). */
#define OID(arc, last)                                      \
    {                                                       \
        0x60, 0x86, 0x48, 0x01, 0x65, 0x03, 0x04, arc, last \
    }

/* clang-format off */
static const struct pq_set sets[] = {
/* type, number, name, OID, sizes of: public key, private key, seed, output */
    {CKK_ML_DSA, CKP_ML_DSA_44, "ML-DSA-44", OID(3, 17), 1312, 2560, 32, 2420},
    {CKK_ML_DSA, CKP_ML_DSA_65, "ML-DSA-65", OID(3, 18), 1952, 4032, 32, 3309},
    {CKK_ML_DSA, CKP_ML_DSA_87, "ML-DSA-87", OID(3, 19), 2592, 4896, 32, 4627},
    {CKK_ML_KEM, CKP_ML_KEM_512, "ML-KEM-512", OID(4, 1), 800, 1632, 64, 768},
    {CKK_ML_KEM, CKP_ML_KEM_768, "ML-KEM-768", OID(4, 2), 1184, 2400, 64, 1088},
    {CKK_ML_KEM, CKP_ML_KEM_1024, "ML-KEM-1024", OID(4, 3), 1568, 3168, 64, 1568},
    {CKK_SLH_DSA, CKP_SLH_DSA_SHA2_128S, "SLH-DSA-SHA2-128s", OID(3, 20), 32, 64, 0, 7856},
    {CKK_SLH_DSA, CKP_SLH_DSA_SHA2_128F, "SLH-DSA-SHA2-128f", OID(3, 21), 32, 64, 0, 17088},
    {CKK_SLH_DSA, CKP_SLH_DSA_SHA2_192S, "SLH-DSA-SHA2-192s", OID(3, 22), 48, 96, 0, 16224},
    {CKK_SLH_DSA, CKP_SLH_DSA_SHA2_192F, "SLH-DSA-SHA2-192f", OID(3, 23), 48, 96, 0, 35664},
    {CKK_SLH_DSA, CKP_SLH_DSA_SHA2_256S, "SLH-DSA-SHA2-256s", OID(3, 24), 64, 128, 0, 29792},
    {CKK_SLH_DSA, CKP_SLH_DSA_SHA2_256F, "SLH-DSA-SHA2-256f", OID(3, 25), 64, 128, 0, 49856},
    {CKK_SLH_DSA, CKP_SLH_DSA_SHAKE_128S, "SLH-DSA-SHAKE-128s", OID(3, 26), 32, 64, 0, 7856},
    {CKK_SLH_DSA, CKP_SLH_DSA_SHAKE_128F, "SLH-DSA-SHAKE-128f", OID(3, 27), 32, 64, 0, 17088},
    {CKK_SLH_DSA, CKP_SLH_DSA_SHAKE_192S, "SLH-DSA-SHAKE-192s", OID(3, 28), 48, 96, 0, 16224},
    {CKK_SLH_DSA, CKP_SLH_DSA_SHAKE_192F, "SLH-DSA-SHAKE-192f", OID(3, 29), 48, 96, 0, 35664},
    {CKK_SLH_DSA, CKP_SLH_DSA_SHAKE_256S, "SLH-DSA-SHAKE-256s", OID(3, 30), 64, 128, 0, 29792},
    {CKK_SLH_DSA, CKP_SLH_DSA_SHAKE_256F, "SLH-DSA-SHAKE-256f", OID(3, 31), 64, 128, 0, 49856},
};
/* clang-format on */

#define SETS (sizeof sets / sizeof sets[0])

bool pq_set_is_type(CK_KEY_TYPE type)
{
    return type == CKK_ML_KEM || type == CKK_ML_DSA || type == CKK_SLH_DSA;
}

const struct pq_set *pq_set_find(CK_KEY_TYPE type, CK_ULONG number)
{
    for (size_t i = 0; i < SETS; i++) {
        if (sets[i].type == type && sets[i].number == number) {
            return &sets[i];
        }
    }
    return NULL;
}

const struct pq_set *pq_set_of_oid(struct bytes oid)
{
    for (size_t i = 0; i < SETS; i++) {
        if (bytes_compare(oid, (struct bytes){sets[i].oid, PQ_OID_SIZE}) == 0) {
            return &sets[i];
        }
    }
    return NULL;
}
