//! Redirects the `stat` calls of glibc to the stub. Runtimes make thousands of them while they load their modules.
//!
//! At the first stop in a function, the instruction before `syscall` becomes a jump. Both have five bytes, so no other
//! thread can be in the middle of it. Code that does not look exactly like glibc's is left alone, and keeps its stops.

use super::library::{FREE_SPACE, STATUS};
use super::{LIBRARY_BYTES, Stub};
use crate::tracer::Tracer;
use crate::tracer::registers::Registers;
use libc::pid_t;
use std::os::unix::fs::FileExt;

const JUMP: &[u8] = &[0xe9];
/// `lea rcx, [rip + distance]`
const LOAD_ADDRESS: &[u8] = &[0x48, 0x8d, 0x0d];
/// The room for one redirection: the replaced instruction, [`LOAD_ADDRESS`] for the `syscall`, and a jump to the stub.
const SLOT_BYTES: usize = 32;

/// The instruction before `syscall`, if this code is a function of glibc that makes the call with this number.
/// The code begins one byte before that instruction.
fn replaceable(code: &[u8; 14], number: i64) -> Option<&[u8]> {
    let (prefix, instruction, rest) = (code[0], &code[1..6], &code[6..]);
    // `mov eax, number` in a function for one call, or `mov r9, [rsp + 8]` in the function `syscall`.
    let sets_number = instruction[0] == 0xb8 && instruction[1..] == (number as u32).to_ne_bytes();
    let is_known = sets_number && prefix & 0xf0 != 0x40 || instruction == [0x4c, 0x8b, 0x4c, 0x24, 0x08];
    // `syscall`, and the comparison of `eax` or `rax` with the range of errors.
    let checks_error = matches!(
        rest,
        [0x0f, 0x05, 0x3d, 0 | 1, 0xf0, 0xff, 0xff, _] | [0x0f, 0x05, 0x48, 0x3d, 0 | 1, 0xf0, 0xff, 0xff]
    );
    (is_known && checks_error).then_some(instruction)
}

/// An instruction at the address `at` that refers to the address `to`; `None` if that is out of its reach.
fn relative(operation: &[u8], at: u64, to: u64) -> Option<Vec<u8>> {
    let distance = i32::try_from(to.wrapping_sub(at + operation.len() as u64 + 4) as i64).ok()?;
    Some([operation, &distance.to_ne_bytes()].concat())
}

impl Stub {
    /// Returns `None` if the call cannot be redirected, or already is.
    fn redirect(&self, call: &Registers) -> Option<()> {
        let (syscall, free_space) = (call.instruction_pointer() - 2, self.library + FREE_SPACE as u64);
        let before = syscall - 5;
        relative(JUMP, before, free_space)?;
        let (mut code, mut slots) = ([0; 14], [0; LIBRARY_BYTES - FREE_SPACE]);
        self.memory.read_exact_at(&mut code, before - 1).ok()?;
        let instruction = replaceable(&code, call.number)?;
        // Only the memory knows the free slots, because a child of `vfork` shares it.
        self.memory.read_exact_at(&mut slots, free_space).ok()?;
        let slot = free_space + (slots.chunks(SLOT_BYTES).position(|it| it[0] == 0)? * SLOT_BYTES) as u64;
        let load = relative(LOAD_ADDRESS, slot + 5, syscall)?;
        let enter = relative(JUMP, slot + 12, self.library + STATUS as u64)?;
        self.memory.write_all_at(&[instruction, &load, &enter].concat(), slot).ok()?;
        self.memory.write_all_at(&relative(JUMP, before, slot)?, before).ok()
    }
}

impl Tracer {
    /// Leads further `stat` calls from the same instruction through the stub, if that is possible.
    pub(in crate::tracer) fn redirect_to_stub(&self, id: pid_t, call: &Registers) {
        self.stub_of(id).and_then(|stub| stub.redirect(call));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_code_of_glibc_is_replaced() {
        let fstatat = [0xca, 0xb8, 6, 1, 0, 0, 0x0f, 0x05, 0x3d, 0, 0xf0, 0xff, 0xff, 0x77];
        assert_eq!(replaceable(&fstatat, libc::SYS_newfstatat), Some(&fstatat[1..6]));
        assert_eq!(replaceable(&fstatat, libc::SYS_statx), None);
        // A prefix that names another register, a jump that is already there, and another instruction after the call.
        for (index, byte) in [(0, 0x41), (1, 0xe9), (8, 0xc3)] {
            let mut other = fstatat;
            other[index] = byte;
            assert_eq!(replaceable(&other, libc::SYS_newfstatat), None);
        }
    }
}
