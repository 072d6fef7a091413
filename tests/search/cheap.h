/* Replaces what is slow and decides nothing: password hashing, locked memory, the system's random
 * source, and repeated work on the same certificates and keys. */
#ifndef QH_TESTS_SEARCH_CHEAP_H
#define QH_TESTS_SEARCH_CHEAP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Make the random bytes of libsodium and OpenSSL the same in each run. Call this first. */
void cheap_open(void);
/* Begin another sequence of the random bytes that the node gets. */
void cheap_seed(uint64_t seed);

/* The next number of the generator with this state (SplitMix64). */
uint64_t cheap_random(uint64_t *state);

/* Add @size bytes to a digest (SipHash). */
uint64_t cheap_hash(uint64_t digest, const void *base, size_t size);

/* Is @verifier that of @password? */
bool cheap_verifies(const char *verifier, const char *password);

#endif
