/* The identity of a connection to the control socket. See local_admin.h. */
#include "hsm/local_admin.h"

#include <sodium.h>
#include <string.h>

/* Nobody can make a certificate whose SHA-256 begins with 128 given bits. */
static const uint8_t prefix[FINGERPRINT_SIZE - CLIENT_ID_SIZE] = "control socket";

void local_admin_fingerprint(const uint8_t id[CLIENT_ID_SIZE],
                             uint8_t ret_fingerprint[FINGERPRINT_SIZE])
{
    memcpy(ret_fingerprint, prefix, sizeof prefix);
    memcpy(ret_fingerprint + sizeof prefix, id, CLIENT_ID_SIZE);
}

bool local_admin_is(const uint8_t fingerprint[FINGERPRINT_SIZE])
{
    return sodium_memcmp(fingerprint, prefix, sizeof prefix) == 0;
}
