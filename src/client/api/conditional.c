/* Destroys and replaces objects on condition. */
#include "client/api/conditional.h"

#include "client/api/object.h"
#include "client/api/token.h"
#include "client/call/call.h"
#include "client/core/error.h"
#include "client/core/message.h"
#include "wire/frame.h"

int conditional_destroy(struct quadhsm_token *token, const struct quadhsm_object *object)
{
    Quadhsm__Destroy destroy = QUADHSM__DESTROY__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(DESTROY, destroy, &destroy);

    error_clear();
    destroy.id = message_bytes(object->id, sizeof object->id);
    destroy.if_revision = object->revision;
    return error_public(token_call(token, &request, NULL));
}

int conditional_keep_period(struct quadhsm *handle, uint32_t *ret_keep_s)
{
    Quadhsm__KeptList list = QUADHSM__KEPT_LIST__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(KEPT_LIST, kept_list, &list);
    MESSAGE_SCOPED Quadhsm__Response *response = NULL;
    enum qh_err err;

    error_clear();
    err = client_call(handle, &request, &response);
    if (err == QH_OK) {
        *ret_keep_s =
            response->result_case == QUADHSM__RESPONSE__RESULT_KEPT ? response->kept->keep_s : 0;
    }
    return error_public(err);
}

int conditional_replace(struct quadhsm_token *token, const struct quadhsm_object *old,
                        const struct quadhsm_attribute *changes, size_t change_count,
                        const struct quadhsm_mechanism *mechanism,
                        const struct quadhsm_attribute *attributes, size_t count,
                        struct quadhsm_object **ret_object)
{
    Quadhsm__Replace replace = QUADHSM__REPLACE__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(REPLACE, replace, &replace);
    Quadhsm__Generate generate = QUADHSM__GENERATE__INIT;
    Quadhsm__Mechanism how = message_mechanism(mechanism);
    struct message_template of_old, of_new;
    struct quadhsm_object *both[2];
    enum qh_err err;
    int error;

    error_clear();
    err = message_template(changes, change_count, &of_old);
    if (err == QH_OK) {
        err = message_template(attributes, count, &of_new);
    }
    if (err != QH_OK) {
        return error_public(err);
    }
    generate.mechanism = &how;
    generate.template_ = of_new.list;
    generate.n_template_ = of_new.count;
    replace.id = message_bytes(old->id, sizeof old->id);
    replace.if_revision = old->revision;
    replace.changes = of_old.list;
    replace.n_changes = of_old.count;
    replace.generate = &generate;
    error = object_call(token, &request, 2, both);
    if (error == QUADHSM_OK) {
        quadhsm_object_free(both[0]);
        *ret_object = both[1];
    }
    return error;
}
