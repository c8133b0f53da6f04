//! Checks the key `format` at the top of a profile or try file, before the other keys are read.

use fencepost_explore::Refused;
use fencepost_model::format_number;
use serde::Deserialize;
use toml::Spanned;

#[derive(Deserialize)]
struct Numbered {
    format: Option<Spanned<u64>>,
}

/// Fails if the format is newer than `newest`. Otherwise returns the text with the key commented out, so that
/// all positions stay the same. Any other mistake is left to the file's own parser.
pub(crate) fn check(path: &str, text: &str, newest: u32) -> Result<String, Refused> {
    let mut rest = text.to_owned();
    let Ok(Numbered { format: Some(format) }) = toml::from_str(text) else { return Ok(rest) };
    if let Some(message) = format_number::newer(&format!("`{path}`"), *format.get_ref(), newest) {
        return Err(Refused::bad(message, format_number::UPGRADE_HELP));
    }
    if let Some(key) = text[..format.span().start].rfind("format") {
        let start = text[..key].trim_end_matches(['"', '\'']).len();
        rest.replace_range(start..=start, "#");
    }
    Ok(rest)
}
