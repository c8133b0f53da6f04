export:
  ttl: 4
