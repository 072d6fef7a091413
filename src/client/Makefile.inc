# The library's parts: linked into libquadhsm.so, into the PKCS#11 module and into the command.
noinst_LTLIBRARIES += libqh-client.la
libqh_client_la_SOURCES = \
	src/client/quadhsm.h src/client/quadhsm_constants.h src/client/quadhsm_queue.h \
	src/client/api/attribute.c src/client/api/attribute.h \
	src/client/api/client.c src/client/api/client.h \
	src/client/api/conditional.c src/client/api/conditional.h \
	src/client/api/credential.c src/client/api/credential.h \
	src/client/api/encapsulate.c \
	src/client/api/entry.c src/client/api/entry.h src/client/api/functions.h \
	src/client/api/lifecycle.c \
	src/client/api/login_user.c src/client/api/login_user.h \
	src/client/api/mechanism.c \
	src/client/api/name.c \
	src/client/api/resolve.c src/client/api/resolve.h \
	src/client/api/object.c src/client/api/object.h \
	src/client/api/parameter_set.c src/client/api/parameter_set.h \
	src/client/api/serving.c src/client/api/serving.h \
	src/client/api/token.c src/client/api/token.h \
	src/client/api/use.c src/client/api/use_source.h \
	src/client/api/use_item.c src/client/api/use_item.h \
	src/client/api/use_many.c src/client/api/use_many.h \
	src/client/api/use_stream.c src/client/api/use_stream.h \
	src/client/api/verdict.c src/client/api/verdict.h \
	src/client/api/wrap_derive.c \
	src/client/call/call.c src/client/call/call.h \
	src/client/call/confirm.c src/client/call/confirm.h \
	src/client/call/call_private.h \
	src/client/call/explain.c \
	src/client/call/latest.c src/client/call/latest.h \
	src/client/call/receive.c \
	src/client/call/send.c \
	src/client/call/stepwise.c src/client/call/stepwise.h \
	src/client/cluster/avoid.c src/client/cluster/avoid.h \
	src/client/cluster/endpoints.c src/client/cluster/endpoints.h \
	src/client/cluster/endpoints_file.c \
	src/client/cluster/greeting.c src/client/cluster/greeting.h \
	src/client/cluster/handle.c src/client/cluster/handle.h \
	src/client/cluster/lookup.c src/client/cluster/lookup.h \
	src/client/cluster/narrow.c src/client/cluster/narrow.h \
	src/client/cluster/probe.c src/client/cluster/probe.h \
	src/client/cluster/probe_set.c src/client/cluster/probe_set.h \
	src/client/cluster/probe_wait.c \
	src/client/cluster/prober.c src/client/cluster/prober.h \
	src/client/cluster/process.c src/client/cluster/process.h \
	src/client/cluster/region_log.c src/client/cluster/region_log.h \
	src/client/cluster/renewal.c src/client/cluster/renewal.h \
	src/client/cluster/reread.c src/client/cluster/reread.h \
	src/client/cluster/scout.c src/client/cluster/scout.h \
	src/client/cluster/seeds.c src/client/cluster/seeds.h \
	src/client/cluster/tickets.c src/client/cluster/tickets.h \
	src/client/core/allowed.c src/client/core/allowed.h \
	src/client/core/error.c src/client/core/error.h \
	src/client/core/guest.c src/client/core/guest.h \
	src/client/core/call_options.c src/client/core/call_options.h \
	src/client/core/message.c src/client/core/message.h \
	src/client/core/notice.c src/client/core/notice.h \
	src/client/core/output.h \
	src/client/core/reason.c src/client/core/reason.h \
	src/client/core/reference.c src/client/core/reference.h \
	src/client/core/renewal_state.c src/client/core/renewal_state.h \
	src/client/core/use_receipt.c src/client/core/use_receipt.h \
	src/client/net/channel.c src/client/net/channel.h \
	src/client/net/pool.c src/client/net/pool.h \
	src/client/net/probe_channel.c src/client/net/probe_channel.h \
	src/client/net/renewal_file.c src/client/net/renewal_file.h \
	src/client/net/shared_channel.c src/client/net/shared_channel.h \
	src/client/net/tls.c src/client/net/tls.h \
	src/client/net/tls_files.c \
	src/client/net/wakeup_pool.c src/client/net/wakeup_pool.h \
	src/client/policy/attempt.c src/client/policy/attempt.h \
	src/client/policy/balancer.c src/client/policy/balancer.h \
	src/client/policy/budget.c src/client/policy/budget.h \
	src/client/policy/classify.c src/client/policy/classify.h \
	src/client/policy/failover.c src/client/policy/failover.h \
	src/client/policy/failover_freshness.c \
	src/client/policy/failover_give_up.c \
	src/client/policy/failover_next.c \
	src/client/policy/failover_outcome.c \
	src/client/policy/failover_private.h \
	src/client/policy/failover_repeat.c \
	src/client/policy/failover_strike.c \
	src/client/policy/failover_time.c \
	src/client/policy/focus.c src/client/policy/focus.h \
	src/client/policy/health.c src/client/policy/health.h \
	src/client/policy/hedge.c src/client/policy/hedge.h \
	src/client/policy/portion.c src/client/policy/portion.h \
	src/client/policy/rank.c src/client/policy/rank.h \
	src/client/policy/refusal.c src/client/policy/refusal.h \
	src/client/policy/report.c src/client/policy/report.h \
	src/client/policy/strike.c src/client/policy/strike.h \
	src/client/policy/watermark.c src/client/policy/watermark.h \
	src/client/policy/window.c src/client/policy/window.h \
	src/client/queue/batch.c src/client/queue/batch.h \
	src/client/queue/mailbox.c src/client/queue/mailbox.h \
	src/client/queue/pending.c src/client/queue/pending.h \
	src/client/queue/queue.c \
	src/client/queue/result.c src/client/queue/result.h \
	src/client/queue/sender.c src/client/queue/sender.h
libqh_client_la_LIBADD = $(OPENSSL_LIBS) $(SODIUM_LIBS)
include_HEADERS += src/client/quadhsm.h src/client/quadhsm_constants.h src/client/quadhsm_queue.h

# For applications. -version-info CURRENT:REVISION:AGE is libtool's, not the product's version. A release
# with new functions raises CURRENT and AGE, so the soname stays libquadhsm.so.0.
lib_LTLIBRARIES += libquadhsm.la
# The client needs only the table of parameter sets from crypto.
libquadhsm_la_SOURCES = src/crypto/key/pq_set.c src/crypto/key/pq_set.h
libquadhsm_la_LIBADD = libqh-client.la libqh-config.la libqh-wire.la libqh-proto.la libqh-base.la libqh-own-heap.la
# The library stays loaded, because a thread may still wait for a name server (base/resolver.h).
libquadhsm_la_LDFLAGS = $(AM_LDFLAGS) -version-info 3:0:3 -no-undefined -Wl,-z,nodelete -Wl,--gc-sections \
	$(OWN_HEAP_LDFLAGS) -Wl,--version-script=$(srcdir)/src/client/libquadhsm.map
EXTRA_libquadhsm_la_DEPENDENCIES = src/client/libquadhsm.map
EXTRA_DIST += src/client/libquadhsm.map src/client/quadhsm.pc.in

pkgconfigdir = $(libdir)/pkgconfig
nodist_pkgconfig_DATA = src/client/quadhsm.pc
CLEANFILES += src/client/quadhsm.pc
src/client/quadhsm.pc: $(srcdir)/src/client/quadhsm.pc.in Makefile
	$(AM_V_GEN)$(MKDIR_P) src/client && sed -e 's|@prefix[@]|$(prefix)|' \
		-e 's|@libdir[@]|$(libdir)|' -e 's|@includedir[@]|$(includedir)|' \
		-e 's|@VERSION[@]|$(VERSION)|' $(srcdir)/src/client/quadhsm.pc.in >$@

# The man pages. Each further name in the section NAME of a page becomes a link to it. They are DATA
# because --program-prefix must not rename them.
librarymandir = $(mandir)/man3
libraryman_DATA = \
	doc/man/man3/quadhsm.3 \
	doc/man/man3/quadhsm_bytes.3 \
	doc/man/man3/quadhsm_create.3 \
	doc/man/man3/quadhsm_encapsulate.3 \
	doc/man/man3/quadhsm_endpoints.3 \
	doc/man/man3/quadhsm_error_message.3 \
	doc/man/man3/quadhsm_find.3 \
	doc/man/man3/quadhsm_init_pin.3 \
	doc/man/man3/quadhsm_login.3 \
	doc/man/man3/quadhsm_mechanism_of.3 \
	doc/man/man3/quadhsm_object_attribute.3 \
	doc/man/man3/quadhsm_open.3 \
	doc/man/man3/quadhsm_queue_open.3 \
	doc/man/man3/quadhsm_random.3 \
	doc/man/man3/quadhsm_rotate.3 \
	doc/man/man3/quadhsm_hand_out.3 \
	doc/man/man3/quadhsm_use_many.3 \
	doc/man/man3/quadhsm_set_log_callback.3 \
	doc/man/man3/quadhsm_set_reference.3 \
	doc/man/man3/quadhsm_set_state.3 \
	doc/man/man3/quadhsm_sign.3 \
	doc/man/man3/quadhsm_submit.3 \
	doc/man/man3/quadhsm_token_open.3 \
	doc/man/man3/quadhsm_want_receipt.3 \
	doc/man/man3/quadhsm_wrap.3
# Prints "PAGE LINK" for each link.
library_links = (cd $(srcdir) && $(AWK) 'FNR == 1 { page = FILENAME; sub(/.*\//, "", page) } \
	$$1 == ".Sh" { section = $$2 } \
	section == "NAME" && $$1 == ".Nm" && $$2 ".3" != page { print page, $$2 ".3" }' $(libraryman_DATA))
install-data-local:
	$(MKDIR_P) "$(DESTDIR)$(librarymandir)"
	$(library_links) | while read -r page link; do \
		(cd "$(DESTDIR)$(librarymandir)" && rm -f "$$link" && ln -s "$$page" "$$link") || exit; \
	done
uninstall-local:
	$(library_links) | while read -r page link; do rm -f "$(DESTDIR)$(librarymandir)/$$link" || exit; done
