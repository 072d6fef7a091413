# src/node
NODE_LIBS = libqh-node.la libqh-hsm.la libqh-crypto.la libqh-config.la libqh-wire.la $(UNIT_LIBS) \
	$(URCU_LIBS) $(LIBUV_LIBS) $(OPENSSL_LIBS) $(SODIUM_LIBS) $(PROTOBUF_LIBS)
NODE_RIG = tests/unit/fixture/node_fixture.c tests/unit/fixture/node_handlers.c tests/unit/fixture/node_fixture.h tests/unit/fixture/hsm_fixture.h
UNIT_TESTS += tests/unit/wire/test_buffer tests/unit/node/test_dispatch tests/unit/node/view/test_keycache \
	tests/unit/node/port/test_service tests/unit/node/request/test_shape tests/unit/node/port/test_tls_server tests/unit/node/object/test_use \
	tests/unit/node/request/test_workers

tests_unit_node_port_test_service_SOURCES = tests/unit/node/port/test_service.c $(NODE_RIG)
tests_unit_node_port_test_service_LDADD = $(NODE_LIBS)
tests_unit_node_port_test_tls_server_SOURCES = tests/unit/node/port/test_tls_server.c $(NODE_RIG)
tests_unit_node_port_test_tls_server_LDADD = $(NODE_LIBS)

UNIT_TESTS += tests/unit/node/port/test_conn_rest
tests_unit_node_port_test_conn_rest_SOURCES = tests/unit/node/port/test_conn_rest.c $(NODE_RIG)
tests_unit_node_port_test_conn_rest_LDADD = $(NODE_LIBS)

UNIT_TESTS += tests/unit/node/request/test_inbox
THREAD_TESTS += tests/unit/node/request/test_inbox
tests_unit_node_request_test_inbox_SOURCES = tests/unit/node/request/test_inbox.c
tests_unit_node_request_test_inbox_LDADD = $(NODE_LIBS)

UNIT_TESTS += tests/unit/node/port/test_rekey
tests_unit_node_port_test_rekey_SOURCES = tests/unit/node/port/test_rekey.c src/node/port/conn_write.c $(NODE_RIG)
tests_unit_node_port_test_rekey_CPPFLAGS = $(AM_CPPFLAGS) -DCONN_KEY_RECORDS=20u
tests_unit_node_port_test_rekey_LDADD = $(NODE_LIBS)

UNIT_TESTS += tests/unit/node/login/test_login_pending tests/unit/node/login/test_pincache tests/unit/node/jobs/test_sweep
tests_unit_node_login_test_pincache_SOURCES = tests/unit/node/login/test_pincache.c
tests_unit_node_login_test_pincache_LDADD = $(NODE_LIBS)
tests_unit_node_login_test_login_pending_SOURCES = tests/unit/node/login/test_login_pending.c
tests_unit_node_login_test_login_pending_LDADD = $(NODE_LIBS)
tests_unit_node_jobs_test_sweep_SOURCES = tests/unit/node/jobs/test_sweep.c tests/unit/fixture/hsm_fixture.h
tests_unit_node_jobs_test_sweep_LDADD = $(NODE_LIBS)

tests_unit_node_object_test_use_SOURCES = tests/unit/node/object/test_use.c $(NODE_RIG)
tests_unit_node_object_test_use_LDADD = $(NODE_LIBS)
tests_unit_wire_test_buffer_SOURCES = tests/unit/wire/test_buffer.c
tests_unit_wire_test_buffer_LDADD = $(NODE_LIBS)
tests_unit_node_test_dispatch_SOURCES = tests/unit/node/test_dispatch.c tests/unit/node/dispatch_operations.h $(NODE_RIG)
tests_unit_node_test_dispatch_LDADD = $(NODE_LIBS)
tests_unit_node_view_test_keycache_SOURCES = tests/unit/node/view/test_keycache.c $(NODE_RIG)
tests_unit_node_view_test_keycache_LDADD = $(NODE_LIBS)
tests_unit_node_request_test_workers_SOURCES = tests/unit/node/request/test_workers.c $(NODE_RIG)
tests_unit_node_request_test_workers_LDADD = $(NODE_LIBS)
tests_unit_node_request_test_shape_SOURCES = tests/unit/node/request/test_shape.c
tests_unit_node_request_test_shape_LDADD = $(NODE_LIBS)

UNIT_TESTS += tests/unit/node/view/test_view tests/unit/node/view/test_view_bulk tests/unit/node/view/test_view_threads
THREAD_TESTS += tests/unit/node/view/test_view_bulk
VIEW_FIXTURE = tests/unit/fixture/view_fixture.h tests/unit/fixture/hsm_fixture.h tests/unit/fixture/object_fixture.h
tests_unit_node_view_test_view_SOURCES = tests/unit/node/view/test_view.c $(VIEW_FIXTURE)
tests_unit_node_view_test_view_LDADD = $(NODE_LIBS)
tests_unit_node_view_test_view_bulk_SOURCES = tests/unit/node/view/test_view_bulk.c $(VIEW_FIXTURE)
tests_unit_node_view_test_view_bulk_LDADD = $(NODE_LIBS)
tests_unit_node_view_test_view_threads_SOURCES = tests/unit/node/view/test_view_threads.c $(VIEW_FIXTURE)
tests_unit_node_view_test_view_threads_LDADD = $(NODE_LIBS)

UNIT_TESTS += tests/unit/node/object/test_handle_make tests/unit/node/object/test_handle_object \
	tests/unit/node/object/test_handle_wrap_derive
UNIT_TESTS += tests/unit/node/object/test_handle_pq
tests_unit_node_object_test_handle_pq_SOURCES = tests/unit/node/object/test_handle_pq.c $(OBJECT_RIG)
tests_unit_node_object_test_handle_pq_LDADD = $(NODE_LIBS)
OBJECT_RIG = tests/unit/fixture/handler_fixture.c tests/unit/fixture/handler_fixture.h \
	tests/unit/fixture/hsm_fixture.h tests/unit/fixture/object_fixture.h
tests_unit_node_object_test_handle_make_SOURCES = tests/unit/node/object/test_handle_make.c $(OBJECT_RIG)
tests_unit_node_object_test_handle_make_LDADD = $(NODE_LIBS)
tests_unit_node_object_test_handle_object_SOURCES = tests/unit/node/object/test_handle_object.c $(OBJECT_RIG)
tests_unit_node_object_test_handle_object_LDADD = $(NODE_LIBS)

tests_unit_node_object_test_handle_wrap_derive_SOURCES = tests/unit/node/object/test_handle_wrap_derive.c $(OBJECT_RIG)
tests_unit_node_object_test_handle_wrap_derive_LDADD = $(NODE_LIBS)

ADMIN_RIG = tests/unit/fixture/admin_fixture.c tests/unit/fixture/admin_fixture.h tests/unit/fixture/hsm_fixture.h
UNIT_TESTS += tests/unit/node/admin/test_handle_partition tests/unit/node/admin/test_handle_partition_init \
	tests/unit/node/admin/test_handle_join tests/unit/node/login/test_handle_login
tests_unit_node_admin_test_handle_partition_init_SOURCES = tests/unit/node/admin/test_handle_partition_init.c $(ADMIN_RIG)
tests_unit_node_admin_test_handle_partition_init_LDADD = $(NODE_LIBS)
tests_unit_node_admin_test_handle_join_SOURCES = tests/unit/node/admin/test_handle_join.c $(ADMIN_RIG)
tests_unit_node_admin_test_handle_join_LDADD = $(NODE_LIBS)
UNIT_TESTS += tests/unit/node/admin/test_handle_limits
tests_unit_node_admin_test_handle_limits_SOURCES = tests/unit/node/admin/test_handle_limits.c $(ADMIN_RIG)
tests_unit_node_admin_test_handle_limits_LDADD = $(NODE_LIBS)
tests_unit_node_admin_test_handle_partition_SOURCES = tests/unit/node/admin/test_handle_partition.c $(ADMIN_RIG)
tests_unit_node_admin_test_handle_partition_LDADD = $(NODE_LIBS)
tests_unit_node_login_test_handle_login_SOURCES = tests/unit/node/login/test_handle_login.c $(ADMIN_RIG)
tests_unit_node_login_test_handle_login_LDADD = $(NODE_LIBS)

UNIT_TESTS += tests/unit/node/life/test_control_thread
tests_unit_node_life_test_control_thread_SOURCES = tests/unit/node/life/test_control_thread.c
tests_unit_node_life_test_control_thread_LDADD = $(NODE_LIBS)

UNIT_TESTS += tests/unit/node/change/test_change
tests_unit_node_change_test_change_SOURCES = tests/unit/node/change/test_change.c tests/unit/fixture/hsm_fixture.h
tests_unit_node_change_test_change_LDADD = $(NODE_LIBS)
tests_unit_node_change_test_change_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=replica_store,--wrap=replica_status,--wrap=replica_propose \
	-Wl,--wrap=control_is_alone,--wrap=control_wait_begin_barrier,--wrap=control_wait_barrier_done

UNIT_TESTS += tests/unit/node/disk/test_quorum_contact
tests_unit_node_disk_test_quorum_contact_SOURCES = tests/unit/node/disk/test_quorum_contact.c
tests_unit_node_disk_test_quorum_contact_LDADD = $(NODE_LIBS)

UNIT_TESTS += tests/unit/node/disk/test_boot
tests_unit_node_disk_test_boot_SOURCES = tests/unit/node/disk/test_boot.c
tests_unit_node_disk_test_boot_LDADD = $(NODE_LIBS)

UNIT_TESTS += tests/unit/node/test_resources
tests_unit_node_test_resources_SOURCES = tests/unit/node/test_resources.c
tests_unit_node_test_resources_LDADD = $(NODE_LIBS)

UNIT_TESTS += tests/unit/node/port/test_busy_poll
tests_unit_node_port_test_busy_poll_SOURCES = tests/unit/node/port/test_busy_poll.c
tests_unit_node_port_test_busy_poll_LDADD = $(NODE_LIBS)

UNIT_TESTS += tests/unit/node/port/test_connection_quota
tests_unit_node_port_test_connection_quota_SOURCES = tests/unit/node/port/test_connection_quota.c $(NODE_RIG)
tests_unit_node_port_test_connection_quota_LDADD = $(NODE_LIBS)

UNIT_TESTS += tests/unit/node/disk/test_tls_cert tests/unit/node/disk/test_tls_key
tests_unit_node_disk_test_tls_cert_SOURCES = tests/unit/node/disk/test_tls_cert.c
tests_unit_node_disk_test_tls_cert_LDADD = $(NODE_LIBS)
tests_unit_node_disk_test_tls_key_SOURCES = tests/unit/node/disk/test_tls_key.c
tests_unit_node_disk_test_tls_key_LDADD = $(NODE_LIBS)

UNIT_TESTS += tests/unit/crypto/test_backup_file tests/unit/node/admin/test_handle_access tests/unit/node/admin/test_handle_trash \
	tests/unit/node/admin/test_handle_renew tests/unit/node/login/test_handle_role tests/unit/node/disk/test_rekey tests/unit/node/request/test_shape_access
tests_unit_crypto_test_backup_file_SOURCES = tests/unit/crypto/test_backup_file.c
tests_unit_crypto_test_backup_file_LDADD = $(NODE_LIBS)
tests_unit_node_admin_test_handle_access_SOURCES = tests/unit/node/admin/test_handle_access.c $(ADMIN_RIG)
tests_unit_node_admin_test_handle_access_LDADD = $(NODE_LIBS)
tests_unit_node_admin_test_handle_trash_SOURCES = tests/unit/node/admin/test_handle_trash.c $(ADMIN_RIG)
tests_unit_node_admin_test_handle_trash_LDADD = $(NODE_LIBS)
tests_unit_node_admin_test_handle_renew_SOURCES = tests/unit/node/admin/test_handle_renew.c $(ADMIN_RIG)
tests_unit_node_admin_test_handle_renew_LDADD = $(NODE_LIBS)
tests_unit_node_login_test_handle_role_SOURCES = tests/unit/node/login/test_handle_role.c $(ADMIN_RIG)
tests_unit_node_login_test_handle_role_LDADD = $(NODE_LIBS)
tests_unit_node_disk_test_rekey_SOURCES = tests/unit/node/disk/test_rekey.c
tests_unit_node_disk_test_rekey_LDADD = $(NODE_LIBS)
tests_unit_node_disk_test_rekey_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=password_derive
tests_unit_node_request_test_shape_access_SOURCES = tests/unit/node/request/test_shape_access.c
tests_unit_node_request_test_shape_access_LDADD = $(NODE_LIBS)

# The audit trail, from a change to the check of its event.
UNIT_TESTS += tests/unit/node/audit/test_audit
tests_unit_node_audit_test_audit_SOURCES = tests/unit/node/audit/test_audit.c $(ADMIN_RIG)
tests_unit_node_audit_test_audit_LDADD = libqh-cli.la libqh-client.la $(NODE_LIBS) $(CYAML_LIBS)

UNIT_TESTS += tests/unit/node/object/test_handle_kind tests/unit/node/object/test_handle_use_stream tests/unit/node/request/test_streams
THREAD_TESTS += tests/unit/node/object/test_handle_use_stream
tests_unit_node_object_test_handle_kind_SOURCES = tests/unit/node/object/test_handle_kind.c $(OBJECT_RIG)
tests_unit_node_object_test_handle_kind_LDADD = $(NODE_LIBS)
tests_unit_node_object_test_handle_use_stream_SOURCES = tests/unit/node/object/test_handle_use_stream.c $(NODE_RIG)
tests_unit_node_object_test_handle_use_stream_LDADD = $(NODE_LIBS)
tests_unit_node_request_test_streams_SOURCES = tests/unit/node/request/test_streams.c
tests_unit_node_request_test_streams_LDADD = $(NODE_LIBS)

# Control by the owner: users, approvals, rules, unlocking, zeroizing, and what the audit trail says
UNIT_TESTS += tests/unit/node/approval/test_approval tests/unit/node/audit/test_audit_output tests/unit/node/admin/test_handle_rules \
	tests/unit/node/admin/test_handle_unlock tests/unit/node/login/test_handle_user tests/unit/node/admin/test_handle_zeroize tests/unit/node/request/test_rates \
	tests/unit/node/object/test_rules_objects tests/unit/node/disk/test_shred tests/unit/node/usage/test_usage tests/unit/node/usage/test_usage_file
tests_unit_node_approval_test_approval_SOURCES = tests/unit/node/approval/test_approval.c $(ADMIN_RIG)
tests_unit_node_approval_test_approval_LDADD = $(NODE_LIBS)
tests_unit_node_audit_test_audit_output_SOURCES = tests/unit/node/audit/test_audit_output.c tests/unit/fixture/hsm_fixture.h
tests_unit_node_audit_test_audit_output_LDADD = $(NODE_LIBS) $(JANSSON_LIBS)
tests_unit_node_admin_test_handle_rules_SOURCES = tests/unit/node/admin/test_handle_rules.c $(ADMIN_RIG)
tests_unit_node_admin_test_handle_rules_LDADD = $(NODE_LIBS)
tests_unit_node_admin_test_handle_unlock_SOURCES = tests/unit/node/admin/test_handle_unlock.c $(ADMIN_RIG)
tests_unit_node_admin_test_handle_unlock_LDADD = $(NODE_LIBS)
tests_unit_node_login_test_handle_user_SOURCES = tests/unit/node/login/test_handle_user.c $(ADMIN_RIG)
tests_unit_node_login_test_handle_user_LDADD = $(NODE_LIBS)
tests_unit_node_admin_test_handle_zeroize_SOURCES = tests/unit/node/admin/test_handle_zeroize.c $(ADMIN_RIG)
tests_unit_node_admin_test_handle_zeroize_LDADD = $(NODE_LIBS)
tests_unit_node_request_test_rates_SOURCES = tests/unit/node/request/test_rates.c
tests_unit_node_request_test_rates_LDADD = $(NODE_LIBS)
tests_unit_node_object_test_rules_objects_SOURCES = tests/unit/node/object/test_rules_objects.c $(OBJECT_RIG)
tests_unit_node_object_test_rules_objects_LDADD = $(NODE_LIBS)
tests_unit_node_disk_test_shred_SOURCES = tests/unit/node/disk/test_shred.c
tests_unit_node_disk_test_shred_LDADD = $(NODE_LIBS)
tests_unit_node_usage_test_usage_SOURCES = tests/unit/node/usage/test_usage.c $(NODE_RIG)
tests_unit_node_usage_test_usage_LDADD = $(NODE_LIBS)
tests_unit_node_usage_test_usage_file_SOURCES = tests/unit/node/usage/test_usage_file.c tests/unit/fixture/hsm_fixture.h
tests_unit_node_usage_test_usage_file_LDADD = $(NODE_LIBS)
