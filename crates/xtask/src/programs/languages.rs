//! The commands that install the projects of each language and start their programs.

/// The conventions of a language, or of its usual package manager.
#[derive(Debug)]
pub struct Language {
    pub name: &'static str,
    /// The file that identifies a project of this language.
    pub manifest: &'static str,
    /// The tools that this language needs, by their names in `tools/list.rs`.
    pub tools: &'static [&'static str],
    /// The commands that install and build a project. They run in its folder.
    pub install: &'static [&'static [&'static str]],
    /// The folder that the `install` commands create.
    pub built: &'static str,
    /// The folder that contains the programs, and their file name suffix.
    pub sources: (&'static str, &'static str),
    /// The command that starts the program called `{}`. It must not be a wrapper that stays alive,
    /// because the wrapper would be paused or killed in place of the program.
    pub command: &'static [&'static str],
    /// The folders of a project that contain its executables after the installation.
    pub path: &'static [&'static str],
    /// The commands that lint and type-check an installed example service. They run in its folder.
    pub lints: &'static [&'static [&'static str]],
}

impl Language {
    pub const ALL: &'static [Language] = &[
        Language {
            name: "Python",
            manifest: "requirements.txt",
            tools: &["python3"],
            install: &[
                &["python3", "-m", "venv", "--clear", ".venv"],
                &[".venv/bin/pip", "install", "--quiet", "-r", "requirements.txt"],
            ],
            built: ".venv",
            sources: ("", ".py"),
            command: &[".venv/bin/python", "{}.py"],
            path: &[".venv/bin"],
            lints: &[
                &[".venv/bin/ruff", "check", "--no-cache"],
                &[".venv/bin/ruff", "format", "--no-cache", "--check"],
                &[".venv/bin/mypy", "--strict", "--cache-dir", ".venv/mypy-cache", "."],
            ],
        },
        Language {
            name: "JavaScript",
            manifest: "package.json",
            tools: &["node", "npm"],
            install: &[&["npm", "ci"]],
            built: "node_modules",
            sources: ("", ".js"),
            command: &["node", "{}.js"],
            path: &[],
            lints: &[&["node_modules/.bin/eslint", "--max-warnings", "0"], &["node_modules/.bin/tsc"]],
        },
        Language {
            name: "Go",
            manifest: "go.mod",
            tools: &["go"],
            install: &[&["go", "build", "-o", "bin/", "./cmd/..."]],
            built: "bin",
            sources: ("cmd", ""),
            command: &["bin/{}"],
            path: &["bin"],
            lints: &[&["sh", "-c", "! gofmt -l . 2>&1 | grep ."], &["go", "vet", "./..."]],
        },
        Language {
            name: "Java",
            manifest: "pom.xml",
            tools: &["javac", "mvn"],
            install: &[&["mvn", "--batch-mode", "--quiet", "package"]],
            built: "target",
            sources: ("src/main/java", ".java"),
            command: &["java", "-cp", "target/classes:target/dependency/*", "{}"],
            path: &[],
            // The service's `pom.xml` compiles with `-Xlint -Werror`, so the installation is the check.
            lints: &[],
        },
        Language {
            name: "Rust",
            manifest: "Cargo.toml",
            tools: &["cargo"],
            install: &[&["cargo", "build"]],
            built: "target",
            sources: ("src/bin", ".rs"),
            command: &["target/debug/{}"],
            path: &["target/debug"],
            lints: &[],
        },
        // PHP's libraries come from Debian packages. So a program file stands in for the manifest, and the
        // install step only checks its syntax.
        Language {
            name: "PHP",
            manifest: "unfenced.php",
            tools: &["php"],
            install: &[&["php", "--syntax-check", "unfenced.php"]],
            built: "vendor",
            sources: ("", ".php"),
            command: &["php", "{}.php"],
            path: &[],
            lints: &[],
        },
    ];
}
