/* Makes and checks challenges for logins with a key. */
#include "node/login/challenge.h"

#include <sodium.h>
#include <string.h>

#include "base/assert.h"
#include "crypto/core/seal.h"
#include "crypto/core/signer.h"
#include "node/request/node.h"
#include "wire/frame.h"
#include "wire/login_text.h"
#include "wire/detail.h"

#define RANDOM_SIZE 16u
#define SIGNED_SIZE (8u + RANDOM_SIZE)

_Static_assert(CHALLENGE_SIZE == SIGNED_SIZE + SEAL_MAC_SIZE, "a challenge is full");

static const char not_ours[] =
    "the challenge has expired, or is another client's: ask for a new one";

/* Inside view_enter(). */
static void make_mac(const struct request *request, const uint8_t *challenge,
                     uint8_t ret_mac[SEAL_MAC_SIZE])
{
    static const uint8_t purpose[] = "challenge of a login";
    uint8_t data[sizeof purpose + SIGNED_SIZE + CLIENT_ID_SIZE];
    struct bytes_writer writer;

    bytes_writer_init(&writer, data, sizeof data);
    bytes_write_span(&writer, purpose, sizeof purpose);
    bytes_write_span(&writer, challenge, SIGNED_SIZE);
    bytes_write_span(&writer, request->client, CLIENT_ID_SIZE);
    QH_ASSERT(!writer.failed);
    seal_mac(keyring_ticket_key(view_keyring(request->node->view)),
             (struct bytes){data, writer.size}, ret_mac);
}

void challenge_make(const struct request *request, uint8_t ret_challenge[CHALLENGE_SIZE])
{
    uint8_t random[RANDOM_SIZE];
    struct bytes_writer writer;

    randombytes_buf(random, sizeof random);
    bytes_writer_init(&writer, ret_challenge, CHALLENGE_SIZE);
    bytes_write_u64(&writer, node_unix_ms(request->node) + CHALLENGE_MS);
    bytes_write_span(&writer, random, sizeof random);
    make_mac(request, ret_challenge, ret_challenge + SIGNED_SIZE);
}

QH_RESULT challenge_valid(const struct request *request, const char **ret_detail)
{
    const ProtobufCBinaryData *challenge = &request->message->user_login->challenge;
    uint64_t now_unix_ms = node_unix_ms(request->node);
    uint8_t mac[SEAL_MAC_SIZE];
    struct bytes_reader reader;
    bool ours;
    uint64_t end_unix_ms;

    *ret_detail = detail_mark(DETAIL_REASON_CLIENT, not_ours);
    if (challenge->len != CHALLENGE_SIZE) {
        return QH_EINVAL;
    }
    VIEW_SCOPED;
    if (view_keyring(request->node->view) == NULL) {
        *ret_detail = NULL;
        return QH_ELOCKED;
    }
    make_mac(request, challenge->data, mac);
    ours = sodium_memcmp(mac, challenge->data + SIGNED_SIZE, sizeof mac) == 0;
    bytes_reader_init(&reader, challenge->data, SIGNED_SIZE);
    end_unix_ms = bytes_read_u64(&reader);
    /* Nodes' clocks differ a little. */
    return ours && now_unix_ms < end_unix_ms + TICKET_CLOCK_TOLERANCE_MS ? QH_OK : QH_EINVAL;
}

/* The data that the check copies from the view. The client may have signed for either of its
 * certificates, because it presents the old certificate until it reconnects. A caller at the
 * control socket has no certificate. */
struct signer {
    size_t key_size; /* 0: the user has no key, or is gone */
    uint8_t key[PUBLIC_KEY_SIZE_MAX];
    unsigned fingerprint_count; /* 0: the caller is at the control socket, or was revoked */
    uint8_t fingerprints[2][FINGERPRINT_SIZE];
};

static void find_signer(const struct request *request, const uint8_t *id, struct signer *ret_signer)
{
    VIEW_SCOPED;
    const struct directory *directory = view_directory(request->node->view);
    const struct directory_client *client = request->origin == REQUEST_FROM_CLIENT
                                                ? directory_client(directory, request->fingerprint)
                                                : NULL;
    const struct directory_user *user = directory_user(directory, id);

    ret_signer->key_size = user != NULL ? user->public_key_size : 0;
    if (ret_signer->key_size > 0) {
        memcpy(ret_signer->key, user->public_key, user->public_key_size);
    }
    ret_signer->fingerprint_count = client != NULL ? 2 : 0;
    if (client != NULL) {
        memcpy(ret_signer->fingerprints[0], client->fingerprint, FINGERPRINT_SIZE);
        memcpy(ret_signer->fingerprints[1], client->old_fingerprint, FINGERPRINT_SIZE);
    }
}

static QH_RESULT verify(const struct signer *signer, const struct login_text *what,
                        const ProtobufCBinaryData *signature)
{
    char text[LOGIN_TEXT_ROOM];
    enum qh_err err = signer->key_size > 0 ? login_text_make(what, text) : QH_ESIGNATURE;

    return err == QH_OK ? signer_verify((struct bytes){signer->key, signer->key_size},
                                        (struct bytes){(const uint8_t *)text, strlen(text)},
                                        wire_span(*signature))
                        : err;
}

QH_RESULT challenge_check(const struct request *request, enum hsm_role role,
                          const uint8_t user[USER_ID_SIZE])
{
    const Quadhsm__UserLogin *message = request->message->user_login;
    bool cluster = hsm_role_is_of_cluster(role);
    struct login_text what = {.purpose = SIGNER_LOGIN,
                              .partition = cluster ? NULL : request->message->partition.data,
                              .role = (unsigned)role,
                              .user = message->name,
                              .challenge = {message->challenge.data, message->challenge.len}};
    enum qh_err err = QH_ESIGNATURE;
    struct signer signer;

    find_signer(request, user, &signer);
    if (request->origin == REQUEST_FROM_CONTROL) {
        err = verify(&signer, &what, &message->signature);
    }
    for (unsigned i = 0; i < signer.fingerprint_count && err == QH_ESIGNATURE; i++) {
        what.fingerprint = signer.fingerprints[i];
        err = verify(&signer, &what, &message->signature);
    }
    return err == QH_ESIGNATURE ? QH_EPIN : err;
}
