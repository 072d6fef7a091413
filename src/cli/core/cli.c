/* Provides the helpers that all commands share. See cli.h. */
#include "cli/core/cli.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/paste.h"
#include "base/role.h"
#include "base/text.h"
#include "cli/core/variables.h"
#include "client/core/error.h"
#include "client/api/client.h"
#include "client/cluster/handle.h"

#define REPORT_ROOM 2048u

const struct option_spec cli_client_options[] = {
    OPT_CONFIG,
    OPT_END,
};
const struct option_spec cli_so_options[] = {
    OPT_SO_PASSWORD,
    CLI_USER_OPTIONS,
    OPT_CONFIG,
    OPT_END,
};

const struct option_spec cli_co_options[] = {
    OPT_PARTITION,
    OPT_TEXT("pin-file", "FILE", "the PIN of the partition's co (-: standard input)"),
    CLI_USER_OPTIONS,
    OPT_CONFIG,
    OPT_END,
};
const struct option_spec cli_po_options[] = {
    OPT_PARTITION,
    OPT_TEXT("pin-file", "FILE", "the PIN of the partition's po (-: standard input)"),
    CLI_USER_OPTIONS,
    OPT_CONFIG,
    OPT_END,
};

int cli_report(struct cli *cli, enum qh_err err, const char *detail, const char *what)
{
    char text[REPORT_ROOM];

    cli->unsure = cli->unsure || err == QH_EUNKNOWN;
    cli->needs_approval = cli->needs_approval || err == QH_EAPPROVAL;
    cli->revoked = cli->revoked || err == QH_ENOTENROLLED;
    for (const struct cli_advice *at = cli->advice; at != NULL && at->err != QH_OK; at++) {
        if (at->err == err) {
            (void)snprintf(text, sizeof(text), "%.1500s%s%s", detail, "\n", at->text);
            return cli_refuse(cli, err, text, "%s", what);
        }
    }
    if (err == QH_ECONN && cli->handle != NULL && !cli->at_socket &&
        !cli->handle->config->timeout_given && !client_was_served(cli->handle)) {
        (void)snprintf(text, sizeof(text),
                       "%.1500s\nto wait for a node that is starting, set timeout_ms in %.400s",
                       detail, cli->handle->config->path);
        detail = text;
    }
    return cli_refuse(cli, err, detail, "%s", what);
}

int cli_fail(struct cli *cli, int err, const char *format, ...)
{
    char what[OPTIONS_ERROR_ROOM];

    TEXT_FORMAT(what, sizeof(what), format);
    return cli_report(cli, (enum qh_err)err,
                      cli->at_socket ? cli->socket.detail : quadhsm_error_detail(), what);
}

int cli_refuse(struct cli *cli, enum qh_err err, const char *detail, const char *format, ...)
{
    bool lacks_right = detail != NULL && error_reason_for((int)err) == DETAIL_REASON_RIGHT_MISSING;
    char what[OPTIONS_ERROR_ROOM];

    TEXT_FORMAT(what, sizeof(what), format);
    if (freshness_defer(&cli->freshness, err)) {
        return EXIT_FAILED;
    }
    if ((lacks_right || freshness_is_denial(err)) && freshness_has_doubts(&cli->freshness)) {
        return freshness_fail(&cli->freshness, &cli->output,
                              lacks_right ? detail : err_message(err), what);
    }
    return output_fail(&cli->output, err, detail, "%s", what);
}

int cli_guess(struct cli *cli, int (*step)(struct cli *cli, void *data), void *data)
{
    int status;

    freshness_begin_guess(&cli->freshness);
    status = step(cli, data);
    return freshness_end_guess(&cli->freshness) ? step(cli, data) : status;
}

int cli_open(struct cli *cli)
{
    int err;

    if (cli->handle != NULL || cli->at_socket) {
        return EXIT_DONE;
    }
    err = quadhsm_open(options_text(&cli->options, "config"), &cli->handle);
    if (err != QUADHSM_OK) {
        return cli_fail(cli, err, "opening the client's configuration");
    }
    client_set_interactive(cli->handle);
    freshness_begin(&cli->freshness, cli->handle, &cli->options);
    variables_note_client(cli->handle);
    return EXIT_DONE;
}

void cli_close(struct cli *cli)
{
    sodium_memzero(cli->so_ticket, sizeof(cli->so_ticket));
    secret_cleanup(&cli->recovery);
    if (cli->handle != NULL) {
        quadhsm_close(cli->handle);
        cli->handle = cli->freshness.handle = NULL;
    }
    if (cli->at_socket) {
        control_close(&cli->socket);
        cli->at_socket = false;
    }
}

/* An old PIN may consist of these bytes, so they are tried nevertheless. */
int cli_warn_of_utf16(const struct cli *cli, const char *prompt, const struct secret *password)
{
    struct bytes text = cli_span(password);

    if (text.size >= 2 &&
        (memcmp(text.base, "\xff\xfe", 2) == 0 || memcmp(text.base, "\xfe\xff", 2) == 0)) {
        cli_notice(cli, "the %s looks like UTF-16: if it is refused, save its file as UTF-8",
                   prompt);
    }
    return EXIT_DONE;
}

ProtobufCBinaryData cli_borrow(struct secret *secret)
{
    if (secret == NULL) {
        return (ProtobufCBinaryData){0};
    }
    return (ProtobufCBinaryData){.data = secret_bytes(secret), .len = secret_size(secret)};
}

struct bytes cli_span(const struct secret *secret)
{
    return secret != NULL ? (struct bytes){secret_view(secret), secret_size(secret)}
                          : (struct bytes){NULL, 0};
}

bool cli_given(const struct cli *cli, const char *option)
{
    return options_text(&cli->options, option) != NULL;
}

char *cli_path(const char *folder, const char *name)
{
    char *path;

    return folder != NULL && asprintf(&path, "%s/%s", folder, name) >= 0 ? path : NULL;
}

void cli_sort(void *list, size_t count, size_t size, int (*compare)(const void *, const void *))
{
    if (count > 1) {
        qsort(list, count, size, compare);
    }
}

int cli_open_token(struct cli *cli, struct quadhsm_token **ret_token)
{
    int status = cli_open(cli);
    const char *name;
    int err;

    if (status == EXIT_DONE) {
        status = cli_choose_partition(cli);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    name = options_text(&cli->options, "partition");
    err = freshness_open_token(&cli->freshness, name, ret_token);
    if (err == QUADHSM_ENOTFOUND) {
        char detail[REPORT_ROOM];

        (void)snprintf(detail, sizeof(detail),
                       "%s\nit may not exist, which `quadhsm partition list` shows, or the client "
                       "needs `quadhsm client grant NAME --partition P`",
                       quadhsm_error_detail());
        return cli_refuse(cli, QH_ENOTFOUND, detail, "opening partition \"%s\"", name);
    }
    return err == QUADHSM_OK ? EXIT_DONE : cli_fail(cli, err, "opening partition \"%s\"", name);
}

void cli_token_cleanup(struct quadhsm_token **token)
{
    quadhsm_token_close(*token);
}

const char *cli_role_word(int role)
{
    return role_word((unsigned)role, "");
}

Quadhsm__Role cli_role_of(const char *word)
{
    return (Quadhsm__Role)role_by_word(word);
}

bool cli_role_is_of_partition(Quadhsm__Role role)
{
    return role >= QUADHSM__ROLE__ROLE_PO && role <= QUADHSM__ROLE__ROLE_CU;
}

const char *cli_role_name(int role)
{
    if (role == QUADHSM__ROLE__ROLE_SO) {
        return "security officer";
    }
    return role_word((unsigned)role, role == QUADHSM__ROLE__ROLE_NONE ? "nobody" : "unknown role");
}

void cli_hex(const uint8_t *base, size_t size, char *ret_text, size_t room)
{
    QH_ASSERT(room > 2 * size);
    (void)sodium_bin2hex(ret_text, room, base, size);
}

json_t *cli_json_hex(const uint8_t *base, size_t size)
{
    MEMORY_SCOPED char *text = malloc(2 * size + 1);

    QH_ASSERT(text != NULL);
    cli_hex(base, size, text, 2 * size + 1);
    return json_string(text);
}

json_t *cli_json_nonzero(uint64_t number)
{
    return number > 0 ? json_integer((json_int_t)number) : json_null();
}

long long cli_json_field(const json_t *object, const char *name)
{
    return json_integer_value(json_object_get(object, name));
}

const char *cli_json_field_text(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));

    return text != NULL ? text : "";
}

json_t *cli_json_text(const char *text)
{
    json_t *value = json_string(text);
    char safe[1024];

    if (value == NULL) {
        output_safe(text, strlen(text), safe, sizeof(safe));
        value = json_string(safe);
    }
    return value;
}

json_t *cli_json_maybe_text(const char *text)
{
    return text != NULL && text[0] != '\0' ? cli_json_text(text) : json_null();
}

json_t *cli_json_texts(char *const *texts, size_t count)
{
    return CLI_JSON_LIST(texts, count, cli_json_text);
}

bool cli_is_hex_of(const char *text, ProtobufCBinaryData bytes)
{
    MEMORY_SCOPED uint8_t *id = bytes.len > 0 ? malloc(bytes.len) : NULL;

    return id != NULL && paste_id(text, id, bytes.len) == bytes.len &&
           memcmp(id, bytes.data, bytes.len) == 0;
}
