/* Finds the commands that a person probably means by words that are no command: typing errors,
 * synonyms, and the commands of vault and etcdctl. A guess is only printed, and never run.
 * Thread: one. */
#ifndef QH_CLI_TABLE_GUESS_H
#define QH_CLI_TABLE_GUESS_H

#define GUESS_ROOM 384u

/* Write a question such as "Did you mean `quadhsm node list`?", or "" if nothing is near. @second
 * is the next word of the command line, or "". */
void guess_command(const char *first, const char *second, char ret_text[GUESS_ROOM]);

/* A phrase of another tool. The table is here for its test, and ends with firsts NULL. */
struct guess_phrase {
    const char *firsts;  /* blank-separated words, any of which matches */
    const char *seconds; /* the same; NULL: any second word, or none */
    const char *group, *name;
};
extern const struct guess_phrase guess_phrases[];

#endif
