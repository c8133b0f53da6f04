//! Reads the manifests of Python, Go, Java and Node projects.

use super::{ProjectFiles, TryProposal, command};
use fencepost_sweep::store::quoted;

/// The steps that install a project's language and libraries on a CI runner.
pub struct Language {
    /// The GitHub action that installs the language, and its inputs.
    pub action: &'static str,
    pub inputs: Vec<String>,
    pub install: &'static [&'static str],
}

const PYTHON_MANIFESTS: [&str; 5] =
    ["requirements.txt", "requirements/base.txt", "pyproject.toml", "Pipfile", "setup.cfg"];
/// The usual files in which a Python service creates its application.
const PYTHON_APPLICATIONS: [&str; 6] =
    ["main.py", "app.py", "app/main.py", "api/main.py", "server.py", "wsgi.py"];
/// Lock files and manifests of Python, each with the commands that install from it.
const PYTHON_INSTALLS: [(&str, &[&str]); 6] = [
    ("uv.lock", &["pip install uv", "uv sync --locked", "echo \"$PWD/.venv/bin\" >> \"$GITHUB_PATH\""]),
    (
        "poetry.lock",
        &[
            "pipx install poetry",
            "poetry install --no-root",
            "echo \"$(poetry env info --path)/bin\" >> \"$GITHUB_PATH\"",
        ],
    ),
    ("Pipfile.lock", &["pip install pipenv", "pipenv install --system --deploy"]),
    ("requirements.txt", &["pip install -r requirements.txt"]),
    ("requirements/base.txt", &["pip install -r requirements/base.txt"]),
    ("pyproject.toml", &["pip install ."]),
];
const NODE_INSTALLS: [(&str, &[&str]); 4] = [
    ("package-lock.json", &["npm ci"]),
    ("pnpm-lock.yaml", &["npm install --global --force corepack", "corepack enable", "pnpm install"]),
    ("yarn.lock", &["npm install --global --force corepack", "corepack enable", "yarn install"]),
    ("package.json", &["npm install"]),
];
const WEB_FRAMEWORKS: [&str; 7] = ["express", "fastify", "koa", "hono", "next", "@hapi/hapi", "@nestjs/core"];
const MIGRATION_SCRIPTS: [&str; 7] = [
    "migrate:deploy",
    "db:migrate:deploy",
    "migrate",
    "db:migrate",
    "migrate:up",
    "migrate:latest",
    "migration:run",
];

fn install(files: &ProjectFiles<'_>, table: &[(&str, &'static [&'static str])]) -> &'static [&'static str] {
    table.iter().find(|(file, _)| files.has(file)).map_or(&[], |(_, commands)| commands)
}

pub(super) fn python(files: &mut ProjectFiles<'_>, proposal: &mut TryProposal) {
    let mut all = Vec::new();
    for file in PYTHON_MANIFESTS {
        let text = files.text(file).unwrap_or_default().to_ascii_lowercase().replace('_', "-");
        let is_prose = |line: &&str| ["description", "keywords"].iter().any(|key| line.starts_with(key));
        let lines = text.lines().filter(|line| !is_prose(line)).filter_map(|line| line.split('#').next());
        let words: Vec<&str> =
            lines.flat_map(|line| line.split(|it: char| !it.is_ascii_alphanumeric() && it != '-')).collect();
        proposal.add_clients(file, &words);
        all.extend(words.into_iter().map(str::to_owned));
    }
    if let Some(manage) = files.text("manage.py") {
        let settings = manage.split_once("DJANGO_SETTINGS_MODULE").map_or("", |(_, rest)| rest);
        let mut words = settings.split(|it: char| !it.is_alphanumeric() && it != '_');
        let package = words.find(|word| !word.is_empty()).unwrap_or_default();
        let can_start = |server: &str, module: &str| {
            all.iter().any(|word| word == server) && files.has(&format!("{package}/{module}.py"))
        };
        let asgi_server = ["uvicorn", "daphne"].into_iter().find(|server| can_start(server, "asgi"));
        match asgi_server {
            _ if can_start("gunicorn", "wsgi") => {
                proposal.start_with("manage.py", &["gunicorn", &format!("{package}.wsgi")])
            }
            Some(server) => {
                proposal.start_with("manage.py", &[server, &format!("{package}.asgi:application")])
            }
            None => proposal.start_with("manage.py", &["python3", "manage.py", "runserver", "--noreload"]),
        }
        proposal.prepare_with("manage.py", "python3 manage.py migrate");
    } else if files.first(&PYTHON_MANIFESTS).is_none() {
        return;
    } else {
        python_application(files, proposal, all.iter().any(|word| word == "gunicorn"));
    }
    if proposal.program.is_some() {
        proposal.is_service.get_or_insert(true);
    }
    if files.has("alembic.ini") {
        proposal.prepare_with("alembic.ini", "alembic upgrade head");
    }
    let version = files.first(&[".python-version"]).map(|file| format!("python-version-file: {file}"));
    proposal.languages.push(Language {
        action: "actions/setup-python@v7",
        inputs: vec![version.unwrap_or("python-version: \"3.15\"".to_owned())],
        install: install(files, &PYTHON_INSTALLS),
    });
}

/// Looks for a line such as `app = FastAPI()`, and proposes a server for that application.
fn python_application(files: &mut ProjectFiles<'_>, proposal: &mut TryProposal, has_gunicorn: bool) {
    for file in PYTHON_APPLICATIONS {
        let text = files.text(file).unwrap_or_default();
        for (left, right) in text.lines().filter_map(|line| line.split_once('=')) {
            let name = left.split(':').next().unwrap_or_default().trim_end();
            if name.is_empty() || !name.chars().all(|it| it.is_alphanumeric() || it == '_') {
                continue;
            }
            let target = format!("{}:{name}", file.trim_end_matches(".py").replace('/', "."));
            match right.split_once('(').and_then(|(class, _)| class.trim().rsplit('.').next()) {
                Some("FastAPI" | "Starlette" | "Litestar") => {
                    proposal.start_with(file, &["uvicorn", &target])
                }
                Some("Flask") if has_gunicorn => proposal.start_with(file, &["gunicorn", &target]),
                Some("Flask") => proposal.start_with(file, &["flask", "--app", &target, "run"]),
                _ => {}
            }
        }
    }
}

pub(super) fn go(files: &mut ProjectFiles<'_>, proposal: &mut TryProposal) {
    const FILE: &str = "go.mod";
    let Some(text) = files.text(FILE) else { return };
    let is_direct = |line: &&str| !line.contains("// indirect") && !line.trim_start().starts_with("module");
    let lines = text.lines().filter(is_direct).filter_map(|line| line.split("//").next());
    proposal.add_clients(FILE, &lines.flat_map(|line| line.split(['/', ' ', '\t'])).collect::<Vec<_>>());
    let inputs = vec![format!("go-version-file: {FILE}")];
    proposal.languages.push(Language { action: "actions/setup-go@v7", inputs, install: &[] });

    let mut commands = files.names_in("cmd");
    commands.retain(|name| files.names_in(&format!("cmd/{name}")).iter().any(|file| file.ends_with(".go")));
    commands
        .sort_by_key(|name| (!["server", "api", "web"].contains(&name.as_str()), name.contains("migrat")));
    let (name, build) = match commands.first() {
        _ if files.has("main.go") => ("app", "go build -o bin/app ."),
        Some(name) => (name.as_str(), "go build -o bin/ ./cmd/..."),
        None => return,
    };
    proposal.build.push(build.to_owned());
    proposal.start_with(FILE, &[format!("bin/{name}")]);
    if let Some(migration) = commands.iter().find(|it| it.contains("migrat") && *it != name && name != "app")
    {
        proposal.prepare_with(FILE, &quoted(&format!("bin/{migration}")));
    }
}

pub(super) fn maven(files: &mut ProjectFiles<'_>, proposal: &mut TryProposal) {
    const FILE: &str = "pom.xml";
    let Some(text) = files.text(FILE) else { return };
    let Some(document) = files.or_note(FILE, roxmltree::Document::parse(text.trim_start())) else { return };
    let project = document.root_element();
    let value = |node: roxmltree::Node<'_, '_>, path: &[&str]| {
        let node =
            path.iter().try_fold(node, |node, name| node.children().find(|it| it.has_tag_name(*name)))?;
        Some(node.text()?.trim().to_owned())
    };
    let dependencies = project.descendants().filter(|node| node.has_tag_name("dependency"));
    let dependencies: Vec<String> = dependencies
        .filter(|node| value(*node, &["scope"]).as_deref() != Some("test"))
        .filter_map(|node| value(node, &["artifactId"]))
        .collect();
    proposal.add_clients(FILE, &dependencies.iter().map(String::as_str).collect::<Vec<_>>());

    let keys = ["java.version", "maven.compiler.release", "maven.compiler.source"];
    let java = keys
        .iter()
        .find_map(|key| value(project, &["properties", key])?.trim_start_matches("1.").parse().ok());
    let inputs = vec!["distribution: temurin".to_owned(), format!("java-version: {}", java.unwrap_or(25_u8))];
    proposal.languages.push(Language { action: "actions/setup-java@v6", inputs, install: &[] });
    proposal.build.push(format!(
        "{} --batch-mode -DskipTests package",
        if files.has("mvnw") { "./mvnw" } else { "mvn" }
    ));

    let version = value(project, &["version"]).or_else(|| value(project, &["parent", "version"]));
    let jar = value(project, &["build", "finalName"])
        .unwrap_or("${project.artifactId}-${project.version}".to_owned())
        .replace("${project.artifactId}", &value(project, &["artifactId"]).unwrap_or_default())
        .replace("${project.version}", &version.unwrap_or_default());
    match value(project, &["packaging"]).as_deref().unwrap_or("jar") {
        ending @ ("jar" | "war") if !jar.contains('$') => {
            proposal.start_with(FILE, &["java", "-jar", &format!("target/{jar}.{ending}")]);
        }
        _ => files.note(format!("{FILE} does not say which archive to start.")),
    }
}

pub(super) fn node(files: &mut ProjectFiles<'_>, proposal: &mut TryProposal) {
    const FILE: &str = "package.json";
    let Some(package) = files.package_json() else { return };
    let names = package["dependencies"].as_object().into_iter().flatten();
    proposal.add_clients(FILE, &names.filter_map(|(name, _)| name.rsplit('/').next()).collect::<Vec<_>>());
    let version = files.first(&[".nvmrc", ".node-version"]).map(|file| format!("node-version-file: {file}"));
    proposal.languages.push(Language {
        action: "actions/setup-node@v7",
        inputs: vec![version.unwrap_or("node-version: lts/*".to_owned())],
        install: install(files, &NODE_INSTALLS),
    });

    if WEB_FRAMEWORKS.iter().any(|name| !package["dependencies"][name].is_null()) {
        proposal.is_service.get_or_insert(true);
    }
    let script = |name: &str| package["scripts"][name].as_str();
    proposal.build.extend(script("build").map(|_| "npm run build".to_owned()));
    let main = package["main"]
        .as_str()
        .into_iter()
        .chain(["server.js", "app.js", "index.js"])
        .find(|it| files.has(it));
    match ["start:prod", "start"].into_iter().find_map(|name| Some((name, command::words(script(name)?)))) {
        // Without npm around it, the service starts faster.
        Some((_, words)) if words.len() == 2 && words[0] == "node" => proposal.start_with(FILE, &words),
        Some((name, _)) => proposal.start_with(FILE, &["npm", "run", name]),
        None => main.into_iter().for_each(|main| proposal.start_with(FILE, &["node", main])),
    }
    if let Some(name) = MIGRATION_SCRIPTS.into_iter().find(|name| script(name).is_some()) {
        proposal.prepare_with(FILE, &format!("npm run {name}"));
    } else if files.has("prisma/schema.prisma") {
        proposal.prepare_with("prisma/schema.prisma", "node_modules/.bin/prisma migrate deploy");
    } else if let Some(file) = files.first(&["knexfile.js", "knexfile.ts"]) {
        proposal.prepare_with(file, "node_modules/.bin/knex migrate:latest");
    }
}
