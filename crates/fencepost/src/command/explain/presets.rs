//! Help pages for the presets of lock libraries: how each option is simulated, and what is left out.

use super::page::{Category, Page};
use super::systems::with_default;
use fencepost_model::{MappedSettings, Preset, PresetOption, Settings};
use fencepost_scenario::Vocabulary;

pub(super) fn pages(vocabulary: &Vocabulary) -> Vec<Page> {
    vocabulary.presets.iter().map(page).collect()
}

fn page(preset: &Preset) -> Page {
    let name = preset.name;
    let written =
        |option: &PresetOption| format!(", {} = {}", option.spec.name, (option.spec.default)().to_toml());
    let first = preset.options.first().map(written).unwrap_or_default();
    let page = Page::new(name, Category::Preset, preset.about)
        .paragraph(format!("Source: {}", preset.follows))
        .paragraph("It models the settings of the library, not its code")
        .row("where", "`lock` of [variant.NAME]; `settings` of the variant override it")
        .row("example", format!("lock = {{ preset = \"{name}\"{first} }}"))
        .row("by default", by_default(preset));
    let describe =
        |option: &PresetOption| format!("{}. In the model: {}", with_default(&option.spec), option.mapped_to);
    let listed = |differences: &'static [&str]| differences.iter().map(|what| ("-", (*what).to_owned()));
    page.section("Options", preset.options.iter().map(|option| (option.spec.name, describe(option))))
        .section("Differences from the library", listed(preset.other_differences()))
        .section("Differences that may hide harm", listed(preset.may_hide_harm()))
}

/// Describes the simulated lock and settings that a library preset maps to with its default options.
fn by_default(preset: &Preset) -> String {
    let specs: Vec<_> = preset.options.iter().map(|option| option.spec).collect();
    let Ok(MappedSettings { lock, settings }) = (preset.convert)(&Settings::defaults(&specs)) else {
        return String::new();
    };
    let settings: Vec<String> = settings.iter().map(|(name, value)| format!("{name} = {value}")).collect();
    format!("`{lock}` with {}", settings.join(", "))
}
