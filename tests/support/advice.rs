//! Advice files for tests.

use fencepost::advise::{AdviceResult, AdviseOptions, PlaceSample, advise};
use fencepost::scenario::{Advice, parse_advice};
use fencepost::{Catalogue, StopFlag};
use fencepost_sim::Runtime;

/// The environment of an ordinary deployment.
pub const ORDINARY: &str = r#"
[environment]
pause       = { p50 = "8ms", p99 = "210ms", max = "4.1s", over = "30d" }
unreachable = { p50 = "1s", max = "12s", over = "30d" }
round-trip  = { p50 = "1ms", p99 = "8ms", max = "40ms" }
clock       = { step = "200ms", drift = "200ppm" }
failover    = { detect = "5s", promote = "2s", lag = "100ms", per-year = 4 }
holds       = { max = "4s" }
"#;

/// Parses an advice file. Panics with the parser's message if it is invalid.
pub fn parse_file(catalogue: &Catalogue, text: &str) -> Advice {
    let no_logs = |name: &str| Err(format!("there is no `{name}`"));
    let advice = parse_advice("lock.toml", text, &catalogue.vocabulary(), &no_logs);
    advice.unwrap_or_else(|diagnostics| panic!("{}", diagnostics.render(false)))
}

/// Runs `advise` on this file, injecting each fault at every possible point.
pub fn advised(catalogue: &Catalogue, advice: &Advice) -> AdviceResult {
    let how = AdviseOptions { runtime: Runtime::best(), jobs: None, places: PlaceSample::All };
    advise(catalogue, advice, how, &StopFlag::new()).unwrap_or_else(|error| panic!("{error:?}"))
}
