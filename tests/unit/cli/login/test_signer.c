/* Tests of src/cli/login/signer.c and its token: keys in files, and in a token of SoftHSM2 if that
 * is installed. */
#include "cli/login/signer.h"

#include <check.h>
#include <dlfcn.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/login/signer_uri.h"
#include "tests/lib/test.h"

#define PIN "passphrase"
#define SOFTHSM "/usr/lib/softhsm/libsofthsm2.so"

static const struct bytes text = {(const uint8_t *)SIGNER_APPROVAL "what",
                                  sizeof SIGNER_APPROVAL + 3};
static char dir[128], path[192], pin_path[192];
static struct cli cli;
static char *said;
static size_t said_size;

static void write_pin(const char *pin)
{
    FILE *file = fopen(pin_path, "we");

    ck_assert_ptr_nonnull(file);
    ck_assert_int_gt(fprintf(file, "%s\n", pin), 0);
    ck_assert_int_eq(fclose(file), 0);
}

static void set_up(void)
{
    ck_assert_int_eq(secret_setup(), QH_OK);
    test_make_dir(dir, sizeof dir);
    (void)snprintf(path, sizeof path, "%s/key", dir);
    (void)snprintf(pin_path, sizeof pin_path, "%s/pin", dir);
    write_pin(PIN);
    cli = (struct cli){.handle = NULL};
    cli.output.out = stdout;
    cli.output.err = open_memstream(&said, &said_size);
    ck_assert_ptr_nonnull(cli.output.err);
}

static void tear_down(void)
{
    (void)fclose(cli.output.err);
    free(said);
    test_remove_dir(dir);
}

static struct cli_signer_place place(const char *key)
{
    return (struct cli_signer_place){.key = key,
                                     .module = SOFTHSM,
                                     .pin_file = pin_path,
                                     .key_option = "key",
                                     .module_option = "module",
                                     .pin_option = "key-pin-file"};
}

static const char *heard(void)
{
    (void)fflush(cli.output.err);
    return said;
}

static void check_signer(const struct cli_signer_place *where)
{
    struct cli_signer *signer = NULL;
    uint8_t signature[SIGNER_SIGNATURE_SIZE_MAX];
    struct buffer public_key;
    size_t size = 0;

    ck_assert_msg(cli_signer_open(&cli, where, &signer) == EXIT_DONE, "%s", heard());
    ck_assert_msg(cli_signer_sign(&cli, signer, text, signature, &size) == EXIT_DONE, "%s",
                  heard());
    ck_assert_int_eq(cli_signer_read_public(&cli, where, &public_key), EXIT_DONE);
    ck_assert_int_eq(signer_verify(buffer_bytes(public_key), text, (struct bytes){signature, size}),
                     QH_OK);
    buffer_free(&public_key);
    cli_signer_close(signer);
}

/* ---- files ---- */

static EVP_PKEY *make_key(void)
{
    return EVP_PKEY_Q_keygen(NULL, NULL, "ED25519");
}

START_TEST(a_key_in_a_file_signs_with_and_without_a_passphrase)
{
    const EVP_CIPHER *cipher = _i == 1 ? EVP_aes_256_cbc() : NULL;
    struct cli_signer_place where = place(path);
    EVP_PKEY *key = make_key();
    FILE *file = fopen(path, "we");

    if (_i == 2) {
        ck_assert_int_eq(i2d_PKCS8PrivateKey_fp(file, key, NULL, NULL, 0, NULL, NULL), 1);
    } else {
        ck_assert_int_eq(PEM_write_PKCS8PrivateKey(file, key, cipher, _i == 1 ? PIN : NULL,
                                                   _i == 1 ? (int)strlen(PIN) : 0, NULL, NULL),
                         1);
    }
    ck_assert_int_eq(fclose(file), 0);
    EVP_PKEY_free(key);
    check_signer(&where);
    write_pin("wrong");
    if (_i == 1) {
        struct cli_signer *signer = NULL;

        ck_assert_int_ne(cli_signer_open(&cli, &where, &signer), EXIT_DONE);
        ck_assert_ptr_null(signer);
    }
}
END_TEST

START_TEST(a_public_key_can_be_read_and_does_not_sign)
{
    struct cli_signer_place where = place(path);
    struct cli_signer *signer = NULL;
    struct buffer public_key;
    EVP_PKEY *key = make_key();
    FILE *file = fopen(path, "we");

    ck_assert_int_eq(PEM_write_PUBKEY(file, key), 1);
    ck_assert_int_eq(fclose(file), 0);
    EVP_PKEY_free(key);
    ck_assert_int_eq(cli_signer_read_public(&cli, &where, &public_key), EXIT_DONE);
    buffer_free(&public_key);
    ck_assert_int_eq(cli_signer_open(&cli, &where, &signer), EXIT_FAILED);
    ck_assert_ptr_nonnull(strstr(heard(), "no private key"));
}
END_TEST

START_TEST(a_key_that_is_not_for_signatures_is_refused)
{
    struct cli_signer_place where = place(path);
    struct cli_signer *signer = NULL;
    EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "X25519");
    FILE *file = fopen(path, "we");

    ck_assert_int_eq(PEM_write_PrivateKey(file, key, NULL, NULL, 0, NULL, NULL), 1);
    ck_assert_int_eq(fclose(file), 0);
    EVP_PKEY_free(key);
    ck_assert_int_eq(cli_signer_open(&cli, &where, &signer), EXIT_FAILED);
    ck_assert_ptr_nonnull(strstr(heard(), "a user's key must be Ed25519"));
}
END_TEST

/* ---- a token ---- */

static CK_BBOOL yes = CK_TRUE;

static void generate(CK_FUNCTION_LIST *module, CK_SESSION_HANDLE session, const char *label,
                     CK_MECHANISM_TYPE type, struct bytes params)
{
    CK_MECHANISM mechanism = {.mechanism = type};
    CK_MECHANISM_TYPE unhashed = CKM_RSA_PKCS; /* all that the card of erik does */
    CK_ULONG bits = 2048;
    CK_ATTRIBUTE public[] = {{CKA_TOKEN, &yes, 1},
                             {CKA_LABEL, (void *)(uintptr_t)label, strlen(label)},
                             {CKA_ID, (void *)(uintptr_t)label, strlen(label)},
                             {CKA_VERIFY, &yes, 1},
                             {CKA_EC_PARAMS, (void *)(uintptr_t)params.base, params.size}};
    CK_ATTRIBUTE private[] = {{CKA_TOKEN, &yes, 1},
                              {CKA_PRIVATE, &yes, 1},
                              {CKA_LABEL, (void *)(uintptr_t)label, strlen(label)},
                              {CKA_ID, (void *)(uintptr_t)label, strlen(label)},
                              {CKA_SIGN, &yes, 1},
                              {CKA_ALLOWED_MECHANISMS, &unhashed, sizeof unhashed}};
    CK_OBJECT_HANDLE pair[2];

    if (params.size == 0) {
        public[4] = (CK_ATTRIBUTE){CKA_MODULUS_BITS, &bits, sizeof bits};
    }
    ck_assert_uint_eq(module->C_GenerateKeyPair(session, &mechanism, public, 5, private,
                                                strcmp(label, "erik") == 0 ? 6 : 5, &pair[0],
                                                &pair[1]),
                      CKR_OK);
}

static void make_token(void)
{
    static const uint8_t p256[] = {6, 8, 0x2a, 0x86, 0x48, 0xce, 0x3d, 3, 1, 7};
    static const uint8_t ed25519[] = "\x13\x0c"
                                     "edwards25519";
    CK_UTF8CHAR pin[] = PIN;
    CK_UTF8CHAR label[32];
    CK_C_GetFunctionList get = NULL;
    CK_FUNCTION_LIST *module;
    CK_SESSION_HANDLE session;
    void *library = dlopen(SOFTHSM, RTLD_NOW | RTLD_LOCAL);
    void *symbol = dlsym(library, "C_GetFunctionList");
    CK_SLOT_ID slots[4];
    CK_ULONG count = 4;

    memset(label, ' ', sizeof label);
    memcpy(label, "officers", 8);
    memcpy(&get, &symbol, sizeof get);
    ck_assert_uint_eq(get(&module), CKR_OK);
    ck_assert_uint_eq(module->C_Initialize(NULL), CKR_OK);
    ck_assert_uint_eq(module->C_GetSlotList(CK_TRUE, slots, &count), CKR_OK);
    ck_assert_uint_eq(module->C_InitToken(slots[0], pin, strlen(PIN), label), CKR_OK);
    ck_assert_uint_eq(module->C_Finalize(NULL), CKR_OK);
    ck_assert_uint_eq(module->C_Initialize(NULL), CKR_OK); /* it has another number now */
    count = 4;
    ck_assert_uint_eq(module->C_GetSlotList(CK_TRUE, slots, &count), CKR_OK);
    ck_assert_uint_eq(
        module->C_OpenSession(slots[0], CKF_SERIAL_SESSION | CKF_RW_SESSION, NULL, NULL, &session),
        CKR_OK);
    ck_assert_uint_eq(module->C_Login(session, CKU_SO, pin, strlen(PIN)), CKR_OK);
    ck_assert_uint_eq(module->C_InitPIN(session, pin, strlen(PIN)), CKR_OK);
    ck_assert_uint_eq(module->C_Logout(session), CKR_OK);
    ck_assert_uint_eq(module->C_Login(session, CKU_USER, pin, strlen(PIN)), CKR_OK);
    generate(module, session, "anna", CKM_EC_EDWARDS_KEY_PAIR_GEN,
             (struct bytes){ed25519, sizeof ed25519 - 1});
    generate(module, session, "ben", CKM_EC_KEY_PAIR_GEN, (struct bytes){p256, sizeof p256});
    generate(module, session, "erik", CKM_RSA_PKCS_KEY_PAIR_GEN, (struct bytes){NULL, 0});
    generate(module, session, "carl", CKM_RSA_PKCS_KEY_PAIR_GEN, (struct bytes){NULL, 0});
    ck_assert_uint_eq(module->C_Finalize(NULL), CKR_OK);
}

static bool have_token(void)
{
    char conf[192], tokens[192];
    FILE *file;

    if (access(SOFTHSM, R_OK) != 0) {
        (void)puts("skipped: softhsm2 is not installed");
        return false;
    }
    (void)snprintf(conf, sizeof conf, "%s/conf", dir);
    (void)snprintf(tokens, sizeof tokens, "%s/tokens", dir);
    ck_assert_int_eq(mkdir(tokens, 0700), 0);
    file = fopen(conf, "we");
    ck_assert_int_gt(fprintf(file, "directories.tokendir = %s\nlog.level = ERROR\n", tokens), 0);
    ck_assert_int_eq(fclose(file), 0);
    ck_assert_int_eq(setenv("SOFTHSM2_CONF", conf, 1), 0);
    make_token();
    return true;
}

START_TEST(keys_in_a_token_sign)
{
    static const char *const keys[] = {"pkcs11:token=officers;object=anna", "pkcs11:id=ben",
                                       "pkcs11:id=erik", "pkcs11:object=%63arl;type=private"};
    struct cli_signer_place where = place("pkcs11:");
    struct cli_signer *signer = NULL;
    struct buffer public_key;

    if (!have_token()) {
        return;
    }
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        where.key = keys[i];
        check_signer(&where);
    }
    where.pin_file = "/nowhere"; /* public keys need no PIN */
    ck_assert_int_eq(cli_signer_read_public(&cli, &where, &public_key), EXIT_DONE);
    buffer_free(&public_key);
    ck_assert_int_eq(cli_signer_open(&cli, &where, &signer), EXIT_FAILED);
    where = place("pkcs11:token=officers");
    ck_assert_int_eq(cli_signer_open(&cli, &where, &signer), EXIT_FAILED);
    ck_assert_ptr_nonnull(strstr(heard(), "name one with object=LABEL"));
    where = place("pkcs11:object=dora");
    ck_assert_int_eq(cli_signer_open(&cli, &where, &signer), EXIT_FAILED);
    where = place("pkcs11:token=others;object=anna");
    ck_assert_int_eq(cli_signer_open(&cli, &where, &signer), EXIT_FAILED);
    ck_assert_ptr_nonnull(strstr(heard(), "choose one with pkcs11:token=LABEL; there are"));
    where = place(keys[0]);
    write_pin("wrong");
    ck_assert_int_eq(cli_signer_open(&cli, &where, &signer), EXIT_FAILED);
    ck_assert_ptr_nonnull(strstr(heard(), "the key's token refuses the PIN: --key-pin-file"));
    where.module = NULL;
    ck_assert_int_eq(cli_signer_open(&cli, &where, &signer), EXIT_USAGE);
    ck_assert_ptr_null(signer);
}
END_TEST

/* ---- URIs ---- */

START_TEST(a_uri_names_a_key)
{
    char detail[SIGNER_URI_DETAIL_ROOM];
    struct signer_uri uri;

    ck_assert_int_eq(signer_uri_parse("pkcs11:token=a%20b;object=c;id=%01%00%fF;slot-id=7?"
                                      "module-path=/x/y.so&pin-source=file:/run/pin",
                                      &uri, detail),
                     QH_OK);
    ck_assert_str_eq(uri.token, "a b");
    ck_assert_str_eq(uri.object, "c");
    ck_assert_str_eq(uri.slot, "7");
    ck_assert_str_eq(uri.module, "/x/y.so");
    ck_assert_str_eq(uri.pin_file, "/run/pin");
    ck_assert_uint_eq(uri.id_size, 3);
    ck_assert_mem_eq(uri.id, "\x01\x00\xff", 3);
    ck_assert_int_eq(signer_uri_parse("pkcs11:token=a;pin-source=/pin", &uri, detail), QH_OK);
    ck_assert_str_eq(uri.pin_file, "/pin");
}
END_TEST

START_TEST(a_wrong_uri_is_refused)
{
    static const char *const wrong[] = {
        "pkcs12:token=a",       "pkcs11:token=%0",     "pkcs11:token=%g0",
        "pkcs11:token=a%00b",   "pkcs11:token=",       "pkcs11:serial=1",
        "pkcs11:token",         "pkcs11:?pin-value=1", "pkcs11:?pin-source=%7ccat",
        "pkcs11:module-path=a", "pkcs11:?token=a",
    };
    char detail[SIGNER_URI_DETAIL_ROOM];
    char longest[2 * SIGNER_URI_TEXT_ROOM] = "pkcs11:token=";
    const size_t begin = strlen(longest);
    struct signer_uri uri;

    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        ck_assert_msg(signer_uri_parse(wrong[i], &uri, detail) == QH_EINVAL, "%s", wrong[i]);
        ck_assert_str_ne(detail, "");
    }
    memset(longest + begin, 'a', SIGNER_URI_TEXT_ROOM - 1);
    ck_assert_int_eq(signer_uri_parse(longest, &uri, detail), QH_OK);
    longest[begin + SIGNER_URI_TEXT_ROOM - 1] = 'a';
    ck_assert_int_eq(signer_uri_parse(longest, &uri, detail), QH_EINVAL);
}
END_TEST

/* SoftHSM 2.6 does not free all that C_SignInit allocates. The sanitizer only sees who called
 * OpenSSL if it unwinds slowly. */
__attribute__((visibility("default"))) const char *__lsan_default_suppressions(void);
const char *__lsan_default_suppressions(void)
{
    return "leak:libsofthsm2.so\n";
}
__attribute__((visibility("default"))) const char *__asan_default_options(void);
const char *__asan_default_options(void)
{
    return "fast_unwind_on_malloc=0";
}

TEST_MAIN()
{
    Suite *suite = suite_create("cli/signer");
    TCase *test = tcase_create("signer");

    tcase_add_checked_fixture(test, set_up, tear_down);
    tcase_set_timeout(test, 60);
    tcase_add_loop_test(test, a_key_in_a_file_signs_with_and_without_a_passphrase, 0, 3);
    tcase_add_test(test, a_public_key_can_be_read_and_does_not_sign);
    tcase_add_test(test, a_key_that_is_not_for_signatures_is_refused);
    tcase_add_test(test, keys_in_a_token_sign);
    tcase_add_test(test, a_uri_names_a_key);
    tcase_add_test(test, a_wrong_uri_is_refused);
    suite_add_tcase(suite, test);
    return test_main(suite);
}
