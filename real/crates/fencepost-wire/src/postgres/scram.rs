//! Plays the server's side of a login with SCRAM-SHA-256, for clients that insist on one.
//!
//! The server has to prove that it knows the client's key, which is the hash of the password with the server's salt. The
//! caller has to find that key. Salt and nonce are fixed, because this login protects nothing.

use super::message::{Fields, Frame, encode, frame};
use base64::prelude::{BASE64_STANDARD, Engine};
use ring::{digest, hmac};

/// The end of the nonce, the salt, and the number of iterations.
const CHALLENGE: &str = "fencepost,s=ZmVuY2Vwb3N0J3Mgc2FsdA==,i=4096";

/// The `SaltedPassword` of RFC 5802.
pub type ScramKey = [u8; 32];

/// A login that is under way.
#[derive(Debug, Default)]
pub struct ScramLogin {
    unread: Vec<u8>,
    /// The first message of each side; `None` until the client has sent its own.
    first_messages: Option<String>,
}

/// The thing that the caller of a [`ScramLogin`] has to do next.
#[derive(Debug)]
pub enum ScramStep {
    /// Send these bytes to the client. There are none if its message is incomplete.
    Reply(Vec<u8>),
    /// Find the key that fits this proof.
    Verify(ScramProof),
    /// Close the connection, because the client does not follow the protocol.
    Close,
}

/// The client's proof that it has the key.
#[derive(Debug)]
pub struct ScramProof {
    /// The `AuthMessage`, which both sides sign.
    message: String,
    proof: Vec<u8>,
}

impl ScramLogin {
    /// The answer to the startup message. Channel binding needs TLS.
    pub fn offer(has_tls: bool) -> Vec<u8> {
        authentication(
            10,
            if has_tls { "SCRAM-SHA-256-PLUS\0SCRAM-SHA-256\0\0" } else { "SCRAM-SHA-256\0\0" },
        )
    }

    /// Takes bytes from the client.
    pub fn receive(&mut self, bytes: &[u8]) -> ScramStep {
        self.unread.extend(bytes);
        match frame(&self.unread, true) {
            Frame::Partial => ScramStep::Reply(Vec::new()),
            Frame::Complete(message) if message[0] == b'p' && message.len() == self.unread.len() => {
                let message = std::mem::take(&mut self.unread);
                self.follow(Fields(&message[5..])).unwrap_or(ScramStep::Close)
            }
            _ => ScramStep::Close,
        }
    }

    fn follow(&mut self, mut fields: Fields) -> Option<ScramStep> {
        if let Some(first_messages) = &self.first_messages {
            let (last, proof) = str::from_utf8(fields.0).ok()?.rsplit_once(",p=")?;
            let proof =
                BASE64_STANDARD.decode(proof).ok().filter(|proof| proof.len() == size_of::<ScramKey>())?;
            return Some(ScramStep::Verify(ScramProof {
                message: format!("{first_messages},{last}"),
                proof,
            }));
        }
        let _mechanism = fields.text()?;
        // The first two fields are about channel binding, and are signed only as a part of the last message.
        let first = str::from_utf8(fields.value()??).ok()?.splitn(3, ',').nth(2)?;
        let answer = format!("{}{CHALLENGE}", first.split(',').find(|field| field.starts_with("r="))?);
        self.first_messages = Some(format!("{first},{answer}"));
        Some(ScramStep::Reply(authentication(11, &answer)))
    }
}

impl ScramProof {
    pub fn fits(&self, key: &ScramKey) -> bool {
        let client_key = sign(key, "Client Key");
        let signature = sign(digest::digest(&digest::SHA256, client_key.as_ref()).as_ref(), &self.message);
        client_key.as_ref().iter().zip(signature.as_ref()).map(|(a, b)| a ^ b).eq(self.proof.iter().copied())
    }

    /// The server's own proof. The real server's answer to the startup message follows it.
    pub fn answer(&self, key: &ScramKey) -> Vec<u8> {
        let signature = sign(sign(key, "Server Key").as_ref(), &self.message);
        authentication(12, &format!("v={}", BASE64_STANDARD.encode(signature)))
    }
}

fn sign(key: &[u8], text: &str) -> hmac::Tag {
    hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key), text.as_bytes())
}

fn authentication(kind: u32, text: &str) -> Vec<u8> {
    encode(b'R', &[&kind.to_be_bytes(), text.as_bytes()].concat())
}
