//! One thread of a traced program.

use super::dispatch::Sequel;
use super::polling::Polling;
use super::readings::Readings;
use super::registers::Registers;
use super::sys;
use super::wait::Wait;
use fencepost_model::Instant;
use libc::pid_t;
use std::cell::OnceCell;
use std::fs::File;
use std::os::unix::fs::FileExt;
use std::time::Duration;

#[derive(Debug)]
pub(super) struct Thread {
    /// The index of the program.
    pub program: usize,
    pub process: pid_t,
    /// The position among the threads of the program, in the order of their creation.
    pub number: u32,
    pub state: State,
    pub readings: Readings,
    pub polling: Polling,
    /// A wait that a signal has interrupted and that the kernel will start again.
    pub interrupted: Option<Box<Wait>>,
    /// The thread's open `stat` file in `/proc`; `None` if the thread was gone before it could be opened.
    stat: Option<File>,
    schedstat: Option<File>,
    /// The `syscall` file, which is opened when the thread first blocks in an untraced call.
    syscall: OnceCell<Option<File>>,
    id: pid_t,
}

#[derive(Debug)]
pub(super) enum State {
    /// The thread runs its own code, or an untraced system call.
    Running,
    /// The thread is in a call that may block, and whose return is traced.
    Waiting(Box<Wait>),
    /// The thread is in a call that has no time-out, and whose return is traced.
    Calling(Box<(Registers, Sequel)>),
    /// A signal such as SIGSTOP has stopped the thread.
    Stopped,
    /// The thread is stopped before a send. Holds the port and the first bytes of the message.
    Held(u16, Vec<u8>),
    /// The thread has been busy-waiting on the clock since `since`. Its next reading is held back until
    /// `until`.
    Spinning { since: Instant, until: Instant },
}

/// The activity of a thread, according to the kernel.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Activity {
    Running,
    /// The thread is blocked until something wakes it.
    Waiting,
    /// The thread has exited. The exit of a main thread is reported only after that of all other threads.
    Ended,
}

/// Processor time, by the mode in which it was spent.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ProcessorTime {
    pub user: Duration,
    pub kernel: Duration,
}

impl Thread {
    pub fn new(id: pid_t, program: usize, process: pid_t, number: u32) -> Thread {
        let [stat, schedstat] =
            ["stat", "schedstat"].map(|file| File::open(format!("/proc/{process}/task/{id}/{file}")).ok());
        Thread {
            program,
            process,
            number,
            state: State::Running,
            readings: Readings::default(),
            polling: Polling::default(),
            interrupted: None,
            stat,
            schedstat,
            syscall: OnceCell::new(),
            id,
        }
    }

    /// When the thread's current wait times out in virtual time. `None` if it is not waiting, or if the wait
    /// has no time-out or has already expired.
    pub fn deadline(&self) -> Option<Instant> {
        match &self.state {
            State::Waiting(wait) if !wait.expired => wait.deadline,
            State::Spinning { until, .. } => Some(*until),
            _ => None,
        }
    }

    pub fn expire(&mut self) {
        if let State::Waiting(wait) = &mut self.state {
            wait.expired = true;
        }
    }

    /// Whether the thread is in its own code or an untraced system call, rather than in a call that the
    /// tracer controls.
    pub fn is_in_user_code(&self) -> bool {
        matches!(self.state, State::Running | State::Calling(_))
    }

    pub fn activity(&self) -> Activity {
        match &self.state {
            State::Held(..) | State::Spinning { .. } => Activity::Waiting,
            State::Waiting(wait) if wait.expired => Activity::Running,
            _ => match self.stat.as_ref().and_then(state_letter) {
                Some(b'S') => Activity::Waiting,
                Some(b't') if matches!(self.state, State::Stopped) && !sys::has_change(self.id) => {
                    Activity::Waiting
                }
                Some(b'Z' | b'X') | None => Activity::Ended,
                _ => Activity::Running,
            },
        }
    }

    /// Whether the kernel confirms that the thread is blocked in a system call. The state in `stat` is not
    /// enough, because a thread shows as sleeping before it has checked whether it needs to sleep.
    pub fn is_off_processor(&self) -> bool {
        let open = || File::open(format!("/proc/{}/task/{}/syscall", self.process, self.id)).ok();
        let mut first = [0];
        let file = self.syscall.get_or_init(open).as_ref();
        file.is_some_and(|file| file.read_at(&mut first, 0).is_ok() && first[0].is_ascii_digit())
    }

    /// Whether the kernel still knows the thread, if only as a zombie.
    pub fn exists(&self) -> bool {
        self.stat.as_ref().and_then(state_letter).is_some()
    }

    /// Whether the thread's process has a handler for this signal.
    pub fn catches(&self, signal: i32) -> bool {
        has_signal(self.id, "SigCgt:", signal)
    }

    /// Whether the thread waits with `epoll`. A runtime that catches SIGURG, as Go does, preempts its tasks with it and
    /// is no event loop.
    pub fn is_in_event_loop(&self) -> bool {
        let is_epoll = |wait: &Wait| super::table::name_of(wait.entered.number).starts_with("epoll");
        matches!(&self.state, State::Waiting(wait) if is_epoll(wait)) && !self.catches(libc::SIGURG)
    }

    /// The descriptor from which the thread is reading in an untraced call; `None` if it is not.
    pub fn blocked_read(&self) -> Option<i32> {
        let call = std::fs::read_to_string(format!("/proc/{}/syscall", self.id)).ok()?;
        let (number, arguments) = call.split_once(" 0x")?;
        let descriptor = i32::from_str_radix(arguments.split(' ').next()?, 16).ok();
        descriptor.filter(|_| matches!(number.parse(), Ok(libc::SYS_read | libc::SYS_readv)))
    }

    /// The number of times the thread has been scheduled.
    pub fn times_scheduled(&self) -> u64 {
        let line = self.schedstat.as_ref().and_then(read).unwrap_or_default();
        line.split_whitespace().nth(2).and_then(|turns| turns.parse().ok()).unwrap_or(0)
    }

    /// The CPU time that the thread has used, with a resolution of 10 ms.
    pub fn processor_time(&self) -> ProcessorTime {
        let stat = self.stat().unwrap_or_default();
        let mut fields = stat.split(' ').skip(11).map(|ticks| ticks.parse().unwrap_or(0));
        let mut next = || Duration::from_millis(10 * fields.next().unwrap_or(0));
        ProcessorTime { user: next(), kernel: next() }
    }

    /// The fields of the thread's `stat` file, starting with the state; `None` if the thread is gone.
    fn stat(&self) -> Option<String> {
        // In the `stat` file, the state follows the thread's name, which is in parentheses and may contain
        // any character.
        let line = read(self.stat.as_ref()?)?;
        line.rsplit_once(") ").map(|(_, fields)| fields.to_owned())
    }
}

/// Whether a signal is in one of the sets in a thread's `status` file, such as `SigCgt:`.
pub(super) fn has_signal(thread: pid_t, set: &str, signal: i32) -> bool {
    signal_sets(thread, [set])[0] >> (signal - 1) & 1 == 1
}

/// These sets of signals from a thread's `status` file. They are empty if the thread is gone.
pub(super) fn signal_sets<const N: usize>(thread: pid_t, sets: [&str; N]) -> [u64; N] {
    let status = std::fs::read(format!("/proc/{thread}/status")).unwrap_or_default();
    let status = String::from_utf8_lossy(&status);
    sets.map(|set| {
        let mask = status.lines().find_map(|line| line.strip_prefix(set));
        mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok()).unwrap_or(0)
    })
}

/// The letter for the state of a thread, from its `stat` file; `None` if the thread is gone.
fn state_letter(stat: &File) -> Option<u8> {
    let mut line = [0; 64];
    let length = stat.read_at(&mut line, 0).ok()?;
    // Search for the last `)`: the state follows the thread's name, which may itself contain parentheses.
    let name = line[..length].iter().rposition(|byte| *byte == b')')?;
    line.get(name + 2).copied()
}

/// Rereads the beginning of an open file in `/proc`.
fn read(file: &File) -> Option<String> {
    let mut line = [0; 256];
    let length = file.read_at(&mut line, 0).ok()?;
    Some(String::from_utf8_lossy(&line[..length]).into_owned())
}
