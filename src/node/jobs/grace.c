/* Holds the records of the trash whose period may not really have ended. */
#include "node/jobs/grace.h"

#include "base/clocks.h"
#include "base/number.h"
#include "hsm/record.h"

struct search {
    uint64_t until_unix_s, revision;
    bool found;
};

static bool visit(void *data, const struct store_record *record)
{
    struct search *search = data;
    struct record_trash trash;

    if (!record_key_is_trash(record->key, &trash) || trash.until_unix_s > search->until_unix_s) {
        return false;
    }
    search->found = search->found || record->mod_revision <= search->revision;
    return !search->found;
}

/* Has the trash a record that ends until @until_unix_s and that existed at @revision? */
static bool has_records(const struct store *store, uint64_t until_unix_s, uint64_t revision)
{
    struct search search = {until_unix_s, revision, false};

    record_scan(store, record_prefix("d"), visit, &search);
    record_scan(store, record_prefix("k"), visit, &search);
    return search.found;
}

static void watch_clock(struct grace *grace, uint64_t unix_ms, uint64_t now_ms, uint32_t grace_s)
{
    int64_t offset_ms = (int64_t)(unix_ms - now_ms), step_ms = offset_ms - grace->offset_ms;
    uint64_t now_s = unix_ms / 1000, overdue_s = now_s - number_min(now_s, GRACE_LATE_S);

    if (grace->now_unix_s == 0 || (!clocks_agree(step_ms) && step_ms < 0)) {
        grace->offset_ms = offset_ms;
        grace->overdue_unix_s = now_s;
        grace->hold.until_unix_s = number_min(grace->hold.until_unix_s, now_s);
    } else if (!clocks_agree(step_ms)) {
        grace->offset_ms = offset_ms;
        /* A jump to just before the end of a period also takes the owner's time away. */
        overdue_s = now_s + number_min((uint64_t)step_ms / 1000, grace_s);
    }
    grace->overdue_unix_s = number_max(grace->overdue_unix_s, overdue_s);
    grace->now_unix_s = now_s;
}

void grace_watch(struct grace *grace, const struct store *store, uint64_t unix_ms, uint64_t now_ms,
                 uint32_t keep_s)
{
    uint32_t grace_s = keep_s > 0 && keep_s < GRACE_MAX_S ? keep_s : GRACE_MAX_S;
    struct grace_hold *hold = &grace->hold;

    watch_clock(grace, unix_ms, now_ms, grace_s);
    if (hold->revision != 0) {
        uint64_t until_unix_s;

        hold->left_s = grace_s - (uint32_t)number_min((now_ms - hold->began_ms) / 1000, grace_s);
        until_unix_s =
            number_min(hold->until_unix_s, hold->left_s > 0 ? UINT64_MAX : grace->now_unix_s);
        if (has_records(store, until_unix_s, hold->revision)) {
            return;
        }
    }
    *hold = (struct grace_hold){.revision = 0};
    if (has_records(store, grace->overdue_unix_s, UINT64_MAX)) {
        *hold = (struct grace_hold){grace->overdue_unix_s, store_revision(store), now_ms, grace_s,
                                    false};
    }
}

bool grace_is_over(const struct grace *grace)
{
    return grace->hold.revision != 0 && grace->hold.left_s == 0;
}

bool grace_releases(const struct grace *grace, uint64_t until_unix_s, uint64_t revision)
{
    return until_unix_s <= grace->now_unix_s &&
           (until_unix_s > grace->overdue_unix_s ||
            (grace_is_over(grace) && until_unix_s <= grace->hold.until_unix_s &&
             revision <= grace->hold.revision));
}
