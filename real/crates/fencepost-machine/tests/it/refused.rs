//! Tests the system calls that programs may not make.

use crate::output_of;

#[test]
#[ignore = "needs tracing, python3"]
fn calls_that_escape_the_tracer_and_unknown_calls_fail() {
    // Natively, these arguments give other errors.
    let calls =
        [libc::SYS_io_uring_setup, libc::SYS_clone3, libc::SYS_setns, libc::SYS_bpf, libc::SYS_ptrace];
    let script = format!(
        r#"
import ctypes, errno
libc = ctypes.CDLL(None, use_errno=True)
def call(*arguments): return errno.errorcode[ctypes.get_errno()] if libc.syscall(*arguments) == -1 else 'ok'
print(*[call(number, -1, 0, 0, 0) for number in {calls:?}])
print(call({unshare}, {network}), call({unshare}, {files}), call(400), call(9999), call({getpid} | 0x40000000))"#,
        unshare = libc::SYS_unshare,
        network = libc::CLONE_NEWUSER | libc::CLONE_NEWNET,
        files = libc::CLONE_FILES,
        getpid = libc::SYS_getpid,
    );
    assert_eq!(output_of(&script), "ENOSYS ENOSYS EPERM EPERM EPERM\nEPERM ok ENOSYS ENOSYS ENOSYS\n");
}

#[test]
#[cfg(target_arch = "x86_64")]
#[ignore = "needs tracing, python3"]
fn calls_of_i386_fail() {
    // The code calls `getpid` with `int 0x80`. A kernel without support for i386 answers with SIGSEGV.
    let script = r#"
import ctypes, mmap
page = mmap.mmap(-1, 4096, prot=7); page.write(bytes.fromhex('b814000000 cd80 c3'))
if not os.fork(): os._exit(ctypes.CFUNCTYPE(ctypes.c_int)(ctypes.addressof(ctypes.c_char.from_buffer(page)))() == -38)
print(os.waitstatus_to_exitcode(os.wait()[1]) in (1, -signal.SIGSEGV))"#;
    assert_eq!(output_of(script), "True\n");
}
