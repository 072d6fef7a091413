/* Links and signatures of the audit trail. */
#include "crypto/audit/chain.h"

#include <sodium.h>

#include "base/assert.h"

/* These strings give each hash and signature its own domain. */
static const char link_purpose[] = "quadhsm audit link 1";
static const char head_purpose[] = "quadhsm audit head 1";
static const char older_purpose[] = "quadhsm audit older 1";

#define HEAD_SIZE (sizeof head_purpose + 16u + 4u * 8u + 1u + AUDIT_LINK_SIZE)

void audit_link(const uint8_t before[AUDIT_LINK_SIZE], struct bytes event,
                uint8_t ret_link[AUDIT_LINK_SIZE])
{
    crypto_generichash_state state;

    (void)crypto_generichash_init(&state, NULL, 0, AUDIT_LINK_SIZE);
    (void)crypto_generichash_update(&state, (const uint8_t *)link_purpose, sizeof link_purpose);
    (void)crypto_generichash_update(&state, before, AUDIT_LINK_SIZE);
    (void)crypto_generichash_update(&state, event.base, event.size);
    (void)crypto_generichash_final(&state, ret_link, AUDIT_LINK_SIZE);
}

static void write_head(const struct audit_head *head, uint8_t ret_bytes[HEAD_SIZE])
{
    struct bytes_writer writer;

    bytes_writer_init(&writer, ret_bytes, HEAD_SIZE);
    bytes_write_span(&writer, head_purpose, sizeof head_purpose);
    bytes_write_span(&writer, head->cluster, sizeof head->cluster);
    bytes_write_u64(&writer, head->block);
    bytes_write_u64(&writer, head->next_event);
    bytes_write_u64(&writer, head->oldest_event);
    bytes_write_u64(&writer, head->unix_ms);
    bytes_write_u8(&writer, head->end);
    bytes_write_span(&writer, head->link, sizeof head->link);
    QH_ASSERT(!writer.failed && writer.size == HEAD_SIZE);
}

QH_RESULT audit_sign(const struct secret *seed, const struct audit_head *head,
                     uint8_t ret_signature[AUDIT_SIGNATURE_SIZE])
{
    uint8_t bytes[HEAD_SIZE];

    write_head(head, bytes);
    return statement_sign(seed, (struct bytes){bytes, sizeof bytes}, ret_signature);
}

QH_RESULT audit_check(const uint8_t public[AUDIT_PUBLIC_SIZE], const struct audit_head *head,
                      struct bytes signature)
{
    uint8_t bytes[HEAD_SIZE];

    write_head(head, bytes);
    return statement_check(public, (struct bytes){bytes, sizeof bytes}, signature);
}

void audit_older_name(const uint8_t cluster[16], uint32_t role, uint64_t oldest_position,
                      uint8_t ret_name[16])
{
    uint8_t bytes[sizeof older_purpose + 16u + 4u + 8u];
    struct bytes_writer writer;

    bytes_writer_init(&writer, bytes, sizeof bytes);
    bytes_write_span(&writer, older_purpose, sizeof older_purpose);
    bytes_write_span(&writer, cluster, 16);
    bytes_write_u32(&writer, role);
    bytes_write_u64(&writer, oldest_position);
    (void)crypto_generichash(ret_name, 16, bytes, sizeof bytes, NULL, 0);
}

/* ---- statements ---- */

static QH_RESULT open_key(const struct secret *seed, uint8_t ret_public[AUDIT_PUBLIC_SIZE],
                          struct secret **ret_key)
{
    struct secret *key;
    enum qh_err err = secret_new(crypto_sign_SECRETKEYBYTES, &key);

    QH_ASSERT(secret_size(seed) == crypto_sign_SEEDBYTES);
    if (err == QH_OK) {
        (void)crypto_sign_seed_keypair(ret_public, secret_bytes(key), secret_view(seed));
        *ret_key = key;
    }
    return err;
}

QH_RESULT statement_sign(const struct secret *seed, struct bytes statement,
                         uint8_t ret_signature[AUDIT_SIGNATURE_SIZE])
{
    SECRET_SCOPED struct secret *key = NULL;
    uint8_t public[AUDIT_PUBLIC_SIZE];
    enum qh_err err = open_key(seed, public, &key);

    if (err == QH_OK) {
        (void)crypto_sign_detached(ret_signature, NULL, statement.base, statement.size,
                                   secret_view(key));
    }
    return err;
}

QH_RESULT audit_public(const struct secret *seed, uint8_t ret_public[AUDIT_PUBLIC_SIZE])
{
    SECRET_SCOPED struct secret *key = NULL;

    return open_key(seed, ret_public, &key);
}

QH_RESULT statement_check(const uint8_t public[AUDIT_PUBLIC_SIZE], struct bytes statement,
                          struct bytes signature)
{
    return signature.size == AUDIT_SIGNATURE_SIZE &&
                   crypto_sign_verify_detached(signature.base, statement.base, statement.size,
                                               public) == 0
               ? QH_OK
               : QH_ESIGNATURE;
}
