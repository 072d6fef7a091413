/* Holds packets. See queue.h. linux/netfilter/nfnetlink_queue.h defines the messages. */
#include "chaos/queue.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_queue.h>
#include <linux/netlink.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"

/* This equals NLA_HDRLEN, but is unsigned. */
#define ATTRIBUTE_HEAD_SIZE 4u
#define MESSAGE_ROOM 256u
#define RECEIVE_ROOM 65536u
#define SOCKET_SIZE 8388608 /* bytes of packet notifications, about 200 for each packet */

_Static_assert(sizeof(struct nlattr) == ATTRIBUTE_HEAD_SIZE, "the head of an attribute");

struct waiting {
    uint32_t id;
    uint64_t due_us;
};

struct queue {
    int fd;
    uint16_t number;
    struct queue_line line;
    unsigned first, count; /* of waiting[], which is a ring */
    struct waiting waiting[QUEUE_PACKETS_MAX];
};

/* ---- messages ---- */

union message {
    struct nlmsghdr head;
    char bytes[MESSAGE_ROOM];
};

static void begin_message(union message *message, const struct queue *queue, unsigned type,
                          bool answer)
{
    struct nfgenmsg *part = (struct nfgenmsg *)(message->bytes + NLMSG_HDRLEN);

    memset(message, 0, sizeof(*message));
    message->head.nlmsg_len = NLMSG_HDRLEN + NLMSG_ALIGN(sizeof(*part));
    message->head.nlmsg_type = (uint16_t)((NFNL_SUBSYS_QUEUE << 8) | type);
    message->head.nlmsg_flags = (uint16_t)(NLM_F_REQUEST | (answer ? NLM_F_ACK : 0));
    part->nfgen_family = AF_UNSPEC;
    part->version = NFNETLINK_V0;
    part->res_id = htons(queue->number);
}

static void add(union message *message, unsigned type, const void *value, size_t size)
{
    struct nlattr *attribute = (struct nlattr *)(message->bytes + message->head.nlmsg_len);

    attribute->nla_type = (uint16_t)type;
    attribute->nla_len = (uint16_t)(ATTRIBUTE_HEAD_SIZE + size);
    memcpy((char *)attribute + ATTRIBUTE_HEAD_SIZE, value, size);
    message->head.nlmsg_len += (uint32_t)NLMSG_ALIGN(ATTRIBUTE_HEAD_SIZE + size);
}

static bool send_message(const struct queue *queue, const union message *message)
{
    return send(queue->fd, message, message->head.nlmsg_len, 0) == (ssize_t)message->head.nlmsg_len;
}

/* Send a message and wait for the kernel's acknowledgement. */
static enum qh_err ask(const struct queue *queue, const union message *message)
{
    union message answer;
    const struct nlmsgerr *error = (const struct nlmsgerr *)(answer.bytes + NLMSG_HDRLEN);
    ssize_t size;

    if (!send_message(queue, message)) {
        return err_from_errno(errno);
    }
    do {
        size = recv(queue->fd, &answer, sizeof(answer), MSG_TRUNC);
        if (size < (ssize_t)(NLMSG_HDRLEN + sizeof(int))) {
            return QH_ESYSTEM;
        }
    } while (answer.head.nlmsg_type != NLMSG_ERROR); /* packets may come first */
    return error->error == 0 ? QH_OK : err_from_errno(-error->error);
}

/* ---- the queue ---- */

static QH_RESULT bind_queue(const struct queue *queue)
{
    const struct nfqnl_msg_config_cmd command = {.command = NFQNL_CFG_CMD_BIND};
    /* A delay needs only the packet's id. A limit needs the packet's size, which the kernel tells
     * if it copies a part of the payload, and packets of the size that a wire carries. */
    const bool sized = queue->line.rate_kbit > 0 || queue->line.size_max > 0;
    const struct nfqnl_msg_config_params params = {
        .copy_range = htonl(1), .copy_mode = sized ? NFQNL_COPY_PACKET : NFQNL_COPY_META};
    const uint32_t length = htonl(QUEUE_PACKETS_MAX);
    const uint32_t flags = htonl(NFQA_CFG_F_FAIL_OPEN | (sized ? 0 : NFQA_CFG_F_GSO));
    union message message;
    enum qh_err err;

    begin_message(&message, queue, NFQNL_MSG_CONFIG, true);
    add(&message, NFQA_CFG_CMD, &command, sizeof(command));
    err = ask(queue, &message);
    if (err != QH_OK) {
        return err;
    }
    begin_message(&message, queue, NFQNL_MSG_CONFIG, true);
    add(&message, NFQA_CFG_PARAMS, &params, sizeof(params));
    add(&message, NFQA_CFG_QUEUE_MAXLEN, &length, sizeof(length));
    add(&message, NFQA_CFG_FLAGS, &flags, sizeof(flags));
    add(&message, NFQA_CFG_MASK, &flags, sizeof(flags));
    return ask(queue, &message);
}

QH_RESULT queue_new(uint16_t number, struct queue_line line, struct queue **ret_queue)
{
    const int size = SOCKET_SIZE;
    const int yes = 1;
    struct queue *queue = calloc(1, sizeof(*queue));
    enum qh_err err;

    if (queue == NULL) {
        return QH_ENOMEM;
    }
    queue->number = number;
    queue->line = line;
    queue->fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER);
    if (queue->fd < 0) {
        err = err_from_errno(errno);
    } else {
        (void)setsockopt(queue->fd, SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof(size));
        (void)setsockopt(queue->fd, SOL_NETLINK, NETLINK_NO_ENOBUFS, &yes, sizeof(yes));
        err = bind_queue(queue);
    }
    if (err != QH_OK) {
        queue_free(queue);
        return err;
    }
    *ret_queue = queue;
    return QH_OK;
}

void queue_free(struct queue *queue)
{
    if (queue != NULL && queue->fd >= 0) {
        (void)close(queue->fd);
    }
    free(queue);
}

/* ---- packets ---- */

bool queue_line_send(struct queue_line *line, uint32_t size, uint64_t now_us, uint64_t *ret_due_us)
{
    uint64_t sent_us = line->idle_us > now_us ? line->idle_us : now_us;

    if (sent_us - now_us > QUEUE_BACKLOG_MAX_US || (line->size_max > 0 && size > line->size_max)) {
        return false;
    }
    if (line->rate_kbit > 0) {
        sent_us += ((uint64_t)size * 8000 + line->rate_kbit - 1) / line->rate_kbit;
    }
    line->idle_us = sent_us;
    *ret_due_us = sent_us + (uint64_t)line->delay_ms * 1000;
    return true;
}

static uint64_t clock_us(void)
{
    return clock_monotonic_ns() / 1000;
}

/* With NFQNL_MSG_VERDICT_BATCH, the verdict is also for all older packets. */
static void send_verdict(const struct queue *queue, unsigned type, uint32_t id, uint32_t action)
{
    const struct nfqnl_msg_verdict_hdr verdict = {.verdict = htonl(action), .id = htonl(id)};
    union message message;

    begin_message(&message, queue, type, false);
    add(&message, NFQA_VERDICT_HDR, &verdict, sizeof(verdict));
    (void)send_message(queue, &message);
}

/* Read the 32-bit number with which the attribute of @type begins. */
static bool find_number(const struct nlmsghdr *head, unsigned type, uint32_t *ret_number)
{
    const char *at = (const char *)head + NLMSG_HDRLEN + NLMSG_ALIGN(sizeof(struct nfgenmsg));
    const char *end = (const char *)head + head->nlmsg_len;
    struct nlattr attribute;
    uint32_t number;

    for (; at + ATTRIBUTE_HEAD_SIZE + sizeof(number) <= end; at += NLMSG_ALIGN(attribute.nla_len)) {
        memcpy(&attribute, at, sizeof(attribute));
        if (attribute.nla_len < ATTRIBUTE_HEAD_SIZE) {
            return false;
        }
        if ((unsigned)(attribute.nla_type & NLA_TYPE_MASK) == type) {
            memcpy(&number, at + ATTRIBUTE_HEAD_SIZE, sizeof(number));
            *ret_number = ntohl(number);
            return true;
        }
    }
    return false;
}

static void note_packet(struct queue *queue, const struct nlmsghdr *head, uint64_t now_us)
{
    struct waiting packet;
    uint32_t size = 0;

    if (!find_number(head, NFQA_PACKET_HDR, &packet.id) || queue->count == QUEUE_PACKETS_MAX) {
        return;
    }
    (void)find_number(head, NFQA_CAP_LEN, &size);
    if (queue_line_send(&queue->line, size, now_us, &packet.due_us)) {
        queue->waiting[(queue->first + queue->count++) % QUEUE_PACKETS_MAX] = packet;
    } else {
        send_verdict(queue, NFQNL_MSG_VERDICT, packet.id, NF_DROP);
    }
}

static QH_RESULT receive(struct queue *queue)
{
    static _Alignas(struct nlmsghdr) char room[RECEIVE_ROOM];
    ssize_t size = recv(queue->fd, room, sizeof(room), MSG_DONTWAIT);
    uint64_t now_us = clock_us();
    size_t left = size > 0 ? (size_t)size : 0;

    if (size < 0 && errno != EAGAIN && errno != EINTR && errno != ENOBUFS) {
        return QH_ESYSTEM;
    }
    for (const struct nlmsghdr *head = (const struct nlmsghdr *)room;
         left >= NLMSG_HDRLEN && head->nlmsg_len >= NLMSG_HDRLEN && head->nlmsg_len <= left;) {
        size_t step = NLMSG_ALIGN(head->nlmsg_len);

        if (head->nlmsg_type == ((NFNL_SUBSYS_QUEUE << 8) | NFQNL_MSG_PACKET)) {
            note_packet(queue, head, now_us);
        }
        left -= step < left ? step : left;
        head = (const struct nlmsghdr *)((const char *)head + step);
    }
    return QH_OK;
}

/* No packet overtakes another, so the due packets are the oldest, and one batch verdict releases
 * them all. */
static void release(struct queue *queue, uint64_t now_us)
{
    const struct waiting *last = NULL;

    while (queue->count > 0 && queue->waiting[queue->first].due_us <= now_us) {
        last = &queue->waiting[queue->first];
        queue->first = (queue->first + 1) % QUEUE_PACKETS_MAX;
        queue->count--;
    }
    if (last != NULL) {
        send_verdict(queue, NFQNL_MSG_VERDICT_BATCH, last->id, NF_ACCEPT);
    }
}

QH_RESULT queue_run(struct queue *queue, unsigned timeout_ms)
{
    struct pollfd polled = {.fd = queue->fd, .events = POLLIN};
    uint64_t now_us = clock_us();
    uint64_t end_us = timeout_ms > 0 ? now_us + (uint64_t)timeout_ms * 1000 : UINT64_MAX;
    enum qh_err err = QH_OK;

    while (err == QH_OK && now_us < end_us) {
        uint64_t wait_us = end_us - now_us < 1000000 ? end_us - now_us : 1000000;

        if (queue->count > 0 && queue->waiting[queue->first].due_us - now_us < wait_us) {
            wait_us = queue->waiting[queue->first].due_us - now_us;
        }
        if (poll(&polled, 1, (int)((wait_us + 999) / 1000)) > 0) {
            err = receive(queue);
        }
        now_us = clock_us();
        release(queue, now_us);
    }
    return err;
}
