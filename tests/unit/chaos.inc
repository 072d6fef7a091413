# src/chaos
CHAOS_TESTS = tests/unit/chaos/test_agent tests/unit/chaos/test_host tests/unit/chaos/test_judge tests/unit/chaos/test_plan \
	tests/unit/chaos/test_program tests/unit/chaos/test_record tests/unit/chaos/test_task
UNIT_TESTS += $(CHAOS_TESTS)
CHAOS_LIBS = libqh-chaos.la $(UNIT_LIBS)

tests_unit_chaos_test_agent_SOURCES = tests/unit/chaos/test_agent.c
tests_unit_chaos_test_agent_LDADD = $(CHAOS_LIBS)
tests_unit_chaos_test_host_SOURCES = tests/unit/chaos/test_host.c
tests_unit_chaos_test_host_LDADD = $(CHAOS_LIBS)
tests_unit_chaos_test_judge_SOURCES = tests/unit/chaos/test_judge.c
tests_unit_chaos_test_judge_LDADD = $(CHAOS_LIBS)
tests_unit_chaos_test_plan_SOURCES = tests/unit/chaos/test_plan.c
tests_unit_chaos_test_plan_LDADD = $(CHAOS_LIBS)
tests_unit_chaos_test_program_SOURCES = tests/unit/chaos/test_program.c
tests_unit_chaos_test_program_LDADD = $(CHAOS_LIBS)
tests_unit_chaos_test_record_SOURCES = tests/unit/chaos/test_record.c
tests_unit_chaos_test_record_LDADD = $(CHAOS_LIBS)
tests_unit_chaos_test_task_SOURCES = tests/unit/chaos/test_task.c
tests_unit_chaos_test_task_LDADD = $(CHAOS_LIBS)
