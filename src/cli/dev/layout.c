/* The JSON of layout.json. */
#include "cli/dev/dev.h"

json_t *layout_to_json(const struct layout *layout)
{
    json_t *json = json_pack("{s:i, s:[]}", "survivor", layout->survivor, "ports");

    for (unsigned i = 0; i < layout->node_count; i++) {
        const unsigned *ports = layout->ports[i];

        (void)json_array_append_new(json_object_get(json, "ports"),
                                    json_pack("[i, i]", (int)ports[0], (int)ports[1]));
    }
    return json;
}

bool layout_from_json(const json_t *json, struct layout *ret_layout)
{
    const json_t *ports = json_object_get(json, "ports");
    size_t count = json_array_size(ports);
    long long survivor = cli_json_field(json, "survivor");
    struct layout layout = {.node_count = (unsigned)count, .survivor = (int)survivor};

    if ((count != 1 && count != DEV_NODES_QUAD && count != DEV_NODES_MAX) ||
        survivor < LAYOUT_NO_SURVIVOR || survivor >= (long long)DEV_NODES_QUAD ||
        survivor >= (long long)count) {
        return false;
    }
    for (size_t i = 0; i < count * DEV_PORTS; i++) {
        json_int_t port =
            json_integer_value(json_array_get(json_array_get(ports, i / DEV_PORTS), i % DEV_PORTS));

        if (port <= 0 || port > UINT16_MAX) {
            return false;
        }
        layout.ports[i / DEV_PORTS][i % DEV_PORTS] = (unsigned)port;
    }
    *ret_layout = layout;
    return true;
}
