/* Verifies all signatures of a trace. */
#include "history/check.h"

#include <openssl/evp.h>
#include <openssl/x509.h>
#include <pthread.h>
#include <sodium.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/scoped.h"
#include "crypto/core/der.h"

#define THREADS_MAX 64u

enum answer { RIGHT, WRONG, UNCHECKED };

/* One thread's share of the signatures, which are sorted by key. */
struct part {
    const struct trace *trace;
    const uint32_t *order;
    uint32_t begin, end;
    uint8_t *answers; /* of all signatures */
    bool has_thread;
    pthread_t thread;
};

/* @context holds the key and is reused for all of its signatures, because OpenSSL takes longer to
 * set up a context than to verify. */
static bool verify(const struct trace *trace, const struct trace_signature *signature,
                   EVP_PKEY_CTX *context)
{
    struct line_call call = {.client = trace->clients.list[signature->client],
                             .number = signature->number};
    uint8_t room[DER_PAIR_ROOM], digest[crypto_hash_sha256_BYTES];
    char data[LINE_DATA_ROOM];
    size_t size = line_signed_data(&call, data);
    struct bytes der = der_from_pair((struct bytes){signature->bytes, LINE_SIGNATURE_SIZE}, room);

    (void)crypto_hash_sha256(digest, (const uint8_t *)data, size);
    return EVP_PKEY_verify(context, der.base, der.size, digest, sizeof digest) == 1;
}

/* Returns NULL if OpenSSL cannot verify with @public_key. */
static EVP_PKEY_CTX *open_key(const struct trace_public *public_key)
{
    const uint8_t *at = public_key->bytes;
    EVP_PKEY *key = public_key->size > 0 ? d2i_PUBKEY(NULL, &at, public_key->size) : NULL;
    EVP_PKEY_CTX *context = key != NULL ? EVP_PKEY_CTX_new(key, NULL) : NULL;

    EVP_PKEY_free(key); /* the context keeps a reference */
    if (context != NULL && EVP_PKEY_verify_init(context) != 1) {
        EVP_PKEY_CTX_free(context);
        context = NULL;
    }
    return context;
}

static void *verify_part(void *data)
{
    struct part *part = data;
    const struct trace *trace = part->trace;
    EVP_PKEY_CTX *context = NULL;
    uint32_t of_key = TAGS_NONE;

    for (uint32_t i = part->begin; i < part->end; i++) {
        const struct trace_signature *signature = &trace->signatures[part->order[i]];
        const struct trace_public *public_key = &trace->public_keys[signature->key];

        if (signature->key != of_key) {
            EVP_PKEY_CTX_free(context);
            context = open_key(public_key);
            of_key = signature->key;
        }
        part->answers[part->order[i]] = public_key->size == 0 ? UNCHECKED
                                        : context != NULL && verify(trace, signature, context)
                                            ? RIGHT
                                            : WRONG;
    }
    EVP_PKEY_CTX_free(context);
    return NULL;
}

static void verify_all(const struct part *whole)
{
    struct part parts[THREADS_MAX];
    long processors = sysconf(_SC_NPROCESSORS_ONLN);
    uint32_t count = processors < 1             ? 1
                     : processors > THREADS_MAX ? THREADS_MAX
                                                : (uint32_t)processors;

    for (uint32_t i = 0; i < count; i++) {
        parts[i] = *whole;
        parts[i].begin = (uint32_t)((uint64_t)whole->end * i / count);
        parts[i].end = (uint32_t)((uint64_t)whole->end * (i + 1) / count);
        parts[i].has_thread =
            i > 0 && pthread_create(&parts[i].thread, NULL, verify_part, &parts[i]) == 0;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (parts[i].has_thread) {
            (void)pthread_join(parts[i].thread, NULL);
        } else {
            (void)verify_part(&parts[i]);
        }
    }
}

static int compare_keys(const void *left, const void *right, void *data)
{
    const struct trace_signature *list = data;
    uint32_t a = *(const uint32_t *)left, b = *(const uint32_t *)right;

    return list[a].key != list[b].key ? (list[a].key < list[b].key ? -1 : 1) : (a > b) - (a < b);
}

static void count_answers(const struct trace *trace, const uint8_t *answers,
                          struct findings *findings, struct signatures_result *result)
{
    for (uint32_t i = 0; i < trace->signature_count; i++) {
        const struct trace_signature *signature = &trace->signatures[i];

        result->right += answers[i] == RIGHT;
        result->unchecked += answers[i] == UNCHECKED;
        if (answers[i] == WRONG) {
            result->wrong++;
            findings_add_line(findings, FINDING_SIGNATURE, signature->key, signature->file,
                              signature->line);
        }
    }
}

QH_RESULT signatures_check(const struct trace *trace, struct findings *findings,
                           struct signatures_result *ret_result)
{
    MEMORY_SCOPED uint32_t *order = malloc((trace->signature_count + 1) * sizeof *order);
    MEMORY_SCOPED uint8_t *answers = malloc(trace->signature_count + 1);
    struct part whole = {
        .trace = trace, .order = order, .end = trace->signature_count, .answers = answers};

    if (order == NULL || answers == NULL) {
        return QH_ENOMEM;
    }
    for (uint32_t i = 0; i < trace->signature_count; i++) {
        order[i] = i;
    }
    if (trace->signature_count > 0) {
        qsort_r(order, trace->signature_count, sizeof *order, compare_keys, trace->signatures);
    }
    verify_all(&whole);
    *ret_result = (struct signatures_result){0};
    count_answers(trace, answers, findings, ret_result);
    return QH_OK;
}
