"""A daemon that cannot start tries again with the file as it is by then."""

import re
import subprocess

from harness import BIN, Cluster, wait_for_log


def test_the_next_attempt_reads_the_corrected_file():
    with Cluster(1) as c:
        c.script("stop")
        path, log = c.dir / "n1/holdfast.conf", c.dir / "n1/log"
        good = path.read_text()

        def save(text):
            (c.dir / "new").write_text(text)
            (c.dir / "new").rename(path)

        save(re.sub(r"(?m)^socket *=.*", f"socket = {path}/api.sock", good))
        with log.open("a") as out, \
                subprocess.Popen([BIN / "holdfastd", "--config", path], stderr=out) as daemon:
            try:
                wait_for_log(log, "cannot start")
                save(good + "half typed\n")
                wait_for_log(log, "has errors, so")
                save(good)
                c.wait_daemon("n1")
            finally:
                daemon.terminate()
