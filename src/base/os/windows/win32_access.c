/* The access control lists of Windows, in place of modes. Declared in win32.h. */
#include "base/os/windows/win32.h"

#include <aclapi.h>
#include <sddl.h>

#define READING (FILE_READ_DATA | GENERIC_READ | GENERIC_ALL)
#define WRITING (FILE_WRITE_DATA | FILE_APPEND_DATA | WRITE_DAC | GENERIC_WRITE | GENERIC_ALL)

union user {
    TOKEN_USER token;
    BYTE room[sizeof(TOKEN_USER) + SECURITY_MAX_SID_SIZE];
};

/* A thread of a service may act as another user. Returns NULL on failure. */
static PSID find_user(union user *user)
{
    HANDLE token;
    DWORD size;
    bool found;

    if (!OpenThreadToken(GetCurrentThread(), TOKEN_QUERY, TRUE, &token) &&
        !OpenProcessToken(GetCurrentProcess(), TOKEN_QUERY, &token)) {
        return NULL;
    }
    found = GetTokenInformation(token, TokenUser, user, sizeof *user, &size);
    (void)CloseHandle(token);
    return found ? user->token.User.Sid : NULL;
}

static bool is_trusted(PSID account)
{
    union user user;
    PSID mine = find_user(&user);

    return IsWellKnownSid(account, WinLocalSystemSid) ||
           IsWellKnownSid(account, WinBuiltinAdministratorsSid) ||
           (mine != NULL && EqualSid(account, mine));
}

static bool is_everybody(PSID account)
{
    return IsWellKnownSid(account, WinWorldSid) ||
           IsWellKnownSid(account, WinAuthenticatedUserSid) ||
           IsWellKnownSid(account, WinBuiltinUsersSid) ||
           IsWellKnownSid(account, WinInteractiveSid);
}

/* ---- new files and folders ---- */

/* A list that inherits nothing from the folder. @passed are the flags with which a folder passes it
 * on. Returns NULL with errno. Owns: LocalFree(). */
static PSECURITY_DESCRIPTOR private_list(const char *passed)
{
    PSECURITY_DESCRIPTOR security = NULL;
    union user user;
    PSID mine = find_user(&user);
    char *name, text[512];

    if (mine == NULL || !ConvertSidToStringSidA(mine, &name)) {
        (void)win32_fail();
        return NULL;
    }
    (void)snprintf(text, sizeof text, "D:P(A;%s;FA;;;SY)(A;%s;FA;;;BA)(A;%s;FA;;;%s)", passed,
                   passed, passed, name);
    (void)LocalFree(name);
    if (!ConvertStringSecurityDescriptorToSecurityDescriptorA(text, SDDL_REVISION_1, &security,
                                                              NULL)) {
        (void)win32_fail();
    }
    return security;
}

/* Returns NULL with errno. Owns: LocalFree(). */
static PSECURITY_DESCRIPTOR list_of(const char *path)
{
    HANDLE file = win32_open(path, READ_CONTROL, OPEN_EXISTING, NULL);
    PSECURITY_DESCRIPTOR security = NULL;
    DWORD code;

    if (file == NULL) {
        return NULL;
    }
    code = GetSecurityInfo(file, SE_FILE_OBJECT, DACL_SECURITY_INFORMATION, NULL, NULL, NULL, NULL,
                           &security);
    (void)CloseHandle(file);
    if (code != ERROR_SUCCESS) {
        /* Some file systems have no lists. */
        errno = code == ERROR_NOT_SUPPORTED ? ENOENT : win32_errno(code);
        return NULL;
    }
    return security;
}

int win32_create(const char *path, unsigned mode, const char *like)
{
    bool private = (mode & 0077u) == 0;
    PSECURITY_DESCRIPTOR security = private        ? private_list("")
                                    : like != NULL ? list_of(like)
                                                   : NULL;
    int fd;

    if (security == NULL && (private || (like != NULL && errno != ENOENT))) {
        return -1;
    }
    fd = win32_descriptor(
        win32_open(path, GENERIC_READ | GENERIC_WRITE | DELETE, CREATE_NEW, security));
    (void)LocalFree(security);
    return fd;
}

int win32_make_folder(const char *path)
{
    MEMORY_SCOPED wchar_t *wide = win32_path(path);
    SECURITY_ATTRIBUTES attributes = {sizeof attributes, NULL, FALSE};
    int result = -1;

    attributes.lpSecurityDescriptor = wide != NULL ? private_list("OICI") : NULL;
    if (attributes.lpSecurityDescriptor != NULL) {
        result = CreateDirectoryW(wide, &attributes) ? 0 : win32_fail();
        (void)LocalFree(attributes.lpSecurityDescriptor);
    }
    /* Windows denies access to the name of a drive. */
    if (result != 0 && errno == EACCES && GetFileAttributesW(wide) != INVALID_FILE_ATTRIBUTES) {
        errno = EEXIST;
    }
    return result;
}

/* ---- existing files ---- */

/* Entries that deny something are ignored, so the result may name too much access. */
static unsigned mode_of_entry(ACCESS_ALLOWED_ACE *entry)
{
    unsigned bits =
        ((entry->Mask & READING) != 0 ? 4u : 0) | ((entry->Mask & WRITING) != 0 ? 2u : 0);

    if (entry->Header.AceType != ACCESS_ALLOWED_ACE_TYPE ||
        (entry->Header.AceFlags & INHERIT_ONLY_ACE) != 0 || is_trusted(&entry->SidStart)) {
        return 0;
    }
    return is_everybody(&entry->SidStart) ? bits << 3 | bits : bits << 3;
}

unsigned win32_mode(HANDLE file)
{
    PSECURITY_DESCRIPTOR security = NULL;
    unsigned mode = 0600;
    ACL *list = NULL;
    void *entry;

    if (GetSecurityInfo(file, SE_FILE_OBJECT, DACL_SECURITY_INFORMATION, NULL, NULL, &list, NULL,
                        &security) != ERROR_SUCCESS) {
        return mode;
    }
    if (list == NULL) { /* everybody may do everything */
        mode = 0666;
    }
    for (DWORD i = 0; list != NULL && i < list->AceCount && GetAce(list, i, &entry); i++) {
        mode |= mode_of_entry(entry);
    }
    (void)LocalFree(security);
    return mode;
}

bool win32_has_trusted_owner(const char *path)
{
    HANDLE file = win32_open(path, READ_CONTROL, OPEN_EXISTING, NULL);
    PSECURITY_DESCRIPTOR security = NULL;
    PSID owner = NULL;
    bool trusted;

    if (file == NULL) {
        return false;
    }
    trusted = GetSecurityInfo(file, SE_FILE_OBJECT, OWNER_SECURITY_INFORMATION, &owner, NULL, NULL,
                              NULL, &security) == ERROR_SUCCESS &&
              owner != NULL && is_trusted(owner);
    (void)LocalFree(security);
    (void)CloseHandle(file);
    return trusted;
}
