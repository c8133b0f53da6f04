//! Installs and lints the clients in `systems`, the toy system of the tests, and the clients that `new system` writes.
//! It does the same for the recipes that `compare` prints, and for their test in `tests/recipes`.

use std::path::Path;
use std::process::Command;

use crate::process;

/// The tools that the clients need, by their names in `tools/list.rs`.
pub const TOOLS: &[&str] = &["shell", "python3", "go", "node", "npm", "javac", "mvn"];

/// The folders that the installation, or the first run of a system, creates.
pub const BUILT: [&str; 7] = [
    "real/systems/python/.venv",
    "real/systems/go/bin",
    "real/systems/rust/bin",
    "real/systems/libraries/python/.venv",
    "real/systems/libraries/node/node_modules",
    "real/systems/libraries/java/target",
    "tests/recipes/.venv",
];

/// The other Go clients are built by their system files, if a long sweep runs them.
const INSTALL: [&str; 3] = [
    "sh real/systems/python/install.sh",
    "sh real/systems/python/install.sh tests/recipes",
    "for it in etcd etcd-mutex postgres redlock; do sh real/systems/go/build.sh $it || exit; done",
];

/// Begins each check. The linters are those of the example services.
const PRELUDE: &str = "PATH=\"$PWD/real/examples/services/django/.venv/bin:$PWD/real/examples/services/express/node_modules/.bin:$PATH\"
    starters=crates/fencepost/src/command/new/system express=real/examples/services/express libraries=real/systems/libraries
    recipes=\"crates/fencepost-report/src/recipe tests/recipes\"
    python=\"--no-cache --config real/systems/python/ruff.toml real/systems/python $libraries/python real/tests/programs/real_systems real/tests/programs/try_program/applications $starters\"";

const CHECKS: [&str; 15] = [
    "ruff check $python",
    "ruff format --check $python",
    "mypy --strict --cache-dir \"$1/mypy\" --python-executable real/systems/python/.venv/bin/python real/systems/python/*.py $starters/*.py",
    "sh real/systems/python/install.sh $libraries/python && MYPYPATH=real/systems/python mypy --strict \
     --cache-dir \"$1/mypy-libraries\" --python-executable $libraries/python/.venv/bin/python $libraries/python/*.py",
    "ruff check --no-cache --config tests/recipes/ruff.toml $recipes",
    "ruff format --check --no-cache --config tests/recipes/ruff.toml tests/recipes",
    "ruff format --check --no-cache --config tests/recipes/ruff.toml --line-length 78 crates/fencepost-report/src/recipe",
    "mypy --strict --config-file tests/recipes/mypy.ini --cache-dir \"$1/mypy-recipes\" \
     --python-executable tests/recipes/.venv/bin/python $recipes",
    "eslint --max-warnings 0 --config $express/eslint.config.js $starters/client.mjs $libraries/node/*.js",
    "sh $libraries/build.sh node && tsc --project $libraries/node --typeRoots $express/node_modules/@types",
    "cd \"$1\" && tsc --noEmit --checkJs --strict --module nodenext --target es2022 --types node \
     --typeRoots \"$OLDPWD/$express/node_modules/@types\" \"$OLDPWD/$starters/client.mjs\"",
    "! gofmt -l real/systems/go $starters 2>&1 | grep .",
    // Vet compiles every library, but needs only its types.
    "go -C real/systems/go vet -gcflags 'k8s.io/...=-N -l -dwarf=false' ./... && go vet $starters/client.go",
    "javac -Xlint -Werror -d \"$1\" $starters/Client.java",
    // The `pom.xml` compiles with `-Xlint -Werror`.
    "mvn --batch-mode --quiet --file $libraries/java compile",
];

/// Returns a message for each command that failed.
pub fn install(root: &Path) -> Vec<String> {
    run_all(root, &INSTALL)
}

/// Returns a message for each check that failed.
pub fn lint(root: &Path) -> Vec<String> {
    [install(root), run_all(root, &CHECKS)].concat()
}

/// `$1` is a scratch folder.
fn run_all(root: &Path, commands: &[&str]) -> Vec<String> {
    let run = |command: &&str| {
        println!("systems: {command}");
        let mut shell = Command::new("sh");
        shell.args(["-c", &format!("mkdir -p \"$1\"\n{PRELUDE}\n{command}"), "sh"]);
        shell.arg(process::target(root).join("systems")).current_dir(root);
        process::run(shell).err().map(|error| format!("systems: {command}: {error}"))
    };
    commands.iter().filter_map(run).collect()
}
