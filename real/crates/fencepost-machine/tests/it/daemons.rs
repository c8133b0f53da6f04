//! Tests when a program with several processes has ended.

use crate::{bash, finish, output_of, printed, python, settle, start, tracer};
use fencepost_machine::host::ProgramExit;
use std::io::Write;

#[test]
#[ignore = "needs tracing, python3"]
fn a_daemon_ends_when_its_work_is_done() {
    let script =
        "os.fork() and os._exit(0); os.setsid(); os.fork() and os._exit(0); time.sleep(5); print('done')";
    assert_eq!(output_of(script), "done\n");
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn a_background_client_ends_with_its_own_exit_code() {
    let host = &mut *tracer();
    let client = "(exec 3<>/dev/tcp/127.0.0.1/6379; read -u 3 line; echo $line; exit 3) &";
    let mut started = start(host, &bash(client));
    assert_eq!(host.exit_of(started.program), None);
    let mut connection = host.accept(started.program).remove(0);
    connection.client.write_all(b"answer\n").unwrap();
    settle(host);
    assert_eq!(printed(&mut started), "answer\n");
    assert_eq!(host.exit_of(started.program), Some(ProgramExit::Code(3)));
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_daemon_gets_the_signal_to_terminate() {
    let host = &mut *tracer();
    let started = start(host, &python("os.fork() and os._exit(0); os.setsid(); time.sleep(5)"));
    host.terminate(started.program);
    settle(host);
    assert_eq!(host.exit_of(started.program), Some(ProgramExit::Signal(15)));
}

#[test]
#[ignore = "needs tracing, redis-server, python3"]
fn stray_processes_do_not_keep_a_program_alive() {
    let host = &mut *tracer();
    let script = r#"
os.fork() or time.sleep(900)
connection = create_connection(('127.0.0.1', 6379)); never, _ = os.pipe()
os.fork() or (os.setsid(), os.read(never, 1))"#;
    let mut started = start(host, &python(script));
    finish(host, &mut started);
    assert_eq!(host.now().0, 0);
}
