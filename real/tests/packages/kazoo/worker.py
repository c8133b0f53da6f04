"""Reads or writes under a read-write lock, twice. Usage: worker.py read|write"""

import sys
import time

from kazoo.client import KazooClient

client = KazooClient("127.0.0.1:2181")
client.start()
for _ in range(2):
    lock = client.ReadLock("/config") if sys.argv[1] == "read" else client.WriteLock("/config")
    with lock:
        print("inside")
        time.sleep(0.5)
        print("outside")
client.stop()
