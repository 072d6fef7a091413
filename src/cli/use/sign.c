/* `quadhsm key sign`, `key verify` and `key public`, and `quadhsm random`. */
#include <sodium.h>
#include <string.h>

#include "base/number.h"
#include "base/os/stream.h"
#include "cli/use/use.h"
#include "cli/use/usekey.h"

#define RANDOM_SIZE_DEFAULT 32u
#define RANDOM_TOTAL_SIZE_MAX (1u << 30)
#define RANDOM_CHUNK_SIZE 6144u /* a multiple of 3, so that only the end of Base64 has padding */

const struct option_spec use_sign_options[] = {
    USE_OPT_IN("the data"),
    USE_OPT_OUT("the signature"),
    USE_OPT_HASH("by the key"),
    USE_OPT_PSS,
    OPT_END,
};
const struct option_spec use_verify_options[] = {
    OPT_REQUIRED("signature", "FILE", "the signature (-: standard input)"),
    USE_OPT_IN("the data"),
    USE_OPT_HASH("by the key"),
    USE_OPT_PSS,
    OPT_END,
};
const struct option_spec use_public_options[] = {USE_OPT_OUT("the public key"), OPT_END};

/* ---- sign ---- */

/* A pipe gets a notice only if `openssl dgst -sha256` would refuse the signature unexpectedly. */
static void tell_signed(const struct usekey *key, const struct data_out *out)
{
    const struct scheme *scheme = &key->scheme;
    struct cli *cli = key->cli;
    bool secret = attrlist_class_is(key->object, CKO_SECRET_KEY);

    if (out->path == NULL) {
        if ((scheme->hash != NULL && scheme->hash->type != CKM_SHA256 && !cli_given(cli, "hash")) ||
            scheme->pss != options_flag(&cli->options, "pss")) {
            cli_notice(cli, "the signature is %s", key->algorithm);
        }
        return;
    }
    output_say(&cli->output, "%s has the signature (%s)", out->path, key->algorithm);
    if (!secret && scheme->hash != NULL) {
        output_say(&cli->output,
                   "to verify: openssl dgst -%s%s -verify PUBLIC.pem -signature SIG FILE",
                   scheme->hash->name, scheme->pss ? " -sigopt rsa_padding_mode:pss" : "");
    } else if (!secret) {
        output_say(&cli->output, "to verify: openssl pkeyutl -verify -rawin -pubin -inkey "
                                 "PUBLIC.pem -sigfile SIG -in FILE");
    }
}

static int sign(struct usekey *key, struct data_in *in, struct data_out *out)
{
    SCOPED(buffer_free) struct buffer signature = {0};
    int status = usekey_sign(key, in, &signature);

    if (status == EXIT_DONE) {
        status = data_out_write(out, buffer_bytes(signature));
    }
    if (status == EXIT_DONE) {
        status = data_out_commit(out, usekey_json(key), "signature");
    }
    if (status == EXIT_DONE) {
        tell_signed(key, out);
    }
    return status;
}

int use_run_sign(struct cli *cli)
{
    return usekey_filter(cli, CKF_SIGN, DATA_BINARY, sign);
}

/* ---- verify ---- */

/* A longer file is read only so far that the signature is invalid. */
static int verify(struct cli *cli, struct data_in *in, struct data_in *signature_in)
{
    uint8_t signature[SCHEME_SIGNATURE_SIZE_MAX + 1];
    SCOPED(usekey_close) struct usekey key = {.cli = NULL};
    size_t size = 0;
    int status = usekey_open(cli, CKF_VERIFY, &key);

    if (status == EXIT_DONE) {
        status = data_in_read(signature_in, signature, sizeof(signature), &size);
    }
    if (status == EXIT_DONE) {
        status = usekey_verify(&key, in, (struct bytes){signature, size});
    }
    if (status == EXIT_DONE) {
        json_t *result = usekey_json(&key);

        (void)json_object_set_new(result, "valid", json_true());
        status = output_result(&cli->output, result, "the signature is valid (%s)", key.algorithm);
    }
    return status;
}

int use_run_verify(struct cli *cli)
{
    SCOPED(data_in_close) struct data_in in = {.fd = -1};
    SCOPED(data_in_close) struct data_in signature = {.fd = -1};
    int status = data_in_open(cli, "in", &in);

    if (status == EXIT_DONE) {
        status = data_in_open(cli, "signature", &signature);
    }
    if (status == EXIT_DONE && stream_is_same(in.fd, signature.fd)) {
        status = output_misuse(
            &cli->output,
            "the data and the signature both come from %s; give --in FILE and --signature FILE",
            in.name);
    }
    return status == EXIT_DONE ? verify(cli, &in, &signature) : status;
}

/* ---- public ---- */

int use_run_public(struct cli *cli)
{
    SCOPED(usekey_close) struct usekey key = {.cli = NULL};
    struct bytes der = {0};
    SCOPED(data_out_close) struct data_out out = {.file = {.fd = -1}, .fd = -1};
    int status = data_out_open(cli, DATA_TEXT, &out);

    if (status == EXIT_DONE) {
        status = usekey_open(cli, 0, &key);
    }
    if (status == EXIT_DONE) {
        status = usekey_public_info(&key, &der);
    }
    if (status == EXIT_DONE) {
        status = data_out_pem(&out, "PUBLIC KEY", der);
    }
    if (status == EXIT_DONE) {
        status = data_out_commit(&out, usekey_json(&key), "pem");
    }
    if (status == EXIT_DONE && out.path != NULL) {
        output_say(&cli->output, "%s has the public key of %s", out.path, key.info.label);
    }
    return status;
}

/* ---- random ---- */

enum form { FORM_RAW, FORM_HEX, FORM_BASE64 };

/* @text has room for twice the bytes and a zero byte, and for 5 characters in any case. */
static int write_form(struct data_out *out, enum form form, struct bytes bytes, struct secret *text)
{
    char *base = (char *)secret_bytes(text);

    if (form == FORM_RAW) {
        return data_out_write(out, bytes);
    }
    if (form == FORM_HEX) {
        cli_hex(bytes.base, bytes.size, base, secret_size(text));
    } else {
        (void)sodium_bin2base64(base, secret_size(text), bytes.base, bytes.size,
                                sodium_base64_VARIANT_ORIGINAL);
    }
    return data_out_write(out, (struct bytes){secret_view(text), strlen(base)});
}

static int write_random(struct cli *cli, struct data_out *out, enum form form, size_t left)
{
    SECRET_SCOPED struct secret *chunk = NULL;
    SECRET_SCOPED struct secret *text = NULL;
    size_t room = left < RANDOM_CHUNK_SIZE ? left : RANDOM_CHUNK_SIZE;
    enum qh_err err = secret_new(room, &chunk);
    int status = EXIT_DONE;

    err = err == QH_OK ? secret_new(2 * room + 5, &text) : err;
    if (err != QH_OK) {
        return output_fail(
            &cli->output, err,
            "memory cannot be locked: raise the limit of locked memory with `ulimit -l`",
            "getting random bytes");
    }
    while (left > 0 && status == EXIT_DONE) {
        size_t size = left < room ? left : room;
        int error = quadhsm_random(cli->handle, secret_bytes(chunk), size);

        status = error == QUADHSM_OK
                     ? write_form(out, form, (struct bytes){secret_view(chunk), size}, text)
                     : cli_fail(cli, error, "getting random bytes");
        left -= size;
    }
    if (status == EXIT_DONE && form != FORM_RAW && (out->path != NULL || !cli->output.json)) {
        status = data_out_write(out, (struct bytes){(const uint8_t *)"\n", 1});
    }
    return status;
}

static int run_random(struct cli *cli)
{
    const char *given = options_argument(&cli->options, 0);
    unsigned size = RANDOM_SIZE_DEFAULT;
    bool hex = options_flag(&cli->options, "hex"), base64 = options_flag(&cli->options, "base64");
    SCOPED(data_out_close) struct data_out out = {.file = {.fd = -1}, .fd = -1};
    int status;

    if (given != NULL && !number_parse(given, 1, RANDOM_TOTAL_SIZE_MAX, &size)) {
        return output_misuse(&cli->output,
                             "\"%s\" is not a size; write a number of bytes from 1 to %u (1 GiB)",
                             given, RANDOM_TOTAL_SIZE_MAX);
    }
    if (hex && base64) {
        return output_misuse(&cli->output, "give --hex or --base64, not both");
    }
    status = data_out_open(cli, DATA_PRIVATE | (hex || base64 ? DATA_TEXT : 0), &out);
    if (status == EXIT_DONE) {
        status = cli_open(cli);
    }
    if (status == EXIT_DONE) {
        status = write_random(cli, &out,
                              base64                ? FORM_BASE64
                              : hex || out.terminal ? FORM_HEX
                                                    : FORM_RAW,
                              size);
    }
    if (status == EXIT_DONE) {
        status = data_out_commit(&out, json_object(), "random");
    }
    if (status == EXIT_DONE && out.path != NULL) {
        output_say(&cli->output, "%s has %u random bytes", out.path, size);
    }
    return status;
}

static const struct option_spec random_options[] = {
    USE_OPT_OUT("the bytes"),
    OPT_FLAG("hex", "write hexadecimal digits"),
    OPT_FLAG("base64", "write Base64, in one line"),
    OPT_END,
};

const struct command random_commands[] = {
    {"random", "", "[BYTES]", 0, 1, "Get random bytes from a node.",
     "BYTES is 32 by default, and at most 1073741824 (1 GiB). A file or a pipe gets the bytes\n"
     "themselves, and a terminal gets hexadecimal digits. No login is needed.",
     "quadhsm random 32 --hex", random_options, cli_client_options, run_random},
    {.run = NULL},
};
