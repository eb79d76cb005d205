"""The process behind a disk of tests/lib/scsi_disks.py. It exits with its control socket.

Each machine's loop device lies on a FUSE file of its own, so the target knows who writes.
"""
import contextlib
import errno
import json
import os
import socket
import stat
import struct
import sys
import threading

GOOD, ILLEGAL, CONFLICT, NO_PATH = b"\0", b"\2", b"\x18", b"\xff"
GETATTR, OPEN, READ, WRITE, RELEASE, FSYNC, INIT = 3, 14, 15, 16, 18, 20, 26
UNANSWERED = (2, 36, 42)
REGISTRANTS_ONLY = 5


class Target:
    def __init__(self, image):
        self.image = image
        self.changed = threading.Condition()
        self.state = {"keys": {}, "holder": None, "hangs": [], "fails": [], "persists": True,
                      "aborts": True, "enforces": True, "log": [], "refused": {}, "asked": {},
                      "supports": True, "initiators": {}, "delays": [], "delayed": [],
                      "type": 1, "hidden_paths": False, "refuses": [], "returned": [],
                      "wwid": "60" + os.urandom(15).hex()}
        self.writes = 0

    def reaches(self, who):
        self.changed.wait_for(lambda: who not in self.state["hangs"])
        return who not in self.state["fails"]

    def delay(self, who, action):
        if [who, action] in self.state["delays"]:
            self.state["delayed"].append(who)
            self.changed.wait_for(lambda: [who, action] not in self.state["delays"])
            self.state["delayed"].remove(who)

    def may_write(self, who):
        who = self.state["initiators"].get(who, who)
        if who in self.state["refuses"]:
            return False
        if self.state["holder"] is None or not self.state["enforces"]:
            return True
        if self.state["type"] == REGISTRANTS_ONLY:
            return who in self.state["keys"]
        self.writes += self.state["hidden_paths"]
        return self.state["holder"] == who and self.writes // 4 % 2 == 0

    def reserve_in(self, action):
        keys, holder = self.state["keys"], self.state["holder"]
        if action == 2:
            return GOOD + struct.pack(">HB5x", 8, self.state["persists"])
        data = b"".join(struct.pack(">Q", key) for key in keys.values())
        if action == 1:
            data = struct.pack(">Q5xB2x", keys[holder], self.state["type"]) if holder else b""
        return GOOD + struct.pack(">II", 0, len(data)) + data

    def reserve_out(self, who, action, kind, key, other):
        state, keys = self.state, self.state["keys"]
        entry = [who, action, key, other]
        if action != 1 or state["log"][-1:] != [entry]:  # Each check repeats its RESERVE.
            state["log"] = state["log"][-200:] + [entry]
        if action in (0, 6) and "last_write" in state:
            os.pwrite(self.image, state.pop("last_write").encode(), 0)
        if who in state["returned"] and (action == 1 or action == 0 and other != 0):
            if action == 0:  # libmpathpersist rolls back by unregistering the other paths.
                state.update(keys={}, holder=None)
            return CONFLICT
        if action == 6 or action == 0 and keys.get(who, 0) == key:
            keys[who] = other
        elif action == 5 and not state["aborts"]:
            return ILLEGAL
        elif keys.get(who) != key:
            return CONFLICT
        elif action == 1 and (not state["holder"] or
                              (state["holder"], state["type"]) == (who, kind)):
            state.update(holder=who, type=kind)
        elif action == 3:
            keys.clear()
        elif action in (4, 5) and other in keys.values():
            if keys.get(state["holder"]) == other:
                state.update(holder=who, type=kind)
            keys.update({name: 0 for name in keys if keys[name] == other and name != who})
        else:
            return CONFLICT
        state["keys"] = {name: key for name, key in keys.items() if key}
        if state["holder"] not in state["keys"]:
            state["holder"] = None
        return GOOD

    def command(self, who, cdb):
        self.state["asked"][who] = self.state["asked"].get(who, 0) + 1
        if not self.reaches(who):
            return NO_PATH
        if cdb[:3] == b"\x12\1\x83":
            return GOOD + b"\0\x83\0\x14\1\3\0\x10" + bytes.fromhex(self.state["wwid"])
        if cdb[0] == 0x2A:
            return GOOD if self.may_write(who) else CONFLICT
        if not self.state["supports"]:
            return ILLEGAL
        if cdb[0] == 0x5E:
            return self.reserve_in(cdb[1])
        if cdb[0] == 0x5F:
            self.delay(who, cdb[1])
            who = self.state["initiators"].get(who, who)
            return self.reserve_out(who, cdb[1], cdb[2], *struct.unpack_from(">QQ", cdb, 16))
        return ILLEGAL

    def file_request(self, who, kind, body):
        """Returns the answer, or an errno."""
        if kind == INIT:
            return struct.pack("=4I2H2I36x", 7, 31, 0, 0, 16, 12, 1 << 17, 1)
        if kind == GETATTR:
            return struct.pack("=Q8xQQ44xII20x", 1 << 30, 1, os.fstat(self.image).st_size,
                               stat.S_IFREG | 0o600, 1)
        if kind == OPEN:
            return struct.pack("=QI4x", 0, 1)  # FOPEN_DIRECT_IO
        if kind not in (READ, WRITE):
            return b"" if kind in (RELEASE, FSYNC) else errno.ENOSYS
        at, size = struct.unpack_from("=8xQI", body)
        if not self.reaches(who):
            return errno.EIO
        if kind == READ:
            return os.pread(self.image, size, at)
        self.delay(who, "write")
        if not self.may_write(who):
            self.state["refused"][who] = self.state["refused"].get(who, 0) + 1
            return errno.EBADE
        return struct.pack("=I4x", os.pwrite(self.image, body[40:], at))

    def serve_file(self, who, fuse):
        with contextlib.suppress(OSError):  # The file is gone.
            while request := os.read(fuse, 1 << 18):
                kind, unique = struct.unpack_from("=4xIQ", request)
                if kind in UNANSWERED:
                    continue
                with self.changed:
                    got = self.file_request(who, kind, request[40:])
                error, data = (got, b"") if isinstance(got, int) else (0, got)
                with contextlib.suppress(FileNotFoundError):  # The request was interrupted.
                    os.write(fuse, struct.pack("=IiQ", 16 + len(data), -error, unique) + data)

    def serve_command(self, who, caller):
        with caller, contextlib.suppress(OSError):
            if cdb := caller.recv(64):
                with self.changed:
                    caller.send(self.command(who, cdb))

    def serve_commands(self, who, listener):
        while True:
            start(self.serve_command, who, listener.accept()[0])


def start(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


def main():
    target, control = Target(int(sys.argv[1])), socket.socket(fileno=0)
    while True:
        message, descriptors, _, _ = socket.recv_fds(control, 1 << 16, 2)
        if not message:
            return
        if descriptors:
            start(target.serve_file, message.decode(), descriptors[0])
            start(target.serve_commands, message.decode(), socket.socket(fileno=descriptors[1]))
            continue
        with target.changed:
            target.state.update(json.loads(message))
            target.changed.notify_all()
            control.send(json.dumps(target.state).encode())


if __name__ == "__main__":
    main()
