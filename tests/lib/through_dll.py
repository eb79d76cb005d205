"""A plug-in for pytest that runs the cluster tests of the Linux library against ClusAPI.dll.

C programs are built for Windows, and run under Wine. Where a test names a node's socket, the
program gets a client file that begins with that node. `make test-long ONLY=dll` sets
HOLDFAST_TEST_DLL, which loads it.
"""

import contextlib
import os
import subprocess
from typing import Any

import c_programs
import pytest
from console import Web
from harness import Cluster
from wine import WINE, Wine, windows_path, with_nodes

NEEDS_LINUX = {
    "test_arguments_are_read_in_the_encoding_of_the_locale": "Windows passes arguments as UTF-16",
    "test_an_argument_in_another_encoding_is_refused": "Windows passes arguments as UTF-16",
    "test_a_service_without_any_access_locks_its_own_resource": "the service runs on a node",
    "test_no_change_is_lost_over_kills_of_the_followed_node": "it reads the sockets in /proc",
}

wine: Wine  # Set by running_wine().
gateways: dict[int, "Gateways"] = {}


class Gateways:
    """A holdfast-web for each node of a cluster, started when a program first needs them."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.stack = cluster, contextlib.ExitStack()
        self.ports: dict[str, int] = {}
        self.text = ""

    def client_file(self, first: str) -> str:
        c = self.cluster
        if not self.text:
            self.ports = {n: self.stack.enter_context(Web(c, n)).port for n in c.names}
            self.text = c.cli(first, "token", "create", "dll", "--full", "--client-file").stdout
        ports = [self.ports[n] for n in sorted(self.ports, key=lambda n: n != first)]
        return windows_path(wine.write(f"{ports[0]}.conf", with_nodes(self.text, *ports)))


class Popen(subprocess.Popen):
    def __init__(self, args: Any, **options: Any) -> None:
        if isinstance(args, list) and str(args[0]).endswith(".exe"):
            env = options["env"]
            (file,) = [g.client_file(n) for g in gateways.values() for n in g.cluster.names
                       if str(g.cluster.socket(n)) == env["HOLDFAST_SOCKET"]]
            own = {k: v for k, v in env.items() if k not in os.environ and k != "HOLDFAST_SOCKET"}
            options["env"] = {**own, **wine.env, "HOLDFAST_CLUSTER_FILE": file}
            args = [WINE, *args]
        super().__init__(args, **options)


def compile_for_windows(name: str, _folder: Any, sources: Any = c_programs.PROGRAMS) -> Any:
    source = sources / f"{name}.c"
    # Only winpthreads has clock_gettime() there.
    flags = ["-static", "-lpthread"]
    return wine.compile(source, flags=flags + ["-municode"] * ("wmain(" in source.read_text()))


def enter_cluster(cluster: Cluster, enter: Any = Cluster.__enter__) -> Any:
    gateways[id(cluster)] = Gateways(cluster)
    return enter(cluster)


def exit_cluster(cluster: Cluster, *error: Any, leave: Any = Cluster.__exit__) -> None:
    try:
        gateways.pop(id(cluster)).stack.__exit__(*error)
    finally:
        leave(cluster, *error)


# The tests import these names, so they are replaced before any test file is read.
patches = pytest.MonkeyPatch()
patches.setattr(c_programs, "compile_program", compile_for_windows)
patches.setattr(subprocess, "Popen", Popen)
patches.setattr(Cluster, "__enter__", enter_cluster)
patches.setattr(Cluster, "__exit__", exit_cluster)


@pytest.fixture(scope="session", autouse=True)
def running_wine() -> Any:
    global wine
    with Wine() as wine:
        yield


def pytest_collection_modifyitems(items: list[Any]) -> None:
    for item in items:
        if item.originalname in NEEDS_LINUX:
            item.add_marker(pytest.mark.skip(reason=NEEDS_LINUX[item.originalname]))
