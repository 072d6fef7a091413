/* Completes a command line. See complete.h. */
#include "cli/manual/complete.h"

#include <ctype.h>
#include <string.h>

#include "cli/table/groups.h"

/* Files include directories, so a larger value includes a smaller one. */
enum paths { PATHS_NONE, PATHS_DIRECTORIES, PATHS_FILES };

/* How the name of a value ends if the value is a path. */
static const struct {
    const char *end;
    enum paths paths;
} path_names[] = {
    {"FILE", PATHS_FILES},     {"PATH", PATHS_FILES},      {".yaml", PATHS_FILES},
    {"AUDITKEY", PATHS_FILES}, {"DIR", PATHS_DIRECTORIES}, {"FOLDER", PATHS_DIRECTORIES},
};

/* What the words before the cursor have settled. */
struct line {
    const struct command *command;
    const struct option_spec *given[OPTIONS_VALUES_MAX];
    unsigned given_count;
    unsigned argument_count;
    bool only_arguments; /* after "--" */
    const char *value;   /* the name of the value that the last option still needs, or NULL */
};

/* The description becomes one line, because the help of an option may have several. */
static void print_candidate(const char *prefix, const char *word, const char *text, FILE *file)
{
    (void)fprintf(file, "%s%s\t", prefix, word);
    while (*text != '\0') {
        size_t length = strcspn(text, " \t\n");

        (void)fwrite(text, 1, length, file);
        text += length + strspn(text + length, " \t\n");
        (void)fputs(*text != '\0' ? " " : "", file);
    }
    (void)fputc('\n', file);
}

static enum paths paths_of(const char *name, size_t length)
{
    for (size_t i = 0; i < sizeof(path_names) / sizeof(path_names[0]); i++) {
        size_t end = strlen(path_names[i].end);

        if (length >= end && strncmp(name + length - end, path_names[i].end, end) == 0) {
            return path_names[i].paths;
        }
    }
    return PATHS_NONE;
}

/* Offer what the first word of @name allows. Returns false if that is nothing. */
static bool print_values(const char *name, FILE *file)
{
    enum paths paths = PATHS_NONE;
    bool any = false;

    while (*(name += strspn(name, "[|]")) != '\0' && *name != ' ') {
        size_t size = strcspn(name, "[|] "), length = size;
        enum paths here;

        while (length > 0 && name[length - 1] == '.') {
            length--;
        }
        here = paths_of(name, length);
        if (here == PATHS_NONE && islower((unsigned char)name[0])) {
            (void)fprintf(file, "%.*s\t\n", (int)length, name);
            any = true;
        }
        paths = here > paths ? here : paths;
        name += size;
    }
    if (paths != PATHS_NONE) {
        (void)fputs(paths == PATHS_FILES ? ":files\n" : ":directories\n", file);
    }
    return any || paths != PATHS_NONE;
}

/* Return the name of the @index-th argument. The last name also stands for all further ones. */
static const char *argument_name(const struct command *command, unsigned index)
{
    const char *name = command->arguments;

    for (const char *blank; index > 0 && (blank = strchr(name, ' ')) != NULL; index--) {
        name = blank + 1;
    }
    return name;
}

static bool has_name(const struct option_spec *spec, const char *name)
{
    size_t length = strcspn(name, "=");

    return strncmp(spec->name, name, length) == 0 && spec->name[length] == '\0';
}

/* @name may be followed by "=VALUE". Returns NULL if there is no such option. */
static const struct option_spec *find_option(const struct command *command, const char *name)
{
    const struct option_spec *spec;

    for (unsigned i = 0; (spec = options_old_at(command, i)) != NULL; i++) {
        if (has_name(spec, name)) {
            if (spec->argument == NULL) {
                return spec;
            }
            name = spec->argument;
            break;
        }
    }
    for (unsigned i = 0; (spec = options_spec_at(command, i)) != NULL; i++) {
        if (has_name(spec, name)) {
            return spec;
        }
    }
    return NULL;
}

/* An old option that is left here has become the command's argument. */
static const char *value_name(const struct command *command, const struct option_spec *spec)
{
    return spec->kind == OPTION_OLD ? command->arguments : spec->argument;
}

/* Unlike options_parse(), this accepts an unfinished line and skips what is wrong. */
static void take_word(struct line *line, const char *word)
{
    const struct option_spec *spec;

    if (line->value != NULL) {
        line->value = NULL;
    } else if (line->only_arguments || strncmp(word, "--", 2) != 0) {
        line->argument_count++;
    } else if (word[2] == '\0') {
        line->only_arguments = true;
    } else if ((spec = find_option(line->command, word + 2)) != NULL) {
        if (line->given_count < OPTIONS_VALUES_MAX) {
            line->given[line->given_count++] = spec;
        }
        if (spec->kind != OPTION_MAYBE && strchr(word, '=') == NULL) {
            line->value = value_name(line->command, spec);
        }
    }
}

static void print_options(const struct line *line, FILE *file)
{
    const struct option_spec *spec;

    for (unsigned i = 0; (spec = options_spec_at(line->command, i)) != NULL; i++) {
        bool given = false;

        for (unsigned j = 0; j < line->given_count; j++) {
            given = given || line->given[j] == spec;
        }
        if (!given || spec->kind == OPTION_MANY) {
            print_candidate("--", spec->name, spec->help, file);
        }
    }
}

/* @words are those after the command's name, at least one. */
static void complete_command(const struct command *command, int count, const char *const *words,
                             FILE *file)
{
    struct line line = {.command = command};
    const char *last = words[count - 1];

    for (int i = 0; i < count - 1; i++) {
        take_word(&line, words[i]);
    }
    if (line.value != NULL) {
        (void)print_values(line.value, file);
    } else if (line.only_arguments || last[0] != '-') {
        bool offered = line.argument_count < command->arguments_max &&
                       print_values(argument_name(command, line.argument_count), file);

        if (!offered && !line.only_arguments && line.argument_count >= command->arguments_min) {
            print_options(&line, file);
        }
    } else if (last[1] == '-' && strchr(last, '=') != NULL) {
        const struct option_spec *spec = find_option(command, last + 2);

        if (spec != NULL && spec->kind != OPTION_FLAG) {
            (void)print_values(value_name(command, spec), file);
        }
    } else {
        print_options(&line, file);
    }
}

static void print_groups(FILE *file)
{
    for (const struct group *at = NULL; (at = groups_next(at)) != NULL;) {
        print_candidate("", at->name, at->text, file);
    }
}

/* Leaves out a command that has no name. */
static void print_commands(const struct group *group, FILE *file)
{
    for (const struct command *at = NULL; (at = groups_next_command(group, at)) != NULL;) {
        if (at->name[0] != '\0') {
            print_candidate("", at->name, at->summary, file);
        }
    }
}

/* @words are those after the group's name, at least one. */
static void complete_group(const struct group *group, int count, const char *const *words,
                           FILE *file)
{
    const struct command *command = groups_find_command(group, "");
    const struct old_command *old;

    if (command != NULL && (count == 1 || groups_find_command(group, words[0]) == NULL)) {
        if (count == 1 && words[0][0] != '-') {
            print_commands(group, file);
        }
        complete_command(command, count, words, file);
    } else if (count == 1 && words[0][0] == '-') {
        print_candidate("--", "help", "list the commands of this group", file);
    } else if (count == 1) {
        print_commands(group, file);
    } else if ((command = groups_find_command(group, words[0])) != NULL) {
        complete_command(command, count - 1, words + 1, file);
    } else if ((old = groups_find_old(group, words[0])) != NULL) {
        struct command renamed = groups_old_as_command(old);

        complete_command(&renamed, count - 1, words + 1, file);
    }
}

/* @words are those after `help`, at least one. */
static void complete_help(int count, const char *const *words, FILE *file)
{
    const struct group *group = groups_find(words[0]);

    if (count == 1 && words[0][0] == '-') {
        print_candidate("--", "all", "list all commands", file);
    } else if (count == 1) {
        print_groups(file);
    } else if (count == 2 && group != NULL) {
        print_commands(group, file);
    }
}

void complete_print(int count, const char *const *words, FILE *file)
{
    const struct group *group;

    if (count == 1 && words[0][0] == '-') {
        print_candidate("--", "help", "list the commands and groups", file);
        print_candidate("--", "version", "print the version", file);
    } else if (count <= 1) {
        print_groups(file);
        print_candidate("", "help", "explain a group or a command", file);
    } else if (strcmp(words[0], "help") == 0) {
        complete_help(count - 1, words + 1, file);
    } else if ((group = groups_find(words[0])) != NULL) {
        complete_group(group, count - 1, words + 1, file);
    }
}
