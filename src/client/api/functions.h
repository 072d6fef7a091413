/* Lists the functions of quadhsm.h that use a handle. entry.c defines the exported functions. They
 * call the implementations, whose names have the prefix impl_. */
#ifndef QH_CLIENT_API_FUNCTIONS_H
#define QH_CLIENT_API_FUNCTIONS_H

#include "client/quadhsm.h"

/* Compilers insist that a definition repeats the size of an array parameter. */
typedef const uint8_t functions_object_id[QUADHSM_OBJECT_ID_SIZE];

/* The functions that take a handle or a token first, and return an error: name, number of
 * parameters, their types. */
/* clang-format off */
#define CLIENT_FUNCTIONS_TABLE(X) \
    X(quadhsm_copy, 5, struct quadhsm_token *, const struct quadhsm_object *, \
      const struct quadhsm_attribute *, size_t, struct quadhsm_object **) \
    X(quadhsm_create, 4, struct quadhsm_token *, const struct quadhsm_attribute *, size_t, \
      struct quadhsm_object **) \
    X(quadhsm_decapsulate, 8, struct quadhsm_token *, const struct quadhsm_object *, \
      const struct quadhsm_mechanism *, const void *, size_t, const struct quadhsm_attribute *, \
      size_t, struct quadhsm_object **) \
    X(quadhsm_decrypt, 8, struct quadhsm_token *, const struct quadhsm_object *, \
      const struct quadhsm_mechanism *, const void *, size_t, void *, size_t, size_t *) \
    X(quadhsm_derive, 6, struct quadhsm_token *, const struct quadhsm_object *, \
      const struct quadhsm_mechanism *, const struct quadhsm_attribute *, size_t, \
      struct quadhsm_object **) \
    X(quadhsm_destroy, 2, struct quadhsm_token *, functions_object_id) \
    X(quadhsm_encapsulate, 9, struct quadhsm_token *, const struct quadhsm_object *, \
      const struct quadhsm_mechanism *, const struct quadhsm_attribute *, size_t, void *, size_t, \
      size_t *, struct quadhsm_object **) \
    X(quadhsm_encrypt, 8, struct quadhsm_token *, const struct quadhsm_object *, \
      const struct quadhsm_mechanism *, const void *, size_t, void *, size_t, size_t *) \
    X(quadhsm_endpoints, 4, struct quadhsm *, bool, struct quadhsm_endpoint **, size_t *) \
    X(quadhsm_find, 6, struct quadhsm_token *, const struct quadhsm_attribute *, size_t, size_t, \
      struct quadhsm_object ***, size_t *) \
    X(quadhsm_find_key, 4, struct quadhsm_token *, uint64_t, const char *, \
      struct quadhsm_object **) \
    X(quadhsm_find_name, 3, struct quadhsm_token *, const char *, struct quadhsm_object **) \
    X(quadhsm_find_names, 3, struct quadhsm_token *, struct quadhsm_object ***, size_t *) \
    X(quadhsm_find_versions, 4, struct quadhsm_token *, const char *, struct quadhsm_object ***, \
      size_t *) \
    X(quadhsm_find_page, 8, struct quadhsm_token *, const struct quadhsm_attribute *, size_t, \
      const struct quadhsm_place *, size_t, struct quadhsm_object ***, size_t *, bool *) \
    X(quadhsm_generate, 5, struct quadhsm_token *, const struct quadhsm_mechanism *, \
      const struct quadhsm_attribute *, size_t, struct quadhsm_object **) \
    X(quadhsm_generate_pair, 8, struct quadhsm_token *, const struct quadhsm_mechanism *, \
      const struct quadhsm_attribute *, size_t, const struct quadhsm_attribute *, size_t, \
      struct quadhsm_object **, struct quadhsm_object **) \
    X(quadhsm_init_pin, 4, struct quadhsm_token *, enum quadhsm_role, const void *, size_t) \
    X(quadhsm_init_token, 4, struct quadhsm_token *, const void *, size_t, const char *) \
    X(quadhsm_login, 4, struct quadhsm_token *, enum quadhsm_role, const void *, size_t) \
    X(quadhsm_login_context, 3, struct quadhsm_token *, const void *, size_t) \
    X(quadhsm_login_user, 5, struct quadhsm_token *, enum quadhsm_role, const char *, \
      const void *, size_t) \
    X(quadhsm_hand_out, 6, struct quadhsm_token *, functions_object_id, void *, size_t, size_t *, \
      struct quadhsm_object **) \
    X(quadhsm_name_key, 5, struct quadhsm_token *, const struct quadhsm_object *, \
      const struct quadhsm_object *, const char *, struct quadhsm_object **) \
    X(quadhsm_partitions, 3, struct quadhsm *, struct quadhsm_partition **, size_t *) \
    X(quadhsm_random, 3, struct quadhsm *, void *, size_t) \
    X(quadhsm_read, 3, struct quadhsm_token *, functions_object_id, struct quadhsm_object **) \
    X(quadhsm_rotate, 4, struct quadhsm_token *, const char *, uint64_t, struct quadhsm_object **) \
    X(quadhsm_set_attributes_if, 5, struct quadhsm_token *, const struct quadhsm_object *, \
      const struct quadhsm_attribute *, size_t, struct quadhsm_object **) \
    X(quadhsm_set_enabled, 4, struct quadhsm_token *, const struct quadhsm_object *, bool, \
      struct quadhsm_object **) \
    X(quadhsm_set_state, 4, struct quadhsm_token *, const struct quadhsm_object *, \
      enum quadhsm_state, struct quadhsm_object **) \
    X(quadhsm_set_attributes, 5, struct quadhsm_token *, const struct quadhsm_object *, \
      const struct quadhsm_attribute *, size_t, struct quadhsm_object **) \
    X(quadhsm_set_deadline, 2, struct quadhsm *, unsigned) \
    X(quadhsm_set_pin, 6, struct quadhsm_token *, enum quadhsm_role, const void *, size_t, \
      const void *, size_t) \
    X(quadhsm_sign, 8, struct quadhsm_token *, const struct quadhsm_object *, \
      const struct quadhsm_mechanism *, const void *, size_t, void *, size_t, size_t *) \
    X(quadhsm_token_open, 3, struct quadhsm *, const uint8_t *, struct quadhsm_token **) \
    X(quadhsm_token_open_name, 3, struct quadhsm *, const char *, struct quadhsm_token **) \
    X(quadhsm_unwrap, 8, struct quadhsm_token *, const struct quadhsm_object *, \
      const struct quadhsm_mechanism *, const void *, size_t, const struct quadhsm_attribute *, \
      size_t, struct quadhsm_object **) \
    X(quadhsm_use_name, 5, struct quadhsm_token *, const struct quadhsm_use *, void *, size_t, \
      struct quadhsm_used *) \
    X(quadhsm_verify, 7, struct quadhsm_token *, const struct quadhsm_object *, \
      const struct quadhsm_mechanism *, const void *, size_t, const void *, size_t) \
    X(quadhsm_wrap, 7, struct quadhsm_token *, const struct quadhsm_object *, \
      const struct quadhsm_mechanism *, const struct quadhsm_object *, void *, size_t, size_t *)
/* clang-format on */

#define CLIENT_FUNCTIONS_DECLARE(name, count, ...) int impl_##name(__VA_ARGS__);
CLIENT_FUNCTIONS_TABLE(CLIENT_FUNCTIONS_DECLARE)
#undef CLIENT_FUNCTIONS_DECLARE

int impl_quadhsm_open(const char *config_file, struct quadhsm **ret_handle);
enum quadhsm_role impl_quadhsm_token_role(struct quadhsm_token *token);
void impl_quadhsm_logout(struct quadhsm_token *token);
void impl_quadhsm_forbid_threads(struct quadhsm *handle);
/* Each item has an error at the beginning, and no result. */
int impl_quadhsm_use_many(struct quadhsm_token *token, struct quadhsm_item *items, size_t count);
/* These two also accept a broken handle. */
void impl_quadhsm_close(struct quadhsm *handle);
void impl_quadhsm_token_close(struct quadhsm_token *token);

#endif
