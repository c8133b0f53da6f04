//! Tests that a scenario with `within = "claims"` is accepted if its fixed values satisfy the lock's
//! assumptions. The rejected cases are in `mistakes/outside_claims.txt`.

use super::words;
use fencepost_scenario::parse;

/// `within = "claims"` allows late commits and external providers if idempotency keys make them safe.
#[test]
fn what_a_resource_or_provider_prevents_is_inside_the_claims() {
    for fine in [
        "commit = \"before-release\"",
        "commit = \"after-release\"\ngate = \"once-per-key\"",
        "provider = \"once-per-key\"",
    ] {
        let text = format!(
            "title = \"t\"\nwithin = \"claims\"\n[variant.v]\nlock = \"promise\"\n\
             settings = {{ rests-on = \"lost-updates\" }}\n{fine}\n"
        );
        assert!(parse("test", "test.toml", &text, &words()).is_ok(), "{fine}");
    }
}
