/* Proofs of the PIN, each kept in its operation. */
#include "pkcs11/context_login.h"

#include <sodium.h>

static bool asks(const struct operation *operation)
{
    return operation != NULL && operation->key != NULL &&
           attribute_flag(operation->key->object, CKA_ALWAYS_AUTHENTICATE, false);
}

uint64_t context_login_wanted(struct session *session)
{
    uint64_t newest = 0;

    module_lock();
    for (unsigned i = 0; i < OPERATION_KINDS; i++) {
        const struct operation *operation = session->operations[i];

        if (asks(operation) && operation->number > newest) {
            newest = operation->number;
        }
    }
    module_unlock();
    return newest;
}

bool context_login_keep(struct session *session, uint64_t number)
{
    struct client_ticket context_login;
    bool kept = false;

    token_take_context(session->slot->token, &context_login);
    module_lock();
    for (unsigned i = 0; i < OPERATION_KINDS; i++) {
        struct operation *operation = session->operations[i];

        if (operation != NULL && operation->number == number) {
            operation->context_login = context_login;
            kept = true;
        }
    }
    module_unlock();
    sodium_memzero(&context_login, sizeof context_login);
    return kept;
}

void context_login_show_for(struct session *session, CK_OBJECT_HANDLE key)
{
    struct client_ticket context_login = {.ticket_size = 0};

    module_lock();
    for (unsigned i = 0; i < OPERATION_KINDS; i++) {
        const struct operation *operation = session->operations[i];

        if (asks(operation) && operation->key_handle == key &&
            operation->context_login.ticket_size > 0) {
            context_login = operation->context_login;
        }
    }
    module_unlock();
    token_put_context(session->slot->token, &context_login);
    sodium_memzero(&context_login, sizeof context_login);
}
