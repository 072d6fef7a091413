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

/* Waiting requests for REQUEST_SLOW, and for REQUEST_PRIMES; then the answer is QH_EBUSY. */
#define WORKERS_QUEUE_MAX 4096u
#define WORKERS_SLOW_CLIENT_MAX 256u /* the same for one client in the queue of Argon2id */

#endif
