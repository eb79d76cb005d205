"""A registry on 127.0.0.1:5000, for a test machine. It has one image, made/up:latest, whose files
are those of /tmp/image.tar, and wants the login me:secret."""
import base64
import gzip
import hashlib
import http.server
import json
import pathlib

KIND = "application/vnd.docker."
MANIFEST_KIND = KIND + "distribution.manifest.v2+json"
files = {"/v2/": b"{}"}


def digest(data: bytes) -> str:
    return "sha256:" + hashlib.sha256(data).hexdigest()


def blob(kind: str, data: bytes) -> dict[str, object]:
    files[f"/v2/made/up/blobs/{digest(data)}"] = data
    return {"mediaType": KIND + kind, "size": len(data), "digest": digest(data)}


class Registry(http.server.BaseHTTPRequestHandler):
    def do_HEAD(self) -> None:
        known = self.headers["Authorization"] == "Basic " + base64.b64encode(b"me:secret").decode()
        self.send_response(401 if not known else 200 if self.path in files else 404)
        self.send_header("WWW-Authenticate", 'Basic realm="test"')
        self.send_header("Content-Type", MANIFEST_KIND)
        self.body = files.get(self.path, b"") if known else b""
        self.send_header("Content-Length", str(len(self.body)))
        self.end_headers()

    def do_GET(self) -> None:
        self.do_HEAD()
        self.wfile.write(self.body)


def main() -> None:
    layer = pathlib.Path("/tmp/image.tar").read_bytes()
    config = {"os": "linux", "config": {"Cmd": ["/bin/sleep", "1000"]},
              "rootfs": {"type": "layers", "diff_ids": [digest(layer)]}}
    manifest = json.dumps({
        "schemaVersion": 2, "mediaType": MANIFEST_KIND,
        "config": blob("container.image.v1+json", json.dumps(config).encode()),
        "layers": [blob("image.rootfs.diff.tar.gzip", gzip.compress(layer, 1))]}).encode()
    for name in ("latest", digest(manifest)):
        files[f"/v2/made/up/manifests/{name}"] = manifest
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 5000), Registry)
    pathlib.Path("/tmp/registry.listens").touch()
    server.serve_forever()


if __name__ == "__main__":
    main()
