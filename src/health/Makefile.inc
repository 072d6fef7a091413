noinst_LIBRARIES += libqh-health.a
libqh_health_a_SOURCES = \
	src/health/access.c src/health/access.h \
	src/health/describe.c src/health/describe.h \
	src/health/digest.c src/health/digest.h \
	src/health/facts.c src/health/facts.h \
	src/health/findings.c src/health/findings.h \
	src/health/judge.h \
	src/health/judge_crashes.c \
	src/health/judge_disks.c \
	src/health/judge_flags.c \
	src/health/judge_links.c \
	src/health/judge_nodes.c src/health/judge_progress.c \
	src/health/judge_pins.c \
	src/health/judge_placement.c \
	src/health/judge_refusals.c \
	src/health/judge_regions.c \
	src/health/judge_upkeep.c \
	src/health/kinds.h \
	src/health/links.c src/health/links.h \
	src/health/needs.c src/health/needs.h \
	src/health/notices.c src/health/notices.h \
	src/health/outlook.c src/health/outlook.h \
	src/health/roster.c src/health/roster.h \
	src/health/verdict.c src/health/verdict.h
