//! Two servers with a link between them, and a lock that grants every acquire locally.

use fencepost_catalogue::trivial;
use fencepost_lock::AnyLock;
use fencepost_model::{Cast, Descriptor, MachineSpec, Plan, ProcessId, RowChange};
use fencepost_sim::{
    ClientContext, DeathCause, LinkId, NoProjection, Projection, ReplyTo, Server, ServerContext, SimSystem,
    StartKind,
};
use std::any::Any;
use std::rc::Rc;
use std::sync::Arc;

/// Two servers, `a` and `b`, that record what they receive. Requests to `a` get no reply:
///
/// - `open` opens a link to `b`, and `close` closes it
/// - `shut` goes to `b`, which then closes the link
/// - `echo x` goes to `b`, which sends `x` back as `replicate-ack`
/// - everything else goes to `b` as `replicate`
pub struct ServerPair;

impl SimSystem for ServerPair {
    fn descriptor(&self) -> Descriptor {
        Descriptor {
            name: "pair",
            roles: &[("store", "one of the two")],
            machines: |_| {
                ["a", "b"].map(|name| MachineSpec { name: name.to_owned(), role: "store" }).to_vec()
            },
            ..trivial::none().descriptor()
        }
    }

    fn server(&self, plan: &Plan, index: usize) -> Box<dyn Server> {
        let names = plan.machines.iter().map(|machine| machine.name.clone()).collect();
        Box::new(PairedServer { names, name: ["a", "b"][index], link: None })
    }

    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock> {
        trivial::none().lock(client)
    }

    fn projection(&self, _plan: &Plan, _cast: &Cast) -> Box<dyn Projection> {
        Box::new(NoProjection)
    }
}

struct PairedServer {
    /// Machine names, indexed by process.
    names: Vec<String>,
    name: &'static str,
    link: Option<LinkId>,
}

impl PairedServer {
    fn tell(&self, world: &mut ServerContext<'_>, what: &str) {
        world.report_row(&Arc::from(format!("{}: {what}", self.name)), RowChange::Attempted);
    }
}

impl Server for PairedServer {
    fn start(&mut self, _world: &mut ServerContext<'_>, _boot: StartKind) {}

    fn message(&mut self, world: &mut ServerContext<'_>, _from: ReplyTo, body: Box<dyn Any>) {
        let body: String = *body.downcast().expect("the server is asked in words");
        match (body.as_str(), self.link) {
            ("open", _) => self.link = Some(world.connect(ProcessId(1))),
            ("close", Some(link)) => world.close(link),
            (_, Some(link)) => {
                self.tell(world, &format!("writes {body}"));
                world.write(link, "replicate", body);
            }
            (_, None) => {}
        }
    }

    fn linked(&mut self, world: &mut ServerContext<'_>, link: LinkId, peer: ProcessId) {
        self.link = Some(link);
        let peer = self.names[peer.index()].clone();
        self.tell(world, &format!("linked to {peer}"));
    }

    fn stream(&mut self, world: &mut ServerContext<'_>, link: LinkId, body: Box<dyn Any>) {
        let body: String = *body.downcast().expect("links carry words");
        self.tell(world, &format!("hears {body}"));
        if let Some(echo) = body.strip_prefix("echo ") {
            world.write(link, "replicate-ack", echo.to_owned());
        }
        if body == "shut" {
            world.close(link);
        }
    }

    fn unlinked(&mut self, world: &mut ServerContext<'_>, _link: LinkId) {
        self.tell(world, "unlinked");
    }

    fn died(&mut self, _world: &mut ServerContext<'_>, _death: DeathCause) {
        self.link = None;
    }
}
