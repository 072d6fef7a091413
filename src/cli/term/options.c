/* Parses a command's options and arguments. See options.h. */
#include "cli/term/options.h"

#include <string.h>

#include "base/assert.h"
#include "base/duration.h"
#include "base/number.h"
#include "base/text.h"
#include "cli/term/output.h"
#include "cli/term/similar.h"

#define HELP_COLUMN 28
#define KEY_HELP                                                                          \
    "KEY is a name, NAME:vN for one of its versions, a label, or an id in hexadecimal.\n" \
    "Write FOLDER/ before it to choose a folder. `quadhsm key list` shows the keys.\n"

static const struct option_spec standard[] = {
    OPT_FLAG("json", "print JSON, errors too"),
    OPT_FLAG("help", "print this and end"),
    OPT_END,
};

/* A command has three option tables: its own, a shared table, and the standard table. */
static const struct option_spec *row_at(const struct command *command, bool old, unsigned index)
{
    const struct option_spec *tables[] = {command->options, command->common, standard};

    for (size_t i = 0; i < sizeof(tables) / sizeof(tables[0]); i++) {
        for (const struct option_spec *at = tables[i]; at != NULL && at->name != NULL; at++) {
            if ((at->kind == OPTION_OLD) == old && index-- == 0) {
                return at;
            }
        }
    }
    return NULL;
}

const struct option_spec *options_spec_at(const struct command *command, unsigned index)
{
    return row_at(command, false, index);
}

const struct option_spec *options_old_at(const struct command *command, unsigned index)
{
    return row_at(command, true, index);
}

static const struct option_spec *find_row(const struct command *command, bool old, const char *name,
                                          size_t length)
{
    const struct option_spec *spec;

    for (unsigned i = 0; (spec = row_at(command, old, i)) != NULL; i++) {
        if (strncmp(spec->name, name, length) == 0 && spec->name[length] == '\0') {
            return spec;
        }
    }
    return NULL;
}

static const struct option_spec *find_spec(const struct command *command, const char *name)
{
    return find_row(command, false, name, strlen(name));
}

/* Return the separator between a group and its command. Some groups have one command without a
 * name. */
static const char *gap(const struct command *command)
{
    return command->name[0] != '\0' ? " " : "";
}

__attribute__((format(printf, 3, 4))) static enum qh_err
refuse(const struct command *command, char *ret_error, const char *format, ...)
{
    TEXT_FORMAT(ret_error, OPTIONS_ERROR_ROOM, format);
    (void)text_append(ret_error, OPTIONS_ERROR_ROOM, "; `quadhsm %s%s%s --help` explains it",
                      command->group, gap(command), command->name);
    return QH_EINVAL;
}

/* ---- unknown options ---- */

/* Each name of a row stands for the name of that row that the command has. Most are names of other
 * tools. */
static const char *const synonyms[] = {
    "yes force y f",
    "json format write-out w",
    "out output output-file o",
    "in input input-file i",
    "config endpoints address c",
    "partition token token-label slot namespace p",
    "label name",
    "type key-type",
    "pin-file password-file passphrase-file pin password passphrase",
    "need threshold key-threshold",
    "of shares key-shares",
    "lifetime ttl",
};

/* Return the name of the option that @word probably means, or NULL. */
static const char *guess_option(const struct command *command, const char *word, size_t length)
{
    struct similar similar = {.typed = word, .length = length};
    const struct option_spec *spec;

    for (unsigned i = 0; (spec = options_spec_at(command, i)) != NULL; i++) {
        (void)similar_offer(&similar, spec->name);
    }
    for (size_t i = 0; similar.best == NULL && i < sizeof(synonyms) / sizeof(synonyms[0]); i++) {
        for (unsigned k = 0; (spec = options_spec_at(command, k)) != NULL; k++) {
            if (similar_is_among(word, length, synonyms[i]) &&
                similar_is_among(spec->name, strlen(spec->name), synonyms[i])) {
                return spec->name;
            }
        }
    }
    return similar.best;
}

/* @text has @length characters with its dashes, and without its value. */
static enum qh_err refuse_option(const struct command *command, const char *text, size_t length,
                                 char *ret_error)
{
    size_t dashes = strspn(text, "-");
    const char *guess = guess_option(command, text + dashes, length - dashes);
    enum qh_err err = refuse(command, ret_error, "there is no option %.*s", (int)length, text);

    if (guess != NULL) {
        (void)text_append(ret_error, OPTIONS_ERROR_ROOM, ". Did you mean --%s?", guess);
    }
    return err;
}

/* ---- parsing ---- */

static bool is_seconds(const struct option_spec *spec)
{
    return strcmp(spec->argument, "SECONDS") == 0;
}

/* SECONDS may also be written like every TIME, such as 10m. */
static bool parse_value(const struct option_spec *spec, const char *text, unsigned *ret_number)
{
    uint32_t seconds;

    if (is_seconds(spec) && duration_parse(text, &seconds) && seconds >= spec->min &&
        seconds <= spec->max) {
        *ret_number = seconds;
        return true;
    }
    return number_parse(text, spec->min, spec->max, ret_number);
}

static bool given(const struct options *options, const struct option_spec *spec)
{
    for (unsigned i = 0; i < options->value_count; i++) {
        if (options->values[i].spec == spec) {
            return true;
        }
    }
    return false;
}

static QH_RESULT take_argument(struct options *options, const char *text, char *ret_error)
{
    if (options->argument_count == options->command->arguments_max ||
        options->argument_count == OPTIONS_ARGUMENTS_MAX) {
        const struct command *command = options->command;

        return refuse(command, ret_error, "\"%s\" is one argument too many%s", text,
                      strcmp(command->arguments, OPTIONS_REST) == 0 ? ": write -- before a command"
                      : find_spec(command, "in") != NULL            ? ": give a file with --in"
                                                                    : "");
    }
    /* On the wire, an empty name means all partitions, or a role's shared PIN. */
    if (text[0] == '\0') {
        return refuse(options->command, ret_error, "an argument is empty: give %s",
                      options->command->arguments);
    }
    options->arguments[options->argument_count++] = text;
    return QH_OK;
}

static QH_RESULT take_value(struct options *options, const struct option_spec *spec,
                            const char *text, char *ret_error)
{
    unsigned number;

    if (spec->kind != OPTION_MANY && given(options, spec)) {
        return refuse(options->command, ret_error, "--%s is given twice", spec->name);
    }
    if (options->value_count == OPTIONS_VALUES_MAX) {
        return refuse(options->command, ret_error, "there are too many options: give at most %u",
                      OPTIONS_VALUES_MAX);
    }
    if ((spec->kind == OPTION_NUMBER || (spec->kind == OPTION_MAYBE && text != NULL)) &&
        !parse_value(spec, text, &number)) {
        return refuse(options->command, ret_error, "--%s must be a number, %u to %u%s", spec->name,
                      spec->min, spec->max,
                      is_seconds(spec) ? ", or a time such as 30s or 1m within these seconds" : "");
    }
    if (text != NULL && text[0] == '\0') {
        return refuse(options->command, ret_error, "--%s is empty", spec->name);
    }
    if (spec->kind == OPTION_OLD) {
        return take_argument(options, text, ret_error);
    }
    options->values[options->value_count].spec = spec;
    options->values[options->value_count].text = text;
    options->value_count++;
    options->help = options->help || (spec->kind == OPTION_FLAG && strcmp(spec->name, "help") == 0);
    return QH_OK;
}

/* Find the option that was typed. An old name gives the row of the new name, if there is one. */
static const struct option_spec *find_typed(const struct command *command, const char *name,
                                            size_t length)
{
    const struct option_spec *old = find_row(command, true, name, length);

    if (old == NULL) {
        return find_row(command, false, name, length);
    }
    return old->argument != NULL ? find_spec(command, old->argument) : old;
}

/* Parse @text as "--name" or "--name=value". If the value is the @next argument, which may be NULL,
 * count that argument in *index. */
static QH_RESULT take_option(struct options *options, const char *text, const char *next,
                             int *index, char *ret_error)
{
    const char *equals = strchr(text, '=');
    size_t length = equals != NULL ? (size_t)(equals - text) : strlen(text);
    const struct option_spec *spec =
        text[1] == '-' ? find_typed(options->command, text + 2, length - 2) : NULL;

    if (spec == NULL) {
        return refuse_option(options->command, text, length, ret_error);
    }
    if (spec->kind == OPTION_FLAG) {
        return equals == NULL
                   ? take_value(options, spec, NULL, ret_error)
                   : refuse(options->command, ret_error, "--%s takes no value", spec->name);
    }
    if (equals != NULL || spec->kind == OPTION_MAYBE) {
        return take_value(options, spec, equals != NULL ? equals + 1 : NULL, ret_error);
    }
    if (next == NULL) {
        return refuse(options->command, ret_error, "--%s lacks its %s", spec->name,
                      spec->argument != NULL ? spec->argument : options->command->arguments);
    }
    *index += 1;
    return take_value(options, spec, next, ret_error);
}

static QH_RESULT check_complete(const struct options *options, char *ret_error)
{
    const struct command *command = options->command;
    const struct option_spec *spec;

    if (options->argument_count < command->arguments_min) {
        return refuse(command, ret_error, "%s is missing", command->arguments);
    }
    for (unsigned i = 0; (spec = options_spec_at(command, i)) != NULL; i++) {
        if (spec->required && !given(options, spec)) {
            return refuse(command, ret_error, "--%s %s is missing", spec->name, spec->argument);
        }
    }
    return QH_OK;
}

QH_RESULT options_parse(const struct command *command, int count, const char *const *arguments,
                        struct options *ret_options, char ret_error[OPTIONS_ERROR_ROOM])
{
    struct options options = {.command = command};
    bool only_arguments = false;
    enum qh_err err;

    for (int i = 0; i < count; i++) {
        const char *text = strcmp(arguments[i], "-h") == 0 ? "--help" : arguments[i];

        if (only_arguments || text[0] != '-' || text[1] == '\0') {
            err = take_argument(&options, arguments[i], ret_error);
        } else if (strcmp(text, "--") == 0 && strcmp(command->arguments, OPTIONS_REST) == 0) {
            options.rest = arguments + i + 1;
            break;
        } else if (strcmp(text, "--") == 0) {
            only_arguments = true;
            continue;
        } else {
            err =
                take_option(&options, text, i + 1 < count ? arguments[i + 1] : NULL, &i, ret_error);
        }
        if (err != QH_OK) {
            return err;
        }
    }
    err = options.help ? QH_OK : check_complete(&options, ret_error);
    if (err == QH_OK) {
        *ret_options = options;
    }
    return err;
}

const char *options_many(const struct options *options, const char *name, unsigned index)
{
    const struct option_spec *spec = find_spec(options->command, name);

    QH_ASSERT(spec != NULL);
    for (unsigned i = 0; i < options->value_count; i++) {
        if (options->values[i].spec == spec && index-- == 0) {
            return options->values[i].text;
        }
    }
    return NULL;
}

const char *options_text(const struct options *options, const char *name)
{
    return options_many(options, name, 0);
}

const char *options_maybe_text(const struct options *options, const char *name)
{
    return find_spec(options->command, name) != NULL ? options_text(options, name) : NULL;
}

void options_supply(struct options *options, const char *name, const char *text)
{
    const struct option_spec *spec = find_spec(options->command, name);

    QH_ASSERT(spec != NULL);
    QH_ASSERT(options->value_count < sizeof options->values / sizeof options->values[0]);
    options->values[options->value_count].spec = spec;
    options->values[options->value_count].text = text;
    options->value_count++;
}

bool options_flag(const struct options *options, const char *name)
{
    const struct option_spec *spec = find_spec(options->command, name);

    QH_ASSERT(spec != NULL);
    return given(options, spec);
}

bool options_maybe_given(const struct options *options, const char *name)
{
    return given(options, find_spec(options->command, name));
}

unsigned options_number(const struct options *options, const char *name, unsigned otherwise)
{
    const struct option_spec *spec = find_spec(options->command, name);
    const char *text = options_many(options, name, 0);
    unsigned number = otherwise;

    if (text != NULL) {
        QH_ASSERT(parse_value(spec, text, &number));
    }
    return number;
}

const char *options_argument(const struct options *options, unsigned index)
{
    QH_ASSERT(index < options->command->arguments_max);
    return index < options->argument_count ? options->arguments[index] : NULL;
}

void options_print_usage(const struct command *command, FILE *file)
{
    const struct option_spec *spec;

    (void)fprintf(file, "usage: quadhsm %s%s%s", command->group, gap(command), command->name);
    if (command->arguments[0] != '\0') {
        bool bare = command->arguments_min > 0 || command->arguments[0] == '[';

        (void)fprintf(file, bare ? " %s" : " [%s]", command->arguments);
    }
    for (unsigned i = 0; (spec = options_spec_at(command, i)) != NULL; i++) {
        if (spec->required) {
            (void)fprintf(file, " --%s %s", spec->name, spec->argument);
        }
    }
    (void)fputs(" [options]\n", file);
}

static void print_option(const struct option_spec *spec, FILE *file)
{
    char left[96];

    if (spec->kind == OPTION_FLAG) {
        (void)snprintf(left, sizeof(left), "--%s", spec->name);
    } else {
        (void)snprintf(left, sizeof(left), spec->kind == OPTION_MAYBE ? "--%s[=%s]" : "--%s %s",
                       spec->name, spec->argument);
    }
    (void)fprintf(file, "  %-*s %s%s\n", HELP_COLUMN, left, spec->help,
                  spec->kind == OPTION_MANY ? " (may be repeated)" : "");
}

static void print_old_options(const struct command *command, FILE *file)
{
    const struct option_spec *old;

    for (unsigned i = 0; (old = options_old_at(command, i)) != NULL; i++) {
        (void)fprintf(file, "%s--%s is an old form of %s%s.\n", i == 0 ? "\n" : "", old->name,
                      old->argument != NULL ? "--" : "the argument ",
                      old->argument != NULL ? old->argument : command->arguments);
    }
}

/* Is KEY one of the words of @names, as in "FILE|KEY"? */
static bool names_key(const char *names)
{
    while (names != NULL && *names != '\0') {
        size_t length = strcspn(names, "[]| ");

        if (length == 3 && strncmp(names, "KEY", length) == 0) {
            return true;
        }
        names += length + strspn(names + length, "[]| ");
    }
    return false;
}

static bool takes_key(const struct command *command)
{
    const struct option_spec *spec;
    bool takes = names_key(command->arguments);

    for (unsigned i = 0; (spec = options_spec_at(command, i)) != NULL; i++) {
        takes = takes || names_key(spec->argument);
    }
    return takes;
}

void options_print_help(const struct command *command, FILE *file)
{
    bool has_own_statuses = command->text != NULL && strstr(command->text, "exit status: ") != NULL;
    const struct option_spec *spec;

    options_print_usage(command, file);
    (void)fprintf(file, "\n%s\n", command->summary);
    if (command->text != NULL) {
        (void)fprintf(file, "\n%s\n", command->text);
    }
    (void)fputs(takes_key(command) ? "\n" KEY_HELP : "", file);
    (void)fputs("\noptions:\n", file);
    for (unsigned i = 0; (spec = options_spec_at(command, i)) != NULL; i++) {
        print_option(spec, file);
    }
    print_old_options(command, file);
    (void)fprintf(file, "\nexample:\n  %s\n\n%s", command->example,
                  has_own_statuses ? "" : OUTPUT_EXIT_HELP);
}
