/* Splits the owner's secrets into shares, and joins them again. */
#include "crypto/recovery/shamir.h"

#include <libgfshare.h>
#include <sodium.h>
#include <stdbool.h>
#include <string.h>

#include "base/assert.h"
#include "base/explain.h"

#define HEAD_SIZE PAPER_DATA_SIZE
#define VALUE_SIZE RECOVERY_SECRET_SIZE

_Static_assert(HEAD_SIZE == 3 + RECOVERY_ID_SIZE, "the first line has the head");
_Static_assert(HEAD_SIZE + VALUE_SIZE == SHAMIR_SHARE_SIZE, "a share");
_Static_assert(PAPER_DATA_SIZE *SHAMIR_LINES == SHAMIR_SHARE_SIZE, "the lines hold all of it");

/* ---- libgfshare ----
 *
 * The library keeps what it works on in ordinary memory, and overwrites it at the end. So it never
 * gets a secret in clear: a random mask is added to it before, and to the results. This gives right
 * shares, because the mask is the same for all of them, and their polynomial then differs only in
 * its constant term. */

static void fill_random(unsigned char *base, unsigned size)
{
    randombytes_buf(base, size);
}

static void add_mask(const struct secret *mask, const uint8_t *from, uint8_t *ret_value)
{
    const uint8_t *added = secret_view(mask);

    for (unsigned i = 0; i < VALUE_SIZE; i++) {
        ret_value[i] = from[i] ^ added[i];
    }
}

/* Allocate a random mask, and room for one value. */
static QH_RESULT mask_new(struct secret **ret_mask, struct secret **ret_room)
{
    enum qh_err err = secret_new(VALUE_SIZE, ret_mask);

    if (err == QH_OK) {
        randombytes_buf(secret_bytes(*ret_mask), VALUE_SIZE);
        err = secret_new(VALUE_SIZE, ret_room);
    }
    return err;
}

/* ---- splitting ---- */

static QH_RESULT shares_new(const struct shamir_head *head, unsigned count,
                            struct secret **ret_shares)
{
    for (unsigned i = 0; i < count; i++) {
        struct bytes_writer writer;
        enum qh_err err = secret_new(SHAMIR_SHARE_SIZE, &ret_shares[i]);

        if (err != QH_OK) {
            return err;
        }
        bytes_writer_init(&writer, secret_bytes(ret_shares[i]), HEAD_SIZE);
        bytes_write_u8(&writer, (uint8_t)head->kind);
        bytes_write_u8(&writer, (uint8_t)head->needed);
        bytes_write_u8(&writer, (uint8_t)(i + 1));
        bytes_write_span(&writer, head->id, sizeof head->id);
        QH_ASSERT(writer.size == HEAD_SIZE);
    }
    return QH_OK;
}

static QH_RESULT fill_shares(const struct secret *secret, unsigned needed, unsigned count,
                             struct secret **shares)
{
    SECRET_SCOPED struct secret *mask = NULL;
    SECRET_SCOPED struct secret *room = NULL;
    unsigned char numbers[SHAMIR_SHARES_MAX];
    gfshare_ctx *context;
    enum qh_err err = mask_new(&mask, &room);

    if (err != QH_OK) {
        return err;
    }
    for (unsigned i = 0; i < count; i++) {
        numbers[i] = (unsigned char)(i + 1);
    }
    gfshare_fill_rand = fill_random;
    context = gfshare_ctx_init_enc(numbers, count, (unsigned char)needed, VALUE_SIZE);
    if (context == NULL) {
        return QH_ENOMEM;
    }
    add_mask(mask, secret_view(secret), secret_bytes(room));
    gfshare_ctx_enc_setsecret(context, secret_bytes(room));
    for (unsigned i = 0; i < count; i++) {
        gfshare_ctx_enc_getshare(context, (unsigned char)i, secret_bytes(room));
        add_mask(mask, secret_view(room), secret_bytes(shares[i]) + HEAD_SIZE);
    }
    gfshare_ctx_free(context);
    return QH_OK;
}

QH_RESULT shamir_make(enum shamir_kind kind, const struct secret *secret, unsigned needed,
                      unsigned count, struct secret **ret_shares)
{
    struct secret *shares[SHAMIR_SHARES_MAX] = {NULL};
    struct shamir_head head = {.kind = kind, .needed = needed};
    uint8_t public[RECOVERY_PUBLIC_SIZE];
    enum qh_err err;

    if (needed < SHAMIR_NEEDED_MIN || needed > count || count > SHAMIR_SHARES_MAX) {
        return explain_limit(NULL,
                             "there are at most %u shares, and from %u to all of them are needed",
                             SHAMIR_SHARES_MAX, SHAMIR_NEEDED_MIN);
    }
    recovery_public(secret, public);
    recovery_id(public, head.id);
    err = shares_new(&head, count, shares);
    if (err == QH_OK) {
        err = fill_shares(secret, needed, count, shares);
    }
    for (unsigned i = 0; i < count; i++) {
        if (err == QH_OK) {
            ret_shares[i] = shares[i];
        } else {
            secret_free(shares[i]);
        }
    }
    return err;
}

QH_RESULT shamir_look(struct bytes share, struct shamir_head *ret_head)
{
    struct shamir_head head;

    if (share.size != SHAMIR_SHARE_SIZE) {
        return QH_EMALFORMED;
    }
    head.kind = (enum shamir_kind)share.base[0];
    head.needed = share.base[1];
    head.number = share.base[2];
    memcpy(head.id, share.base + 3, sizeof head.id);
    if ((head.kind != SHAMIR_UNLOCK && head.kind != SHAMIR_RECOVERY) ||
        head.needed < SHAMIR_NEEDED_MIN || head.needed > SHAMIR_SHARES_MAX || head.number == 0 ||
        head.number > SHAMIR_SHARES_MAX) {
        return QH_EMALFORMED;
    }
    *ret_head = head;
    return QH_OK;
}

/* ---- text ---- */

void shamir_place(unsigned line, const uint8_t *head, uint8_t ret_place[PAPER_PLACE_SIZE])
{
    memset(ret_place, 0, PAPER_PLACE_SIZE);
    ret_place[0] = (uint8_t)line;
    ret_place[PAPER_PLACE_SIZE - 1] = SHAMIR_PLACE_MARK;
    if (line > 1) {
        memcpy(ret_place + 1, head, HEAD_SIZE);
    }
}

QH_RESULT shamir_write(const struct secret *share, struct secret **ret_text)
{
    QH_ASSERT(secret_size(share) == SHAMIR_SHARE_SIZE);
    return paper_write(share, shamir_place, ret_text);
}

static QH_RESULT read_lines(struct bytes *text, struct secret *share, struct secret *line,
                            unsigned *ret_line)
{
    uint8_t *base = secret_bytes(share);
    struct shamir_head head;
    struct bytes found;

    for (unsigned i = 0; i < SHAMIR_LINES; i++) {
        uint8_t place[PAPER_PLACE_SIZE];

        if (!paper_next(text, &found)) {
            *ret_line = 0;
            return i == 0 ? QH_ENOTFOUND : QH_EMALFORMED;
        }
        shamir_place(i + 1, base, place);
        if (!paper_read(place, found, secret_bytes(line))) {
            *ret_line = i + 1;
            return QH_EMALFORMED;
        }
        memcpy(base + (size_t)i * PAPER_DATA_SIZE, secret_view(line), PAPER_DATA_SIZE);
        if (i == 0 && shamir_look((struct bytes){base, SHAMIR_SHARE_SIZE}, &head) != QH_OK) {
            *ret_line = 1;
            return QH_EMALFORMED;
        }
    }
    return QH_OK;
}

QH_RESULT shamir_read(struct bytes *text, struct secret **ret_share, unsigned *ret_line)
{
    SECRET_SCOPED struct secret *line = NULL;
    SECRET_SCOPED struct secret *share = NULL;
    struct bytes left = *text;
    enum qh_err err = secret_new(PAPER_LINE_SIZE, &line);

    if (err == QH_OK) {
        err = secret_new(SHAMIR_SHARE_SIZE, &share);
    }
    if (err == QH_OK) {
        err = read_lines(&left, share, line, ret_line);
    }
    if (err == QH_OK) {
        *text = left;
        *ret_share = share;
        share = NULL;
    }
    return err;
}

/* ---- putting together ---- */

static const uint8_t *share_at(const struct shamir_set *set, unsigned index)
{
    return secret_view(set->shares) + (size_t)index * SHAMIR_SHARE_SIZE;
}

static QH_RESULT check_share(const struct shamir_set *set, enum shamir_kind kind,
                             struct bytes share, struct shamir_head *ret_head,
                             const char **ret_detail)
{
    enum qh_err err = shamir_look(share, ret_head);

    if (err != QH_OK) {
        *ret_detail = "this is no share";
        return err;
    }
    if (ret_head->kind != kind) {
        *ret_detail = kind == SHAMIR_UNLOCK
                          ? "this is a share of the recovery secret of backups; nodes are unlocked "
                            "with shares of `quadhsm cluster unlock-shares`"
                          : "this is a share that unlocks nodes; backups need shares of `quadhsm "
                            "backup secret`";
        return QH_EINVAL;
    }
    if (set->count == 0) {
        return QH_OK;
    }
    if (sodium_memcmp(ret_head->id, set->head.id, sizeof ret_head->id) != 0 ||
        ret_head->needed != set->head.needed) {
        *ret_detail = "the share belongs to another set than those before: compare the names of "
                      "the sets";
        return QH_EREFUSED;
    }
    for (unsigned i = 0; i < set->count; i++) {
        if (share_at(set, i)[2] == ret_head->number) {
            *ret_detail = SHAMIR_REPEATED;
            return QH_EEXIST;
        }
    }
    return QH_OK;
}

QH_RESULT shamir_set_add(struct shamir_set *set, enum shamir_kind kind, struct bytes share,
                         const char **ret_detail)
{
    struct shamir_head head;
    enum qh_err err = check_share(set, kind, share, &head, ret_detail);

    if (err == QH_OK && set->shares == NULL) {
        err = secret_new((size_t)SHAMIR_SHARES_MAX * SHAMIR_SHARE_SIZE, &set->shares);
    }
    if (err != QH_OK) {
        return err;
    }
    if (set->count == 0) {
        set->head = head;
    }
    QH_ASSERT(set->count < SHAMIR_SHARES_MAX);
    memcpy(secret_bytes(set->shares) + (size_t)set->count * SHAMIR_SHARE_SIZE, share.base,
           SHAMIR_SHARE_SIZE);
    set->count++;
    return QH_OK;
}

unsigned shamir_set_missing(const struct shamir_set *set)
{
    if (set->count == 0) {
        return 1;
    }
    return set->count < set->head.needed ? set->head.needed - set->count : 0;
}

/* Return true if @secret has the id that the shares name. */
static bool is_named(const struct secret *secret, const struct shamir_head *head)
{
    uint8_t public[RECOVERY_PUBLIC_SIZE], id[RECOVERY_ID_SIZE];

    recovery_public(secret, public);
    recovery_id(public, id);
    return sodium_memcmp(id, head->id, sizeof id) == 0;
}

QH_RESULT shamir_set_join(const struct shamir_set *set, struct secret **ret_secret)
{
    SECRET_SCOPED struct secret *mask = NULL;
    SECRET_SCOPED struct secret *room = NULL;
    unsigned char numbers[SHAMIR_SHARES_MAX];
    gfshare_ctx *context;
    enum qh_err err;

    QH_ASSERT(shamir_set_missing(set) == 0);
    err = mask_new(&mask, &room);
    if (err != QH_OK) {
        return err;
    }
    for (unsigned i = 0; i < set->head.needed; i++) {
        numbers[i] = share_at(set, i)[2];
    }
    gfshare_fill_rand = fill_random; /* libgfshare also wipes with it */
    context = gfshare_ctx_init_dec(numbers, set->head.needed, VALUE_SIZE);
    if (context == NULL) {
        return QH_ENOMEM;
    }
    for (unsigned i = 0; i < set->head.needed; i++) {
        add_mask(mask, share_at(set, i) + HEAD_SIZE, secret_bytes(room));
        gfshare_ctx_dec_giveshare(context, (unsigned char)i, secret_bytes(room));
    }
    gfshare_ctx_dec_extract(context, secret_bytes(room));
    gfshare_ctx_free(context);
    add_mask(mask, secret_view(room), secret_bytes(room));
    if (!is_named(room, &set->head)) {
        return QH_EPIN;
    }
    *ret_secret = room;
    room = NULL;
    return QH_OK;
}

QH_RESULT shamir_set_write(const struct shamir_set *set, struct secret **ret_text)
{
    SECRET_SCOPED struct secret *share = NULL;
    SECRET_SCOPED struct secret *all = NULL;
    enum qh_err err = secret_new(SHAMIR_SHARE_SIZE, &share);

    QH_ASSERT(set->count > 0);
    for (unsigned i = 0; err == QH_OK && i < set->count; i++) {
        SECRET_SCOPED struct secret *text = NULL;

        memcpy(secret_bytes(share), share_at(set, i), SHAMIR_SHARE_SIZE);
        err = shamir_write(share, &text);
        if (err == QH_OK && all == NULL) { /* The texts of all shares have the same size. */
            err = secret_new(set->count * secret_size(text), &all);
        }
        if (err == QH_OK) {
            memcpy(secret_bytes(all) + i * secret_size(text), secret_view(text), secret_size(text));
        }
    }
    if (err == QH_OK) {
        *ret_text = all;
        all = NULL;
    }
    return err;
}

void shamir_set_close(struct shamir_set *set)
{
    secret_free(set->shares);
    *set = (struct shamir_set){0};
}
