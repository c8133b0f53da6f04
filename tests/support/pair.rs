//! Two servers with a link between them.

use fencepost_model::{ProcessId, RowChange};
use fencepost_sim::{DeathCause, LinkId, ReplyTo, Server, ServerContext, StartKind};
use std::any::Any;
use std::sync::Arc;

/// One of two servers, `a` and `b`, that log what they receive. Requests to `a` get no reply:
///
/// - `open` opens a link to `b`, and `close` closes it
/// - `shut` goes to `b`, which then closes the link
/// - `echo x` goes to `b`, which sends `x` back as `replicate-ack`
/// - everything else goes to `b` as `replicate`
pub struct PairedServer {
    /// Machine names, indexed by process.
    pub names: Vec<String>,
    /// The index of this server's own machine.
    pub index: usize,
    pub link: Option<LinkId>,
}

impl PairedServer {
    fn log(&self, world: &mut ServerContext<'_>, what: &str) {
        world.report_row(&Arc::from(format!("{}: {what}", self.names[self.index])), RowChange::Attempted);
    }
}

impl Server for PairedServer {
    fn start(&mut self, _world: &mut ServerContext<'_>, _boot: StartKind) {}

    fn message(&mut self, world: &mut ServerContext<'_>, _from: ReplyTo, body: Box<dyn Any>) {
        let body: String = *body.downcast().expect("every request is a string");
        match (body.as_str(), self.link) {
            ("open", _) => self.link = Some(world.connect(ProcessId(1))),
            ("close", Some(link)) => world.close(link),
            (_, Some(link)) => {
                self.log(world, &format!("writes {body}"));
                world.write(link, "replicate", body);
            }
            (_, None) => {}
        }
    }

    fn linked(&mut self, world: &mut ServerContext<'_>, link: LinkId, peer: ProcessId) {
        self.link = Some(link);
        let peer = self.names[peer.index()].clone();
        self.log(world, &format!("linked to {peer}"));
    }

    fn stream(&mut self, world: &mut ServerContext<'_>, link: LinkId, body: Box<dyn Any>) {
        let body: String = *body.downcast().expect("every message is a string");
        self.log(world, &format!("hears {body}"));
        if let Some(echo) = body.strip_prefix("echo ") {
            world.write(link, "replicate-ack", echo.to_owned());
        }
        if body == "shut" {
            world.close(link);
        }
    }

    fn unlinked(&mut self, world: &mut ServerContext<'_>, _link: LinkId) {
        self.log(world, "unlinked");
    }

    fn died(&mut self, _world: &mut ServerContext<'_>, _death: DeathCause) {
        self.link = None;
    }
}
