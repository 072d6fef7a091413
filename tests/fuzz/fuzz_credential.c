/* Fuzzes what the caller of a gateway can send: tokens, session tokens, certificates and JWTs. No
 * input is a session token of the cluster, and no chain leads to an authority that has issued
 * nothing. If Jansson also reads the claims of a JWT, both find the same.
 *
 * Also fuzzes the rights of a user, as an option, a file and a message. */
#include <jansson.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"
#include "cli/access/rights_draft.h"
#include "crypto/pki/caller_chain.h"
#include "hsm/bearer.h"
#include "hsm/jwt.h"
#include "tests/fuzz/fuzz.h"
#include "wire/frame.h"

#define NOW_UNIX_S 1800000000u
#define HEADER "eyJhbGciOiJSUzI1NiJ9."

static struct keyring *keyring;
static struct buffer authority;
static struct jwt jwt;

static void set_up(void)
{
    static const uint8_t cluster[16] = {1};
    SECRET_SCOPED struct secret *cmk = NULL;
    SECRET_SCOPED struct secret *key = NULL;

    QH_ASSERT(secret_setup() == QH_OK);
    QH_ASSERT(secret_new(KEYRING_CMK_SIZE, &cmk) == QH_OK);
    randombytes_buf(secret_bytes(cmk), KEYRING_CMK_SIZE);
    QH_ASSERT(keyring_new(cmk, cluster, &keyring) == QH_OK);
    QH_ASSERT(pki_authority_new("fuzz", NOW_UNIX_S, &authority, &key) == QH_OK);
}

static bool is_plain(const char *text)
{
    while (*text >= ' ' && *text <= '~') {
        text++;
    }
    return *text == '\0';
}

/* Texts may differ only if no credential could have either. */
static void compare_text(const char *ours, const json_t *theirs)
{
    const char *text = json_string_value(theirs);

    QH_ASSERT(text != NULL);
    QH_ASSERT(strcmp(ours, text) == 0 || (!is_plain(ours) && !is_plain(text)));
}

static void compare_time(uint64_t ours, const json_t *theirs)
{
    double seconds = json_number_value(theirs);

    QH_ASSERT(seconds >= (double)ours && seconds <= (double)ours + 1);
}

static void compare(const json_t *claims)
{
    const json_t *audience = json_object_get(claims, "aud");
    bool list = json_is_array(audience);

    compare_text(jwt.issuer, json_object_get(claims, "iss"));
    compare_text(jwt.subject, json_object_get(claims, "sub"));
    compare_time(jwt.from_unix_s, json_object_get(claims, "nbf"));
    compare_time(jwt.until_unix_s, json_object_get(claims, "exp"));
    if (jwt.issued_unix_s != 0) {
        compare_time(jwt.issued_unix_s, json_object_get(claims, "iat"));
    }
    QH_ASSERT(jwt.audience_count ==
              (list ? json_array_size(audience) : (size_t)(audience != NULL)));
    for (unsigned i = 0; i < jwt.audience_count; i++) {
        compare_text(jwt.audiences[i], list ? json_array_get(audience, i) : audience);
    }
}

/* The input is a token, a list of keys, and the claims of a token. */
static void fuzz_jwt(const uint8_t *data, size_t size)
{
    static char token[sizeof HEADER + BASE64_TEXT_ROOM(JWT_LENGTH_MAX)] = HEADER;
    const struct bytes input = {data, size};
    struct bytes keys = input;
    size_t taken = 0;

    QH_ASSERT(!jwt_read(input, &jwt) || jwt.signed_part.size + 1 + jwt.signature.size == size);
    for (struct bytes key; (key = jwt_take_key(&keys)).size > 0;) {
        taken += key.size;
    }
    QH_ASSERT(taken + keys.size == size);
    if (size == 0 || size > JWT_LENGTH_MAX) {
        return;
    }
    base64_encode(input, BASE64_URL, token + strlen(HEADER));
    QH_ASSERT(text_append(token, sizeof token, "."));
    if (jwt_read(text_bytes(token), &jwt)) {
        json_t *claims = json_loadb((const char *)data, size, 0, NULL);

        if (claims != NULL) {
            compare(claims);
        }
        json_decref(claims);
    }
}

/* Rights mean the same after the way through a message and a file, and revoking only narrows. */
static void check_rights(const struct key_rights *rights)
{
    MEMORY_SCOPED struct key_rights *sent = NULL;
    MEMORY_SCOPED struct key_rights *filed = rights_draft_new(NULL);
    MESSAGE_SCOPED Quadhsm__Rights *message = NULL;
    json_t *file = json_pack("{s:s?, s:[]}", "folder",
                             rights->folder[0] != '\0' ? rights->folder : NULL, "rights");
    const char *why;

    QH_ASSERT(key_rights_write(rights, &message) == QH_OK);
    QH_ASSERT(key_rights_read(message, &sent, &why) == QH_OK);
    QH_ASSERT(rights_draft_same(rights, sent));
    for (unsigned i = 0; i < rights->count; i++) {
        QH_ASSERT(json_array_append_new(json_object_get(file, "rights"),
                                        rights_draft_right_json(&rights->list[i])) == 0);
    }
    QH_ASSERT(rights_draft_read_json(filed, file, &why) == QH_OK);
    QH_ASSERT(rights_draft_same(rights, filed));
    json_decref(file);
    for (unsigned i = 0; i < rights->count; i++) {
        (void)rights_draft_revoke(filed, &rights->list[i]);
        QH_ASSERT(!key_rights_widen(rights, filed));
    }
    QH_ASSERT(filed->count == 0);
}

static void fuzz_rights(struct bytes input)
{
    MEMORY_SCOPED char *text =
        input.size > 0 ? strndup((const char *)input.base, input.size) : strdup("");
    MEMORY_SCOPED struct key_rights *draft = rights_draft_new(NULL);
    MEMORY_SCOPED struct key_rights *read = NULL;
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    json_t *file = json_loads(text, JSON_REJECT_DUPLICATES, NULL);
    const char *why;

    if (file != NULL ? rights_draft_read_json(draft, file, &why) == QH_OK
                     : rights_draft_settle_in(draft, text, &why) == QH_OK ||
                           rights_draft_allow(draft, text, "use", &why) == QH_OK) {
        check_rights(draft);
    }
    json_decref(file);
    if (wire_unpack(&quadhsm__rights__descriptor, input, &message) == QH_OK &&
        key_rights_read((const Quadhsm__Rights *)message, &read, &why) == QH_OK) {
        check_rights(read);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct bytes input = {data, size};
    struct bearer_session session;
    struct caller_chain *chain;
    uint64_t until_unix_s;

    if (keyring == NULL) {
        set_up();
    }
    QH_ASSERT(!bearer_is_token(input) || size == BEARER_TOKEN_LENGTH);
    QH_ASSERT(!bearer_session_open(keyring, input, &session));
    if (caller_chain_of_path(input, &chain) == QH_OK) {
        QH_ASSERT(caller_chain_name(chain).size <= 4 * size);
        QH_ASSERT(caller_chain_verify(chain, buffer_bytes(authority), NOW_UNIX_S, &until_unix_s) !=
                  NULL);
        QH_ASSERT(!caller_chain_leads_to(chain, buffer_bytes(authority)));
        caller_chain_free(chain);
    }
    fuzz_jwt(data, size);
    fuzz_rights(input);
    return 0;
}
