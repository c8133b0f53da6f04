//! Compiles the table of system calls to a seccomp filter.

use super::table::{CALLS, Class, MACHINE_CALLS, UNKNOWN, When, name_of};
use libc::{BPF_ABS, BPF_ALU, BPF_AND, BPF_JEQ, BPF_JGT, BPF_JMP, BPF_JSET, BPF_LD, BPF_RET, BPF_W};
use libc::{SECCOMP_RET_ALLOW, SECCOMP_RET_ERRNO, SECCOMP_RET_TRACE};
use seccompiler::{BpfProgram, sock_filter};

/// The `AUDIT_ARCH` value of the only calling convention that programs may use.
const ARCHITECTURE: u32 = if cfg!(target_arch = "x86_64") { 0xc000_003e } else { 0xc000_00b7 };
/// The offsets of the fields of `struct seccomp_data`.
const NUMBER_FIELD: u32 = 0;
const ARCHITECTURE_FIELD: u32 = 4;
const ARGUMENTS_FIELD: u32 = 16;

/// Selects the calls that are not intercepted in every program.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FilterOptions {
    Program,
    /// Servers see the real times of files, and yield at full speed.
    Server,
    /// A machine of a cluster, which also stops at the calls of [`MACHINE_CALLS`], and at shared mappings.
    Machine,
}

impl FilterOptions {
    fn action(self, class: Class) -> u32 {
        use FilterOptions::{Machine, Server};
        match (class, self) {
            (Class::Refuse(error), _) => SECCOMP_RET_ERRNO | error as u32,
            (Class::Read, Machine) => SECCOMP_RET_TRACE,
            (Class::Pass | Class::Read, _)
            | (Class::FileLock | Class::FileWrite | Class::FileStatus | Class::Yield, Server)
            | (Class::FileStatus, Machine) => SECCOMP_RET_ALLOW,
            _ => SECCOMP_RET_TRACE,
        }
    }

    fn rule(self, number: usize, (class, when): (Class, When)) -> Vec<sock_filter> {
        let name = name_of(number as i64);
        if self == FilterOptions::Machine && MACHINE_CALLS.split_whitespace().any(|it| it == name) {
            return rule(SECCOMP_RET_TRACE, When::Always);
        }
        if self == FilterOptions::Machine && name == "mmap" {
            return rule(SECCOMP_RET_TRACE, When::AnyBit { argument: 3, bits: libc::MAP_SHARED });
        }
        rule(self.action(class), when)
    }
}

/// Compiles a filter that compares the call's number with each range of numbers that have the same rule.
pub(super) fn filter(options: FilterOptions) -> BpfProgram {
    let unknown = statement(BPF_RET, options.action(UNKNOWN.0));
    let mut program = vec![load(ARCHITECTURE_FIELD), jump(BPF_JEQ, ARCHITECTURE, 1, 0), unknown.clone()];
    program.push(load(NUMBER_FIELD));
    let rules: Vec<_> = CALLS.iter().enumerate().map(|(number, row)| options.rule(number, *row)).collect();
    let mut end = 0;
    for range in rules.chunk_by(PartialEq::eq) {
        end += range.len() as u32;
        program.push(jump(BPF_JGT, end - 1, range[0].len(), 0));
        program.extend_from_slice(&range[0]);
    }
    // The numbers of the x32 convention are above all others.
    program.push(unknown);
    program
}

/// An additional filter that intercepts [`Class::Read`].
pub(super) fn reads() -> BpfProgram {
    let reads = CALLS.iter().enumerate().filter(|(_, (class, _))| *class == Class::Read);
    let numbers: Vec<i32> = reads.map(|(number, _)| number as i32).collect();
    [load(NUMBER_FIELD)].into_iter().chain(any_equals(&numbers)).chain(verdicts(SECCOMP_RET_TRACE)).collect()
}

/// The instructions that return `action` if the condition holds, and otherwise allow the call.
fn rule(action: u32, when: When) -> Vec<sock_filter> {
    let load_argument = |argument: u32| load(ARGUMENTS_FIELD + 8 * argument);
    let test = match when {
        _ if action == SECCOMP_RET_ALLOW => return vec![statement(BPF_RET, action)],
        When::Always => return vec![statement(BPF_RET, action)],
        When::AnyBit { argument, bits } => vec![load_argument(argument), jump(BPF_JSET, bits as u32, 1, 0)],
        When::Not { argument, value } => vec![load_argument(argument), jump(BPF_JEQ, value as u32, 0, 1)],
        When::OneOf { argument, mask, values } => {
            let masked = [load_argument(argument), statement(BPF_ALU | BPF_AND, mask as u32)];
            masked.into_iter().chain(any_equals(values)).collect()
        }
    };
    test.into_iter().chain(verdicts(action)).collect()
}

/// Comparisons that skip the instruction after them if the loaded value is one of `values`.
fn any_equals(values: &[i32]) -> impl Iterator<Item = sock_filter> {
    values.iter().enumerate().map(|(index, value)| jump(BPF_JEQ, *value as u32, values.len() - index, 0))
}

/// The instructions for a test that has failed, and for one that has succeeded.
fn verdicts(action: u32) -> [sock_filter; 2] {
    [statement(BPF_RET, SECCOMP_RET_ALLOW), statement(BPF_RET, action)]
}

fn load(field: u32) -> sock_filter {
    statement(BPF_LD | BPF_W | BPF_ABS, field)
}

fn statement(code: u32, operand: u32) -> sock_filter {
    sock_filter { code: code as u16, jt: 0, jf: 0, k: operand }
}

/// An instruction that skips a number of instructions, depending on a comparison with `operand`.
fn jump(comparison: u32, operand: u32, if_true: usize, if_false: usize) -> sock_filter {
    sock_filter { jt: if_true as u8, jf: if_false as u8, ..statement(BPF_JMP | comparison, operand) }
}
