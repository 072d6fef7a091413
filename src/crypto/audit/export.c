/* The signed members and the mark of an export. */
#include "crypto/audit/export.h"

#include <sodium.h>
#include <string.h>

#include "base/assert.h"

static const char members_purpose[] = "quadhsm export members 1";
static const char mark_purpose[] = "quadhsm export mark 1";

#define DIGEST_SIZE 32u
#define STATEMENT_SIZE (sizeof members_purpose + 2u * DIGEST_SIZE)

static void write_statement(const struct audit_members *members,
                            uint8_t ret_statement[STATEMENT_SIZE])
{
    uint8_t *digests = ret_statement + sizeof members_purpose;
    crypto_generichash_state state;

    memcpy(ret_statement, members_purpose, sizeof members_purpose);
    (void)crypto_generichash(digests, DIGEST_SIZE, members->end_signature.base,
                             members->end_signature.size, NULL, 0);
    (void)crypto_generichash_init(&state, NULL, 0, DIGEST_SIZE);
    for (size_t i = 0; i < members->count; i++) {
        (void)crypto_generichash_update(&state, (const uint8_t *)members->names[i],
                                        strlen(members->names[i]) + 1);
    }
    (void)crypto_generichash_final(&state, digests + DIGEST_SIZE, DIGEST_SIZE);
}

QH_RESULT audit_export_sign(const struct secret *seed, const struct audit_members *members,
                            uint8_t ret_signature[AUDIT_SIGNATURE_SIZE])
{
    SECRET_SCOPED struct secret *key = NULL;
    uint8_t public[AUDIT_PUBLIC_SIZE], statement[STATEMENT_SIZE];
    enum qh_err err = secret_new(crypto_sign_SECRETKEYBYTES, &key);

    QH_ASSERT(secret_size(seed) == crypto_sign_SEEDBYTES);
    if (err == QH_OK) {
        (void)crypto_sign_seed_keypair(public, secret_bytes(key), secret_view(seed));
        write_statement(members, statement);
        (void)crypto_sign_detached(ret_signature, NULL, statement, sizeof statement,
                                   secret_view(key));
    }
    return err;
}

QH_RESULT audit_export_check(const uint8_t public[AUDIT_PUBLIC_SIZE],
                             const struct audit_members *members, struct bytes signature)
{
    uint8_t statement[STATEMENT_SIZE];

    write_statement(members, statement);
    return signature.size == AUDIT_SIGNATURE_SIZE &&
                   crypto_sign_verify_detached(signature.base, statement, sizeof statement,
                                               public) == 0
               ? QH_OK
               : QH_ESIGNATURE;
}

uint64_t audit_export_mark(struct bytes end_signature)
{
    crypto_generichash_state state;
    uint8_t digest[DIGEST_SIZE];
    struct bytes_reader reader;
    uint64_t mark;

    (void)crypto_generichash_init(&state, NULL, 0, sizeof digest);
    (void)crypto_generichash_update(&state, (const uint8_t *)mark_purpose, sizeof mark_purpose);
    (void)crypto_generichash_update(&state, end_signature.base, end_signature.size);
    (void)crypto_generichash_final(&state, digest, sizeof digest);
    bytes_reader_init(&reader, digest, sizeof digest);
    mark = bytes_read_u64(&reader);
    return mark != 0 ? mark : 1;
}
