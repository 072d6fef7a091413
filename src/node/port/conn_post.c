/* Returns requests from other threads to the thread of their connection. */
#include "node/port/conn_private.h"

/* The requests that this thread holds back, see conn_gather(). */
static _Thread_local bool gathering;
static _Thread_local struct request *gathered, **gathered_tail;

/* All requests of @list belong to one service thread. */
static void post_list(struct request *list)
{
    if (inbox_post(&conn_of(list)->service->inbox, list)) {
        return;
    }
    while (list != NULL) {
        struct request *request = list;

        list = request->next;
        request_free(request); /* The thread has ended, and the connection is closed. */
    }
}

bool conn_post(struct request *request)
{
    request->next = NULL;
    if (gathering) {
        *gathered_tail = request;
        gathered_tail = &request->next;
    } else {
        post_list(request);
    }
    return true;
}

void conn_deliver(struct request *request)
{
    if (service_thread_mine == conn_of(request)->service) {
        conn_answered(request);
    } else {
        request_return(request, conn_answered);
    }
}

/* Remove and return all requests of the first request's service thread. */
static struct request *split(struct request **list)
{
    struct request *first = *list, **tail = &first->next, **rest = list;
    const struct service *service = conn_of(first)->service;

    *rest = first->next;
    while (*rest != NULL) {
        struct request *request = *rest;

        if (conn_of(request)->service == service) {
            *rest = request->next;
            *tail = request;
            tail = &request->next;
        } else {
            rest = &request->next;
        }
    }
    *tail = NULL;
    return first;
}

void conn_gather(bool on)
{
    gathering = on;
    while (!on && gathered != NULL) {
        post_list(split(&gathered));
    }
    gathered = NULL;
    gathered_tail = &gathered;
}
