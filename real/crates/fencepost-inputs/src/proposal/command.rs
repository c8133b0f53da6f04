//! Decides whether a shell command from a project's file can be copied into a try file.

use super::ProjectFiles;

/// The port for a service that expects its platform to choose one.
const PORT: &str = "8000";
/// Parts of the names of options whose value is secret.
const SECRET_NAMES: [&str; 8] = ["pass", "pwd", "secret", "token", "key", "auth", "credential", "dsn"];
/// The length from which a mix of letters and digits is taken for a key.
const KEY_LENGTH: usize = 16;

/// The command with `$PORT` filled in; `None` if it is empty or may contain a secret, which becomes a note.
pub(super) fn copy(files: &mut ProjectFiles<'_>, file: &str, command: &str) -> Option<String> {
    let command = with_port(command.trim());
    if may_hold_secret(&command) {
        files.note(format!(
            "A command in {file} was not copied, because it sets a variable or may contain a secret."
        ));
        return None;
    }
    (!command.is_empty()).then_some(command)
}

/// The words that start a command. A shell is among them only if the command needs one.
pub(super) fn words(command: &str) -> Vec<String> {
    let needs_shell = command.contains(['$', '&', '|', ';', '<', '>', '*', '`', '~', '\n']);
    let plain = shlex::split(command.trim_start_matches("exec ")).filter(|_| !needs_shell);
    let mut words = plain.unwrap_or_else(|| ["sh", "-c", command].map(str::to_owned).into());
    words.retain(|word| word != "--reload");
    if words.iter().any(|word| word == "runserver") && !command.contains("--noreload") {
        words.push("--noreload".to_owned());
    }
    words
}

/// Replaces `$PORT`, `${PORT}` and `${PORT:-5000}`.
fn with_port(command: &str) -> String {
    let mut pieces = command.split('$');
    let mut text = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let is_end =
            |rest: &&str| !rest.starts_with(|letter: char| letter.is_alphanumeric() || letter == '_');
        let braced =
            piece.strip_prefix("{PORT").filter(is_end).and_then(|rest| Some(rest.split_once('}')?.1));
        match braced.or(piece.strip_prefix("PORT").filter(is_end)) {
            Some(rest) => text.extend([PORT, rest]),
            None => text.extend(["$", piece]),
        }
    }
    text
}

fn may_hold_secret(command: &str) -> bool {
    let words: Vec<&str> = command.split(|it: char| it.is_whitespace() || "'\";&|()".contains(it)).collect();
    let words: Vec<&str> = words.into_iter().filter(|word| !word.is_empty()).collect();
    words.iter().enumerate().any(|(index, word)| {
        let (name, joined) = word.split_once('=').map_or((*word, None), |(name, value)| (name, Some(value)));
        let value = joined.or(words.get(index + 1).copied()).unwrap_or_default();
        let is_literal = !value.is_empty() && !value.starts_with(['$', '-']);
        let has_secret_name = SECRET_NAMES.iter().any(|part| word.to_ascii_lowercase().contains(part));
        let is_variable = joined.is_some() && !name.starts_with('-') && name != "DJANGO_SETTINGS_MODULE";
        // `-p` and `-a` are the passwords of `mysql` and `redis-cli`. For others, `-p` is a port.
        let is_short_password = match *word {
            "-p" | "-a" => is_literal && value.parse::<u16>().is_err(),
            word => word.starts_with("-p") && word[2..].parse::<u16>().is_err(),
        };
        let is_key =
            |piece: &str| piece.len() >= KEY_LENGTH && piece.contains(|it: char| it.is_ascii_digit());
        is_literal && (is_variable || has_secret_name && (word.starts_with('-') || word.ends_with(':')))
            || is_short_password
            || word.contains('@') && word.contains(':')
            || word.contains("://") && word.contains('?')
            || index > 0 && ["-u", "--user"].contains(&words[index - 1]) && word.contains(':')
            || word.split(|it: char| !it.is_ascii_alphanumeric()).any(is_key)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_told_from_ordinary_arguments() {
        for command in [
            "DB=hunter2 gunicorn app",
            "sh -c 'A=b node app.js'",
            "app --password hunter2",
            "app --api-key=hunter2",
            "java -Dspring.datasource.password=hunter2 -jar a.jar",
            "app --db postgres://shop:hunter2@db/shop",
            "app --db 'shop:hunter2@tcp(db)/shop'",
            "app --hook=https://example.org/?sig=hunter2",
            "mysql -phunter2 < schema.sql",
            "redis-cli -a hunter2 flushall",
            "curl -u shop:hunter2 localhost",
            "curl -H 'Authorization: Bearer hunter2' localhost",
            "app 0a1b2c3d4e5f6a7b8c9d",
        ] {
            assert!(may_hold_secret(command), "{command}");
        }
        for command in [
            "gunicorn auth.wsgi --bind=0.0.0.0:8000 --workers 2",
            "next start -p 3000",
            "app --password $PASSWORD",
            "java -Dserver.port=8000 -jar target/shop-1.0.0-SNAPSHOT.jar",
        ] {
            assert!(!may_hold_secret(command), "{command}");
        }
    }

    #[test]
    fn a_command_gets_a_port_and_a_shell_if_it_needs_them() {
        assert_eq!(
            with_port("a :$PORT ${PORT} ${PORT:-1}/ $PORTS ${PORT_2}"),
            "a :8000 8000 8000/ $PORTS ${PORT_2}"
        );
        assert_eq!(words("exec uvicorn 'a b:app' --reload"), ["uvicorn", "a b:app"]);
        assert_eq!(words("bundle exec puma"), ["bundle", "exec", "puma"]);
        assert_eq!(words("java -jar target/*.jar"), ["sh", "-c", "java -jar target/*.jar"]);
    }
}
