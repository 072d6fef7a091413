/* Opens the link and logs in when a request needs it. */
#include "ksp/connection.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/shield.h"
#include "ksp/link.h"
#include "ksp/opened.h"
#include "ksp/pin_file.h"
#include "ksp/status.h"

#define STORE_ADVICE "store the right one with `quadhsm-ksp pin`"

struct connection {
    struct link link;
    unsigned faults;           /* shield_faults() when it was opened; a fault breaks the link */
    atomic_uint logins;        /* rises before each login of the link's token */
    struct connection *broken; /* the previous one, which base/shield.h forbids to close */
};

static _Atomic(struct connection *) current;
static atomic_uint outages; /* preparations that have reached no node */

/* The lock is held while the link is opened or a PIN is checked. */
static struct {
    struct mutex lock;
    struct secret *right, *wrong; /* the last such PINs that the program gave, or NULL */
} given;

static struct connection *usable_connection(void)
{
    struct connection *connection = atomic_load(&current);

    return connection != NULL && connection->faults == shield_faults() ? connection : NULL;
}

static bool is_logged_in(const struct connection *connection)
{
    return quadhsm_token_role(connection->link.token) != QUADHSM_ROLE_NONE;
}

/* ---- with the lock ---- */

static CNG_RESULT open_connection(struct connection **ret_connection)
{
    struct connection *connection = usable_connection();
    enum cng_status status;

    if (connection == NULL) {
        connection = calloc(1, sizeof *connection);
        if (connection == NULL) {
            return CNG_NO_MEMORY;
        }
        status = link_open(NULL, NULL, &connection->link);
        if (status != CNG_OK) {
            free(connection);
            return status;
        }
        connection->faults = shield_faults();
        connection->broken = atomic_load(&current);
        atomic_store(&current, connection);
    }
    *ret_connection = connection;
    return CNG_OK;
}

static CNG_RESULT log_in_with(struct connection *connection, const struct secret *pin)
{
    atomic_fetch_add(&connection->logins, 1);
    return link_log_in(&connection->link, connection->link.token, pin);
}

static void release_file(void *file)
{
    pin_file_release(file);
}

static CNG_RESULT log_in_with_stored(struct connection *connection)
{
    const struct link *link = &connection->link;
    enum cng_status status = CNG_INCORRECT_PASSWORD;
    struct pin_file file;
    enum qh_err err = pin_file_take(link->config->path, &file);

    if (err != QH_OK) {
        return err == QH_ENOTFOUND || err == QH_EPERM ? CNG_SILENT_CONTEXT
               : err == QH_EBUSY                      ? CNG_DEVICE_NOT_READY
                                                      : CNG_PROVIDER_DLL_FAIL;
    }
    shield_hold(&file, release_file);
    if (strcmp(file.record.partition, link->partition.name) != 0) {
        status = status_because(CNG_PROVIDER_DLL_FAIL,
                                "this program works with the partition \"%s\", but the stored PIN "
                                "is now for \"%s\"; start the program again",
                                link->partition.name, file.record.partition);
    } else if (!file.refused) {
        status = log_in_with(connection, file.record.pin);
    }
    if (status == CNG_INCORRECT_PASSWORD) {
        file.refused = true;
        reason_give("a node has refused the stored PIN, and it is not tried again; " STORE_ADVICE);
    }
    shield_drop(&file);
    pin_file_release(&file);
    return status;
}

static void keep(struct secret **place, struct secret *pin)
{
    secret_free(*place);
    *place = pin;
}

static CNG_RESULT log_in(struct connection *connection)
{
    enum cng_status status;

    if (given.right == NULL) {
        return log_in_with_stored(connection);
    }
    status = log_in_with(connection, given.right);
    if (status == CNG_INCORRECT_PASSWORD) {
        keep(&given.wrong, given.right);
        given.right = NULL;
        reason_give("the PIN was changed after this program gave it; give the new one");
    }
    return status;
}

/* While there is a login, another token checks the PIN. */
static CNG_RESULT check_pin(struct connection *connection, const struct secret *pin)
{
    const struct link *link = &connection->link;
    struct quadhsm_token *token;
    enum cng_status status;

    if (given.wrong != NULL && secret_equal(pin, given.wrong)) {
        return status_because(CNG_INCORRECT_PASSWORD,
                              "a node has refused this PIN, and it is not tried again");
    }
    if (!is_logged_in(connection)) {
        return log_in_with(connection, pin);
    }
    if (given.right != NULL && secret_equal(pin, given.right)) {
        return CNG_OK;
    }
    status = status_of(quadhsm_token_open(link->cluster, link->partition.id, &token));
    if (status == CNG_OK) {
        status = link_log_in(link, token, pin);
        quadhsm_token_close(token);
    }
    return status;
}

/* ---- requests ---- */

/* Threads that have waited for a failed attempt share its result. Otherwise each would wait for the
 * whole timeout in turn. */
static CNG_RESULT prepare(enum connection_need need, struct connection **ret_connection)
{
    struct connection *connection = usable_connection();
    unsigned outages_before = atomic_load(&outages);
    enum cng_status status;

    if (connection != NULL && (need == CONNECTION_PUBLIC || is_logged_in(connection))) {
        *ret_connection = connection;
        return CNG_OK;
    }
    opened_lock(&given.lock);
    if (atomic_load(&outages) != outages_before) {
        mutex_unlock(&given.lock);
        return status_because(CNG_DEVICE_NOT_READY, "another thread has just failed to log in");
    }
    status = open_connection(ret_connection);
    if (status == CNG_OK && need != CONNECTION_PUBLIC && !is_logged_in(*ret_connection)) {
        status = log_in(*ret_connection);
    }
    if (status == CNG_DEVICE_NOT_READY) {
        atomic_fetch_add(&outages, 1);
    }
    mutex_unlock(&given.lock);
    return status;
}

/* Could the request have had another result with a login? */
static bool depends_on_login(enum connection_need need, int error)
{
    if (error == QUADHSM_OK) {
        return need == CONNECTION_SEARCH;
    }
    return error == QUADHSM_ETICKET || error == QUADHSM_ENOLOGIN || error == QUADHSM_ENOTFOUND;
}

enum cng_status connection_run(enum connection_need need,
                               int (*request)(struct quadhsm_token *token, void *data), void *data)
{
    for (unsigned attempt = 0; attempt < CONNECTION_ATTEMPTS_MAX; attempt++) {
        struct connection *connection;
        enum cng_status status = prepare(need, &connection);
        unsigned logins;
        bool had_login;
        int error;

        if (status != CNG_OK) {
            return status;
        }
        /* The login has lasted if it was there before and after, and no other has begun. */
        logins = atomic_load(&connection->logins);
        had_login = is_logged_in(connection);
        error = request(connection->link.token, data);
        if (error != QUADHSM_ETICKET &&
            (need == CONNECTION_PUBLIC || !depends_on_login(need, error) ||
             (had_login && is_logged_in(connection) &&
              atomic_load(&connection->logins) == logins))) {
            return status_of(error);
        }
        reason_begin(); /* the end of this login does not explain a later failure */
    }
    return status_because(CNG_PERM, "the login has ended %u times during one request",
                          CONNECTION_ATTEMPTS_MAX);
}

enum cng_status connection_give_pin(struct secret *pin)
{
    struct connection *connection;
    enum cng_status status;

    opened_lock(&given.lock);
    status = open_connection(&connection);
    if (status == CNG_OK) {
        status = check_pin(connection, pin);
    }
    if (status == CNG_OK || status == CNG_INCORRECT_PASSWORD) {
        keep(status == CNG_OK ? &given.right : &given.wrong, pin);
    } else {
        secret_free(pin);
    }
    mutex_unlock(&given.lock);
    return status;
}
