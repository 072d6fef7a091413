/* Logs why a connection has ended, once for each peer and reason. */
#include <stdio.h>
#include <string.h>

#include "base/explain.h"
#include "base/log.h"
#include "raft-glue/net/transport_private.h"

static struct transport_note *find_note(struct transport *transport,
                                        const struct transport_note *note)
{
    for (unsigned i = 0; i < TRANSPORT_NOTES_MAX; i++) {
        struct transport_note *at = &transport->notes[i];

        if (at->status == note->status && at->dialled == note->dialled && at->told == note->told &&
            strcmp(at->who, note->who) == 0) {
            return at;
        }
    }
    return NULL;
}

void transport_forget(struct transport *transport, const char *who, bool dialled)
{
    for (unsigned i = 0; i < TRANSPORT_NOTES_MAX; i++) {
        struct transport_note *at = &transport->notes[i];

        if (at->dialled == dialled && strcmp(at->who, who) == 0) {
            *at = (struct transport_note){0};
        }
    }
}

static const char *advice(const struct conn *conn)
{
    switch ((int)conn->status) {
    case QH_EPEER:
        return "compare id, name and cluster of both nodes, and the name in the certificate";
    case QH_EPERM:
        return "a node must keep the TLS key with which it joined: restore its folder tls, or "
               "replace the node; if nobody has changed that folder, somebody poses as the node";
    case QH_EGENERATION:
        return "the node with the older generation must rejoin under a new id";
    case QH_EROLLEDBACK:
        return conn->told ? "upgrade that peer, which then lets this node catch up, or stop this "
                            "node, move its data directory away and join as a new node under "
                            "another name"
                          : "upgrade that node, or let it join as a new node under another name";
    case QH_EEXIST:
        return "one of them runs on a copy of the other's machine or disk: delete the copy";
    case QH_EVERSION:
        return "both nodes must run versions that understand each other";
    case QH_ETLS:
        return "check that both certificates are valid now and from the cluster's authority";
    case QH_EMALFORMED:
    case QH_ELIMIT:
        return conn->displaced ? "let only the cluster's nodes reach the port for peers"
                               : "check that the peer is quadhsmd of a compatible version";
    case QH_ENOTFOUND:
        return "check the host name; trying again";
    default:
        return conn->dialled ? "trying again" : "waiting for it";
    }
}

/* A problem of a known peer that an operator must fix is an error. Strangers and network problems
 * are warnings. */
static enum log_level level_of(const struct conn *conn)
{
    switch ((int)conn->status) {
    case QH_EPEER:
    case QH_EPERM:
    case QH_EGENERATION:
    case QH_EROLLEDBACK:
    case QH_EEXIST:
    case QH_EVERSION:
        return LOG_LEVEL_ERROR;
    case QH_ETLS:
        return conn->dialled ? LOG_LEVEL_ERROR : LOG_LEVEL_WARNING;
    case QH_ECONN:
        return conn->was_up ? LOG_LEVEL_INFO : LOG_LEVEL_WARNING;
    default:
        return LOG_LEVEL_WARNING;
    }
}

static const char *what_happened(const struct conn *conn)
{
    if (conn->told) {
        return "refused by a peer";
    }
    if (conn->refused) {
        return "refused a peer";
    }
    if (conn->was_up) {
        return conn->dialled ? "lost the connection to a peer" : "lost a peer's connection";
    }
    if (conn->dialled) {
        return "no connection to a peer";
    }
    return conn->name[0] != '\0' ? "no greeting from a peer" : "refused a connection";
}

static const char *cause(const struct transport *transport, const struct conn *conn)
{
    if (conn->displaced) {
        return explain_text("the port for peers has %u connections, which is the limit",
                            inbound_limit(transport));
    }
    if (conn->status == QH_EEXIST) {
        return "two nodes have one identity";
    }
    return conn->status == QH_ELIMIT ? "a message is larger than the protocol allows"
                                     : err_message(conn->status);
}

void transport_explain(struct transport *transport, const struct conn *conn, const char *who)
{
    struct transport_note note = {
        .dialled = conn->dialled, .told = conn->told, .status = conn->status};

    (void)snprintf(note.who, sizeof note.who, "%s", who);
    if (find_note(transport, &note) != NULL) {
        return;
    }
    transport->notes[transport->note_next] = note;
    transport->note_next = (transport->note_next + 1) % TRANSPORT_NOTES_MAX;
    log_line(level_of(conn), "%s: %s (%s) peer=%s address=%s; %s", what_happened(conn),
             cause(transport, conn), conn->detail, who, conn->address, advice(conn));
}
