//! Reads a scenario file, one table after the other.

use crate::clients::Clients;
use crate::document::{Document, RunKeyLines};
use crate::draft::Draft;
use crate::old_files;
use crate::scenario::digest_of;
use crate::section::Section;
use crate::target::Targets;
use crate::unused;
use crate::{
    Diagnostics, Floors, Scenario, Variant, Vocabulary, expect, faults, fixed_values, keys, leases,
    toml_text, variants, workload, world,
};
use std::sync::Arc;

/// Reads a scenario file. `id` is the name of the file without its extension, `path` is its name in
/// messages, and `text` is its content.
///
/// Fails with all errors in the text, or only syntax errors if it is not valid TOML.
pub fn parse(id: &str, path: &str, text: &str, vocabulary: &Vocabulary) -> Result<Scenario, Diagnostics> {
    let document = toml_text::document(path, text, &toml_text::SCENARIO)?;
    let mut errors = Diagnostics::none(path, text);
    let found = &mut errors;
    let written = Section::open(&keys::TOP, document.get_ref(), 0..0, found);
    let stated_format = written.count("format", found);
    let format = stated_format.unwrap_or(1);
    world::refuse_follows(&written, found);
    let mut variants = variants::variants(&written, vocabulary, found);
    // The times of the file as a whole are those for its longest lease.
    let longest_lease = || variants.valid.iter().filter_map(Variant::lease).max();
    let timed = leases::are_used(written.table).then(|| leases::resolved(written.table, longest_lease()));
    let top = Section { table: timed.as_ref().unwrap_or(written.table), ..written };
    let header = world::top(&top, found);
    let floors = Floors::read(&top, &variants.valid, found);
    let section = top.section("clients", found);
    let largest_crowd = section.as_ref().and_then(|section| section.count("crowds-up-to", found));
    let clients = Clients::read(section, found);
    let targets = Targets::new(clients.clone(), &variants, vocabulary);
    let network = world::network(top.section("network", found), &targets, found);
    let disk = world::disk(top.section("disk", found), &targets, found);
    let (drift, skew) = world::clock(top.section("clock", found), found);
    let workload = workload::workload(top.section("workload", found), vocabulary, found);
    workload::of_variants(&top, &mut variants.valid, &workload, vocabulary, found);
    workload::check_transport(&top, &variants.valid, workload.datagrams, found);
    let budget = world::budget(top.section("budget", found), found);
    let kinds = faults::kinds(&top);
    let search = world::search(top.section("search", found), &kinds, found);
    let faults = faults::faults(&top, header.length, &targets, workload.datagrams, found);
    let of_file = (header.length, &faults[..]);
    let own_times = faults::of_variants(&top, &variants.valid, of_file, &targets, workload.datagrams, found);
    let section = top.section("expect", found);
    let mut expect = expect::expect(section, vocabulary, &variants, &kinds, header.within.is_some(), found);
    old_files::convert_expectations(&mut expect, stated_format, &variants.valid);
    if let Some(within) = &header.within {
        fixed_values::check(&top, within, &variants.valid, &network, &workload, found);
    }
    if !errors.is_empty() {
        return Err(errors.sorted());
    }
    let (length, progress_bound) = (header.length, header.progress_bound);
    let file = Document { table: document.get_ref(), text };
    let are_roles_exact = old_files::tells_roles_apart(format, &faults, &variants.valid);
    let mut scenario = Scenario {
        id: id.to_owned(),
        path: path.to_owned(),
        title: header.title,
        about: header.about,
        cure: header.cure,
        seeds: header.seeds,
        own_variant_count: variants.valid.len(),
        seeds_max: header.seeds_max,
        variants: variants.valid,
        within_claims: header.within.is_some(),
        expect,
        floors,
        largest_crowd,
        search,
        digest: digest_of(text),
        follows: None,
        designs: None,
        targets: timed.is_some().then(|| Arc::new(targets)),
        draft: Draft {
            clients,
            network,
            disk,
            drift,
            skew,
            workload,
            length,
            progress_bound,
            budget,
            faults,
            own_times,
            are_roles_exact,
            drawn_as: header.drawn_as,
        },
        format,
        run_key_lines: RunKeyLines::of(file),
        text: text.to_owned(),
    };
    (0..scenario.variants.len())
        .try_for_each(|index| scenario.scale_to_lease(index, file.table, vocabulary))?;
    unused::mark(&mut scenario, file, &variants.listed, vocabulary);
    Ok(scenario)
}
