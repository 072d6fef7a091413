# An engine for a scenario: podman with runc, which also answers to the name docker. Sourced by bash, not run.
# shellcheck shell=bash
# shellcheck source=tests/containers/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
# shellcheck source=tests/lib/guide.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/guide.sh"
need podman runc iptables curl

# podman's default limits are above the hard limits of some machines. The only name server is that of the first network.
# podman knows no registry, so a short name means a local image.
engine_open() {
    local network='dns_servers = ["10.89.0.1"]'

    [ -z "${online-}" ] || network='netns = "host"'
    unset CONTAINER_HOST QH_ENGINE QH_BASE_IMAGE QH_IMAGE QH_NETWORK
    export CONTAINERS_CONF=$work/containers.conf
    cat >"$CONTAINERS_CONF" <<END
[containers]
cgroups = "disabled"
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
$network
log_driver = "k8s-file"
[network]
network_backend = "cni"
network_config_dir = "/run/networks"
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
runtime = "runc"
runtime_supports_nocgroup = ["runc"]
runtimes = {runc = ["$work/runc"]}
END
    machine_cover && mount -t tmpfs tmpfs /etc/containers/registries.conf.d && file_cover /etc/containers/registries.conf '' &&
        mkdir "$work/path" && ln -s "$(command -v podman)" "$work/path/docker" && PATH=$work/path:$PATH
}

engine_start() { image_make && engine_open; }
