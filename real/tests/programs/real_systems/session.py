"""A lock that lasts as long as its connection, which keep-alive ends after 3 s. A client gets the host."""

import contextlib
import json
import socket
import sys
import threading


def session(connection: socket.socket, lock: threading.Lock) -> None:
    with contextlib.suppress(OSError):
        while connection.recv(1):
            with lock:
                connection.send(b"y")
                connection.recv(1)
            connection.send(b"y")
    print("a session has \x1b[31mended", flush=True)


if sys.argv[1:]:
    server = None
    for line in sys.stdin:
        try:
            server = server or socket.create_connection((sys.argv[1], 7000))
            server.send(b"x")
            answer = {"ok": server.recv(1) == b"y"}
        except OSError as error:
            server, answer = None, {"error": str(error)}
        print(json.dumps({"id": json.loads(line)["id"], **answer}), flush=True)
else:
    listener, lock = socket.create_server(("", 7000)), threading.Lock()
    listener.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    for option, value in (socket.TCP_KEEPIDLE, 1), (socket.TCP_KEEPINTVL, 1), (socket.TCP_KEEPCNT, 2):
        listener.setsockopt(socket.SOL_TCP, option, value)
    print("leading", flush=True)
    while True:
        threading.Thread(target=session, args=[listener.accept()[0], lock]).start()
