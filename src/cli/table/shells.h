/* Gives the command the completion scripts of packaging/completions/. The Makefile writes them into
 * a C file. Owns: static storage. */
#ifndef QH_CLI_TABLE_SHELLS_H
#define QH_CLI_TABLE_SHELLS_H

extern const char shells_bash[], shells_zsh[], shells_fish[];

#endif
