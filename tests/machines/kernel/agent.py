"""Runs in a guest: the commands that come through its only virtio port, one after the other."""

import glob
import json
import os
import subprocess

device = os.open(glob.glob("/dev/vport*")[0], os.O_RDWR)  # It can be opened only once.
with os.fdopen(device, "rb") as requests, os.fdopen(os.dup(device), "wb") as answers:
    def say(message):
        answers.write(json.dumps(message).encode() + b"\n")
        answers.flush()

    say({"id": 0})
    for line in requests:
        request = json.loads(line)
        try:
            done = subprocess.run(request["command"], stdin=subprocess.DEVNULL, capture_output=True,
                                  text=True, timeout=request["seconds"], check=False)
            answer = [done.returncode, done.stdout, done.stderr]
        except (OSError, subprocess.TimeoutExpired) as e:
            answer = [127, "", str(e)]
        say({"id": request["id"], "answer": answer})
