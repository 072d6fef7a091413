/* `quadhsm audit receipt` checks and shows the receipt for one use of a key. */
#include "cli/audit/receipt.h"

#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/os/file.h"
#include "base/text.h"
#include "cli/audit/rows.h"
#include "wire/frame.h"

#define RECEIPT_SIZE_MAX 16384u /* bytes */

void audit_receipt_close(struct audit_receipt *receipt)
{
    wire_message_free(receipt->body != NULL ? &receipt->body->base : NULL);
    wire_message_free(receipt->event != NULL ? &receipt->event->base : NULL);
    memset(receipt, 0, sizeof *receipt);
}

QH_RESULT audit_receipt_read(struct bytes file, const uint8_t public[AUDIT_PUBLIC_SIZE],
                             struct audit_receipt *ret_receipt)
{
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    ProtobufCMessage *body = NULL, *event = NULL;
    enum qh_err err = wire_unpack(&quadhsm__use_receipt__descriptor, file, &message);
    const Quadhsm__UseReceipt *receipt = (const Quadhsm__UseReceipt *)message;

    if (err != QH_OK || receipt->body.len == 0) {
        return err != QH_OK ? err : QH_EMALFORMED;
    }
    err = audit_receipt_check(public, wire_span(receipt->body), wire_span(receipt->signature));
    /* The signed body is well formed unless another version wrote it. */
    if (err == QH_OK) {
        err = wire_unpack(&quadhsm__use_receipt_body__descriptor, wire_span(receipt->body), &body);
    }
    if (err == QH_OK) {
        err = wire_unpack(&quadhsm__audit_event__descriptor,
                          wire_span(((Quadhsm__UseReceiptBody *)body)->event), &event);
    }
    if (err != QH_OK) {
        wire_message_free(body);
        return err;
    }
    *ret_receipt =
        (struct audit_receipt){(Quadhsm__UseReceiptBody *)body, (Quadhsm__AuditEvent *)event};
    return QH_OK;
}

/* ---- the command ---- */

static int check_data(struct cli *cli, const char *path, const Quadhsm__AuditEvent *event)
{
    uint8_t block[65536], digest[crypto_hash_sha256_BYTES];
    crypto_hash_sha256_state state;
    FILE *file = fopen(path, "re");
    size_t size;
    bool failed;

    if (file == NULL) {
        return output_fail(&cli->output, err_from_errno(errno), strerror(errno), "reading %s",
                           path);
    }
    (void)crypto_hash_sha256_init(&state);
    while ((size = fread(block, 1, sizeof block, file)) > 0) {
        (void)crypto_hash_sha256_update(&state, block, size);
    }
    failed = ferror(file) != 0;
    (void)fclose(file);
    (void)crypto_hash_sha256_final(&state, digest);
    if (failed) {
        return output_fail(&cli->output, QH_EIO, NULL, "reading %s", path);
    }
    if (event->digest.len == 0) {
        return output_fail(&cli->output, QH_ECORRUPT,
                           "the receipt is genuine, but names no data, as with empty data at an "
                           "older node; check it without --data",
                           "comparing %s with the receipt", path);
    }
    if (event->digest.len != sizeof digest ||
        memcmp(event->digest.data, digest, sizeof digest) != 0) {
        return output_fail(
            &cli->output, QH_ECORRUPT,
            "the receipt is genuine, and is for other data; if the application signed "
            "a hash, name a file with the hash, and for a MAC one with the MAC",
            "comparing %s with the receipt", path);
    }
    return EXIT_DONE;
}

static void show_hex(const struct cli *cli, const char *name, ProtobufCBinaryData bytes)
{
    char hex[2 * 64 + 1];

    if (bytes.len > 0 && bytes.len <= 64) {
        cli_hex(bytes.data, bytes.len, hex, sizeof hex);
        output_say(&cli->output, "  %-12s %s", name, hex);
    }
}

static void show_text(const struct cli *cli, const char *name, struct bytes text)
{
    char safe[256];

    if (text.size > 0) {
        output_safe((const char *)text.base, text.size, safe, sizeof safe);
        output_say(&cli->output, "  %-12s %s", name, safe);
    }
}

static void show(const struct cli *cli, const char *path, const struct audit_receipt *receipt)
{
    const Quadhsm__AuditEvent *event = receipt->event;
    char time[OUTPUT_TIME_ROOM], mechanism[AUDIT_MECHANISM_ROOM];

    output_say(&cli->output, "%s is genuine: %s at %s UTC", path, event->operation,
               output_time(event->unix_ms / 1000, TIME_SECOND, time));
    if (event->n_objects > 0) {
        show_text(cli, "key", wire_span(event->objects[0]->label));
        if (event->objects[0]->folder.len > 0) {
            show_text(cli, "folder", wire_span(event->objects[0]->folder));
        }
        if (event->objects[0]->name.len > 0) {
            show_text(cli, "name", wire_span(event->objects[0]->name));
        }
        show_hex(cli, "key id", event->objects[0]->id);
    }
    show_hex(cli, "public key", receipt->body->public_key);
    audit_mechanism_text(event->mechanism, mechanism);
    output_say(&cli->output, "  %-12s %s", "mechanism", mechanism);
    show_hex(cli, "SHA-256", event->digest);
    show_text(cli, "client", text_bytes(event->client));
    show_text(cli, "user", text_bytes(event->user));
    show_text(cli, "partition", text_bytes(event->partition_name));
    show_text(cli, "node", text_bytes(receipt->body->node));
    output_say(&cli->output, "  %-12s %" PRIu64, "event", event->number);
}

static json_t *receipt_json(const struct audit_receipt *receipt)
{
    const Quadhsm__UseReceiptBody *body = receipt->body;
    json_t *json = audit_event_json(receipt->event);

    (void)json_object_set_new(json, "node", cli_json_text(body->node));
    (void)json_object_set_new(json, "public_key_sha256",
                              cli_json_hex(body->public_key.data, body->public_key.len));
    (void)json_object_set_new(json, "link", cli_json_hex(body->link.data, body->link.len));
    return json;
}

int audit_receipt_show(struct cli *cli, const uint8_t public[AUDIT_PUBLIC_SIZE])
{
    const char *path = options_argument(&cli->options, 0),
               *data = options_text(&cli->options, "data");
    SCOPED(audit_receipt_close) struct audit_receipt receipt = {0};
    uint8_t room[RECEIPT_SIZE_MAX];
    size_t size = 0;
    enum qh_err err = file_read_into(path, room, sizeof room, &size);
    int status = EXIT_DONE;

    if (err != QH_OK) {
        return output_fail(&cli->output, err, strerror(errno), "reading %s", path);
    }
    err = audit_receipt_read((struct bytes){room, size}, public, &receipt);
    if (err != QH_OK) {
        return output_fail(&cli->output, err,
                           err == QH_ESIGNATURE ? "the receipt was changed, or this is not the key "
                                                  "of its cluster; each reseal changes the key"
                                                : "this is no receipt",
                           "checking %s", path);
    }
    if (data != NULL) {
        status = check_data(cli, data, receipt.event);
    }
    if (status == EXIT_DONE && cli->output.json) {
        output_json(&cli->output, receipt_json(&receipt));
    } else if (status == EXIT_DONE) {
        show(cli, path, &receipt);
    }
    return status;
}
