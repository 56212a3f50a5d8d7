"""Appends through faults, producers and partitions."""

import uuid
from concurrent.futures import ThreadPoolExecutor

import ledger_client as lc
from harness import ServerTest, until


def ids(stream: lc.Stream) -> list[int]:
    return [r["id"] for r in stream.read()]


class AppendTest(ServerTest):
    def test_lost_acknowledgements(self) -> None:
        s = self.create()
        proxy = self.proxy(self.addresses())
        proxy.cut_after = 2500
        with self.connect(proxy.address).stream(s.name).producer() as p:
            pending = [p.submit([(1, i)]) for i in range(400)]
        self.assertEqual([b.result().start for b in pending], list(range(400)))
        self.assertEqual(ids(s), list(range(400)))
        self.assertGreater(proxy.connections, 4)

    def test_more_than_the_credit(self) -> None:
        s = self.create()
        with s.producer() as p:
            for i in range(4):
                p.submit(((1, i * 30000 + k) for k in range(30000)), raw=True)
        self.assertEqual([r["id"] for r in s.read(raw=True)], list(range(120000)))

    def test_unknown_outcome_is_resolved_by_flush(self) -> None:
        s = self.create()
        proxy = self.proxy(self.addresses())
        client = self.connect(proxy.address)
        through = client.stream(s.name)
        through.append([(1, 0)])
        patient, client._nodes.timeout, proxy.mute = client._nodes.timeout, 0.1, True
        self.assertRaises(lc.OutcomeUnknownError, through.append, [(1, 1)])
        client._nodes.timeout, proxy.mute = patient, False
        through.flush()
        self.assertEqual(through.append([(1, 2)]), range(2, 3))
        self.assertEqual(ids(s), [0, 1, 2])

    def test_refusal_fails_later_batches(self) -> None:
        s = self.create()
        with s.producer() as p:
            good, bad, later = p.submit([(1, 0)]), p.submit([(1, 1)], at=7), p.submit([(1, 2)])
            with self.assertRaises(lc.ServerError) as caught:
                p.flush()
            self.assertEqual((caught.exception.code, good.result(), p.last_batch), (36, range(1), 1))
            self.assertRaises(lc.ServerError, bad.result)
            self.assertRaises(lc.AbortedError, later.result)
            self.assertEqual(p.append([(1, 3)], at=1), range(1, 2))
        self.assertEqual(ids(s), [0, 3])

    def test_last_record_of_a_name(self) -> None:
        s = self.create()
        with s.producer("gateway") as p:
            self.assertIsNone(p.last_record())
            p.append([(1, 7), (1, 8)])
        s.append([(1, 9)])
        with s.producer("gateway", takeover=True) as p:
            self.assertEqual(p.last_record(), list(s.read())[1])

    def test_takeover_is_sent_once(self) -> None:
        s, name = self.create(), uuid.uuid4()
        proxy = self.proxy(self.addresses())
        old = self.connect(proxy.address).stream(s.name).producer(name, takeover=True)
        old.append([(1, 0)])
        self.assertRaises(lc.ProducerBusyError, s.producer, name)
        with s.producer(name, takeover=True) as new:
            self.assertEqual(new.last_batch, 1)
            self.assertRaises(lc.FencedError, old.append, [(1, 9)])
            self.assertRaises(lc.FencedError, old.append, [(1, 9)])
            new.append([(1, 1)])
        second = self.connect(proxy.address).stream(s.name).producer(name, takeover=True)
        with s.producer(name, takeover=True) as new:
            proxy.cut()
            self.assertRaises(lc.LedgerError, second.append, [(1, 9)])
            new.append([(1, 2)])
        self.assertEqual(ids(s), [0, 1, 2])

    def test_producer_continues_after_a_forgotten_position(self) -> None:
        s = self.create()
        for _ in range(159):  # the server will remember the positions of 204 batches per producer
            with s.producer() as other:
                other.append([(1, 0)])
        proxy = self.proxy(self.addresses())
        with self.connect(proxy.address).stream(s.name).producer() as p:
            p.append([(1, 0)])
            proxy.mute = True
            pending = [p.submit([(1, i)]) for i in range(1, 211)]
            until(lambda: len(ids(s)) == 370)
            proxy.cut()
            proxy.mute = False
            p.flush()
            self.assertRaises(lc.OutcomeUnknownError, pending[0].result)
            self.assertEqual((pending[-1].result().start, p.append([(1, 211)]).start), (369, 370))
        self.assertEqual(ids(s)[160:], list(range(1, 212)))

    def test_new_producer_is_fenced_after_a_restart(self) -> None:
        s, name = self.create(), uuid.uuid4()
        old = s.producer(name, new=True)
        old.append([(1, 0)])
        self.servers[0].kill()
        self.servers[0].start()
        s.producer(name, takeover=True).close()
        with self.assertRaises(lc.LedgerError) as caught:
            old.append([(1, 1)])
        self.assertIsInstance(getattr(caught.exception, "cause", caught.exception), lc.FencedError)
        self.assertEqual(ids(s), [0])

    def test_new_producers_are_not_taken_for_forgotten(self) -> None:
        s, server = self.create(), self.servers[0]
        s.append([(1, 0)])
        server.kill()
        (server.dir / s.name / "producers").write_bytes(b"damaged")  # every unknown ID now counts as forgotten
        server.start()
        self.assertRaises(lc.ServerError, s.producer(uuid.uuid4()).append, [(1, 9)])
        for producer in (s.producer(uuid.uuid4(), new=True), s.producer()):
            with producer:
                producer.submit([(1, 1)])
                producer.submit([(1, 2)])
        self.assertEqual(ids(s), [0, 1, 2, 1, 2])

    def test_replaced_stream(self) -> None:
        s = self.create()
        s.append([(1, 0)])
        self.ctl("rm", self.url(s.name), "--yes")
        self.ctl("create", self.url(s.name), "--field=id:u64")
        self.assertRaises(lc.StreamChangedError, s.append, [(1, 1)])
        self.assertRaises(lc.StreamChangedError, s.read)
        self.assertEqual(ids(self.connect().stream(s.name)), [])

    def test_roles(self) -> None:
        s = self.create("sym:u8")
        self.connect(token="feed").stream(s.name).append([(1, "A")])
        self.assertRaises(lc.AccessError, self.connect(token="desk").stream(s.name).append, [(1, "A")])
        self.assertEqual([r["sym"] for r in s.read()], ["A"])

    def test_threads(self) -> None:
        s = self.create()
        with ThreadPoolExecutor(4) as pool:
            seqs = list(pool.map(lambda i: s.append([(1, i)]).start, range(60)))
        self.assertEqual({r["id"]: r["seq"] for r in s.read()}, dict(enumerate(seqs)))

    def test_partitions(self) -> None:
        s = self.create("id:i32", "--partitions=2", "--key=id")
        for refused in (lambda: s.append([(1, 1)]), s.producer, lambda: s.consumer("c"), lambda: s.read(3)):
            self.assertRaisesRegex(lc.UnsupportedError, "partition", refused)
        self.assertEqual(sorted(s.append_by_key([(i, i) for i in range(-20, 0)])), [0, 1])
        self.ctl("alter", self.url(s.name), "--partitions=5")
        ranges = s.append_by_key([(i, i) for i in range(40)])
        self.assertEqual((sorted(ranges), sum(map(len, ranges.values()))), ([0, 1, 2, 3, 4], 40))
        self.assertEqual(ids(s), list(range(-20, 40)))
        self.assertEqual(ids(s.partition(4)), [r["id"] for r in s.read() if r["partition"] == 4])
        with s.read() as reader:
            head = [next(reader)["id"] for _ in range(33)]
            self.assertEqual(head + [r["id"] for r in s.read(resume=reader.cursor)], list(range(-20, 40)))
