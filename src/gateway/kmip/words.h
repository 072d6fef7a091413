/* The tags of KMIP that the gateway knows (2.1, 11.56), and the enumerations that several files
 * use. A version is a number such as 14 for KMIP 1.4. */
#ifndef QH_GATEWAY_KMIP_WORDS_H
#define QH_GATEWAY_KMIP_WORDS_H

#include <stdint.h>

#define WORDS_TAGS(X)                                                                 \
    X(ACTIVATION_DATE, 0x420001, "Activation Date")                                   \
    X(APPLICATION_DATA, 0x420002, "Application Data")                                 \
    X(APPLICATION_NAMESPACE, 0x420003, "Application Namespace")                       \
    X(APPLICATION_SPECIFIC_INFORMATION, 0x420004, "Application Specific Information") \
    X(ASYNCHRONOUS_INDICATOR, 0x420007, "Asynchronous Indicator")                     \
    X(ATTRIBUTE, 0x420008, "Attribute")                                               \
    X(ATTRIBUTE_INDEX, 0x420009, "Attribute Index")                                   \
    X(ATTRIBUTE_NAME, 0x42000A, "Attribute Name")                                     \
    X(ATTRIBUTE_VALUE, 0x42000B, "Attribute Value")                                   \
    X(AUTHENTICATION, 0x42000C, "Authentication")                                     \
    X(BATCH_COUNT, 0x42000D, "Batch Count")                                           \
    X(BATCH_ERROR_CONTINUATION_OPTION, 0x42000E, "Batch Error Continuation Option")   \
    X(BATCH_ITEM, 0x42000F, "Batch Item")                                             \
    X(BATCH_ORDER_OPTION, 0x420010, "Batch Order Option")                             \
    X(BLOCK_CIPHER_MODE, 0x420011, "Block Cipher Mode")                               \
    X(COMPROMISE_DATE, 0x420020, "Compromise Date")                                   \
    X(COMPROMISE_OCCURRENCE_DATE, 0x420021, "Compromise Occurrence Date")             \
    X(CONTACT_INFORMATION, 0x420022, "Contact Information")                           \
    X(CRITICALITY_INDICATOR, 0x420026, "Criticality Indicator")                       \
    X(CRYPTOGRAPHIC_ALGORITHM, 0x420028, "Cryptographic Algorithm")                   \
    X(CRYPTOGRAPHIC_LENGTH, 0x42002A, "Cryptographic Length")                         \
    X(CRYPTOGRAPHIC_PARAMETERS, 0x42002B, "Cryptographic Parameters")                 \
    X(CRYPTOGRAPHIC_USAGE_MASK, 0x42002C, "Cryptographic Usage Mask")                 \
    X(DEACTIVATION_DATE, 0x42002F, "Deactivation Date")                               \
    X(DIGEST, 0x420034, "Digest")                                                     \
    X(DIGEST_VALUE, 0x420035, "Digest Value")                                         \
    X(HASHING_ALGORITHM, 0x420038, "Hashing Algorithm")                               \
    X(INITIAL_DATE, 0x420039, "Initial Date")                                         \
    X(IV_COUNTER_NONCE, 0x42003D, "IV/Counter/Nonce")                                 \
    X(KEY, 0x42003F, "Key")                                                           \
    X(KEY_BLOCK, 0x420040, "Key Block")                                               \
    X(KEY_COMPRESSION_TYPE, 0x420041, "Key Compression Type")                         \
    X(KEY_FORMAT_TYPE, 0x420042, "Key Format Type")                                   \
    X(KEY_MATERIAL, 0x420043, "Key Material")                                         \
    X(KEY_VALUE, 0x420045, "Key Value")                                               \
    X(KEY_WRAPPING_DATA, 0x420046, "Key Wrapping Data")                               \
    X(KEY_WRAPPING_SPECIFICATION, 0x420047, "Key Wrapping Specification")             \
    X(LAST_CHANGE_DATE, 0x420048, "Last Change Date")                                 \
    X(LEASE_TIME, 0x420049, "Lease Time")                                             \
    X(LINK, 0x42004A, "Link")                                                         \
    X(LINK_TYPE, 0x42004B, "Link Type")                                               \
    X(LINKED_OBJECT_IDENTIFIER, 0x42004C, "Linked Object Identifier")                 \
    X(MAXIMUM_ITEMS, 0x42004F, "Maximum Items")                                       \
    X(MAXIMUM_RESPONSE_SIZE, 0x420050, "Maximum Response Size")                       \
    X(MESSAGE_EXTENSION, 0x420051, "Message Extension")                               \
    X(NAME, 0x420053, "Name")                                                         \
    X(NAME_TYPE, 0x420054, "Name Type")                                               \
    X(NAME_VALUE, 0x420055, "Name Value")                                             \
    X(OBJECT_GROUP, 0x420056, "Object Group")                                         \
    X(OBJECT_TYPE, 0x420057, "Object Type")                                           \
    X(OFFSET, 0x420058, "Offset")                                                     \
    X(OPERATION, 0x42005C, "Operation")                                               \
    X(OPERATION_POLICY_NAME, 0x42005D, "Operation Policy Name")                       \
    X(PADDING_METHOD, 0x42005F, "Padding Method")                                     \
    X(PROCESS_START_DATE, 0x420067, "Process Start Date")                             \
    X(PROTECT_STOP_DATE, 0x420068, "Protect Stop Date")                               \
    X(PROTOCOL_VERSION, 0x420069, "Protocol Version")                                 \
    X(PROTOCOL_VERSION_MAJOR, 0x42006A, "Protocol Version Major")                     \
    X(PROTOCOL_VERSION_MINOR, 0x42006B, "Protocol Version Minor")                     \
    X(QUERY_FUNCTION, 0x420074, "Query Function")                                     \
    X(REQUEST_HEADER, 0x420077, "Request Header")                                     \
    X(REQUEST_MESSAGE, 0x420078, "Request Message")                                   \
    X(REQUEST_PAYLOAD, 0x420079, "Request Payload")                                   \
    X(RESPONSE_HEADER, 0x42007A, "Response Header")                                   \
    X(RESPONSE_MESSAGE, 0x42007B, "Response Message")                                 \
    X(RESPONSE_PAYLOAD, 0x42007C, "Response Payload")                                 \
    X(RESULT_MESSAGE, 0x42007D, "Result Message")                                     \
    X(RESULT_REASON, 0x42007E, "Result Reason")                                       \
    X(RESULT_STATUS, 0x42007F, "Result Status")                                       \
    X(REVOCATION_MESSAGE, 0x420080, "Revocation Message")                             \
    X(REVOCATION_REASON, 0x420081, "Revocation Reason")                               \
    X(REVOCATION_REASON_CODE, 0x420082, "Revocation Reason Code")                     \
    X(KEY_ROLE_TYPE, 0x420083, "Key Role Type")                                       \
    X(SECRET_DATA, 0x420085, "Secret Data")                                           \
    X(SECRET_DATA_TYPE, 0x420086, "Secret Data Type")                                 \
    X(SERVER_INFORMATION, 0x420088, "Server Information")                             \
    X(STATE, 0x42008D, "State")                                                       \
    X(STORAGE_STATUS_MASK, 0x42008E, "Storage Status Mask")                           \
    X(SYMMETRIC_KEY, 0x42008F, "Symmetric Key")                                       \
    X(TEMPLATE_ATTRIBUTE, 0x420091, "Template-Attribute")                             \
    X(TIME_STAMP, 0x420092, "Time Stamp")                                             \
    X(UNIQUE_BATCH_ITEM_ID, 0x420093, "Unique Batch Item ID")                         \
    X(UNIQUE_IDENTIFIER, 0x420094, "Unique Identifier")                               \
    X(VENDOR_EXTENSION, 0x42009C, "Vendor Extension")                                 \
    X(VENDOR_IDENTIFICATION, 0x42009D, "Vendor Identification")                       \
    X(FRESH, 0x4200A8, "Fresh")                                                       \
    X(OBJECT_GROUP_MEMBER, 0x4200AC, "Object Group Member")                           \
    X(DIGITAL_SIGNATURE_ALGORITHM, 0x4200AE, "Digital Signature Algorithm")           \
    X(ORIGINAL_CREATION_DATE, 0x4200BC, "Original Creation Date")                     \
    X(ALTERNATIVE_NAME, 0x4200BF, "Alternative Name")                                 \
    X(ALTERNATIVE_NAME_VALUE, 0x4200C0, "Alternative Name Value")                     \
    X(ALTERNATIVE_NAME_TYPE, 0x4200C1, "Alternative Name Type")                       \
    X(DATA, 0x4200C2, "Data")                                                         \
    X(RANDOM_IV, 0x4200C5, "Random IV")                                               \
    X(ATTESTATION_TYPE, 0x4200C7, "Attestation Type")                                 \
    X(IV_LENGTH, 0x4200CD, "IV Length")                                               \
    X(TAG_LENGTH, 0x4200CE, "Tag Length")                                             \
    X(FIXED_FIELD_LENGTH, 0x4200CF, "Fixed Field Length")                             \
    X(COUNTER_LENGTH, 0x4200D0, "Counter Length")                                     \
    X(INITIAL_COUNTER_VALUE, 0x4200D1, "Initial Counter Value")                       \
    X(INVOCATION_FIELD_LENGTH, 0x4200D2, "Invocation Field Length")                   \
    X(ATTESTATION_CAPABLE_INDICATOR, 0x4200D3, "Attestation Capable Indicator")       \
    X(OFFSET_ITEMS, 0x4200D4, "Offset Items")                                         \
    X(LOCATED_ITEMS, 0x4200D5, "Located Items")                                       \
    X(CORRELATION_VALUE, 0x4200D6, "Correlation Value")                               \
    X(INIT_INDICATOR, 0x4200D7, "Init Indicator")                                     \
    X(FINAL_INDICATOR, 0x4200D8, "Final Indicator")                                   \
    X(RNG_ALGORITHM, 0x4200DA, "RNG Algorithm")                                       \
    X(RANDOM_NUMBER_GENERATOR, 0x4200DE, "Random Number Generator")                   \
    X(KEY_WRAP_TYPE, 0x4200F8, "Key Wrap Type")                                       \
    X(DESCRIPTION, 0x4200FC, "Description")                                           \
    X(COMMENT, 0x4200FD, "Comment")                                                   \
    X(AEAD_ADDITIONAL_DATA, 0x4200FE, "Authenticated Encryption Additional Data")     \
    X(AEAD_TAG, 0x4200FF, "Authenticated Encryption Tag")                             \
    X(SALT_LENGTH, 0x420100, "Salt Length")                                           \
    X(MASK_GENERATOR, 0x420101, "Mask Generator")                                     \
    X(MASK_GENERATOR_HASH, 0x420102, "Mask Generator Hashing Algorithm")              \
    X(P_SOURCE, 0x420103, "P Source")                                                 \
    X(TRAILER_FIELD, 0x420104, "Trailer Field")                                       \
    X(CLIENT_CORRELATION_VALUE, 0x420105, "Client Correlation Value")                 \
    X(SERVER_CORRELATION_VALUE, 0x420106, "Server Correlation Value")                 \
    X(SENSITIVE, 0x420120, "Sensitive")                                               \
    X(ALWAYS_SENSITIVE, 0x420121, "Always Sensitive")                                 \
    X(EXTRACTABLE, 0x420122, "Extractable")                                           \
    X(NEVER_EXTRACTABLE, 0x420123, "Never Extractable")                               \
    X(ATTRIBUTES, 0x420125, "Attributes")                                             \
    X(SERVER_VERSION, 0x42012F, "Server Version")                                     \
    X(PRODUCT_NAME, 0x420131, "Product Name")                                         \
    X(SHORT_UNIQUE_IDENTIFIER, 0x420136, "Short Unique Identifier")                   \
    X(ATTRIBUTE_REFERENCE, 0x42013B, "Attribute Reference")                           \
    X(CURRENT_ATTRIBUTE, 0x42013C, "Current Attribute")                               \
    X(NEW_ATTRIBUTE, 0x42013D, "New Attribute")                                       \
    X(EPHEMERAL, 0x420154, "Ephemeral")                                               \
    X(PROTECTION_STORAGE_MASK, 0x42015E, "Protection Storage Mask")                   \
    X(PROTECTION_STORAGE_MASKS, 0x42015F, "Protection Storage Masks")                 \
    X(OBJECT_GROUPS, 0x420166, "Object Groups")

#define WORDS_CONSTANT(constant, number, name) KMIP_##constant = (number),
enum words_tag { WORDS_TAGS(WORDS_CONSTANT) };

enum words_object_type { WORDS_SYMMETRIC_KEY = 2, WORDS_SECRET_DATA = 7 };
enum words_format { WORDS_RAW = 1, WORDS_OPAQUE = 2, WORDS_TRANSPARENT = 7 };
enum words_algorithm { WORDS_DES3 = 2, WORDS_AES = 3, WORDS_HMAC_SHA1 = 7, WORDS_HMAC_SHA512 = 11 };
enum words_storage { WORDS_SOFTWARE = 1 };
enum words_usage {
    WORDS_ENCRYPT = 0x4,
    WORDS_DECRYPT = 0x8,
    WORDS_MAC_GENERATE = 0x80,
    WORDS_MAC_VERIFY = 0x100
};

/* The name that the standard gives @tag, or NULL. */
const char *words_name(uint32_t tag);

#endif
