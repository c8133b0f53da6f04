"""A lock library on Redis with its adapter.

Arguments: the server's host, a bug, and perhaps `deletes-any-key`.
"""

import _thread
import json
import math
import os
import socket
import sys
import time


class ErrorReply(OSError):
    pass


host, bug, *second_bug = sys.argv[1:]
PASSWORD = "open-sesame"
MARKUP = "<b>\x1b[31m"
TIME_OUT = {"renews-patiently": None, "renews-slowly": 4, "renews-until-time-out": 4}.get(bug, 1)
# The errors that end a renewal for good.
FATAL = {
    "renews-until-error": OSError,
    "renews-until-time-out": TimeoutError,
    "renews-until-reset": (ConnectionResetError, BrokenPipeError, ConnectionAbortedError),
    "renews-until-refused": ConnectionRefusedError,
    "renews-until-error-reply": ErrorReply,
}.get(bug, ())
IF_OWN = "return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call(%s) or 0"
RELEASE, EXTEND = IF_OWN % "'DEL', KEYS[1]", IF_OWN % "'PEXPIRE', KEYS[1], ARGV[2]"
if second_bug == ["deletes-any-key"]:
    RELEASE = "return redis.call('DEL', KEYS[1])"
if bug == "extends-any":
    EXTEND = "return redis.call('PEXPIRE', KEYS[1], ARGV[2])"
if bug == "adds-lease":
    EXTEND = IF_OWN % "'PEXPIRE', KEYS[1], ARGV[2] + redis.call('PTTL', KEYS[1])"
pool, leaked, held, scripts, cancelled, released = [], [], {}, {}, set(), set()


def say(**line):
    os.write(1, json.dumps(line).encode() + b"\n")


def exchange(stream, *words):
    stream.write(f"*{len(words)}\r\n" + "".join(f"${len(str(word))}\r\n{word}\r\n" for word in words))
    stream.flush()
    reply = stream.readline().strip()
    if reply[:1] in ("", "-"):
        raise (ErrorReply if reply else ConnectionAbortedError)(reply)
    return stream.readline().strip() if reply[0] == "$" and reply != "$-1" else reply


def redis(*words):
    try:
        stream = pool.pop()
    except IndexError:
        stream = socket.create_connection((host.encode(), 6379), timeout=TIME_OUT).makefile("rw", newline="")
        exchange(stream, "AUTH", PASSWORD)
    reply = exchange(stream, *words)
    (leaked if bug == "leaks-connections" else pool).append(stream)
    return reply


def try_once(key, value, ttl):
    if bug == "leaves-in-two-steps" and redis("EXISTS", "leaving") == ":1":
        return False
    if bug == "forgets-scripts":
        scripts[0] = scripts.get(0) or redis("SCRIPT", "LOAD", "return 1")
        redis("EVALSHA", scripts[0], 0)
    if bug == "undoes-slow-grant":
        time.sleep(0.015 if socket.gethostname() == "c1" else 0)
        asked, is_granted = time.monotonic(), redis("SET", key, value, "NX", "PX", ttl) == "+OK"
        return is_granted and (time.monotonic() < asked + 0.005 or redis("DEL", key))
    if bug == "expires-later":
        return redis("SETNX", key, value) == ":1" and redis("PEXPIRE", key, ttl)
    if redis("SET", key, value, "NX", "PX", ttl * (2 if bug == "doubles-lease" else 1)) == "+OK":
        return True
    if bug == "reuses-value":
        try:
            redis("EVAL", RELEASE, 1, key, value)
        except OSError:
            return False
    return bug == "shares-value" and redis("GET", key) == value


def acquire(id, owner, key, ttl, wait):
    value = socket.gethostname() if bug == "shares-value" else os.urandom(6).hex()
    asked = time.monotonic()
    until = asked + wait / 1000 * {"gives-up": 0.3, "overstays": 2}.get(bug, 1)
    if wait == 0 and bug == "blocks-at-zero" or bug == "always-blocks":
        until = math.inf
    if wait == math.inf and bug == "blocks-briefly":
        until = time.monotonic() + 3
    while not try_once(key, value, ttl):
        if id in cancelled and bug != "ignores-cancel":
            return {"ok": False}
        if time.monotonic() >= until:
            if bug == "leaves-in-two-steps" and redis("SETNX", "leaving", 1) == ":1":
                redis("DEL", "leaving")
            return {"error": "timed out"} if bug == "fails-at-time-out" else {"ok": False}
        if bug == "fails-when-held":
            raise OSError(f"no lock at redis://:{PASSWORD}@{host}, with {PASSWORD}")
        time.sleep(max(0, min({"floods": 0, "sleeps": 5}.get(bug, 0.5), until - time.monotonic())))
    held[owner, key] = value
    if bug.startswith("renews"):
        _thread.start_new_thread(renew, (owner, key, value, ttl))
    released.discard((owner, key))
    if bug == "always-blocks":
        return {"ok": True, "valid_ms": int(ttl * 0.99 - (time.monotonic() - asked) * 1000)}
    return {"ok": True, "leased": not bug.startswith(("undoes-slow-grant", "no-deadline", "renews"))}


def renew(owner, key, value, ttl):
    tells_loss = bug in ("renews", "renews-patiently", "renews-until-error")
    # These try again at once, on a new connection or with the script loaded again.
    is_by_hash = bug in ("renews-by-hash", "renews-until-refused", "renews-until-error-reply")

    def is_wanted():
        return held[owner, key] == value and (owner, key) not in released

    def extend():
        if not is_by_hash:
            return redis("EVAL", EXTEND, 1, key, value, ttl)
        scripts[EXTEND] = scripts.get(EXTEND) or redis("SCRIPT", "LOAD", EXTEND)
        return redis("EVALSHA", scripts[EXTEND], 1, key, value, ttl)

    left = 40 if bug == "renews-40-times" else math.inf
    while left > 0 and (time.sleep(ttl / 3000) or is_wanted()):
        left -= 1
        for _ in range(2 if is_by_hash else 1):
            try:
                if extend() != ":1" and is_wanted() and tells_loss:
                    say(lost=key.removeprefix(MARKUP), owner=owner)
                    return
                break
            except FATAL:
                return
            except ErrorReply:
                scripts.pop(EXTEND, None)
            except OSError:
                pass


def is_held(owner, key):
    if bug == "remembers-status":
        return (owner, key) in held
    if bug == "stays-held" and (owner, key) in released:
        return True
    return bug != "denies-status" and redis("GET", key) == held.get((owner, key))


def answer_to(id, op, owner, key, ttl, wait):
    if op == "acquire":
        return acquire(id, owner, key, ttl, wait)
    if op == "status":
        return {"ok": is_held(owner, key)}
    if op == "extend":
        return {"ok": redis("EVAL", EXTEND, 1, key, held[owner, key], ttl) == ":1", "leased": True}
    if op == "enter" and bug == "forgets-value":
        held[owner, key] = "another"
    if op == "release" or op == "leave" and bug == "does-not-count":
        time.sleep(3 if bug == "releases-slowly" else 0)
        released.add((owner, key))
        value = held.pop((owner, key)) if bug == "remembers-status" else held[owner, key]
        return {"ok": redis("EVAL", RELEASE, 1, key, value) == ":1"}
    return {"ok": True}


def serve(id, op, lock=None, owner=1, ttl_ms=0, wait_ms=math.inf):
    if op == "cancel":
        return cancelled.add(id)
    key = MARKUP + lock
    try:
        say(id=id, **answer_to(id, op, owner, key, ttl_ms, wait_ms))
        while bug == "babbles" and lock == "orders":
            say(renewed="nothing", valid_ms=1, owner=owner)
        if bug == "cries-wolf" and op == "acquire":
            time.sleep(2)
            say(lost=lock, owner=owner)
        if bug == "loses-at-release" and op == "release":
            say(lost=lock, owner=owner)
    except OSError as error:
        time.sleep(0.2)
        say(id=id, error=str(error))
    while bug == "keeps-renewing" and op == "release":
        time.sleep(3)
        redis("EVAL", EXTEND, 1, key, "old", 1)


for request in sys.stdin:
    _thread.start_new_thread(serve, (), json.loads(request))
