/* Reads the fault log of a history. */
#include "history/faults.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "history/trace.h"

#define US_PER_S 1e6
#define SECONDS_MAX 1e11 /* in the year 5138 */

void faults_close(struct faults *faults)
{
    free(faults->list);
    *faults = (struct faults){0};
}

/* A long text is truncated at a UTF-8 character boundary. */
static void copy_text(const json_t *value, char ret_text[FAULT_TEXT_ROOM])
{
    const char *text = json_is_string(value) ? json_string_value(value) : "";
    size_t length = strnlen(text, FAULT_TEXT_ROOM - 1);

    while (length > 0 && ((unsigned char)text[length] & 0xc0) == 0x80) {
        length--;
    }
    memcpy(ret_text, text, length);
    ret_text[length] = '\0';
}

static bool read_time(const json_t *value, uint64_t *ret_us)
{
    double seconds = json_number_value(value);

    if (!json_is_number(value) || !(seconds >= 0 && seconds <= SECONDS_MAX)) {
        return false;
    }
    *ret_us = (uint64_t)(seconds * US_PER_S);
    return true;
}

QH_RESULT faults_parse(const char *text, size_t size, struct fault *ret_fault, const char **ret_why)
{
    json_auto_t *object = json_loadb(text, size, 0, NULL);
    const json_t *end = json_object_get(object, "end");
    const json_t *target = json_object_get(object, "target");
    struct fault fault;

    *ret_why = NULL;
    if (!json_is_object(object)) {
        *ret_why = "it is no JSON object";
    } else if (!read_time(json_object_get(object, "time"), &fault.start_us)) {
        *ret_why = "\"time\" is no time in seconds since 1970";
    } else if (!json_is_string(json_object_get(object, "fault"))) {
        *ret_why = "\"fault\" is no text";
    } else if (target != NULL && !json_is_string(target)) {
        *ret_why = "\"target\" is no text";
    } else if (end != NULL && (!read_time(end, &fault.end_us) || fault.end_us < fault.start_us)) {
        *ret_why = "\"end\" is no time after \"time\"";
    } else {
        fault.end_us = end != NULL ? fault.end_us : fault.start_us;
        copy_text(json_object_get(object, "fault"), fault.fault);
        copy_text(target, fault.target);
        copy_text(json_object_get(object, "to"), fault.to);
        *ret_fault = fault;
    }
    return *ret_why == NULL ? QH_OK : QH_EMALFORMED;
}

static QH_RESULT take_line(void *data, const char *text, size_t length, uint32_t number,
                           const char **ret_why)
{
    struct faults *faults = data;
    struct fault fault;
    enum qh_err err =
        faults->count == FAULTS_MAX ? QH_ELIMIT : faults_parse(text, length, &fault, ret_why);

    (void)number;
    if (err != QH_OK) {
        return err;
    }
    if (!ARRAY_GROW(faults->list, faults->count)) {
        return QH_ENOMEM;
    }
    faults->list[faults->count++] = fault;
    return QH_OK;
}

QH_RESULT faults_read(struct faults *faults, const char *path)
{
    return trace_read_lines(path, take_line, faults);
}

/* A target may list several nodes. The target n10 does not name the node n1. */
static bool names_node(const char *target, const char *node)
{
    size_t length = strlen(node);

    for (const char *at = target; *at != '\0'; at++) {
        if ((at == target || !text_is_alnum(at[-1], "-.")) && strncmp(at, node, length) == 0 &&
            !text_is_alnum(at[length], "-.")) {
            return true;
        }
    }
    return false;
}

bool faults_lose_changes(const struct fault *fault)
{
    return strcmp(fault->fault, "recover") == 0 || strcmp(fault->fault, "restore") == 0;
}

bool faults_change(const struct faults *faults, uint64_t from_us, uint64_t to_us)
{
    for (size_t i = 0; i < faults->count; i++) {
        const struct fault *fault = &faults->list[i];

        if (fault->start_us <= to_us && fault->end_us >= from_us &&
            (fault->start_us >= from_us || fault->end_us <= to_us || faults_lose_changes(fault))) {
            return true;
        }
    }
    return false;
}

bool faults_reset(const struct faults *faults, const char *node, uint64_t from_us, uint64_t to_us)
{
    for (size_t i = 0; i < faults->count; i++) {
        const struct fault *fault = &faults->list[i];
        bool erases =
            strncmp(fault->fault, "power", 5) == 0 || strncmp(fault->fault, "replace", 7) == 0;
        bool hits = fault->target[0] == '\0' || strcmp(fault->target, "all") == 0 ||
                    names_node(fault->target, node);

        if (fault->start_us <= to_us && fault->end_us >= from_us &&
            (faults_lose_changes(fault) || (erases && hits))) {
            return true;
        }
    }
    return false;
}
