"""Credentials that change while a client runs."""

import hashlib
import signal
from concurrent.futures import ThreadPoolExecutor

import ledger_client
from harness import PATIENCE, ServerTest, until


class TokenFileTest(ServerTest):
    def test_client_has_the_new_token_before_the_server(self) -> None:
        server, file = self.servers[0], self.home / "own.token"
        file.write_text("desk\n")
        second = self.proxy(server.wire)
        with (
            self.assertLogs("ledger_client") as logged,
            ledger_client.connect([server.wire, second.address], token_file=file, timeout=PATIENCE) as client,
            ThreadPoolExecutor() as pool,
        ):
            file.write_text("renewed\n")
            second.close()
            server.kill()
            server.start()
            listed = pool.submit(client.streams)
            until(lambda: any("does not accept the new token yet" in line for line in logged.output))
            (self.home / "access").write_text(f"desk sha256:{hashlib.sha256(b'renewed').hexdigest()} read *\n")
            assert server.process
            server.process.send_signal(signal.SIGHUP)
            self.assertEqual(listed.result(), [])

    def test_bad_arguments(self) -> None:
        with self.assertRaisesRegex(ValueError, "cannot be combined"):
            ledger_client.connect(self.addresses(), token="ops", token_file=self.home / "token")
        with self.assertRaisesRegex(ValueError, "cannot read the token"):
            ledger_client.connect(self.addresses(), token_file=self.home / "absent")
