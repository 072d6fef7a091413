# Real processes on real disks: the node, the offline tool and the scripts that torment them.
check_PROGRAMS += tests/torture/qh-node
tests_torture_qh_node_SOURCES = \
	tests/torture/node.c tests/torture/node.h \
	tests/torture/node_control.c tests/torture/node_load.c
tests_torture_qh_node_LDADD = $(GLUE_LIBS)

check_PROGRAMS += tests/torture/qh-keys
tests_torture_qh_keys_SOURCES = tests/torture/qh-keys.c
tests_torture_qh_keys_LDADD = $(GLUE_LIBS)

check_PROGRAMS += tests/torture/qh-forge
tests_torture_qh_forge_SOURCES = tests/torture/forge.c
tests_torture_qh_forge_LDADD = $(GLUE_LIBS)

# Drivers of real processes: what they share, then each.
check_LTLIBRARIES += libqh-cluster.la
libqh_cluster_la_SOURCES = \
	tests/torture/cluster.c tests/torture/cluster.h \
	tests/torture/cluster_control.c tests/torture/cluster_wait.c \
	tests/torture/offline.c tests/torture/offline.h \
	tests/torture/writer.c tests/torture/writer.h
libqh_cluster_la_LIBADD = libqh-driver.la $(SODIUM_LIBS)

check_PROGRAMS += tests/torture/qh-torture
tests_torture_qh_torture_SOURCES = \
	tests/torture/torture.c tests/torture/torture.h tests/torture/torture_report.c
tests_torture_qh_torture_LDADD = libqh-cluster.la libqh-base.la $(SODIUM_LIBS)

check_PROGRAMS += tests/torture/qh-faults
tests_torture_qh_faults_SOURCES = \
	tests/torture/faults.c tests/torture/faults.h tests/torture/faults_damage.c \
	tests/torture/faults_disk.c tests/torture/faults_member.c tests/torture/faults_peer.c \
	tests/torture/faults_scenario.c
tests_torture_qh_faults_LDADD = libqh-cluster.la libqh-base.la libqh-test.la $(OPENSSL_LIBS) $(SODIUM_LIBS)

dist_check_SCRIPTS += tests/torture/run-damage.sh tests/torture/run-torture.sh
TESTS += tests/torture/qh-faults tests/torture/run-damage.sh tests/torture/run-torture.sh

# Known keys are searched for on disks and in memory: tests/operate/run-zeroize.sh
check_PROGRAMS += tests/torture/qh-record
tests_torture_qh_record_SOURCES = tests/torture/record.c
tests_torture_qh_record_LDADD = $(GLUE_LIBS)

# The daemon, which lies while it is locked.
check_PROGRAMS += tests/torture/quadhsmd-lying
tests_torture_quadhsmd_lying_SOURCES = src/node/main.c tests/torture/liar.c
tests_torture_quadhsmd_lying_LDADD = $(quadhsmd_LDADD)
tests_torture_quadhsmd_lying_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=replica_reports_tick
