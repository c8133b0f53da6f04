lock:
  lease: 6s
