"""Three nodes, with the leader killed or frozen during appends and tails."""

import itertools
import os
import signal
import uuid
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import ledger_client as lc
from harness import PATIENCE, Server, ServerTest, until


class Cluster(ServerTest):
    node_flags: tuple[str, ...] = ()

    @classmethod
    def start_servers(cls) -> None:
        for _ in range(3):
            s = cls.add_server()
            how = ["create"] if s is cls.servers[0] else ["join", "--member", cls.servers[0].node]
            cls.ctl("cluster", how[0], str(s.dir), "--node", s.node, *how[1:], *cls.node_flags)
            s.flags = ["--node", s.node, *cls.node_flags]
            s.start()

    def setUp(self) -> None:
        for s in self.servers:
            if not s.process:
                s.start()
        until(self.whole)

    def whole(self) -> bool:
        try:
            status = self.ctl("cluster", "status", f"ledger://{self.addresses()}", "--format=csv")
        except AssertionError:  # no leader yet
            return False
        return status.count("leader,up") + status.count("voter,up") == 3

    def leader_first(self) -> list[Server]:
        leaders: list[Server] = []

        def found() -> bool:
            leaders[:] = [s for s in self.servers if b"\nledger_cluster_leads 1" in s.get("/metrics")]
            return len(leaders) == 1

        until(found)
        return leaders + [s for s in self.servers if s not in leaders]


class ClusterTest(Cluster):
    def test_leader_is_killed(self) -> None:
        name, count = self.create("id:u64 sym:u16").name, 900
        nodes = self.leader_first()
        s = self.connect(",".join(n.wire for n in nodes)).stream(name)
        with ThreadPoolExecutor(2) as pool, s.tail() as tail, s.producer() as producer:
            tailed = pool.submit(lambda: [(r["seq"], r["id"], r["sym"]) for r in itertools.islice(tail, count + 50)])
            single = pool.submit(lambda: [s.append([(1, count + i, "B")]).start for i in range(50)])
            pending = []
            for i in range(count):
                pending.append(producer.submit([(1, i, f"A{i // 200}")]))
                if i == 450:
                    nodes[0].kill()
            want = [(p.result().start, i, f"A{i // 200}") for i, p in enumerate(pending)]
            self.assertEqual(want, sorted(want))
            want += [(seq, count + i, "B") for i, seq in enumerate(single.result(PATIENCE))]
            self.assertEqual(tailed.result(PATIENCE), sorted(want))
        self.assertEqual(s.query().rows, [(count + 50,)])
        s.consumer("c").commit(7)
        self.assertEqual(s.consumer("c").position(), 7)

    def test_leader_is_frozen(self) -> None:
        name = self.create().name
        nodes = self.leader_first()
        s = self.connect(",".join(n.wire for n in nodes)).stream(name)
        s.append([(1, 0)])
        with s.tail() as tail, ThreadPoolExecutor(1) as pool:
            assert nodes[0].process
            self.addCleanup(nodes[0].kill)
            os.kill(nodes[0].process.pid, signal.SIGSTOP)
            appended = pool.submit(s.append, [(1, 1)])
            self.assertEqual([next(tail)["id"], next(tail)["id"], appended.result()], [0, 1, range(1, 2)])

    def test_follower(self) -> None:
        name = self.create().name
        nodes = self.leader_first()
        s = self.connect(",".join(n.wire for n in reversed(nodes))).stream(name)
        with s.producer(uuid.uuid4()) as producer:
            self.assertEqual(producer.append([(1, 5)]), range(1))
        follower = self.leader_first()[1]
        alone = self.connect(follower.wire).stream(name)
        self.assertEqual([r["id"] for r in alone.read()], [5])

    def test_tail_fails_without_a_quorum(self) -> None:
        s = self.create()
        client = self.connect(self.servers[0].wire)
        with mock.patch("ledger_client._scan._PROBE_SECONDS", 0.5), client.stream(s.name).tail() as tail:
            s.append([(1, 1)])
            client._nodes.timeout = 1
            next(tail)
            self.servers[1].kill()
            self.servers[2].kill()
            self.assertRaises(lc.UnavailableError, next, tail)


class CutOffTest(Cluster):
    """Cuts a node off by restarting the others with a different certificate authority."""

    @classmethod
    def authority(cls, name: str) -> tuple[str, ...]:
        cls.certificate(name)
        path = cls.home / name
        return f"--node-ca={path}.pem", f"--node-cert={path}.pem", f"--node-key={path}.key"

    @classmethod
    def start_servers(cls) -> None:
        cls.node_flags = cls.authority("a")
        super().start_servers()

    def test_tail_moves_on(self) -> None:
        name, others, flags = self.create().name, self.servers[1:], self.authority("b")
        with self.connect().stream(name).tail(idle_timeout=PATIENCE) as tail:
            for s in others:
                s.kill()
            for s in others:
                s.flags = ["--node", s.node, *flags]
                s.start()
            self.connect(",".join(s.wire for s in others)).stream(name).append([(1, 7)])
            self.assertEqual(next(tail)["id"], 7)
