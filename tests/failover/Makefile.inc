# The simulator of the client's failover policy. A campaign: make sim-failover FAILOVER_SEEDS=20
check_PROGRAMS += tests/failover/qh-sim-failover
tests_failover_qh_sim_failover_SOURCES = \
	tests/failover/client.c tests/failover/client.h \
	tests/failover/cluster.c tests/failover/cluster.h \
	tests/failover/events.c tests/failover/events.h \
	tests/failover/main.c \
	tests/failover/scenario.c tests/failover/scenario.h
tests_failover_qh_sim_failover_LDADD = libqh-node.a $(CLIENT_LIBS) -lm

dist_check_SCRIPTS += tests/failover/run-sim.sh
TESTS += tests/failover/run-sim.sh

.PHONY: sim-failover
sim-failover: tests/failover/qh-sim-failover$(EXEEXT)
	$(srcdir)/tests/failover/run-sim.sh
