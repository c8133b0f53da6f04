//! The TCP connections between the programs. Each has two ends, and travels over one link of the simulator.

use crate::commands::Command;
use fencepost_machine::{MachineInput, StreamId};
use fencepost_model::ProcessId;
use fencepost_sim::LinkId;
use std::collections::BTreeMap;

/// One end of a connection.
pub(crate) struct End {
    pub process: ProcessId,
    pub peer: ProcessId,
    pub peer_stream: StreamId,
    /// `None` during the warm-up.
    pub link: Option<LinkId>,
    /// The events for the peer that wait for the link to open; `None` once it is open.
    pub waiting: Option<Vec<(MachineInput, Option<Command>)>>,
    /// Whether the program has dialled or been called, so that it knows this end.
    pub is_known: bool,
    has_closed: bool,
    has_peer_closed: bool,
}

impl End {
    /// Whether both programs are done with the connection.
    pub fn is_finished(&self) -> bool {
        self.has_closed && self.has_peer_closed
    }

    fn new(process: ProcessId, (peer, peer_stream): (ProcessId, StreamId), is_known: bool) -> End {
        let waiting = Some(Vec::new());
        End {
            process,
            peer,
            peer_stream,
            link: None,
            waiting,
            is_known,
            has_closed: false,
            has_peer_closed: false,
        }
    }
}

#[derive(Default)]
pub(crate) struct Streams(BTreeMap<StreamId, End>);

impl Streams {
    pub fn add(&mut self, caller: (ProcessId, StreamId), called: (ProcessId, StreamId)) {
        self.0.insert(caller.1, End::new(caller.0, called, true));
        self.0.insert(called.1, End::new(called.0, caller, false));
    }

    pub fn get(&mut self, stream: StreamId) -> Option<&mut End> {
        self.0.get_mut(&stream)
    }

    pub fn remove(&mut self, stream: StreamId) -> Option<End> {
        self.0.remove(&stream)
    }

    /// Removes an end whose link has broken, and the other end if the call has never reached it.
    pub fn remove_broken(&mut self, stream: StreamId) -> Option<End> {
        let end = self.remove(stream)?;
        if self.get(end.peer_stream).is_some_and(|peer| !peer.is_known && peer.waiting.is_some()) {
            self.remove(end.peer_stream);
        }
        Some(end)
    }

    pub fn of(&self, process: ProcessId) -> impl Iterator<Item = (StreamId, &End)> {
        self.0.iter().filter(move |(_, end)| end.process == process).map(|(stream, end)| (*stream, end))
    }

    /// The number of connections to a peer that a program has not closed.
    pub fn open_between(&self, process: ProcessId, peer: ProcessId) -> usize {
        self.of(process).filter(|(_, end)| end.peer == peer && !end.has_closed).count()
    }

    pub fn on_link(&self, process: ProcessId, link: LinkId) -> Option<StreamId> {
        self.of(process).find(|(_, end)| end.link == Some(link)).map(|(stream, _)| stream)
    }

    /// Notes that a program has closed its end. Returns the other end.
    pub fn note_closed(&mut self, stream: StreamId, reset: bool) -> Option<StreamId> {
        let end = self.get(stream)?;
        end.has_closed = true;
        end.has_peer_closed |= reset;
        Some(end.peer_stream)
    }

    pub fn note_received(&mut self, input: &MachineInput) {
        match *input {
            MachineInput::Connect { stream, .. } => {
                self.get(stream).into_iter().for_each(|end| end.is_known = true)
            }
            MachineInput::Close { stream, reset } => {
                if let Some(end) = self.get(stream) {
                    end.has_peer_closed = true;
                    end.has_closed |= reset;
                }
            }
            _ => {}
        }
    }

    /// Forgets the ends of a program that has died. A call that is still on its way may reach its successor.
    pub fn forget_ends_of(&mut self, process: ProcessId) {
        self.0.retain(|_, end| end.process != process || !end.is_known && end.waiting.is_some());
    }
}
