/* Reads the events of libyaml's parser without letting it call strdup().
 *
 * The parser copies the tag directives of each document with strdup(), and releases them with
 * free(). These belong to different allocators if a host with its own malloc() has loaded libyaml
 * with RTLD_DEEPBIND (base/os/own_heap_linux.c). The parser copies no default directive that it
 * already has, so we lend it the two defaults. A text with directives of its own must not be
 * parsed.
 *
 * Thread: any. */
#ifndef QH_CONFIG_YAML_EVENTS_H
#define QH_CONFIG_YAML_EVENTS_H

#include <stdbool.h>
#include <yaml.h>

#include "base/bytes.h"

/* Returns the line of the first %TAG in @text, or 0. The search ends at an error of syntax, and
 * after @brackets_max opening brackets, because libyaml is slow in deeply nested ones. */
unsigned yaml_events_find_tag_directive(struct bytes text, unsigned brackets_max);

/* Use this in place of yaml_parser_parse(). Returns false after an error, which @parser has. */
bool yaml_events_next(yaml_parser_t *parser, yaml_event_t *ret_event);

#endif
