//! SMTP: the mails that a program sends.

mod mail;
mod session;

pub use session::SmtpSession;
