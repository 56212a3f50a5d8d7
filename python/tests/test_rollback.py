"""A server whose volume is rolled back to a snapshot."""

import itertools
import json
import urllib.error

import ledger_client as lc
from harness import PATIENCE, ServerTest


class RollbackTest(ServerTest):
    def test_resuming_readers_are_told(self) -> None:
        server = self.servers[0]
        stream = self.create("id:u64", "--capacity=1024")
        stream.append((i, i) for i in range(10))
        server.kill()
        saved = {path: path.read_bytes() for path in server.dir.rglob("*") if path.is_file()}
        server.start()
        stream.append((i, i) for i in range(10, 15))
        cursors = {}
        for count in (8, 15):
            with stream.tail(start=0, idle_timeout=PATIENCE) as tail:
                self.assertEqual([r["id"] for r in itertools.islice(tail, count)], list(range(count)))
                cursors[count] = tail.cursor
        records = f"/api/v1/streams/{stream.name}/records"
        page = json.loads(server.get(f"{records}?limit=12"))["next"]

        server.kill()
        for path, content in saved.items():
            path.write_bytes(content)  # in place, so the inode stays
        server.start()
        stream = self.connect().stream(stream.name)
        stream.append((i, 1000 + i) for i in range(10, 30))

        with stream.tail(resume=cursors[8], idle_timeout=PATIENCE) as tail:
            self.assertEqual(next(tail)["id"], 8)
        with stream.tail(resume=cursors[15], idle_timeout=PATIENCE) as tail:
            with self.assertRaises(lc.RewoundError):
                next(tail)
            self.assertEqual(next(tail)["id"], 1010)
        with self.assertRaises(urllib.error.HTTPError) as refused:
            server.get(f"{records}?next={page}")
        with refused.exception as response:
            self.assertEqual(response.status, 409)
