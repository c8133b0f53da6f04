//! Makes a server anew at each start, so that a crash loses its memory without its help.

use crate::{ConnectionId, DeathCause, LinkId, ReplyTo, Server, ServerContext, StartKind};
use fencepost_model::ProcessId;
use std::any::Any;

pub(super) struct Process {
    new: Box<dyn Fn() -> Box<dyn Server>>,
    /// `None` while the process is down.
    server: Option<Box<dyn Server>>,
}

impl Process {
    pub fn of(new: impl Fn() -> Box<dyn Server> + 'static) -> Process {
        Process { new: Box::new(new), server: None }
    }
}

/// Passes each of these handlers on to the server.
macro_rules! pass_on {
    ($($handler:ident($($name:ident: $Type:ty),*);)*) => {$(
        fn $handler(&mut self, world: &mut ServerContext<'_>, $($name: $Type),*) {
            if let Some(server) = &mut self.server {
                server.$handler(world, $($name),*);
            }
        }
    )*};
}

impl Server for Process {
    fn start(&mut self, world: &mut ServerContext<'_>, boot: StartKind) {
        self.server.insert((self.new)()).start(world, boot);
    }

    fn died(&mut self, world: &mut ServerContext<'_>, death: DeathCause) {
        if let Some(mut server) = self.server.take() {
            server.died(world, death);
        }
    }

    pass_on! {
        message(from: ReplyTo, body: Box<dyn Any>);
        timer(timer: u32);
        disconnected(client: ProcessId, connection: ConnectionId);
        datagram(from: ProcessId, body: Box<dyn Any>);
        linked(link: LinkId, peer: ProcessId);
        stream(link: LinkId, body: Box<dyn Any>);
        unlinked(link: LinkId);
        synced(ticket: u32);
        evict();
    }
}
