"""examples/python/slippage.py agrees with Ledger's own as-of join. EXCHANGE is the path of examples/exchange."""

import os
import runpy
import subprocess
from pathlib import Path
from unittest import mock

from harness import ServerTest

DIRECTION = 'if(side == "buy", 1, -1)'


class SlippageTest(ServerTest):
    @classmethod
    def start_servers(cls) -> None:
        server = cls.add_server()
        day = ["--dir", str(server.dir), "--keep=0", "--quotes", "--names=ACME,BOLT", "--orders=70000", "--quiet"]
        subprocess.run([os.environ["EXCHANGE"], *day], check=True, capture_output=True)
        server.start()

    def gains(self, *flags: str) -> list[float]:
        """Returns the takers' gain against the mid, in cents per share."""
        select = f"vwap(100 * {DIRECTION} * ((q.bid_px + q.ask_px) / 2 - px), qty)"
        join = ["--asof", "q=" + self.url("quotes"), "--on=sym", "--asof-where=bid_px > 0 && ask_px > 0"]
        rows = self.ctl("query", self.url("fills"), "-s", select, *join, *flags).splitlines()
        return [float(row.split(",")[-1]) for row in rows[1:]]

    def test_example(self) -> None:
        program = Path(__file__).resolve().parents[2] / "examples" / "python" / "slippage.py"
        picture = self.home / "slippage.png"
        self.addCleanup(os.chdir, Path.cwd())
        os.chdir(self.home)
        notebook = ["ipykernel_launcher.py", "--f=kernel.json"]  # its arguments are not the example's
        environment = {"LEDGER_NODES": self.addresses(), "LEDGER_TOKEN": "desk", "MPLCONFIGDIR": str(self.home)}
        with mock.patch.dict(os.environ, environment), mock.patch("sys.argv", notebook):
            result = runpy.run_path(str(program))
        self.assertEqual(picture.read_bytes()[:4], b"\x89PNG")
        self.assertEqual(result["slippage"][0][0], "09:30")
        for (_, cents), gain in zip(result["slippage"], self.gains("--every=30m"), strict=True):
            self.assertGreater(cents, 0)
            self.assertAlmostEqual(cents, -gain, places=5)
        self.assertEqual(len(result["markouts"]), 7)
        for seconds, cents in result["markouts"]:
            self.assertAlmostEqual(cents, self.gains(f"--asof-offset={seconds}s")[0], places=5)
