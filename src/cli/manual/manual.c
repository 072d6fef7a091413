/* Prints the man page. See manual.h. */
#include "cli/manual/manual.h"

#include <ctype.h>
#include <string.h>

#include "cli/core/cli.h"
#include "cli/table/groups.h"

#define SOURCE_WIDTH 78     /* mandoc -Tlint reports longer lines of text */
#define SHORT_LINE_WIDTH 64 /* a line of a row that is shorter was not wrapped */
#define WHITE_SPACE " \t\n"

/* The page explains the options of this command once, because most commands have them. */
static const struct command common = {.options = cli_so_options};

/* ---- roff ---- */

/* Print one character of UTF-8, and return its size. */
static size_t print_unicode(const char *text, FILE *file)
{
    unsigned first = (unsigned char)text[0];
    unsigned code = first & (first >= 0xf0 ? 0x07u : first >= 0xe0 ? 0x0fu : 0x1fu);
    size_t size = 1;

    while (size < 4 && ((unsigned char)text[size] & 0xc0u) == 0x80u) {
        code = code << 6 | ((unsigned char)text[size++] & 0x3fu);
    }
    (void)fprintf(file, "\\[u%04X]", code);
    return size;
}

/* Return the escape for a character that roff would interpret or replace by a typographic one, or
 * NULL. A user must be able to copy a command from the page. */
static const char *escape_of(char character)
{
    static const char plain[] = "\\-'`\"~^";
    static const char *const escapes[] = {"\\e",   "\\-",   "\\(aq", "\\(ga",
                                          "\\(dq", "\\(ti", "\\(ha"};
    const char *at = memchr(plain, character, sizeof(plain) - 1);

    return at != NULL ? escapes[at - plain] : NULL;
}

static void print_escaped(const char *text, size_t size, FILE *file)
{
    for (size_t i = 0; i < size;) {
        const char *escape = escape_of(text[i]);

        if ((unsigned char)text[i] >= 0x80) {
            i += print_unicode(text + i, file);
        } else {
            (void)(escape != NULL ? fputs(escape, file) : fputc(text[i], file));
            i++;
        }
    }
}

/* Print the words of @text as arguments of a macro. The zero-width character before each word keeps
 * mdoc from taking it for a macro or for punctuation. */
static void print_arguments(const char *text, FILE *file)
{
    while (*(text += strspn(text, WHITE_SPACE)) != '\0') {
        size_t size = strcspn(text, WHITE_SPACE);

        (void)fputs(" \\&", file);
        print_escaped(text, size, file);
        (void)fputs(text[size - 1] == ']' ? "\\&" : "", file);
        text += size;
    }
}

static void print_literal_line(const char *text, size_t size, FILE *file)
{
    (void)fputs("\\&", file);
    print_escaped(text, size, file);
    (void)fputc('\n', file);
}

/* Running text, which roff fills. */
struct prose {
    FILE *file;
    size_t width; /* of the current line of the source */
    bool quoted;  /* between two backquotes */
};

static void prose_end_line(struct prose *prose)
{
    if (prose->width > 0) {
        (void)fputc('\n', prose->file);
    }
    prose->width = 0;
}

/* Return the size of the option's name at the start of @word, or 0. */
static size_t option_size(const char *word, size_t size)
{
    size_t end = 2;

    if (size < 3 || word[0] != '-' || word[1] != '-') {
        return 0;
    }
    while (end < size && (isalnum((unsigned char)word[end]) || word[end] == '-')) {
        end++;
    }
    return end;
}

/* Return the size of the start of @word that has one font. An option may follow a parenthesis. */
static size_t part_size(const char *word, size_t size)
{
    size_t end = 1;

    while (end < size && word[end] != '`' && word[end - 1] != '(') {
        end++;
    }
    return end;
}

/* Each word ends in the regular font, so that a lone backquote cannot affect other paragraphs. */
static void print_word(const char *word, size_t size, bool *quoted, FILE *file)
{
    while (size > 0) {
        size_t option = option_size(word, size);
        size_t part = *word == '`' ? 1 : option > 0 ? option : part_size(word, size);
        bool bold = *quoted || option > 0;

        if (*word == '`') {
            *quoted = !*quoted;
        } else {
            (void)fputs(bold ? "\\fB" : "", file);
            print_escaped(word, part, file);
            /* mandoc reports "()" as a function without markup. */
            (void)fputs(bold ? "\\fP" : word[part - 1] == '(' ? "\\&" : "", file);
        }
        word += part;
        size -= part;
    }
}

/* Only ordinary words may be hyphenated, and no command, option or path. */
static bool is_ordinary(const char *word, size_t size, bool quoted)
{
    return !quoted && word[0] != '.' && strcspn(word, "`-_/=") >= size;
}

/* Return at least the size of a word in the source, with the blank or escape before it. */
static size_t word_width(const char *word, size_t size, bool quoted)
{
    size_t width = is_ordinary(word, size, quoted) ? 1 : 11;

    for (size_t i = 0; i < size; i++) {
        bool grows = escape_of(word[i]) != NULL || word[i] == '(' || (unsigned char)word[i] >= 0x80;

        width += grows ? 7 : 1;
    }
    return width;
}

static bool ends_sentence(const char *word, size_t size)
{
    while (size > 1 && strchr(")\"`", word[size - 1]) != NULL) {
        size--;
    }
    return strchr(".?!", word[size - 1]) != NULL;
}

/* Each sentence begins a line of the source, as roff expects. */
static void prose_add(struct prose *prose, const char *text, size_t size)
{
    const char *end = text + size;

    while ((text += strspn(text, WHITE_SPACE)) < end) {
        size_t word_size = strcspn(text, WHITE_SPACE);
        size_t width = word_width(text, word_size, prose->quoted);

        if (prose->width + width > SOURCE_WIDTH) {
            prose_end_line(prose);
        }
        (void)fputs(prose->width > 0 ? " " : "", prose->file);
        (void)fputs(is_ordinary(text, word_size, prose->quoted) ? "" : "\\%\\&", prose->file);
        print_word(text, word_size, &prose->quoted, prose->file);
        prose->width += width;
        if (ends_sentence(text, word_size)) {
            prose_end_line(prose);
        }
        text += word_size;
    }
}

/* Print @text as one paragraph, whatever its lines are. */
static void print_paragraph(const char *text, FILE *file)
{
    struct prose prose = {.file = file};

    prose_add(&prose, text, strlen(text));
    prose_end_line(&prose);
}

static const char *next_line(const char *text)
{
    text += strcspn(text, "\n");
    return *text == '\n' ? text + 1 : text;
}

/* Print the lines at @text as they are: all of them, or only the indented ones. Returns the rest.
 */
static const char *print_literal(const char *text, bool all, FILE *file)
{
    (void)fputs(all ? ".Bd -literal -offset 2n -compact\n" : ".Bd -literal\n", file);
    for (; *text != '\0' && (all || *text == ' '); text = next_line(text)) {
        print_literal_line(text, strcspn(text, "\n"), file);
    }
    (void)fputs(".Ed\n", file);
    return text;
}

static void print_paragraphs(const char *text, FILE *file)
{
    struct prose prose = {.file = file};
    bool begins = true;

    while (*text != '\0') {
        size_t size = strcspn(text, "\n");

        if (*text == ' ') {
            prose_end_line(&prose);
            text = print_literal(text, false, file);
            begins = true;
            continue;
        }
        if (size > 0 && begins) {
            prose_end_line(&prose);
            (void)fputs(".Pp\n", file);
            prose.quoted = false;
        }
        prose_add(&prose, text, size);
        begins = size == 0 || (size < SHORT_LINE_WIDTH && text[size - 1] == '.');
        text = next_line(text);
    }
    prose_end_line(&prose);
}

/* ---- commands ---- */

static bool is_common(const struct option_spec *spec)
{
    const struct option_spec *at;

    for (unsigned i = 0; (at = options_spec_at(&common, i)) != NULL; i++) {
        if (strcmp(at->name, spec->name) == 0 && strcmp(at->help, spec->help) == 0) {
            return true;
        }
    }
    return false;
}

static void print_flag(const char *name, FILE *file)
{
    (void)fputs(" Fl \\-", file);
    print_escaped(name, strlen(name), file);
}

static void print_form(const struct option_spec *spec, FILE *file)
{
    print_flag(spec->name, file);
    if (spec->kind != OPTION_FLAG) {
        (void)fputs(spec->kind == OPTION_MAYBE ? " Ns Op = Ns Ar" : " Ar", file);
        print_arguments(spec->argument, file);
    }
}

static void print_option(const struct option_spec *spec, FILE *file)
{
    (void)fputs(".It", file);
    print_form(spec, file);
    (void)fputc('\n', file);
    print_paragraph(spec->help, file);
    if (spec->kind == OPTION_MANY) {
        (void)fputs("(may be repeated)\n", file);
    }
}

static void print_own_options(const struct command *command, FILE *file)
{
    const struct option_spec *spec;
    unsigned count = 0;

    for (unsigned i = 0; (spec = options_spec_at(command, i)) != NULL; i++) {
        if (!is_common(spec)) {
            (void)fputs(count++ == 0 ? ".Pp\n.Bl -tag -width 4n -compact\n" : "", file);
            print_option(spec, file);
        }
    }
    (void)fputs(count > 0 ? ".El\n" : "", file);
}

static void print_common_options(const struct command *command, FILE *file)
{
    const struct option_spec *spec;

    (void)fputs(".Pp\nCommon options:\n", file);
    for (unsigned i = 0; (spec = options_spec_at(command, i)) != NULL; i++) {
        if (is_common(spec)) {
            (void)fputs(".Fl \\-", file);
            print_escaped(spec->name, strlen(spec->name), file);
            (void)fputc('\n', file);
        }
    }
}

static void print_name(const char *group, const char *name, FILE *file)
{
    (void)fputs("Cm quadhsm", file);
    print_arguments(group, file);
    print_arguments(name, file);
}

static void print_old_options(const struct command *command, FILE *file)
{
    const struct option_spec *old;

    for (unsigned i = 0; (old = options_old_at(command, i)) != NULL; i++) {
        (void)fputs(".It ", file);
        print_name(command->group, command->name, file);
        print_flag(old->name, file);
        (void)fputs("\n.No Now", file);
        if (old->argument != NULL) {
            print_flag(old->argument, file);
        } else {
            (void)fputs(" the argument Ar", file);
            print_arguments(command->arguments, file);
        }
        (void)fputs(" .\n", file);
    }
}

void manual_print_command(const struct command *command, FILE *file)
{
    const struct option_spec *spec;

    (void)fputs(".It ", file);
    print_name(command->group, command->name, file);
    if (command->arguments[0] != '\0') {
        bool bare = command->arguments_min > 0 || command->arguments[0] == '[';

        (void)fputs(bare ? " Ar" : " Oo Ar", file);
        print_arguments(command->arguments, file);
        (void)fputs(bare ? "" : " Oc", file);
    }
    for (unsigned i = 0; (spec = options_spec_at(command, i)) != NULL; i++) {
        if (spec->required) {
            print_form(spec, file);
        }
    }
    (void)fputc('\n', file);
    print_paragraph(command->summary, file);
    if (command->text != NULL) {
        print_paragraphs(command->text, file);
    }
    print_own_options(command, file);
    print_common_options(command, file);
    (void)fputs(".Pp\nExample:\n", file);
    (void)print_literal(command->example, true, file);
}

static void print_group(const struct group *group, FILE *file)
{
    (void)fprintf(file, ".Ss %s:", group->name);
    print_arguments(group->text, file);
    (void)fputs("\n.Bl -tag -width 2n\n", file);
    for (const struct command *at = NULL; (at = groups_next_command(group, at)) != NULL;) {
        manual_print_command(at, file);
    }
    (void)fputs(".El\n", file);
}

static void print_old_forms(FILE *file)
{
    (void)fputs(".Sh OLD FORMS\nThese forms of earlier releases keep working.\n"
                ".Bl -tag -width 4n\n",
                file);
    for (const struct old_command *old = groups_old_commands; old->group != NULL; old++) {
        (void)fputs(".It ", file);
        print_name(old->group, old->name, file);
        (void)fputs("\n.No Now ", file);
        print_name(old->new_group, old->new_name, file);
        (void)fputs(" .\n", file);
    }
    for (const struct group *group = NULL; (group = groups_next(group)) != NULL;) {
        for (const struct command *at = NULL; (at = groups_next_command(group, at)) != NULL;) {
            print_old_options(at, file);
        }
    }
    (void)fputs(".El\n", file);
}

static void print_tables(FILE *file)
{
    const struct option_spec *spec;

    (void)fputs(".Sh COMMON OPTIONS\nEach command says which of these options it has.\n"
                ".Bl -tag -width 4n\n",
                file);
    for (unsigned i = 0; (spec = options_spec_at(&common, i)) != NULL; i++) {
        print_option(spec, file);
    }
    (void)fputs(".El\n.Sh COMMANDS\n", file);
    for (const struct group *group = NULL; (group = groups_next(group)) != NULL;) {
        print_group(group, file);
    }
    print_old_forms(file);
}

QH_RESULT manual_print(FILE *template, FILE *file)
{
    MEMORY_SCOPED char *line = NULL;
    size_t room = 0;
    unsigned marks = 0;

    while (getline(&line, &room, template) >= 0) {
        if (strcmp(line, MANUAL_MARK) != 0) {
            (void)fputs(line, file);
        } else if (marks++ == 0) {
            print_tables(file);
        }
    }
    if (ferror(template) != 0 || fflush(file) != 0 || ferror(file) != 0) {
        return QH_EIO;
    }
    return marks == 1 ? QH_OK : QH_EINVAL;
}
