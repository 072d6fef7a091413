/* Names of chains, and signatures of receipts. */
#include "crypto/audit/usage.h"

#include <sodium.h>
#include <string.h>

static const char name_purpose[] = "quadhsm uses chain 1";
static const char receipt_purpose[] = "quadhsm use receipt 1";

void audit_usage_name(const uint8_t cluster[16], const char *node,
                      const uint8_t chain[AUDIT_CHAIN_SIZE], uint8_t ret_name[16])
{
    crypto_generichash_state state;

    (void)crypto_generichash_init(&state, NULL, 0, 16);
    (void)crypto_generichash_update(&state, (const uint8_t *)name_purpose, sizeof name_purpose);
    (void)crypto_generichash_update(&state, cluster, 16);
    (void)crypto_generichash_update(&state, chain, AUDIT_CHAIN_SIZE);
    (void)crypto_generichash_update(&state, (const uint8_t *)node, strlen(node));
    (void)crypto_generichash_final(&state, ret_name, 16);
}

/* The size of the signed statement. No other statement that this key signs has the same size. */
#define STATEMENT_SIZE (sizeof receipt_purpose + 32u)

static void write_statement(struct bytes body, uint8_t ret_statement[STATEMENT_SIZE])
{
    memcpy(ret_statement, receipt_purpose, sizeof receipt_purpose);
    (void)crypto_generichash(ret_statement + sizeof receipt_purpose, 32, body.base, body.size, NULL,
                             0);
}

QH_RESULT audit_receipt_sign(const struct secret *seed, struct bytes body,
                             uint8_t ret_signature[AUDIT_SIGNATURE_SIZE])
{
    uint8_t statement[STATEMENT_SIZE];

    write_statement(body, statement);
    return statement_sign(seed, (struct bytes){statement, sizeof statement}, ret_signature);
}

QH_RESULT audit_receipt_check(const uint8_t public[AUDIT_PUBLIC_SIZE], struct bytes body,
                              struct bytes signature)
{
    uint8_t statement[STATEMENT_SIZE];

    write_statement(body, statement);
    return statement_check(public, (struct bytes){statement, sizeof statement}, signature);
}
