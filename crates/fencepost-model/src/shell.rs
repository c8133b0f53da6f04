//! Quotes words for commands that people paste into a shell, and for those in job files.

/// Whether a character can move the cursor, change the direction of text or end a line, or is not allowed in YAML.
pub fn is_unprintable(letter: char) -> bool {
    letter.is_control()
        || matches!(letter, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}' | '\u{fffe}' | '\u{ffff}')
}

/// Quotes a word for a POSIX shell, if it needs quotes.
///
/// The result has no unprintable characters but line breaks, and nothing that GitHub Actions would take for an
/// expression or a workflow command. So it needs no further escaping, which would change its meaning.
pub fn quoted(word: &str) -> String {
    let is_plain = |letter: char| letter.is_alphanumeric() || "-_./:@+,=".contains(letter);
    if word.chars().all(is_plain) && !word.is_empty() {
        return word.to_owned();
    }
    let mut text = "'".to_owned();
    for letter in word.chars() {
        let line = text.rsplit('\n').next().unwrap_or_default();
        match letter {
            '\'' => text += "'\\''",
            '{' if line.ends_with('{') => text += "''{",
            '[' if line.ends_with("##") || line.ends_with("##vso") => text += "''[",
            ':' if line.trim_start() == ":" => text += "'':",
            _ if is_unprintable(letter) && letter != '\n' => {
                let octal: String = letter.to_string().bytes().map(|byte| format!("\\{byte:03o}")).collect();
                text += &format!("'\"$(printf '{octal}')\"'");
            }
            _ => text.push(letter),
        }
    }
    text + "'"
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn a_shell_gives_back_the_word() {
        let words = [
            "a/b@0",
            "",
            "a b",
            "it's $(id) `id` \\",
            "${{{ a }}",
            "a\n ::error::b\n",
            "##[a]",
            "\u{1b}[0m\r\t\u{9b}",
        ];
        let line = words.map(quoted).join(" ");
        for active in ["{{", " ::", "##[", "\u{1b}", "\r", "\u{9b}"] {
            assert!(!line.contains(active), "{line}");
        }
        let output = std::process::Command::new("/bin/sh")
            .args(["-c", &format!("printf '%s|' {line}")])
            .output()
            .unwrap();
        assert_eq!(String::from_utf8_lossy(&output.stdout), words.join("|") + "|");
    }
}
