lock:
  lease: 4s
