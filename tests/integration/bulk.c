/* Calls quadhsm_use_many() on a real cluster, for tests/operate/run-bulk.sh and the upgrades.
 *
 *   qh-bulk PARTITION PIN mixed              all kinds, keys and errors in one call
 *   qh-bulk PARTITION PIN churn              100,000 uses by name
 *   qh-bulk PARTITION PIN sign LABEL COUNT   prints the runs of equal results; item N has the
 *                                            reference item-N
 *   qh-bulk PARTITION PIN crowd LABEL COUNT  so many threads sign until they lack an approval;
 *                                            prints the number of signatures
 *   qh-bulk PARTITION PIN load LABEL         signs until SIGTERM, also with the key named mac,
 *                                            and prints a line for each round
 *
 * It logs in as cu, and exits with 1 at its first surprise. */
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/quadhsm.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define EXPECT(call, expected) expect(call, QUADHSM_##expected, #call, __LINE__)
#define HOLDS(condition) expect((condition) ? 0 : QUADHSM_EINVAL, 0, #condition, __LINE__)
#define ITEMS_MAX 1000u
#define ROOM 300u
#define CROWD_TIMEOUT_MS 300000u /* a call may wait for all 400 commits, on a slow disk */
#define MEBIBYTE 1048576u

static struct quadhsm_token *token;
static struct quadhsm_item items[ITEMS_MAX];
static struct {
    char text[24];
    uint8_t out[ROOM];
    char detail[200];
} buffers[ITEMS_MAX];
static volatile sig_atomic_t stopping;

static void expect(int error, int expected, const char *what, int line)
{
    if (error != expected) {
        (void)fprintf(stderr, "line %d: %s: %s. %s\n", line, what, quadhsm_error_message(error),
                      quadhsm_error_detail());
        exit(EXIT_FAILURE);
    }
}

static struct quadhsm_object *find(uint64_t class, const char *label)
{
    struct quadhsm_object *key = NULL;

    EXPECT(quadhsm_find_key(token, class, label, &key), OK);
    return key;
}

/* Item @i works on the text item-@i. */
static struct quadhsm_item *item_at(size_t i, enum quadhsm_use_kind kind,
                                    const struct quadhsm_mechanism *mechanism)
{
    size_t size = (size_t)snprintf(buffers[i].text, sizeof buffers[i].text, "item-%zu", i);

    items[i] = (struct quadhsm_item){
        .use = {.kind = kind, .mechanism = mechanism, .data = buffers[i].text, .data_size = size},
        .out = buffers[i].out,
        .room = ROOM,
        .reference = buffers[i].text,
        .detail = buffers[i].detail,
        .detail_room = sizeof buffers[i].detail};
    return &items[i];
}

static void turn_to_verify(struct quadhsm_item *item)
{
    item->use.kind = QUADHSM_VERIFY;
    item->use.signature = item->out;
    item->use.signature_size = item->used.size;
}

/* ---- mixed ---- */

static void signatures_of_several_keys(void)
{
    static const char *const names[] = {"rsa", "ec", "ed", "mac"};
    const struct quadhsm_mechanism mechanisms[] = {
        quadhsm_mechanism_pss(QUADHSM_CKM_SHA256), quadhsm_mechanism_of(QUADHSM_CKM_ECDSA_SHA256),
        quadhsm_mechanism_of(QUADHSM_CKM_EDDSA), quadhsm_mechanism_of(QUADHSM_CKM_SHA256_HMAC)};
    const size_t count = 300;

    for (size_t i = 0; i < count; i++) {
        item_at(i, QUADHSM_SIGN, &mechanisms[i % 4])->use.name = names[i % 4];
    }
    EXPECT(quadhsm_use_many(token, items, count), OK);
    for (size_t i = 0; i < count; i++) {
        struct quadhsm_used used;

        HOLDS(items[i].used.version == 1);
        turn_to_verify(&items[i]);
        EXPECT(quadhsm_use_name(token, &items[i].use, NULL, 0, &used), OK);
        buffers[i].text[0] ^= (char)(i % 7 == 3);
    }
    EXPECT(quadhsm_use_many(token, items, count), ESIGNATURE);
    for (size_t i = 0; i < count; i++) {
        HOLDS(items[i].error == (i % 7 == 3 ? QUADHSM_ESIGNATURE : QUADHSM_OK));
    }
}

/* Every third item names its key. The others have the object of version 1. */
static void ciphertexts_in_place(const struct quadhsm_object *first)
{
    const struct quadhsm_mechanism gcm = quadhsm_mechanism_gcm_random("aad", 3);

    for (size_t i = 0; i < ITEMS_MAX; i++) {
        struct quadhsm_item *item = item_at(i, QUADHSM_ENCRYPT, &gcm);

        item->use.name = i % 3 == 0 ? "aes" : NULL;
        item->key = i % 3 == 0 ? NULL : first;
    }
    EXPECT(quadhsm_use_many(token, items, ITEMS_MAX), OK);
    for (size_t i = 0; i < ITEMS_MAX; i++) {
        HOLDS(items[i].used.size == items[i].use.data_size + 28);
        HOLDS(items[i].used.version == (i % 3 == 0 ? 2 : 0));
        items[i].use = (struct quadhsm_use){.kind = QUADHSM_DECRYPT,
                                            .name = "aes",
                                            .version = i % 3 == 0 ? 2 : 1,
                                            .mechanism = &gcm,
                                            .data = items[i].out,
                                            .data_size = items[i].used.size};
        items[i].key = NULL;
    }
    EXPECT(quadhsm_use_many(token, items, ITEMS_MAX), OK);
    for (size_t i = 0; i < ITEMS_MAX; i++) {
        HOLDS(items[i].used.size == strlen(buffers[i].text));
        HOLDS(memcmp(items[i].out, buffers[i].text, items[i].used.size) == 0);
    }
}

static void errors_stay_with_their_items(const struct quadhsm_object *mac, const uint8_t *large)
{
    static const int expected[] = {QUADHSM_OK,        QUADHSM_ENOTFOUND, QUADHSM_EROOM,
                                   QUADHSM_EINVAL,    QUADHSM_EINVAL,    QUADHSM_EMECHANISM,
                                   QUADHSM_EDATASIZE, QUADHSM_OK,        QUADHSM_OK,
                                   QUADHSM_ENOTFOUND, QUADHSM_ELIMIT,    QUADHSM_OK};
    const struct quadhsm_mechanism hmac = quadhsm_mechanism_of(QUADHSM_CKM_SHA256_HMAC);
    const struct quadhsm_mechanism unknown = quadhsm_mechanism_of(0x7777);
    const struct quadhsm_mechanism huge = quadhsm_mechanism_gcm_random(large, 3 * (size_t)MEBIBYTE);

    for (size_t i = 0; i < COUNT(expected); i++) {
        item_at(i, QUADHSM_SIGN, &hmac)->use.name = "mac";
    }
    items[1].use.name = "nobody";
    items[2].room = 31;
    items[3].key = mac;
    items[4].use.mechanism = NULL;
    items[5].use.mechanism = &unknown;
    for (size_t i = 6; i <= 8; i++) {
        items[i].use.data = large;
        items[i].use.data_size = MEBIBYTE + (i != 7);
    }
    items[8].use.name = NULL;
    items[8].key = mac;
    items[9].use.version = 2;
    items[10].use.mechanism = &huge;
    EXPECT(quadhsm_use_many(token, items, COUNT(expected)), ENOTFOUND);
    HOLDS(strstr(quadhsm_error_detail(), "nobody") != NULL);
    for (size_t i = 0; i < COUNT(expected); i++) {
        expect(items[i].error, expected[i], buffers[i].text, __LINE__);
        HOLDS(expected[i] != QUADHSM_OK || (items[i].used.size == 32 && !buffers[i].detail[0]));
    }
    HOLDS(items[2].used.size == 32 && strstr(buffers[9].detail, "no version 2") != NULL);
    turn_to_verify(&items[8]);
    EXPECT(quadhsm_use_many(token, &items[8], 1), OK);
}

/* Their messages take the most memory for each byte of the frame. */
static void smallest_items(void)
{
    const struct quadhsm_mechanism none = quadhsm_mechanism_of(0);

    for (size_t i = 0; i < ITEMS_MAX; i++) {
        items[i] = (struct quadhsm_item){
            .use = {.name = "k", .mechanism = &none}, .out = buffers[i].out, .room = 1};
    }
    EXPECT(quadhsm_use_many(token, items, ITEMS_MAX), ENOTFOUND);
    EXPECT(items[ITEMS_MAX - 1].error, ENOTFOUND);
    EXPECT(quadhsm_use_many(token, NULL, 0), OK);
}

static void mixed(void)
{
    struct quadhsm_object **versions, *mac = find(QUADHSM_CKO_SECRET_KEY, "mac");
    uint8_t *large = calloc(3, MEBIBYTE);
    size_t count;

    HOLDS(large != NULL);
    EXPECT(quadhsm_find_versions(token, "aes", &versions, &count), OK);
    signatures_of_several_keys();
    ciphertexts_in_place(versions[0]);
    errors_stay_with_their_items(mac, large);
    smallest_items();
    quadhsm_objects_free(versions, count);
    quadhsm_object_free(mac);
    free(large);
}

static void churn(void)
{
    const struct quadhsm_mechanism hmac = quadhsm_mechanism_of(QUADHSM_CKM_SHA256_HMAC);

    for (size_t i = 0; i < ITEMS_MAX; i++) {
        item_at(i, QUADHSM_SIGN, &hmac)->use.name = "mac";
    }
    for (unsigned i = 0; i < 100; i++) {
        EXPECT(quadhsm_use_many(token, items, ITEMS_MAX), OK);
    }
}

/* ---- signatures of one key pair ---- */

struct pair {
    struct quadhsm_object *private, *public;
    struct quadhsm_mechanism mechanism;
};

static struct pair find_pair(const char *label)
{
    struct pair pair = {.private = find(QUADHSM_CKO_PRIVATE_KEY, label),
                        .public = find(QUADHSM_CKO_PUBLIC_KEY, label)};
    uint64_t type = 0;

    (void)quadhsm_object_number(pair.private, QUADHSM_CKA_KEY_TYPE, &type);
    pair.mechanism = quadhsm_mechanism_of(type == QUADHSM_CKK_RSA ? QUADHSM_CKM_SHA256_RSA_PKCS
                                                                  : QUADHSM_CKM_ECDSA_SHA256);
    return pair;
}

static int sign_all(const struct pair *pair, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        item_at(i, QUADHSM_SIGN, &pair->mechanism)->key = pair->private;
    }
    return quadhsm_use_many(token, items, count);
}

static void verify_all(const struct pair *pair, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        turn_to_verify(&items[i]);
        items[i].key = pair->public;
    }
    EXPECT(quadhsm_use_many(token, items, count), OK);
}

static void sign(const struct pair *pair, size_t count)
{
    int error = sign_all(pair, count);

    for (size_t i = 0, first = 0; i < count; i++) {
        if (i + 1 == count || items[i + 1].error != items[i].error) {
            (void)printf("%zu to %zu: %s %s\n", first, i,
                         items[i].error != 0 ? "failed:" : "signed", buffers[i].detail);
            first = i + 1;
        }
    }
    if (error == QUADHSM_OK) {
        verify_all(pair, count);
    }
}

static atomic_uint crowd_signed;

static void *sign_while_approved(void *data)
{
    const struct pair *pair = data;
    uint8_t out[ROOM];
    struct quadhsm_item item = {
        .use = {.kind = QUADHSM_SIGN, .mechanism = &pair->mechanism, .data = "x", .data_size = 1},
        .key = pair->private,
        .out = out,
        .room = sizeof out};
    int error;

    while ((error = quadhsm_use_many(token, &item, 1)) == QUADHSM_OK) {
        crowd_signed++;
    }
    EXPECT(error, EAPPROVAL);
    return NULL;
}

static void crowd(struct pair *pair, size_t count)
{
    pthread_t threads[ITEMS_MAX];

    for (size_t i = 0; i < count; i++) {
        HOLDS(pthread_create(&threads[i], NULL, sign_while_approved, pair) == 0);
    }
    for (size_t i = 0; i < count; i++) {
        HOLDS(pthread_join(threads[i], NULL) == 0);
    }
    (void)printf("%u\n", crowd_signed);
}

static void stop(int number)
{
    (void)number;
    stopping = 1;
}

/* These items are light, so two requests are under way. */
static void macs_by_name(void)
{
    const struct quadhsm_mechanism hmac = quadhsm_mechanism_of(QUADHSM_CKM_SHA256_HMAC);

    for (size_t i = 0; i < ITEMS_MAX; i++) {
        item_at(i, QUADHSM_SIGN, &hmac)->use.name = "mac";
    }
    EXPECT(quadhsm_use_many(token, items, ITEMS_MAX), OK);
    for (size_t i = 0; i < ITEMS_MAX; i++) {
        turn_to_verify(&items[i]);
    }
    EXPECT(quadhsm_use_many(token, items, ITEMS_MAX), OK);
}

static void load(const struct pair *pair)
{
    HOLDS(signal(SIGTERM, stop) != SIG_ERR);
    while (!stopping) {
        EXPECT(sign_all(pair, 150), OK);
        verify_all(pair, 150);
        for (unsigned i = 0; i < 3; i++) {
            macs_by_name();
        }
        (void)printf("signed at %s\n", quadhsm_last_node());
        (void)fflush(stdout);
    }
}

int main(int argc, char **argv)
{
    size_t count = argc == 6 ? strtoul(argv[5], NULL, 10) : 0;
    struct quadhsm *handle;

    HOLDS(argc >= 4 && count <= ITEMS_MAX);
    EXPECT(quadhsm_open(NULL, &handle), OK);
    EXPECT(quadhsm_token_open_name(handle, argv[1], &token), OK);
    EXPECT(quadhsm_login(token, QUADHSM_CU, argv[2], strlen(argv[2])), OK);
    if (argc == 4) {
        (strcmp(argv[3], "churn") == 0 ? churn : mixed)();
    } else {
        struct pair pair = find_pair(argv[4]);

        if (strcmp(argv[3], "load") == 0) {
            load(&pair);
        } else if (strcmp(argv[3], "crowd") == 0) {
            EXPECT(quadhsm_set_timeout(handle, CROWD_TIMEOUT_MS), OK);
            crowd(&pair, count);
        } else {
            sign(&pair, count);
        }
        quadhsm_object_free(pair.private);
        quadhsm_object_free(pair.public);
    }
    quadhsm_token_close(token);
    quadhsm_close(handle);
    return 0;
}
