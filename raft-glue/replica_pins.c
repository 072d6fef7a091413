/* Judges peers by their keys. A peer is its TLS key, and counts as a data node only on a connection
 * on which it has proved that it has the master key (disk/pins.h). */
#include <string.h>

#include "base/log.h"
#include "raft-glue/net/proof.h"
#include "raft-glue/replica_private.h"

void replica_pins_load(struct replica *replica)
{
    enum qh_err err = pins_load(replica->dir, replica->identity.id, &replica->pins);

    if (err != QH_OK && err != QH_ENOTFOUND) {
        log_warning("the keys of the peers cannot be read, and are taken from the records: %s "
                    "file=%s/" PINS_FILE "; check the disk",
                    err_message(err), replica->dir);
    }
    transport_set_proofs(replica->transport, NULL, replica->pins.verifier);
}

static void keep_pins(struct replica *replica, const struct pins *pins)
{
    enum qh_err err;

    if (memcmp(pins, &replica->pins, sizeof *pins) == 0) {
        return;
    }
    replica->pins = *pins;
    replica->peers_index = 0; /* makes the next tick judge the open connections again */
    err = pins_store(replica->dir, replica->identity.id, pins);
    if (err != QH_OK) {
        log_error("cannot write the keys of the peers: %s file=%s/" PINS_FILE "; check the disk "
                  "before the node is started again",
                  err_message(err), replica->dir);
    }
}

void replica_pins_prove(struct replica *replica, const struct secret *key)
{
    struct pins pins = replica->pins;

    if (proof_derive(key, &replica->signer, pins.verifier) != QH_OK) {
        replica_log_restart(replica, "there is no locked memory for its keys (ulimit -l)");
    }
    keep_pins(replica, &pins);
    transport_set_proofs(replica->transport, replica->signer, pins.verifier);
}

/* A removed node keeps its pin until it has left the membership. */
void replica_set_pins(struct replica *replica, const struct pins *told)
{
    const struct pins *known = &replica->pins;
    struct pins pins = {0};

    memcpy(pins.verifier, known->verifier, sizeof pins.verifier);
    for (size_t i = 0; i < known->count; i++) {
        uint64_t id = known->list[i].id;

        if (told->count == 0 || pins_find(told, id) != NULL || replica_has_member(replica, id)) {
            pins_add(&pins, id, known->list[i].hash);
        }
    }
    for (size_t i = 0; i < told->count; i++) {
        pins_add(&pins, told->list[i].id, told->list[i].hash);
    }
    keep_pins(replica, &pins);
}

bool replica_has_pin(const struct replica *replica, uint64_t id)
{
    return id == 0 ? replica->pins.count > 0 : pins_find(&replica->pins, id) != NULL;
}

/* A member has no pin if it was removed before there were pins, or if this node has not applied its
 * record yet. The membership of a newcomer is no evidence, because it may be a very old one. */
enum qh_err replica_pins_check(const struct replica *replica, const struct transport_hello *hello)
{
    const uint8_t *pin = pins_find(&replica->pins, hello->id);

    if (replica->pins.count == 0) {
        return QH_OK;
    }
    if (pin == NULL && hello->id == replica->guest.id) {
        pin = replica->guest.node.pin;
    }
    if (pin == NULL) {
        return replica_has_member(replica, replica->raft.id) ? QH_OK : QH_EPEER;
    }
    return memcmp(pin, hello->pin, sizeof hello->pin) == 0 ? QH_OK : QH_EPERM;
}

bool replica_pins_is_keyless(const struct replica *replica, enum transport_channel channel,
                             uint64_t peer)
{
    const struct raft_server *server = members_find(&replica->raft, peer);

    return pins_is_keyless(
        &replica->pins, server != NULL ? replica_net_kind(replica, server) : NODE_KIND_HSM,
        replica->transport != NULL && transport_peer_proved(replica->transport, channel, peer));
}
