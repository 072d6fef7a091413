/* Builds command lines for ssh. See ssh.h. */
#include "base/os/ssh.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PLAIN "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.,:/@%+="

static void write_word(FILE *file, const char *word)
{
    /* zsh expands a word that begins with "=". */
    if (word[0] != '\0' && word[0] != '=' && word[strspn(word, PLAIN)] == '\0') {
        (void)fputs(word, file);
        return;
    }
    (void)fputc('\'', file);
    for (; *word != '\0'; word++) {
        (void)(*word == '\'' ? fputs("'\\''", file) : fputc(*word, file));
    }
    (void)fputc('\'', file);
}

/* Return @prefix followed by the quoted @words, or NULL without memory. */
static char *join(const char *prefix, const char *const *words)
{
    char *line = NULL;
    size_t size;
    FILE *file = open_memstream(&line, &size);
    bool failed;

    if (file == NULL) {
        return NULL;
    }
    for (unsigned i = 0; words[i] != NULL; i++) {
        (void)fputs(i == 0 ? prefix : " ", file);
        write_word(file, words[i]);
    }
    failed = ferror(file) != 0;
    if (fclose(file) != 0 || failed) {
        free(line);
        return NULL;
    }
    return line;
}

char *ssh_quote(const char *text)
{
    return join("", (const char *const[]){text, NULL});
}

static void add_setting(struct arguments *arguments, const char *name, const char *value)
{
    arguments_add_option(arguments, name, value != NULL && value[0] != '\0' ? value : NULL);
}

QH_RESULT ssh_command(const struct ssh_target *target, const char *const *words,
                      struct arguments *ret_arguments, char **ret_line)
{
    char *line = join(target->sudo ? "exec sudo -n " : "exec ", words);

    if (line == NULL) {
        return QH_ENOMEM;
    }
    /* Hosts are contacted in parallel, so a prompt would be ambiguous. */
    *ret_arguments =
        (struct arguments){.list = {"ssh", "-T", "-o", "BatchMode=yes", "-o", "ConnectTimeout=15"}};
    if (target->alive_s != 0) {
        arguments_add_format(ret_arguments, "-o", "ServerAliveInterval=%u", target->alive_s);
    }
    if (target->options != NULL) {
        arguments_add_all(ret_arguments, target->options);
    }
    add_setting(ret_arguments, "-F", target->config);
    add_setting(ret_arguments, "-i", target->identity);
    add_setting(ret_arguments, "-l", target->user);
    if (target->port != 0) {
        arguments_add_format(ret_arguments, "-p", "%u", target->port);
    }
    arguments_add_all(ret_arguments, (const char *const[]){"--", target->host, line, NULL});
    *ret_line = line;
    return QH_OK;
}
