"""Shows an orphaned node and an overlong wait in kazoo's Lock. The argument is a folder for ZooKeeper."""

import logging
import socket
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from threading import Thread, Timer

from kazoo.client import KazooClient  # type: ignore[import-untyped]
from kazoo.exceptions import CancelledError, LockTimeout, NoNodeError  # type: ignore[import-untyped]
from kazoo.recipe.lock import Lock  # type: ignore[import-untyped]
from native import compare

HOST = "127.0.0.1"
DELETE_OPCODE = (2).to_bytes(4, "big")


@contextmanager
def zookeeper(folder: Path) -> Iterator[int]:
    """Runs the server of Debian's package, and yields its port."""
    with socket.create_server((HOST, 0)) as unused:
        port = unused.getsockname()[1]
    config = folder / "zoo.cfg"
    config.write_text(
        f"dataDir={folder}\nclientPortAddress={HOST}\nclientPort={port}\nadmin.enableServer=false"
    )
    main = "org.apache.zookeeper.server.ZooKeeperServerMain"
    with subprocess.Popen(["java", "-cp", "/usr/share/java/zookeeper.jar", main, config]) as server:
        try:
            yield port
        finally:
            server.kill()


def start_proxy(port: int) -> int:
    """Returns the port of a proxy that closes the connection instead of forwarding the first delete."""
    listener, has_closed = socket.create_server((HOST, 0)), False

    def forward(source: socket.socket, target: socket.socket, is_request: bool) -> None:
        nonlocal has_closed
        with suppress(OSError):
            while data := source.recv(65536):
                if is_request and data[8:12] == DELETE_OPCODE and not has_closed:
                    has_closed = True
                    break
                target.sendall(data)
            target.shutdown(socket.SHUT_RDWR)

    def accept() -> None:
        while True:
            client, server = listener.accept()[0], socket.create_connection((HOST, port))
            for direction in (client, server, True), (server, client, False):
                Thread(target=forward, args=direction, daemon=True).start()

    Thread(target=accept, daemon=True).start()
    return int(listener.getsockname()[1])


def connect(port: int) -> KazooClient:
    client = KazooClient(f"{HOST}:{port}")
    client.start(timeout=60)
    return client


def acquire(lock: Lock, timeout: float) -> bool:
    try:
        return bool(lock.acquire(timeout=timeout))
    except LockTimeout, CancelledError:
        return False


def stays_blocked(way_round: bool) -> bool:
    path = f"/orders-{way_round}"
    holder, client = connect(port).Lock(path), connect(start_proxy(port))
    waiter = client.Lock(path)
    with holder:
        assert not acquire(waiter, 1)
        if way_round:
            for node in client.retry(client.get_children, path):
                if node.startswith(waiter.prefix):
                    with suppress(NoNodeError):
                        client.retry(client.delete, f"{path}/{node}")
    return not acquire(holder, 20)


def waits_too_long(way_round: bool) -> bool:
    client = connect(port)
    holder, *others, waiter = (client.Lock(f"/queue-{way_round}") for _ in range(5))
    assert holder.acquire()
    # The others give up from the back of the queue, so the waiter gets a new predecessor each time.
    for other, timeout in zip(others, (5.1, 3.4, 1.7), strict=True):
        Thread(target=acquire, args=(other, timeout), daemon=True).start()
        time.sleep(0.2)
    start = time.monotonic()
    if way_round:
        Timer(2, waiter.cancel).start()
    assert not acquire(waiter, 2)
    return time.monotonic() - start > 4


logging.disable(logging.WARNING)
with zookeeper(Path(sys.argv[1])) as port:
    compare("a free lock stays blocked for two session time-outs", stays_blocked)
    compare("a wait of 2 s takes more than 4 s", waits_too_long)
