//! Tells the processes of a deployment apart, and proposes each for its key of the try file.

use super::{ProjectFiles, Proposed, TryProposal, command};
use fencepost_sweep::store::quoted;

/// Words in the name or the command of a process that must run only once.
const SCHEDULERS: &str = "beat --beat celerybeat clock clockwork cron crond supercronic scheduler rqscheduler \
    schedule:work runapscheduler";
/// Names of processes that end before the application starts.
const PREPARATIONS: &str = "migrate migration migrations migrator seed init setup prestart postdeploy";
/// Names of processes that are not a part of the running application.
const TOOL_NAMES: &str =
    "console shell test tests e2e lint docs css js assets db database redis postgres mysql proxy";
/// Programs that are servers, monitors or builders of assets.
const TOOLS: &str = "redis-server valkey-server postgres mysqld mariadbd mongod memcached nginx flower rq-dashboard \
    mailhog mailcatcher webpack webpack-dev-server vite tailwindcss esbuild storybook ngrok";

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    Worker,
    Scheduler,
    Preparation,
    Tool,
}

impl Role {
    /// The role of a process other than the web process.
    pub fn of(name: &str, line: &str) -> Role {
        let listed = |list: &str, word: &str| list.split_whitespace().any(|it| it == word);
        let in_name = |list: &str| name.split(['-', '_', '.']).any(|part| listed(list, part));
        // The word after an option is its value, such as the name of a queue.
        let words: Vec<&str> = line.split_whitespace().collect();
        let is_value = |index: usize| index > 0 && ["-Q", "--queues", "-q", "-A"].contains(&words[index - 1]);
        let own = || words.iter().enumerate().filter(|(index, _)| !is_value(*index));
        let in_line =
            |list: &str| own().any(|(_, word)| listed(list, word.rsplit('/').next().unwrap_or(word)));
        let is_worker = is_queue_worker(name);
        if in_line(TOOLS) || listed(TOOL_NAMES, name) || in_name(TOOLS) && !is_worker {
            Role::Tool
        } else if in_line(SCHEDULERS)
            || in_name(SCHEDULERS) && !is_worker
            || in_line("celery") && in_line("-B")
        {
            Role::Scheduler
        } else if !is_worker
            && (in_name(PREPARATIONS) || is_migration(line.rsplit("&&").next().unwrap_or(line)))
        {
            Role::Preparation
        } else {
            Role::Worker
        }
    }
}

pub(super) fn is_queue_worker(name: &str) -> bool {
    ["worker", "consumer", "sidekiq"].iter().any(|word| name.contains(word))
}

pub(super) fn is_migration(command: &str) -> bool {
    ["migrat", "alembic", "db upgrade"].iter().any(|word| command.contains(word))
}

/// The command as it is run from the project's root. `folder` is empty for the root itself.
pub(super) fn in_folder(folder: &str, line: &str) -> String {
    if folder.is_empty() { line.to_owned() } else { format!("cd {} && {line}", quoted(folder)) }
}

/// Splits `A && B` into a migration and the command after it.
fn split_migration(line: &str) -> (Option<&str>, &str) {
    let is_split = |(head, _): &(&str, &str)| {
        is_migration(head) && shlex::split(head).is_some_and(|words| words.iter().all(|word| word != "cd"))
    };
    line.rsplit_once("&&")
        .filter(is_split)
        .map_or((None, line), |(head, rest)| (Some(head.trim()), rest.trim()))
}

/// Proposes a start command. In `A && B`, the part `A` becomes the preparation if it is a migration.
pub(super) fn start(
    files: &mut ProjectFiles<'_>,
    proposal: &mut TryProposal,
    file: &str,
    folder: &str,
    line: &str,
) {
    let Some(line) = command::copy(files, file, line) else { return };
    let (migration, start) = split_migration(&line);
    if let Some(migration) = migration {
        proposal.prepare_with(file, &in_folder(folder, migration));
    }
    let mut words = command::words(start);
    if !folder.is_empty() {
        let start = words.iter().map(|word| quoted(word)).collect::<Vec<_>>().join(" ");
        words = vec!["sh".to_owned(), "-c".to_owned(), in_folder(folder, &format!("exec {start}"))];
    }
    proposal.start_with(file, &words);
}

/// Proposes a process that runs beside the web process, or says why it is left out.
pub(super) fn add(
    files: &mut ProjectFiles<'_>,
    proposal: &mut TryProposal,
    file: &str,
    (name, role): (&str, Role),
    line: &str,
) {
    let list = match role {
        Role::Worker => &mut proposal.workers,
        Role::Scheduler => &mut proposal.schedulers,
        Role::Preparation | Role::Tool => {
            return leave_out(files, file, name, "it does not seem to be a worker or a scheduler");
        }
    };
    if let Some(value) = command::copy(files, file, line)
        && list.iter().all(|known| known.value != value)
    {
        list.push(Proposed { value, file: file.to_owned() });
    }
}

pub(super) fn leave_out(files: &mut ProjectFiles<'_>, file: &str, name: &str, why: &str) {
    files.note(format!("`{name}` of {file} is not in the test, because {why}."));
}
