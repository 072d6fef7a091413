/* The PIN file on Windows: DPAPI, access control lists, and a file that one process opens at a
 * time. Machine-wide DPAPI makes a copy of the file useless elsewhere. Every account of this
 * machine could decrypt it, so only the list protects it here. */
#include "ksp/pin_file.h"

#include "base/os/windows/win32.h"

#include <sddl.h>
#include <wincrypt.h>

#include "base/clock.h"
#include "base/os/file.h"
#include "client/core/reason.h"

#define PIN_NAME "ksp.pin"
#define NEW_NAME "ksp.pin.new"
#define STATE_NAME "ksp.state"
#define STORED_SIZE_MAX 4096u
#define DESCRIPTOR_SIZE_MAX 65536u
#define POLL_MS 20u
#define SID_TEXT_ROOM 200u
#define LIST_ROOM ((PIN_FILE_ACCOUNTS_MAX + 3u) * SID_TEXT_ROOM)
#define PROTECTION (CRYPTPROTECT_LOCAL_MACHINE | CRYPTPROTECT_UI_FORBIDDEN)

static const char refused_text[] = "A node has refused the PIN in " PIN_NAME ".\r\n";

/* The file @name beside the configuration. */
struct place {
    const char *config_path, *name;
};

static QH_RESULT fail(struct place place, DWORD code)
{
    int folder = (int)file_name_offset(place.config_path);

    if (code == ERROR_FILE_NOT_FOUND || code == ERROR_PATH_NOT_FOUND) {
        reason_give("no PIN is stored in %.*s%s; store one with `quadhsm-ksp pin`", folder,
                    place.config_path, PIN_NAME);
        return QH_ENOTFOUND;
    }
    if (code == ERROR_ACCESS_DENIED) {
        reason_give("this account has no access to %.*s%s; as an administrator, run `quadhsm-ksp "
                    "pin --allow ACCOUNT`",
                    folder, place.config_path, place.name);
        return QH_EPERM;
    }
    if (code == ERROR_SHARING_VIOLATION) {
        reason_give("another program keeps %.*s%s open; try again, or end that program", folder,
                    place.config_path, place.name);
        return QH_EBUSY;
    }
    reason_give("%.*s%s: error %lu of Windows; `net helpmsg %lu` explains it", folder,
                place.config_path, place.name, code, code);
    return QH_ESYSTEM;
}

/* Returns NULL with a last error. Owns: free(). */
static wchar_t *path_of(struct place place)
{
    wchar_t *wide = NULL;
    char *path;

    if (asprintf(&path, "%.*s%s", (int)file_name_offset(place.config_path), place.config_path,
                 place.name) >= 0) {
        wide = win32_path(path);
        free(path);
    }
    SetLastError(ERROR_NOT_ENOUGH_MEMORY);
    return wide;
}

/* Wait until no other process uses the file, and keep others out. */
static QH_RESULT open_alone(struct place place, DWORD access, DWORD disposition,
                            PSECURITY_DESCRIPTOR security, HANDLE *ret_file)
{
    SECURITY_ATTRIBUTES attributes = {sizeof attributes, security, FALSE};
    uint64_t until_ms = clock_monotonic_ms() + PIN_FILE_WAIT_MS;
    wchar_t *path = path_of(place);
    HANDLE file = INVALID_HANDLE_VALUE;
    DWORD code = GetLastError();

    while (path != NULL) {
        file = CreateFileW(path, access, (access & GENERIC_WRITE) != 0 ? 0 : FILE_SHARE_READ,
                           &attributes, disposition, FILE_FLAG_OPEN_REPARSE_POINT, NULL);
        code = GetLastError();
        if (file != INVALID_HANDLE_VALUE || code != ERROR_SHARING_VIOLATION ||
            clock_monotonic_ms() >= until_ms) {
            break;
        }
        Sleep(POLL_MS);
    }
    free(path);
    if (file == INVALID_HANDLE_VALUE) {
        return fail(place, code);
    }
    *ret_file = file;
    return QH_OK;
}

static void free_plain(DATA_BLOB plain)
{
    SecureZeroMemory(plain.pbData, plain.cbData);
    (void)LocalFree(plain.pbData);
}

/* ---- the provider ---- */

static QH_RESULT read_record(const char *config_path, struct pin_record *ret_record)
{
    struct place place = {config_path, PIN_NAME};
    BYTE content[STORED_SIZE_MAX];
    DATA_BLOB stored = {0, content}, plain;
    HANDLE file;
    enum qh_err err = open_alone(place, GENERIC_READ, OPEN_EXISTING, NULL, &file);

    if (err != QH_OK) {
        return err;
    }
    if (!ReadFile(file, content, sizeof content, &stored.cbData, NULL)) {
        err = fail(place, GetLastError());
    }
    (void)CloseHandle(file);
    if (err != QH_OK) {
        return err;
    }
    err = QH_ECORRUPT;
    if (CryptUnprotectData(&stored, NULL, NULL, NULL, NULL, CRYPTPROTECT_UI_FORBIDDEN, &plain)) {
        err = pin_record_decode((struct bytes){plain.pbData, plain.cbData}, ret_record);
        free_plain(plain);
    }
    if (err == QH_ECORRUPT || err == QH_EVERSION) {
        reason_give("%.*s%s is damaged, or from another machine or a newer version; run "
                    "`quadhsm-ksp pin` again",
                    (int)file_name_offset(config_path), config_path, PIN_NAME);
    }
    return err;
}

enum qh_err pin_file_take(const char *config_path, struct pin_file *ret_file)
{
    struct pin_file file = {.state = NULL};
    enum qh_err err = open_alone((struct place){config_path, STATE_NAME},
                                 GENERIC_READ | GENERIC_WRITE, OPEN_EXISTING, NULL, &file.state);

    if (err != QH_OK) {
        return err;
    }
    err = read_record(config_path, &file.record);
    if (err != QH_OK) {
        (void)CloseHandle(file.state);
        return err;
    }
    file.refused = GetFileSize(file.state, NULL) != 0;
    *ret_file = file;
    return QH_OK;
}

void pin_file_release(struct pin_file *file)
{
    DWORD written;

    if (file->refused && GetFileSize(file->state, NULL) == 0 &&
        WriteFile(file->state, refused_text, sizeof refused_text - 1, &written, NULL)) {
        (void)FlushFileBuffers(file->state);
    }
    (void)CloseHandle(file->state);
    secret_free(file->record.pin);
}

enum qh_err pin_file_describe(const char *config_path, uint32_t parts,
                              struct buffer *ret_descriptor)
{
    struct place place = {config_path, PIN_NAME};
    struct buffer descriptor = {NULL, 0};
    wchar_t *path = path_of(place);
    DWORD size;
    enum qh_err err = path != NULL ? buffer_new(DESCRIPTOR_SIZE_MAX, &descriptor) : QH_ENOMEM;

    if (err == QH_OK &&
        !GetFileSecurityW(path, parts, descriptor.base, DESCRIPTOR_SIZE_MAX, &size)) {
        err = fail(place, GetLastError());
        buffer_free(&descriptor);
    }
    free(path);
    if (err == QH_OK) {
        descriptor.size = GetSecurityDescriptorLength(descriptor.base);
        *ret_descriptor = descriptor;
    }
    return err;
}

/* ---- the command ---- */

static bool add_entry(char list[LIST_ROOM], const char *rights, PSID account)
{
    size_t length = strlen(list);
    char *text;

    if (!ConvertSidToStringSidA(account, &text)) {
        return false;
    }
    (void)snprintf(list + length, LIST_ROOM - length, "(A;;%s;;;%s)", rights, text);
    (void)LocalFree(text);
    return true;
}

static bool add_account(char list[LIST_ROOM], const char *rights, const char *account)
{
    DWORD sid[SECURITY_MAX_SID_SIZE / sizeof(DWORD)], size = sizeof sid;
    wchar_t domain[MAX_PATH], *name = win32_wide(account);
    DWORD domain_room = MAX_PATH;
    SID_NAME_USE use;
    bool found = name != NULL && name[0] != L'\0' &&
                 LookupAccountNameW(NULL, name, sid, &size, domain, &domain_room, &use);

    free(name);
    return found && add_entry(list, rights, sid);
}

/* An administrator's programs need elevation for the PIN. Another user owns its configuration. */
static bool add_self(char list[LIST_ROOM])
{
    DWORD administrators[SECURITY_MAX_SID_SIZE / sizeof(DWORD)], size = sizeof administrators;
    union {
        TOKEN_USER token;
        BYTE room[sizeof(TOKEN_USER) + SECURITY_MAX_SID_SIZE];
    } user;
    BOOL elevated;
    HANDLE token;
    bool done;

    if (!CreateWellKnownSid(WinBuiltinAdministratorsSid, NULL, administrators, &size) ||
        !CheckTokenMembership(NULL, administrators, &elevated) ||
        !OpenProcessToken(GetCurrentProcess(), TOKEN_QUERY, &token)) {
        return false;
    }
    done = elevated || (GetTokenInformation(token, TokenUser, &user, sizeof user, &size) &&
                        add_entry(list, "FA", user.token.User.Sid));
    (void)CloseHandle(token);
    return done;
}

/* The list inherits nothing from the folder. @rights are in SDDL. Owns: LocalFree(). */
static QH_RESULT make_security(const char *const *accounts, const char *rights,
                               PSECURITY_DESCRIPTOR *ret_security)
{
    char list[LIST_ROOM] = "D:P(A;;FA;;;SY)(A;;FA;;;BA)";

    for (size_t i = 0; accounts[i] != NULL; i++) {
        if (!add_account(list, rights, accounts[i])) {
            reason_give("Windows knows no account \"%s\"; write it as DOMAIN\\NAME", accounts[i]);
            return QH_EINVAL;
        }
    }
    if (!add_self(list) || !ConvertStringSecurityDescriptorToSecurityDescriptorA(
                               list, SDDL_REVISION_1, ret_security, NULL)) {
        reason_give("making the access control list failed with error %lu of Windows",
                    GetLastError());
        return QH_ESYSTEM;
    }
    return QH_OK;
}

/* It is no error if the file does not exist. */
static QH_RESULT remove_file(struct place place)
{
    wchar_t *path = path_of(place);
    DWORD code = path != NULL && DeleteFileW(path) ? ERROR_SUCCESS : GetLastError();

    free(path);
    return code == ERROR_SUCCESS || code == ERROR_FILE_NOT_FOUND ? QH_OK : fail(place, code);
}

static QH_RESULT replace_pin(const char *config_path, DATA_BLOB stored,
                             PSECURITY_DESCRIPTOR security)
{
    struct place draft = {config_path, NEW_NAME}, place = {config_path, PIN_NAME};
    wchar_t *from, *to;
    HANDLE file;
    DWORD written;
    enum qh_err err = remove_file(draft);

    if (err == QH_OK) {
        err = open_alone(draft, GENERIC_WRITE, CREATE_NEW, security, &file);
    }
    if (err != QH_OK) {
        return err;
    }
    if (!WriteFile(file, stored.pbData, stored.cbData, &written, NULL) || !FlushFileBuffers(file)) {
        err = fail(draft, GetLastError());
    }
    (void)CloseHandle(file);
    from = path_of(draft);
    to = path_of(place);
    if (err == QH_OK &&
        (from == NULL || to == NULL ||
         !MoveFileExW(from, to, MOVEFILE_REPLACE_EXISTING | MOVEFILE_WRITE_THROUGH))) {
        err = fail(place, GetLastError());
    }
    free(from);
    free(to);
    return err;
}

/* Applications may write to the folder. A link of theirs must not make an administrator empty
 * another file, or give them access to it. */
static QH_RESULT check_is_no_link(struct place place, HANDLE file)
{
    BY_HANDLE_FILE_INFORMATION facts;

    if (!GetFileInformationByHandle(file, &facts)) {
        return fail(place, GetLastError());
    }
    if (facts.nNumberOfLinks > 1 || (facts.dwFileAttributes & FILE_ATTRIBUTE_REPARSE_POINT) != 0) {
        reason_give("%.*s%s is a link; remove it with `quadhsm-ksp forget`",
                    (int)file_name_offset(place.config_path), place.config_path, place.name);
        return QH_EPERM;
    }
    return QH_OK;
}

/* The state is emptied last, so a failure never lets a refused PIN be tried again. */
static QH_RESULT replace_both(const char *config_path, DATA_BLOB stored,
                              PSECURITY_DESCRIPTOR readers, PSECURITY_DESCRIPTOR writers)
{
    struct place place = {config_path, STATE_NAME};
    HANDLE state;
    enum qh_err err =
        open_alone(place, GENERIC_READ | GENERIC_WRITE | WRITE_DAC, OPEN_ALWAYS, writers, &state);

    if (err != QH_OK) {
        return err;
    }
    err = check_is_no_link(place, state);
    if (err == QH_OK) {
        err = replace_pin(config_path, stored, readers);
    }
    if (err == QH_OK && (!SetKernelObjectSecurity(state, DACL_SECURITY_INFORMATION, writers) ||
                         !SetEndOfFile(state))) {
        err = fail(place, GetLastError());
    }
    (void)CloseHandle(state);
    return err;
}

static QH_RESULT protect(const struct pin_record *record, DATA_BLOB *ret_stored)
{
    SECRET_SCOPED struct secret *encoded = NULL;
    enum qh_err err = pin_record_encode(record, &encoded);
    DATA_BLOB plain;

    if (err != QH_OK) {
        return err;
    }
    plain = (DATA_BLOB){(DWORD)secret_size(encoded), secret_bytes(encoded)};
    if (!CryptProtectData(&plain, L"Quadhsm", NULL, NULL, NULL, PROTECTION, ret_stored)) {
        reason_give("DPAPI has not encrypted the PIN: error %lu of Windows", GetLastError());
        return QH_ESYSTEM;
    }
    return QH_OK;
}

enum qh_err pin_file_write(const char *config_path, const struct pin_record *record,
                           const char *const *accounts)
{
    PSECURITY_DESCRIPTOR readers = NULL, writers = NULL;
    DATA_BLOB stored = {0, NULL};
    enum qh_err err = make_security(accounts, "FR", &readers);

    if (err == QH_OK) {
        err = make_security(accounts, "FRFW", &writers);
    }
    if (err == QH_OK) {
        err = protect(record, &stored);
    }
    if (err == QH_OK) {
        err = replace_both(config_path, stored, readers, writers);
    }
    (void)LocalFree(stored.pbData);
    (void)LocalFree(readers);
    (void)LocalFree(writers);
    return err;
}

enum qh_err pin_file_remove(const char *config_path)
{
    enum qh_err err = remove_file((struct place){config_path, PIN_NAME});

    return err != QH_OK ? err : remove_file((struct place){config_path, STATE_NAME});
}
