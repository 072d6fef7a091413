/* The allocator of Jansson. See jsonmem.h. */
#include "gateway/core/jsonmem.h"

#include <setjmp.h>
#include <sodium.h>
#include <stdalign.h>
#include <stdlib.h>

/* This precedes each block. The blocks of a parser that runs are in a ring, so that they can be
 * released when it is left in the middle. Other blocks have NULL here. */
struct link {
    alignas(max_align_t) struct link *before;
    struct link *after;
};

static _Thread_local struct {
    bool was_short, is_parsing;
    struct link ring;
    jmp_buf way_out;
} mine;

static void *allocate(size_t size)
{
    struct link *link = size <= SIZE_MAX - sizeof *link ? malloc(sizeof *link + size) : NULL;

    if (link == NULL) {
        mine.was_short = true;
        if (mine.is_parsing) {
            longjmp(mine.way_out, 1);
        }
        return NULL;
    }
    *link = (struct link){NULL, NULL};
    if (mine.is_parsing) {
        *link = (struct link){&mine.ring, mine.ring.after};
        link->before->after = link->after->before = link;
    }
    return link + 1;
}

static void release(void *block)
{
    struct link *link = block != NULL ? (struct link *)block - 1 : NULL;

    if (link != NULL && link->after != NULL) {
        link->before->after = link->after;
        link->after->before = link->before;
    }
    wipe_free(link);
}

void jsonmem_install(void)
{
    json_set_alloc_funcs(allocate, release);
}

bool jsonmem_was_short(void)
{
    bool was_short = mine.was_short;

    mine.was_short = false;
    return was_short;
}

static void end_parsing(bool keeps_blocks)
{
    for (struct link *link = mine.ring.after, *next; link != &mine.ring; link = next) {
        next = link->after;
        *link = (struct link){NULL, NULL};
        if (!keeps_blocks) {
            wipe_free(link);
        }
    }
    mine.is_parsing = false;
}

json_t *jsonmem_load(struct bytes text, size_t flags, int *ret_position)
{
    json_error_t error;
    json_t *value;

    mine.ring = (struct link){&mine.ring, &mine.ring};
    mine.is_parsing = true;
    if (setjmp(mine.way_out) != 0) {
        end_parsing(false);
        return NULL;
    }
    value = json_loadb(text.size > 0 ? (const char *)text.base : "", text.size, flags, &error);
    end_parsing(true);
    sodium_memzero(error.text, sizeof error.text); /* It quotes the text. */
    *ret_position = error.position;
    return value;
}

struct dump {
    struct wipe_buffer *output;
    bool failed;
};

static int on_text(const char *text, size_t size, void *data)
{
    struct dump *dump = data;

    dump->failed = dump->failed || !wipe_append(dump->output, text, size);
    return dump->failed ? -1 : 0;
}

bool jsonmem_dump(const json_t *value, struct wipe_buffer *output)
{
    struct dump dump = {output, false};

    return json_dump_callback(value, on_text, &dump, JSON_COMPACT | JSON_ENCODE_ANY) == 0 &&
           !dump.failed;
}
