"""Usage: python3 -m holdfast.windll [--narrow-long] SCRIPT [ARGUMENT ...]

Runs SCRIPT, whose ctypes then finds clusapi.dll. With --narrow-long, ctypes.c_long and c_ulong
have 32 bits, as on Windows.
"""

import os
import runpy
import sys

from . import narrow_long


def main() -> None:
    words = sys.argv[1:]
    if words[:1] == ["--narrow-long"]:
        narrow_long()
        del words[0]
    if not words or words[0].startswith("-"):
        asked = words[:1] in (["-h"], ["--help"])
        print(__doc__, end="", file=sys.stdout if asked else sys.stderr)
        sys.exit(0 if asked else 2)
    if not os.path.exists(words[0]):
        sys.exit(f"holdfast.windll: there is no {words[0]}")
    sys.argv = words
    if not sys.flags.safe_path:  # The script's directory replaces the one that -m has put.
        sys.path[0] = os.path.dirname(os.path.realpath(words[0]))
    runpy.run_path(words[0], run_name="__main__")


main()
