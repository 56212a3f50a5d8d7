"""A consumer that is handling a record while a restore loses it."""

import shutil

import ledger_client as lc
from harness import ServerTest


class RestoredConsumerTest(ServerTest):
    def test_a_crash_after_a_stale_commit_skips_nothing(self) -> None:
        server = self.servers[0]
        for stops in (True, False):
            stream = self.create("n:u32", "--capacity=64")
            live, backup = server.dir / stream.name, self.home / stream.name
            stream.append([(1, 1)])
            risk = stream.consumer("risk")
            with self.subTest(stops=stops), risk.tail() as tail:
                risk.commit(next(tail)["seq"] + 1)
                self.copy_as_restored(live, backup)
                stream.append([(2, 2)])
                lost = next(tail)
                if stops:
                    server.kill()
                shutil.move(live, self.home / f"{stream.name}.old")
                shutil.move(backup, live)
                if stops:
                    server.start()
                self.ctl("append", self.url(stream.name), stdin="ts,n\n3ns,3\n4ns,4\n")
                risk.commit(lost["seq"] + 1)
                with self.connect().stream(stream.name).consumer("risk").tail() as restarted:
                    self.assertEqual(next(restarted)["n"], 3)

    def test_a_rewind_names_its_remedy(self) -> None:
        server = self.servers[0]
        stream = self.create("n:u32", "--capacity=64")
        live, backup = server.dir / stream.name, self.home / stream.name
        stream.append([(1, 1)])
        self.copy_as_restored(live, backup)
        stream.append([(2, 2)])
        stream.consumer("risk").commit(2)
        server.kill()
        shutil.copytree(live / "consumers", backup / "consumers", dirs_exist_ok=True)
        shutil.rmtree(live)
        shutil.move(backup, live)
        server.start()
        self.ctl("append", self.url(stream.name), stdin="ts,n\n3ns,3\n")
        risk = self.connect().stream(stream.name).consumer("risk")
        remedy = f"ledgerctl consumers URL/{stream.name} --name risk --position 1"
        with risk.tail() as tail, self.assertRaisesRegex(lc.RewoundError, remedy):
            next(tail)
        self.ctl("consumers", self.url(stream.name), "--name", "risk", "--position", "1")
        with risk.tail() as tail:
            self.assertEqual(next(tail)["n"], 3)
