/* Translates the client library's errors to those of PKCS#11. This is the only place that does
 * so. */
#ifndef QH_PKCS11_CLIENT_CKR_H
#define QH_PKCS11_CLIENT_CKR_H

#include "base/cryptoki.h"
#include "client/quadhsm.h"

/* The return type of functions that return a CK_RV; ignoring it is a warning. */
#define CKR_RESULT __attribute__((warn_unused_result)) CK_RV

/* The subject of a call. PKCS#11 has different codes for the same error of different subjects. */
enum ckr_about {
    ABOUT_CALL,   /* nothing special */
    ABOUT_TOKEN,  /* slots and tokens: if no node answers, the device was removed */
    ABOUT_NEW,    /* a new object, made from a template */
    ABOUT_OBJECT, /* the object handle that the application passed */
    ABOUT_KEY,    /* the key handle that the application passed */
    ABOUT_WRAPPING_KEY,
    ABOUT_UNWRAPPING_KEY
};

/* Never returns CKR_SESSION_HANDLE_INVALID, because sessions are local and survive the loss of any
 * node. */
CK_RV ckr_from_error(int error, enum ckr_about about);
/* Replace a code about a key by the one for this kind of key. */
CK_RV ckr_about(CK_RV rv, enum ckr_about about);

/* Returns the code for an answer whose size contradicts the mechanism, and gives that reason. */
CK_RV ckr_wrong_size(void);

/* Returns true if no node was reached, or if the outcome is unknown. */
bool ckr_is_network(int error);

#endif
