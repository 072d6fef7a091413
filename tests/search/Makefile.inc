# The search for what one person can do alone, and the twin test. The linker puts the functions that
# rig.c, cheap.c and unfix.c declare with WRAPS() in place of the real ones.
check_PROGRAMS += tests/search/qh-search tests/search/qh-twin tests/search/qh-lineage
search_rig = \
	tests/search/cheap.c tests/search/cheap.h \
	tests/search/known.c tests/search/known.h \
	tests/search/loot.c tests/search/loot.h \
	tests/search/message.c tests/search/message.h \
	tests/search/moves.c tests/search/moves.h \
	tests/search/person.c tests/search/person.h \
	tests/search/rig.c tests/search/rig.h \
	tests/search/start.c tests/search/start.h \
	tests/search/survey.c tests/search/survey.h \
	tests/search/unfix.c tests/search/unfix.h \
	tests/search/must.h
tests_search_qh_twin_SOURCES = $(search_rig) \
	tests/search/twin.c \
	tests/search/twin_moves.c tests/search/twin_moves.h \
	tests/search/twin_pair.c tests/search/twin_pair.h
tests_search_qh_twin_LDADD = libqh-client.la $(NODE_LIBS)
tests_search_qh_twin_LDFLAGS = $(tests_search_qh_search_LDFLAGS)
tests_search_qh_lineage_SOURCES = $(search_rig) tests/search/lineage.c
tests_search_qh_lineage_LDADD = $(tests_search_qh_twin_LDADD)
tests_search_qh_lineage_LDFLAGS = $(tests_search_qh_search_LDFLAGS)
tests_search_qh_search_SOURCES = $(search_rig) \
	tests/search/harm.h \
	tests/search/main.c \
	tests/search/oracle.c tests/search/oracle.h \
	tests/search/oracle_keys.c tests/search/oracle_keys.h \
	tests/search/oracle_rights.c tests/search/oracle_rights.h \
	tests/search/search.c tests/search/search.h
tests_search_qh_search_LDADD = libqh-driver.la libqh-client.la $(NODE_LIBS)
tests_search_qh_search_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=approval_gate,--wrap=approval_judge,--wrap=duties_gate,--wrap=invariants_gate \
	-Wl,--wrap=audit_event_put,--wrap=usage_event_describe,--wrap=trash_until_unix_s \
	-Wl,--wrap=object_inherit,--wrap=view_origin_marks,--wrap=witnesses_check_token \
	-Wl,--wrap=change_put,--wrap=parts_have_own_ids,--wrap=parts_remove,--wrap=parts_share \
	-Wl,--wrap=trash_index_next,--wrap=view_named_key_of,--wrap=view_origin_may \
	-Wl,--wrap=clock_monotonic_ms,--wrap=clock_monotonic_ns,--wrap=clock_unix_ms,--wrap=grace_watch \
	-Wl,--wrap=password_check,--wrap=password_make,--wrap=signer_mechanism,--wrap=signer_verify \
	-Wl,--wrap=lineage_add,--wrap=lineage_read,--wrap=pki_cert_life,--wrap=pki_fingerprint \
	-Wl,--wrap=pki_issue_client,--wrap=pki_issue_node,--wrap=pki_issue_witness,--wrap=pki_cert_valid \
	-Wl,--wrap=pthread_create,--wrap=urcu_memb_call_rcu,--wrap=urcu_memb_synchronize_rcu \
	-Wl,--wrap=replica_stores,--wrap=replica_may_take_over \
	-Wl,--wrap=replica_hears,--wrap=replica_hears_unlocked,--wrap=replica_propose \
	-Wl,--wrap=replica_hears_serving \
	-Wl,--wrap=replica_status,--wrap=replica_own_status,--wrap=replica_store \
	-Wl,--wrap=basis_is_no,--wrap=control_is_alone,--wrap=control_is_sole_voter \
	-Wl,--wrap=kind_restricts,--wrap=rights_check,--wrap=rights_compare,--wrap=sources_compare \
	-Wl,--wrap=fixed_may,--wrap=limited_refuse,--wrap=limited_require,--wrap=limited_sees \
	-Wl,--wrap=sodium_free,--wrap=sodium_malloc,--wrap=sodium_mlock \
	-Wl,--wrap=usage_queue_push,--wrap=zeroize_wait

dist_check_SCRIPTS += tests/search/run-limited.sh tests/search/run-search.sh tests/search/run-twin.sh
TESTS += tests/search/qh-lineage tests/search/run-limited.sh tests/search/run-search.sh tests/search/run-twin.sh
