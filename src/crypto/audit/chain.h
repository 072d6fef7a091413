/* The chain of the audit trail. Each event has a link, which is a hash over the link before it and
 * the event. The head of a block (struct audit_head) has the block's last link and is signed with
 * Ed25519, so anybody with the public key can check all events offline. The signing key is derived
 * from the cluster master key, so only unlocked data nodes can sign.
 *
 * Pure. Thread: any. */
#ifndef QH_CRYPTO_AUDIT_CHAIN_H
#define QH_CRYPTO_AUDIT_CHAIN_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/secret.h"

/* Signs and checks statements with the audit key (Ed25519). The caller begins each statement with
 * its purpose, so that no signature is valid for another one. Pure. Thread: any. */
#define AUDIT_PUBLIC_SIZE 32u
#define AUDIT_SIGNATURE_SIZE 64u

/* @seed: 32 bytes. Errors: QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT statement_sign(const struct secret *seed, struct bytes statement,
                         uint8_t ret_signature[AUDIT_SIGNATURE_SIZE]);
QH_RESULT audit_public(const struct secret *seed, uint8_t ret_public[AUDIT_PUBLIC_SIZE]);
/* Errors: QH_ESIGNATURE. */
QH_RESULT statement_check(const uint8_t public[AUDIT_PUBLIC_SIZE], struct bytes statement,
                          struct bytes signature);

#define AUDIT_LINK_SIZE 32u

/* Compute the link of @event. @before: the link of the previous event, all zero for the first
 * one. */
void audit_link(const uint8_t before[AUDIT_LINK_SIZE], struct bytes event,
                uint8_t ret_link[AUDIT_LINK_SIZE]);

/* The signed head of a block. */
struct audit_head {
    uint8_t cluster[16];
    uint64_t block;
    uint64_t next_event;   /* the number of the event that comes after the block */
    uint64_t oldest_event; /* the first one that the cluster still has */
    uint64_t unix_ms;
    bool end; /* it was the last block at that time */
    uint8_t link[AUDIT_LINK_SIZE];
};

/* @seed: 32 bytes. Errors: QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT audit_sign(const struct secret *seed, const struct audit_head *head,
                     uint8_t ret_signature[AUDIT_SIGNATURE_SIZE]);
/* Errors: QH_ESIGNATURE. */
QH_RESULT audit_check(const uint8_t public[AUDIT_PUBLIC_SIZE], const struct audit_head *head,
                      struct bytes signature);

/* Compute the name that replaces the cluster's id in the heads of a chain with older events of
 * officers (AuditBlock of proto/audit.proto). With @role 0 it is the name for the end of a trail
 * that such chains precede, so that nobody can remove them as a whole. */
void audit_older_name(const uint8_t cluster[16], uint32_t role, uint64_t oldest_position,
                      uint8_t ret_name[16]);

#endif
