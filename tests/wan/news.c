/* Two programs in one process, so that news passes between them faster than between any nodes.
 *
 *   qh-news tell  PIN MAKER USER   MAKER allows something, and USER tries it at once.
 *   qh-news flood PIN MAKER USER   Threads of USER search for unknown keys while MAKER makes keys.
 *
 * MAKER and USER are client configurations for the partition "apps", and PIN is the crypto
 * officer's. The program exits with 1 as soon as a call has a wrong result. */
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/cryptoki.h"
#include "client/quadhsm.h"

#define LABEL_ROOM 40u
#define THREADS 32u
#define SEARCHES 3000u /* at least, in a flood */
#define CHANGES 20u

struct program {
    struct quadhsm *handle;
    struct quadhsm_token *token;
};

static const struct quadhsm_mechanism ecb = {.type = CKM_AES_ECB};
static const uint8_t block[16];
static struct program maker, user;
static atomic_uint searches;
static atomic_bool changes_made;

static void expect(int wanted, int error, const char *what)
{
    if (error != wanted) {
        (void)fprintf(stderr, "qh-news: %s: %s: %s\n", what, quadhsm_error_message(error),
                      quadhsm_error_detail());
        exit(1);
    }
}

static struct program start(const char *config, const char *pin)
{
    struct program program;

    expect(QUADHSM_OK, quadhsm_open(config, &program.handle), config);
    expect(QUADHSM_OK, quadhsm_set_timeout(program.handle, 60000), "the time-out");
    expect(QUADHSM_OK, quadhsm_token_open_name(program.handle, "apps", &program.token), "apps");
    expect(QUADHSM_OK, quadhsm_login(program.token, QUADHSM_CO, pin, strlen(pin)), "the login");
    return program;
}

static struct quadhsm_object *make_key(char ret_label[LABEL_ROOM])
{
    const struct quadhsm_mechanism mechanism = {.type = CKM_AES_KEY_GEN};
    struct quadhsm_attribute attributes[4] = {quadhsm_flag(CKA_TOKEN, true),
                                              quadhsm_flag(CKA_ENCRYPT, true),
                                              quadhsm_number(CKA_VALUE_LEN, 32)};
    struct quadhsm_object *key;

    (void)snprintf(ret_label, LABEL_ROOM, "key-%" PRIu64, clock_monotonic_ns());
    attributes[3] = quadhsm_text(CKA_LABEL, ret_label);
    expect(QUADHSM_OK, quadhsm_generate(maker.token, &mechanism, attributes, 4, &key), "a new key");
    return key;
}

static void tell_label(void)
{
    struct quadhsm_object *key;
    char label[LABEL_ROOM];

    quadhsm_object_free(make_key(label));
    expect(QUADHSM_OK, quadhsm_find_key(user.token, CKO_SECRET_KEY, label, &key), "a new label");
    quadhsm_object_free(key);
}

/* A single item is sent as a single use. The second item has a name that nobody makes. */
static void tell_name(size_t count)
{
    char label[LABEL_ROOM];
    struct quadhsm_object *name, *key = make_key(label);
    struct quadhsm_item items[3];
    uint8_t out[3][sizeof block];

    for (size_t i = 0; i < count; i++) {
        items[i] = (struct quadhsm_item){.use = {.kind = QUADHSM_ENCRYPT,
                                                 .name = i == 1 ? "unknown" : label,
                                                 .mechanism = &ecb,
                                                 .data = block,
                                                 .data_size = sizeof block},
                                         .out = out[i],
                                         .room = sizeof out[i]};
    }
    expect(QUADHSM_OK, quadhsm_name_key(maker.token, key, NULL, label, &name), "naming a key");
    (void)quadhsm_use_many(user.token, items, count);
    for (size_t i = 0; i < count; i++) {
        expect(i == 1 ? QUADHSM_ENOTFOUND : QUADHSM_OK, items[i].error, items[i].use.name);
    }
    quadhsm_object_free(name);
    quadhsm_object_free(key);
}

static void *search_in_vain(void *unused)
{
    struct quadhsm_object *key;

    while (atomic_fetch_add(&searches, 1) < SEARCHES || !atomic_load(&changes_made)) {
        expect(QUADHSM_ENOTFOUND, quadhsm_find_key(user.token, CKO_SECRET_KEY, "unknown", &key),
               "an unknown label");
    }
    return unused;
}

/* The threads share their barriers, however slow the machine is. */
static int flood(void)
{
    uint64_t before = quadhsm_revision(user.handle), entries;
    pthread_t threads[THREADS];
    char label[LABEL_ROOM];

    for (size_t i = 0; i < THREADS; i++) {
        expect(0, pthread_create(&threads[i], NULL, search_in_vain, NULL), "a thread");
    }
    for (size_t i = 0; i < CHANGES; i++) {
        quadhsm_object_free(make_key(label));
    }
    atomic_store(&changes_made, true);
    for (size_t i = 0; i < THREADS; i++) {
        (void)pthread_join(threads[i], NULL);
    }
    entries = quadhsm_revision(user.handle) - before;
    (void)printf("%u searches, %" PRIu64 " entries\n", atomic_load(&searches), entries);
    return entries < atomic_load(&searches) / 3u ? 0 : 1;
}

int main(int argc, char **argv)
{
    if (argc != 5) {
        (void)fprintf(stderr, "usage: qh-news tell|flood PIN MAKER USER\n");
        return 2;
    }
    maker = start(argv[3], argv[2]);
    user = start(argv[4], argv[2]);
    if (strcmp(argv[1], "flood") == 0) {
        return flood();
    }
    tell_label();
    tell_name(1);
    tell_name(3);
    return 0;
}
