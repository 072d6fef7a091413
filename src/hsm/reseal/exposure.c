/* Marks PINs and credentials as exposed. */
#include "hsm/reseal/exposure.h"

#include <stdbool.h>

#include "proto/credentials.pb-c.h"

static void mark_role(Qhrec__RoleAuth *auth)
{
    if (auth != NULL) {
        auth->exposed = auth->verifier[0] != '\0';
        auth->old_exposed = auth->old_verifier[0] != '\0';
    }
}

void exposure_mark_settings(Qhrec__Settings *settings)
{
    mark_role(settings->so);
    settings->exposure_acknowledged = false;
}

void exposure_mark_partition(Qhrec__Partition *partition)
{
    for (size_t i = 0; i < partition->n_roles; i++) {
        mark_role(partition->roles[i]);
    }
}

/* The cluster has only the public half of the other kinds of credentials. */
void exposure_mark_user(Qhrec__User *user)
{
    mark_role(user->auth);
    for (size_t i = 0; i < user->n_credentials; i++) {
        Qhrec__Credential *credential = user->credentials[i];

        credential->exposed = credential->kind == QUADHSM__CREDENTIAL_KIND__CREDENTIAL_TOKEN ||
                              credential->kind == QUADHSM__CREDENTIAL_KIND__CREDENTIAL_ACCESS_KEY;
    }
}
