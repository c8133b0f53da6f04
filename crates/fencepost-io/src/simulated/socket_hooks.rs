//! Replaces the functions of glibc through which tokio, mio and socket2 use a TCP connection. A simulated process gets a
//! [`RawSocket`]. All other code gets the real system calls.

use super::libc_hooks::refuse;
use super::machine::Machine;
use super::raw_socket::{FIRST_DESCRIPTOR, RawSocket, SystemResult};
use super::socket::Stream;
use libc::{c_int, c_long, c_ulong, c_void, epoll_event, iovec, msghdr, sockaddr, sockaddr_in, socklen_t};
use std::io;
use std::net::{Ipv4Addr, Shutdown, SocketAddr};
use std::slice;
use tokio::io::ReadBuf;

const NOT_TCP: &str =
    "the lock tried to open a socket that is not TCP over IPv4, which is all that is simulated";
const BLOCKS: &str = "the lock tried to use a blocking socket, which is not simulated. Use a client on tokio; for Redis, \
                      start from `fencepost new lock NAME --template redis-crate`";
const LISTENS: &str = "the lock tried to listen on a real socket; use `fencepost_io::net` in place of `tokio::net` or `std::net`";
const UNKNOWN_CALL: &str =
    "the lock tried to peek into a socket, to duplicate it or the like, which is not simulated";

/// Makes the run unclear, and fails the call.
fn refused<T>(reason: &'static str) -> SystemResult<T> {
    refuse(reason);
    Err(libc::EPERM)
}

/// Runs a call on a simulated socket, and returns its result as libc does.
fn on_socket(
    descriptor: c_int,
    call: impl FnOnce(&Machine, &mut RawSocket) -> SystemResult<usize>,
) -> c_long {
    let machine = Machine::current().ok_or(libc::EBADF);
    match machine.and_then(|machine| call(&machine, machine.raw_sockets().get(descriptor)?)) {
        Ok(result) => result as c_long,
        Err(errno) => {
            // SAFETY: each thread has its own `errno`.
            unsafe { *libc::__errno_location() = errno };
            -1
        }
    }
}

/// Defines functions whose first argument is a descriptor. For a real one, they make the system call.
macro_rules! hooks {
    ($($name:ident($($argument:ident: $Type:ty),*) -> $Result:ty = $number:ident($($more:expr),*) or $call:expr;)*) => {$(
        #[unsafe(no_mangle)]
        unsafe extern "C" fn $name(descriptor: c_int, $($argument: $Type),*) -> $Result {
            // SAFETY: the arguments are those of the caller, who vouches for the memory that they point to.
            unsafe {
                if descriptor < FIRST_DESCRIPTOR {
                    libc::syscall(libc::$number, descriptor, $($argument,)* $($more),*) as $Result
                } else {
                    on_socket(descriptor, $call) as $Result
                }
            }
        }
    )*};
}

hooks! {
    connect(to: *const sockaddr, size: socklen_t) -> c_int = SYS_connect()
        or |machine, socket| begin_connect(machine, socket, to.cast::<sockaddr_in>().read_unaligned());
    bind(to: *const sockaddr, size: socklen_t) -> c_int = SYS_bind() or |_, _| refused(LISTENS);
    listen(backlog: c_int) -> c_int = SYS_listen() or |_, _| refused(LISTENS);
    recv(to: *mut c_void, size: usize, flags: c_int) -> isize = SYS_recvfrom(0_usize, 0_usize)
        or |_, socket| receive(socket, ReadBuf::uninit(slice::from_raw_parts_mut(to.cast(), size)), flags);
    readv(parts: *const iovec, count: c_int) -> isize = SYS_readv() or |_, _| refused(UNKNOWN_CALL);
    send(bytes: *const c_void, size: usize, flags: c_int) -> isize = SYS_sendto(0_usize, 0_usize)
        or |_, socket| socket.send(slice::from_raw_parts(bytes.cast(), size));
    writev(parts: *const iovec, count: c_int) -> isize = SYS_writev()
        or |_, socket| socket.send(&joined(parts, count as usize));
    sendmsg(message: *const msghdr, flags: c_int) -> isize = SYS_sendmsg()
        or |_, socket| socket.send(&joined((*message).msg_iov, (*message).msg_iovlen));
    shutdown(how: c_int) -> c_int = SYS_shutdown()
        or |_, socket| socket.shut_down(if how == libc::SHUT_RD { Shutdown::Read } else { Shutdown::Write }).map(|()| 0);
    getsockname(to: *mut sockaddr, size: *mut socklen_t) -> c_int = SYS_getsockname()
        or |_, socket| Ok(fill(to.cast(), size, &address_of(socket, Stream::local_addr)?));
    getpeername(to: *mut sockaddr, size: *mut socklen_t) -> c_int = SYS_getpeername()
        or |_, socket| Ok(fill(to.cast(), size, &address_of(socket, Stream::peer_addr)?));
    getsockopt(level: c_int, name: c_int, to: *mut c_void, size: *mut socklen_t) -> c_int = SYS_getsockopt()
        or |_, socket| Ok(fill(to.cast(), size, &option(socket, (level, name), *size)));
    setsockopt(level: c_int, name: c_int, value: *const c_void, size: socklen_t) -> c_int = SYS_setsockopt()
        or |_, socket| {
            socket.options.insert((level, name), slice::from_raw_parts(value.cast(), size as usize).to_vec());
            Ok(0)
        };
    ioctl(request: c_ulong, value: *mut c_int) -> c_int = SYS_ioctl()
        or |_, socket| if request == libc::FIONBIO { set_blocking(socket, *value == 0) } else { refused(UNKNOWN_CALL) };
}

#[unsafe(no_mangle)]
extern "C" fn socket(domain: c_int, kind: c_int, protocol: c_int) -> c_int {
    let Some(machine) = Machine::current() else {
        // SAFETY: the call has no pointers.
        return unsafe { libc::syscall(libc::SYS_socket, domain, kind, protocol) as c_int };
    };
    if domain != libc::AF_INET || kind & !(libc::SOCK_NONBLOCK | libc::SOCK_CLOEXEC) != libc::SOCK_STREAM {
        refuse(NOT_TCP);
        return -1;
    }
    machine.raw_sockets().open(kind & libc::SOCK_NONBLOCK == 0)
}

/// A socket that outlives its process in a static is closed already.
#[unsafe(no_mangle)]
unsafe extern "C" fn close(descriptor: c_int) -> c_int {
    if descriptor < FIRST_DESCRIPTOR {
        // SAFETY: the call has no pointers.
        return unsafe { libc::syscall(libc::SYS_close, descriptor) as c_int };
    }
    if let Some(machine) = Machine::current() {
        machine.raw_sockets().close(&machine, descriptor);
    }
    0
}

#[unsafe(no_mangle)]
unsafe extern "C" fn fcntl(descriptor: c_int, command: c_int, value: usize) -> c_int {
    match command {
        // SAFETY: the arguments are those of the caller.
        _ if descriptor < FIRST_DESCRIPTOR => unsafe {
            libc::syscall(libc::SYS_fcntl, descriptor, command, value) as c_int
        },
        // `std` asks this before it closes a descriptor, also outside a run.
        libc::F_GETFD => libc::FD_CLOEXEC,
        _ => on_socket(descriptor, |_, socket| match command {
            libc::F_SETFD => Ok(0),
            libc::F_GETFL => {
                Ok((libc::O_RDWR | if socket.is_blocking { 0 } else { libc::O_NONBLOCK }) as usize)
            }
            libc::F_SETFL => set_blocking(socket, value as c_int & libc::O_NONBLOCK == 0),
            _ => refused(UNKNOWN_CALL),
        }) as c_int,
    }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn epoll_ctl(
    set: c_int,
    action: c_int,
    descriptor: c_int,
    event: *mut epoll_event,
) -> c_int {
    // SAFETY: the arguments are those of the caller, who passes an event unless it removes the socket.
    unsafe {
        if descriptor < FIRST_DESCRIPTOR {
            return libc::syscall(libc::SYS_epoll_ctl, set, action, descriptor, event) as c_int;
        }
        let interest = (action != libc::EPOLL_CTL_DEL).then(|| event.read_unaligned());
        on_socket(descriptor, |_, socket| {
            socket.register(interest);
            Ok(0)
        }) as c_int
    }
}

fn begin_connect(machine: &Machine, socket: &mut RawSocket, to: sockaddr_in) -> SystemResult<usize> {
    if socket.is_blocking {
        return refused(BLOCKS);
    }
    let host = Ipv4Addr::from_bits(u32::from_be(to.sin_addr.s_addr));
    socket.connect(machine, SocketAddr::from((host, u16::from_be(to.sin_port)))).map(|()| 0)
}

fn set_blocking(socket: &mut RawSocket, is_blocking: bool) -> SystemResult<usize> {
    if is_blocking {
        return refused(BLOCKS);
    }
    socket.is_blocking = false;
    Ok(0)
}

fn receive(socket: &mut RawSocket, mut to: ReadBuf<'_>, flags: c_int) -> SystemResult<usize> {
    if flags & !libc::MSG_DONTWAIT == 0 { socket.receive(&mut to) } else { refused(UNKNOWN_CALL) }
}

/// The value of an option. One that was never set is zero.
fn option(socket: &mut RawSocket, name: (c_int, c_int), size: socklen_t) -> Vec<u8> {
    if name == (libc::SOL_SOCKET, libc::SO_ERROR) {
        return socket.take_error().to_ne_bytes().to_vec();
    }
    socket.options.get(&name).cloned().unwrap_or_else(|| vec![0; size as usize])
}

/// One of the addresses of a connection, as the bytes of a `sockaddr_in`.
fn address_of(socket: &mut RawSocket, which: fn(&Stream) -> io::Result<SocketAddr>) -> SystemResult<Vec<u8>> {
    let Ok(SocketAddr::V4(address)) = which(socket.stream()?) else { unreachable!("the socket is of IPv4") };
    let family = (libc::AF_INET as libc::sa_family_t).to_ne_bytes();
    Ok([&family[..], &address.port().to_be_bytes(), &address.ip().octets(), &[0; 8]].concat())
}

/// Copies as much of a value as fits into `size` bytes, sets `size` to its length, and returns the call's result.
unsafe fn fill(to: *mut u8, size: *mut socklen_t, value: &[u8]) -> usize {
    // SAFETY: the caller has `size` bytes at this address.
    unsafe {
        to.copy_from_nonoverlapping(value.as_ptr(), value.len().min(*size as usize));
        *size = value.len() as socklen_t;
    }
    0
}

unsafe fn joined(parts: *const iovec, count: usize) -> Vec<u8> {
    // SAFETY: the caller has `count` parts at this address, and each points to as many bytes as it says.
    unsafe {
        let parts = slice::from_raw_parts(parts, count).iter().filter(|part| part.iov_len > 0);
        parts
            .flat_map(|part| slice::from_raw_parts(part.iov_base.cast::<u8>(), part.iov_len))
            .copied()
            .collect()
    }
}
