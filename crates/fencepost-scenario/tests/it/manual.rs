//! Checks the table of all keys at the end of a page. Run with `SNAPSHOTS=overwrite` to regenerate it.

use fencepost_scenario::keys;

const HEAD: &str = "| table | keys |\n|---|---|\n";

pub fn assert_names_every_key(page: &str, tables: &[keys::TableSpec]) {
    let path = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs").join(page);
    let page = std::fs::read_to_string(&path).expect("the page exists");
    let (text, _) = page.split_once(HEAD).expect("the page has the table");
    let fresh = format!("{text}{HEAD}{}", tables.iter().map(row).collect::<String>());
    snapbox::assert_data_eq!(fresh, snapbox::Data::read_from(&path, None).raw());
}

fn row(table: &keys::TableSpec) -> String {
    let name = table.name.trim_end_matches(" = { … }").replace('`', "");
    let fault = keys::FAULT.key(&name).filter(|key| keys::fault_kinds().contains(&key.name));
    let fault = fault.filter(|key| key.table().is_some_and(|own| own.about == table.about));
    let name = fault.map_or(name, |key| format!("{}: {}", key.name, key.about));
    format!("| {name} | {} |\n", Vec::from_iter(table.keys.iter().map(|key| key.name)).join(", "))
}
