/* Transit's encrypt, decrypt, rewrap and datakey. */
#include <stdlib.h>
#include <string.h>

#include "gateway/transit/batch.h"
#include "gateway/transit/operations.h"

#define GROWTH_MAX 1024u /* bytes that a ciphertext can be longer than its plaintext */
#define DATAKEY_SIZE_MAX 64u

static void choose_mechanism(struct task *task, struct field_data aad)
{
    struct call *call = &task->call;
    const char *padding = field_text(call, task->item, "padding_scheme", "");
    enum kind_family family = task->kind->family;

    if (call->route->run != cipher_decrypt &&
        field_text(call, task->item, "nonce", "")[0] != '\0') {
        (void)call_fail(call, 400, "a nonce is not allowed, because the node chooses it");
    }
    if (padding[0] != '\0' && strcmp(padding, "oaep") != 0) {
        (void)call_fail(call, 400, "the only padding_scheme is oaep");
    }
    if (call->failed) {
        return;
    }
    if (family == KIND_AES) {
        task->mechanism = quadhsm_mechanism_gcm_random(aad.base, aad.size);
    } else if (family == KIND_RSA && aad.size == 0) {
        task->mechanism = quadhsm_mechanism_oaep(QUADHSM_CKM_SHA256);
    } else {
        batch_refuse_kind(task, family == KIND_RSA ? "associated_data" : "encryption");
    }
}

/* Encrypt or decrypt the task's input with the item's associated data. */
static void transform(struct task *task, enum quadhsm_use_kind direction, uint32_t version,
                      void (*next)(struct task *task))
{
    if (task->extra.base == NULL) {
        task->extra = field_bytes(&task->call, task->item, "associated_data");
    }
    choose_mechanism(task, task->extra);
    task->use = (struct quadhsm_use){.kind = direction,
                                     .version = version,
                                     .data = task->input.base,
                                     .data_size = task->input.size};
    task_use(task, task->input.size + GROWTH_MAX, next);
}

static void encrypt_input(struct task *task, void (*next)(struct task *task))
{
    struct call *call = &task->call;
    uint32_t usual = field_number(call, call->input, "key_version", 0);

    transform(task, QUADHSM_ENCRYPT, field_number(call, task->item, "key_version", usual), next);
}

static void decrypt_ciphertext(struct task *task, void (*next)(struct task *task))
{
    uint32_t version = 0;

    task->input = field_versioned(&task->call, task->item, "ciphertext", false, &version);
    transform(task, QUADHSM_DECRYPT, version, next);
}

static void put_bytes(struct task *task, const char *name, struct field_data data, uint32_t version)
{
    call_put(&task->call, task->result, name,
             field_encode((struct bytes){data.base, data.size}, version, false));
}

static void put_ciphertext(struct task *task)
{
    if (task_check(task)) {
        put_bytes(task, "ciphertext", task->output, task->version);
        call_put(&task->call, task->result, "key_version", json_integer(task->version));
    }
}

static void put_plaintext(struct task *task)
{
    if (task_check(task)) {
        put_bytes(task, "plaintext", task->output, 0);
    }
}

static void encrypt_item(struct task *task)
{
    task->input = field_bytes(&task->call, task->item, "plaintext");
    if (task->item == task->call.input ? json_object_get(task->item, "plaintext") == NULL
                                       : !field_has(task->item, "plaintext")) {
        (void)call_fail(&task->call, 400, "missing plaintext to encrypt");
    }
    encrypt_input(task, put_ciphertext);
}

static void decrypt_item(struct task *task)
{
    decrypt_ciphertext(task, put_plaintext);
}

static void encrypt_output(struct task *task)
{
    if (task_check(task)) {
        wipe_free(task->input.base);
        task->input = task->output;
        task->output = (struct field_data){0};
        encrypt_input(task, put_ciphertext);
    }
}

static void rewrap_item(struct task *task)
{
    decrypt_ciphertext(task, encrypt_output);
}

static void put_both(struct task *task)
{
    put_ciphertext(task);
    if (!task->call.failed) {
        put_bytes(task, "plaintext", task->input, 0);
    }
}

static void make_datakey(struct task *task)
{
    struct call *call = &task->call;
    bool reveal = strcmp(call->route->option, "plaintext") == 0;
    uint32_t bits = field_number(call, task->item, "bits", 256);

    task->input = (struct field_data){malloc(DATAKEY_SIZE_MAX), bits / 8};
    if (!reveal && strcmp(call->route->option, "wrapped") != 0) {
        (void)call_fail(call, 400, "the path must have plaintext or wrapped after datakey");
    } else if (bits != 128 && bits != 256 && bits != 512) {
        (void)call_fail(call, 400, "invalid bit length; bits must be 128, 256 or 512");
    } else if (task->input.base == NULL) {
        (void)call_fail_with(call, QUADHSM_ENOMEM, "");
    }
    if (!call->failed && call_check(call, quadhsm_random(call->gateway->handle, task->input.base,
                                                         task->input.size))) {
        encrypt_input(task, reveal ? put_both : put_ciphertext);
    }
}

void cipher_encrypt(struct call *call)
{
    static const struct batch_operation operation = {encrypt_item, "aes256-gcm96", .strict = true};

    batch_run(call, &operation);
}

void cipher_decrypt(struct call *call)
{
    static const struct batch_operation operation = {decrypt_item, "aes256-gcm96", .strict = true,
                                                     .blank = "{\"plaintext\":\"\"}"};

    batch_run(call, &operation);
}

void cipher_rewrap(struct call *call)
{
    static const struct batch_operation operation = {rewrap_item, .usual = "aes256-gcm96"};

    batch_run(call, &operation);
}

void cipher_datakey(struct call *call)
{
    static const struct batch_operation operation = {make_datakey, .usual = "aes256-gcm96"};

    batch_run_single(call, &operation);
}
