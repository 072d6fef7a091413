/* The kinds of threads that run requests. */
#ifndef QH_NODE_REQUEST_PLACE_H
#define QH_NODE_REQUEST_PLACE_H

enum request_place {
    REQUEST_CALLER,  /* the thread of the request's caller */
    REQUEST_WORKER,  /* RSA private keys */
    REQUEST_SLOW,    /* Argon2id */
    REQUEST_PRIMES,  /* RSA key generation */
    REQUEST_CONTROL, /* the control thread: changes, cluster */
    REQUEST_PLACES
};

#define WORKERS_QUEUE_MAX 4096u /* waiting requests of each kind; then the answer is QH_EBUSY */
/* Items of requests with many uses may fill only this part, so single requests still find room. */
#define WORKERS_ITEMS_MAX (WORKERS_QUEUE_MAX / 2u)
#define WORKERS_SLOW_CLIENT_MAX 256u /* the same for one client in the queue of Argon2id */

#endif
