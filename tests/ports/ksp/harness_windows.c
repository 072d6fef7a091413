/* qh-ksp calls the table of the registered key storage provider, as ncrypt.dll would.
 *
 *   qh-ksp calls FOLDER                       every function, with good and bad input
 *   qh-ksp sign FOLDER LABEL [PIN]            sign "text" into FOLDER/LABEL.sig, or print the
 * status qh-ksp twice FOLDER LABEL                 sign, wait for the file FOLDER/again, and sign
 * again qh-ksp failover TOKEN PIN-FILE LABEL FOLDER   like qh-signers, but with the stored PIN */
#include "tests/ports/ksp/harness.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const struct table *ksp;
PROV provider;
const char *folder;
static atomic_uint expectations;

void harness_expect(SECURITY_STATUS got, SECURITY_STATUS wanted, const char *call, int line)
{
    if (got != wanted) {
        printf("line %d: 0x%08lx and not 0x%08lx: %s\n", line, (unsigned long)got,
               (unsigned long)wanted, call);
        exit(EXIT_FAILURE);
    }
    atomic_fetch_add(&expectations, 1);
}

/* ---- data and files ---- */

bool harness_same(const struct data *left, const struct data *right)
{
    return left->size == right->size && memcmp(left->base, right->base, left->size) == 0;
}

static FILE *open_file(const char *name, const char *mode)
{
    char path[1024];

    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    return fopen(path, mode);
}

bool harness_exists(const char *name)
{
    FILE *file = open_file(name, "rb");

    return file != NULL && fclose(file) == 0;
}

struct data harness_read(const char *name)
{
    FILE *file = open_file(name, "rb");
    struct data data;

    TRUE_THAT(file != NULL);
    data.size = (DWORD)fread(data.base, 1, sizeof data.base, file);
    TRUE_THAT(fclose(file) == 0);
    return data;
}

void harness_write(const char *name, const struct data *data)
{
    FILE *file = open_file(name, "wb");

    TRUE_THAT(file != NULL && fwrite(data->base, 1, data->size, file) == data->size);
    TRUE_THAT(fclose(file) == 0);
}

struct data harness_sha256(const char *text)
{
    struct data hash = {.size = SHA256_SIZE};
    BCRYPT_ALG_HANDLE algorithm;

    DONE(BCryptOpenAlgorithmProvider(&algorithm, BCRYPT_SHA256_ALGORITHM, NULL, 0));
    DONE(BCryptHash(algorithm, NULL, 0, (BYTE *)(ULONG_PTR)text, (ULONG)strlen(text), FROM(hash)));
    DONE(BCryptCloseAlgorithmProvider(algorithm, 0));
    return hash;
}

/* ---- keys ---- */

KEY harness_open(LPCWSTR name)
{
    KEY key;

    DONE(ksp->OpenKey(provider, &key, name, 0, NCRYPT_SILENT_FLAG));
    return key;
}

KEY harness_make(LPCWSTR algorithm, LPCWSTR name)
{
    KEY key;

    DONE(ksp->CreatePersistedKey(provider, &key, algorithm, name, 0, 0));
    DONE(ksp->FinalizeKey(provider, key, 0));
    return key;
}

static bool is_rsa(KEY key)
{
    struct data group;

    DONE(ksp->GetKeyProperty(provider, key, NCRYPT_ALGORITHM_GROUP_PROPERTY, INTO(group), 0));
    return memcmp(group.base, L"RSA", sizeof L"RSA") == 0;
}

static BCRYPT_PKCS1_PADDING_INFO pkcs1 = {BCRYPT_SHA256_ALGORITHM};

SECURITY_STATUS harness_sign(KEY key, const char *text, struct data *ret_signature)
{
    struct data hash = harness_sha256(text);

    return ksp->SignHash(provider, key, is_rsa(key) ? &pkcs1 : NULL, FROM(hash),
                         INTO(*ret_signature),
                         NCRYPT_SILENT_FLAG | (is_rsa(key) ? BCRYPT_PAD_PKCS1 : 0));
}

SECURITY_STATUS harness_verify(KEY key, const char *text, const struct data *signature)
{
    struct data hash = harness_sha256(text);

    return ksp->VerifySignature(provider, key, is_rsa(key) ? &pkcs1 : NULL, FROM(hash),
                                FROM(*signature), is_rsa(key) ? BCRYPT_PAD_PKCS1 : 0);
}

static void append_integer(struct data *der, const BYTE *number, DWORD size)
{
    BYTE sign;

    for (; size > 1 && number[0] == 0; size--) {
        number++;
    }
    sign = number[0] >> 7;
    der->base[der->size++] = 2;
    der->base[der->size++] = (BYTE)(size + sign);
    der->base[der->size] = 0;
    memcpy(der->base + der->size + sign, number, size);
    der->size += size + sign;
}

void harness_write_signature(KEY key, const char *name, const struct data *signature)
{
    struct data numbers = {.size = 0}, der = {{0x30, 0x81}, 0};
    DWORD half = signature->size / 2;

    if (is_rsa(key)) {
        harness_write(name, signature);
        return;
    }
    append_integer(&numbers, signature->base, half);
    append_integer(&numbers, signature->base + half, half);
    der.size = numbers.size < 0x80 ? 1 : 2;
    der.base[der.size++] = (BYTE)numbers.size;
    memcpy(der.base + der.size, numbers.base, numbers.size);
    der.size += numbers.size;
    harness_write(name, &der);
}

unsigned harness_count_listed(LPCWSTR name, LPCWSTR algorithm)
{
    SECURITY_STATUS status;
    NCryptKeyName *key;
    void *state = NULL;
    unsigned count = 0;

    while ((status = ksp->EnumKeys(provider, NULL, &key, &state, NCRYPT_SILENT_FLAG)) == 0) {
        count += wcscmp(key->pszName, name) == 0 &&
                 (algorithm == NULL || wcscmp(key->pszAlgid, algorithm) == 0);
        DONE(ksp->FreeBuffer(key));
    }
    EXPECT(NTE_NO_MORE_ITEMS, status);
    DONE(ksp->FreeBuffer(state));
    return count;
}

/* ---- the commands ---- */

static DWORD widen(const char *text, wchar_t ret_text[MAX_PATH])
{
    int length = MultiByteToWideChar(CP_UTF8, 0, text, -1, ret_text, MAX_PATH);

    TRUE_THAT(length > 0);
    return (DWORD)length * 2;
}

static void sign_to_file(KEY key, const char *label)
{
    struct data signature;
    char name[MAX_PATH];

    (void)snprintf(name, sizeof name, "%s.sig", label);
    DONE(harness_sign(key, "text", &signature));
    harness_write_signature(key, name, &signature);
    puts("signed");
    (void)fflush(stdout);
}

/* A key without a name must also outlast the login under which it was made. */
static void sign_again(KEY key, const char *label)
{
    KEY ephemeral = harness_make(NCRYPT_ECDSA_P256_ALGORITHM, NULL);
    struct data signature;

    while (!harness_exists("again")) {
        Sleep(200);
    }
    sign_to_file(key, label);
    DONE(harness_sign(ephemeral, "text", &signature));
    DONE(harness_verify(ephemeral, "text", &signature));
    DONE(ksp->FreeKey(provider, ephemeral));
}

static void sign(const char *label, const char *pin, bool twice)
{
    wchar_t text[MAX_PATH];
    KEY key;

    (void)widen(label, text);
    key = harness_open(text);
    if (pin != NULL) {
        DWORD size = widen(pin, text);

        DONE(ksp->SetKeyProperty(provider, key, NCRYPT_PIN_PROPERTY, text, size, 0));
    }
    sign_to_file(key, label);
    if (twice) {
        sign_again(key, label);
    }
    DONE(ksp->FreeKey(provider, key));
}

int main(int argc, char **argv)
{
    const char *command = argc > 2 ? argv[1] : "";

    ksp = table_load();
    if (ksp == NULL) {
        puts("the provider is not in the system folder");
        return EXIT_FAILURE;
    }
    DONE(ksp->OpenProvider(&provider, PROVIDER_NAME, 0));
    folder = argc > 2 ? argv[2] : NULL;
    if (strcmp(command, "calls") == 0) {
        objects_test();
        operations_test();
    } else if (argc > 3 && (strcmp(command, "sign") == 0 || strcmp(command, "twice") == 0)) {
        sign(argv[3], argv[4], command[0] == 't');
    } else if (argc == 6 && strcmp(command, "failover") == 0) {
        folder = argv[5];
        failover_run(argv[4]);
    } else {
        puts("usage: see the top of tests/ports/ksp/harness_windows.c");
        return EXIT_FAILURE;
    }
    DONE(ksp->FreeProvider(provider));
    printf("no call failed: %u expectations\n", atomic_load(&expectations));
    return EXIT_SUCCESS;
}
