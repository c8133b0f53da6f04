"""A lock server with a standby, and its client. Arguments: the role, both hosts, the lease, and a bug."""

import json
import socket
import sys
import time

role, primary, standby, ttl_ms, bug = sys.argv[1:]
ttl = int(ttl_ms) / 1000


def ask(host, op, name="", token=0):
    with socket.create_connection((host, 7000), timeout=1) as connection:
        connection.sendall(json.dumps([op, name, token]).encode() + b"\n")
        return int(connection.makefile().readline())


def is_refusing(host):
    try:
        ask(host, "leads")
    except (OSError, ValueError) as error:
        return isinstance(error, ConnectionRefusedError)
    return False


def serve():
    """The standby replaces a dead primary, and waits out its last lease. The primary is never told."""
    leads, leases, unknown, next_probe = role == "primary", {}, (0, 0), time.monotonic() + 0.5
    listener = socket.create_server((primary if leads else standby, 7000))
    listener.settimeout(0.5)
    print("leading" if leads else "following", flush=True)
    while True:
        if not leads and time.monotonic() >= next_probe:
            leads = is_refusing(primary)
            unknown, next_probe = (1000, time.monotonic() + ttl), time.monotonic() + 0.5
            if leads:
                print("leading", flush=True)
        try:
            with listener.accept()[0] as connection:
                connection.settimeout(1)
                op, name, number = json.loads(connection.makefile().readline())
                answer, (token, until) = int(leads and op == "leads"), leases.get(name, unknown)
                if leads and op == "acquire" and time.monotonic() >= until:
                    leases[name], answer = (token + 1, time.monotonic() + ttl), token + 1
                elif leads and op == "release" and number == token:
                    leases[name], answer = (token, 0), 1
                connection.sendall(b"%d\n" % answer)
        except OSError, ValueError:
            pass


def answer_requests():
    host, tokens = None, {}
    for line in sys.stdin:
        request, asked = json.loads(line), time.monotonic()
        try:
            if host is None or bug != "keeps-address":
                host = standby if ask(standby, "leads") else primary
            name = request["lock"]
            tokens[name] = ask(host, request["op"], name, tokens.get(name, 0))
            answer = {"ok": tokens[name] > 0, "valid_ms": (ttl + asked - time.monotonic()) * 1000}
        except (OSError, ValueError) as error:
            host, answer = None, {"error": type(error).__name__}
        if not answer.get("ok"):
            time.sleep(0.3)
        print(json.dumps({"id": request["id"], **answer}), flush=True)


answer_requests() if role == "client" else serve()
