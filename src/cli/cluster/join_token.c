/* Prints a join token or writes it to a file, and reads it again. */
#include "cli/cluster/join_token.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/duration.h"
#include "base/number.h"
#include "base/os/fd.h"
#include "base/os/stream.h"
#include "cli/core/ask.h"
#include "cli/core/outfile.h"
#include "cli/term/typed.h"
#include "crypto/recovery/pasted.h"
#include "wire/kind.h"

QH_RESULT join_token_ask(struct cli *cli, const struct join_token_order *order,
                         struct secret **ret_text)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__TokenCreate create;
    Quadhsm__NodeReplace replace;
    enum qh_err err;

    quadhsm__token_create__init(&create);
    quadhsm__node_replace__init(&replace);
    create.node = replace.node = wire_borrow(order->node != NULL ? order->node : "");
    create.lifetime_s = replace.lifetime_s = order->lifetime_s;
    wire_kind_set(&create.base, order->kind);
    err = cli_try(cli,
                  order->replaces ? CLI_OP(node_replace, &replace) : CLI_OP(token_create, &create),
                  CLI_RESULT(TOKEN), &answer);
    return err == QH_OK
               ? secret_from(answer->token->text, strlen(answer->token->text) + 1, ret_text)
               : err;
}

/* Returns NULL for standard output. */
static const char *file_of(const struct cli *cli)
{
    const char *path = options_text(&cli->options, "out");

    return path != NULL && strcmp(path, "-") != 0 ? path : NULL;
}

int join_token_check(const struct cli *cli)
{
    return file_of(cli) != NULL ? outfile_check(cli) : EXIT_DONE;
}

/* Print the token or, with --out, the name of its file. */
static void show_token(const struct cli *cli, const char *text, enum node_kind kind,
                       unsigned lifetime_s)
{
    const char *path = file_of(cli);
    json_t *result =
        json_pack("{s:o, s:b, s:b, s:i}", path != NULL ? "file" : "token",
                  cli_json_text(path != NULL ? path : text), "witness", kind == NODE_KIND_WITNESS,
                  "replica", kind == NODE_KIND_REPLICA, "lifetime_s", (int)lifetime_s);

    if (path != NULL) {
        char lifetime[DURATION_WORDS_ROOM];

        (void)output_result(&cli->output, result, "%s has the token, for one new node within %s",
                            path, duration_words(lifetime_s, lifetime));
    } else {
        (void)output_result(&cli->output, result, "%s", text);
    }
}

int join_token_hand_out(const struct cli *cli, const char *text, enum node_kind kind,
                        unsigned lifetime_s)
{
    int status = EXIT_DONE;

    if (file_of(cli) == NULL) {
        outfile_warn_open(cli, "the token");
    } else {
        char *line;
        int length = asprintf(&line, "%s\n", text);

        if (length < 0) {
            return output_fail(&cli->output, QH_ENOMEM, NULL, "writing the token");
        }
        status = outfile_write(cli, (struct bytes){(const uint8_t *)line, (size_t)length}, 0600);
        free(line);
    }
    if (status == EXIT_DONE) {
        show_token(cli, text, kind, lifetime_s);
    }
    if (file_of(cli) == NULL && (fflush(cli->output.out) != 0 || ferror(cli->output.out) != 0)) {
        status = output_fail(&cli->output, QH_EIO, "standard output cannot be written",
                             "printing the token");
    }
    if (status != EXIT_DONE) {
        cli_notice(cli, "the token is lost; `quadhsm cluster token%s` makes another one",
                   node_kind_token_option(kind));
    }
    return status;
}

/* ---- reading ---- */

/* Append a typed line, or all lines of a paste. Returns the result of the last read(). */
static ssize_t read_paste(struct secret **text, size_t *size)
{
    ssize_t count;

    do {
        if (secret_reserve(text, number_min(*size + 1, PASTED_SIZE_MAX), *size) != QH_OK) {
            return -1;
        }
        count = read(STDIN_FILENO, secret_bytes(*text) + *size, secret_size(*text) - *size);
        *size += count > 0 ? (size_t)count : 0;
    } while (count > 0 && typed_has_more(STDIN_FILENO));
    return count;
}

static QH_RESULT find_typed(const struct secret *text, size_t from, size_t size)
{
    SECRET_SCOPED struct secret *token = NULL;

    return join_token_find((struct bytes){secret_view(text) + from, size - from}, &token);
}

/* Stop after the paste that completes the token, so that nobody has to end the input. A paste that
 * begins a token replaces the earlier ones. Without input, *ret_text stays as it is. */
static QH_RESULT read_typed(const struct cli *cli, struct secret **ret_text)
{
    SECRET_SCOPED struct secret *text = NULL;
    enum qh_err found = QH_ENOTFOUND;
    size_t size = 0;
    ssize_t count = 1;
    int errnum = 0;

    typed_guard(STDIN_FILENO);
    while (count > 0 && (found == QH_ENOTFOUND || found == QH_EMALFORMED)) {
        size_t newest = size;

        (void)fputs(found == QH_ENOTFOUND
                        ? "Paste the join token:\n"
                        : "The token is cut off or mistyped. Paste the rest, or all of it again:\n",
                    cli->output.err);
        count = read_paste(&text, &size);
        if (count < 0) {
            errnum = errno;
            break;
        }
        if (find_typed(text, newest, size) != QH_ENOTFOUND) {
            size -= newest;
            memmove(secret_bytes(text), secret_view(text) + newest, size);
        }
        found = find_typed(text, 0, size);
    }
    typed_discard(STDIN_FILENO);
    if (count < 0) {
        errno = errnum;
        return QH_EIO;
    }
    return size > 0 ? secret_from(secret_view(text), size, ret_text) : QH_OK;
}

static QH_RESULT read_text(const struct cli *cli, const char *name, struct secret **ret_text)
{
    FD_SCOPED int fd = -1;

    if (strcmp(name, "-") == 0 && isatty(STDIN_FILENO) == 1) {
        return read_typed(cli, ret_text);
    }
    fd = stream_open(name, STDIN_FILENO, O_RDONLY);
    return fd >= 0 ? secret_read(fd, PASTED_SIZE_MAX, ret_text) : err_from_errno(errno);
}

int join_token_read(const struct cli *cli, struct secret **ret_token)
{
    const char *name = options_text(&cli->options, "token-file");
    const char *shown = strcmp(name, "-") == 0 ? "standard input" : name;
    SECRET_SCOPED struct secret *text = NULL;
    const char *detail = NULL;
    enum qh_err err = read_text(cli, name, &text);

    if (err != QH_OK) {
        return output_fail(&cli->output, err, strerror(errno), "reading the token from %s", shown);
    }
    err = join_token_find(cli_span(text), ret_token);
    if (err == QH_ENOTFOUND) {
        return output_fail(&cli->output, QH_EINVAL,
                           "a join token begins with \"" JOIN_TOKEN_PREFIX
                           "\"; `quadhsm cluster token` on a node of the cluster makes one",
                           "%s holds no token", shown);
    }
    if (err == QH_EMALFORMED) {
        detail = "the join token was cut off or mistyped; copy all of it again";
    } else if (err == QH_EVERSION) {
        detail = "the join token is from a newer release; install that release here";
    }
    return err == QH_OK
               ? EXIT_DONE
               : output_fail(&cli->output, err, detail, "reading the token from %s", shown);
}
