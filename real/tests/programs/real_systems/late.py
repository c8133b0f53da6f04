"""Machine 2 keeps sending the time to machine 1, which ends if that arrives 2 s late."""

import contextlib
import socket
import sys
import time

number, receiver, user_timeout = sys.argv[1:]
with contextlib.suppress(OSError):
    if number == "1":
        for line in socket.create_server(("", 7000)).accept()[0].makefile():
            if time.time() > float(line) + 2:
                sys.exit("a late message")
    else:
        connection = socket.create_connection((receiver, 7000))
        connection.setsockopt(socket.SOL_TCP, socket.TCP_USER_TIMEOUT, int(user_timeout))
        while True:
            connection.send(b"%f\n" % time.time())
            time.sleep(0.1)
time.sleep(9999)
