//! Syncs and power cuts.

use super::world::{SECOND, World};
use crate::python;
use fencepost_disk::PowerCut;
use fencepost_machine::{ClockReading, MachineInput, MachineOutput};

/// Runs a script. The file `f` has a durable name, and `f` is also its descriptor.
fn after(script: &str, is_mild: bool) -> World {
    let mut world = World::new(1, &["solo"]);
    is_mild.then(|| world.cluster.keep_names_and_lengths(world.machines[0]));
    let start =
        "f = os.open('f', os.O_RDWR | os.O_CREAT); sync = lambda path: os.fsync(os.open(path, 0)); sync('.')";
    world.start(0, &python(&format!("{start}\n{script}\nprint('done'); time.sleep(99)")));
    world.run_for(SECOND);
    assert_eq!(world.printed(0), "done\n");
    world
}

fn lose_everything(world: &mut World) -> std::io::Result<Vec<String>> {
    world.cluster.lose_unsynced(world.machines[0], &mut PowerCut::losing_everything())
}

/// The content of the file `f` after the script and a power cut.
fn after_power_cut(script: &str, is_mild: bool) -> String {
    let mut world = after(script, is_mild);
    let writes_through_mapping = script.contains("mmap") && !script.contains("PROT_READ");
    assert_eq!(world.cluster.has_mapped_files(world.machines[0]), writes_through_mapping);
    lose_everything(&mut world).unwrap();
    std::fs::read_to_string(world.cluster.real_folder(world.machines[0]).join("f"))
        .unwrap()
        .replace('\0', "0")
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_power_cut_undoes_the_writes_since_the_last_sync() {
    let synced = "os.write(f, b'abcd'); os.fsync(f)";
    for (script, left) in [
        ("os.write(f, b'ef'); os.pwrite(f, b'XYZ', 1); os.writev(f, [b'g', b'h'])", "abcd"),
        ("os.write(f, b'ef'); os.fdatasync(f); os.write(f, b'g')", "abcdef"),
        ("os.write(f, b'ef'); os.fsync(os.open('other', os.O_CREAT))", "abcd"),
        ("os.write(f, b'ef'); os.sync()", "abcdef"),
        ("import mmap; m = mmap.mmap(f, 4, prot=mmap.PROT_READ); os.pwrite(f, b'X', 0)", "abcd"),
        (
            "import mmap; g = os.open('g', os.O_RDWR | os.O_CREAT); os.write(g, b'g'); os.write(f, b'ef'); \
             mmap.mmap(g, 1).flush()",
            "abcd",
        ),
        ("os.write(os.open('f', os.O_WRONLY), b'XY')", "abcd"),
        ("os.write(os.open('f', os.O_WRONLY | os.O_APPEND), b'ef')", "abcd"),
        ("os.write(os.open('f', os.O_WRONLY | os.O_DSYNC), b'XY')", "XYcd"),
        ("os.pwrite(f, b'X', 0); open('f', 'w').write('new')", "abcd"),
        (
            "os.pwrite(f, b'XYZ', 0); os.ftruncate(f, 3); os.truncate('f', 1); os.posix_fallocate(f, 0, 9)",
            "abcd",
        ),
        ("open('new', 'w').write('new'); sync('new'); os.rename('new', 'f'); sync('f')", "abcd"),
        ("open('new', 'w').write('new'); os.rename('new', 'f'); sync('.')", ""),
        ("os.write(f, b'ef'); os.remove('f'); os.mkdir('f'); open('/dev/null', 'w')", "abcd"),
        (
            "os.mkdir('d'); os.rename('f', 'd/f'); os.rename('d', 'e'); os.remove('e/../e/f'); os.rmdir('e/')",
            "abcd",
        ),
        // A fixed name could exist in the real `/tmp`, and the machine would then get that entry, read-only.
        (
            "import tempfile; link = tempfile.mkdtemp(dir='/tmp') + '/link'; os.symlink(os.getcwd(), link); \
             open(link + '/f', 'w'); os.remove(link + '/f')",
            "abcd",
        ),
    ] {
        assert_eq!(after_power_cut(&format!("{synced}; {script}"), false), left, "{script}");
    }
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_power_cut_in_an_old_plan_keeps_names_and_lengths() {
    for (script, left) in [
        ("os.write(f, b'ab'); os.fsync(f); os.pwrite(f, b'X', 0); open('f', 'w').write('new')", ""),
        ("os.write(f, b'ab'); os.fsync(f); open('new', 'w').write('new'); os.rename('new', 'f')", ""),
        ("os.write(f, b'ab'); os.ftruncate(f, 4); os.pwrite(f, b'cdef', 3)", "0000"),
        ("os.write(f, b'ab'); os.posix_fallocate(f, 0, 3)", "000"),
        ("os.write(f, b'abcd'); os.fsync(f); os.pwrite(f, b'XYZ', 1); os.truncate('f', 2)", "ab"),
    ] {
        assert_eq!(after_power_cut(script, true), left, "{script}");
    }
}

#[test]
#[ignore = "needs tracing, python3"]
fn faults_of_the_disk_never_follow_a_symbolic_link() {
    let outside = tempfile::tempdir().unwrap();
    std::fs::write(outside.path().join("a"), "real").unwrap();
    let (create, path) =
        ("os.mkdir('d'); os.sync(); open('d/a', 'w').write('own')", outside.path().display());
    for end in ["", "sync('.')"] {
        let links = format!("os.rename('d', 'e'); os.symlink('{path}', 'd'); os.symlink('{path}/a', 'a')");
        let mut world = after(&format!("{create}; {links}; {end}"), false);
        assert!(!lose_everything(&mut world).unwrap().is_empty());
        assert_eq!(world.cluster.corrupt(world.machines[0], &[], &mut || 0).unwrap(), None);
        world.cluster.wipe(world.machines[0]).unwrap();
    }
    // The tracer does not see this change.
    let mut world = after(create, false);
    let folder = world.cluster.real_folder(world.machines[0]).join("d");
    std::fs::remove_dir_all(&folder).and_then(|()| std::os::unix::fs::symlink(&outside, &folder)).unwrap();
    assert!(lose_everything(&mut world).unwrap_err().to_string().contains("`d/a` is behind a symbolic link"));
    assert_eq!(std::fs::read(outside.path().join("a")).unwrap(), b"real");
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_change_that_cannot_be_undone_is_an_error() {
    let exchange = "import ctypes; open('g', 'w'); ctypes.CDLL(None).renameat2(-100, b'f', -100, b'g', 2)";
    assert!(
        lose_everything(&mut after(exchange, false)).unwrap_err().to_string().contains("exchanges two names")
    );
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_power_cut_keeps_files_that_are_mapped_for_writing() {
    for (script, left) in [
        ("import mmap; os.write(f, b'a'); os.ftruncate(f, 4); mmap.mmap(f, 4)[2:] = b'cd'", "a0cd"),
        (
            "import mmap; os.write(f, b'abcd'); m = mmap.mmap(f, 4); os.pwrite(f, b'X', 0); m[:2] = b'YZ'",
            "YZcd",
        ),
    ] {
        assert_eq!(after_power_cut(script, false), left, "{script}");
    }
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_sync_blocks_only_its_thread_and_covers_only_earlier_writes() {
    let mut world = World::new(1, &["solo"]);
    let script = "
import threading
f = os.open('f', os.O_RDWR | os.O_CREAT)
os.write(f, b'before')
threading.Thread(target=lambda: (os.fsync(f), print('synced'))).start()
input(), os.write(f, b'during'), print('written'), input()";
    let (machine, now) = (world.machines[0], ClockReading { mono: 0, wall: 0 });
    std::fs::write(world.cluster.real_folder(machine).join("f"), "").unwrap();
    assert_eq!(world.cluster.start(machine, &python(script), now).unwrap(), [MachineOutput::Sync]);
    for (input, line) in [(MachineInput::Line(String::new()), "written"), (MachineInput::Synced, "synced")] {
        assert_eq!(world.cluster.step(machine, now, input).unwrap(), [MachineOutput::Line(line.into())]);
    }
    lose_everything(&mut world).unwrap();
    assert_eq!(std::fs::read(world.cluster.real_folder(machine).join("f")).unwrap(), b"before");
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_power_cut_keeps_what_was_written_back() {
    let mut world = World::new(1, &["solo"]);
    let machine = world.machines[0];
    world.start(
        0,
        &python("f = open('f', 'wb', 0); f.write(b'old'), input(), f.write(b'new'), print('done'), input()"),
    );
    world.cluster.write_back(machine);
    world.step(0, MachineInput::Line(String::new()));
    assert_eq!(world.printed(0), "done\n");
    lose_everything(&mut world).unwrap();
    assert_eq!(std::fs::read(world.cluster.real_folder(machine).join("f")).unwrap(), b"old");
}

#[test]
#[ignore = "needs tracing, python3"]
fn tmp_is_private_except_for_what_the_command_names() {
    let [project, other] = [(); 2].map(|()| tempfile::tempdir_in("/tmp").unwrap());
    std::fs::write(project.path().join("file"), "real\n").unwrap();
    let (path, name) = (project.path().display(), other.path().file_name().unwrap().display());
    let script = format!(
        "cat {path}/file; touch {path}/new 2>&- || echo read-only; cd /tmp; echo own >> {name}; cat {name}"
    );
    let mut world = World::new(1, &["one", "two"]);
    for machine in [0, 1, 0] {
        world.start(machine, &crate::bash(&script));
    }
    assert_eq!(world.printed(0), "real\nread-only\nown\nreal\nread-only\nown\nown\n");
    assert_eq!(world.printed(1), "real\nread-only\nown\n");
    assert_eq!([project, other].map(|it| it.path().read_dir().unwrap().count()), [1, 0]);
}
