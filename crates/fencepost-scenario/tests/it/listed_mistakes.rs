//! Checks a text file that lists invalid files and what their authors see.
//!
//! To add a case, write its title, its file and a line `----`, and run the tests with `SNAPSHOTS=overwrite`.

use snapbox::{Data, assert_data_eq};
use std::fmt::Write;
use std::path::Path;

#[track_caller]
pub fn check(cases: &str, text_of: impl Fn(&str) -> String) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/it").join(cases);
    let known = std::fs::read_to_string(&path).expect("a list of cases");
    let mut cases = known.split("\n==== ");
    let mut now = cases.next().expect("a description").to_owned();
    for case in cases {
        let (title, case) = case.split_once('\n').expect("a title");
        let (file, _) = case.split_once("----\n").expect("a file that ends with ----");
        write!(now, "\n==== {title}\n{file}----\n{}\n", text_of(file).trim_end()).expect("a string");
    }
    assert_data_eq!(now, Data::read_from(&path, None).raw());
}
