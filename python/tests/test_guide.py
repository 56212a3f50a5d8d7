"""The examples of docs/python.md run as written."""

import contextlib
import re
import subprocess
from pathlib import Path

from harness import PATIENCE, ServerTest


class GuideTest(ServerTest):
    def test_examples(self) -> None:
        page = (Path(__file__).parents[2] / "docs" / "python.md").read_text()
        _, _, commands = re.findall(r"```sh\n(.*?)```", page, re.DOTALL)[0].partition("\n")  # after pip install
        script = commands.replace("ledgerctl", '"$LEDGERCTL"')
        subprocess.run(["sh", "-ec", script], cwd=self.home, check=True, capture_output=True, timeout=PATIENCE)
        examples = re.findall(r"```python\n(.*?)```", page, re.DOTALL)
        self.assertGreater(len(examples), 5)
        with contextlib.chdir(self.home):  # which has the file token
            exec("\n".join(examples).replace("127.0.0.1:7481", self.addresses()), {})  # noqa: S102
