# The folders mirror those of the sources. All files test_*.c of a folder are one program, "unit". To
# add a file, end it with TEST_MAIN() of tests/lib/test.h, and list it in its folder's block.
#
# A fixture or a test may define a function of the product, or wrap it (TEST_WRAPS). That holds
# for the whole program.
UNIT_TESTS =
check_PROGRAMS += $(UNIT_TESTS)
TESTS += $(UNIT_TESTS)

CLIENT_TEST_LIBS = libqh-test.la libqh-client.la $(HSM_LIBS) $(CHECK_LIBS) $(JANSSON_LIBS)
CLI_TEST_LIBS = libqh-cli.a libqh-health.a $(CLIENT_TEST_LIBS)
NODE_TEST_LIBS = libqh-test.la $(NODE_LIBS) $(CHECK_LIBS) $(JANSSON_LIBS)

# The descriptors bring all of the node into a program, also the files with the functions that these
# fixtures define. The linker takes the first definition, which is the fixture's.
FIXTURE_FIRST = -Wl,--allow-multiple-definition
ADMIN_FIXTURE_WRAPS = \
	-Wl,--wrap=replica_store \
	-Wl,--wrap=replica_propose \
	-Wl,--wrap=replica_abandon \
	-Wl,--wrap=replica_set_address \
	-Wl,--wrap=replica_has_member \
	-Wl,--wrap=replica_status,--wrap=replica_own_status \
	-Wl,--wrap=replica_stores,--wrap=replica_may_take_over \
	-Wl,--wrap=replica_hears_unlocked,--wrap=replica_hears_serving \
	-Wl,--wrap=replica_hears \
	-Wl,--wrap=replica_compact_key \
	-Wl,--wrap=replica_tell_ended
CLIENT_FIXTURE = tests/unit/fixture/client_fixture.c \
	tests/unit/fixture/client_peer.c \
	tests/unit/fixture/steady_clock.c
STEADY_CLOCK_WRAPS = \
	-Wl,--wrap=clock_monotonic_ms \
	-Wl,--wrap=clock_monotonic_ns \
	-Wl,--wrap=condition_wait_until \
	-Wl,--wrap=semaphore_wait_until \
	-Wl,--wrap=thread_sleep_us
NODE_FIXTURE = tests/unit/fixture/node_fixture.c tests/unit/fixture/node_fixture_client.c
PKCS11_CALLS = tests/unit/fixture/pkcs11_args.c \
	tests/unit/fixture/pkcs11_calls.c \
	tests/unit/fixture/pkcs11_codes.c
POCKET = tests/unit/fixture/pocket_cluster.c \
	tests/unit/fixture/pocket_objects.c \
	tests/unit/fixture/pocket_wrap_derive.c
EXTRA_DIST += tests/unit/fixture tests/lib/raftdir.h tests/lib/raw_peer.h tests/lib/transport_fixture.h

UNIT_TESTS += tests/unit/base/unit
tests_unit_base_unit_SOURCES = \
	tests/unit/base/test_array.c \
	tests/unit/base/test_base64.c \
	tests/unit/base/test_buffer.c \
	tests/unit/base/test_bytes.c \
	tests/unit/base/test_clock.c \
	tests/unit/base/test_clocks.c \
	tests/unit/base/test_distance.c \
	tests/unit/base/test_duration.c \
	tests/unit/base/test_err.c \
	tests/unit/base/test_histogram.c \
	tests/unit/base/test_host.c \
	tests/unit/base/test_html.c \
	tests/unit/base/test_log.c \
	tests/unit/base/test_node_kind.c \
	tests/unit/base/test_number.c \
	tests/unit/base/test_paste.c \
	tests/unit/base/test_promtext.c \
	tests/unit/base/test_resolver.c \
	tests/unit/base/test_role.c \
	tests/unit/base/test_secret.c \
	tests/unit/base/test_spin.c \
	tests/unit/base/test_tags.c \
	tests/unit/base/test_text.c \
	tests/unit/base/test_utf8.c \
	tests/unit/fixture/fake_clock.c \
	tests/unit/fixture/name_server.c
tests_unit_base_unit_LDADD = libqh-promtext.a $(CLIENT_TEST_LIBS)
tests_unit_base_unit_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=clock_monotonic_ms \
	-Wl,--wrap=socket_look_up

UNIT_TESTS += tests/unit/base/os/unit
tests_unit_base_os_unit_SOURCES = \
	tests/unit/base/os/test_arguments.c \
	tests/unit/base/os/test_cgroup.c \
	tests/unit/base/os/test_file.c \
	tests/unit/base/os/test_folder.c \
	tests/unit/base/os/test_fork.c \
	tests/unit/base/os/test_ip_socket.c \
	tests/unit/base/os/test_log_journal.c \
	tests/unit/base/os/test_log_relay.c \
	tests/unit/base/os/test_pipe.c \
	tests/unit/base/os/test_process.c \
	tests/unit/base/os/test_process_run.c \
	tests/unit/base/os/test_process_run_all.c \
	tests/unit/base/os/test_socket.c \
	tests/unit/base/os/test_ssh.c \
	tests/unit/base/os/test_system.c \
	tests/unit/base/os/test_thread.c
tests_unit_base_os_unit_LDADD = $(CLIENT_TEST_LIBS)

UNIT_TESTS += tests/unit/cli/unit
tests_unit_cli_unit_SOURCES = \
	tests/unit/cli/test_manual.c \
	tests/unit/cli/test_main.c
tests_unit_cli_unit_LDADD = $(CLI_TEST_LIBS)
EXTRA_tests_unit_cli_unit_DEPENDENCIES = quadhsm$(EXEEXT)

UNIT_TESTS += tests/unit/cli/access/unit
tests_unit_cli_access_unit_SOURCES = \
	tests/unit/cli/access/test_access.c \
	tests/unit/cli/access/test_credentials.c \
	tests/unit/cli/access/test_https.c
tests_unit_cli_access_unit_LDADD = $(CLI_TEST_LIBS)

UNIT_TESTS += tests/unit/cli/backup/unit
tests_unit_cli_backup_unit_SOURCES = \
	tests/unit/cli/backup/test_backup_make.c
tests_unit_cli_backup_unit_LDADD = $(CLI_TEST_LIBS)

UNIT_TESTS += tests/unit/cli/offsite/unit
tests_unit_cli_offsite_unit_SOURCES = \
	tests/unit/cli/offsite/test_copies.c \
	tests/unit/cli/offsite/test_rclone_text.c
tests_unit_cli_offsite_unit_LDADD = $(CLI_TEST_LIBS)

UNIT_TESTS += tests/unit/cli/bench/unit
tests_unit_cli_bench_unit_SOURCES = \
	tests/unit/cli/bench/test_latency.c
tests_unit_cli_bench_unit_LDADD = $(CLI_TEST_LIBS)

UNIT_TESTS += tests/unit/cli/checkup/unit
tests_unit_cli_checkup_unit_SOURCES = \
	tests/unit/cli/checkup/test_nodes.c
tests_unit_cli_checkup_unit_LDADD = $(CLI_TEST_LIBS)

UNIT_TESTS += tests/unit/cli/core/unit
tests_unit_cli_core_unit_SOURCES = \
	tests/unit/cli/core/test_control.c \
	tests/unit/cli/core/test_pace.c \
	tests/unit/cli/core/test_share_input.c \
	tests/unit/cli/core/test_typed.c \
	tests/unit/cli/core/test_unreached.c
tests_unit_cli_core_unit_LDADD = $(CLI_TEST_LIBS)

UNIT_TESTS += tests/unit/cli/deploy/unit
tests_unit_cli_deploy_unit_SOURCES = \
	tests/unit/cli/deploy/plan_fixture.h \
	tests/unit/cli/deploy/test_builds.c \
	tests/unit/cli/deploy/test_deploy_controls.c \
	tests/unit/cli/deploy/test_deploy_listen.c \
	tests/unit/cli/deploy/test_deploy_endpoints.c \
	tests/unit/cli/deploy/test_deploy_packages.c \
	tests/unit/cli/deploy/test_deploy_plan.c \
	tests/unit/cli/deploy/test_deploy_rules.c \
	tests/unit/cli/deploy/test_edits.c \
	tests/unit/cli/deploy/test_guard.c \
	tests/unit/cli/deploy/test_job.c \
	tests/unit/cli/deploy/test_model.c \
	tests/unit/cli/deploy/test_ssh.c \
	tests/unit/cli/deploy/test_survivors.c \
	tests/unit/fixture/name_server.c
tests_unit_cli_deploy_unit_LDADD = $(CLI_TEST_LIBS)
tests_unit_cli_deploy_unit_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=socket_look_up

UNIT_TESTS += tests/unit/cli/keyfile/unit
tests_unit_cli_keyfile_unit_SOURCES = \
	tests/unit/cli/keyfile/test_keyfile.c \
	tests/unit/cli/keyfile/test_keyfile_causes.c \
	tests/unit/cli/keyfile/test_keyfile_fields.c \
	tests/unit/cli/keyfile/test_keyfile_forms.c \
	tests/unit/cli/keyfile/test_keyfile_secrets.c
tests_unit_cli_keyfile_unit_LDADD = $(CLI_TEST_LIBS)

UNIT_TESTS += tests/unit/cli/login/unit
tests_unit_cli_login_unit_SOURCES = \
	tests/unit/cli/login/test_signer.c \
	tests/unit/cli/login/test_ticket_file.c
tests_unit_cli_login_unit_LDADD = $(CLI_TEST_LIBS)

UNIT_TESTS += tests/unit/cli/object/unit
tests_unit_cli_object_unit_SOURCES = \
	tests/unit/cli/object/test_keyfind.c \
	tests/unit/cli/object/test_keyinfo.c \
	tests/unit/cli/object/test_keyplan.c \
	tests/unit/cli/object/test_keyref.c \
	tests/unit/cli/object/test_trash.c \
	$(CLIENT_FIXTURE)
tests_unit_cli_object_unit_LDADD = $(CLI_TEST_LIBS)
tests_unit_cli_object_unit_LDFLAGS = $(AM_LDFLAGS) $(STEADY_CLOCK_WRAPS)

UNIT_TESTS += tests/unit/cli/partition/unit
tests_unit_cli_partition_unit_SOURCES = \
	tests/unit/cli/partition/test_rules_text.c
tests_unit_cli_partition_unit_LDADD = $(CLI_TEST_LIBS)

UNIT_TESTS += tests/unit/cli/status/unit
tests_unit_cli_status_unit_SOURCES = \
	tests/unit/cli/status/test_check.c \
	tests/unit/cli/status/test_faults.c \
	tests/unit/cli/status/test_status_view.c
tests_unit_cli_status_unit_LDADD = $(CLI_TEST_LIBS)

UNIT_TESTS += tests/unit/cli/support/unit
tests_unit_cli_support_unit_SOURCES = \
	tests/unit/cli/support/test_support_bundle.c \
	tests/unit/cli/support/test_tarball.c
tests_unit_cli_support_unit_LDADD = $(CLI_TEST_LIBS)

UNIT_TESTS += tests/unit/cli/term/unit
tests_unit_cli_term_unit_SOURCES = \
	tests/unit/cli/term/test_options.c \
	tests/unit/cli/term/test_output.c \
	tests/unit/cli/term/test_password.c
tests_unit_cli_term_unit_LDADD = $(CLI_TEST_LIBS)

UNIT_TESTS += tests/unit/cli/use/unit
tests_unit_cli_use_unit_SOURCES = \
	tests/unit/cli/use/test_use.c
tests_unit_cli_use_unit_LDADD = $(CLI_TEST_LIBS)

UNIT_TESTS += tests/unit/client/api/unit
tests_unit_client_api_unit_SOURCES = \
	tests/unit/client/api/test_attribute.c \
	tests/unit/client/api/test_encapsulate.c \
	tests/unit/client/api/test_parameter_set.c \
	tests/unit/client/api/test_serving.c \
	tests/unit/client/api/test_token.c \
	tests/unit/client/api/test_use_many.c \
	tests/unit/client/api/test_use_stream.c \
	tests/unit/client/api/test_wrap_derive.c \
	tests/unit/fixture/item_peers.c tests/unit/fixture/item_peers.h \
	$(CLIENT_FIXTURE)
tests_unit_client_api_unit_LDADD = libqh-pkcs11.la $(CLIENT_TEST_LIBS)
tests_unit_client_api_unit_LDFLAGS = $(AM_LDFLAGS) $(STEADY_CLOCK_WRAPS)

UNIT_TESTS += tests/unit/client/call/unit
tests_unit_client_call_unit_SOURCES = \
	tests/unit/client/call/test_behind.c \
	tests/unit/client/call/test_call.c \
	tests/unit/client/call/test_call_slow.c \
	tests/unit/client/call/test_mark.c \
	tests/unit/client/call/test_overdue.c \
	tests/unit/client/call/test_overload.c \
	tests/unit/client/call/test_queue.c \
	tests/unit/client/call/test_reason.c \
	tests/unit/client/call/test_refused.c \
	tests/unit/client/call/test_steady_clock.c \
	$(CLIENT_FIXTURE)
tests_unit_client_call_unit_LDADD = $(CLIENT_TEST_LIBS)
tests_unit_client_call_unit_LDFLAGS = $(AM_LDFLAGS) $(STEADY_CLOCK_WRAPS)

UNIT_TESTS += tests/unit/client/cluster/unit
tests_unit_client_cluster_unit_SOURCES = \
	tests/unit/client/cluster/test_avoid.c \
	tests/unit/client/cluster/test_endpoints.c \
	tests/unit/client/cluster/test_greeting.c \
	tests/unit/client/cluster/test_lookup.c \
	tests/unit/client/cluster/test_process.c \
	tests/unit/client/cluster/test_renewal.c \
	tests/unit/client/cluster/test_reread.c \
	tests/unit/client/cluster/test_scout.c \
	tests/unit/client/cluster/test_seeds.c \
	$(CLIENT_FIXTURE) \
	tests/unit/fixture/name_server.c \
	src/client/cluster/renewal.c
tests_unit_client_cluster_unit_LDADD = $(CLIENT_TEST_LIBS)
tests_unit_client_cluster_unit_LDFLAGS = $(AM_LDFLAGS) $(STEADY_CLOCK_WRAPS) -Wl,--wrap=socket_look_up
tests_unit_client_cluster_unit_CPPFLAGS = $(AM_CPPFLAGS) -DRENEWAL_LOOK_MS=0u -DRENEWAL_SETTLE_S=0u

UNIT_TESTS += tests/unit/client/core/unit
tests_unit_client_core_unit_SOURCES = \
	tests/unit/client/core/test_allowed.c \
	tests/unit/client/core/test_error.c \
	tests/unit/client/core/test_notice.c
tests_unit_client_core_unit_LDADD = libqh-pkcs11.la $(CLIENT_TEST_LIBS)

UNIT_TESTS += tests/unit/client/net/unit
tests_unit_client_net_unit_SOURCES = \
	tests/unit/client/net/test_probe_channel.c \
	tests/unit/client/net/test_shared_channel.c \
	tests/unit/fixture/client_peer.c
tests_unit_client_net_unit_LDADD = $(CLIENT_TEST_LIBS)
tests_unit_client_net_unit_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=semaphore_wait_until \
	-Wl,--wrap=clock_monotonic_ns \
	-Wl,--wrap=channel_may_wait

UNIT_TESTS += tests/unit/client/policy/unit
tests_unit_client_policy_unit_SOURCES = \
	tests/unit/client/policy/test_budget.c \
	tests/unit/client/policy/test_classify.c \
	tests/unit/client/policy/test_crowd.c \
	tests/unit/client/policy/test_failover.c \
	tests/unit/client/policy/test_focus.c \
	tests/unit/client/policy/test_health.c \
	tests/unit/client/policy/test_hedge.c \
	tests/unit/client/policy/test_portion.c \
	tests/unit/client/policy/test_rank.c \
	tests/unit/client/policy/test_refusal.c \
	tests/unit/client/policy/test_report.c \
	tests/unit/client/policy/test_window.c \
	tests/unit/fixture/backup_fixture.h \
	tests/unit/fixture/balancer_fixture.h
tests_unit_client_policy_unit_LDADD = $(CLIENT_TEST_LIBS)

UNIT_TESTS += tests/unit/client/queue/unit
tests_unit_client_queue_unit_SOURCES = \
	tests/unit/client/queue/test_crash.c \
	tests/unit/client/queue/test_queue.c \
	tests/unit/fixture/item_peers.c tests/unit/fixture/item_peers.h \
	$(CLIENT_FIXTURE)
tests_unit_client_queue_unit_LDADD = $(CLIENT_TEST_LIBS)
tests_unit_client_queue_unit_LDFLAGS = $(AM_LDFLAGS) $(STEADY_CLOCK_WRAPS) -Wl,--wrap=shared_channel_poll

UNIT_TESTS += tests/unit/config/unit
tests_unit_config_unit_SOURCES = \
	tests/unit/config/test_address.c \
	tests/unit/config/test_client_config.c \
	tests/unit/config/test_conf.c \
	tests/unit/config/test_deploy_config.c \
	tests/unit/config/test_deploy_settings.c \
	tests/unit/config/test_founding_file.c \
	tests/unit/config/test_gateway_config.c \
	tests/unit/config/test_keys.c \
	tests/unit/config/test_node_config.c
if NODE
tests_unit_config_unit_SOURCES += tests/unit/config/test_documented.c
tests_unit_config_unit_LDADD = libqh-chaos.a $(CLIENT_TEST_LIBS)
else
tests_unit_config_unit_LDADD = $(CLIENT_TEST_LIBS)
endif

if RSA8
UNIT_TESTS += tests/unit/crypto/avx2/unit
tests_unit_crypto_avx2_unit_SOURCES = tests/unit/crypto/avx2/test_rsa8_math.c
tests_unit_crypto_avx2_unit_LDADD = $(CLIENT_TEST_LIBS)
tests_unit_crypto_avx2_unit_CFLAGS = $(AM_CFLAGS) -mavx2 $(KERNEL_CFLAGS)

UNIT_TESTS += tests/unit/crypto/avx512/unit
tests_unit_crypto_avx512_unit_SOURCES = \
	tests/unit/crypto/avx512/test_p256x8_avx512f.c \
	tests/unit/crypto/avx512/test_p256x8_math.c \
	tests/unit/crypto/avx512/test_rsa8_2048.c \
	tests/unit/crypto/avx512/test_rsa8_3072.c \
	tests/unit/crypto/avx512/test_rsa8_4096.c \
	tests/unit/crypto/avx512/test_rsa8_avx512f.c
tests_unit_crypto_avx512_unit_LDADD = $(CLIENT_TEST_LIBS)
tests_unit_crypto_avx512_unit_CFLAGS = $(AM_CFLAGS) $(RSA8_CFLAGS) $(KERNEL_CFLAGS)
endif

UNIT_TESTS += tests/unit/crypto/batch/unit
tests_unit_crypto_batch_unit_SOURCES = \
	tests/unit/crypto/batch/test_check.c \
	tests/unit/crypto/batch/test_choice.c \
	tests/unit/crypto/batch/test_kernel.c \
	tests/unit/crypto/batch/test_measure.c \
	tests/unit/crypto/batch/test_mech_batch.c \
	tests/unit/crypto/batch/test_mech_p256.c \
	tests/unit/crypto/batch/test_p256x8.c \
	tests/unit/crypto/batch/test_rsa8.c \
	tests/unit/crypto/batch/test_self_test.c
tests_unit_crypto_batch_unit_LDADD = $(KERNEL_COPIES) libqh-emulated.a $(CLIENT_TEST_LIBS)
tests_unit_crypto_batch_unit_LDFLAGS = $(AM_LDFLAGS) $(EMULATED_WRAPS) \
	-Wl,--wrap=EVP_PKEY_decrypt \
	-Wl,--wrap=EVP_PKEY_sign \
	-Wl,--wrap=mech_decrypt \
	-Wl,--wrap=mech_derive \
	-Wl,--wrap=mech_digest_update \
	-Wl,--wrap=mech_sign \
	-Wl,--wrap=mech_verify

# The choice of a kernel without and with optimisation, whatever CFLAGS says.
KERNEL_COPIES = kernel-O0.o kernel-O1.o
CLEANFILES += $(KERNEL_COPIES)
$(KERNEL_COPIES): src/crypto/lanes/kernel.c src/crypto/lanes/kernel.h
	$(AM_V_CC)level=$@; level=$${level#kernel-}; level=$${level%.o}; \
	$(COMPILE) $(libqh_batch_a_CPPFLAGS) -U_FORTIFY_SOURCE -$$level -Dkernel_usable=kernel_usable_$$level \
		-c -o $@ $(srcdir)/src/crypto/lanes/kernel.c

UNIT_TESTS += tests/unit/crypto/emulated/unit
tests_unit_crypto_emulated_unit_SOURCES = \
	tests/unit/crypto/emulated/test_divsteps.c \
	tests/unit/crypto/emulated/test_p256x8_avx512f.c \
	tests/unit/crypto/emulated/test_p256x8_math.c \
	tests/unit/crypto/emulated/test_rsa8_2048.c \
	tests/unit/crypto/emulated/test_rsa8_3072.c \
	tests/unit/crypto/emulated/test_rsa8_avx512f.c
tests_unit_crypto_emulated_unit_LDADD = libqh-emulated.a $(CLIENT_TEST_LIBS)
tests_unit_crypto_emulated_unit_LDFLAGS = $(AM_LDFLAGS) $(EMULATED_WRAPS)
tests_unit_crypto_emulated_unit_CFLAGS = $(EMULATED_CFLAGS)

UNIT_TESTS += tests/unit/crypto/core/unit
tests_unit_crypto_core_unit_SOURCES = \
	tests/unit/crypto/core/test_der.c \
	tests/unit/crypto/core/test_library.c \
	tests/unit/crypto/core/test_password.c \
	tests/unit/crypto/core/test_pkcs8.c \
	tests/unit/crypto/core/test_seal.c \
	tests/unit/crypto/core/test_signer.c
tests_unit_crypto_core_unit_LDADD = $(CLIENT_TEST_LIBS)

UNIT_TESTS += tests/unit/crypto/key/unit
tests_unit_crypto_key_unit_SOURCES = \
	tests/unit/crypto/key/test_curve.c \
	tests/unit/crypto/key/test_key.c \
	tests/unit/crypto/key/test_key_import.c \
	tests/unit/crypto/key/test_key_pq.c \
	tests/unit/crypto/key/test_pq_set.c
tests_unit_crypto_key_unit_LDADD = $(CLIENT_TEST_LIBS)

UNIT_TESTS += tests/unit/crypto/mech/unit
tests_unit_crypto_mech_unit_SOURCES = \
	tests/unit/crypto/mech/test_mech.c \
	tests/unit/crypto/mech/test_mech_aes.c \
	tests/unit/crypto/mech/test_mech_ccm.c \
	tests/unit/crypto/mech/test_mech_derive.c \
	tests/unit/crypto/mech/test_mech_des.c \
	tests/unit/crypto/mech/test_mech_digest.c \
	tests/unit/crypto/mech/test_mech_ec.c \
	tests/unit/crypto/mech/test_mech_fips.c \
	tests/unit/crypto/mech/test_mech_kem.c \
	tests/unit/crypto/mech/test_mech_known.c \
	tests/unit/crypto/mech/test_mech_mac.c \
	tests/unit/crypto/mech/test_mech_name.c \
	tests/unit/crypto/mech/test_mech_pq.c \
	tests/unit/crypto/mech/test_mech_rejection.c \
	tests/unit/crypto/mech/test_mech_rsa.c \
	tests/unit/crypto/mech/test_mech_simple.c \
	tests/unit/crypto/mech/test_mech_sp800.c \
	tests/unit/crypto/mech/test_mech_wrap.c
tests_unit_crypto_mech_unit_LDADD = $(CLIENT_TEST_LIBS)

UNIT_TESTS += tests/unit/crypto/pki/unit
tests_unit_crypto_pki_unit_SOURCES = \
	tests/unit/crypto/pki/test_pki.c \
	tests/unit/crypto/pki/test_pki_authority.c \
	tests/unit/crypto/pki/test_pki_signed.c
tests_unit_crypto_pki_unit_LDADD = $(CLIENT_TEST_LIBS)

UNIT_TESTS += tests/unit/crypto/stream/unit
tests_unit_crypto_stream_unit_SOURCES = \
	tests/unit/crypto/stream/test_stream.c
tests_unit_crypto_stream_unit_LDADD = $(CLIENT_TEST_LIBS)

UNIT_TESTS += tests/unit/health/unit
tests_unit_health_unit_SOURCES = \
	tests/unit/health/model.c tests/unit/health/model.h \
	tests/unit/health/test_disks.c \
	tests/unit/health/test_needs.c \
	tests/unit/health/test_outlook.c \
	tests/unit/health/test_programs.c \
	tests/unit/health/test_refusals.c \
	tests/unit/health/test_roster.c \
	tests/unit/health/test_verdict.c
tests_unit_health_unit_LDADD = libqh-health.a $(CLIENT_TEST_LIBS)

# The client and the module inside other programs. The hostile host loads the built module.
UNIT_TESTS += tests/unit/host/unit
tests_unit_host_unit_SOURCES = \
	tests/unit/host/test_fault.c \
	tests/unit/host/test_hostile.c \
	tests/unit/host/test_keep.c \
	tests/unit/host/test_state.c \
	tests/unit/host/test_threads.c \
	tests/unit/fixture/host_fixture.c \
	$(CLIENT_FIXTURE)
tests_unit_host_unit_LDADD = libqh-pkcs11.la $(CLIENT_TEST_LIBS)
tests_unit_host_unit_LDFLAGS = $(AM_LDFLAGS) $(STEADY_CLOCK_WRAPS) \
	-Wl,--wrap=channel_progress_ms \
	-Wl,--wrap=channel_take \
	-Wl,--wrap=handle_find \
	-Wl,--wrap=pool_leave \
	-Wl,--wrap=pool_take \
	-Wl,--wrap=prober_reset_wakeup \
	-Wl,--wrap=shared_channel_wait
EXTRA_tests_unit_host_unit_DEPENDENCIES = libquadhsm-pkcs11.la

UNIT_TESTS += tests/unit/hsm/unit
tests_unit_hsm_unit_SOURCES = \
	tests/unit/hsm/test_access_key.c \
	tests/unit/hsm/test_bearer.c \
	tests/unit/hsm/test_cmk.c \
	tests/unit/hsm/test_directory.c \
	tests/unit/hsm/test_formats.c \
	tests/unit/hsm/test_generation.c \
	tests/unit/hsm/test_invariants.c \
	tests/unit/hsm/test_join_token.c \
	tests/unit/hsm/test_jwt.c \
	tests/unit/hsm/test_key_check.c \
	tests/unit/hsm/test_keyring.c \
	tests/unit/hsm/test_logins.c \
	tests/unit/hsm/test_object.c \
	tests/unit/hsm/test_object_change.c \
	tests/unit/hsm/test_object_codec.c \
	tests/unit/hsm/test_object_generate.c \
	tests/unit/hsm/test_object_inherit.c \
	tests/unit/hsm/test_object_kind.c \
	tests/unit/hsm/test_object_nested.c \
	tests/unit/hsm/test_object_pq.c \
	tests/unit/hsm/test_object_split.c \
	tests/unit/hsm/test_object_use.c \
	tests/unit/hsm/test_object_wrap_derive.c \
	tests/unit/hsm/test_record.c \
	tests/unit/hsm/test_reseal_trail.c \
	tests/unit/hsm/test_reseal.c \
	tests/unit/hsm/test_stolen.c \
	tests/unit/hsm/test_restored.c \
	tests/unit/hsm/test_revision_proof.c \
	tests/unit/hsm/test_lifecycle.c \
	tests/unit/hsm/test_rules.c \
	tests/unit/hsm/test_shortlist.c \
	tests/unit/hsm/test_ticket.c
tests_unit_hsm_unit_LDADD = $(CLIENT_TEST_LIBS)

UNIT_TESTS += tests/unit/lib/unit
tests_unit_lib_unit_SOURCES = \
	tests/unit/lib/test_stopwatch.c
tests_unit_lib_unit_LDADD = $(CLIENT_TEST_LIBS)

UNIT_TESTS += tests/unit/pkcs11/unit
tests_unit_pkcs11_unit_SOURCES = \
	tests/unit/pkcs11/test_access.c \
	tests/unit/pkcs11/test_between.c \
	tests/unit/pkcs11/test_call_log.c \
	tests/unit/pkcs11/test_cipher.c \
	tests/unit/pkcs11/test_ckr.c \
	tests/unit/pkcs11/test_dialect.c \
	tests/unit/pkcs11/test_digest_state.c \
	tests/unit/pkcs11/test_handle.c \
	tests/unit/pkcs11/test_mechanism.c \
	tests/unit/pkcs11/test_message.c \
	tests/unit/pkcs11/test_module.c \
	tests/unit/pkcs11/test_object.c \
	tests/unit/pkcs11/test_outage.c \
	tests/unit/pkcs11/test_race.c \
	tests/unit/pkcs11/test_repair.c \
	tests/unit/pkcs11/test_search_cache.c \
	tests/unit/pkcs11/test_template.c \
	tests/unit/pkcs11/test_token.c \
	tests/unit/pkcs11/test_use.c \
	tests/unit/pkcs11/test_version32.c \
	tests/unit/pkcs11/test_wrap_derive.c \
	tests/unit/fixture/fake_clock.c \
	$(PKCS11_CALLS) \
	$(POCKET)
tests_unit_pkcs11_unit_LDADD = libqh-pkcs11.la $(CLIENT_TEST_LIBS)
tests_unit_pkcs11_unit_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=clock_monotonic_ms \
	-Wl,--wrap=quadhsm_object_free

UNIT_TESTS += tests/unit/ksp/unit
tests_unit_ksp_unit_SOURCES = \
	tests/unit/ksp/test_blob.c \
	tests/unit/ksp/test_connection.c \
	tests/unit/ksp/test_keypair.c \
	tests/unit/ksp/test_opened.c \
	tests/unit/ksp/test_padding.c \
	tests/unit/ksp/test_pin_record.c \
	tests/unit/ksp/test_utf16.c \
	tests/unit/fixture/ksp_fixture.c \
	$(POCKET)
tests_unit_ksp_unit_LDADD = libqh-ksp.la $(CLIENT_TEST_LIBS)
tests_unit_ksp_unit_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=quadhsm_find \
	-Wl,--wrap=quadhsm_login

UNIT_TESTS += tests/unit/store/unit
tests_unit_store_unit_SOURCES = \
	tests/unit/store/test_record.c \
	tests/unit/store/test_store.c \
	tests/unit/store/test_store_model.c \
	tests/unit/store/test_store_snapshot.c \
	tests/unit/store/test_tree.c \
	tests/unit/store/test_txn.c \
	tests/unit/fixture/failing_heap.c
tests_unit_store_unit_LDADD = $(CLIENT_TEST_LIBS)
tests_unit_store_unit_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=malloc \
	-Wl,--wrap=calloc \
	-Wl,--wrap=realloc

if NODE
UNIT_TESTS += tests/unit/chaos/unit
tests_unit_chaos_unit_SOURCES = \
	tests/unit/chaos/test_agent.c \
	tests/unit/chaos/test_connection.c \
	tests/unit/chaos/test_host.c \
	tests/unit/chaos/test_judge.c \
	tests/unit/chaos/test_plan.c \
	tests/unit/chaos/test_program.c \
	tests/unit/chaos/test_record.c \
	tests/unit/chaos/test_task.c
tests_unit_chaos_unit_LDADD = libqh-chaos.a $(CLIENT_TEST_LIBS)

UNIT_TESTS += tests/unit/cli/audit/unit
tests_unit_cli_audit_unit_SOURCES = \
	tests/unit/cli/audit/test_spans.c \
	tests/unit/cli/audit/test_audit_chains.c \
	tests/unit/cli/audit/test_audit_export.c \
	tests/unit/cli/audit/test_audit_keys.c \
	tests/unit/cli/audit/test_audit_stream.c \
	tests/unit/fixture/audit_cluster.c
tests_unit_cli_audit_unit_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=cli_login_auditor \
	-Wl,--wrap=client_call \
	-Wl,--wrap=client_call_node \
	-Wl,--wrap=quadhsm_endpoints \
	-Wl,--wrap=wire_message_free
tests_unit_cli_audit_unit_LDADD = libqh-cli.a libqh-client.la $(NODE_TEST_LIBS)

UNIT_TESTS += tests/unit/cli/cluster/unit
tests_unit_cli_cluster_unit_SOURCES = \
	tests/unit/cli/cluster/test_datacheck.c \
	tests/lib/raftdir.c
tests_unit_cli_cluster_unit_LDADD = $(NODE_TEST_LIBS)
EXTRA_tests_unit_cli_cluster_unit_DEPENDENCIES = quadhsmd$(EXEEXT) tests/torture/qh-keys$(EXEEXT)

UNIT_TESTS += tests/unit/crypto/recovery/unit
tests_unit_crypto_recovery_unit_SOURCES = \
	tests/unit/crypto/recovery/test_backup_file.c \
	tests/unit/crypto/recovery/test_shamir.c
tests_unit_crypto_recovery_unit_LDADD = $(NODE_TEST_LIBS)

UNIT_TESTS += tests/unit/gateway/kmip/unit
tests_unit_gateway_kmip_unit_SOURCES = \
	tests/unit/gateway/kmip/test_envelope.c \
	tests/unit/gateway/kmip/test_ttlv.c
tests_unit_gateway_kmip_unit_LDADD = libqh-test.la $(GATEWAY_LIBS) $(CHECK_LIBS)
tests_unit_gateway_kmip_unit_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=quadhsm_token_role -Wl,--wrap=latest_for_thread -Wl,--wrap=quadhsm_object_free \
	-Wl,--wrap=quadhsm_objects_free -Wl,--wrap=quadhsm_read -Wl,--wrap=quadhsm_find_page -Wl,--wrap=conditional_destroy \
	-Wl,--wrap=resolve_call

UNIT_TESTS += tests/unit/gateway/kubernetes/unit
tests_unit_gateway_kubernetes_unit_SOURCES = \
	tests/unit/gateway/kubernetes/test_grpc.c \
	tests/unit/gateway/kubernetes/test_key_id.c \
	tests/unit/gateway/kubernetes/test_listener.c
tests_unit_gateway_kubernetes_unit_LDADD = libqh-test.la $(GATEWAY_LIBS) $(CHECK_LIBS)

UNIT_TESTS += tests/unit/history/unit
tests_unit_history_unit_SOURCES = \
	tests/unit/history/test_check.c \
	tests/unit/history/test_faults.c \
	tests/unit/history/test_line.c \
	tests/unit/history/test_linear.c \
	tests/unit/history/test_random.c \
	tests/unit/history/test_record.c \
	tests/unit/history/test_remote.c \
	tests/unit/history/test_report.c \
	tests/unit/history/test_tag.c \
	tests/unit/history/test_trace.c \
	tests/unit/history/test_truth.c \
	tests/unit/history/test_work.c \
	tests/unit/fixture/fake_clock.c \
	tests/unit/fixture/history_model.c \
	tests/unit/fixture/history_signer.c
tests_unit_history_unit_LDADD = libqh-history.a $(CLIENT_TEST_LIBS)
tests_unit_history_unit_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=clock_monotonic_ms

UNIT_TESTS += tests/unit/node/unit
tests_unit_node_unit_SOURCES = \
	tests/unit/node/dispatch_operations.c \
	tests/unit/node/dispatch_operations.h \
	tests/unit/node/test_dispatch.c \
	tests/unit/node/test_resources.c \
	tests/unit/node/test_syscalls.c \
	tests/unit/node/test_use.c \
	tests/unit/node/test_use_stream.c \
	$(NODE_FIXTURE)
tests_unit_node_unit_LDADD = libqh-emulated.a $(NODE_TEST_LIBS)
tests_unit_node_unit_LDFLAGS = $(AM_LDFLAGS) $(FIXTURE_FIRST) $(EMULATED_WRAPS)

UNIT_TESTS += tests/unit/node/admin/unit
tests_unit_node_admin_unit_SOURCES = \
	tests/unit/node/admin/naming.c tests/unit/node/admin/naming.h \
	tests/unit/node/admin/test_bring_back.c \
	tests/unit/node/admin/test_client_seen.c \
	tests/unit/node/admin/test_duties.c \
	tests/unit/node/admin/test_freeze.c \
	tests/unit/node/admin/test_handle_access.c \
	tests/unit/node/admin/test_handle_cluster.c \
	tests/unit/node/admin/test_handle_join.c \
	tests/unit/node/admin/test_handle_limits.c \
	tests/unit/node/admin/test_handle_partition.c \
	tests/unit/node/admin/test_handle_partition_init.c \
	tests/unit/node/admin/test_handle_renew.c \
	tests/unit/node/admin/test_handle_rules.c \
	tests/unit/node/admin/test_handle_trash.c \
	tests/unit/node/admin/test_handle_unlock.c \
	tests/unit/node/admin/test_handle_zeroize.c \
	tests/unit/node/admin/test_parts.c \
	tests/unit/node/admin/test_pending.c \
	tests/unit/node/admin/test_unique_labels.c \
	tests/unit/node/admin/test_reserve.c \
	tests/unit/node/admin/test_two_records.c \
	tests/unit/node/admin/test_unsaved.c \
	tests/unit/node/admin/test_wear.c \
	tests/unit/node/admin/test_witnesses.c \
	tests/unit/node/admin/test_hold.c \
	tests/unit/node/admin/test_many_nodes.c \
	tests/unit/fixture/admin_fixture.c
tests_unit_node_admin_unit_LDADD = $(NODE_TEST_LIBS)
tests_unit_node_admin_unit_LDFLAGS = $(AM_LDFLAGS) $(ADMIN_FIXTURE_WRAPS) \
	-Wl,--wrap=left_out_note \
	-Wl,--wrap=object_open \
	-Wl,--wrap=randombytes_uniform \
	-Wl,--wrap=replica_add \
	-Wl,--wrap=replica_cluster_space,--wrap=replica_disk \
	-Wl,--wrap=replica_remove \
	-Wl,--wrap=replica_transfer \
	-Wl,--wrap=zeroize_wait \
	-Wl,--wrap=zeroize_node \
	-Wl,--wrap=zeroize_order_key \
	-Wl,--wrap=zeroize_order_make \
	-Wl,--wrap=replica_heir

UNIT_TESTS += tests/unit/node/approval/unit
tests_unit_node_approval_unit_SOURCES = \
	tests/unit/node/approval/asking.c tests/unit/node/approval/asking.h \
	tests/unit/node/approval/test_approval.c \
	tests/unit/node/approval/test_binding.c \
	tests/unit/node/approval/test_judge.c \
	tests/unit/node/approval/test_key_changes.c \
	tests/unit/node/approval/test_sentence.c \
	tests/unit/node/approval/test_theft.c \
	tests/unit/fixture/admin_fixture.c
tests_unit_node_approval_unit_LDADD = $(NODE_TEST_LIBS)
tests_unit_node_approval_unit_LDFLAGS = $(AM_LDFLAGS) $(ADMIN_FIXTURE_WRAPS) \
	-Wl,--wrap=approval_judge

UNIT_TESTS += tests/unit/node/audit/unit
tests_unit_node_audit_unit_SOURCES = \
	tests/unit/node/audit/test_audit.c \
	tests/unit/node/audit/test_audit_output.c \
	tests/unit/node/audit/test_retention.c \
	tests/unit/fixture/admin_fixture.c
tests_unit_node_audit_unit_LDADD = libqh-cli.a libqh-client.la $(NODE_TEST_LIBS)
tests_unit_node_audit_unit_LDFLAGS = $(AM_LDFLAGS) $(ADMIN_FIXTURE_WRAPS)

UNIT_TESTS += tests/unit/node/change/unit
tests_unit_node_change_unit_SOURCES = \
	tests/unit/node/change/test_change.c
tests_unit_node_change_unit_LDADD = $(NODE_TEST_LIBS)
tests_unit_node_change_unit_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=replica_store \
	-Wl,--wrap=replica_status,--wrap=replica_own_status \
	-Wl,--wrap=replica_propose \
	-Wl,--wrap=replica_abandon \
	-Wl,--wrap=control_is_alone \
	-Wl,--wrap=control_wait_paced_barrier \
	-Wl,--wrap=control_wait_barrier_done

UNIT_TESTS += tests/unit/node/control/unit
tests_unit_node_control_unit_SOURCES = \
	tests/unit/node/control/test_job.c \
	tests/unit/node/control/test_wait.c
tests_unit_node_control_unit_LDADD = $(NODE_TEST_LIBS)
tests_unit_node_control_unit_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=change_list_propose \
	-Wl,--wrap=control_is_sole_voter

UNIT_TESTS += tests/unit/node/disk/unit
tests_unit_node_disk_unit_SOURCES = \
	tests/unit/node/disk/test_boot.c \
	tests/unit/node/disk/test_crash_list.c \
	tests/unit/node/disk/test_key_file.c \
	tests/unit/node/disk/test_place.c \
	tests/unit/node/disk/test_pulse.c \
	tests/unit/node/disk/test_quorum_contact.c \
	tests/unit/node/disk/test_rekey.c \
	tests/unit/node/disk/test_shred.c \
	tests/unit/node/disk/test_tls_cert.c \
	tests/unit/node/disk/test_tls_key.c \
	tests/unit/fixture/disk_calls.c
tests_unit_node_disk_unit_LDADD = $(NODE_TEST_LIBS)
tests_unit_node_disk_unit_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=password_derive

UNIT_TESTS += tests/unit/node/jobs/unit
tests_unit_node_jobs_unit_SOURCES = \
	tests/unit/node/jobs/test_flags.c \
	tests/unit/node/jobs/test_grace.c \
	tests/unit/node/jobs/test_rotation.c \
	tests/unit/node/jobs/test_sweep.c \
	tests/unit/node/jobs/test_votes.c \
	tests/unit/fixture/admin_fixture.c
tests_unit_node_jobs_unit_LDADD = $(NODE_TEST_LIBS)
tests_unit_node_jobs_unit_LDFLAGS = $(AM_LDFLAGS) $(ADMIN_FIXTURE_WRAPS) \
	-Wl,--wrap=replica_add \
	-Wl,--wrap=replica_demote \
	-Wl,--wrap=replica_interrupt_add \
	-Wl,--wrap=replica_is_fit \
	-Wl,--wrap=replica_promote \
	-Wl,--wrap=replica_set_records

UNIT_TESTS += tests/unit/node/life/unit
tests_unit_node_life_unit_SOURCES = \
	tests/unit/node/life/test_control_thread.c \
	tests/unit/node/life/test_readiness.c
tests_unit_node_life_unit_LDADD = $(NODE_TEST_LIBS)
tests_unit_node_life_unit_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=replica_status,--wrap=replica_own_status -Wl,--wrap=replica_lag \
	-Wl,--wrap=control_wait_begin_barrier -Wl,--wrap=replica_makes_progress

UNIT_TESTS += tests/unit/node/login/unit
tests_unit_node_login_unit_SOURCES = \
	tests/unit/node/login/test_handle_credential.c \
	tests/unit/node/login/test_handle_login.c \
	tests/unit/node/login/test_handle_rights.c \
	tests/unit/node/login/test_handle_role.c \
	tests/unit/node/login/test_handle_role_init.c \
	tests/unit/node/login/test_handle_user.c \
	tests/unit/node/login/test_login_pending.c \
	tests/unit/node/login/test_login_verify.c \
	tests/unit/node/login/test_pincache.c \
	tests/unit/node/login/test_reassign.c \
	tests/unit/fixture/admin_fixture.c
tests_unit_node_login_unit_LDADD = $(NODE_TEST_LIBS)
tests_unit_node_login_unit_LDFLAGS = $(AM_LDFLAGS) $(ADMIN_FIXTURE_WRAPS) -Wl,--wrap=password_check

UNIT_TESTS += tests/unit/node/metrics/unit
tests_unit_node_metrics_unit_SOURCES = \
	tests/unit/node/metrics/test_endpoint.c \
	tests/unit/node/metrics/test_opcount.c \
	tests/unit/node/metrics/test_page.c \
	tests/unit/node/metrics/test_recent.c \
	tests/unit/node/metrics/test_show_hardware.c \
	tests/unit/node/metrics/test_trend.c \
	$(NODE_FIXTURE)
tests_unit_node_metrics_unit_LDFLAGS = $(AM_LDFLAGS) $(FIXTURE_FIRST)
tests_unit_node_metrics_unit_LDADD = $(NODE_TEST_LIBS)

UNIT_TESTS += tests/unit/node/object/unit
tests_unit_node_object_unit_SOURCES = \
	tests/unit/node/object/test_batch_plan.c \
	tests/unit/node/object/test_exposed.c \
	tests/unit/node/object/test_fixed.c \
	tests/unit/node/object/test_fixed_table.c \
	tests/unit/node/object/test_former.c \
	tests/unit/node/object/test_hand_out.c \
	tests/unit/node/object/test_handle_kind.c \
	tests/unit/node/object/test_handle_make.c \
	tests/unit/node/object/test_handle_object.c \
	tests/unit/node/object/test_handle_pq.c \
	tests/unit/node/object/test_handle_rejection.c \
	tests/unit/node/object/test_handle_wrap_derive.c \
	tests/unit/node/object/test_key_gate.c \
	tests/unit/node/object/test_origin.c \
	tests/unit/node/object/test_rules_objects.c \
	tests/unit/node/object/test_soundness.c \
	tests/unit/node/object/test_former_label.c \
	tests/unit/node/object/test_tag_names.c \
	tests/unit/fixture/handler_answers.c \
	tests/unit/fixture/handler_records.c \
	tests/unit/fixture/handler_fixture.c
tests_unit_node_object_unit_LDADD = $(NODE_TEST_LIBS)
tests_unit_node_object_unit_LDFLAGS = $(AM_LDFLAGS) $(FIXTURE_FIRST) -Wl,--wrap=shared_time_estimate_unix_ms \
	-Wl,--wrap=mech_check_pair -Wl,--wrap=kernel_current -Wl,--wrap=measure_p256 -Wl,--wrap=measure_rsa \
	-Wl,--wrap=self_test_run

UNIT_TESTS += tests/unit/node/port/unit
tests_unit_node_port_unit_SOURCES = \
	tests/unit/node/port/test_busy_poll.c \
	tests/unit/node/port/test_conn_rest.c \
	tests/unit/node/port/test_connection_quota.c \
	tests/unit/node/port/test_handshake.c \
	tests/unit/node/port/test_pong.c \
	tests/unit/node/port/test_rekey.c \
	tests/unit/node/port/test_service.c \
	tests/unit/node/port/test_stranger.c \
	tests/unit/node/port/test_tls_server.c \
	$(NODE_FIXTURE) \
	src/node/port/conn_write.c
tests_unit_node_port_unit_LDFLAGS = $(AM_LDFLAGS) $(FIXTURE_FIRST)
tests_unit_node_port_unit_LDADD = $(NODE_TEST_LIBS)
tests_unit_node_port_unit_CPPFLAGS = $(AM_CPPFLAGS) -DCONN_KEY_RECORDS=20u

UNIT_TESTS += tests/unit/node/request/unit
tests_unit_node_request_unit_SOURCES = \
	tests/unit/node/request/test_admission.c \
	tests/unit/node/request/test_backlog.c \
	tests/unit/node/request/test_descriptors.c \
	tests/unit/node/request/test_inbox.c \
	tests/unit/node/request/test_rates.c \
	tests/unit/node/request/test_service_queue.c \
	tests/unit/node/request/test_shape.c \
	tests/unit/node/request/test_running.c \
	tests/unit/node/request/test_shape_access.c \
	tests/unit/node/request/test_streams.c \
	tests/unit/node/request/test_workers.c \
	$(NODE_FIXTURE)
tests_unit_node_request_unit_LDFLAGS = $(AM_LDFLAGS) $(FIXTURE_FIRST)
tests_unit_node_request_unit_LDADD = $(NODE_TEST_LIBS)

UNIT_TESTS += tests/unit/node/usage/unit
tests_unit_node_usage_unit_SOURCES = \
	tests/unit/node/usage/test_usage.c \
	tests/unit/node/usage/test_usage_file.c \
	tests/unit/node/usage/test_usage_items.c \
	tests/unit/node/usage/test_usage_paths.c \
	$(NODE_FIXTURE)
tests_unit_node_usage_unit_LDFLAGS = $(AM_LDFLAGS) $(FIXTURE_FIRST)
tests_unit_node_usage_unit_LDADD = $(NODE_TEST_LIBS)

UNIT_TESTS += tests/unit/node/view/unit
tests_unit_node_view_unit_SOURCES = \
	tests/unit/node/view/test_key_memory.c \
	tests/unit/node/view/test_keycache.c \
	tests/unit/node/view/test_view.c \
	tests/unit/node/view/test_view_bulk.c \
	tests/unit/node/view/test_view_large.c \
	tests/unit/node/view/test_view_threads.c \
	$(NODE_FIXTURE)
tests_unit_node_view_unit_LDFLAGS = $(AM_LDFLAGS) $(FIXTURE_FIRST) -Wl,--wrap=cds_lfht_resize
tests_unit_node_view_unit_LDADD = $(NODE_TEST_LIBS)

UNIT_TESTS += tests/unit/raft-glue/unit
tests_unit_raft_glue_unit_SOURCES = \
	tests/unit/raft-glue/replicas.c \
	tests/unit/raft-glue/replicas.h \
	tests/unit/raft-glue/test_differ.c \
	tests/unit/raft-glue/test_recover.c \
	tests/unit/raft-glue/test_resign.c \
	tests/unit/raft-glue/test_standby.c \
	tests/unit/raft-glue/test_version.c \
	tests/lib/raftdir.c
tests_unit_raft_glue_unit_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=transport_peer_distance_ms
tests_unit_raft_glue_unit_LDADD = $(NODE_TEST_LIBS)

UNIT_TESTS += tests/unit/raft-glue/base/unit
tests_unit_raft_glue_base_unit_SOURCES = \
	tests/unit/raft-glue/base/test_aside.c \
	tests/unit/raft-glue/base/test_condition.c \
	tests/unit/raft-glue/base/test_crc32.c \
	tests/unit/raft-glue/base/test_heap.c \
	tests/unit/raft-glue/base/test_rivals.c
tests_unit_raft_glue_base_unit_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=thread_start,--wrap=thread_detach
tests_unit_raft_glue_base_unit_LDADD = $(NODE_TEST_LIBS)

UNIT_TESTS += tests/unit/raft-glue/disk/unit
tests_unit_raft_glue_disk_unit_SOURCES = \
	tests/unit/raft-glue/disk/test_applied_index.c \
	tests/unit/raft-glue/disk/test_closed_index.c \
	tests/unit/raft-glue/disk/test_counters.c \
	tests/unit/raft-glue/disk/test_datadir.c \
	tests/unit/raft-glue/disk/test_datadir_access.c \
	tests/unit/raft-glue/disk/test_identity.c \
	tests/unit/raft-glue/disk/test_logdir.c \
	tests/unit/raft-glue/disk/test_metadata.c \
	tests/unit/raft-glue/disk/test_scrub.c \
	tests/unit/raft-glue/disk/test_seed.c \
	tests/unit/raft-glue/disk/test_snapfile.c \
	tests/unit/raft-glue/disk/test_space.c \
	tests/lib/raftdir.c
tests_unit_raft_glue_disk_unit_LDADD = $(NODE_TEST_LIBS)

UNIT_TESTS += tests/unit/raft-glue/entry/unit
tests_unit_raft_glue_entry_unit_SOURCES = \
	tests/unit/raft-glue/entry/test_entry.c \
	tests/unit/raft-glue/entry/test_store_digest.c
tests_unit_raft_glue_entry_unit_LDADD = $(NODE_TEST_LIBS)

UNIT_TESTS += tests/unit/raft-glue/guard/unit
tests_unit_raft_glue_guard_unit_SOURCES = \
	tests/unit/raft-glue/guard/test_guard.c \
	tests/unit/raft-glue/guard/test_guard_commit.c \
	tests/unit/raft-glue/guard/test_guard_committed.c \
	tests/unit/raft-glue/guard/test_guard_flow.c \
	tests/unit/raft-glue/guard/test_guard_mac.c \
	tests/unit/raft-glue/guard/test_guard_recv.c \
	tests/unit/raft-glue/guard/test_guard_send.c \
	tests/unit/raft-glue/guard/test_guard_standby.c \
	tests/unit/raft-glue/guard/test_members.c \
	tests/unit/raft-glue/guard/test_window.c \
	tests/unit/fixture/scripted.c
tests_unit_raft_glue_guard_unit_LDADD = $(NODE_TEST_LIBS)

UNIT_TESTS += tests/unit/raft-glue/io/unit
tests_unit_raft_glue_io_unit_SOURCES = \
	tests/unit/raft-glue/io/test_io.c \
	tests/unit/raft-glue/io/test_io_closed.c \
	tests/unit/raft-glue/io/test_io_snapshot.c \
	tests/unit/raft-glue/io/test_io_truncate.c \
	tests/unit/raft-glue/io/test_log_spool.c
tests_unit_raft_glue_io_unit_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=aside_run
tests_unit_raft_glue_io_unit_LDADD = $(NODE_TEST_LIBS)

UNIT_TESTS += tests/unit/raft-glue/lead/unit
tests_unit_raft_glue_lead_unit_SOURCES = \
	tests/unit/raft-glue/lead/peers.c tests/unit/raft-glue/lead/peers.h \
	tests/unit/raft-glue/lead/test_decide.c \
	tests/unit/raft-glue/lead/test_disk_watch.c \
	tests/unit/raft-glue/lead/test_driver.c \
	tests/unit/raft-glue/lead/test_election.c \
	tests/unit/fixture/scripted.c
tests_unit_raft_glue_lead_unit_LDADD = $(NODE_TEST_LIBS)

UNIT_TESTS += tests/unit/raft-glue/log/unit
tests_unit_raft_glue_log_unit_SOURCES = \
	tests/unit/raft-glue/log/test_admit.c \
	tests/unit/raft-glue/log/test_fsm.c \
	tests/unit/raft-glue/log/test_progress.c \
	tests/unit/raft-glue/log/test_lag.c \
	tests/unit/raft-glue/log/test_propose.c \
	tests/unit/raft-glue/log/test_propose_busy.c \
	tests/unit/raft-glue/log/test_propose_leader.c \
	tests/unit/raft-glue/log/test_snapload.c \
	tests/unit/fixture/scripted.c
tests_unit_raft_glue_log_unit_LDADD = $(NODE_TEST_LIBS)

UNIT_TESTS += tests/unit/raft-glue/membership/unit
tests_unit_raft_glue_membership_unit_SOURCES = tests/unit/raft-glue/membership/test_placement.c
tests_unit_raft_glue_membership_unit_LDADD = $(NODE_TEST_LIBS)

UNIT_TESTS += tests/unit/raft-glue/net/unit
tests_unit_raft_glue_net_unit_SOURCES = \
	tests/unit/raft-glue/net/test_codec.c \
	tests/unit/raft-glue/net/test_conn.c \
	tests/unit/raft-glue/net/test_dial.c \
	tests/unit/raft-glue/net/test_doubt_frame.c \
	tests/unit/raft-glue/net/test_frame.c \
	tests/unit/raft-glue/net/test_hello.c \
	tests/unit/raft-glue/net/test_inbound.c \
	tests/unit/raft-glue/net/test_listener.c \
	tests/unit/raft-glue/net/test_part.c \
	tests/unit/raft-glue/net/test_redial.c \
	tests/unit/raft-glue/net/test_sendq.c \
	tests/unit/raft-glue/net/test_tls.c \
	tests/unit/raft-glue/net/test_transport.c \
	tests/unit/fixture/name_server.c \
	tests/lib/transport_fixture.c \
	tests/lib/raw_peer.c
tests_unit_raft_glue_net_unit_LDADD = $(NODE_TEST_LIBS)
tests_unit_raft_glue_net_unit_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=socket_look_up

UNIT_TESTS += tests/unit/gateway/core/unit
tests_unit_gateway_core_unit_SOURCES = \
	tests/unit/gateway/core/test_jsonmem.c \
	tests/unit/gateway/core/test_latest.c \
	tests/unit/gateway/core/test_logins.c \
	tests/unit/gateway/core/test_refusal.c \
	tests/unit/gateway/core/test_share.c \
	tests/unit/gateway/core/test_work.c
tests_unit_gateway_core_unit_LDADD = libqh-test.la $(GATEWAY_LIBS) $(CHECK_LIBS)
tests_unit_gateway_core_unit_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=credential_login_token -Wl,--wrap=quadhsm_token_close \
	-Wl,--wrap=credential_login_access_key -Wl,--wrap=clock_unix_ms -Wl,--wrap=malloc

UNIT_TESTS += tests/unit/gateway/transit/unit
tests_unit_gateway_transit_unit_SOURCES = \
	tests/unit/gateway/transit/test_batch.c \
	tests/unit/gateway/transit/test_crash.c \
	tests/unit/gateway/transit/test_keys.c
tests_unit_gateway_transit_unit_LDADD = libqh-test.la $(GATEWAY_LIBS) $(CHECK_LIBS)
tests_unit_gateway_transit_unit_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=quadhsm_find_name -Wl,--wrap=quadhsm_find_versions -Wl,--wrap=quadhsm_generate \
	-Wl,--wrap=quadhsm_rotate -Wl,--wrap=quadhsm_set_attributes_if -Wl,--wrap=quadhsm_object_free \
	-Wl,--wrap=quadhsm_use_many -Wl,--wrap=kind_hint -Wl,--wrap=kind_ask \
	-Wl,--wrap=confirm_wait_names -Wl,--wrap=token_fixes_keys

UNIT_TESTS += tests/unit/gateway/http/unit
tests_unit_gateway_http_unit_SOURCES = tests/unit/gateway/http/test_message.c
tests_unit_gateway_http_unit_LDADD = libqh-test.la $(GATEWAY_LIBS) $(CHECK_LIBS)

UNIT_TESTS += tests/unit/gateway/xks/unit
tests_unit_gateway_xks_unit_SOURCES = tests/unit/gateway/xks/test_sigv4.c
tests_unit_gateway_xks_unit_LDADD = libqh-test.la $(GATEWAY_LIBS) $(CHECK_LIBS)

UNIT_TESTS += tests/unit/wire/unit
tests_unit_wire_unit_SOURCES = \
	tests/unit/wire/test_basis.c \
	tests/unit/wire/test_buffer.c \
	tests/unit/wire/test_detail.c \
	tests/unit/wire/test_effect.c \
	tests/unit/wire/test_frame.c \
	tests/unit/wire/test_key_rights.c \
	tests/unit/wire/test_kind.c \
	tests/unit/wire/test_operation.c
tests_unit_wire_unit_LDADD = $(NODE_TEST_LIBS)
endif
