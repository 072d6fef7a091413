/* Uses names, versions, states and tags through quadhsm.h, for tests/operate/run-rotation.sh.
 *
 *   qh-names PARTITION CO-PIN CU-PIN CASE
 *
 * runs one case of the table at the end, and exits with 1 at its first surprise. */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/quadhsm.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define EXPECT(call, expected) expect(call, QUADHSM_##expected, #call, __LINE__)
#define HOLDS(condition) expect((condition) ? 0 : QUADHSM_EINVAL, 0, #condition, __LINE__)
#define RACERS 4u

static struct quadhsm_token *officer, *user;
static const char plain[] = "a secret";

static void expect(int error, int expected, const char *what, int line)
{
    if (error != expected) {
        (void)fprintf(stderr, "line %d: %s: %s. %s\n", line, what, quadhsm_error_message(error),
                      quadhsm_error_detail());
        exit(EXIT_FAILURE);
    }
}

static uint64_t number_of(const struct quadhsm_object *object, uint64_t type)
{
    uint64_t number = 0;

    (void)quadhsm_object_number(object, type, &number);
    return number;
}

static int generate(const char *name, struct quadhsm_attribute more,
                    struct quadhsm_object **ret_key)
{
    const struct quadhsm_mechanism aes = quadhsm_mechanism_of(QUADHSM_CKM_AES_KEY_GEN);
    const struct quadhsm_attribute attributes[] = {
        quadhsm_flag(QUADHSM_CKA_TOKEN, true), quadhsm_number(QUADHSM_CKA_VALUE_LEN, 32), more,
        quadhsm_text(QUADHSM_CKA_NAME, name != NULL ? name : "")};

    return quadhsm_generate(officer, &aes, attributes, COUNT(attributes) - (name == NULL), ret_key);
}

static struct quadhsm_attribute nothing(void)
{
    return quadhsm_flag(QUADHSM_CKA_TOKEN, true);
}

static int rotate(const char *name, uint64_t revision)
{
    struct quadhsm_object *head = NULL;
    int error = quadhsm_rotate(officer, name, revision, &head);

    quadhsm_object_free(head);
    return error;
}

static int set(const struct quadhsm_object *object, struct quadhsm_attribute change)
{
    struct quadhsm_object *changed = NULL;
    int error = quadhsm_set_attributes(officer, object, &change, 1, &changed);

    quadhsm_object_free(changed);
    return error;
}

struct message {
    uint8_t bytes[128];
    struct quadhsm_used used;
};

static int by_name(enum quadhsm_use_kind kind, const char *name, uint32_t version, const void *data,
                   size_t size, struct message *ret_message)
{
    const struct quadhsm_mechanism gcm = quadhsm_mechanism_gcm_random("aad", 3);
    const struct quadhsm_use use = {kind, name, version, &gcm, data, size, NULL, 0};

    return quadhsm_use_name(user, &use, ret_message->bytes, sizeof ret_message->bytes,
                            &ret_message->used);
}

static int seal(const char *name, uint32_t version, struct message *ret_message)
{
    return by_name(QUADHSM_ENCRYPT, name, version, plain, sizeof plain, ret_message);
}

static int open_sealed(const char *name, const struct message *sealed)
{
    struct message opened;
    int error = by_name(QUADHSM_DECRYPT, name, sealed->used.version, sealed->bytes,
                        sealed->used.size, &opened);

    HOLDS(error != QUADHSM_OK || memcmp(opened.bytes, plain, sizeof plain) == 0);
    return error;
}

static int encrypt_with(const struct quadhsm_object *key)
{
    const struct quadhsm_mechanism gcm = quadhsm_mechanism_gcm_random(NULL, 0);
    uint8_t out[64];
    size_t size;

    return quadhsm_encrypt(user, key, &gcm, plain, sizeof plain, out, sizeof out, &size);
}

/* ---- the cases ---- */

static void versions(void)
{
    struct quadhsm_object *first, *head, *copy, *other;
    const struct quadhsm_attribute in_session = quadhsm_flag(QUADHSM_CKA_TOKEN, false);
    struct message old, fresh;

    EXPECT(generate("lib", nothing(), &first), OK);
    EXPECT(generate("lib", nothing(), &other), EEXIST);
    EXPECT(quadhsm_copy(user, first, &in_session, 1, &copy), OK);
    EXPECT(seal("lib", 0, &old), OK);
    HOLDS(old.used.version == 1 && old.used.size == 12 + sizeof plain + 16);
    EXPECT(quadhsm_rotate(user, "lib", 0, &head), EPERM);
    EXPECT(quadhsm_rotate(officer, "lib", 0, &head), OK);
    EXPECT(seal("lib", 0, &fresh), OK);
    HOLDS(fresh.used.version == 2 && memcmp(fresh.used.id, old.used.id, sizeof old.used.id) != 0);
    EXPECT(open_sealed("lib", &old), OK);
    EXPECT(seal("lib", 1, &fresh), EKEYUSE);
    EXPECT(encrypt_with(first), EKEYUSE);
    EXPECT(encrypt_with(copy), EKEYUSE);
    EXPECT(seal("lib", 3, &fresh), ENOTFOUND);
    EXPECT(seal("absent", 0, &fresh), ENOTFOUND);
    EXPECT(set(head, quadhsm_number(QUADHSM_CKA_MIN_ENCRYPT_VERSION, 1)), OK);
    EXPECT(encrypt_with(copy), OK);
    EXPECT(set(head, quadhsm_number(QUADHSM_CKA_MIN_DECRYPT_VERSION, 2)), EATTRVALUE);
    EXPECT(set(head, quadhsm_number(QUADHSM_CKA_MIN_ENCRYPT_VERSION, 0)), OK);
    EXPECT(set(head, quadhsm_number(QUADHSM_CKA_MIN_DECRYPT_VERSION, 3)), EATTRVALUE);
    EXPECT(set(head, quadhsm_number(QUADHSM_CKA_MIN_DECRYPT_VERSION, 2)), OK);
    EXPECT(open_sealed("lib", &old), EKEYUSE);
    EXPECT(open_sealed("lib", &fresh), OK);
    EXPECT(set(head, quadhsm_number(QUADHSM_CKA_VERSION, 1)), EREADONLY);
    EXPECT(quadhsm_destroy(officer, head->id), EREADONLY);
    quadhsm_object_free(first);
    quadhsm_object_free(copy);
    quadhsm_object_free(head);
}

static void limits(void)
{
    const struct quadhsm_mechanism gcm = quadhsm_mechanism_gcm_random(NULL, 0);
    const size_t most = (1u << 20) - 28;
    uint8_t *data = calloc(2, 1u << 20), *out = data + (1u << 20);
    char name[QUADHSM_NAME_SIZE_MAX + 2] = "";
    struct quadhsm_object *key, *head, *other;
    size_t size;

    memset(name, 'n', QUADHSM_NAME_SIZE_MAX + 1);
    EXPECT(generate(name, nothing(), &key), EATTRVALUE);
    EXPECT(generate("a/b", nothing(), &key), EATTRVALUE);
    name[QUADHSM_NAME_SIZE_MAX] = '\0';
    EXPECT(generate(name, quadhsm_number(QUADHSM_CKA_VERSION, QUADHSM_VERSIONS_MAX + 1), &key),
           ELIMIT);
    EXPECT(generate(name, quadhsm_number(QUADHSM_CKA_VERSION, QUADHSM_VERSIONS_MAX), &key), OK);
    EXPECT(rotate(name, 0), ELIMIT);
    EXPECT(generate(NULL, quadhsm_number(QUADHSM_CKA_ROTATE_EVERY, 60), &other), ETEMPLATE);
    EXPECT(quadhsm_find_name(user, name, &head), OK);
    EXPECT(set(head, quadhsm_number(QUADHSM_CKA_ROTATE_EVERY, 4)), EATTRVALUE);
    EXPECT(set(head, quadhsm_number(QUADHSM_CKA_ROTATE_EVERY, 3650 * 86400 + 1)), EATTRVALUE);
    EXPECT(set(head, quadhsm_number(QUADHSM_CKA_ROTATE_EVERY, 3650 * 86400)), OK);
    HOLDS(data != NULL);
    EXPECT(quadhsm_encrypt(user, key, &gcm, data, most + 1, out, 1u << 20, &size), EDATASIZE);
    EXPECT(quadhsm_encrypt(user, key, &gcm, data, most, out, 1u << 20, &size), OK);
    EXPECT(quadhsm_decrypt(user, key, &gcm, out, size, data, 1u << 20, &size), OK);
    HOLDS(size == most);
    EXPECT(quadhsm_decrypt(user, key, &gcm, out, 27, data, 1u << 20, &size), ECIPHERTEXTSIZE);
    free(data);
    quadhsm_object_free(key);
    quadhsm_object_free(head);
}

static void states(void)
{
    const struct quadhsm_attribute activated[] = {
        quadhsm_flag(QUADHSM_CKA_TOKEN, false), quadhsm_number(QUADHSM_CKA_STATE, QUADHSM_ACTIVE)};
    struct quadhsm_object *key, *changed, *old;

    EXPECT(generate(NULL, quadhsm_number(QUADHSM_CKA_STATE, QUADHSM_PRE_ACTIVE), &key), OK);
    EXPECT(encrypt_with(key), EKEYUSE);
    EXPECT(quadhsm_copy(user, key, activated, 2, &changed), EREADONLY);
    EXPECT(quadhsm_set_state(officer, key, QUADHSM_ACTIVE, &changed), OK);
    HOLDS(number_of(changed, QUADHSM_CKA_ACTIVATED_AT) >= number_of(key, QUADHSM_CKA_CREATED_AT));
    EXPECT(encrypt_with(changed), OK);
    quadhsm_object_free(changed);
    EXPECT(quadhsm_set_state(officer, key, QUADHSM_PRE_ACTIVE, &changed), EREADONLY);
    EXPECT(quadhsm_set_state(officer, key, QUADHSM_DEACTIVATED, &changed), EAPPROVAL);
    EXPECT(quadhsm_set_enabled(officer, key, false, &changed), OK);
    HOLDS(number_of(changed, QUADHSM_CKA_DISABLED_AT) > 0);
    EXPECT(encrypt_with(changed), EKEYUSE);
    quadhsm_object_free(changed);
    EXPECT(quadhsm_set_enabled(officer, key, true, &changed), OK);
    HOLDS(number_of(changed, QUADHSM_CKA_DISABLED_AT) == 0);
    EXPECT(encrypt_with(changed), OK);
    quadhsm_object_free(changed);
    quadhsm_object_free(key);

    /* Dates bind only keys that have a state. */
    EXPECT(generate(NULL, quadhsm_text(QUADHSM_CKA_END_DATE, "20200101"), &old), OK);
    EXPECT(encrypt_with(old), OK);
    EXPECT(quadhsm_set_state(officer, old, QUADHSM_ACTIVE, &changed), OK);
    EXPECT(encrypt_with(changed), EKEYUSE);
    quadhsm_object_free(changed);
    quadhsm_object_free(old);
}

static void tags(void)
{
    const struct quadhsm_tag list[] = {{"group", QUADHSM_TAG_TEXT, "red", 3},
                                       {"x-count", QUADHSM_TAG_INTEGER, "\0\0\0\7", 4}};
    struct quadhsm_object *key, *tagged, *again, **found;
    uint8_t room[QUADHSM_TAGS_SIZE_MAX];
    struct quadhsm_attribute attribute;
    struct quadhsm_tag tag;
    size_t count;

    EXPECT(generate(NULL, nothing(), &key), OK);
    EXPECT(quadhsm_tags(list, 2, room, &attribute), OK);
    EXPECT(quadhsm_set_attributes_if(officer, key, &attribute, 1, &tagged), OK);
    EXPECT(quadhsm_set_attributes_if(officer, key, &attribute, 1, &again), ECONFLICT);
    EXPECT(quadhsm_set_attributes_if(officer, tagged, &attribute, 1, &again), OK);
    HOLDS(quadhsm_object_tag(again, 1, &tag) && strcmp(tag.name, "x-count") == 0);
    HOLDS(!quadhsm_object_tag(again, 2, &tag));
    EXPECT(quadhsm_tags(&list[1], 1, room, &attribute), OK);
    EXPECT(quadhsm_find(user, &attribute, 1, 0, &found, &count), OK);
    HOLDS(count == 1 && memcmp(found[0]->id, key->id, sizeof key->id) == 0);
    EXPECT(set(key, quadhsm_text(QUADHSM_CKA_TAGS, "no list")), EATTRVALUE);
    quadhsm_objects_free(found, count);
    quadhsm_object_free(key);
    quadhsm_object_free(tagged);
    quadhsm_object_free(again);
}

/* All racers make the name, rotate it on one condition, and then without a condition. */
struct racer {
    pthread_t thread;
    int made, rotated;
};
static pthread_barrier_t barrier;

static void *race_once(void *argument)
{
    struct racer *racer = argument;
    struct quadhsm_object *key = NULL, *head;
    struct message sealed;

    racer->made = generate("raced", nothing(), &key);
    EXPECT(quadhsm_find_name(officer, "raced", &head), OK);
    (void)pthread_barrier_wait(&barrier);
    racer->rotated = rotate("raced", head->revision);
    (void)pthread_barrier_wait(&barrier);
    for (unsigned i = 0; i < 5; i++) {
        EXPECT(rotate("raced", 0), OK);
        EXPECT(seal("raced", 0, &sealed), OK);
        EXPECT(open_sealed("raced", &sealed), OK);
    }
    quadhsm_object_free(key);
    quadhsm_object_free(head);
    return NULL;
}

static void race(void)
{
    struct racer racers[RACERS];
    struct quadhsm_object **keys;
    unsigned made = 0, rotated = 0;
    size_t count;

    HOLDS(pthread_barrier_init(&barrier, NULL, RACERS) == 0);
    for (unsigned i = 0; i < RACERS; i++) {
        HOLDS(pthread_create(&racers[i].thread, NULL, race_once, &racers[i]) == 0);
    }
    for (unsigned i = 0; i < RACERS; i++) {
        HOLDS(pthread_join(racers[i].thread, NULL) == 0);
        HOLDS(racers[i].made == QUADHSM_OK || racers[i].made == QUADHSM_EEXIST);
        HOLDS(racers[i].rotated == QUADHSM_OK || racers[i].rotated == QUADHSM_ECONFLICT);
        made += racers[i].made == QUADHSM_OK;
        rotated += racers[i].rotated == QUADHSM_OK;
    }
    HOLDS(made == 1 && rotated == 1);
    EXPECT(quadhsm_find_versions(user, "raced", &keys, &count), OK);
    HOLDS(count == 2 + 5 * RACERS && number_of(keys[count - 1], QUADHSM_CKA_VERSION) == count);
    quadhsm_objects_free(keys, count);
}

static void reference(void)
{
    struct message sealed;

    quadhsm_set_reference("order \"17\"\n");
    EXPECT(rotate("lib", 0), OK);
    EXPECT(seal("lib", 0, &sealed), OK);
}

static void log_in(struct quadhsm *handle, const char *partition, enum quadhsm_role role,
                   const char *pin, struct quadhsm_token **ret_token)
{
    EXPECT(quadhsm_token_open_name(handle, partition, ret_token), OK);
    EXPECT(quadhsm_login(*ret_token, role, pin, strlen(pin)), OK);
}

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        void (*run)(void);
    } cases[] = {{"versions", versions}, {"limits", limits}, {"states", states},
                 {"tags", tags},         {"race", race},     {"reference", reference}};
    struct quadhsm *handle;
    size_t index = 0;

    HOLDS(argc == 5);
    while (index < COUNT(cases) && strcmp(cases[index].name, argv[4]) != 0) {
        index++;
    }
    HOLDS(index < COUNT(cases));
    EXPECT(quadhsm_open(NULL, &handle), OK);
    log_in(handle, argv[1], QUADHSM_CO, argv[2], &officer);
    log_in(handle, argv[1], QUADHSM_CU, argv[3], &user);
    cases[index].run();
    quadhsm_token_close(officer);
    quadhsm_token_close(user);
    quadhsm_close(handle);
    return EXIT_SUCCESS;
}
