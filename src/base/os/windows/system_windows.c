/* The places and limits of Windows. */
#include "base/os/system.h"

#include "base/os/file.h"
#include "base/os/thread.h"
#include "base/os/windows/win32.h"

#define CONFIG_PATH "\\Quadhsm\\client.yaml"
#define VARIABLE_ROOM 32768u /* Windows' limit, in UTF-16 units */

/* Callers keep the values of variables, so each different value stays until the process ends. */
struct value {
    struct value *next;
    char *text;
};

/* Owns: takes @text. */
static const char *keep(char *text)
{
    static struct mutex lock;
    static struct value *values;
    struct value *value;

    mutex_lock(&lock);
    for (value = values; value != NULL && strcmp(value->text, text) != 0; value = value->next) {
    }
    if (value == NULL && (value = malloc(sizeof *value)) != NULL) {
        *value = (struct value){values, text};
        values = value;
        text = NULL;
    }
    mutex_unlock(&lock);
    free(text);
    return value != NULL ? value->text : NULL;
}

/* getenv() has a copy in the local code page, and misses what a program with another C library has
 * set. An empty variable counts as unset, as in Windows' shells. */
const char *system_variable(const char *name)
{
    MEMORY_SCOPED wchar_t *wide_name = win32_wide(name);
    MEMORY_SCOPED wchar_t *wide = wide_name != NULL ? calloc(VARIABLE_ROOM, sizeof *wide) : NULL;
    DWORD length = wide != NULL ? GetEnvironmentVariableW(wide_name, wide, VARIABLE_ROOM) : 0;
    char *text = length > 0 && length < VARIABLE_ROOM ? win32_narrow(wide) : NULL;

    return text != NULL ? keep(text) : NULL;
}

const char *system_client_config(void)
{
    const char *folder = system_variable("ProgramData");
    const char *kept = NULL;
    char *path;

    if (folder != NULL && asprintf(&path, "%s" CONFIG_PATH, folder) >= 0) {
        kept = keep(path);
    }
    return kept != NULL ? kept : "C:\\ProgramData" CONFIG_PATH;
}

/* Every user may make a folder in ProgramData, and could send the PINs of others to a false node.
 */
const char *system_client_config_fault(void)
{
    const char *path = system_client_config();
    MEMORY_SCOPED char *folder = file_folder(path);
    bool trusted =
        folder != NULL && win32_has_trusted_owner(folder) && win32_has_trusted_owner(path);

    return trusted ? NULL
                   : "the file or its folder belongs to a user who is not an administrator; check "
                     "the files, and run `icacls FOLDER /setowner Administrators /t`";
}

char *system_user_client_config(bool *ret_known)
{
    const char *home = system_variable("APPDATA");
    char *path;

    *ret_known = home != NULL;
    return asprintf(&path, "%s" CONFIG_PATH, home != NULL ? home : "%APPDATA%") < 0 ? NULL : path;
}

unsigned system_count_processors(void)
{
    DWORD count = GetActiveProcessorCount(ALL_PROCESSOR_GROUPS);

    return count > 0 ? count : 1;
}

size_t system_socket_path_max(void)
{
    return 107;
}

/* When the exit handlers of a DLL run, Windows has ended all other threads. */
bool system_at_exit(void (*handler)(void))
{
    (void)handler;
    return true;
}

/* ntdll.dll exports this function, and no header declares it. */
BOOLEAN NTAPI RtlDllShutdownInProgress(void);

bool system_has_killed_threads(void)
{
    return RtlDllShutdownInProgress();
}
