//! The registers of a stopped thread, in terms that are the same on x86-64 and aarch64.

use super::sys;
use libc::{pid_t, user_regs_struct};

/// The registers with which a thread has entered a system call.
#[derive(Clone, Copy, Debug)]
pub(super) struct Registers {
    /// The number of the system call.
    pub number: i64,
    pub arguments: [u64; 6],
    raw: user_regs_struct,
}

impl Registers {
    /// Reads the registers of a thread that is stopped before a system call.
    pub fn read(thread: pid_t) -> nix::Result<Registers> {
        let mut raw = sys::registers(thread)?;
        Ok(Registers { number: arch::number(&raw), arguments: arch::arguments(&mut raw).map(|it| *it), raw })
    }

    /// Reads the result of the system call from which a stopped thread is returning.
    pub fn result(thread: pid_t) -> nix::Result<i64> {
        Ok(*arch::result(&mut sys::registers(thread)?) as i64)
    }

    /// An argument of the C type `int`, whose upper half the kernel ignores.
    pub fn int(&self, argument: usize) -> i32 {
        self.arguments[argument] as i32
    }

    pub fn stack_pointer(&self) -> u64 {
        arch::stack_pointer(&self.raw)
    }

    pub fn instruction_pointer(&self) -> u64 {
        *arch::instruction_pointer(&mut { self.raw })
    }

    /// Makes a thread that is stopped before a system call execute this call instead.
    ///
    /// If a signal may restart the original call, the first argument must stay: aarch64 keeps its own copy.
    pub fn replace_call(&self, thread: pid_t) -> nix::Result<()> {
        arch::write(thread, self.with_arguments(), Some(self.number))
    }

    /// Resumes a thread that is stopped before this call as if it had returned `result`.
    pub fn skip_call(&self, thread: pid_t, result: i64) -> nix::Result<()> {
        let mut raw = self.raw;
        *arch::result(&mut raw) = result as u64;
        arch::write(thread, raw, Some(NO_CALL))?;
        sys::resume(thread, 0)
    }

    /// Gives a thread that is returning from a call these registers back, with `result`. It stays stopped.
    pub fn finish_call(&self, thread: pid_t, result: i64) -> nix::Result<()> {
        let mut raw = self.with_arguments();
        *arch::result(&mut raw) = result as u64;
        arch::write(thread, raw, None)
    }

    /// Makes a thread that is returning from a call enter this call when it is resumed.
    pub fn repeat_call(&self, thread: pid_t) -> nix::Result<()> {
        let mut raw = self.with_arguments();
        *arch::instruction_pointer(&mut raw) -= arch::CALL_INSTRUCTION_BYTES;
        *arch::next_number(&mut raw) = self.number as u64;
        arch::write(thread, raw, Some(NO_CALL))
    }

    fn with_arguments(&self) -> user_regs_struct {
        let mut raw = self.raw;
        for (register, value) in arch::arguments(&mut raw).into_iter().zip(self.arguments) {
            *register = value;
        }
        raw
    }
}

/// Moves a thread past an instruction that reads the time-stamp counter, and gives it the result.
#[cfg(target_arch = "x86_64")]
pub(super) fn finish_counter_reading(
    thread: pid_t,
    counter: u64,
    length: u64,
    names_processor: bool,
) -> nix::Result<()> {
    let mut raw = sys::registers(thread)?;
    (raw.rax, raw.rdx, raw.rip) = (counter & 0xffff_ffff, counter >> 32, raw.rip + length);
    if names_processor {
        raw.rcx = 0;
    }
    arch::write(thread, raw, None)
}

#[cfg(target_arch = "x86_64")]
pub(super) fn set_stack_pointer(thread: pid_t, address: u64) -> nix::Result<()> {
    arch::write(thread, user_regs_struct { rsp: address, ..sys::registers(thread)? }, None)
}

/// The call number with which the kernel executes and restarts nothing.
const NO_CALL: i64 = -1;

#[cfg(target_arch = "x86_64")]
mod arch {
    use super::{pid_t, sys, user_regs_struct};

    pub const CALL_INSTRUCTION_BYTES: u64 = 2;

    pub fn number(raw: &user_regs_struct) -> i64 {
        // The kernel ignores the upper half.
        i64::from(raw.orig_rax as i32)
    }

    /// The register from which the call instruction takes the number.
    pub fn next_number(raw: &mut user_regs_struct) -> &mut u64 {
        &mut raw.rax
    }

    pub fn arguments(raw: &mut user_regs_struct) -> [&mut u64; 6] {
        [&mut raw.rdi, &mut raw.rsi, &mut raw.rdx, &mut raw.r10, &mut raw.r8, &mut raw.r9]
    }

    pub fn result(raw: &mut user_regs_struct) -> &mut u64 {
        &mut raw.rax
    }

    pub fn stack_pointer(raw: &user_regs_struct) -> u64 {
        raw.rsp
    }

    pub fn instruction_pointer(raw: &mut user_regs_struct) -> &mut u64 {
        &mut raw.rip
    }

    /// Writes the registers and, unless it is `None`, the number of the current call.
    pub fn write(thread: pid_t, mut raw: user_regs_struct, number: Option<i64>) -> nix::Result<()> {
        raw.orig_rax = number.map_or(raw.orig_rax, |number| number as u64);
        sys::set_register_set(thread, libc::NT_PRSTATUS, &raw)
    }
}

#[cfg(target_arch = "aarch64")]
mod arch {
    use super::{pid_t, sys, user_regs_struct};

    pub const CALL_INSTRUCTION_BYTES: u64 = 4;
    /// The register set that holds the number of the current call (`NT_ARM_SYSTEM_CALL`).
    const CURRENT_CALL: i32 = 0x404;

    pub fn number(raw: &user_regs_struct) -> i64 {
        // The kernel ignores the upper half.
        i64::from(raw.regs[8] as i32)
    }

    /// The register from which the call instruction takes the number.
    pub fn next_number(raw: &mut user_regs_struct) -> &mut u64 {
        &mut raw.regs[8]
    }

    pub fn arguments(raw: &mut user_regs_struct) -> [&mut u64; 6] {
        raw.regs.first_chunk_mut().expect("there are 31 registers").each_mut()
    }

    pub fn result(raw: &mut user_regs_struct) -> &mut u64 {
        &mut raw.regs[0]
    }

    pub fn stack_pointer(raw: &user_regs_struct) -> u64 {
        raw.sp
    }

    pub fn instruction_pointer(raw: &mut user_regs_struct) -> &mut u64 {
        &mut raw.pc
    }

    /// Writes the registers and, unless it is `None`, the number of the current call.
    pub fn write(thread: pid_t, raw: user_regs_struct, number: Option<i64>) -> nix::Result<()> {
        sys::set_register_set(thread, libc::NT_PRSTATUS, &raw)?;
        number.map_or(Ok(()), |number| sys::set_register_set(thread, CURRENT_CALL, &(number as i32)))
    }
}
