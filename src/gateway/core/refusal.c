/* The log of refusals. See refusal.h. */
#include "gateway/core/refusal.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/text.h"

static struct share_of_lines {
    uint64_t until_ms;
    unsigned count; /* of refusals until then */
} shares[REFUSAL_SHARES];

/* A user's frequent refusal must not hide a rare one. A stranger could vary its own at will. */
static struct share_of_lines *share_of(const struct refusal *refusal, uint64_t source)
{
    for (const char *at = refusal->brief; refusal->user != NULL && *at != '\0'; at++) {
        source = source * 31u + (uint8_t)*at;
    }
    return &shares[source % REFUSAL_SHARES];
}

void refusal_log(const struct refusal *refusal, const char *protocol, const char *address,
                 uint64_t source, const SSL *tls)
{
    struct share_of_lines *share = share_of(refusal, source);
    uint64_t now_ms = clock_monotonic_ms();
    const X509 *certificate = tls != NULL ? SSL_get0_peer_certificate(tls) : NULL;
    char who[480], subject[256];

    (void)snprintf(who, sizeof who, "protocol=%s address=%s operation=%s user=%s", protocol,
                   address, refusal->operation, refusal->user != NULL ? refusal->user : "-");
    /* A stranger chooses the subject, so it comes last. */
    if (certificate != NULL &&
        X509_NAME_oneline(X509_get_subject_name(certificate), subject, sizeof subject) != NULL) {
        (void)text_append(who, sizeof who, " subject=%s", subject);
    }
    if (log_has_level(LOG_LEVEL_DEBUG)) {
        log_debug("request refused: %s %s", refusal->reason, who);
        return;
    }
    if (now_ms >= share->until_ms) {
        *share = (struct share_of_lines){.until_ms = now_ms + REFUSAL_PERIOD_MS};
    }
    if (share->count < REFUSAL_LINES_MAX) {
        log_info("request refused%s: %s %s",
                 ++share->count == REFUSAL_LINES_MAX
                     ? " (further ones like it are not logged for up to a minute)"
                     : "",
                 refusal->user != NULL ? refusal->brief : refusal->reason, who);
    }
}
