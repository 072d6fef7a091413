/* Lets the callers of qh-flood sign through a PKCS#11 module, each in its own session. */
#include <stdlib.h>
#include <string.h>

#include "tests/drill/flood.h"
#include "tests/drill/p11.h"

static struct p11 p11;
static struct p11_key key;

static void open_module(const struct flood_options *options)
{
    CK_OBJECT_CLASS object_class = CKO_PRIVATE_KEY;
    CK_ATTRIBUTE search[] = {{CKA_CLASS, &object_class, sizeof object_class},
                             {CKA_LABEL, (void *)(uintptr_t)options->key, strlen(options->key)}};
    CK_KEY_TYPE type = 0;
    CK_ATTRIBUTE wanted = {CKA_KEY_TYPE, &type, sizeof type};
    CK_ULONG count = 0;

    flood_require(p11_open(&p11, options->module, options->partition, options->secret),
                  "cannot log in");
    flood_require(p11.functions->C_FindObjectsInit(p11.session, search, 2) == CKR_OK &&
                      p11.functions->C_FindObjects(p11.session, &key.private_key, 1, &count) ==
                          CKR_OK &&
                      p11.functions->C_FindObjectsFinal(p11.session) == CKR_OK && count == 1,
                  "cannot find the key");
    flood_require(p11.functions->C_GetAttributeValue(p11.session, key.private_key, &wanted, 1) ==
                      CKR_OK,
                  "cannot read the key's type");
    key.kind = type == CKK_RSA ? P11_RSA : P11_EC;
}

static void *new_caller(void)
{
    CK_SESSION_HANDLE *session = malloc(sizeof *session);

    flood_require(session != NULL && p11_session(&p11, session) == CKR_OK, "cannot open a session");
    return session;
}

static bool sign(void *caller)
{
    static const uint8_t message[P11_MESSAGE_SIZE] = {1};
    const CK_SESSION_HANDLE *session = caller;
    uint8_t signature[P11_SIGNATURE_SIZE_MAX];
    size_t size;

    return p11_sign(&p11, *session, &key, message, signature, &size) == CKR_OK;
}

const struct flood_target flood_module = {open_module, new_caller, sign};
