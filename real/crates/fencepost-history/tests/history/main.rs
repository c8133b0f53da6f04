//! Tests for judging histories: the checkers against an exhaustive search, the readers against
//! corrupted files, and the loggers for other languages.

mod belief_oracle;
mod compare;
mod corrupt;
mod corrupted;
mod differential;
mod documents;
mod effect_oracle;
mod exported;
mod generate;
mod idle_locks;
mod logged;
mod loggers;
mod long_histories;
mod oracle;
mod random;
mod readers;
mod reading;
mod sentences;
mod set_oracle;
