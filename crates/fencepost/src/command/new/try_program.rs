//! `fencepost new try`: writes a commented file with options for `fencepost try`.

use super::write;
use crate::typed_command::quoted_path;
use fencepost_explore::Refused;
use std::path::{Path, PathBuf};

pub(super) const FILE: &str = "try.toml";
const TEMPLATE: &str = include_str!("try.toml");
/// The line of the template that names the program.
const PROGRAM: &str = "program = [\"python3\", \"worker.py\"]\n";

/// Writes an options file for `fencepost try`, and returns the message that tells the user how to run it.
pub(super) fn new(out: Option<&Path>, program: &[String]) -> Result<String, Refused> {
    let path = out.map_or(PathBuf::from(FILE), Path::to_owned);
    write(&path, &text(program))?;
    let before = if program.is_empty() { "name your program in it, then: " } else { "" };
    Ok(format!("Wrote  {}\nNext   {before}fencepost try {}\n", path.display(), quoted_path(&path)))
}

/// The text of the options file for `program`, or for an example program if that is empty.
pub(super) fn text(program: &[String]) -> String {
    if program.is_empty() {
        return TEMPLATE.to_owned();
    }
    let words = program.iter().map(|word| toml::Value::from(word.as_str())).collect();
    TEMPLATE.replace(PROGRAM, &format!("program = {}\n", toml::Value::Array(words)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::command::try_program::Options;

    #[test]
    fn the_file_to_start_from_is_right_and_so_is_what_it_leaves_out() {
        let options: Options = toml::from_str(TEMPLATE).expect("the file is valid");
        assert_eq!(options.copies, Some(2));
        let typed = ["sh", "-c", r#"echo "it's" \ here"#].map(str::to_owned);
        let options: Options = toml::from_str(&text(&typed)).expect("the file is valid");
        assert_eq!(options.program, typed);
        let uncommented =
            |line: &'static str| line.strip_prefix("# ").filter(|rest| rest.contains(" = ")).unwrap_or(line);
        let all = TEMPLATE.lines().map(uncommented).collect::<Vec<_>>().join("\n");
        let options: Options = toml::from_str(&all).unwrap_or_else(|error| panic!("{error}\n{all}"));
        assert!(options.before.is_some() && options.after.is_some() && !options.lock.is_empty());
        assert!(options.inside.is_some() && options.effect.is_some() && options.preset.is_some());
        assert_eq!(options.faults.len(), 2);
    }
}
