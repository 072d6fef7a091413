# quadhsm-chaos, which does faults on real clusters: all but its main function in a library, so that
# tests can link it.
noinst_LIBRARIES += libqh-chaos.a
libqh_chaos_a_SOURCES = \
	src/chaos/conduct.c src/chaos/conduct.h src/chaos/conduct_types.h \
	src/chaos/connection.c src/chaos/connection.h \
	src/chaos/contact.c src/chaos/contact.h \
	src/chaos/disk.c \
	src/chaos/dns.c \
	src/chaos/fault.c src/chaos/fault.h \
	src/chaos/firewall.c src/chaos/firewall.h \
	src/chaos/agent.c src/chaos/agent.h \
	src/chaos/judge.c src/chaos/judge.h \
	src/chaos/kinds.h \
	src/chaos/network.c \
	src/chaos/plan.c src/chaos/plan.h \
	src/chaos/program.c src/chaos/program.h \
	src/chaos/queue.c src/chaos/queue.h \
	src/chaos/rebuild.c src/chaos/rebuild.h \
	src/chaos/record.c src/chaos/record.h \
	src/chaos/replace.c \
	src/chaos/site.c src/chaos/site.h \
	src/chaos/task.c src/chaos/task.h \
	src/chaos/workload.c src/chaos/workload.h \
	src/chaos/wrongclock.c

bin_PROGRAMS += quadhsm-chaos
quadhsm_chaos_SOURCES = src/chaos/main.c
quadhsm_chaos_LDADD = $(CHAOS_LIBS)
dist_man_MANS += doc/man/quadhsm-chaos.1
