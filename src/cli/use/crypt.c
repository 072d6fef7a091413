/* `quadhsm key encrypt` and `key decrypt`. An RSA key encrypts the data itself. With an AES key,
 * the command encrypts the data with a new content key, and the cluster wraps only this key. A
 * message of any size is therefore one short request. */
#include <openssl/evp.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/explain.h"
#include "cli/use/envelope.h"
#include "cli/use/use.h"
#include "cli/use/usekey.h"
#include "cli/use/content_key.h"
#include "crypto/core/library.h"

#define RESULT_ROOM (KEY_RSA_BITS_MAX / 8)
#define DETAIL_ROOM 768u

const struct option_spec use_encrypt_options[] = {
    USE_OPT_IN("the data"),
    USE_OPT_OUT("the encrypted data"),
    OPT_TEXT("hash", "HASH", "with RSA: the hash of OAEP (default: sha256)"),
    OPT_END,
};
const struct option_spec use_decrypt_options[] = {
    USE_OPT_IN("the encrypted data"),
    USE_OPT_OUT("the data"),
    OPT_TEXT("hash", "HASH", "with RSA: the hash of OAEP (default: sha256)"),
    OPT_END,
};

static int new_secret(const struct usekey *key, size_t size, struct secret **ret_secret)
{
    enum qh_err err = secret_new(size, ret_secret);

    return err == QH_OK
               ? EXIT_DONE
               : usekey_fail(key, (int)err,
                             "there is no locked memory; raise the limit with `ulimit -l`");
}

/* ---- RSA ---- */

static int crypt_rsa(struct usekey *key, struct data_in *in, struct data_out *out)
{
    SECRET_SCOPED struct secret *data = NULL;
    SECRET_SCOPED struct secret *result = NULL;
    char invalid[DETAIL_ROOM];
    uint64_t version = attribute_number(key->object, CKA_QUADHSM_VERSION, 0);
    size_t size = 0;
    int status = new_secret(key, (size_t)key->scheme.size_max + 1, &data);

    (void)snprintf(invalid, sizeof(invalid),
                   "it is damaged, or was not encrypted for this key by %s; %sgive another --hash, "
                   "or encrypt with\n"
                   "openssl pkeyutl -encrypt -pubin -inkey PUBLIC.pem -pkeyopt "
                   "rsa_padding_mode:oaep -pkeyopt rsa_oaep_md:%s",
                   key->algorithm, version > 1 ? "name an older version as NAME:vN, " : "",
                   key->scheme.hash->name);
    if (status == EXIT_DONE) {
        status = new_secret(key, RESULT_ROOM, &result);
    }
    if (status == EXIT_DONE) {
        status = data_in_read(in, secret_bytes(data), secret_size(data), &size);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    if (key->use == CKF_DECRYPT && size != key->scheme.size_max) {
        bool changed;

        status = usekey_confirm(key, &changed);
        return status == EXIT_DONE ? usekey_fail(key, QH_ECIPHERTEXT, invalid) : status;
    }
    if (size > key->scheme.size_max) {
        return usekey_fail_size(key, in);
    }
    status = usekey_crypt(key, (struct bytes){secret_view(data), size}, invalid, result, &size);
    return status == EXIT_DONE ? data_out_write(out, (struct bytes){secret_view(result), size})
                               : status;
}

/* ---- AES ---- */

/* A message that is being encrypted or decrypted. */
struct message {
    struct usekey *key;
    struct data_in *in;
    struct data_out *out;
    struct envelope envelope;
    struct secret *content_key;
    EVP_CIPHER_CTX *gcm;
    struct envelope_reader reader;
    int read_status;
    struct content_key_recipients *recipients; /* only for decrypting */
    struct spool spool;                        /* the ciphertext, between two passes */
    uint8_t chunk[DATA_CHUNK_SIZE];
};

static int fail_gcm(const struct message *message)
{
    return usekey_fail(message->key, QH_ESYSTEM, "OpenSSL's AES-GCM has failed");
}

static int gcm_begin(struct message *message)
{
    size_t size = message->envelope.key_size;
    EVP_CIPHER *cipher = EVP_CIPHER_fetch(library_context(),
                                          size == 16   ? "AES-128-GCM"
                                          : size == 24 ? "AES-192-GCM"
                                                       : "AES-256-GCM",
                                          NULL);
    bool done;

    EVP_CIPHER_CTX_free(message->gcm);
    message->gcm = EVP_CIPHER_CTX_new();
    done = cipher != NULL && message->gcm != NULL &&
           EVP_CipherInit_ex2(message->gcm, cipher, secret_view(message->content_key),
                              message->envelope.nonce, message->key->use == CKF_ENCRYPT, NULL) == 1;
    EVP_CIPHER_free(cipher);
    return done ? EXIT_DONE : fail_gcm(message);
}

/* Encrypt or decrypt @size bytes of the chunk in place, and write them if @write is true. */
static int gcm_update(struct message *message, size_t size, bool write)
{
    int made = 0;

    if (EVP_CipherUpdate(message->gcm, message->chunk, &made, message->chunk, (int)size) != 1 ||
        (size_t)made != size) {
        return fail_gcm(message);
    }
    return write ? data_out_write(message->out, (struct bytes){message->chunk, size}) : EXIT_DONE;
}

static int wrap_content_key(struct message *message)
{
    SECRET_SCOPED struct secret *wrapped = NULL;
    struct envelope *envelope = &message->envelope;
    struct bytes id = content_key_id_of(message->key->object);
    uint64_t wrapping_size = attribute_number(message->key->object, CKA_VALUE_LEN, 0);
    size_t size = 0;
    int status = new_secret(message->key, sizeof(envelope->wrapped), &wrapped);

    if (status != EXIT_DONE) {
        return status;
    }
    if (wrapping_size != 16 && wrapping_size != 24 && wrapping_size != 32) {
        return usekey_fail(message->key, QH_EKEYSIZE, "");
    }
    /* The wrapping key must be at least as long as the content key (RFC 3565, 2.3.2). */
    *envelope = (struct envelope){.id_size = id.size,
                                  .wrapping_size = (size_t)wrapping_size,
                                  .key_size = (size_t)wrapping_size,
                                  .tag_size = ENVELOPE_TAG_SIZE_MAX};
    memcpy(envelope->id, id.base, id.size);
    randombytes_buf(envelope->nonce, sizeof(envelope->nonce));
    randombytes_buf(secret_bytes(message->content_key), envelope->key_size);
    status = usekey_crypt(message->key,
                          (struct bytes){secret_view(message->content_key), envelope->key_size}, "",
                          wrapped, &size);
    if (status == EXIT_DONE && size != envelope->key_size + ENVELOPE_WRAP_SIZE) {
        return usekey_fail(message->key, QH_EMALFORMED, "");
    }
    memcpy(envelope->wrapped, secret_view(wrapped), sizeof(envelope->wrapped));
    return status;
}

static int encrypt_chunks(struct message *message)
{
    uint8_t frame[ENVELOPE_FRAME_ROOM];
    uint64_t total = 0;
    int status = EXIT_DONE;

    while (status == EXIT_DONE && !message->in->ended) {
        size_t size = 0;

        status = data_in_read(message->in, message->chunk, sizeof(message->chunk), &size);
        total += size;
        if (total > ENVELOPE_CONTENT_SIZE_MAX) {
            return usekey_fail(
                message->key, QH_ELIMIT,
                explain_text("AES-GCM encrypts less than %u GiB in one message; split the data",
                             (unsigned)(ENVELOPE_CONTENT_SIZE_MAX >> 30) + 1));
        }
        if (status == EXIT_DONE && size > 0) {
            status = data_out_write(message->out, envelope_chunk(size, frame));
            status = status == EXIT_DONE ? gcm_update(message, size, true) : status;
        }
    }
    return status;
}

static int encrypt_aes(struct message *message)
{
    struct envelope *envelope = &message->envelope;
    uint8_t frame[ENVELOPE_FRAME_ROOM];
    int status = wrap_content_key(message);
    int made;

    if (status == EXIT_DONE) {
        status = gcm_begin(message);
    }
    if (status == EXIT_DONE) {
        status = data_out_write(message->out, envelope_head(envelope, frame));
    }
    if (status == EXIT_DONE) {
        status = encrypt_chunks(message);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    if (EVP_CipherFinal_ex(message->gcm, message->chunk, &made) != 1 ||
        EVP_CIPHER_CTX_ctrl(message->gcm, EVP_CTRL_AEAD_GET_TAG, (int)envelope->tag_size,
                            envelope->tag) != 1) {
        return fail_gcm(message);
    }
    return data_out_write(message->out, envelope_tail(envelope, frame));
}

static bool read_message(void *argument, void *base, size_t room, size_t *ret_size)
{
    struct message *message = argument;

    message->read_status = data_in_read(message->in, base, room, ret_size);
    return message->read_status == EXIT_DONE;
}

static int status_of_reading(const struct message *message, enum qh_err err)
{
    return err == QH_ECIPHERTEXT ? usekey_fail(message->key, (int)err, message->reader.problem)
                                 : message->read_status;
}

static void take_recipient(void *argument, const struct envelope *recipient)
{
    struct content_key_recipients *recipients = ((struct message *)argument)->recipients;

    if (recipients->count < CONTENT_KEY_RECIPIENTS_MAX) {
        recipients->list[recipients->count] = *recipient;
    }
    recipients->count++;
}

static int check_tag(struct message *message)
{
    struct envelope *envelope = &message->envelope;
    int made;

    if (EVP_CIPHER_CTX_ctrl(message->gcm, EVP_CTRL_AEAD_SET_TAG, (int)envelope->tag_size,
                            envelope->tag) != 1) {
        return fail_gcm(message);
    }
    return EVP_CipherFinal_ex(message->gcm, message->chunk, &made) == 1
               ? EXIT_DONE
               : usekey_fail(message->key, QH_ECIPHERTEXT,
                             "the message was changed after its encryption, so nothing was "
                             "written; get a new copy");
}

/* Read the message and check its tag. Write the plaintext if @write is true, and otherwise keep the
 * ciphertext in the spool. */
static int first_pass(struct message *message, bool write)
{
    int status = gcm_begin(message);
    size_t size = 1;

    while (status == EXIT_DONE && size > 0) {
        enum qh_err err =
            envelope_read_content(&message->reader, message->chunk, sizeof(message->chunk), &size);

        if (err != QH_OK) {
            return status_of_reading(message, err);
        }
        err = write ? QH_OK : spool_write(&message->spool, (struct bytes){message->chunk, size});
        status =
            err == QH_OK ? gcm_update(message, size, write) : spool_fail(message->in->output, err);
    }
    if (status == EXIT_DONE) {
        status =
            status_of_reading(message, envelope_read_tail(&message->reader, &message->envelope));
    }
    return status == EXIT_DONE ? check_tag(message) : status;
}

static int second_pass(struct message *message)
{
    uint64_t total = spool_size(&message->spool);
    int status = gcm_begin(message);

    for (uint64_t offset = 0; offset < total && status == EXIT_DONE; offset += DATA_CHUNK_SIZE) {
        size_t size = total - offset < DATA_CHUNK_SIZE ? (size_t)(total - offset) : DATA_CHUNK_SIZE;
        enum qh_err err = spool_read(&message->spool, offset, message->chunk, size);

        status =
            err == QH_OK ? gcm_update(message, size, true) : spool_fail(message->in->output, err);
    }
    return status == EXIT_DONE ? check_tag(message) : status;
}

/* Nobody may see plaintext before the tag at the end is checked. An output that shows it at once
 * therefore gets it in a second pass. That pass reads a private copy, because the input is a pipe
 * or could change. */
static int decrypt_aes(struct message *message)
{
    bool hidden = data_out_is_hidden(message->out);
    int status;

    message->recipients = calloc(1, sizeof(*message->recipients));
    if (message->recipients == NULL) {
        return usekey_fail(message->key, QH_ENOMEM, "");
    }
    message->reader =
        (struct envelope_reader){.read = read_message, .take = take_recipient, .argument = message};
    status = status_of_reading(message, envelope_read_head(&message->reader, &message->envelope));
    if (status == EXIT_DONE) {
        status = content_key_unwrap(message->key, message->recipients, message->envelope.key_size,
                                    message->content_key);
    }
    if (status == EXIT_DONE) {
        status = first_pass(message, hidden);
    }
    return status == EXIT_DONE && !hidden ? second_pass(message) : status;
}

static int crypt_aes(struct usekey *key, struct data_in *in, struct data_out *out)
{
    struct message message = {.key = key, .in = in, .out = out};
    int status = new_secret(key, ENVELOPE_KEY_SIZE_MAX + ENVELOPE_WRAP_SIZE, &message.content_key);

    if (status == EXIT_DONE) {
        status = key->use == CKF_ENCRYPT ? encrypt_aes(&message) : decrypt_aes(&message);
    }
    sodium_memzero(message.chunk, sizeof(message.chunk));
    spool_close(&message.spool);
    free(message.recipients);
    EVP_CIPHER_CTX_free(message.gcm);
    secret_free(message.content_key);
    return status;
}

/* ---- the commands ---- */

static int convert(struct usekey *key, struct data_in *in, struct data_out *out)
{
    bool encrypts = key->use == CKF_ENCRYPT;
    int status =
        key->scheme.key_type == CKK_RSA ? crypt_rsa(key, in, out) : crypt_aes(key, in, out);

    if (status == EXIT_DONE) {
        status = data_out_commit(out, usekey_json(key), encrypts ? "ciphertext" : "plaintext");
    }
    if (status == EXIT_DONE && out->path != NULL) {
        output_say(&key->cli->output, "%s has the %s data (%s)", out->path,
                   encrypts ? "encrypted" : "decrypted", key->algorithm);
    }
    return status;
}

int use_run_encrypt(struct cli *cli)
{
    return usekey_filter(cli, CKF_ENCRYPT, DATA_BINARY, convert);
}

int use_run_decrypt(struct cli *cli)
{
    return usekey_filter(cli, CKF_DECRYPT, DATA_PRIVATE, convert);
}
