/* Proofs of the PIN, each kept in its operation. */
#include "pkcs11/context_login.h"

#include <sodium.h>

static bool asks(const struct operation *operation)
{
    return operation != NULL && operation->key != NULL &&
           objects_flag(operation->key->object, CKA_ALWAYS_AUTHENTICATE, false);
}

uint64_t proof_wanted(struct session *session)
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

bool proof_keep(struct session *session, uint64_t number)
{
    struct client_ticket proof;
    bool kept = false;

    token_take_context(session->slot->token, &proof);
    module_lock();
    for (unsigned i = 0; i < OPERATION_KINDS; i++) {
        struct operation *operation = session->operations[i];

        if (operation != NULL && operation->number == number) {
            operation->proof = proof;
            kept = true;
        }
    }
    module_unlock();
    sodium_memzero(&proof, sizeof proof);
    return kept;
}

void proof_show_for(struct session *session, CK_OBJECT_HANDLE key)
{
    struct client_ticket proof = {.ticket_size = 0};

    module_lock();
    for (unsigned i = 0; i < OPERATION_KINDS; i++) {
        const struct operation *operation = session->operations[i];

        if (asks(operation) && operation->key_handle == key && operation->proof.ticket_size > 0) {
            proof = operation->proof;
        }
    }
    module_unlock();
    token_put_context(session->slot->token, &proof);
    sodium_memzero(&proof, sizeof proof);
}
