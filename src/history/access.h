/* Gives the workload access to a partition, through the client library, through a PKCS#11 module
 * that is loaded as in an application, or through a gateway. All ways describe a call in a struct
 * line_call. */
#ifndef QH_HISTORY_ACCESS_H
#define QH_HISTORY_ACCESS_H

#include "base/secret.h"
#include "client/quadhsm.h"
#include "history/line.h"

/* The label of a workload key is this prefix and a tag, the key's value. Its CKA_ID is also a
 * tag. */
#define ACCESS_LABEL "quadhsm-history "
/* Through a gateway, the name of a key is this prefix and its tag. */
#define ACCESS_NAME "quadhsm-history."
#define ACCESS_TEXT_ROOM (sizeof ACCESS_LABEL + TAG_TEXT_ROOM) /* for either */

/* A reference to a key that was found or created, for later calls. */
union access_object {
    struct quadhsm_object *found; /* the object in the client library */
    unsigned long module;         /* the handle in a PKCS#11 module */
    char *id;                     /* the Unique Identifier of KMIP */
};

/* A signature of Transit, as text. */
struct access_proof {
    char text[128];
};

struct access;
struct record;

/* Each function makes the call that @call describes, and fills in the outcome, error, node and
 * results. The forget method releases objects. The methods login, destroy, rotate and verify are
 * NULL where the workload makes no such call. Thread: any for the client library, otherwise one. */
struct access_methods {
    void (*login)(struct access *access, const struct secret *pin, struct line_call *call);
    void (*create)(struct access *access, struct line_call *call, union access_object *ret_object);
    void (*change)(struct access *access, union access_object object, struct line_call *call);
    void (*destroy)(struct access *access, union access_object object, struct line_call *call);
    /* Finds the key by its name. *ret_object is set if the outcome is LINE_OK. */
    void (*read)(struct access *access, struct line_call *call, union access_object *ret_object);
    /* Lists at most LINE_FOUND_MAX keys of the workload, each with its object. */
    void (*list)(struct access *access, struct line_call *call, union access_object *ret_objects);
    void (*sign)(struct access *access, union access_object object, const void *data, size_t size,
                 struct line_call *call);
    void (*forget)(union access_object object);
    void (*close)(struct access *access);
    /* Both take the tag of the call's value as the data. */
    void (*rotate)(struct access *access, struct line_call *call, struct access_proof *ret_proof);
    void (*verify)(struct access *access, const struct access_proof *proof, struct line_call *call);
};

/* The first member of the struct of each way. */
struct access {
    const struct access_methods *methods;
    struct tag client;
    bool linearizable;
    bool far; /* it has no connection to a gateway, or one to a gateway on another host */
};

struct access_options {
    const char *config;         /* the client's configuration; NULL: the library's default */
    const char *partition;      /* the partition's name */
    const char *module;         /* the file of the PKCS#11 module */
    const char *kmip, *transit; /* the gateways, as "HOST:PORT,..." */
    const char *tls_ca, *tls_certificate, *tls_key, *token_file;
};

/* An instance of the client library, with the workload's partition. */
struct access_library {
    struct quadhsm *handle;
    struct quadhsm_token *token;
};

/* Open the partition, and log in as co unless @pin is NULL. Returns the library's error.
 * Owns: access_disconnect() of the zeroed @library, whatever is returned. */
int access_connect(const struct access_options *options, bool linearizable,
                   const struct secret *pin, struct access_library *library);
void access_disconnect(struct access_library *library);
/* Explain the library's @error, if it is one, on standard error. Errors: then QH_ESYSTEM. */
QH_RESULT access_explain(int error, const char *what, const char *name);

/* Open a separate instance of the client library. Failures are explained on standard error.
 * Errors: QH_ESYSTEM, QH_ENOMEM. Owns: the close method of *ret_access. */
QH_RESULT access_open_library(const struct access_options *options, bool linearizable,
                              struct access **ret_access);
/* Open a session of the module, which is loaded once per process. Errors and ownership are as for
 * access_open_library(). */
QH_RESULT access_open_module(const struct access_options *options, struct access **ret_access);
/* Open a connection to a gateway for the thread with this @number in the run (remote.h). The access
 * takes its own client tags from @record. Errors and ownership are as for access_open_library(). */
QH_RESULT access_open_kmip(const struct access_options *options, struct record *record,
                           unsigned number, struct access **ret_access);
QH_RESULT access_open_transit(const struct access_options *options, struct record *record,
                              unsigned number, struct access **ret_access);

/* Open a new instance of the library, log in, and find the key of @call as the workload of @options
 * names it. With @sign, also sign with the key. Prints nothing. */
void access_probe(const struct access_options *options, const struct secret *pin, bool sign,
                  struct line_call *call);

/* Did the call fail because the login has ended? */
bool access_needs_login(const struct line_call *call);
/* Write a tag after @prefix, which is ACCESS_LABEL or ACCESS_NAME, and return @ret_text. */
char *access_write(const char *prefix, struct tag tag, char ret_text[ACCESS_TEXT_ROOM]);
bool access_parse(const char *prefix, const void *text, size_t size, struct tag *ret_tag);
/* End a list that has taken several requests. A key that has gone meanwhile is no failure, and a
 * list that has failed keeps none of its @objects. */
void access_end_list(const struct access *access, struct line_call *call,
                     const union access_object *objects);
/* Read the value from the label of @object. Returns false for an object of somebody else. */
bool access_value_of(const struct quadhsm_object *object, struct tag *ret_value);
/* Fill in outcome, error and node after a call of the client library. */
void access_note(struct line_call *call, int error);

#endif
