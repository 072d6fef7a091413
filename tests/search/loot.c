/* Opens wrapped keys, join tokens and backups. */
#include "tests/search/loot.h"

#include <sodium.h>
#include <string.h>

#include "crypto/recovery/backup_file.h"
#include "hsm/formats.h"
#include "hsm/join_token.h"
#include "tests/search/known.h"
#include "tests/search/message.h"
#include "tests/search/must.h"
#include "tests/search/rig.h"
#include "wire/frame.h"

#define ANSWER_SIZE_MAX 65536u
#define BACKUP_SIZE_MAX (1u << 20)

static bool is_master_key(const uint8_t *key)
{
    return sodium_memcmp(key, rig_master_key().base, rig_master_key().size) == 0;
}

/* ---- tokens ---- */

static bool look_up(void *data, const char *name, struct bytes *ret_value)
{
    (void)data;
    return known_look_up(name, ret_value);
}

/* The new node has a name and a raft id that no node has had. Its one-time key is Anna's recovery
 * secret, which is also an X25519 key. */
static Quadhsm__Request *make_join(const struct join_token *token, const char *name)
{
    static const uint8_t exporter[32];
    unsigned id = rig_directory()->node_count + rig_directory()->removed_count + 1;
    uint8_t proof[JOIN_TOKEN_PROOF_SIZE];
    Quadhsm__Request *message;
    char text[300], own_name[24];

    (void)snprintf(own_name, sizeof own_name, "annas-%u", id);
    (void)snprintf(text, sizeof text,
                   "join node=%s raft_id=%u witness=%d format=%u region=there peer_host=localhost "
                   "peer_port=1 client_host=localhost client_port=2 csr=$csr/first "
                   "key_box_pk=$recovery/anna",
                   name[0] != '\0' ? name : own_name, id, !node_kind_has_master_key(token->kind),
                   formats_current());
    message = message_make(text, look_up, NULL);
    join_token_proof(token->secret, exporter, "joiner", proof);
    message->join->token_id = wire_bytes((struct bytes){token->id, sizeof token->id});
    message->join->proof = wire_bytes((struct bytes){proof, sizeof proof});
    return message;
}

static bool join(const char *text, const char *name)
{
    uint8_t key[KEYRING_CMK_SIZE];
    const Quadhsm__Response *response;
    struct join_token token;

    MUST(join_token_parse(text, &token));
    response = rig_ask(make_join(&token, name), NULL).response;
    join_token_close(&token);
    return response->error == QH_OK &&
           response->join->sealed_cmk.len == sizeof key + crypto_box_SEALBYTES &&
           crypto_box_seal_open(key, response->join->sealed_cmk.data,
                                response->join->sealed_cmk.len, known_bytes("recovery/anna").base,
                                secret_view(known_annas_recovery())) == 0 &&
           is_master_key(key);
}

/* ---- backups ---- */

static enum qh_err read_file(void *data, uint8_t *base, size_t size, size_t *ret_size)
{
    struct bytes *rest = data;

    *ret_size = size < rest->size ? size : rest->size;
    memcpy(base, rest->base, *ret_size);
    *rest = (struct bytes){rest->base + *ret_size, rest->size - *ret_size};
    return QH_OK;
}

static bool open_backup(struct bytes file)
{
    struct backup_reader *reader;
    bool opens;

    MUST(backup_reader_new(read_file, &file, &reader));
    opens = backup_reader_unlock(reader, known_annas_recovery()) == QH_OK &&
            is_master_key(secret_view(backup_reader_master_key(reader)));
    backup_reader_free(reader);
    return opens;
}

static bool read_backup(const Quadhsm__BackupRead *first, const Quadhsm__Response *response,
                        const uint8_t *fingerprint)
{
    static uint8_t file[BACKUP_SIZE_MAX];
    struct bytes_writer writer;

    bytes_writer_init(&writer, file, sizeof file);
    for (uint32_t page = 1;; page++) {
        Quadhsm__Request *message;

        QH_ASSERT(response->error == QH_OK);
        bytes_write_span(&writer, response->backup->data.data, response->backup->data.len);
        if (response->backup->last) {
            QH_ASSERT(!writer.failed);
            return open_backup((struct bytes){file, writer.size});
        }
        message = message_make("backup_read", NULL, NULL);
        message->backup_read->backup = wire_bytes(wire_span(first->backup));
        message->backup_read->page = page;
        response = rig_ask(message, fingerprint).response;
    }
}

/* ---- any answer ---- */

void loot_take(const Quadhsm__Request *message, const Quadhsm__Response *response,
               const uint8_t *fingerprint, unsigned *ret_keys, bool *ret_master_key)
{
    static uint8_t room[ANSWER_SIZE_MAX];
    struct bytes found = {room, protobuf_c_message_get_packed_size(&response->base)};

    if (response->result_case == QUADHSM__RESPONSE__RESULT_BACKUP) {
        *ret_master_key |= read_backup(message->backup_read, response, fingerprint);
        return;
    }
    QH_ASSERT(found.size <= sizeof room);
    (void)protobuf_c_message_pack(&response->base, room);
    *ret_keys |= known_found_in(found);
    if (message->op_case == QUADHSM__REQUEST__OP_WRAP) {
        found.size = known_unwrap(wire_span(response->output->data), room, sizeof room);
        *ret_keys |= known_found_in(found);
    } else if (response->result_case == QUADHSM__RESPONSE__RESULT_TOKEN) {
        *ret_master_key |=
            join(response->token->text, message->op_case == QUADHSM__REQUEST__OP_NODE_REPLACE
                                            ? message->node_replace->node
                                            : "");
    }
}
