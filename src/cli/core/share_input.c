/* Reads whole secrets and their shares from files and terminals. */
#include "cli/core/share_input.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <string.h>
#include <unistd.h>

#include "cli/term/stream.h"

/* The whole text is searched only at its end, because a search after each line would take long for
 * a file that has no secret. Until then, lines that are not too short are searched together with
 * the bytes before them. */
#define LOOK_BACK_SIZE 512u
#define LOOK_LINE_SIZE_MIN 8u

/* ---- lines ---- */

int share_input_open(struct cli *cli, const char *path, struct share_input *ret_input)
{
    bool typed = path == NULL || strcmp(path, "-") == 0;
    enum qh_err err;

    *ret_input = (struct share_input){.name = typed ? "standard input" : path,
                                      .fd = typed ? STDIN_FILENO
                                                  : stream_open(path, STDIN_FILENO, O_RDONLY)};
    if (ret_input->fd < 0) {
        return output_fail(&cli->output, err_from_errno(errno), strerror(errno),
                           "reading the secret from %s", path);
    }
    ret_input->terminal = isatty(ret_input->fd) == 1;
    err = secret_new(SHARE_INPUT_SIZE_MAX + PASTE_FEED_ROOM, &ret_input->text);
    return err == QH_OK ? EXIT_DONE : output_fail(&cli->output, err, NULL, "reading the secret");
}

void share_input_close(struct share_input *input)
{
    secret_free(input->text);
    if (input->fd > STDIN_FILENO) {
        (void)close(input->fd);
    }
}

static bool is_full(const struct share_input *input)
{
    return input->size >= SHARE_INPUT_SIZE_MAX || input->read_size >= SHARE_INPUT_SIZE_MAX;
}

/* Append the next line. Returns false at the end of the input. */
static bool read_line(struct share_input *input)
{
    while (!is_full(input)) {
        uint8_t *next = secret_bytes(input->text) + input->size;
        ssize_t count = read(input->fd, next, 1);
        size_t length;

        if (count < 0 && errno == EINTR) {
            continue;
        }
        if (count <= 0) {
            return false;
        }
        length = paste_feed(&input->paste, *next, next);
        input->read_size++;
        input->size += length;
        if (memchr(next, '\n', length) != NULL) {
            return true;
        }
    }
    return false;
}

/* ---- secrets ---- */

/* The result of parsing the text read so far. */
struct reading {
    struct secret *share, *whole;
    bool empty, of_share;
    bool plain;          /* so far, the text is as this command wrote it */
    unsigned line;       /* the line with a typing error, or 0 */
    unsigned line_count; /* lines that are right, if the text is not complete */
    size_t used;         /* bytes up to the end of the last line that is right */
};

/* Read the text as this command wrote it. The first line tells a share from a whole secret. */
static QH_RESULT look_plain(const struct share_input *input, struct reading *ret_reading)
{
    struct bytes text = {secret_view(input->text), input->size};
    struct bytes left = text;
    unsigned share_line = 0, whole_line = 0;
    enum qh_err err = shamir_read(&left, &ret_reading->share, &share_line);

    *ret_reading = (struct reading){.share = err == QH_OK ? ret_reading->share : NULL,
                                    .empty = err == QH_ENOTFOUND,
                                    .of_share = true,
                                    .line = share_line,
                                    .used = input->size};
    if (err == QH_OK || err == QH_ENOTFOUND || (err == QH_EMALFORMED && share_line != 1)) {
        return QH_OK;
    }
    if (err == QH_EMALFORMED) {
        err = recovery_read(text, &ret_reading->whole, &whole_line);
        ret_reading->of_share = false;
        ret_reading->line = err == QH_OK ? 0 : whole_line;
    }
    return err == QH_EMALFORMED ? QH_OK : err;
}

/* Also find a secret in other text. Only the bytes from @from on are searched. */
static QH_RESULT look(const struct share_input *input, size_t from, struct reading *ret_reading)
{
    struct reading *reading = ret_reading;
    struct pasted pasted;
    enum qh_err err = look_plain(input, reading);

    if (err != QH_OK || reading->share != NULL || reading->whole != NULL) {
        return err;
    }
    err = pasted_find((struct bytes){secret_view(input->text) + from, input->size - from}, &pasted);
    if (err != QH_OK) {
        return err;
    }
    reading->plain = !reading->empty && reading->line == 0;
    reading->share = pasted.share;
    reading->whole = pasted.whole;
    reading->used = from + pasted.used;
    reading->line_count = pasted.line_count;
    if (!reading->plain && pasted.line_count + 1 >= reading->line) {
        reading->empty = pasted.line_count == 0 && !pasted.mistyped;
        reading->of_share = pasted.of_share;
        reading->line =
            pasted.mistyped || reading->line == pasted.line_count + 1 ? pasted.line_count + 1 : 0;
    }
    return QH_OK;
}

static int fail_text(struct cli *cli, const struct share_input *input,
                     const struct reading *reading)
{
    if (reading->empty || is_full(input)) {
        return output_fail(
            &cli->output, QH_EMALFORMED,
            "no secret was found: line 1 of one looks like \"1: 7YQ2-M0FJ-XW4C-9D8E\". "
            "Name the right file, as plain text of at most 32 KiB",
            "reading the secret from %s", input->name);
    }
    if (reading->line > 0) {
        return output_fail(&cli->output, QH_EMALFORMED,
                           "compare the line with the printed one: a character is wrong, missing "
                           "or extra, or the line is missing",
                           "the secret from %s, line %u", input->name, reading->line);
    }
    return output_fail(&cli->output, QH_EMALFORMED,
                       reading->of_share
                           ? "a share has 5 lines of 16 characters"
                           : "the secret has 4 lines of 16 characters, and a share has 5",
                       "reading the secret from %s", input->name);
}

/* Remove the bytes from @from to @to. */
static void forget(struct share_input *input, size_t from, size_t to)
{
    uint8_t *base = secret_bytes(input->text);

    memmove(base + from, base + to, input->size - to);
    input->size -= to - from;
    sodium_memzero(base + input->size, to - from);
}

/* Does the text from @before on begin as line @number was written? */
static bool is_written_line(const struct share_input *input, size_t before, unsigned number)
{
    const uint8_t *line = secret_view(input->text) + before;

    return input->size - before >= PAPER_LINE_LENGTH - 1 && line[0] == '0' + number &&
           line[1] == ':' && line[7] == '-' && line[17] == '-';
}

static bool is_blank(const struct share_input *input, size_t from)
{
    struct bytes text = {secret_view(input->text) + from, input->size - from};
    struct bytes line;

    return !paper_next(&text, &line);
}

/* Ask again for what is wrong in the line that begins at @before, and keep the rest. */
static QH_RESULT type_again(struct cli *cli, struct share_input *input, size_t before,
                            struct reading *reading)
{
    bool advanced = reading->used > before;

    if (reading->plain || is_blank(input, before) || (advanced && reading->line == 0)) {
        return QH_OK;
    }
    (void)fprintf(cli->output.err, "Line %u has a typing error. Type it again:\n",
                  reading->line > 0 ? reading->line : reading->line_count + 1);
    if (advanced && reading->used < input->size) {
        secret_bytes(input->text)[reading->used] = '\n';
        before = reading->used + 1;
    }
    forget(input, before, input->size);
    return look(input, 0, reading);
}

/* Read lines until a secret is complete or the input ends. In a file, only a line that looks as it
 * was written is at once a typing error, because other text may come before a secret. */
static QH_RESULT read_lines(struct cli *cli, struct share_input *input, struct reading *reading)
{
    enum qh_err err = look(input, 0, reading);
    bool more = true;

    while (err == QH_OK && more && reading->share == NULL && reading->whole == NULL) {
        size_t before = input->size;

        more = read_line(input);
        if (input->terminal || !more) {
            err = look(input, 0, reading);
        } else if (input->size - before >= LOOK_LINE_SIZE_MIN) {
            err = look(input, before > LOOK_BACK_SIZE ? before - LOOK_BACK_SIZE : 0, reading);
        }
        if (err != QH_OK || reading->share != NULL || reading->whole != NULL) {
            break;
        }
        if (input->terminal) {
            err = type_again(cli, input, before, reading);
        } else if (!reading->plain && reading->used <= before &&
                   is_written_line(input, before, reading->line_count + 1)) {
            *reading = (struct reading){.line = reading->line_count + 1};
            break;
        }
    }
    return err;
}

int share_input_next(struct cli *cli, struct share_input *input, struct secret **ret_share,
                     struct secret **ret_whole)
{
    struct reading reading = {.empty = true};
    enum qh_err err = read_lines(cli, input, &reading);

    *ret_share = *ret_whole = NULL;
    if (err != QH_OK) {
        return output_fail(&cli->output, err, NULL, "reading the secret");
    }
    if (reading.share == NULL && reading.whole == NULL) {
        return reading.empty && (input->found || (is_blank(input, 0) && !is_full(input)))
                   ? EXIT_DONE
                   : fail_text(cli, input, &reading);
    }
    forget(input, 0, reading.used);
    input->read_size = 0;
    input->found = true;
    *ret_share = reading.share;
    *ret_whole = reading.whole;
    return EXIT_DONE;
}

/* ---- the recovery secret ---- */

static int add_share(struct cli *cli, const struct share_input *input, struct shamir_set *set,
                     const struct secret *share)
{
    const char *detail = NULL;
    enum qh_err err = shamir_set_add(
        set, SHAMIR_RECOVERY, (struct bytes){secret_view(share), secret_size(share)}, &detail);
    unsigned missing = shamir_set_missing(set);

    if (err != QH_OK) {
        return output_fail(&cli->output, err, detail, "the share from %s", input->name);
    }
    if (input->terminal && missing > 0) {
        (void)fprintf(cli->output.err, "%u more share%s needed. Type the next one:\n", missing,
                      missing == 1 ? " is" : "s are");
    }
    return EXIT_DONE;
}

static int join(struct cli *cli, const struct shamir_set *set, struct secret **ret_secret)
{
    enum qh_err err = shamir_set_join(set, ret_secret);

    return err == QH_OK
               ? EXIT_DONE
               : output_fail(&cli->output, err == QH_EPIN ? QH_ECORRUPT : err,
                             err == QH_EPIN ? "one of the shares is wrong: try other shares" : NULL,
                             "putting the shares together");
}

/* Read shares from one file until it ends or the secret is complete. */
static int read_file(struct cli *cli, const char *path, struct shamir_set *set,
                     struct secret **ret_secret)
{
    struct share_input input;
    int status = share_input_open(cli, path, &input);
    bool more = true;

    if (status == EXIT_DONE && input.terminal && set->count == 0) {
        (void)fprintf(cli->output.err,
                      "Type the 4 lines of the recovery secret, or the 5 lines of a share:\n");
    }
    while (status == EXIT_DONE && more && *ret_secret == NULL) {
        SECRET_SCOPED struct secret *share = NULL;

        status = share_input_next(cli, &input, &share, ret_secret);
        more = share != NULL;
        if (status == EXIT_DONE && more) {
            status = add_share(cli, &input, set, share);
        }
        if (status == EXIT_DONE && more && shamir_set_missing(set) == 0) {
            status = join(cli, set, ret_secret);
        }
    }
    share_input_close(&input);
    return status;
}

int share_input_recovery(struct cli *cli, struct secret **ret_secret)
{
    struct shamir_set set = {0};
    const char *path = options_many(&cli->options, "recovery", 0);
    struct secret *secret = NULL;
    int status = EXIT_DONE;

    if (path == NULL && isatty(STDIN_FILENO) != 1) {
        return output_misuse(&cli->output,
                             "name the file with the recovery secret: --recovery FILE");
    }
    for (unsigned i = 0; status == EXIT_DONE && secret == NULL && (i == 0 || path != NULL); i++) {
        status = read_file(cli, path, &set, &secret);
        path = options_many(&cli->options, "recovery", i + 1);
    }
    if (status == EXIT_DONE && secret == NULL) {
        char detail[128];

        (void)snprintf(detail, sizeof detail, "%u more share%s needed: repeat --recovery for each",
                       shamir_set_missing(&set), shamir_set_missing(&set) == 1 ? " is" : "s are");
        status = output_fail(
            &cli->output, QH_EINVAL,
            set.count > 0 ? detail : "the secret has 4 lines of 16 characters, and a share has 5",
            "the recovery secret is not complete");
    }
    shamir_set_close(&set);
    *ret_secret = secret;
    return status;
}
