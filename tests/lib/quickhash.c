/* Runs Argon2id at the lowest cost in the processes of test scenarios. This library is for
 * LD_PRELOAD, so the programs stay unchanged, and a PIN costs microseconds instead of 0.1 s of
 * processor time. Verifiers look like real ones, but only processes with this library accept them.
 *
 * With QUICKHASH_SLEEP_MS in the environment, each check of a PIN sleeps for that long and writes a
 * line to standard error. */
#include <dlfcn.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Look libsodium up at the first use, because the program may load it after this library. */
static void *sodium_function(const char *name)
{
    void *sodium = dlopen("libsodium.so.23", RTLD_NOW);
    void *function = sodium == NULL ? NULL : dlsym(sodium, name);

    if (function == NULL) {
        fprintf(stderr, "quickhash: %s\n", dlerror());
        abort();
    }
    return function;
}

__attribute__((visibility("default"))) int
crypto_pwhash(unsigned char *const out, unsigned long long size, const char *const password,
              unsigned long long length, const unsigned char *const salt, unsigned long long passes,
              size_t memory_size, int algorithm)
{
    const char *sleep_ms = getenv("QUICKHASH_SLEEP_MS");
    __typeof__(&crypto_pwhash) hash;

    (void)passes;
    (void)memory_size;
    if (sleep_ms != NULL) {
        fprintf(stderr, "quickhash: a hash\n");
        (void)usleep((useconds_t)strtoul(sleep_ms, NULL, 10) * 1000u);
    }
    *(void **)&hash = sodium_function("crypto_pwhash");
    return hash(out, size, password, length, salt, crypto_pwhash_OPSLIMIT_MIN,
                crypto_pwhash_MEMLIMIT_MIN, algorithm);
}

/* The verifier names the costs that the program asked for, because the program refuses others. */
__attribute__((visibility("default"))) int
crypto_pwhash_str(char ret_verifier[crypto_pwhash_STRBYTES], const char *const password,
                  unsigned long long length, unsigned long long passes, size_t memory_size)
{
    __typeof__(&crypto_pwhash_str) hash;
    char verifier[crypto_pwhash_STRBYTES];

    *(void **)&hash = sodium_function("crypto_pwhash_str");
    if (hash(verifier, password, length, crypto_pwhash_OPSLIMIT_MIN, crypto_pwhash_MEMLIMIT_MIN) !=
        0) {
        return -1;
    }
    memset(ret_verifier, 0, crypto_pwhash_STRBYTES);
    (void)snprintf(ret_verifier, crypto_pwhash_STRBYTES, "$argon2id$v=19$m=%zu,t=%llu%s",
                   memory_size >> 10, passes, strstr(verifier, ",p="));
    return 0;
}
