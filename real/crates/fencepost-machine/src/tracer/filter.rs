//! Compiles the table of system calls to a seccomp filter.

use super::table::{CALLS, Class, MACHINE_CALLS, UNKNOWN, When, name_of};
use libc::{BPF_ABS, BPF_ALU, BPF_AND, BPF_JA, BPF_JEQ, BPF_JGE, BPF_JMP, BPF_JSET, BPF_LD, BPF_RET, BPF_W};
use libc::{SECCOMP_RET_ALLOW, SECCOMP_RET_ERRNO, SECCOMP_RET_TRACE};
use seccompiler::{BpfProgram, sock_filter};
use std::sync::OnceLock;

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
    /// Servers see the real times of files.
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
            | (Class::FileLock | Class::FileWrite | Class::FileStatus, Server)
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

pub(super) fn filter(options: FilterOptions) -> &'static BpfProgram {
    static COMPILED: [OnceLock<BpfProgram>; 3] = [const { OnceLock::new() }; 3];
    COMPILED[options as usize].get_or_init(|| compile(options))
}

/// Compiles a filter that finds the rule for the call's number by binary search. The kernel runs it for each number
/// when a program starts, and at each call whose rule depends on an argument.
fn compile(options: FilterOptions) -> BpfProgram {
    let unknown = statement(BPF_RET, options.action(UNKNOWN.0));
    let mut program = vec![load(ARCHITECTURE_FIELD), jump(BPF_JEQ, ARCHITECTURE, 1, 0), unknown.clone()];
    program.push(load(NUMBER_FIELD));
    let rules: Vec<_> = CALLS.iter().enumerate().map(|(number, row)| options.rule(number, *row)).collect();
    let (mut ranges, mut first) = (Vec::new(), 0);
    for range in rules.chunk_by(PartialEq::eq) {
        ranges.push((first, range[0].clone()));
        first += range.len() as u32;
    }
    // The numbers of the x32 convention are above all others.
    ranges.push((first, vec![unknown]));
    program.extend(search(&ranges));
    program
}

/// The instructions that choose among these ranges of numbers. Each has its first number and its rule.
fn search(ranges: &[(u32, Vec<sock_filter>)]) -> Vec<sock_filter> {
    if let [(_, rule)] = ranges {
        return rule.clone();
    }
    let (lower, upper) = ranges.split_at(ranges.len() / 2);
    let (middle, lower, upper) = (upper[0].0, search(lower), search(upper));
    let choice = if u8::try_from(lower.len()).is_ok() {
        vec![jump(BPF_JGE, middle, lower.len(), 0)]
    } else {
        // Only an unconditional jump can skip that many instructions.
        vec![jump(BPF_JGE, middle, 0, 1), statement(BPF_JMP | BPF_JA, lower.len() as u32)]
    };
    [choice, lower, upper].concat()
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

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs a filter as the kernel does, for a call whose arguments all have the same value.
    fn verdict(program: &[sock_filter], number: u32, argument: u32) -> u32 {
        let (mut at, mut value) = (0, 0);
        loop {
            let sock_filter { code, jt, jf, k } = program[at];
            let skip = |holds: bool| usize::from(if holds { jt } else { jf });
            at += 1;
            match u32::from(code) {
                BPF_RET => return k,
                code if code == BPF_JMP | BPF_JA => at += k as usize,
                code if code == BPF_JMP | BPF_JEQ => at += skip(value == k),
                code if code == BPF_JMP | BPF_JGE => at += skip(value >= k),
                code if code == BPF_JMP | BPF_JSET => at += skip(value & k != 0),
                code if code == BPF_ALU | BPF_AND => value &= k,
                _ if k == NUMBER_FIELD => value = number,
                _ if k == ARCHITECTURE_FIELD => value = ARCHITECTURE,
                _ => value = argument,
            }
        }
    }

    #[test]
    fn the_search_leads_each_number_to_its_own_rule() {
        for options in [FilterOptions::Program, FilterOptions::Server, FilterOptions::Machine] {
            for number in (0..1024).chain([0x4000_0027, u32::MAX]) {
                let rule = options.rule(number as usize, *CALLS.get(number as usize).unwrap_or(&UNKNOWN));
                for argument in [0, 1, u32::MAX] {
                    let found = verdict(filter(options), number, argument);
                    assert_eq!(found, verdict(&rule, number, argument), "{options:?} {number} {argument}");
                }
            }
        }
    }
}
