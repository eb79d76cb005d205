"""What `make run` must show. Its exit status is also 0 if the guest is left out."""
import pathlib
import re
import subprocess


def output_of(*command: str | pathlib.Path) -> str:
    done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, check=False)
    print(done.stdout)
    assert done.returncode == 0
    return done.stdout


def assert_shows_the_guest(output: str) -> None:
    assert "left out" not in output and "--make-rshared" not in output
    assert re.search(r"guest list\n.*\n +guest +DemoGroup +counter +1 +2 MiB", output)
    steps = re.split(r"(?m)^\d+\. ", output)
    saved, locked = (next(step for step in steps if step.startswith(title))
                     for title in ("Offline through another node", "A backup locks the guest"))
    for step in (saved, locked):
        moved = re.search(r"saved on (n\d) at (\d+), and resumed on (n\d) at (\d+)\.", step)
        assert moved and moved[1] != moved[3] and int(moved[4]) == int(moved[2]) + 1
        assert re.search(rf"(?s)console: .* {moved[2]}\n.*\.saved\n.*console: +{moved[4]} ", step)
    assert re.search(r"(?s)backup-begin.*\b5960\b.*keeps running on n\d.*--ignore-locked", locked)
    assert "Web is running elsewhere" in output
