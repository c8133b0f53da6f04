//! The kinds of code that a lock can consist of.

use crate::Descriptor;

/// The kind of a lock's servers. It decides what a run can observe, and which faults it can inject.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum LockKind {
    /// Models that report every change of their data.
    Model,
    /// A user's own handlers, whose reports are optional.
    Service,
    /// A user's own servers and clients on tokio.
    TokioService,
    /// A user's client on tokio, which talks to models of Redis over TCP.
    TokioClient,
    /// Real programs.
    Real,
}

impl LockKind {
    /// The kind of a system that does not state one: that of the constant from which its data sheet was built.
    #[doc(hidden)]
    pub fn implied_by(sheet: &Descriptor) -> LockKind {
        match sheet {
            _ if sheet.is_real() => LockKind::Real,
            _ if sheet.is_on_tokio() => LockKind::TokioService,
            _ if sheet.not_modelled == Descriptor::TOKIO_CLIENT.not_modelled => LockKind::TokioClient,
            _ if sheet.is_service() => LockKind::Service,
            _ => LockKind::Model,
        }
    }

    pub const fn is_real(self) -> bool {
        matches!(self, LockKind::Real)
    }

    /// Whether the servers are a user's own Rust code.
    pub const fn is_service(self) -> bool {
        matches!(self, LockKind::Service | LockKind::TokioService)
    }

    pub const fn is_on_tokio(self) -> bool {
        matches!(self, LockKind::TokioService | LockKind::TokioClient)
    }

    /// Whether fencepost knows nothing of the client's time-outs and retries. Its holders renew by calling `extend`.
    pub const fn has_opaque_client(self) -> bool {
        self.is_service() || self.is_on_tokio()
    }

    /// Whether the code runs outside the simulator's tasks, on sockets and files.
    pub const fn has_programs(self) -> bool {
        self.is_on_tokio() || self.is_real()
    }
}
