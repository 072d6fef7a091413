# Generated requests for the real dispatcher, on the rig of tests/search: a fixed sweep and a fuzz
# target.
dispatch_sources = $(search_rig) \
	tests/dispatch/edit.c tests/dispatch/edit.h \
	tests/dispatch/rows.c tests/dispatch/rows.h \
	tests/dispatch/stand_ins.c tests/dispatch/stand_ins.h \
	tests/dispatch/story.c tests/dispatch/story.h \
	tests/dispatch/story_bytes.c \
	tests/dispatch/values.c tests/dispatch/values.h \
	tests/dispatch/world.c tests/dispatch/world.h

check_PROGRAMS += tests/dispatch/qh-sweep
TESTS += tests/dispatch/qh-sweep
tests_dispatch_qh_sweep_SOURCES = $(dispatch_sources) tests/dispatch/sweep.c
tests_dispatch_qh_sweep_LDADD = libqh-client.la $(NODE_LIBS)
tests_dispatch_qh_sweep_LDFLAGS = $(tests_search_qh_search_LDFLAGS) \
	-Wl,--wrap=authorize_request,--wrap=boot_file_opens,--wrap=condition_wait_until \
	-Wl,--wrap=replica_ask_confirmation,--wrap=replica_ask_transfer,--wrap=replica_transfer \
	-Wl,--wrap=replica_abandon,--wrap=replica_disk,--wrap=replica_has_member \
	-Wl,--wrap=replica_has_pin,--wrap=replica_heir,--wrap=replica_is_fit,--wrap=replica_lag \
	-Wl,--wrap=replica_set_address,--wrap=EVP_PKEY_generate,--wrap=workers_put_off

FUZZ_TESTS += tests/dispatch/fuzz_dispatch
tests_dispatch_fuzz_dispatch_SOURCES = $(dispatch_sources) tests/dispatch/fuzz_dispatch.c
tests_dispatch_fuzz_dispatch_LDADD = $(FUZZ_DRIVER) $(tests_dispatch_qh_sweep_LDADD)
tests_dispatch_fuzz_dispatch_LDFLAGS = $(tests_dispatch_qh_sweep_LDFLAGS)
