"""The cases of scripts/testing/schedule.py. schedule.sh runs them, with that folder in PYTHONPATH."""

import random
import unittest

from outcome import Record
from schedule import SHARE, START_SECONDS, Job, Lane, longest_first, next_job
from weights import Weight

WAIT = Lane("wait", 24, "load")
COMPUTE = Lane("compute", 2, "background")
LATER = START_SECONDS + 1


def job(seconds: float, processor_seconds: float, lane: Lane = WAIT) -> Job:
    record = Record("part", "test", "name", "log", "repeat", "in_gcc", True)
    return Job(lane, 900, [], record, Weight(seconds, processor_seconds) if seconds else None)


class Order(unittest.TestCase):
    def test_the_longest_job_comes_first_and_one_without_a_weight_before_it(self) -> None:
        short, long, unknown = job(10, 9), job(100, 1), job(0, 0)
        self.assertEqual(longest_first([short, long, unknown]), [unknown, long, short])

    def test_the_background_is_ordered_by_processor_time(self) -> None:
        starved, large = job(500, 1, COMPUTE), job(50, 40, COMPUTE)
        self.assertEqual(longest_first([starved, large]), [large, starved])


class Admission(unittest.TestCase):
    def test_each_processor_gets_one_busy_job(self) -> None:
        busy = job(10, 10)
        self.assertIs(next_job([busy], [job(10, 10)], 2, LATER), busy)
        self.assertIsNone(next_job([busy], [job(10, 10), job(10, 10)], 2, LATER))

    def test_a_job_that_needs_more_than_the_machine_runs_by_itself(self) -> None:
        huge = job(10, 80)
        self.assertIs(next_job([huge], [], 2, LATER), huge)
        self.assertIsNone(next_job([job(100, 1)], [huge], 2, LATER))

    def test_a_shorter_job_takes_the_place_of_one_that_does_not_fit(self) -> None:
        light = job(10, 1)
        self.assertIs(next_job([job(20, 20), light], [job(10, 10), job(10, 3)], 2, LATER), light)

    def test_idle_jobs_do_not_all_begin_at_once(self) -> None:
        running = [job(100, 1) for _ in range(4)]
        self.assertIsNone(next_job([job(100, 1)], running, 2, 0))
        self.assertIsNotNone(next_job([job(100, 1)], running, 2, LATER))

    def test_the_background_neither_waits_for_room_nor_takes_it(self) -> None:
        self.assertIsNotNone(next_job([job(9, 9, COMPUTE)], [job(9, 9), job(9, 9)], 2, LATER))
        self.assertIsNotNone(next_job([job(9, 9)], [job(9, 9), job(9, 9, COMPUTE), job(9, 9, COMPUTE)], 2, LATER))

    def test_a_lane_has_a_width(self) -> None:
        self.assertIsNone(next_job([job(9, 9, COMPUTE)], [job(9, 9, COMPUTE), job(9, 9, COMPUTE)], 64, LATER))

    def test_drawn_jobs_all_run_and_never_overload_the_processors(self) -> None:
        for seed in range(40):
            dice = random.Random(seed)
            processors, now = dice.choice([1, 2, 8]), 0.0
            lengths = {job(length := dice.uniform(1, 30), length * dice.uniform(0.01, 2)): length for _ in range(30)}
            waiting = longest_first(list(lengths))
            running: list[Job] = []
            while waiting:
                while started := next_job(waiting, running, processors, now):
                    started.start = now
                    waiting.remove(started)
                    running.append(started)
                self.assertTrue(running, seed)
                if len(running) > 1:
                    self.assertLessEqual(sum(one.load(now - one.start) for one in running), SHARE * processors + 1e-5, seed)
                now += 1
                running = [one for one in running if now < one.start + lengths[one]]


if __name__ == "__main__":
    unittest.main()
