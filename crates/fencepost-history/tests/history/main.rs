//! Tests for judging histories: the checkers against an exhaustive search, the readers against
//! corrupted files, and the loggers for other languages.

mod believed;
mod chance;
mod compare;
mod differential;
mod elements;
mod generate;
mod lasting;
mod loggers;
mod mutilate;
mod mutilated;
mod oracle;
mod readers;
mod reading;
mod taken;
mod written;
