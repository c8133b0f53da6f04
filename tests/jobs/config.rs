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
#[ignore = "needs the gate"]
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
        ("a.json", "{ // hunter2\n  \"lock\": { \"lease\": \"30s\", }, /* end */\n}", key),
        ("a.yml", "lock: |\n  password: hunter2\n  lease: 30s\n", key),
        ("a.yml", "lock.lease: ${n:30}${u:s}\n", key),
        ("a.yml", "lock.lease: <%= ENV.fetch(\"LEASE\", 30) %>\n", "key = 'lock.lease', unit = 's'"),
        ("a.yml", "lock.lease: <%= ENV.fetch('LEASE') { '30s' } %>\n", key),
        (
            "a.yml",
            "pods:\n- name: app\n  env:\n  - { name: LEASE, value: 30s }\n",
            "key = 'pods.0.env.LEASE'",
        ),
        ("a.yml", "environment: [PASSWORD=hunter2, LEASE=30s]\n", "key = 'environment.LEASE'"),
        ("a.yml", "# lease: 60s\npassword: hunter2\n", "key = 'lease', default = '30s'"),
        ("a.properties", "lock.lease=5s\n#---\nlock.lease=30s\n", "key = 'lock.lease', document = 2"),
        ("a.env", "OPTS=-Xms1g hunter2\nNAME=Bob's\nmy-key=1\nLEASE = 30s # it's enough\n", "key = 'LEASE'"),
        ("a.env", "KEY=\"hunter2\nLEASE=5s\n\"\nLEASE='30s'\n", "key = 'LEASE'"),
        (
            "a.go",
            "// größe\nconst password = \"hunter2\"\nconst lease = 30 *\n\ttime.Second\n",
            "key = 'lease'",
        ),
        ("A.java", "@Lock(most = \"${lease:PT30S}\", password = \"hunter2\")\n", "key = 'most'"),
        (
            "a.py",
            "connect('hunter2')\nlock(\n  name, 30,\n)\n",
            r"pattern = 'lock\(name, (.*)\)', unit = 's'",
        ),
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
        ("a.yml", "lease: ${a}\na: ${b}${b}\nb: ${a}", "form a circle"),
        ("a.yml", "lease: 3s\nx: 'hunter2", "not valid YAML in line 2"),
        ("a.yml", &bomb, "too large"),
        ("a.toml", "lease = '3s'\nx = hunter2", "not valid TOML in line 2"),
        ("a.json", "{\n\"x\": hunter2 }", "not valid JSON in line 2"),
        (".env", "lease=$HOME", "a placeholder without a default"),
        ("a.xml", "<lease>hunter2</lease>", "has no match"),
        ("a.go", "x := 1\nlease := hunter2(30)", "unknown unit, name or function in line 2"),
        ("a.go", "lease := \"hunter2\"\nlease = \"3s\"", "different values in the lines 1 and 2"),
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
