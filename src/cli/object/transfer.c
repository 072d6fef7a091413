/* Wraps keys locally and unwraps them in a partition. See transfer.h. */
#include "cli/object/transfer.h"

#include <stdlib.h>

#include "base/cryptoki.h"
#include "cli/core/pace.h"
#include "cli/term/progress.h"
#include "crypto/mech/mech.h"

#define AES_BITS 256u

struct quadhsm_mechanism transfer_mechanism(uint64_t hash)
{
    return (struct quadhsm_mechanism){.type = CKM_RSA_AES_KEY_WRAP,
                                      .hash = hash,
                                      .mgf = quadhsm_mechanism_oaep(hash).mgf,
                                      .key_bits = AES_BITS};
}

/* The role co cannot read the rules. A node refuses a size before it computes anything. */
int transfer_generate(struct quadhsm_token *token, unsigned bits, const struct attrlist *both,
                      struct quadhsm_object **ret_public, struct quadhsm_object **ret_private)
{
    static const unsigned sizes[] = {3072, 4096, 6144, KEY_RSA_BITS_MAX};
    const struct quadhsm_mechanism mechanism = {.type = CKM_RSA_PKCS_KEY_PAIR_GEN};
    size_t count = bits > 0 ? 1 : sizeof(sizes) / sizeof(sizes[0]);
    struct attrlist private =
        *ATTRLIST(quadhsm_flag(CKA_PRIVATE, true), quadhsm_flag(CKA_SENSITIVE, true),
                  quadhsm_flag(CKA_EXTRACTABLE, false), quadhsm_flag(CKA_SIGN, false),
                  quadhsm_flag(CKA_DECRYPT, false), quadhsm_flag(CKA_UNWRAP, true));
    int err = QUADHSM_EKEYSIZE;

    attrlist_add_all(&private, both);
    for (size_t i = 0; i < count && err == QUADHSM_EKEYSIZE; i++) {
        struct attrlist public =
            *ATTRLIST(quadhsm_flag(CKA_PRIVATE, false), quadhsm_flag(CKA_VERIFY, false),
                      quadhsm_flag(CKA_ENCRYPT, false), quadhsm_flag(CKA_WRAP, true),
                      quadhsm_bytes(CKA_PUBLIC_EXPONENT, "\x01\x00\x01", 3));

        attrlist_add_all(&public, both);
        attrlist_add_number(&public, CKA_MODULUS_BITS, bits > 0 ? bits : sizes[i]);
        err = quadhsm_generate_pair(token, &mechanism, public.list, public.count, private.list,
                                    private.count, ret_public, ret_private);
    }
    return err;
}

static QH_RESULT open_public(struct transfer *transfer)
{
    struct key_public public = {.block = NULL};
    enum qh_err err;

    transfer->modulus = attribute_bytes(transfer->public, CKA_MODULUS);
    transfer->exponent = attribute_bytes(transfer->public, CKA_PUBLIC_EXPONENT);
    err = key_import_rsa_public(transfer->modulus, transfer->exponent, &public);
    if (err == QH_OK) {
        err = key_open(CKO_PUBLIC_KEY, CKK_RSA, public.spki, &transfer->key);
    }
    free(public.block);
    return err;
}

int transfer_begin(struct cli *cli, struct quadhsm_token *token, struct transfer *transfer)
{
    struct progress *progress =
        progress_begin(&cli->output, true, "the cluster makes a pair for the transfer");
    int err = transfer_generate(token, 0, ATTRLIST(quadhsm_flag(CKA_TOKEN, false)),
                                &transfer->public, &transfer->private);

    progress_end(progress);
    transfer->token = token;
    if (err == QUADHSM_OK) {
        err = (int)open_public(transfer);
    }
    if (err != QUADHSM_OK) {
        return cli_fail(cli, err, "making a key pair for the transfer%s",
                        err == QUADHSM_EMECHANISM
                            ? ", which needs CKM_RSA_PKCS_KEY_PAIR_GEN and CKM_RSA_AES_KEY_WRAP"
                            : "");
    }
    return EXIT_DONE;
}

void transfer_end(struct transfer *transfer)
{
    key_free(transfer->key);
    quadhsm_object_free(transfer->public);
    quadhsm_object_free(transfer->private);
}

int transfer_key(struct transfer *transfer, const struct secret *plain,
                 const struct attrlist *attributes, struct quadhsm_object **ret_object)
{
    const struct mech_params params = {.type = CKM_RSA_AES_KEY_WRAP,
                                       .hash = CKM_SHA256,
                                       .mgf = CKG_MGF1_SHA256,
                                       .key_bits = AES_BITS};
    struct bytes bytes = cli_span(plain);
    size_t room = mech_wrapped_size(transfer->key, &params, bytes.size);
    MEMORY_SCOPED uint8_t *wrapped = room > 0 ? malloc(room) : NULL;
    size_t size = 0;
    int err = QUADHSM_ENOMEM;

    if (wrapped != NULL) {
        err = (int)mech_wrap(transfer->key, &params, bytes, wrapped, room, &size);
    }
    if (err == QUADHSM_OK) {
        struct quadhsm_mechanism how = transfer_mechanism(params.hash);
        struct pace pace = {0};

        do {
            err = quadhsm_unwrap(transfer->token, transfer->private, &how, wrapped, size,
                                 attributes->list, attributes->count, ret_object);
        } while (pace_waits(&pace, err));
    }
    return err;
}
