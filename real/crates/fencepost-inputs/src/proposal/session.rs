//! Looks for something that sends a service its requests: a smoke script, an end-to-end test or a HAR file.

use super::{ProjectFiles, Proposed, TryProposal};
use fencepost_sweep::store::quoted;

const FOLDERS: [&str; 7] = ["", "scripts/", "bin/", "test/", "tests/", "e2e/", "tests/e2e/"];
const SMOKE_NAMES: [&str; 3] = ["smoke", "smoke-test", "smoketest"];
const INTERPRETERS: [(&str, &str); 5] =
    [("sh", "bash"), ("py", "python3"), ("js", "node"), ("mjs", "node"), ("hurl", "hurl --test")];
const PACKAGE_SCRIPTS: [&str; 4] = ["test:smoke", "smoke", "test:e2e", "e2e"];
const PYTHON_FOLDERS: [&str; 4] = ["tests/e2e", "test/e2e", "e2e", "tests/smoke"];
/// Signs of tests that call the application inside their own process, and so send the service nothing.
const IN_PROCESS: [&str; 5] = ["TestClient", "test_client", "django.test", "live_server", "ASGITransport"];

pub(super) fn propose(files: &mut ProjectFiles<'_>, proposal: &mut TryProposal) {
    if proposal.is_service == Some(false) || proposal.program.is_none() {
        return;
    }
    let in_folder = |folder: &'static str| {
        let names = files.names_in(folder).into_iter();
        names.map(move |name| format!("{folder}{name}"))
    };
    let paths: Vec<String> = FOLDERS.into_iter().flat_map(in_folder).filter(|path| files.has(path)).collect();
    let har = paths.iter().find(|path| path.ends_with(".har")).map(|path| (path.clone(), path.clone()));
    // A program that may be a worker can have such tests too, so only a recording shows that it is a service.
    let is_service = proposal.is_service == Some(true);
    let test = is_service
        .then(|| paths.iter().find_map(|path| smoke_script(files, path)))
        .flatten()
        .or_else(|| package_script(files, is_service))
        .or_else(|| is_service.then(|| python_tests(files)).flatten());
    proposal.session = test.or(har).map(|(value, file)| Proposed { value, file });
}

/// The command that runs this file, and the file, if it is a smoke script.
fn smoke_script(files: &mut ProjectFiles<'_>, path: &str) -> Option<(String, String)> {
    let (name, ending) = path.rsplit('/').next()?.rsplit_once('.')?;
    let is_smoke = SMOKE_NAMES.contains(&name.replace('_', "-").as_str());
    let (_, interpreter) = INTERPRETERS.iter().find(|(known, _)| is_smoke && *known == ending)?;
    let text = files.text(path).filter(|text| !is_in_process(text))?;
    let is_pytest = ending == "py" && text.contains("def test_") && !text.contains("__main__");
    Some((format!("{} {}", if is_pytest { "pytest" } else { interpreter }, quoted(path)), path.to_owned()))
}

fn is_in_process(source: &str) -> bool {
    IN_PROCESS.iter().any(|sign| source.contains(sign))
}

fn package_script(files: &mut ProjectFiles<'_>, is_service: bool) -> Option<(String, String)> {
    let package = files.package_json()?;
    // Tests with supertest start the application inside their own process.
    let may_send = is_service && package["devDependencies"]["supertest"].is_null();
    let sends = |name: &&str| {
        package["scripts"][name].as_str().is_some_and(|script| {
            let has = |words: &[&str]| words.iter().any(|word| script.contains(word));
            let is_client = has(&["playwright test", "cypress run", "newman run", "hurl "]);
            (is_client || may_send)
                && !has(&["start-server-and-test", "start-test", "cypress open", "--ui", "docker"])
        })
    };
    let name = PACKAGE_SCRIPTS.into_iter().find(sends)?;
    Some((format!("npm run {name}"), "package.json".to_owned()))
}

fn python_tests(files: &mut ProjectFiles<'_>) -> Option<(String, String)> {
    PYTHON_FOLDERS.into_iter().find_map(|folder| {
        let mut names = files.names_in(folder);
        names.retain(|name| name.ends_with(".py"));
        let has_tests = names.iter().any(|name| name.starts_with("test_") || name.ends_with("_test.py"));
        let mut sources = names.iter().filter_map(|name| files.text(&format!("{folder}/{name}")));
        (has_tests && !sources.any(|text| is_in_process(&text)))
            .then(|| (format!("pytest {folder}"), folder.to_owned()))
    })
}
