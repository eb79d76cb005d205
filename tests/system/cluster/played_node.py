"""A node that is played: it answers peers as a test says, or does not."""

import contextlib
import socket
import ssl
import threading

import msgpack


class PlayedNode:
    """Listens at the address of `node`, whose daemon must not run. `answer(stage, params)` of each
    peer.mark is its result; None: silence. `stages` are those that were asked for."""

    def __init__(self, cluster, node, answer):
        self.id = int(node[1:])
        self.disk = (cluster.dir / node / "identity").read_text().strip()
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)  # With the key of the real node.
        self.tls.load_cert_chain(cluster.dir / node / "keys/cert.pem",
                                 cluster.dir / node / "keys/key.pem")
        self.tls.num_tickets = 0
        self.answer = answer
        self.stages = []
        self.connections = []
        self.server = socket.create_server(("127.0.0.1", cluster.port(node)))

    def __enter__(self):
        self.thread = threading.Thread(target=self.accept)
        self.thread.start()
        return self

    def __exit__(self, *_):
        with contextlib.suppress(OSError):
            self.server.shutdown(socket.SHUT_RDWR)
        self.server.close()
        self.thread.join()
        for connection, thread in self.connections:
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)
            thread.join()
            connection.close()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                connection, _ = self.server.accept()
                connection = self.tls.wrap_socket(connection, server_side=True,
                                                  do_handshake_on_connect=False)
                thread = threading.Thread(target=self.serve, args=(connection,))
                self.connections.append((connection, thread))
                thread.start()

    def serve(self, connection):
        unpacker = msgpack.Unpacker(raw=False, strict_map_key=False)
        with contextlib.suppress(OSError):
            while data := connection.recv(65536):
                unpacker.feed(data)
                for message in unpacker:
                    if message[0] == 0:
                        self.reply(connection, *message[1:])

    def reply(self, connection, number, method, params):
        error = result = None
        if method == "peer.hello":
            result = {"id": self.id, "disk": self.disk, "epoch": 1, "level": 0, "version": ""}
        elif method == "peer.mark":
            self.stages.append(params["stage"])
            result = self.answer(params["stage"], params)
            if result is None:
                return
        else:
            error = {"code": 21, "message": "it is only played"}
        connection.sendall(msgpack.packb([1, number, error, result]))
