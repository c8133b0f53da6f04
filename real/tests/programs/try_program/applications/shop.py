"""A shop with logins, orders and a worker. Its arguments name the bugs that it has."""

import fcntl
import json
import os
import secrets
import socket
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

BUGS = set(sys.argv[2:])
local = threading.local()
logins = {}
current = {}
served = []


def redis(*words):
    if not hasattr(local, "file"):
        local.file = socket.create_connection(("redis.test", 6379)).makefile("rwb")
    parts = [b"$%d\r\n%s\r\n" % (len(word), word) for word in (str(it).encode() for it in words)]
    local.file.write(b"*%d\r\n" % len(words) + b"".join(parts))
    local.file.flush()
    return reply()


def reply():
    line = local.file.readline().decode().strip()
    if line[1:] == "-1":
        return None
    if line[0] == "*":
        return [reply() for _ in range(int(line[1:]))]
    return local.file.readline().decode().strip() if line[0] == "$" else line[1:]


def add(key, bug):
    if bug in BUGS:
        redis("SET", key, int(redis("GET", key) or 0) + 1)
    else:
        redis("INCR", key)


def close(order, how):
    """An order is either cancelled or shipped. Each of the two is safe against itself."""
    if not redis("GET", f"order:{order}"):
        return 404
    if "cancel-and-ship" in BUGS:
        if redis("GET", f"{'ship' if how == 'cancel' else 'cancel'}:{order}"):
            return 409
        return 200 if redis("SET", f"{how}:{order}", "yes", "NX") else 409
    return 200 if redis("SET", f"closed:{order}", how, "NX") else 409


class Shop(BaseHTTPRequestHandler):
    def answer(self, status, body=None, cookie=None):
        text = json.dumps(body or {}).encode()
        self.send_response(status)
        if cookie:
            self.send_header("Set-Cookie", f"sid={cookie}; Path=/")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def visit(self):
        if "visits" in BUGS:
            add("visits", "lost-visits")

    def do_GET(self):
        self.visit()
        self.answer(200, {"items": redis("GET", "cart")})

    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        steps = self.path.strip("/").split("/")
        served.append(self.path)
        if "quota" in BUGS and len(served) > 7:
            return self.answer(429)
        self.visit()
        if steps == ["login"]:
            sid, csrf = secrets.token_hex(16), secrets.token_hex(16)
            if "memory" in BUGS:
                logins[sid] = csrf
            else:
                redis("SET", f"login:{sid}", csrf)
            return self.answer(200, {"csrf_token": csrf}, sid)
        if steps == ["note"]:
            mine = current if "shared" in BUGS else {}
            mine["user"] = body
            redis("GET", "settings")
            redis("INCR", f"notes:{mine['user']}")
            return self.answer(201)
        if steps == ["limit"]:
            if "two-steps" not in BUGS:
                redis("SET", "limit", 0, "NX", "EX", 600)
            redis("GET", "limit")
            if redis("INCR", "limit") == "1":
                redis("EXPIRE", "limit", 600)
            return self.answer(200)
        if steps == ["window"]:
            if "window" in BUGS:
                calls = int(redis("GET", "window") or 0) + 1
                redis("SET", "window", calls, "PX", 500)
            else:
                calls = int(redis("INCR", "window"))
                redis("PEXPIRE", "window", 500)
            time.sleep(float(body or 0))
            return self.answer(200 if calls < 2 or self.headers["X-Count"] else 429)
        if steps == ["visit"]:
            add("visits", "lost-visits")
            return self.answer(200)
        if steps == ["report"]:
            redis("RPUSH", "jobs", "count")
            return self.answer(202)
        if steps == ["invoice"]:
            number = redis("INCR", "invoices")
            writes = [("SET", f"invoice:{number}", "open"), ("RPUSH", "jobs", number)]
            for write in reversed(writes) if "early-job" in BUGS else writes:
                redis(*write)
            return self.answer(202)
        sid = self.headers.get("Cookie", "").removeprefix("sid=")
        csrf = logins.get(sid) if "memory" in BUGS else redis("GET", f"login:{sid}")
        if not csrf or csrf != self.headers.get("X-CSRF-Token"):
            return self.answer(403)
        if steps == ["cart"]:
            add("cart", "cart")
            return self.answer(200)
        if steps == ["orders"]:
            order = secrets.token_hex(8)
            redis("SET", f"order:{order}", "new")
            return self.answer(201, {"id": order})
        return self.answer(close(steps[1], steps[2]) if len(steps) == 3 else 404)

    def log_message(self, *_):
        pass


def work():
    while True:
        if "polls" in BUGS:
            time.sleep(2)
        job = redis("LPOP", "jobs") if "polls" in BUGS else redis("BLPOP", "jobs", 0)[1]
        if job == "count":
            add("reports", "report")
            redis("GET", "settings")
        elif job and redis("GET", f"invoice:{job}"):
            redis("SET", f"sent:{job}", "yes")


if sys.argv[1] == "worker":
    work()
if "index" in BUGS:
    os.makedirs("index", exist_ok=True)
    fcntl.flock(os.open("index/LOCK", os.O_CREAT | os.O_RDWR), fcntl.LOCK_EX | fcntl.LOCK_NB)
if "slow" in BUGS:
    time.sleep(3)
ThreadingHTTPServer(("127.0.0.1", 8000), Shop).serve_forever()
