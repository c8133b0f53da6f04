//! Compares the checkers of recorded histories with an exhaustive oracle, on many random histories
//! of each family: `cargo run --release -p fencepost-history --example differential -- 100000`.

#[path = "../tests/history/belief_oracle.rs"]
mod belief_oracle;
#[path = "../tests/history/compare.rs"]
mod compare;
#[path = "../tests/history/effect_oracle.rs"]
mod effect_oracle;
#[path = "../tests/history/generate.rs"]
mod generate;
#[path = "../tests/history/oracle.rs"]
mod oracle;
#[path = "../tests/history/random.rs"]
mod random;
#[path = "../tests/history/set_oracle.rs"]
mod set_oracle;

fn main() {
    let each: u64 = std::env::args().nth(1).and_then(|text| text.parse().ok()).unwrap_or(100_000);
    for family in generate::FAMILIES {
        let compare::VerdictCounts { legal, unclear, needlessly_unclear } = compare::compare(family, each);
        println!(
            "{:<32} {each} histories, {legal} legal, {unclear} unclear ({needlessly_unclear} without need), no difference",
            family.name
        );
    }
}
