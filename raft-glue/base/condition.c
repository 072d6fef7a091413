/* Encodes and decodes the condition of a member. */
#include "raft-glue/base/condition.h"

#include "base/assert.h"

bool condition_has_member(const struct condition_members *members, uint64_t id)
{
    for (unsigned i = 0; i < members->count; i++) {
        if (members->ids[i] == id) {
            return true;
        }
    }
    return false;
}

uint32_t condition_faults_of(const struct condition_faults *faults, uint64_t id)
{
    for (unsigned i = 0; i < faults->count; i++) {
        if (faults->ids[i] == id) {
            return faults->sets[i];
        }
    }
    return 0;
}

bool condition_has_fault(const struct condition_faults *faults, uint64_t id, enum peer_fault fault)
{
    return (condition_faults_of(faults, id) & PEER_FAULT_BIT(fault)) != 0;
}

void condition_encode_faults(const struct condition_faults *faults, struct bytes_writer *writer)
{
    QH_ASSERT(faults->count <= NODES_MAX);
    bytes_write_u8(writer, (uint8_t)faults->count);
    for (unsigned i = 0; i < faults->count; i++) {
        bytes_write_u64(writer, faults->ids[i]);
        bytes_write_u32(writer, faults->sets[i]);
    }
}

bool condition_decode_faults(struct bytes_reader *reader, struct condition_faults *faults)
{
    faults->count = bytes_read_u8(reader);
    if (faults->count > NODES_MAX) {
        return false;
    }
    for (unsigned i = 0; i < faults->count; i++) {
        faults->ids[i] = bytes_read_u64(reader);
        faults->sets[i] = bytes_read_u32(reader);
    }
    return !reader->failed;
}

void condition_encode_members(const struct condition_members *members, struct bytes_writer *writer)
{
    QH_ASSERT(members->count <= NODES_MAX);
    bytes_write_u8(writer, (uint8_t)members->count);
    for (unsigned i = 0; i < members->count; i++) {
        bytes_write_u64(writer, members->ids[i]);
    }
}

void condition_encode(const struct replica_condition *condition, struct bytes_writer *writer)
{
    bytes_write_u32(writer, condition->disk_wait_ms);
    bytes_write_u8(writer, condition->catching_up ? 1 : 0);
    bytes_write_u8(writer, condition->catch_up_percent < 100 ? condition->catch_up_percent : 100);
    bytes_write_u32(writer, condition->catch_up_left_s);
    condition_encode_members(&condition->unheard, writer);
    condition_encode_members(&condition->unresolved, writer);
}

bool condition_decode_members(struct bytes_reader *reader, struct condition_members *members)
{
    members->count = bytes_read_u8(reader);
    if (members->count > NODES_MAX) {
        return false;
    }
    for (unsigned i = 0; i < members->count; i++) {
        members->ids[i] = bytes_read_u64(reader);
    }
    return !reader->failed;
}

bool condition_decode(struct bytes_reader *reader, struct replica_condition *ret_condition)
{
    struct replica_condition condition = {.disk_wait_ms = bytes_read_u32(reader)};
    uint8_t catching_up = bytes_read_u8(reader);

    condition.catching_up = catching_up == 1;
    condition.catch_up_percent = bytes_read_u8(reader);
    condition.catch_up_left_s = bytes_read_u32(reader);
    if (catching_up > 1 || condition.catch_up_percent > 100 ||
        !condition_decode_members(reader, &condition.unheard) ||
        !condition_decode_members(reader, &condition.unresolved)) {
        return false;
    }
    *ret_condition = condition;
    return true;
}
