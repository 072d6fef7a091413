/* Encodes and decodes the record of the PIN file. */
#include "ksp/pin_record.h"

#include <string.h>

#include "base/utf8.h"

#define RECORD_VERSION 1u

enum qh_err pin_record_decode(struct bytes data, struct pin_record *ret_record)
{
    struct pin_record record = {.pin = NULL};
    struct bytes_reader reader;
    struct bytes name, pin;
    enum qh_err err;

    bytes_reader_init(&reader, data.base, data.size);
    if (bytes_read_u8(&reader) != RECORD_VERSION) {
        return reader.failed ? QH_ECORRUPT : QH_EVERSION;
    }
    name = bytes_read_span(&reader, bytes_read_u8(&reader));
    pin = bytes_read_span(&reader, bytes_read_u8(&reader));
    if (reader.failed || reader.left > 0 || name.size == 0 ||
        name.size > PARTITION_NAME_LENGTH_MAX || pin.size < PIN_SIZE_MIN ||
        !utf8_is_text((const char *)name.base, name.size)) {
        return QH_ECORRUPT;
    }
    memcpy(record.partition, name.base, name.size);
    err = secret_from(pin.base, pin.size, &record.pin);
    if (err == QH_OK) {
        *ret_record = record;
    }
    return err;
}

enum qh_err pin_record_encode(const struct pin_record *record, struct secret **ret_data)
{
    size_t name_size = strlen(record->partition), pin_size = secret_size(record->pin);
    struct bytes_writer writer;
    enum qh_err err;

    if (pin_size < PIN_SIZE_MIN || pin_size > PIN_SIZE_MAX) {
        return QH_EPINRANGE;
    }
    err = secret_new(3 + name_size + pin_size, ret_data);
    if (err != QH_OK) {
        return err;
    }
    bytes_writer_init(&writer, secret_bytes(*ret_data), secret_size(*ret_data));
    bytes_write_u8(&writer, RECORD_VERSION);
    bytes_write_u8(&writer, (uint8_t)name_size);
    bytes_write_span(&writer, record->partition, name_size);
    bytes_write_u8(&writer, (uint8_t)pin_size);
    bytes_write_span(&writer, secret_view(record->pin), pin_size);
    return QH_OK;
}
