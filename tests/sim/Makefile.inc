# The cluster simulator. A campaign: make sim SEEDS=100000
check_PROGRAMS += tests/sim/qh-sim
tests_sim_qh_sim_SOURCES = \
	tests/sim/arena.c tests/sim/arena.h \
	tests/sim/away.c tests/sim/away.h \
	tests/sim/check.c tests/sim/check.h \
	tests/sim/client.c tests/sim/client.h \
	tests/sim/disk.c tests/sim/disk.h \
	tests/sim/drains.c tests/sim/drains.h \
	tests/sim/faults.c tests/sim/faults.h \
	tests/sim/leadership.c tests/sim/leadership.h \
	tests/sim/liar.c tests/sim/liar.h \
	tests/sim/main.c \
	tests/sim/model.c tests/sim/model.h \
	tests/sim/net.c tests/sim/net.h \
	tests/sim/note.c tests/sim/note.h tests/sim/node.c tests/sim/node.h \
	tests/sim/node_types.h \
	tests/sim/olddisk.c tests/sim/olddisk.h \
	tests/sim/paths.c tests/sim/paths.h \
	tests/sim/process.c tests/sim/process.h \
	tests/sim/entry_mac.c tests/sim/entry_mac.h \
	tests/sim/majority.c tests/sim/majority.h \
	tests/sim/reports.c tests/sim/reports.h \
	tests/sim/restored.c tests/sim/restored.h \
	tests/sim/roles.c tests/sim/roles.h \
	tests/sim/run.c tests/sim/run.h \
	tests/sim/scenario.c tests/sim/scenario.h \
	tests/sim/scenario_lead.c tests/sim/scenario_private.h \
	tests/sim/scenario_restored.c tests/sim/scenario_standbys.c \
	tests/sim/space.c tests/sim/space.h \
	tests/sim/stall.c tests/sim/stall.h \
	tests/sim/steer.c tests/sim/steer.h \
	tests/sim/world.c tests/sim/world.h
tests_sim_qh_sim_LDADD = $(GLUE_LIBS)

dist_check_SCRIPTS += tests/sim/run-sim.sh
TESTS += tests/sim/run-sim.sh

# Many short histories find other things than a few long ones, which run-sim.sh has.
SEEDS = 1000
SIM_SECONDS = 12
.PHONY: sim
sim: tests/sim/qh-sim$(EXEEXT)
	tests/sim/qh-sim$(EXEEXT) --seeds $(SEEDS) --seconds $(SIM_SECONDS)
