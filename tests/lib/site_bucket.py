"""The mock bucket of witness_stores.py, on the network of a site's machines."""
import concurrent.futures
import contextlib
import ctypes
from collections.abc import Iterator

from machines import NETWORK, Site
from witness_stores import MockBucket, mock_bucket

ADDRESS = f"{NETWORK}.250"


@contextlib.contextmanager
def bucket_in(site: Site) -> Iterator[MockBucket]:
    def enter_site() -> None:
        with open(f"/proc/{site.pid}/ns/net") as network:
            if ctypes.CDLL(None).setns(network.fileno(), 0) != 0:
                raise RuntimeError("the bucket cannot enter the site's network")

    site.run(f"ip address replace {ADDRESS}/24 dev site; ip link set lo up")
    with contextlib.ExitStack() as stack, \
            concurrent.futures.ThreadPoolExecutor(1, initializer=enter_site) as inside:
        yield inside.submit(stack.enter_context, mock_bucket(ADDRESS)).result()
