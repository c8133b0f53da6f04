//! The versioned value that a lock protects, and the checks (gates) that accept or refuse requests for it.

use super::{Decision, ResourceOperation, ResourceReply, ResourceRequest, ResourceResult};
use fencepost_model::{Access, Gate, Site, Token};
use std::collections::BTreeMap;

#[derive(Clone, Debug, Default)]
pub(super) struct Register {
    version: u64,
    /// The highest accepted fencing token. Only some gates update it on reads.
    highest_token: Option<Token>,
    /// The sequence number and the reply of the latest operation that carried the highest fencing token so
    /// far.
    last: Option<(u32, ResourceReply)>,
    /// Maps each idempotency key to the version that its first write created.
    written: BTreeMap<u64, u64>,
}

impl Register {
    pub fn version(&self) -> u64 {
        self.version
    }

    /// Returns a working copy for a new transaction. It omits the idempotency keys, because there may be
    /// many.
    pub fn working_copy(&self) -> Register {
        Register {
            version: self.version,
            highest_token: self.highest_token,
            last: self.last,
            written: BTreeMap::new(),
        }
    }

    /// Replaces the register with a transaction's working copy, and merges their idempotency keys.
    pub fn replace(&mut self, staged: Register) {
        let mut written = std::mem::take(&mut self.written);
        written.extend(&staged.written);
        *self = Register { written, ..staged };
    }

    /// Applies the gate to a request. Returns `None` if the request may proceed, and records its fencing
    /// token if the gate tracks tokens. Otherwise returns the refusal, or the earlier reply to a duplicate.
    /// Within a transaction, `base` is the committed register.
    pub fn check(
        &mut self,
        base: Option<&Register>,
        gate: Gate,
        request: ResourceRequest,
    ) -> Option<ResourceResult> {
        match gate {
            Gate::None | Gate::SameTransaction => None,
            Gate::OncePerKey => self.check_key(base, request),
            Gate::IfVersion => {
                let is_outdated = request.operation.parent().is_some_and(|parent| parent != self.version);
                is_outdated.then(|| self.refuse(request))
            }
            Gate::TokenStrict => {
                let token = token_of(request);
                request.operation.parent()?;
                if self.highest_token.is_some_and(|highest| token <= highest) {
                    return Some(self.refuse(request));
                }
                self.highest_token = Some(token);
                None
            }
            Gate::Token | Gate::TokenSeq | Gate::TokenWritesOnly | Gate::TokenTwoStep => {
                self.check_token(gate, request)
            }
        }
    }

    /// Returns the earlier reply if the request's idempotency key was used before. A write's key is the
    /// version that it is based on.
    fn check_key(&self, base: Option<&Register>, request: ResourceRequest) -> Option<ResourceResult> {
        let key = request.operation.parent()?;
        let version = *self.written.get(&key).or_else(|| base?.written.get(&key))?;
        Some(repeat(ResourceReply::Written { version }))
    }

    fn check_token(&mut self, gate: Gate, request: ResourceRequest) -> Option<ResourceResult> {
        let token = token_of(request);
        if self.highest_token.is_some_and(|highest| token < highest) {
            return Some(self.refuse(request));
        }
        let counts = gate != Gate::TokenWritesOnly || request.operation.parent().is_some();
        if counts && self.highest_token != Some(token) {
            self.highest_token = Some(token);
            self.last = None;
        }
        match self.last {
            Some((sequence, reply)) if gate == Gate::TokenSeq && sequence == request.sequence => {
                Some(repeat(reply))
            }
            Some((sequence, _)) if gate == Gate::TokenSeq && sequence > request.sequence => {
                Some(self.refuse(request))
            }
            _ => None,
        }
    }

    pub fn apply(&mut self, gate: Gate, request: ResourceRequest) -> ResourceResult {
        let reply = match request.operation.parent() {
            None => ResourceReply::Read { version: self.version },
            Some(parent) => {
                let is_cancellation = matches!(request.operation, ResourceOperation::Cancel { .. });
                self.version += if is_cancellation { 2 } else { 1 };
                if gate == Gate::OncePerKey {
                    self.written.insert(parent, self.version);
                }
                ResourceReply::Written { version: self.version }
            }
        };
        self.last = Some((request.sequence, reply));
        ResourceResult { decided: Some(Decision { access: self.access(request), accepted: true }), reply }
    }

    fn access(&self, request: ResourceRequest) -> Access {
        let version = self.version;
        match request.operation.parent() {
            None => Access::Read { version },
            Some(job) if request.operation.site() == Site::Provider => {
                Access::Charge { job, number: version }
            }
            Some(parent) if request.transaction.is_none() => Access::Write { parent, version },
            Some(parent) => Access::Stage { parent, version },
        }
    }

    fn refuse(&self, request: ResourceRequest) -> ResourceResult {
        let decided = Some(Decision { access: self.access(request), accepted: false });
        ResourceResult { decided, reply: ResourceReply::Refused }
    }
}

/// Answers a duplicate request with the earlier reply, without reporting a new operation.
fn repeat(reply: ResourceReply) -> ResourceResult {
    ResourceResult { decided: None, reply }
}

fn token_of(request: ResourceRequest) -> Token {
    request.token.expect("a gate that compares tokens needs a lock that gives them")
}
