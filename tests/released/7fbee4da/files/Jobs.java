class Jobs {
    static final Duration LEASE = Duration.ofSeconds(6);
}
