//! Runs the harness in `tests/recipes`, which executes each printed recipe under faults on real servers.

use crate::support::{CHECKOUT, command_in, succeed};

#[test]
#[ignore = "needs examples, postgres, mariadbd, redis-server"]
fn each_printed_recipe_causes_no_harm_but_its_price() {
    let folder = format!("{CHECKOUT}/tests/recipes");
    let table = succeed(&mut command_in(&folder, &format!("{folder}/.venv/bin/python"), "-B main.py"));
    assert!(table.contains(" runs, 0 unexpected results"), "{table}");
}
