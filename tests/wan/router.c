/* A wide-area network for one network namespace: qh-router DEVICE COMMANDS.
 *
 * Host N of region R has the address 10.1.R.N, and the others reach it as 10.2.R.N through the tun
 * device DEVICE. The router swaps the two prefixes, which keeps all checksums valid. Unlike the
 * drill's proxy it carries packets, so TCP sees the real delay and loss. It needs no netem.
 *
 * COMMANDS is a named pipe. A place is R.N, or R.0 for a whole region. Each line begins with a file
 * into which the router writes its answer:
 *
 *   FILE link FROM TO MS LOSS_PERCENT KBIT   sets one direction; 0 kbit/s is no limit
 *   FILE unlink FROM TO                      removes that setting
 *   FILE narrow FROM TO BYTES                drops larger packets in one direction; 0 ends it
 *   FILE forget                              drops all packets of the present TCP connections
 *   FILE bar FROM TO PORT                    drops what FROM sends to this port of TO; 0 ends it
 *   FILE sent FROM TO                        prints the bytes so far; 0.0 is every place
 *   FILE resent FROM TO                      prints those of them that TCP sent again
 *   FILE spare MS                            a connection loses at most one packet in this time,
 *                                            unless its link is cut
 *   FILE late                                prints the most milliseconds by which the router woke
 *                                            too late */
#include <errno.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#define LINKS_MAX 2048u
#define PAIRS_MAX 16384u
#define FLOWS_MAX 262144u
#define PACKET_SIZE_MAX 65536u
#define QUEUE_US 100000u /* A full link drops the packets that would wait longer. */
#define HEADERS_SIZE 40u /* IPv4 and TCP without options */
#define TURN_US 50000u   /* The router wakes this often, to notice pauses of the machine. */
#define TCP_SYN 2u
#define TCP_ACK 16u

struct packet {
    struct packet *next;
    uint64_t due_us;
    size_t size;
    uint8_t bytes[];
};

struct flow {
    uint64_t key;
    unsigned era;
    uint32_t next[2]; /* for each direction, the first sequence number that was never sent */
    uint64_t spared_until_us;
};

/* A place is 256 * region + host. */
struct link {
    unsigned from, to;
    bool set;
    uint64_t delay_us, kbit, free_us;
    double loss;
    size_t size_max;             /* 0: no limit; it also applies while the link is not set */
    struct packet *first, *last; /* in flight, in the order of sending */
};

static struct {
    int tun;
    struct link links[LINKS_MAX];
    unsigned link_count;
    struct {
        unsigned from, to;
        uint64_t size, resent_size;
    } pairs[PAIRS_MAX];
    unsigned pair_count;
    /* A hash table of the connections, each with the value of @era when it was opened. */
    struct flow flows[FLOWS_MAX];
    unsigned era;
    uint64_t spare_us, late_us;
    struct {
        unsigned from, to, port;
    } bar;
} router;

static _Noreturn void die(const char *what)
{
    (void)fprintf(stderr, "qh-router: %s: %s\n", what, strerror(errno));
    exit(1);
}

static uint64_t now_us(void)
{
    struct timespec now;

    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000u + (uint64_t)now.tv_nsec / 1000u;
}

static bool covers(unsigned place, unsigned host)
{
    return place == 0 || place == host || place == (host & 0xff00u);
}

/* The setting that names most hosts wins. */
static struct link *find_link(unsigned from, unsigned to)
{
    struct link *best = NULL;
    int best_hosts = -1;

    for (unsigned i = 0; i < router.link_count; i++) {
        struct link *link = &router.links[i];
        int hosts = (link->from == from) + (link->to == to);

        if (link->set && covers(link->from, from) && covers(link->to, to) && hosts > best_hosts) {
            best = link;
            best_hosts = hosts;
        }
    }
    return best;
}

static void count(unsigned from, unsigned to, size_t size, bool resent)
{
    unsigned i = 0;

    while (i < router.pair_count && (router.pairs[i].from != from || router.pairs[i].to != to)) {
        i++;
    }
    if (i < PAIRS_MAX) {
        router.pair_count += i == router.pair_count ? 1u : 0u;
        router.pairs[i].from = from;
        router.pairs[i].to = to;
        router.pairs[i].size += size;
        router.pairs[i].resent_size += resent ? size : 0;
    }
}

/* As in a firewall, only a SYN makes a connection known. Returns NULL for other connections. */
static struct flow *find_flow(const uint8_t *tcp, unsigned from, unsigned to)
{
    uint64_t one = (uint64_t)from << 16 | (unsigned)tcp[0] << 8 | tcp[1];
    uint64_t other = (uint64_t)to << 16 | (unsigned)tcp[2] << 8 | tcp[3];
    uint64_t key = one < other ? one << 32 | other : other << 32 | one;
    size_t at = (key * UINT64_C(0x9e3779b97f4a7c15) >> 40) % FLOWS_MAX;
    bool opens = (tcp[13] & (TCP_SYN | TCP_ACK)) == TCP_SYN;

    for (unsigned tries = 0; router.flows[at].key != 0 && router.flows[at].key != key; tries++) {
        if (tries == FLOWS_MAX) {
            errno = ENOSPC;
            die("too many connections");
        }
        at = (at + 1) % FLOWS_MAX;
    }
    if (opens) {
        router.flows[at].key = key;
        router.flows[at].era = router.era;
    }
    return router.flows[at].key == key ? &router.flows[at] : NULL;
}

/* Note the segment of @size bytes, and return true if it has only data that was sent before. */
static bool note_segment(uint32_t *next, const uint8_t *tcp, size_t size)
{
    uint32_t first =
        (uint32_t)tcp[4] << 24 | (uint32_t)tcp[5] << 16 | (uint32_t)tcp[6] << 8 | tcp[7];
    uint32_t end = first + (uint32_t)size - (uint32_t)(tcp[12] >> 4) * 4u;

    if ((tcp[13] & TCP_SYN) != 0 || (int32_t)(end - *next) > 0) {
        *next = end;
        return false;
    }
    return end != first;
}

static bool is_barred(const uint8_t *tcp, unsigned from, unsigned to)
{
    return covers(router.bar.from, from) && covers(router.bar.to, to) &&
           ((unsigned)tcp[2] << 8 | tcp[3]) == router.bar.port;
}

static bool is_too_large(size_t size, unsigned from, unsigned to)
{
    for (unsigned i = 0; i < router.link_count; i++) {
        const struct link *link = &router.links[i];

        if (link->size_max != 0 && size > link->size_max && covers(link->from, from) &&
            covers(link->to, to)) {
            return true;
        }
    }
    return false;
}

static void deliver(const uint8_t *bytes, size_t size)
{
    if (write(router.tun, bytes, size) < 0 && errno != EAGAIN && errno != EIO) {
        die("cannot write a packet");
    }
}

static void enqueue(struct link *link, const uint8_t *bytes, size_t size)
{
    uint64_t sent_us = now_us();
    struct packet *packet;

    if (link->kbit != 0) {
        if (link->free_us > sent_us + QUEUE_US) {
            return;
        }
        sent_us = (link->free_us > sent_us ? link->free_us : sent_us) + size * 8000u / link->kbit;
        link->free_us = sent_us;
    }
    packet = malloc(sizeof *packet + size);
    if (packet == NULL) {
        die("cannot keep a packet");
    }
    *packet = (struct packet){.due_us = sent_us + link->delay_us, .size = size};
    memcpy(packet->bytes, bytes, size);
    *(link->first == NULL ? &link->first : &link->last->next) = packet;
    link->last = packet;
}

static bool loses(const struct link *link, struct flow *flow)
{
    if (drand48() >= link->loss) {
        return false;
    }
    if (link->loss < 1 && flow != NULL) {
        if (now_us() < flow->spared_until_us) {
            return false;
        }
        flow->spared_until_us = now_us() + router.spare_us;
    }
    return true;
}

static void route(uint8_t *ip, size_t size)
{
    unsigned from, to;
    struct flow *flow;
    struct link *link;

    if (size < HEADERS_SIZE || ip[0] != 0x45 || ip[13] != 1 || ip[17] != 2) {
        return;
    }
    ip[13] = 2;
    ip[17] = 1;
    from = (unsigned)ip[14] << 8 | ip[15];
    to = (unsigned)ip[18] << 8 | ip[19];
    flow =
        ip[9] == IPPROTO_TCP && !is_barred(ip + 20, from, to) ? find_flow(ip + 20, from, to) : NULL;
    count(from, to, size, flow != NULL && note_segment(&flow->next[from < to], ip + 20, size - 20));
    if (ip[9] == IPPROTO_TCP && (flow == NULL || flow->era != router.era)) {
        return;
    }
    if (is_too_large(size, from, to)) {
        return;
    }
    link = find_link(from, to);
    if (link == NULL) {
        deliver(ip, size);
    } else if (!loses(link, flow)) {
        enqueue(link, ip, size);
    }
}

/* Deliver the packets that are due, and return the microseconds until the next one is. */
static uint64_t deliver_due(void)
{
    uint64_t now = now_us(), wait_us = TURN_US;

    for (unsigned i = 0; i < router.link_count; i++) {
        struct link *link = &router.links[i];

        while (link->first != NULL && link->first->due_us <= now) {
            struct packet *packet = link->first;

            link->first = packet->next;
            deliver(packet->bytes, packet->size);
            free(packet);
        }
        if (link->first != NULL && link->first->due_us - now < wait_us) {
            wait_us = link->first->due_us - now;
        }
    }
    return wait_us;
}

static const char *next_word(char **line)
{
    const char *word = strsep(line, " \n");

    return word != NULL ? word : "";
}

static unsigned next_place(char **line)
{
    char *end;
    unsigned long region = strtoul(next_word(line), &end, 10);

    return (unsigned)(region << 8 | (*end == '.' ? strtoul(end + 1, NULL, 10) : 0));
}

static struct link *make_link(unsigned from, unsigned to)
{
    for (unsigned i = 0; i < router.link_count; i++) {
        if (router.links[i].from == from && router.links[i].to == to) {
            return &router.links[i];
        }
    }
    if (router.link_count == LINKS_MAX) {
        errno = ENOSPC;
        die("too many links");
    }
    router.links[router.link_count] = (struct link){.from = from, .to = to};
    return &router.links[router.link_count++];
}

static uint64_t obey_for_places(const char *verb, char *line)
{
    unsigned from = next_place(&line), to = next_place(&line);
    uint64_t size = 0;

    if (strcmp(verb, "link") == 0) {
        struct link *link = make_link(from, to);

        link->set = true;
        link->delay_us = (uint64_t)(strtod(next_word(&line), NULL) * 1000);
        link->loss = strtod(next_word(&line), NULL) / 100;
        link->kbit = strtoull(next_word(&line), NULL, 10);
    } else if (strcmp(verb, "unlink") == 0) {
        make_link(from, to)->set = false;
    } else if (strcmp(verb, "narrow") == 0) {
        make_link(from, to)->size_max = strtoul(next_word(&line), NULL, 10);
    } else if (strcmp(verb, "forget") == 0) {
        router.era++;
    } else if (strcmp(verb, "bar") == 0) {
        router.bar.from = from;
        router.bar.to = to;
        router.bar.port = (unsigned)strtoul(next_word(&line), NULL, 10);
    } else if (strcmp(verb, "sent") == 0 || strcmp(verb, "resent") == 0) {
        for (unsigned i = 0; i < router.pair_count; i++) {
            if (covers(from, router.pairs[i].from) && covers(to, router.pairs[i].to)) {
                size += verb[0] == 'r' ? router.pairs[i].resent_size : router.pairs[i].size;
            }
        }
    } else {
        errno = EINVAL;
        die(verb);
    }
    return size;
}

static uint64_t obey(char *line)
{
    const char *verb = next_word(&line);
    uint64_t answer = 0;

    if (strcmp(verb, "spare") == 0) {
        router.spare_us = strtoull(next_word(&line), NULL, 10) * 1000u;
    } else if (strcmp(verb, "late") == 0) {
        answer = router.late_us / 1000u;
    } else {
        answer = obey_for_places(verb, line);
    }
    return answer;
}

static void read_command(FILE *commands)
{
    char text[4096], *line = text;
    FILE *answer;

    if (fgets(text, sizeof text, commands) == NULL) {
        die("cannot read a command");
    }
    answer = fopen(next_word(&line), "we");
    if (answer == NULL || fprintf(answer, "%llu\n", (unsigned long long)obey(line)) < 0 ||
        fclose(answer) != 0) {
        die("cannot answer");
    }
}

int main(int argc, char **argv)
{
    static uint8_t bytes[PACKET_SIZE_MAX];
    struct ifreq device = {.ifr_flags = IFF_TUN | IFF_NO_PI};
    FILE *commands = argc == 3 ? fopen(argv[2], "r+e") : NULL;

    if (commands == NULL || setvbuf(commands, NULL, _IONBF, 0) != 0) {
        die("usage: qh-router DEVICE COMMANDS");
    }
    (void)snprintf(device.ifr_name, sizeof device.ifr_name, "%s", argv[1]);
    router.tun = open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC);
    if (router.tun < 0 || ioctl(router.tun, TUNSETIFF, &device) != 0) {
        die("cannot make the device");
    }
    for (uint64_t woke_us = now_us();;) {
        struct pollfd ready[] = {{router.tun, POLLIN, 0}, {fileno(commands), POLLIN, 0}};
        uint64_t wait_us = deliver_due(), due_us = woke_us + wait_us;
        struct timespec wait = {.tv_nsec = (long)wait_us * 1000};
        ssize_t size;

        if (ppoll(ready, 2, &wait, NULL) < 0 && errno != EINTR) {
            die("cannot wait");
        }
        woke_us = now_us();
        if (woke_us > due_us + router.late_us) {
            router.late_us = woke_us - due_us;
        }
        if (ready[1].revents != 0) {
            read_command(commands);
        }
        for (unsigned i = 0; i < 64 && (size = read(router.tun, bytes, sizeof bytes)) > 0; i++) {
            route(bytes, (size_t)size);
        }
    }
}
