//! A server that sends each request back.

use super::script::span_of;
use fencepost_model::{Mono, ProcessId, RowChange};
use fencepost_sim::{ConnectionId, DeathCause, ReplyTo, Server, ServerContext, StartKind};
use std::any::Any;
use std::sync::Arc;

/// A server that logs each request and sends it back, with these exceptions:
///
/// - `quiet …` gets no reply
/// - `keep …` gets no reply, and is logged again when its connection is lost
/// - `late 50ms` gets its reply after 50 ms
/// - `panic` makes the server panic
pub struct EchoServer {
    /// Machine names, indexed by process.
    pub names: Vec<String>,
    /// Replies that are due later: when, to whom and what.
    pub late: Vec<(Mono, ReplyTo, String)>,
    /// Requests that are logged again when their connection is lost.
    pub kept: Vec<(ConnectionId, String)>,
}

fn log(world: &mut ServerContext<'_>, what: &str) {
    world.report_row(&Arc::from(format!("store: {what}")), RowChange::Attempted);
}

impl Server for EchoServer {
    fn start(&mut self, world: &mut ServerContext<'_>, boot: StartKind) {
        if boot == StartKind::Again {
            log(world, "up again");
        }
    }

    fn message(&mut self, world: &mut ServerContext<'_>, from: ReplyTo, body: Box<dyn Any>) {
        let body: String = *body.downcast().expect("every request is a string");
        log(world, &format!("heard {body}"));
        assert!(body != "panic", "asked to panic");
        if let Some(span) = body.strip_prefix("late ") {
            let at = world.mono() + span_of(span);
            world.timer(at, 0);
            self.late.push((at, from, body));
        } else if body.starts_with("keep ") {
            self.kept.extend(from.connection().map(|connection| (connection, body)));
        } else if !body.starts_with("quiet") {
            world.reply(&from, body);
        }
    }

    fn timer(&mut self, world: &mut ServerContext<'_>, _timer: u32) {
        let now = world.mono();
        let due: Vec<_> = self.late.extract_if(.., |(at, ..)| *at <= now).collect();
        for (_, from, body) in due {
            world.on_behalf_of(&from);
            log(world, &format!("answers {body}"));
            world.reply(&from, body);
        }
    }

    fn disconnected(&mut self, world: &mut ServerContext<'_>, client: ProcessId, connection: ConnectionId) {
        let name = self.names[client.index()].clone();
        log(world, &format!("lost {name}"));
        for (_, body) in self.kept.iter().filter(|(on, _)| *on == connection) {
            log(world, &format!("lost {body}"));
        }
    }

    fn died(&mut self, _world: &mut ServerContext<'_>, _death: DeathCause) {
        self.late.clear();
    }
}
