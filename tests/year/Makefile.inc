# Generated years in the life of a cluster.
YEAR = tests/year/run-found.sh tests/year/run-year.sh
dist_check_SCRIPTS += $(YEAR)
TESTS += $(YEAR)
EXTRA_DIST += \
	tests/year/coverage.py \
	tests/year/draw_backups.py \
	tests/year/draw_keys.py \
	tests/year/draw_mishaps.py \
	tests/year/draw_nodes.py \
	tests/year/draw_people.py \
	tests/year/draw_reseals.py \
	tests/year/draw_tangles.py \
	tests/year/draw_versions.py \
	tests/year/evidence.py \
	tests/year/machines.py \
	tests/year/model.py \
	tests/year/owner.py \
	tests/year/serve.sh \
	tests/year/shell.py \
	tests/year/steps.sh \
	tests/year/story.py \
	tests/year/table.py \
	tests/year/year.py

# A module for LD_PRELOAD, also in processes that have no sanitizer.
check_LTLIBRARIES += tests/year/cutoff.la
tests_year_cutoff_la_SOURCES = tests/year/cutoff.c
tests_year_cutoff_la_CFLAGS = $(QH_LANGUAGE)
tests_year_cutoff_la_LDFLAGS = -module -avoid-version -shared -rpath /nowhere -Wl,-z,relro -Wl,-z,now
