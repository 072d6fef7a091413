/* Fuzzes what the commands that use keys parse: the frame of an encrypted message, subjects and
 * alternative names. A refusal must have a text, and an accepted message must fit its struct. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "cli/use/envelope.h"
#include "cli/use/subject.h"
#include "tests/fuzz/fuzz.h"

static bool read_memory(void *argument, void *base, size_t room, size_t *ret_size)
{
    struct bytes_reader *reader = argument;

    *ret_size = room < reader->left ? room : reader->left;
    if (*ret_size > 0) {
        memcpy(base, bytes_read_span(reader, *ret_size).base, *ret_size);
    }
    return true;
}

static void check_recipient(void *argument, const struct envelope *recipient)
{
    (void)argument;
    QH_ASSERT(recipient->id_size <= ENVELOPE_ID_SIZE_MAX);
    QH_ASSERT(recipient->key_size <= ENVELOPE_KEY_SIZE_MAX);
}

static void try_message(const uint8_t *data, size_t size)
{
    struct bytes_reader memory;
    struct envelope_reader reader = {
        .read = read_memory, .take = check_recipient, .argument = &memory};
    uint8_t frame[ENVELOPE_FRAME_ROOM];
    struct envelope envelope;
    size_t got = 1;
    enum qh_err err;

    bytes_reader_init(&memory, data, size);
    err = envelope_read_head(&reader, &envelope);
    if (err == QH_OK) { /* writing asserts that the sizes are those of AES */
        QH_ASSERT(envelope_head(&envelope, frame).size > envelope.id_size);
    }
    while (err == QH_OK && got > 0) {
        err = envelope_read_content(&reader, frame, 7, &got);
    }
    err = err == QH_OK ? envelope_read_tail(&reader, &envelope) : err;
    if (err != QH_OK) {
        QH_ASSERT(err == QH_ECIPHERTEXT && reader.problem != NULL);
        return;
    }
    QH_ASSERT(memory.left == 0 && reader.depth == 0 && reader.content_size < size);
    QH_ASSERT(envelope.tag_size >= ENVELOPE_TAG_SIZE_MIN &&
              envelope.tag_size <= ENVELOPE_TAG_SIZE_MAX);
}

static void try_names(const char *text)
{
    GENERAL_NAMES *names = GENERAL_NAMES_new();
    char problem[SUBJECT_PROBLEM_ROOM] = "";
    X509_NAME *name = NULL;

    QH_ASSERT(subject_parse(text, &name, problem) == QH_OK ? X509_NAME_entry_count(name) > 0
                                                           : problem[0] != '\0');
    problem[0] = '\0';
    QH_ASSERT(subject_add_names(text, names, problem) == QH_OK ? i2d_GENERAL_NAMES(names, NULL) > 2
                                                               : problem[0] != '\0');
    X509_NAME_free(name);
    GENERAL_NAMES_free(names);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = strndup(size > 0 ? (const char *)data : "", size);

    QH_ASSERT(text != NULL);
    try_message(data, size);
    try_names(text);
    free(text);
    return 0;
}
