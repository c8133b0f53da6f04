export:
  ttl: 6
