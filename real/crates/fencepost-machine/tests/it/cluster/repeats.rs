//! The same seed and inputs give the same outputs.

use super::world::{self, SECOND, World};
use crate::python;
use fencepost_machine::host::ProgramCommand;

/// Runs twice at the same time, compares all outputs, and returns the lines of all machines.
fn repeated(seed: u64, names: &[&str], run: impl Fn(&mut World) + Sync) -> String {
    let once = || {
        let mut world = World::new(seed, names);
        run(&mut world);
        let printed: String = (0..names.len()).map(|machine| world.printed(machine)).collect();
        (world.history, printed)
    };
    let (first, second) = std::thread::scope(|scope| {
        let other = scope.spawn(once);
        (once(), other.join().unwrap())
    });
    assert_eq!(first.0.iter().zip(&second.0).find(|(one, other)| one != other), None);
    assert_eq!(first.0.len(), second.0.len());
    first.1
}

#[test]
#[ignore = "needs tracing, python3"]
fn random_bytes_depend_on_the_seed_the_machine_and_the_start() {
    let script = "print(os.urandom(8).hex(), open('/dev/urandom', 'rb').read(8).hex(), hash('a'))";
    let run = |world: &mut World| [0, 1, 0].into_iter().for_each(|it| world.start(it, &python(script)));
    let printed = repeated(1, &["a", "b"], run) + &repeated(2, &["a", "b"], run);
    let words: std::collections::BTreeSet<_> = printed.split_whitespace().collect();
    assert_eq!(words.len(), 2 * 3 * 3, "{printed}");
}

#[test]
#[ignore = "needs tracing, python3"]
fn the_load_and_the_environment_of_the_real_machine_are_hidden() {
    let printed = repeated(1, &["solo"], |world| {
        world.start(0, &ProgramCommand::new(&["cat", "/proc/loadavg", "/proc/stat", "/proc/meminfo"]));
        world.start(0, &ProgramCommand::new(&["env"]));
    });
    assert!(printed.starts_with("0.00 0.00 0.00 1/100 100\ncpu  0 0"), "{printed}");
    assert!(printed.contains("\nPATH=") && !printed.contains("\nPWD="), "{printed}");
}

#[test]
#[ignore = "needs tracing, python3"]
fn mounts_memory_use_and_disk_space_repeat() {
    let script = "
import shutil
for name in 'self/mountinfo', 'self/mounts', 'self/stat', 'thread-self/stat', 'self/statm', 'self/status':
    print(*(line for line in open('/proc/' + name) if not line.startswith('Cpus_allowed')))
file = open('/proc/self/mountinfo', 'rb', 0)
pieces = b''.join(iter(lambda: file.read(7), b''))
print(file.seek(0), file.read() == pieces, b' /var/tmp rw' in pieces, shutil.disk_usage('.').free >> 30)";
    let printed = repeated(1, &["solo"], |world| {
        world.start(0, &python(script));
        world.run_for(SECOND);
    });
    assert!(printed.ends_with("0 True True 32\n"), "{printed}");
}

#[test]
#[ignore = "needs tracing, python3"]
fn threads_that_wake_together_run_in_one_order() {
    let script = "
import threading
barrier = threading.Barrier(8)
def work():
    for _ in range(20):
        barrier.wait(), time.sleep(0.01)
        print(os.getpid(), threading.get_native_id(), id(object()), time.process_time())
for _ in range(8): threading.Thread(target=work).start()";
    let printed = repeated(1, &["solo"], |world| {
        world.start(0, &python(script));
        world.run_for(SECOND);
    });
    assert_eq!(printed.lines().count(), 160);
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_write_that_exceeds_the_buffer_of_its_socket_ends_in_one_step() {
    let printed = repeated(1, &["server", "client"], |world| {
        world.start(
            0,
            &python("print(len(create_server(('', 80)).accept()[0].recv(20_000_000, MSG_WAITALL)))"),
        );
        world.start(
            1,
            &python("peer = create_connection(('server', 80)); peer.sendall(bytes(20_000_000)); input()"),
        );
        world.run_for(SECOND);
    });
    assert_eq!(printed, "20000000\n");
}

#[test]
#[ignore = "needs tracing, etcd, python3"]
fn etcd_repeats_its_elections() {
    // Tests without a cluster fork too, and their children would keep this one's closed sockets open for a moment.
    const ALONE: [&str; 3] = ["--ignored", "--exact", "cluster::repeats::etcd_repeats_its_elections"];
    if !std::env::args().skip(1).eq(ALONE) {
        let alone = std::process::Command::new(std::env::current_exe().unwrap()).args(ALONE).output();
        let report = String::from_utf8(alone.unwrap().stdout).unwrap();
        assert!(report.contains("ok. 1 passed"), "{report}");
        return;
    }
    let printed = repeated(1, &["m1", "m2", "m3"], |world| {
        (0..3).for_each(|member| world.start(member, &world::etcd(member)));
        world.run_for(SECOND);
        // As after the warm-up of a system. Otherwise the cut undoes the creation of etcd's folder.
        (0..3).for_each(|member| world.cluster.write_back(world.machines[member]));
        world.run_for(2 * SECOND);
        let leader = (0..3).find(|it| world.printed(*it).contains("became leader")).unwrap();
        world.kill(leader);
        world
            .cluster
            .lose_unsynced(world.machines[leader], &mut fencepost_disk::PowerCut::losing_everything())
            .unwrap();
        world.run_for(4 * SECOND);
        world.start(leader, &world::etcd(leader));
        world.run_for(2 * SECOND);
    });
    assert!(printed.matches("became leader").count() >= 2, "{printed}");
    assert_eq!(printed.matches("ready to serve client requests").count(), 4, "{printed}");
}
