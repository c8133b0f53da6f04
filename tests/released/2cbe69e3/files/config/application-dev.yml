lock:
  lease: 3s
