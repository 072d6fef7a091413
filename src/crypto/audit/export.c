/* The signed members and the mark of an export. */
#include "crypto/audit/export.h"

#include <sodium.h>
#include <string.h>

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
    uint8_t statement[STATEMENT_SIZE];

    write_statement(members, statement);
    return statement_sign(seed, (struct bytes){statement, sizeof statement}, ret_signature);
}

QH_RESULT audit_export_check(const uint8_t public[AUDIT_PUBLIC_SIZE],
                             const struct audit_members *members, struct bytes signature)
{
    uint8_t statement[STATEMENT_SIZE];

    write_statement(members, statement);
    return statement_check(public, (struct bytes){statement, sizeof statement}, signature);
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
