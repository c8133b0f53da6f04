//! Measures the start of a web service, natively and traced: `start_time COMMAND [ARGUMENT...]`.
//!
//! A start lasts until the first byte of the answer to `GET /`. Native and traced starts take turns, in a private
//! network. Each traced start gets a new layer of private files, as under `fencepost try`. The output is four medians
//! in milliseconds: the native and the traced real time, and then their processor times, which include the kill.

#![expect(clippy::disallowed_types, clippy::disallowed_methods, reason = "a benchmark measures real time")]

use fencepost_machine::files::{FileSource, Files};
use fencepost_machine::host::{ProgramCommand, StartedProgram};
use fencepost_machine::runtimes;
use fencepost_machine::seal::{Overlays, enter_private_network, gain_rights};
use nix::sys::resource::{UsageWho, getrusage};
use nix::sys::signal::{Signal, killpg};
use nix::sys::time::TimeValLike;
use nix::unistd::Pid;
use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

const REQUEST: &[u8] = b"GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
/// The number of starts of each kind. Short starts vary more, so they are repeated until [`ENOUGH_TIME`] has passed.
const ROUNDS: std::ops::RangeInclusive<usize> = 5..=51;
const ENOUGH_TIME: Duration = Duration::from_secs(5);
const LONGEST_START: Duration = Duration::from_secs(120);

fn main() -> io::Result<()> {
    let words: Vec<_> = std::env::args_os().skip(1).collect();
    if words.is_empty() {
        return Err(io::Error::other("usage: start_time COMMAND [ARGUMENT...]"));
    }
    gain_rights();
    let store = tempfile::tempdir()?;
    // The folder can be removed once the thread has taken its mounts with it.
    let measure =
        || measure(&ProgramCommand::new(&words), &FileSource::Private(Overlays::new(store.path())?));
    let medians = std::thread::scope(|scope| scope.spawn(measure).join()).expect("it does not panic")?;
    println!("{}", medians.map(|time| format!("{:.1}", time.as_secs_f64() * 1e3)).join(" "));
    Ok(())
}

fn measure(command: &ProgramCommand, source: &FileSource) -> io::Result<[Duration; 4]> {
    enter_private_network()?;
    // A layer that is dropped would be used again, with the kernel's caches already filled.
    let (mut layers, mut times, since) = (Vec::new(), Vec::new(), Instant::now());
    while times.len() <= *ROUNDS.start() || times.len() <= *ROUNDS.end() && since.elapsed() < ENOUGH_TIME {
        let files = source.fresh()?;
        layers.push(files.clone());
        let before = used(UsageWho::RUSAGE_SELF)? + used(UsageWho::RUSAGE_CHILDREN)?;
        let (traced, port) = start_traced(command, files)?;
        let children = used(UsageWho::RUSAGE_CHILDREN)?;
        let traced_use = used(UsageWho::RUSAGE_SELF)? + children - before;
        let native = start_natively(command, port)?;
        times.push([native, traced, used(UsageWho::RUSAGE_CHILDREN)? - children, traced_use]);
    }
    // The first round only reads the files from the disk.
    let times = &mut times[1..];
    Ok([0, 1, 2, 3].map(|kind| times.select_nth_unstable_by_key(times.len() / 2, |it| it[kind]).1[kind]))
}

fn used(who: UsageWho) -> io::Result<Duration> {
    let usage = getrusage(who)?;
    Ok(Duration::from_micros((usage.user_time() + usage.system_time()).num_microseconds() as u64))
}

/// Returns the time, and the port on which the service believes to listen.
fn start_traced(command: &ProgramCommand, files: Files) -> io::Result<(Duration, u16)> {
    let (mut host, mut printed, mut client) = (fencepost_machine::in_virtual_time()?, Vec::new(), None);
    host.set_files(files);
    let since = Instant::now();
    let StartedProgram { program, mut output, mut errors } = host.start_open(command, 1)?;
    host.refuse(program, true)?;
    // The pipes are non-blocking, so reading ends with an error while the program runs.
    let mut drain = || _ = (output.read_to_end(&mut printed), errors.read_to_end(&mut printed));
    while host.settle(&mut drain)? && since.elapsed() < LONGEST_START {
        drain();
        if let Some((stream, port)) = &mut client {
            if TcpStream::peek(stream, &mut [0]).is_ok_and(|length| length > 0) {
                return Ok((since.elapsed(), *port));
            }
        } else if let Some((port, address)) = host.listeners(program).first() {
            let mut stream = TcpStream::connect(address)?;
            stream.write_all(REQUEST).and_then(|()| stream.set_nonblocking(true))?;
            client = Some((stream, *port));
            continue;
        }
        let Some(deadline) = host.next_deadline(program) else { break };
        host.advance(deadline);
        host.expire(program)?;
    }
    Err(io::Error::other(format!(
        "the traced service does not answer: {}",
        String::from_utf8_lossy(&printed)
    )))
}

/// The service may use all processors. It gets the same options for its runtime as a traced one.
fn start_natively(command: &ProgramCommand, port: u16) -> io::Result<Duration> {
    let mut native = Command::new(&command.program);
    native.args(&command.arguments).envs(runtimes::environment(&[], &Files::Real)).process_group(0);
    native.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    let (since, mut child) = (Instant::now(), native.spawn()?);
    let answered = ask(port, since).map(|()| since.elapsed());
    killpg(Pid::from_raw(child.id() as i32), Signal::SIGKILL)?;
    child.wait()?;
    // Other processes of the service may keep the port for a moment.
    while TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_ok() && since.elapsed() < 2 * LONGEST_START {
        std::thread::sleep(Duration::from_millis(10));
    }
    answered
}

fn ask(port: u16, since: Instant) -> io::Result<()> {
    let mut stream = loop {
        match TcpStream::connect((Ipv4Addr::LOCALHOST, port)) {
            Err(_) if since.elapsed() < LONGEST_START => std::thread::sleep(since.elapsed() / 100),
            stream => break stream?,
        }
    };
    stream.set_read_timeout(Some(LONGEST_START))?;
    stream.write_all(REQUEST).and_then(|()| stream.read_exact(&mut [0]))
}
