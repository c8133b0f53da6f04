"""Starts PostgreSQL, MariaDB and Redis on free loopback ports, each in a temporary folder."""

import os
import shutil
import signal
import socket
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from glob import glob
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

NOBODY = 65534


def wait_until(condition: Callable[[], object], what: str) -> None:
    deadline = time.monotonic() + 60
    pause = 0.0005
    while not condition():
        assert time.monotonic() < deadline, f"waited 60 s for {what}"
        time.sleep(pause)
        pause = min(2 * pause, 0.05)


@contextmanager
def postgres() -> Iterator[int]:
    """Yields the port."""
    server = find("postgres")
    # PostgreSQL refuses to run as root.
    account: dict[str, Any] = {}
    if os.geteuid() == 0:
        account = {"user": NOBODY, "group": NOBODY, "extra_groups": []}
    with TemporaryDirectory() as folder:
        os.chown(folder, account.get("user", -1), -1)
        options = "-D data -A trust -U postgres -E UTF8 --locale=C --no-sync --wal-segsize=1"
        prepare([str(server.with_name("initdb")), *options.split()], folder, **account)
        port = free_port()
        options = f"""-D data -p {port} -c listen_addresses=127.0.0.1 -c fsync=off -c jit=off
            -c unix_socket_directories= -c shared_buffers=16MB -c autovacuum=off
            -c dynamic_shared_memory_type=mmap -c lock_timeout=10s"""
        command = [str(server), *options.split()]
        with running(command, folder, "ready to accept connections", signal.SIGINT, **account):
            yield port


@contextmanager
def mariadb() -> Iterator[int]:
    """Yields the port."""
    with TemporaryDirectory() as folder:
        options = """--skip-name-resolve --innodb-buffer-pool-size=16M --debug-no-sync
            --innodb-log-file-size=4M --innodb-use-native-aio=0
            --innodb-flush-log-at-trx-commit=0 --innodb-stats-persistent=0"""
        shared = ["--no-defaults", f"--datadir={folder}/data", f"--tmpdir={folder}"]
        shared += options.split()
        options = "--auth-root-authentication-method=normal --skip-test-db"
        prepare([str(find("mariadb-install-db")), *shared, *options.split()], folder)
        Path(folder, "data/test").mkdir()
        port = free_port()
        # As in MySQL, a transaction may write a row that has changed since its snapshot.
        options = f"""--user=root --bind-address=127.0.0.1 --port={port} --socket=socket
            --skip-ssl --innodb-lock-wait-timeout=10 --loose-innodb-snapshot-isolation=OFF"""
        command = [str(find("mariadbd")), *shared, *options.split()]
        with running(command, folder, "ready for connections", signal.SIGTERM):
            yield port


@contextmanager
def redis() -> Iterator[int]:
    """Yields the port."""
    with TemporaryDirectory() as folder:
        port = free_port()
        # Debian's `redis-server` is a link, and the program behind it looks at its own name.
        server = shutil.which("redis-server")
        assert server, "redis-server is not installed"
        command = [server, "--bind", "127.0.0.1", "--port", str(port), "--save", ""]
        with running(command, folder, "Ready to accept connections", signal.SIGTERM):
            yield port


def find(program: str) -> Path:
    """Also searches the folders in which Debian installs servers outside a user's `PATH`."""
    folders = [*os.get_exec_path(), "/usr/sbin", *sorted(glob("/usr/lib/postgresql/*/bin"))]
    found = shutil.which(program, path=os.pathsep.join(folders))
    assert found, f"{program} is not installed"
    return Path(found).resolve()


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return int(listener.getsockname()[1])


def prepare(command: list[str], folder: str, **account: Any) -> None:
    result = subprocess.run(command, cwd=folder, capture_output=True, text=True, **account)
    assert result.returncode == 0, result.stdout + result.stderr


@contextmanager
def running(
    command: list[str], folder: str, ready: str, stop: signal.Signals, **account: Any
) -> Iterator[None]:
    """Waits for `ready` in the server's own log, which proves that the port is its own."""
    log = Path(folder, "log")
    with log.open("w") as output:
        server = subprocess.Popen(command, cwd=folder, stdout=output, stderr=output, **account)
    try:
        wait_until(lambda: ready in log.read_text() or server.poll() is not None, command[0])
        assert server.poll() is None, log.read_text()
        yield
    finally:
        server.send_signal(stop)
        try:
            server.wait(30)
        except subprocess.TimeoutExpired:
            server.kill()
            server.wait()
