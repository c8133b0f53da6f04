"""Takes the second song from a shared playlist."""

import sys

from redis_collections import List

playlist = List(key="playlist")
if sys.argv[1] == "setup":
    playlist.extend(["one", "two", "three", "four"])
else:
    print("playing", playlist.pop(1))
