//! Tests the try files that `fencepost new try` proposes for projects.

use crate::support::TempProject;

const SECRET: &str = "hunter2";
const MANAGE: (&str, &str) =
    ("manage.py", "os.environ.setdefault('DJANGO_SETTINGS_MODULE', 'shop.settings.dev')");

/// Checks that a project with these files gets exactly these keys, and no secret. Returns the output.
#[track_caller]
fn proposes(files: &[(&str, &str)], expected: &str) -> String {
    let project = TempProject::new();
    files.iter().for_each(|(name, text)| project.write(name, text));
    // Without a `PATH`, any attempt to run one of the project's tools would fail.
    let output = crate::support::succeed(project.command("new try").env("PATH", ""));
    let text = project.read("try.toml");
    assert!(!text.contains(SECRET) && !output.contains(SECRET), "{text}{output}");
    let expected: toml::Table = format!("copies = 2\nfor = '5m'\n{expected}").parse().unwrap();
    assert_eq!(text.parse::<toml::Table>().unwrap(), expected, "{output}");
    output.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn django() {
    let requirements = ("requirements.txt", "Django\r\ngunicorn==23\r\npsycopg[binary]>=3\r\n# redis\r\n");
    let migrate = "before = 'python3 manage.py migrate'\n";
    proposes(
        &[MANAGE, requirements, ("shop/wsgi.py", "")],
        &format!("{migrate}program = ['gunicorn', 'shop.wsgi']\npostgres = '5432'"),
    );
    proposes(&[MANAGE], &format!("{migrate}program = ['python3', 'manage.py', 'runserver', '--noreload']"));
}

#[test]
fn fastapi_and_flask() {
    let main = ("app/main.py", "# old = Flask()\n    test = Flask()\napi: FastAPI = fastapi.FastAPI(\r\n)");
    proposes(
        &[("requirements.txt", "fastapi"), main, ("alembic.ini", "")],
        "program = ['uvicorn', 'app.main:api']\nbefore = 'alembic upgrade head'",
    );
    let app = ("app.py", "app = Flask(__name__)");
    proposes(&[("requirements.txt", "flask\ngunicorn"), app], "program = ['gunicorn', 'app:app']");
    proposes(&[("requirements.txt", "flask"), app], "program = ['flask', '--app', 'app:app', 'run']");
}

#[test]
fn node() {
    let package = r#"{"scripts": {"start": "KEY=hunter2 node a.js", "db:migrate": "knex"}, "dependencies": {"ioredis": "5"}}"#;
    proposes(
        &[("package.json", package)],
        "program = ['npm', 'run', 'start']\nbefore = 'npm run db:migrate'\nredis = 6379",
    );
    proposes(&[("package.json", "\u{feff}{}"), ("server.js", "")], "program = ['node', 'server.js']");
}

#[test]
fn go_and_java() {
    let module = "module example.org/redis\nrequire (\n\tgithub.com/go-sql-driver/mysql v1.9.0\n\tgithub.com/lib/pq v1.0.0 // indirect\n)";
    let files = [("go.mod", module), ("cmd/admin/a.go", ""), ("cmd/api/a.go", ""), ("cmd/migrate/a.go", "")];
    let output = proposes(&files, "program = ['bin/api']\nbefore = 'bin/migrate'\nmysql = 3306");
    assert!(output.contains("go build -o bin/ ./cmd/..."), "{output}");
    let pom = "<project xmlns='m'><parent><artifactId>boot</artifactId><version>3</version></parent>\
               <artifactId>bank</artifactId><dependencies><dependency><artifactId>jedis</artifactId></dependency>\
               <dependency><artifactId>postgresql</artifactId><scope>test</scope></dependency></dependencies></project>";
    proposes(&[("pom.xml", pom)], "program = ['java', '-jar', 'target/bank-3.jar']\nredis = 6379");
}

#[test]
fn a_procfile_and_example_variables() {
    let procfile = "# web: old\nworker: rq worker\nrelease: ./prepare \"a b\"\nweb: gunicorn app -b :$PORT\n";
    let variables = "export DATABASE_URL=\"postgresql+asyncpg://a:hunter2@db:5433/a\"\nREDIS_PORT = 6380 # cache\nKEY=hunter2";
    let output = proposes(
        &[("Procfile", procfile), (".env.example", variables), (".env", "MYSQL_PORT=1"), MANAGE],
        "program = ['gunicorn', 'app', '-b', ':8000']\nbefore = './prepare \"a b\"'\npostgres = '5433'\nredis = 6380\n\
         worker = ['rq worker']",
    );
    assert!(output.contains("DATABASE_URL, REDIS_PORT, KEY"), "{output}");
}

#[test]
fn a_compose_file() {
    let compose = "
x-app: &app {build: ., environment: {PASSWORD: hunter2}}
services:
  ui: {image: rediscommander/redis-commander}
  db: {image: 'bitnami/mariadb:11', ports: ['127.0.0.1:${DB_PORT:-3307}:3306'], command: --password hunter2}
  worker: {<<: *app, command: [rq, worker]}
  web: {<<: *app, ports: [8000], command: sh -c 'alembic upgrade head && uvicorn app:app --reload'}
";
    proposes(
        &[("compose.yaml", compose)],
        "program = ['uvicorn', 'app:app']\nbefore = 'alembic upgrade head'\nmysql = 3307\nworker = ['rq worker']",
    );
}

#[test]
fn secrets_and_broken_files_are_left_out_and_named() {
    let files = [
        ("Procfile", "web: app --token hunter2\nrelease: psql postgres://a:hunter2@db"),
        ("package.json", "{\"hunter2"),
        ("pom.xml", "<project>"),
        ("docker-compose.yml", "services: [hunter2"),
    ];
    let output = proposes(&files, "program = ['python3', 'worker.py']");
    assert!(output.contains("name your program") && output.contains("Procfile was not copied"), "{output}");
    assert_eq!(output.matches("was left out").count(), 3, "{output}");
}

#[test]
fn the_processes_of_a_procfile() {
    let procfile = "web: puma\nmail: celery -A shop worker -Q cron\nclock: python clock.py\n\
                    worker: celery -A shop worker -B\nmonitor: celery -A shop flower\nconsole: rails c\n\
                    cache: redis-server\nsync: sync --token hunter2\nmigrate: rails db:migrate";
    let output = proposes(
        &[("Procfile", procfile)],
        "program = ['puma']\nbefore = 'rails db:migrate'\nworker = ['celery -A shop worker -Q cron']\n\
         scheduler = ['python clock.py', 'celery -A shop worker -B']",
    );
    assert!(output.contains("the scheduler `python clock.py`, from Procfile"), "{output}");
    assert_eq!(output.matches("is not in the test").count(), 3, "{output}");
}

#[test]
fn a_project_without_a_web_process_is_tested_as_a_worker() {
    let compose = "services: {a: {build: ., command: rq worker}, b: {build: ., command: rqscheduler}}";
    for file in [("Procfile", "worker: rq worker\nclock: rqscheduler"), ("compose.yml", compose)] {
        proposes(&[file, ("smoke.sh", ""), ("a.har", "")], "program = ['rq', 'worker']");
    }
}

#[test]
fn the_processes_and_private_folders_of_a_compose_file() {
    let compose = "
services:
  db: {image: 'postgres:17', command: postgres -c fsync=off}
  ui: {build: ui, ports: [3000], command: npm start}
  fixtures: {image: shop, command: python manage.py loaddata shop}
  schema: {image: shop, command: python manage.py migrate}
  django:
    build: .
    image: shop
    command: daphne shop.asgi:application
    ports: [8000]
    depends_on: {db: {}, fixtures: {condition: service_completed_successfully}}
    volumes: ['.:/app', /app/cache, /app/node_modules, 'media:/app/media', {type: tmpfs, target: /app/run}]
    tmpfs: /tmp
  jobs: {image: shop, entrypoint: celery -A shop, command: worker}
  beat: {image: shop, command: celery -A shop beat}
  flower: {image: shop, command: celery -A shop flower, ports: [5555]}
  mail: {image: shop, command: /start-mail}
  import: {image: shop, command: python import.py, profiles: [manual]}
";
    let output = proposes(
        &[("compose.yaml", compose), MANAGE],
        "program = ['daphne', 'shop.asgi:application']\npostgres = '5432'\nown-folder = ['cache', 'run']\n\
         before = 'python manage.py migrate && python manage.py loaddata shop'\n\
         worker = ['celery -A shop worker']\nscheduler = ['celery -A shop beat']",
    );
    assert_eq!(output.matches("is not in the test").count(), 4, "{output}");
}

#[test]
fn a_compose_file_with_the_application_in_a_folder_or_its_command_in_the_image() {
    let compose = "
services:
  api: {build: {context: ./api}, expose: [80], tmpfs: ['/srv/tmp:size=1m'], command: sh -c 'knex migrate:up && node .'}
  worker: {build: api, command: node jobs.js}
";
    proposes(
        &[("compose.yaml", compose), ("api/Dockerfile", "FROM node\nWORKDIR /srv\n")],
        "program = ['sh', '-c', 'cd api && exec node .']\nbefore = 'cd api && knex migrate:up'\n\
         worker = ['cd api && node jobs.js']\nown-folder = ['api/tmp']",
    );
    for command in ["", "command: /start", "command: npm run dev"] {
        let compose = format!(
            "services: {{jobs: {{build: ., command: node jobs.js}}, web: {{build: ., ports: [80], {command}}}}}"
        );
        proposes(
            &[("compose.yaml", &compose), ("package.json", "{}"), ("server.js", "")],
            "program = ['node', 'server.js']\nworker = ['node jobs.js']",
        );
    }
}

#[test]
fn a_session_is_something_that_talks_to_the_running_service() {
    let nest = r#"{"scripts": {"test:e2e": "jest"}, "devDependencies": {"supertest": "7"}}"#;
    for (file, session) in [
        (("scripts/smoke_test.sh", "curl localhost"), "session = 'bash scripts/smoke_test.sh'"),
        (("tests/e2e/test_buy.py", "import requests"), "session = 'pytest tests/e2e'"),
        (("package.json", r#"{"scripts": {"e2e": "playwright test"}}"#), "session = 'npm run e2e'"),
        (("tests/buy.har", "{}"), "session = 'tests/buy.har'"),
        (("tests/e2e/test_buy.py", "client = TestClient(app)"), ""),
        (("package.json", nest), ""),
    ] {
        proposes(&[("Procfile", "web: shop"), file], &format!("program = ['shop']\n{session}"));
    }
}
