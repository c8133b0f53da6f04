//! Checks that `verify` finds the failed extension, shows its script, and gives the same answer twice.

#[test]
fn a_failed_extension_deletes_the_keys_of_a_valid_lock() {
    let verify = || {
        fencepost::verify("rslock", rslock_example::system()).setting("ttl", "2s").effort(0.1).run().unwrap()
    };
    let result = verify();
    assert_eq!(result.exit, fencepost::Exit::Unexpected, "{}", result.message);
    for text in ["exclusive-belief", "EVALSHA (GET, SET)", "EVALSHA (GET, DEL)", "[DELETES"] {
        assert!(result.message.contains(text), "no {text}: {}", result.message);
    }
    assert_eq!(result.message, verify().message);
}
