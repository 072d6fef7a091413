/* Guesses the name and the folder of an object whose event has neither (AuditObject.place). Trails
 * and exports keep such events for years. Pure. Thread: any. */
#ifndef QH_CLI_AUDIT_KEYS_OLDER_H
#define QH_CLI_AUDIT_KEYS_OLDER_H

#include "cli/object/keyref.h"
#include "proto/audit.pb-c.h"

/* Set the name and the version of @object, which has the @index in @event, if the details tell. */
void keys_older_name(const Quadhsm__AuditEvent *event, size_t index, struct keyref_object *object);
/* Returns false if the traits do not tell the folder. *ret_folder points into @object. */
bool keys_older_folder(const Quadhsm__AuditObject *object, struct bytes *ret_folder);

#endif
