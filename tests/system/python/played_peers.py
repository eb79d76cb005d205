"""What stands in a node's place on loopback: a played node, and a relay that loses answers."""

import contextlib
import socket
import ssl
import subprocess
import threading

import msgpack
from harness import Rpc
from faults.tls import key_name_in

HANG_UP = object()


class Refusal(Exception):
    """A script raises it with a code."""


class Notifying(dict):
    """An answer of a script, after which a notification `method` is sent for each of `told`."""

    def __init__(self, result, method, told):
        super().__init__(result)
        self.frames = [[2, method, params] for params in told]


def certify(folder, name, authority=None):
    """Makes NAME.key and NAME.crt; the CN is the name up to a dot. Returns the key's name."""
    by = ["-CA", f"{authority}.crt", "-CAkey", f"{authority}.key", "-addext",
          "basicConstraints=CA:FALSE"] if authority else []
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                    "ec_paramgen_curve:P-256", "-nodes", "-subj",
                    f"/O=Example/CN={name.partition('.')[0]}", "-keyout", f"{name}.key", "-out",
                    f"{name}.crt", *by], cwd=folder, check=True, capture_output=True)
    return key_name_in(folder / f"{name}.crt")


class Played:
    """Answers each call with `script(method, params)`. With `certificate` it speaks TLS."""

    def __init__(self, script, certificate=None):
        self.script, self.certificate = script, certificate
        self.calls = []
        self.server = socket.create_server(("127.0.0.1", 0))
        self.where = f"127.0.0.1:{self.server.getsockname()[1]}"
        threading.Thread(target=self.accept, daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.server.shutdown(socket.SHUT_RDWR)
        self.server.close()

    def sent(self, method):
        return [params for name, params in self.calls if name == method]

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.serve, args=self.server.accept()[:1],
                                 daemon=True).start()

    def serve(self, peer):
        with contextlib.suppress(OSError), contextlib.ExitStack() as stack:
            stack.enter_context(peer)
            if self.certificate:
                context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
                context.load_cert_chain(self.certificate, self.certificate.with_suffix(".key"))
                peer = stack.enter_context(context.wrap_socket(peer, server_side=True))
            elif peer.recv(1, socket.MSG_PEEK) != b"\x94":  # A node without a key hangs up on TLS.
                return
            stream = stack.enter_context(peer.makefile("rb", 0))
            for _, number, method, params in msgpack.Unpacker(stream):
                self.calls.append((method, params))
                try:
                    answer = [None, self.script(method, params)]
                except Refusal as refusal:
                    answer = [{"code": refusal.args[0]}, None]
                if answer[1] is HANG_UP:
                    return
                for frame in [[1, number, *answer], *getattr(answer[1], "frames", [])]:
                    peer.sendall(msgpack.packb(frame))


def losing_first_answer(path, lost_method):
    """Returns a script that passes calls on to the node at `path`. The first call of `lost_method`
    is made there, but its caller only sees the connection break."""
    lost = []

    def script(method, params):
        with contextlib.closing(Rpc(path)) as rpc:
            result = rpc.call(method, **params)
        if method == lost_method and not lost:
            lost.append(result)
            return HANG_UP
        return result

    return script
