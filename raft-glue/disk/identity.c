/* The identity of this node, and the starts of its peers that it has seen. */
#include "raft-glue/disk/identity.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/number.h"
#include "base/os/fd.h"
#include "base/os/folder.h"
#include "base/text.h"

#define FILE_NAME "identity"
#define RAFT_DIR_NAME "raft"
#define MAGIC_SIZE 8u
#define IDENTITY_VERSION 1u
#define IDENTITY_VERSION_FORMAT 2u /* the number after it is a format version */
#define IDENTITY_VERSION_DOUBT 3u  /* the same, and the node is doubtful */
#define CHECKSUM_SIZE 32u
#define PEERS_MAX (sizeof(((struct identity *)NULL)->peers) / sizeof(struct identity_peer))
#define FIXED_SIZE 64u /* bytes before the name */
#define PEER_SIZE 24u
#define FILE_SIZE_MAX (FIXED_SIZE + NODE_NAME_LENGTH_MAX + PEERS_MAX * PEER_SIZE + CHECKSUM_SIZE)

static const uint8_t magic[MAGIC_SIZE] = {'Q', 'H', 'I', 'D', 'E', 'N', 'T', 0};

bool identity_name_valid(const char *name)
{
    return text_is_name(name, NODE_NAME_LENGTH_MAX, "-.");
}

static void draw_setup(void)
{
    int status = sodium_init();

    QH_ASSERT(status >= 0);
}

/* 63 bits, so that languages without unsigned numbers print the same number. */
static uint64_t draw_number(void)
{
    uint64_t number = 0;

    while (number == 0) {
        randombytes_buf(&number, sizeof(number));
        number &= INT64_MAX;
    }
    return number;
}

static uint32_t choose_version(const struct identity *identity)
{
    if (identity->doubt != DISK_DOUBT_NONE) {
        return IDENTITY_VERSION_DOUBT;
    }
    return identity->format > 1 ? IDENTITY_VERSION_FORMAT : IDENTITY_VERSION;
}

static size_t encode(const struct identity *identity, uint8_t *base, size_t room)
{
    uint32_t version = choose_version(identity);
    size_t length = strlen(identity->name);
    uint8_t sum[CHECKSUM_SIZE];
    struct bytes_writer writer;

    QH_ASSERT(identity->peer_count <= PEERS_MAX);
    bytes_writer_init(&writer, base, room);
    bytes_write_span(&writer, magic, MAGIC_SIZE);
    bytes_write_u32(&writer, version);
    bytes_write_u32(&writer,
                    version == IDENTITY_VERSION ? 0 : (uint32_t)number_max(identity->format, 1));
    bytes_write_span(&writer, identity->cluster, sizeof(identity->cluster));
    bytes_write_u64(&writer, identity->id);
    bytes_write_u64(&writer, identity->generation);
    bytes_write_u64(&writer, identity->start_count);
    bytes_write_u8(&writer, identity->member);
    bytes_write_u8(&writer, (uint8_t)length);
    bytes_write_u16(&writer, (uint16_t)identity->doubt);
    bytes_write_u32(&writer, identity->peer_count);
    bytes_write_span(&writer, identity->name, length);
    for (unsigned i = 0; i < identity->peer_count; i++) {
        bytes_write_u64(&writer, identity->peers[i].id);
        bytes_write_u64(&writer, identity->peers[i].start_count);
        bytes_write_u64(&writer, identity->peers[i].nonce);
    }
    (void)crypto_generichash(sum, sizeof(sum), base, writer.size, NULL, 0);
    bytes_write_span(&writer, sum, sizeof(sum));
    QH_ASSERT(!writer.failed);
    return writer.size;
}

static bool read_peers(struct bytes_reader *reader, struct identity *identity)
{
    if (identity->peer_count > PEERS_MAX) {
        return false;
    }
    for (unsigned i = 0; i < identity->peer_count; i++) {
        struct identity_peer *peer = &identity->peers[i];

        peer->id = bytes_read_u64(reader);
        peer->start_count = bytes_read_u64(reader);
        peer->nonce = bytes_read_u64(reader);
        if (peer->id == 0 || peer->id == identity->id) {
            return false;
        }
        for (unsigned j = 0; j < i; j++) {
            if (identity->peers[j].id == peer->id) {
                return false;
            }
        }
    }
    return !reader->failed && reader->left == 0;
}

/* Read the format version. In files of version 1 this field is zero, which means format 1. */
static bool read_format(struct bytes_reader *reader, uint32_t version, struct identity *identity)
{
    uint32_t format = bytes_read_u32(reader);

    identity->format = version == IDENTITY_VERSION ? 1 : format;
    if (version == IDENTITY_VERSION_DOUBT) {
        return format > 0;
    }
    return version == IDENTITY_VERSION ? format == 0 : format > 1;
}

/* Everything between the format and the checksum. */
static bool read_body(struct bytes_reader *reader, struct identity *identity)
{
    struct bytes span;
    uint8_t member;
    uint8_t length;
    uint16_t doubt;

    span = bytes_read_span(reader, sizeof(identity->cluster));
    if (span.base == NULL) {
        return false;
    }
    memcpy(identity->cluster, span.base, span.size);
    identity->id = bytes_read_u64(reader);
    identity->generation = bytes_read_u64(reader);
    identity->start_count = bytes_read_u64(reader);
    member = bytes_read_u8(reader);
    length = bytes_read_u8(reader);
    doubt = bytes_read_u16(reader);
    identity->peer_count = bytes_read_u32(reader);
    span = bytes_read_span(reader, length);
    if (reader->failed || member > 1 || length > NODE_NAME_LENGTH_MAX || identity->id == 0 ||
        identity->generation == 0) {
        return false;
    }
    identity->member = member == 1;
    identity->doubt = disk_state_of(0, 0, 0, 0, doubt).doubt;
    memcpy(identity->name, span.base, span.size);
    return strlen(identity->name) == length && identity_name_valid(identity->name) &&
           read_peers(reader, identity);
}

static QH_RESULT decode(const uint8_t *base, size_t size, struct identity *ret_identity)
{
    uint8_t sum[CHECKSUM_SIZE];
    struct bytes_reader reader;
    struct identity identity;
    uint32_t version;

    if (size < MAGIC_SIZE + 4 + CHECKSUM_SIZE || memcmp(base, magic, MAGIC_SIZE) != 0) {
        return QH_ECORRUPT;
    }
    (void)crypto_generichash(sum, sizeof(sum), base, size - CHECKSUM_SIZE, NULL, 0);
    if (sodium_memcmp(sum, base + size - CHECKSUM_SIZE, CHECKSUM_SIZE) != 0) {
        return QH_ECORRUPT;
    }
    bytes_reader_init(&reader, base + MAGIC_SIZE, size - MAGIC_SIZE - CHECKSUM_SIZE);
    version = bytes_read_u32(&reader);
    if (version < IDENTITY_VERSION || version > IDENTITY_VERSION_DOUBT) {
        return QH_EVERSION;
    }
    memset(&identity, 0, sizeof(identity));
    if (!read_format(&reader, version, &identity) || !read_body(&reader, &identity) ||
        choose_version(&identity) != version) {
        return QH_ECORRUPT;
    }
    *ret_identity = identity;
    return QH_OK;
}

QH_RESULT identity_load(const char *dir, struct identity *ret_identity)
{
    SCOPED(buffer_free) struct buffer file = {0};
    enum qh_err err;

    draw_setup();
    err = folder_read(dir, FILE_NAME, FILE_SIZE_MAX, &file);
    if (err != QH_OK) {
        return err == QH_ELIMIT ? QH_ECORRUPT : err;
    }
    return decode(file.base, file.size, ret_identity);
}

QH_RESULT identity_store(const char *dir, const struct identity *identity)
{
    uint8_t content[FILE_SIZE_MAX];
    enum qh_err err;

    draw_setup();
    err = folder_replace(dir, FILE_NAME,
                         (struct bytes){content, encode(identity, content, sizeof(content))});
    return err == QH_ENOTFOUND ? QH_ESYSTEM : err;
}

/* Making a node */

/* A new @dir is made durable in its parent. Owns: close *ret_fd, also after an error. */
static QH_RESULT open_or_make(const char *dir, int *ret_fd)
{
    FD_SCOPED int parent_fd = -1;
    bool made = mkdir(dir, S_IRWXU) == 0;
    enum qh_err err;

    if (!made && errno != EEXIST) {
        return folder_error(errno);
    }
    err = folder_open(dir, NULL, ret_fd);
    if (err == QH_OK && made) {
        err = folder_open(dir, "..", &parent_fd);
        err = err == QH_OK ? folder_sync(parent_fd) : err;
    }
    return err == QH_ENOTFOUND ? QH_ESYSTEM : err;
}

static enum qh_err refuse_name(void *data, int dir_fd, const char *name)
{
    (void)data;
    (void)dir_fd;
    return strcmp(name, "lost+found") == 0 ? QH_OK : QH_EEXIST;
}

static QH_RESULT make_log_folder(int dir_fd)
{
    FD_SCOPED int fd = -1;

    if (faccessat(dir_fd, FILE_NAME, F_OK, AT_SYMLINK_NOFOLLOW) == 0) {
        return QH_EEXIST;
    }
    if (mkdirat(dir_fd, RAFT_DIR_NAME, S_IRWXU) != 0 && errno != EEXIST) {
        return folder_error(errno);
    }
    fd = openat(dir_fd, RAFT_DIR_NAME, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd >= 0 ? folder_walk(fd, refuse_name, NULL) : folder_error(errno);
}

QH_RESULT identity_create(const char *dir, const uint8_t cluster[16], const char *name,
                          struct identity *ret_identity)
{
    struct identity identity = {.generation = 1, .format = 1};
    enum qh_err err;
    FD_SCOPED int fd = -1;

    if (!identity_name_valid(name)) {
        return QH_EINVAL;
    }
    draw_setup();
    memcpy(identity.cluster, cluster, sizeof(identity.cluster));
    memcpy(identity.name, name, strlen(name));
    identity.id = draw_number();
    err = open_or_make(dir, &fd);
    if (err == QH_OK) {
        err = make_log_folder(fd);
    }
    if (err == QH_OK) {
        err = identity_store(dir, &identity);
    }
    if (err == QH_OK) {
        *ret_identity = identity;
    }
    return err;
}

void identity_start(struct identity *identity)
{
    draw_setup();
    identity->start_count++;
    identity->nonce = draw_number();
}

bool identity_mark(struct identity *identity, enum disk_doubt doubt, uint64_t known_count)
{
    if (identity->doubt != DISK_DOUBT_NONE && identity->start_count > known_count) {
        return false;
    }
    identity->doubt = doubt;
    identity->start_count = number_max(identity->start_count, known_count) + IDENTITY_DOUBT_STARTS;
    return true;
}

/* Peers */

unsigned identity_members_max(const struct identity *identity)
{
    return identity->format >= IDENTITY_FORMAT_MANY_NODES ? NODES_MAX : RELEASED_NODES_MAX;
}

static unsigned find_peer(const struct identity *identity, uint64_t id)
{
    unsigned i = 0;

    while (i < identity->peer_count && identity->peers[i].id != id) {
        i++;
    }
    return i;
}

uint64_t identity_peer_nonce(const struct identity *identity, uint64_t id)
{
    unsigned index = find_peer(identity, id);
    const struct identity_peer *known = &identity->peers[index];

    if (index == identity->peer_count) {
        return 0;
    }
    return known->held_nonce != 0 ? known->held_nonce : known->nonce;
}

/* Returns true if the last admitted start still runs, so the refused directory was a copy. */
static bool disproves_rollback(const struct identity_peer *known, const struct identity_peer *peer)
{
    return known->start_count == IDENTITY_REFUSED && known->nonce != 0 &&
           peer->nonce == known->nonce && peer->term >= known->term;
}

/* Remove peer @index, and put @peer at the end, because the table is in the order of the last new
 * starts. */
static void renew_peer(struct identity *identity, unsigned index, const struct identity_peer *peer)
{
    if (index == identity->peer_count &&
        index < PEERS_MAX / NODES_MAX * identity_members_max(identity)) {
        identity->peer_count++;
    } else {
        index = index == identity->peer_count ? 0 : index;
        memmove(&identity->peers[index], &identity->peers[index + 1],
                (identity->peer_count - index - 1) * sizeof(identity->peers[0]));
    }
    identity->peers[identity->peer_count - 1] = *peer;
}

QH_RESULT identity_check_peer(struct identity *identity, const struct identity_peer *peer,
                              bool *ret_changed)
{
    unsigned index = find_peer(identity, peer->id);
    struct identity_peer *known;

    if (peer->id == identity->id) {
        return QH_EROLLEDBACK;
    }
    if (index == identity->peer_count || disproves_rollback(&identity->peers[index], peer)) {
        renew_peer(identity, index, peer);
        *ret_changed = true;
        return QH_OK;
    }
    known = &identity->peers[index];
    if (known->start_count == IDENTITY_REFUSED || peer->start_count < known->start_count ||
        peer->term < known->term ||
        (peer->start_count == known->start_count && peer->nonce != known->nonce)) {
        return QH_EROLLEDBACK;
    }
    if (peer->term > known->term) {
        known->term = peer->term;
        known->term_seen_ms = peer->seen_ms;
    }
    *ret_changed = peer->start_count > known->start_count;
    if (*ret_changed) {
        renew_peer(identity, index, peer);
    }
    return QH_OK;
}

/* Returns true if this refused hello proves an old or copied data directory, and cannot just be
 * late. */
static bool proves_rollback(const struct identity *identity, const struct identity_peer *peer)
{
    unsigned index = find_peer(identity, peer->id);
    const struct identity_peer *known = &identity->peers[index];

    if (index == identity->peer_count || known->start_count == IDENTITY_REFUSED) {
        return false;
    }
    if (peer->start_count > known->start_count) {
        return true; /* a later start with an earlier term */
    }
    if (peer->start_count == known->start_count && peer->nonce == known->nonce) {
        return false; /* the same start: its data directory was not exchanged */
    }
    return peer->began_ms > known->seen_ms;
}

/* Returns true if this refused hello is from the known start, and may have been sent before the
 * hello with the higher term, or before a doubt has raised the count. */
static bool was_overtaken(const struct identity *identity, const struct identity_peer *peer)
{
    unsigned index = find_peer(identity, peer->id);
    const struct identity_peer *known = &identity->peers[index];

    return index < identity->peer_count && peer->start_count <= known->start_count &&
           known->start_count != IDENTITY_REFUSED && peer->nonce == known->nonce &&
           (peer->began_ms <= known->seen_ms || peer->began_ms <= known->term_seen_ms);
}

QH_RESULT identity_admit_peer(struct identity *identity, const struct identity_peer *peer,
                              bool connected, bool *changed)
{
    enum qh_err verdict = identity_check_peer(identity, peer, changed);

    if (verdict == QH_EROLLEDBACK && was_overtaken(identity, peer)) {
        return QH_ECONN;
    }
    if (verdict == QH_EROLLEDBACK && !connected && proves_rollback(identity, peer)) {
        unsigned index = find_peer(identity, peer->id);
        struct identity_peer refused = identity->peers[index];

        refused.refused_count = refused.start_count;
        refused.start_count = IDENTITY_REFUSED;
        renew_peer(identity, index, &refused);
        *changed = true;
    }
    return verdict;
}

void identity_refuse_peer(struct identity *identity, uint64_t id)
{
    unsigned index = find_peer(identity, id);
    struct identity_peer *known = &identity->peers[index];

    if (index < identity->peer_count && known->start_count != IDENTITY_REFUSED) {
        *known = (struct identity_peer){.id = id,
                                        .start_count = IDENTITY_REFUSED,
                                        .refused_count = known->start_count,
                                        .held_nonce = known->nonce};
    }
}

bool identity_hold_peer(struct identity *identity, uint64_t id, uint64_t nonce)
{
    unsigned index = find_peer(identity, id);

    if (index == identity->peer_count || identity->peers[index].start_count != IDENTITY_REFUSED) {
        return false;
    }
    identity->peers[index].held_nonce = nonce;
    return true;
}

void identity_readmit_peer(struct identity *identity, uint64_t id, uint64_t start_count,
                           uint64_t now_ms)
{
    const struct identity_peer peer = {.id = id,
                                       .start_count = start_count,
                                       .nonce = identity_peer_nonce(identity, id),
                                       .seen_ms = now_ms};

    renew_peer(identity, find_peer(identity, id), &peer);
}

uint64_t identity_known_count(const struct identity *identity, uint64_t id)
{
    unsigned index = find_peer(identity, id);
    const struct identity_peer *known = &identity->peers[index];

    if (index == identity->peer_count) {
        return 0;
    }
    return known->start_count == IDENTITY_REFUSED ? known->refused_count : known->start_count;
}
