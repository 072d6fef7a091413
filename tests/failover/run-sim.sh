#!/bin/sh
# Runs each scenario of the failover simulator with FAILOVER_SEEDS seeds. QH_SEED chooses other seeds.
exec "${top_builddir:-.}/tests/failover/qh-sim-failover" $((${QH_SEED:-0} * 10000 + 1)) "${FAILOVER_SEEDS:-1}"
