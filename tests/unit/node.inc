# src/node
NODE_LIBS = libqh-node.la libqh-hsm.la libqh-crypto.la libqh-config.la libqh-wire.la $(UNIT_LIBS) \
	$(URCU_LIBS) $(LIBUV_LIBS) $(OPENSSL_LIBS) $(SODIUM_LIBS) $(PROTOBUF_LIBS)
NODE_RIG = tests/unit/node_rig.c tests/unit/node_rig_handlers.c tests/unit/node_rig.h tests/unit/hsm_fixture.h
UNIT_TESTS += tests/unit/test_wire_buffer tests/unit/test_dispatch tests/unit/test_keycache \
	tests/unit/test_service tests/unit/test_shape tests/unit/test_tls_server tests/unit/test_use \
	tests/unit/test_workers

tests_unit_test_service_SOURCES = tests/unit/test_service.c $(NODE_RIG)
tests_unit_test_service_LDADD = $(NODE_LIBS)
tests_unit_test_tls_server_SOURCES = tests/unit/test_tls_server.c $(NODE_RIG)
tests_unit_test_tls_server_LDADD = $(NODE_LIBS)

UNIT_TESTS += tests/unit/test_conn_rest
tests_unit_test_conn_rest_SOURCES = tests/unit/test_conn_rest.c $(NODE_RIG)
tests_unit_test_conn_rest_LDADD = $(NODE_LIBS)

UNIT_TESTS += tests/unit/test_inbox
THREAD_TESTS += tests/unit/test_inbox
tests_unit_test_inbox_SOURCES = tests/unit/test_inbox.c
tests_unit_test_inbox_LDADD = $(NODE_LIBS)

UNIT_TESTS += tests/unit/test_rekey
tests_unit_test_rekey_SOURCES = tests/unit/test_rekey.c src/node/port/conn_write.c $(NODE_RIG)
tests_unit_test_rekey_CPPFLAGS = $(AM_CPPFLAGS) -DCONN_KEY_RECORDS=20u
tests_unit_test_rekey_LDADD = $(NODE_LIBS)

UNIT_TESTS += tests/unit/test_login_pending tests/unit/test_pincache tests/unit/test_sweep
tests_unit_test_pincache_SOURCES = tests/unit/test_pincache.c
tests_unit_test_pincache_LDADD = $(NODE_LIBS)
tests_unit_test_login_pending_SOURCES = tests/unit/test_login_pending.c
tests_unit_test_login_pending_LDADD = $(NODE_LIBS)
tests_unit_test_sweep_SOURCES = tests/unit/test_sweep.c tests/unit/hsm_fixture.h
tests_unit_test_sweep_LDADD = $(NODE_LIBS)

tests_unit_test_use_SOURCES = tests/unit/test_use.c $(NODE_RIG)
tests_unit_test_use_LDADD = $(NODE_LIBS)
tests_unit_test_wire_buffer_SOURCES = tests/unit/test_wire_buffer.c
tests_unit_test_wire_buffer_LDADD = $(NODE_LIBS)
tests_unit_test_dispatch_SOURCES = tests/unit/test_dispatch.c tests/unit/dispatch_operations.h $(NODE_RIG)
tests_unit_test_dispatch_LDADD = $(NODE_LIBS)
tests_unit_test_keycache_SOURCES = tests/unit/test_keycache.c $(NODE_RIG)
tests_unit_test_keycache_LDADD = $(NODE_LIBS)
tests_unit_test_workers_SOURCES = tests/unit/test_workers.c $(NODE_RIG)
tests_unit_test_workers_LDADD = $(NODE_LIBS)
tests_unit_test_shape_SOURCES = tests/unit/test_shape.c
tests_unit_test_shape_LDADD = $(NODE_LIBS)

UNIT_TESTS += tests/unit/test_view tests/unit/test_view_bulk tests/unit/test_view_threads
THREAD_TESTS += tests/unit/test_view_bulk
VIEW_FIXTURE = tests/unit/view_fixture.h tests/unit/hsm_fixture.h tests/unit/object_fixture.h
tests_unit_test_view_SOURCES = tests/unit/test_view.c $(VIEW_FIXTURE)
tests_unit_test_view_LDADD = $(NODE_LIBS)
tests_unit_test_view_bulk_SOURCES = tests/unit/test_view_bulk.c $(VIEW_FIXTURE)
tests_unit_test_view_bulk_LDADD = $(NODE_LIBS)
tests_unit_test_view_threads_SOURCES = tests/unit/test_view_threads.c $(VIEW_FIXTURE)
tests_unit_test_view_threads_LDADD = $(NODE_LIBS)

UNIT_TESTS += tests/unit/test_handle_make tests/unit/test_handle_object \
	tests/unit/test_handle_underkey
UNIT_TESTS += tests/unit/test_handle_pq
tests_unit_test_handle_pq_SOURCES = tests/unit/test_handle_pq.c $(OBJECT_RIG)
tests_unit_test_handle_pq_LDADD = $(NODE_LIBS)
OBJECT_RIG = tests/unit/object_rig.c tests/unit/object_rig.h \
	tests/unit/hsm_fixture.h tests/unit/object_fixture.h
tests_unit_test_handle_make_SOURCES = tests/unit/test_handle_make.c $(OBJECT_RIG)
tests_unit_test_handle_make_LDADD = $(NODE_LIBS)
tests_unit_test_handle_object_SOURCES = tests/unit/test_handle_object.c $(OBJECT_RIG)
tests_unit_test_handle_object_LDADD = $(NODE_LIBS)

tests_unit_test_handle_underkey_SOURCES = tests/unit/test_handle_underkey.c $(OBJECT_RIG)
tests_unit_test_handle_underkey_LDADD = $(NODE_LIBS)

ADMIN_RIG = tests/unit/admin_rig.c tests/unit/admin_rig.h tests/unit/hsm_fixture.h
UNIT_TESTS += tests/unit/test_handle_partition tests/unit/test_handle_partition_init \
	tests/unit/test_handle_join tests/unit/test_handle_login
tests_unit_test_handle_partition_init_SOURCES = tests/unit/test_handle_partition_init.c $(ADMIN_RIG)
tests_unit_test_handle_partition_init_LDADD = $(NODE_LIBS)
tests_unit_test_handle_join_SOURCES = tests/unit/test_handle_join.c $(ADMIN_RIG)
tests_unit_test_handle_join_LDADD = $(NODE_LIBS)
UNIT_TESTS += tests/unit/test_handle_limits
tests_unit_test_handle_limits_SOURCES = tests/unit/test_handle_limits.c $(ADMIN_RIG)
tests_unit_test_handle_limits_LDADD = $(NODE_LIBS)
tests_unit_test_handle_partition_SOURCES = tests/unit/test_handle_partition.c $(ADMIN_RIG)
tests_unit_test_handle_partition_LDADD = $(NODE_LIBS)
tests_unit_test_handle_login_SOURCES = tests/unit/test_handle_login.c $(ADMIN_RIG)
tests_unit_test_handle_login_LDADD = $(NODE_LIBS)

UNIT_TESTS += tests/unit/test_control_thread
tests_unit_test_control_thread_SOURCES = tests/unit/test_control_thread.c
tests_unit_test_control_thread_LDADD = $(NODE_LIBS)

UNIT_TESTS += tests/unit/test_change
tests_unit_test_change_SOURCES = tests/unit/test_change.c tests/unit/hsm_fixture.h
tests_unit_test_change_LDADD = $(NODE_LIBS)
tests_unit_test_change_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=replica_store,--wrap=replica_status,--wrap=replica_propose \
	-Wl,--wrap=control_is_alone,--wrap=control_wait_begin_barrier,--wrap=control_wait_barrier_done

UNIT_TESTS += tests/unit/test_heard
tests_unit_test_heard_SOURCES = tests/unit/test_heard.c
tests_unit_test_heard_LDADD = $(NODE_LIBS)

UNIT_TESTS += tests/unit/test_boot
tests_unit_test_boot_SOURCES = tests/unit/test_boot.c
tests_unit_test_boot_LDADD = $(NODE_LIBS)

UNIT_TESTS += tests/unit/test_resources
tests_unit_test_resources_SOURCES = tests/unit/test_resources.c
tests_unit_test_resources_LDADD = $(NODE_LIBS)

UNIT_TESTS += tests/unit/test_lookout
tests_unit_test_lookout_SOURCES = tests/unit/test_lookout.c
tests_unit_test_lookout_LDADD = $(NODE_LIBS)

UNIT_TESTS += tests/unit/test_shares
tests_unit_test_shares_SOURCES = tests/unit/test_shares.c $(NODE_RIG)
tests_unit_test_shares_LDADD = $(NODE_LIBS)

UNIT_TESTS += tests/unit/test_node_cert tests/unit/test_node_key
tests_unit_test_node_cert_SOURCES = tests/unit/test_node_cert.c
tests_unit_test_node_cert_LDADD = $(NODE_LIBS)
tests_unit_test_node_key_SOURCES = tests/unit/test_node_key.c
tests_unit_test_node_key_LDADD = $(NODE_LIBS)

UNIT_TESTS += tests/unit/test_backup_file tests/unit/test_handle_access tests/unit/test_handle_kept \
	tests/unit/test_handle_renew tests/unit/test_handle_role tests/unit/test_node_rekey tests/unit/test_shape_access
tests_unit_test_backup_file_SOURCES = tests/unit/test_backup_file.c
tests_unit_test_backup_file_LDADD = $(NODE_LIBS)
tests_unit_test_handle_access_SOURCES = tests/unit/test_handle_access.c $(ADMIN_RIG)
tests_unit_test_handle_access_LDADD = $(NODE_LIBS)
tests_unit_test_handle_kept_SOURCES = tests/unit/test_handle_kept.c $(ADMIN_RIG)
tests_unit_test_handle_kept_LDADD = $(NODE_LIBS)
tests_unit_test_handle_renew_SOURCES = tests/unit/test_handle_renew.c $(ADMIN_RIG)
tests_unit_test_handle_renew_LDADD = $(NODE_LIBS)
tests_unit_test_handle_role_SOURCES = tests/unit/test_handle_role.c $(ADMIN_RIG)
tests_unit_test_handle_role_LDADD = $(NODE_LIBS)
tests_unit_test_node_rekey_SOURCES = tests/unit/test_node_rekey.c
tests_unit_test_node_rekey_LDADD = $(NODE_LIBS)
tests_unit_test_node_rekey_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=password_derive
tests_unit_test_shape_access_SOURCES = tests/unit/test_shape_access.c
tests_unit_test_shape_access_LDADD = $(NODE_LIBS)

# The audit trail, from a change to the check of its event.
UNIT_TESTS += tests/unit/test_audit
tests_unit_test_audit_SOURCES = tests/unit/test_audit.c $(ADMIN_RIG)
tests_unit_test_audit_LDADD = libqh-cli.la libqh-client.la $(NODE_LIBS) $(CYAML_LIBS)

UNIT_TESTS += tests/unit/test_handle_kind tests/unit/test_handle_long tests/unit/test_long_uses
THREAD_TESTS += tests/unit/test_handle_long
tests_unit_test_handle_kind_SOURCES = tests/unit/test_handle_kind.c $(OBJECT_RIG)
tests_unit_test_handle_kind_LDADD = $(NODE_LIBS)
tests_unit_test_handle_long_SOURCES = tests/unit/test_handle_long.c $(NODE_RIG)
tests_unit_test_handle_long_LDADD = $(NODE_LIBS)
tests_unit_test_long_uses_SOURCES = tests/unit/test_long_uses.c
tests_unit_test_long_uses_LDADD = $(NODE_LIBS)

# Control by the owner: users, approvals, rules, unlocking, zeroizing, and what the audit trail says
UNIT_TESTS += tests/unit/test_approval tests/unit/test_audit_output tests/unit/test_handle_rules \
	tests/unit/test_handle_unlock tests/unit/test_handle_user tests/unit/test_handle_zeroize tests/unit/test_rates \
	tests/unit/test_rules_objects tests/unit/test_shred tests/unit/test_uses tests/unit/test_uses_file
tests_unit_test_approval_SOURCES = tests/unit/test_approval.c $(ADMIN_RIG)
tests_unit_test_approval_LDADD = $(NODE_LIBS)
tests_unit_test_audit_output_SOURCES = tests/unit/test_audit_output.c tests/unit/hsm_fixture.h
tests_unit_test_audit_output_LDADD = $(NODE_LIBS) $(JANSSON_LIBS)
tests_unit_test_handle_rules_SOURCES = tests/unit/test_handle_rules.c $(ADMIN_RIG)
tests_unit_test_handle_rules_LDADD = $(NODE_LIBS)
tests_unit_test_handle_unlock_SOURCES = tests/unit/test_handle_unlock.c $(ADMIN_RIG)
tests_unit_test_handle_unlock_LDADD = $(NODE_LIBS)
tests_unit_test_handle_user_SOURCES = tests/unit/test_handle_user.c $(ADMIN_RIG)
tests_unit_test_handle_user_LDADD = $(NODE_LIBS)
tests_unit_test_handle_zeroize_SOURCES = tests/unit/test_handle_zeroize.c $(ADMIN_RIG)
tests_unit_test_handle_zeroize_LDADD = $(NODE_LIBS)
tests_unit_test_rates_SOURCES = tests/unit/test_rates.c
tests_unit_test_rates_LDADD = $(NODE_LIBS)
tests_unit_test_rules_objects_SOURCES = tests/unit/test_rules_objects.c $(OBJECT_RIG)
tests_unit_test_rules_objects_LDADD = $(NODE_LIBS)
tests_unit_test_shred_SOURCES = tests/unit/test_shred.c
tests_unit_test_shred_LDADD = $(NODE_LIBS)
tests_unit_test_uses_SOURCES = tests/unit/test_uses.c $(NODE_RIG)
tests_unit_test_uses_LDADD = $(NODE_LIBS)
tests_unit_test_uses_file_SOURCES = tests/unit/test_uses_file.c tests/unit/hsm_fixture.h
tests_unit_test_uses_file_LDADD = $(NODE_LIBS)
