/* The note of a recovery that the audit trail does not have yet. */
#include "node/control/recovered.h"

#include "base/log.h"
#include "base/os/folder.h"
#include "node/control/control_private.h"

#define NOTE_FILE "recovered"
#define NOTE_SIZE 32u /* the fields of the note, little-endian */

QH_RESULT recovered_write(const char *dir, const struct recovered_note *note)
{
    struct bytes_writer writer;
    uint8_t bytes[NOTE_SIZE];

    bytes_writer_init(&writer, bytes, sizeof bytes);
    bytes_write_u64(&writer, note->unix_ms);
    bytes_write_u64(&writer, note->generation);
    bytes_write_u64(&writer, note->last_term);
    bytes_write_u64(&writer, note->last_index);
    return folder_replace(dir, NOTE_FILE, (struct bytes){bytes, sizeof bytes});
}

static QH_RESULT read_note(const char *dir, struct recovered_note *note)
{
    struct bytes_reader reader;
    SCOPED(buffer_free) struct buffer content = {0};
    enum qh_err err = folder_read(dir, NOTE_FILE, NOTE_SIZE, &content);

    if (err != QH_OK) {
        return err;
    }
    bytes_reader_init(&reader, content.base, content.size);
    note->unix_ms = bytes_read_u64(&reader);
    note->generation = bytes_read_u64(&reader);
    note->last_term = bytes_read_u64(&reader);
    note->last_index = bytes_read_u64(&reader);
    return reader.failed ? QH_ECORRUPT : QH_OK;
}

static bool is_only_voter(const struct control *control)
{
    struct replica_status status;

    control_status(control, &status);
    for (unsigned i = 0; i < status.peer_count; i++) {
        if (status.peers[i].voter && status.peers[i].id != status.id) {
            return false;
        }
    }
    return true;
}

QH_RESULT recovered_load(struct control *control)
{
    const char *dir = control->node->config->data;
    enum qh_err err;

    if (!folder_has(dir, NOTE_FILE)) {
        return QH_OK;
    }
    if (!is_only_voter(control)) {
        recovered_clear(control);
        return QH_OK;
    }
    err = read_note(dir, &control->recovery);
    control->recovered = err == QH_OK;
    if (err != QH_OK) {
        log_error("cannot read %s/" NOTE_FILE ": %s; run quadhsm cluster recover again", dir,
                  err_message(err));
    }
    return err;
}

const struct recovered_note *recovered_note(const struct control *control)
{
    return control->recovered ? &control->recovery : NULL;
}

/* A note that stays does no harm, because the records tell that its event was written. */
void recovered_clear(struct control *control)
{
    const char *dir = control->node->config->data;
    enum qh_err err = folder_remove(dir, NOTE_FILE);

    control->recovered = false;
    if (err != QH_OK) {
        log_warning("cannot remove %s/" NOTE_FILE ": %s; check the disk", dir, err_message(err));
    }
}
