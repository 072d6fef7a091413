/* Writes and reads attributes, so that applications need not encode numbers. */
#include <string.h>

#include "base/bytes.h"
#include "client/quadhsm.h"

struct quadhsm_attribute quadhsm_bytes(uint64_t type, const void *value, size_t size)
{
    return (struct quadhsm_attribute){.type = type, .value = value, .size = size};
}

struct quadhsm_attribute quadhsm_text(uint64_t type, const char *text)
{
    return quadhsm_bytes(type, text, strlen(text));
}

struct quadhsm_attribute quadhsm_flag(uint64_t type, bool value)
{
    static const uint8_t flags[2] = {0, 1};

    return quadhsm_bytes(type, &flags[value], 1);
}

struct quadhsm_attribute quadhsm_curve(const char *name)
{
    /* The DER of the curves' OIDs. */
    static const struct {
        const char *name;
        uint8_t size;
        uint8_t oid[11];
    } curves[] = {
        {"P-256", 10, {0x06, 0x08, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07}},
        {"P-224", 7, {0x06, 0x05, 0x2b, 0x81, 0x04, 0x00, 0x21}},
        {"P-384", 7, {0x06, 0x05, 0x2b, 0x81, 0x04, 0x00, 0x22}},
        {"P-521", 7, {0x06, 0x05, 0x2b, 0x81, 0x04, 0x00, 0x23}},
        {"secp256k1", 7, {0x06, 0x05, 0x2b, 0x81, 0x04, 0x00, 0x0a}},
        {"brainpoolP256r1", 11, {0x06, 0x09, 0x2b, 0x24, 0x03, 0x03, 0x02, 0x08, 0x01, 0x01, 0x07}},
        {"brainpoolP320r1", 11, {0x06, 0x09, 0x2b, 0x24, 0x03, 0x03, 0x02, 0x08, 0x01, 0x01, 0x09}},
        {"brainpoolP384r1", 11, {0x06, 0x09, 0x2b, 0x24, 0x03, 0x03, 0x02, 0x08, 0x01, 0x01, 0x0b}},
        {"brainpoolP512r1", 11, {0x06, 0x09, 0x2b, 0x24, 0x03, 0x03, 0x02, 0x08, 0x01, 0x01, 0x0d}},
        {"ed25519", 5, {0x06, 0x03, 0x2b, 0x65, 0x70}},
        {"ed448", 5, {0x06, 0x03, 0x2b, 0x65, 0x71}},
        {"x25519", 5, {0x06, 0x03, 0x2b, 0x65, 0x6e}},
        {"x448", 5, {0x06, 0x03, 0x2b, 0x65, 0x6f}},
    };

    for (size_t i = 0; i < sizeof curves / sizeof curves[0]; i++) {
        if (strcmp(curves[i].name, name) == 0) {
            return quadhsm_bytes(QUADHSM_CKA_EC_PARAMS, curves[i].oid, curves[i].size);
        }
    }
    return quadhsm_bytes(QUADHSM_CKA_EC_PARAMS, NULL, 0);
}

uint64_t quadhsm_little_endian(uint64_t number)
{
    uint8_t bytes[sizeof number];
    struct bytes_writer writer;

    bytes_writer_init(&writer, bytes, sizeof bytes);
    bytes_write_u64(&writer, number);
    memcpy(&number, bytes, sizeof number);
    return number;
}

bool quadhsm_object_number(const struct quadhsm_object *object, uint64_t type, uint64_t *ret_number)
{
    const struct quadhsm_attribute *attribute = quadhsm_object_attribute(object, type);
    struct bytes_reader reader;

    if (attribute == NULL || attribute->size != sizeof *ret_number) {
        return false;
    }
    bytes_reader_init(&reader, attribute->value, attribute->size);
    *ret_number = bytes_read_u64(&reader);
    return true;
}

bool quadhsm_object_flag(const struct quadhsm_object *object, uint64_t type)
{
    const struct quadhsm_attribute *attribute = quadhsm_object_attribute(object, type);

    return attribute != NULL && attribute->size == 1 && *(const uint8_t *)attribute->value != 0;
}
