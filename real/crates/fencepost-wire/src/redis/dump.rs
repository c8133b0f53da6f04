//! Carries the data of one Redis server to others. Unlike a file, this works for the model of Redis and for replicas.

use super::client::Pipeline;
use super::{contents, frame};
use crate::Transport;
use std::io;

/// The keys of a server, and the commands that have loaded its scripts and changed its settings.
#[derive(Clone, Debug, Default)]
pub struct Dump {
    settings: Vec<Vec<Vec<u8>>>,
    keys: Vec<Pipeline>,
}

impl Dump {
    /// Keeps a command of a program if it changes something other than keys.
    pub fn note(&mut self, words: &[Vec<u8>]) {
        match (frame::name(words).as_slice(), words.get(1)) {
            (b"ACL" | b"CONFIG" | b"FUNCTION" | b"SCRIPT", _) => self.settings.push(words.to_vec()),
            (b"EVAL" | b"EVAL_RO", Some(script)) => {
                let load = vec![b"SCRIPT".to_vec(), b"LOAD".to_vec(), script.clone()];
                self.settings.retain(|known| *known != load);
                self.settings.push(load);
            }
            _ => {}
        }
    }

    /// Reads all keys, each with the time that is left of it.
    pub fn read_keys(&mut self, server: &mut dyn Transport) -> io::Result<()> {
        contents::as_commands(server).map(|keys| self.keys = keys)
    }

    /// Fills an empty server.
    pub fn load(&self, server: &mut dyn Transport) -> io::Result<()> {
        let (connection, mut settings) = (server.connect()?, Pipeline::default());
        for words in &self.settings {
            settings.add(0, &words.iter().map(Vec::as_slice).collect::<Vec<_>>());
        }
        // A command that fails here has failed for the program too.
        settings.try_run(server, connection)?;
        for batch in &self.keys {
            batch.clone().run(server, connection)?;
        }
        Ok(())
    }
}
