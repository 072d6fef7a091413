/* Four threads sign with one handle, as those of qh-signers do. A fifth calls every other function
 * in each of its rounds, and makes and deletes a key. */
#include <stdatomic.h>
#include <stdio.h>

#include "tests/ports/ksp/harness.h"

#define SIGNERS 4u
#define PAUSE_MS 25u
#define REPORT_PAUSE_MS 200u

static KEY shared;
static wchar_t shared_name[MAX_PATH];
static atomic_uint rounds[SIGNERS + 1];
static atomic_bool stopping;

static DWORD WINAPI sign(void *argument)
{
    unsigned number = (unsigned)(ULONG_PTR)argument;
    struct data first, next;
    char text[32], name[32];

    (void)snprintf(text, sizeof text, "thread %u", number);
    (void)snprintf(name, sizeof name, "signature.%u", number);
    DONE(harness_sign(shared, text, &first));
    harness_write(name, &first);
    while (!atomic_load(&stopping)) {
        DONE(harness_sign(shared, text, &next));
        TRUE_THAT(harness_same(&first, &next));
        atomic_fetch_add(&rounds[number], 1);
        Sleep(PAUSE_MS);
    }
    return 0;
}

static void use_provider(void)
{
    NCryptAlgorithmName *list;
    struct data data;
    SECRET secret;
    HANDLE event;
    DWORD count;
    PROV own;

    DONE(ksp->OpenProvider(&own, PROVIDER_NAME, 0));
    DONE(ksp->SetProviderProperty(own, NCRYPT_USE_CONTEXT_PROPERTY, L"x", sizeof L"x", 0));
    DONE(ksp->GetProviderProperty(own, NCRYPT_NAME_PROPERTY, INTO(data), 0));
    DONE(ksp->IsAlgSupported(own, NCRYPT_RSA_ALGORITHM, 0));
    DONE(ksp->EnumAlgorithms(own, 0, &count, &list, 0));
    DONE(ksp->FreeBuffer(list));
    EXPECT(NTE_NOT_SUPPORTED, ksp->PromptUser(own, 0, L"", 0));
    EXPECT(NTE_NOT_SUPPORTED, ksp->NotifyChangeKey(own, &event, NCRYPT_REGISTER_NOTIFY_FLAG));
    EXPECT(NTE_NOT_SUPPORTED, ksp->SecretAgreement(own, 0, 0, &secret, 0));
    EXPECT(NTE_NOT_SUPPORTED, ksp->DeriveKey(own, 0, BCRYPT_KDF_HASH, NULL, INTO(data), 0));
    EXPECT(NTE_NOT_SUPPORTED, ksp->FreeSecret(own, 0));
    DONE(ksp->FreeProvider(own));
}

static void use_cipher(void)
{
    BCRYPT_OAEP_PADDING_INFO oaep = {BCRYPT_SHA1_ALGORITHM, NULL, 0};
    struct data secret = {"secret", 6}, encrypted, decrypted;
    KEY key = harness_open(shared_name);

    DONE(ksp->Encrypt(provider, key, FROM(secret), &oaep, INTO(encrypted), NCRYPT_PAD_OAEP_FLAG));
    DONE(
        ksp->Decrypt(provider, key, FROM(encrypted), &oaep, INTO(decrypted), NCRYPT_PAD_OAEP_FLAG));
    TRUE_THAT(harness_same(&secret, &decrypted));
    DONE(ksp->FreeKey(provider, key));
}

static void use_new_key(void)
{
    KEY key = harness_make(NCRYPT_ECDSA_P256_ALGORITHM, L"short-lived"), public;
    struct data signature, blob;

    DONE(ksp->SetKeyProperty(provider, key, NCRYPT_USE_CONTEXT_PROPERTY, L"x", sizeof L"x", 0));
    DONE(harness_sign(key, "text", &signature));
    DONE(ksp->ExportKey(provider, key, 0, BCRYPT_ECCPUBLIC_BLOB, NULL, INTO(blob), 0));
    DONE(ksp->ImportKey(provider, 0, BCRYPT_ECCPUBLIC_BLOB, NULL, &public, FROM(blob), 0));
    DONE(harness_verify(public, "text", &signature));
    DONE(ksp->FreeKey(provider, public));
    TRUE_THAT(harness_count_listed(L"short-lived", NULL) == 1);
    DONE(ksp->DeleteKey(provider, key, 0));
}

static DWORD WINAPI call_all(void *unused)
{
    (void)unused;
    while (!atomic_load(&stopping)) {
        use_provider();
        use_cipher();
        use_new_key();
        atomic_fetch_add(&rounds[SIGNERS], 1);
    }
    return 0;
}

void failover_run(const char *label)
{
    HANDLE threads[SIGNERS + 1];

    TRUE_THAT(MultiByteToWideChar(CP_UTF8, 0, label, -1, shared_name, MAX_PATH) > 0);
    shared = harness_open(shared_name);
    for (ULONG_PTR i = 0; i <= SIGNERS; i++) {
        threads[i] = CreateThread(NULL, 0, i < SIGNERS ? sign : call_all, (void *)i, 0, NULL);
        TRUE_THAT(threads[i] != NULL);
    }
    while (!harness_exists("stop")) {
        unsigned least = atomic_load(&rounds[SIGNERS]);

        for (unsigned i = 0; i < SIGNERS; i++) {
            least = atomic_load(&rounds[i]) < least ? atomic_load(&rounds[i]) : least;
        }
        printf("%u rounds\n", least);
        (void)fflush(stdout);
        Sleep(REPORT_PAUSE_MS);
    }
    atomic_store(&stopping, true);
    TRUE_THAT(WaitForMultipleObjects(SIGNERS + 1, threads, TRUE, INFINITE) == WAIT_OBJECT_0);
    DONE(ksp->FreeKey(provider, shared));
}
