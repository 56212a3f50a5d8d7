"""A reader that is behind."""

import time

from harness import ServerTest


class WaitingTest(ServerTest):
    def test_tail_takes_all_that_waits(self) -> None:
        s = self.create("id:u64")
        s.append([(0, 0)])
        with s.consumer("risk").tail() as tail:
            batches = tail.batches()
            steps = [next(batches)]
            for n in range(1, 51):
                s.append([{"ts": n, "id": n}])
                time.sleep(0.001)  # so that the server sends it alone
            while steps[-1][-1]["id"] < 50:
                steps.append(next(batches))
        self.assertEqual([record["id"] for step in steps for record in step], list(range(51)))
        self.assertLess(len(steps), 8)
