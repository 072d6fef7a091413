/* The text that a user signs to log in with a key. */
#include "wire/login_text.h"

#include <sodium.h>
#include <stdio.h>

#include "base/limits.h"

#define CHALLENGE_SIZE_MAX 128u

QH_RESULT login_text_make(const struct login_text *what, char ret_text[LOGIN_TEXT_ROOM])
{
    char fingerprint[2 * FINGERPRINT_SIZE + 1] = "control socket";
    char partition[2 * PARTITION_ID_SIZE + 1] = "none";
    char challenge[2 * CHALLENGE_SIZE_MAX + 1];
    int length;

    if (what->challenge.size > CHALLENGE_SIZE_MAX) {
        return QH_EROOM;
    }
    if (what->fingerprint != NULL) {
        (void)sodium_bin2hex(fingerprint, sizeof fingerprint, what->fingerprint, FINGERPRINT_SIZE);
    }
    (void)sodium_bin2hex(challenge, sizeof challenge, what->challenge.base, what->challenge.size);
    if (what->partition != NULL) {
        (void)sodium_bin2hex(partition, sizeof partition, what->partition, PARTITION_ID_SIZE);
    }
    length = snprintf(ret_text, LOGIN_TEXT_ROOM,
                      "%sclient %s\npartition %s\nrole %u\nuser %s\nchallenge %s\n", what->purpose,
                      fingerprint, partition, what->role, what->user, challenge);
    return length > 0 && (size_t)length < LOGIN_TEXT_ROOM ? QH_OK : QH_EROOM;
}
