# raft-glue: proofs of entries, and the hash over the store
UNIT_TESTS += tests/unit/raft-glue/test_guard_mac tests/unit/raft-glue/test_store_digest
tests_unit_raft_glue_test_guard_mac_SOURCES = tests/unit/raft-glue/test_guard_mac.c $(SCRIPTED)
tests_unit_raft_glue_test_guard_mac_LDADD = $(GUARD_LIBS) $(SODIUM_LIBS)
tests_unit_raft_glue_test_store_digest_SOURCES = tests/unit/raft-glue/test_store_digest.c tests/unit/fixture/store_fixture.h
tests_unit_raft_glue_test_store_digest_LDADD = $(UNIT_LIBS) $(SODIUM_LIBS)
UNIT_TESTS += tests/unit/raft-glue/test_propose_leader
tests_unit_raft_glue_test_propose_leader_SOURCES = tests/unit/raft-glue/test_propose_leader.c tests/unit/fixture/propose_fixture.h
tests_unit_raft_glue_test_propose_leader_LDADD = $(UNIT_LIBS)

UNIT_TESTS += tests/unit/raft-glue/disk/test_scrub
tests_unit_raft_glue_disk_test_scrub_SOURCES = tests/unit/raft-glue/disk/test_scrub.c
tests_unit_raft_glue_disk_test_scrub_LDADD = $(UNIT_LIBS) $(LIBUV_LIBS)
