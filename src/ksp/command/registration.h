/* Installs the provider's DLL and registers it with Windows, or undoes that. Both need an
 * administrator, and both can be repeated. After a failure, reason_give() has the reason. */
#ifndef QH_KSP_COMMAND_REGISTRATION_H
#define QH_KSP_COMMAND_REGISTRATION_H

#include <stdbool.h>

/* The DLL must be in the folder of this program. */
bool registration_add(void);
bool registration_remove(void);

#endif
