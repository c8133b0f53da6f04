//! Runs a session once, and keeps each kind of request with the state before it and with the data that it has used.

use super::likeness;
use crate::history::conflicts::is_read;
use crate::history::items::named_items;
use crate::record::RunRecord;
use crate::schedule::Schedule;
use crate::search::repeats::written;
use crate::testbed::{PreparedData, Served, Subject, Testbed, Work};
use fencepost_findings::activity::Activity;
use fencepost_findings::facts::Item;
use fencepost_findings::obstacles::Failure;
use fencepost_findings::races::Untested;
use fencepost_machine::files::TreeCopier;
use fencepost_machine::host::ProgramCommand;
use fencepost_wire::http::{Exchange, ServiceRequest, WholeResponse};
use fencepost_wire::{StatementKind, Verb, shape};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;

/// The most requests of a command, and the most bytes in them and in their responses.
const MAX_REQUESTS: usize = 10_000;
const MAX_BYTES: usize = 200 << 20;
/// The most kinds of requests that may write.
const MAX_KINDS: usize = 200;
/// The number of requests of one form that may show nothing new, before their states are no longer copied.
const MAX_REPEATS: usize = 5;

/// The origin of a session's requests.
#[derive(Clone, Debug)]
pub enum Source {
    Command(ProgramCommand),
    /// The requests of a HAR file or of a list of curl commands.
    Listed(Arc<[Exchange]>),
}

/// The requests that have one form and send the same writing statements.
#[derive(Debug, Default)]
pub(super) struct Kind {
    /// The method and the shape of the path, and a number if an earlier kind has the same.
    pub name: String,
    pub form: String,
    /// The names of the writing statements, each with the items that it names.
    pub statements: BTreeMap<String, BTreeSet<Item>>,
    /// The same for the statements that may write, and have changed nothing this time.
    pub in_vain: BTreeMap<String, BTreeSet<Item>>,
    /// Whether its method promises that it changes nothing.
    pub is_safe: bool,
    /// The index of the request that stands for all, and of a later one with other values.
    pub request: usize,
    pub variant: Option<usize>,
    pub status: u16,
    /// The state before that request; `None` if it was not copied.
    pub state: Option<Arc<PreparedData>>,
    pub read: BTreeSet<Item>,
    pub written: BTreeSet<Item>,
    /// The items that it changes without adding to them, and those to which it only adds.
    pub altered: BTreeSet<Item>,
    pub appended: BTreeSet<Item>,
    /// Whether it changes the schema.
    defines: bool,
    /// The reason why it cannot be raced; `None` if there is none.
    pub obstacle: Option<Untested>,
    /// The reason to think that its writes are not the recorded work; `None` if there is none. It is raced all the same.
    pub doubt: Option<Untested>,
}

#[derive(Debug, Default)]
pub(super) struct Recording {
    pub exchanges: Vec<Exchange>,
    /// The kinds that write, and those that may write by their method.
    pub kinds: Vec<Kind>,
    pub writing: usize,
    /// The last line of a command that has failed.
    pub failure: Option<String>,
    /// The servers, troubles, addresses and files of the whole session.
    pub summary: RunRecord,
    pub ports: Vec<u16>,
}

struct Recorder {
    testbed: Testbed,
    recording: Recording,
    copier: TreeCopier,
    state: Option<Arc<PreparedData>>,
    repeats: BTreeMap<String, usize>,
    bytes: usize,
}

pub(super) fn record(subject: &Subject, prepared: &PreparedData, source: &Source) -> io::Result<Recording> {
    let mut programs = subject.setup.copies.clone();
    if programs.iter().all(|it| *it == programs[0]) {
        programs.truncate(1);
    }
    let work = vec![Work::Session; programs.len()];
    let mut alone = subject.with(programs, work);
    // With one copy, all files are its own, and all belong to the state.
    alone.setup.own_folders.retain(|_| alone.work.len() > 1);
    alone.setup.after = None;
    let host = alone.setup.host()?;
    let testbed = Testbed::start(Arc::new(alone), host, prepared, &Schedule::Together, 0)?;
    let _running = subject.setup.activities.begin(Activity::Session);
    let recording = Recording { ports: testbed.ports(0), ..Recording::default() };
    let (copier, repeats) = Default::default();
    let mut it = Recorder { testbed, recording, copier, state: None, repeats, bytes: 0 };
    match source {
        Source::Listed(listed) => {
            for sent in listed.iter() {
                if sent.request.is_safe() && sent.response.as_ref().is_some_and(WholeResponse::is_endless) {
                    it.leave_out(sent);
                } else {
                    it.serve(sent, true)?;
                }
            }
        }
        Source::Command(command) => {
            it.testbed.start_session(command)?;
            while let Some((connection, sent)) = it.testbed.next_request()? {
                let served = it.serve(&sent, false)?;
                it.testbed.respond(connection, &served)?;
            }
            it.recording.failure = it.testbed.end_session()?;
        }
    }
    Ok(Recording { summary: it.testbed.finish()?, ..it.recording })
}

impl Recorder {
    fn serve(&mut self, sent: &Exchange, is_listed: bool) -> io::Result<Served> {
        let form = form(&sent.request);
        let repeats = self.repeats.entry(form.clone()).or_default();
        *repeats += 1;
        if self.testbed.has_written() {
            self.state = None;
            if *repeats <= MAX_REPEATS {
                self.state = Some(Arc::new(self.testbed.snapshot(&mut self.copier)?));
            }
        }
        let served =
            if is_listed { self.testbed.serve_again(sent) } else { self.testbed.serve(sent.clone()) }?;
        let mut kind =
            Kind { form, state: self.state.clone(), ..Kind::of(&served, self.recording.exchanges.len()) };
        let is_in_vain = kind.written.is_empty() && !kind.is_safe;
        let responses = sent.response.as_ref().zip(served.exchange.response.as_ref());
        kind.obstacle = match (
            kind.status,
            responses.and_then(|(then, now)| likeness::difference(then, now, is_in_vain)),
        ) {
            _ if sent.lacks_body => Some(Untested::NoBody),
            (0 | 500.., _) => Some(Untested::Fails(served.record.attempts[0].ending())),
            (_, difference @ Some(_)) => difference,
            (now @ 300.., None)
                if is_listed
                    && responses.is_none()
                    && kind.written.is_empty()
                    && (now >= 400 || is_in_vain) =>
            {
                Some(Untested::Refused(now))
            }
            _ => (kind.state.is_none() && kind.may_write()).then_some(Untested::NoState),
        };
        // Only the answer shows that a request did its work, because a refused one may write a log or a counter too.
        let compared = responses.filter(|_| !kind.is_safe && kind.obstacle.is_none());
        kind.doubt = compared.and_then(|(then, now)| likeness::difference(then, now, true));
        let exchange = &served.exchange;
        self.bytes += exchange.request.body.len() + exchange.response.as_ref().map_or(0, |it| it.body.len());
        self.recording.exchanges.push(exchange.clone());
        self.recording.writing += usize::from(!kind.written.is_empty());
        let is_static = kind.read.is_empty() && !matches!(kind.status, 300..=399 | 401 | 403 | 500..);
        if kind.may_write() || !sent.request.is_safe() || kind.obstacle.is_some() && !is_static {
            self.add(kind);
        }
        let Recording { exchanges, kinds, .. } = &self.recording;
        if exchanges.len() > MAX_REQUESTS || self.bytes > MAX_BYTES || kinds.len() > MAX_KINDS {
            return Err(
                Failure::LongSession { requests: MAX_REQUESTS, kinds: MAX_KINDS, bytes: MAX_BYTES }.into()
            );
        }
        Ok(served)
    }

    /// Lists a request whose response never ends, without sending it.
    fn leave_out(&mut self, sent: &Exchange) {
        let (name, form) = (name(&sent.request), form(&sent.request));
        let (request, obstacle) = (self.recording.exchanges.len().saturating_sub(1), Some(Untested::Endless));
        if self.recording.kinds.iter().all(|it| it.form != form || it.obstacle != obstacle) {
            self.add(Kind { name, form, request, obstacle, is_safe: true, ..Kind::default() });
        }
    }

    fn add(&mut self, mut new: Kind) {
        let Recording { kinds, exchanges, .. } = &mut self.recording;
        let is_like = |known: &Kind| {
            // The first request of a form may also set up tables, or be refused.
            let is_stand_in = |it: &Kind| it.defines || it.written.is_empty();
            known.form == new.form
                && known.obstacle == new.obstacle.clone().filter(|it| *it != Untested::NoState)
                && (known.statements == new.statements || is_stand_in(known) || new.written.is_empty())
        };
        match kinds.iter_mut().find(|known| is_like(known)) {
            Some(known)
                if (known.defines || known.written.is_empty()) && !new.written.is_empty()
                    || !known.may_write() && new.may_write() =>
            {
                *known = Kind { name: known.name.clone(), ..new }
            }
            Some(known) => {
                known.doubt = known.doubt.take().or(new.doubt);
                let differs = exchanges[known.request].request != exchanges[new.request].request;
                known.variant = known.variant.or((differs && !new.written.is_empty()).then_some(new.request));
            }
            None => {
                self.repeats.remove(&new.form);
                let count = kinds.iter().filter(|it| it.name.split(" #").next() == Some(&new.name)).count();
                new.name.extend((count > 0).then(|| format!(" #{}", count + 1)));
                kinds.push(new);
            }
        }
    }
}

impl Kind {
    /// Whether it has written, or has succeeded with a write that changed nothing.
    pub fn may_write(&self) -> bool {
        !self.written.is_empty() || self.status < 400 && !self.in_vain.is_empty()
    }

    fn of(Served { exchange, record, .. }: &Served, request: usize) -> Kind {
        let steps = || record.steps(0).map(|(_, step)| step);
        let items = |verbs: &[Verb]| -> BTreeSet<Item> {
            steps()
                .filter(|it| !is_read(it) && verbs.contains(&it.statement.verb))
                .flat_map(named_items)
                .collect()
        };
        Kind {
            name: name(&exchange.request),
            statements: steps()
                .filter(|it| !is_read(it))
                .map(|it| (it.statement.name.clone(), named_items(it)))
                .collect(),
            in_vain: steps()
                .filter(|it| is_read(it) && it.statement.kind == StatementKind::Write && it.server.is_some())
                .map(|it| (it.statement.name.clone(), named_items(it)))
                .filter(|(_, items)| !items.is_empty())
                .collect(),
            is_safe: exchange.request.is_safe(),
            request,
            status: exchange.response.as_ref().map_or(0, |it| it.status),
            read: steps().filter(|it| is_read(it) && it.server.is_some()).flat_map(named_items).collect(),
            written: written(record, 0),
            altered: &items(&[Verb::Update, Verb::Remove, Verb::Other]) - &items(&[Verb::Add, Verb::Upsert]),
            appended: &items(&[Verb::Add]) - &items(&[Verb::Update, Verb::Remove, Verb::Other, Verb::Upsert]),
            defines: steps().any(|it| it.statement.defines),
            ..Kind::default()
        }
    }
}

pub(super) fn path(request: &ServiceRequest) -> &str {
    request.target.split('?').next().unwrap_or_default()
}

fn name(request: &ServiceRequest) -> String {
    format!("{} {}", request.method, shape(path(request)))
}

/// The name of a request with the names of its fields, and with its operation if it is one of GraphQL or JSON-RPC.
fn form(request: &ServiceRequest) -> String {
    let fields = request.fields();
    let operation = ["query", "method"].iter().filter_map(|name| fields.get(*name)?.as_str()).map(shape);
    Vec::from_iter([name(request)].into_iter().chain(fields.keys().map(|it| shape(it))).chain(operation))
        .join(" ")
}
