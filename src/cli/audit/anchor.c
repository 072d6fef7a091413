/* Parses the text of an anchor. */
#include "cli/audit/anchor.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#define LINK_HEX_LENGTH (2u * AUDIT_LINK_SIZE)
#define CHAIN_HEX_LENGTH (2u * AUDIT_CHAIN_SIZE)

static bool read_hex(const char *text, size_t length, uint8_t *out)
{
    size_t size = 0;

    return strlen(text) == length &&
           sodium_hex2bin(out, length / 2, text, length, NULL, &size, NULL) == 0 &&
           size == length / 2;
}

bool audit_anchor_read(const Quadhsm__AuditEvent *event, struct audit_anchor *ret_anchor)
{
    struct audit_anchor anchor = {.event = event->number};
    char chain[CHAIN_HEX_LENGTH + 1], link[LINK_HEX_LENGTH + 1];
    int end = 0;

    if (strcmp(event->operation, "uses_anchor") != 0 || event->client[0] != '\0' ||
        strlen(event->node) >= sizeof anchor.node ||
        sscanf(event->details,
               "chain=%32[0-9a-f] first=%20" SCNu64 " last=%20" SCNu64 " link=%64[0-9a-f]%n", chain,
               &anchor.first, &anchor.last, link, &end) != 4 ||
        event->details[end] != '\0' || anchor.last == 0 || anchor.first > anchor.last ||
        !read_hex(chain, CHAIN_HEX_LENGTH, anchor.chain) ||
        !read_hex(link, LINK_HEX_LENGTH, anchor.link)) {
        return false;
    }
    (void)snprintf(anchor.node, sizeof anchor.node, "%s", event->node);
    *ret_anchor = anchor;
    return true;
}

const uint8_t *audit_anchor_link(const struct audit_anchor *anchor,
                                 const Quadhsm__AuditBlock *block)
{
    uint64_t index = anchor->last - block->first_event;

    if (anchor->last == block->first_event - 1) {
        return block->before.len == AUDIT_LINK_SIZE ? block->before.data : NULL;
    }
    return anchor->last >= block->first_event && index < block->links.len / AUDIT_LINK_SIZE
               ? block->links.data + index * AUDIT_LINK_SIZE
               : NULL;
}
