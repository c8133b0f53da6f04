//! Values that a job file takes from the application's configuration.

use crate::support::TempProject;

const SECRET: &str = "hunter2";

/// `sql-row` has no lease, so its refusal shows the value that was read, without any run.
fn message(name: &str, content: impl AsRef<[u8]>, keys: &str) -> String {
    let project = TempProject::new();
    project.write(&format!("app/{name}"), content);
    project.write("app/lock.toml", format!("lock = 'sql-row'\njob.lease = {{ from = '{name}', {keys} }}"));
    let output = project.run("compare app/lock.toml");
    let text = output.stdout + &output.stderr;
    assert!(output.code == 254 && !text.contains(SECRET), "{text}");
    Vec::from_iter(text.split_whitespace()).join(" ")
}

#[test]
fn files_as_people_save_them_give_the_same_value() {
    let key = "key = 'lock.lease'";
    for (name, text, keys) in [
        ("a.yml", "password: hunter2\nv: @project.version@\nlock:\n  lease: 30s  # für den Export\n", key),
        ("a.YAML", "base: &base\n  lease: PT30S\nlock:\n  <<: *base\n", key),
        ("a.yml", "lock.lease: ${LEASE:${OTHER:30}}s\n", key),
        ("a.yml", "usual: 30s\nlock: { lease: '${usual:5s}' }\n", key),
        ("a.yml", "lock.lease: 5s\n---\nlock.lease: 30s\n", "key = 'lock.lease', document = 2"),
        ("a.toml", "day = 2024-01-01\n[lock]\nlease = 30_000\n", "key = 'lock.lease', unit = 'ms'"),
        ("a.json", "{\n\t\"locks\": [{ \"lease\": \"00:00:30\" }]\n}\n", "key = 'locks.0.lease'"),
        ("a.properties", "! größe\nlock.lease : 3\\\n  0s  \npassword=hunter2", key),
        (
            ".env.production",
            "PASSWORD='hunter2$'\nexport LEASE=\"${HOME:-30}\" # seconds\n",
            "key = 'LEASE', unit = 's'",
        ),
    ] {
        let windows = format!("\u{feff}{}", text.replace('\n', "\r\n"));
        let wide = Vec::from_iter(windows.encode_utf16().flat_map(u16::to_le_bytes));
        for content in [text.as_bytes(), windows.as_bytes(), &wide] {
            let text = message(name, content, keys);
            assert!(text.contains("`job.lease 30s`"), "{name}: {text}");
        }
    }
}

#[test]
fn each_error_names_the_file_and_the_key_and_no_other_value() {
    let doubled = |level| format!("a{}: &a{0} [*a{level}, *a{level}]\n", level + 1);
    let bomb = "a0: &a0 hunter2\n".to_owned() + &String::from_iter((0..40).map(doubled));
    for (name, text, cause) in [
        ("a.yml", "leas: hunter2", "is missing; did you mean `leas`?"),
        ("a.yml", "lease: ${LEASE}", "a placeholder without a default"),
        ("a.yml", "lease: {{ .Values.lease }}", "a placeholder without a default"),
        ("a.yml", "lease: 30", "a number without a unit"),
        ("a.yml", "lease: hunter2", "is not a time"),
        ("a.yml", "lease:", "is empty"),
        ("a.yml", "lease: 3s\n---\nlease: 4s", "differs between the documents 1 and 2"),
        ("a.yml", "lease: 3s\nx: 'hunter2", "not valid YAML in line 2"),
        ("a.yml", &bomb, "too large"),
        ("a.toml", "lease = '3s'\nx = hunter2", "not valid TOML in line 2"),
        ("a.json", "{ // hunter2\n}", "neither comments"),
        ("a.properties", "lease=3s\nlease=4s", "two different values"),
        (".env", "lease=$HOME", "a placeholder without a default"),
        (".env", "lease=3s\nX=hunter2 b", "in line 2"),
        ("a.xml", "<lease/>", "the format is not known"),
    ] {
        let text = message(name, text, "key = 'lease'");
        assert!(
            text.contains(&format!("`lease` in `app/{name}`")) && text.contains(cause),
            "{cause}: {text}"
        );
    }
}

#[test]
fn errors_quote_the_job_file_as_it_is_written() {
    let project = TempProject::new();
    project.write("a.yml", "work: 20s\nlease: 0s\ngate: hunter2\n");
    let [work, lease, gate] =
        ["work", "lease", "gate"].map(|key| format!("{key} = {{ from = 'a.yml', key = '{key}' }}"));
    project.write("lock.toml", format!("lock = 'redis'\n{gate}\n[job]\n{work}\n{lease}\nservers = 'many'\n"));
    let errors = project.run("compare lock.toml").stderr;
    for part in [
        "`lease` in `a.yml`, line 2, is not valid as `job.lease`",
        "too short",
        &lease,
        &gate,
        "lock.toml:6:11",
    ] {
        assert!(errors.contains(part), "{part}: {errors}");
    }
    assert!(!errors.contains(SECRET), "{errors}");
}
