//! Private files: a mount namespace in which all file systems are read-only, and overlays take the changes.
//!
//! The changes lie in memory, so they disappear with fencepost, however it ends.

use crate::files::{below, is_cache};
use crate::tree_copier::TreeCopier;
use nix::errno::Errno;
use nix::mount::{MsFlags, mount};
use nix::sched::{CloneFlags, setns, unshare};
use nix::unistd::{AccessFlags, access, geteuid};
use std::ffi::{CStr, CString};
use std::fs::{self, File};
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

/// The memory for the changes of all runs at the same time. Beyond it, programs find the disk full.
const SIZE: &str = "size=1g";
/// The folders whose file systems the kernel provides.
const VIRTUAL: [&str; 3] = ["/proc", "/dev", "/sys"];
const SHARED_MEMORY: &str = "/dev/shm";
const NONE: Option<&str> = None;

/// Makes overlays that all start with the same files.
#[derive(Debug)]
pub struct Overlays {
    layout: Arc<Layout>,
    /// The overlay whose changes lie below those of each run; `None` if the real files do.
    base: Option<Arc<Overlay>>,
    /// A copy of further changes, which lies between the two; `None` if there is none.
    snapshot: Option<Snapshot>,
    unused: Mutex<Vec<Layer>>,
}

/// A folder in the store, which is removed on drop.
#[derive(Debug)]
struct Snapshot(PathBuf);

impl Drop for Snapshot {
    fn drop(&mut self) {
        // The whole store disappears with fencepost.
        let _ = fs::remove_dir_all(&self.0);
    }
}

/// The private files of one run.
#[derive(Debug)]
pub struct Overlay {
    /// `None` once the layer has been handed back.
    layer: Option<Layer>,
    owner: Arc<Overlays>,
}

#[derive(Debug)]
struct Layout {
    /// The mount point of the memory that holds all layers.
    store: PathBuf,
    /// The folders that get an overlay. The kernel allows none for a folder with a mount point below it.
    covered: Vec<PathBuf>,
    /// The sockets and named pipes outside these folders. They lead to real servers, so they are hidden.
    hidden: Vec<PathBuf>,
    /// The folders in which programs usually write, starting with the working directory and the temporary one.
    usual: Vec<PathBuf>,
}

#[derive(Debug)]
struct Layer {
    /// Holds the changes in `upper`, under their real paths.
    folder: PathBuf,
    namespace: File,
    root: File,
}

impl Overlays {
    /// Moves the calling thread into a mount namespace in which the empty folder `store` is memory. Fails if
    /// the machine does not allow private files for the working directory.
    pub fn new(store: &Path) -> io::Result<Arc<Overlays>> {
        let layout = Arc::new(Layout::of_this_machine(store)?);
        unshare(CloneFlags::CLONE_NEWNS)?;
        mount(NONE, "/", NONE, MsFlags::MS_REC | MsFlags::MS_PRIVATE, NONE)?;
        mount(Some("tmpfs"), store, Some("tmpfs"), MsFlags::empty(), Some(SIZE))?;
        let overlays = Arc::new(Overlays { layout, base: None, snapshot: None, unused: Mutex::default() });
        let first = overlays.take()?;
        for folder in overlays.layout.usual[..2].iter().filter(|it| access(*it, AccessFlags::W_OK).is_ok()) {
            // The root is never covered, but is the working directory in many containers.
            if folder.parent().is_some() {
                access(&below(&first.root(), folder), AccessFlags::W_OK)?;
            }
        }
        Ok(overlays)
    }

    pub(crate) fn above(base: Arc<Overlay>) -> Overlays {
        Overlays {
            layout: base.owner.layout.clone(),
            base: Some(base),
            snapshot: None,
            unused: Mutex::default(),
        }
    }

    /// Makes overlays that start with the files that this one has now. It must not lie above a copy itself.
    pub(crate) fn above_copy(overlay: &Overlay, copier: &mut TreeCopier) -> io::Result<Overlays> {
        let Overlays { layout, base, .. } = &*overlay.owner;
        let snapshot = Snapshot(nix::unistd::mkdtemp(&layout.store.join("XXXXXX"))?);
        fs::create_dir(snapshot.0.join("upper"))?;
        copier.copy(&overlay.layer().folder.join("upper"), &snapshot.0.join("upper"))?;
        Ok(Overlays {
            layout: layout.clone(),
            base: base.clone(),
            snapshot: Some(snapshot),
            unused: Mutex::default(),
        })
    }

    /// Returns an overlay that has no changes, apart from the caches that an earlier run has filled.
    pub(crate) fn take(self: &Arc<Overlays>) -> io::Result<Overlay> {
        let unused = self.unused.lock().unwrap_or_else(PoisonError::into_inner).pop();
        let layer = match unused {
            Some(layer) if !remove_changes(&layer.folder.join("upper"), Path::new("/"))? => layer,
            Some(Layer { folder, .. }) => self.mount(folder)?,
            None => self.mount(nix::unistd::mkdtemp(&self.layout.store.join("XXXXXX"))?)?,
        };
        Ok(Overlay { layer: Some(layer), owner: self.clone() })
    }

    /// Creates a mount namespace for the layer in this folder. A thread of its own has to enter it for that.
    fn mount(&self, folder: PathBuf) -> io::Result<Layer> {
        let create = || {
            unshare(CloneFlags::CLONE_NEWNS)?;
            set_read_only(Path::new("/"), true)?;
            for writable in [Path::new("/proc"), &self.layout.store] {
                set_read_only(writable, false)?;
            }
            self.mount_overlays(&folder)?;
            let (namespace, root) = (File::open("/proc/thread-self/ns/mnt")?, File::open("/")?);
            Ok(Layer { folder: folder.clone(), namespace, root })
        };
        std::thread::scope(|scope| scope.spawn(create).join()).expect("it only makes system calls")
    }

    fn mount_overlays(&self, folder: &Path) -> io::Result<()> {
        let Layout { store, covered, hidden, usual } = &*self.layout;
        // An ordinary user's overlay cannot copy folders of root, which may lie on the way to the user's own.
        for real in covered.iter().chain(usual) {
            mirror(&folder.join("upper"), real)?;
        }
        // The store lies below one of the overlays, so all paths in it are relative to its descriptor.
        let store_handle = File::open(store)?;
        let reachable = |path: &Path| handle(&store_handle).join(path.strip_prefix(store).unwrap_or(path));
        for (index, real) in covered.iter().enumerate() {
            let work = reachable(folder).join(format!("work{index}"));
            fs::create_dir_all(&work)?;
            let layers = |folder: &Path| File::open(below(&reachable(folder).join("upper"), real));
            let bases =
                self.snapshot.iter().map(|it| &it.0).chain(self.base.iter().map(|it| &it.layer().folder));
            let base = bases.map(|folder| layers(folder)).collect::<io::Result<Vec<File>>>()?;
            let (Ok(lower), Ok(upper)) = (File::open(real), layers(folder)) else { continue };
            let lower: Vec<_> =
                base.iter().chain([&lower]).map(|it| handle(it).display().to_string()).collect();
            let marks = if geteuid().is_root() { "redirect_dir=on,metacopy=off" } else { "userxattr" };
            let options = format!(
                "lowerdir={},upperdir={},workdir={},index=off,{marks}",
                lower.join(":"),
                handle(&upper).display(),
                work.display()
            );
            // A file system that takes no overlay stays read-only.
            let _ = mount(Some("overlay"), real, Some("overlay"), MsFlags::empty(), Some(options.as_str()));
        }
        for path in hidden {
            // The file may be gone.
            let _ = mount(Some("/dev/null"), path, NONE, MsFlags::MS_BIND, NONE);
        }
        Ok(())
    }
}

impl Overlay {
    fn layer(&self) -> &Layer {
        self.layer.as_ref().expect("the layer is handed back only on drop")
    }

    /// The path under which fencepost finds the root of these files.
    pub(crate) fn root(&self) -> PathBuf {
        handle(&self.layer().root)
    }

    /// Moves the calling process, which has a single thread, into these files.
    pub(crate) fn enter(&self) -> nix::Result<()> {
        setns(&self.layer().namespace, CloneFlags::CLONE_NEWNS)
    }

    /// Like [`Overlay::enter`], but this one folder stays real for the process and its children.
    pub(crate) fn enter_except(&self, folder: &CStr) -> nix::Result<()> {
        carry(folder, || self.enter().and_then(|()| unshare(CloneFlags::CLONE_NEWNS)))
    }

    /// Like [`Overlay::enter`], but the process and its children see these folders as `other` has them.
    pub(crate) fn enter_with(&self, other: &Overlay, folders: &[CString]) -> nix::Result<()> {
        let Some((folder, rest)) = folders.split_first() else {
            return self.enter().and_then(|()| unshare(CloneFlags::CLONE_NEWNS));
        };
        other.enter()?;
        carry(folder, || self.enter_with(other, rest))
    }
}

/// Takes a folder along into the mount namespace that `enter` leads to.
#[expect(unsafe_code, reason = "`open_tree` and `move_mount` have no safe interface")]
fn carry(folder: &CStr, enter: impl FnOnce() -> nix::Result<()>) -> nix::Result<()> {
    let (here, flags) = (libc::AT_FDCWD, libc::OPEN_TREE_CLONE | libc::OPEN_TREE_CLOEXEC);
    // SAFETY: the path outlives the call.
    let tree = Errno::result(unsafe { libc::syscall(libc::SYS_open_tree, here, folder.as_ptr(), flags) })?;
    enter()?;
    let flags = libc::MOVE_MOUNT_F_EMPTY_PATH;
    // SAFETY: both paths outlive the call.
    Errno::result(unsafe {
        libc::syscall(libc::SYS_move_mount, tree, c"".as_ptr(), here, folder.as_ptr(), flags)
    })
    .map(drop)
}

impl Drop for Overlay {
    fn drop(&mut self) {
        self.owner.unused.lock().unwrap_or_else(PoisonError::into_inner).extend(self.layer.take());
    }
}

impl Layout {
    fn of_this_machine(store: &Path) -> io::Result<Layout> {
        let mounts =
            procfs::process::Process::myself().and_then(|it| it.mountinfo()).map_err(io::Error::other)?;
        // The kernel writes a space in a path as an octal number.
        let unescape = |path: &Path| PathBuf::from(path.to_string_lossy().replace("\\040", " "));
        let mut usual = vec![std::env::current_dir()?, std::env::temp_dir().canonicalize()?];
        let others = std::env::home_dir().into_iter().chain(["/var/tmp".into()]);
        usual.extend(others.filter_map(|folder| folder.canonicalize().ok()));
        let mut layout =
            Layout { store: store.canonicalize()?, covered: Vec::new(), hidden: Vec::new(), usual };
        let points: Vec<_> =
            mounts.iter().map(|it| (unescape(&it.mount_point), it.fs_type == "autofs")).collect();
        layout.cover(Path::new("/"), &points);
        layout
            .covered
            .extend(Path::new(SHARED_MEMORY).canonicalize().ok().filter(|it| it.starts_with("/dev")));
        Ok(layout)
    }

    /// Plans the overlays for a folder. Each mount point comes with whether a visit would mount something there.
    fn cover(&mut self, folder: &Path, mounts: &[(PathBuf, bool)]) {
        let is_automatic = mounts.iter().rfind(|(point, _)| point == folder).is_some_and(|(_, it)| *it);
        let has_mounts = mounts.iter().any(|(point, _)| point != folder && point.starts_with(folder));
        if VIRTUAL.iter().any(|it| folder == Path::new(it)) || is_automatic && !has_mounts {
            return;
        }
        if !has_mounts {
            return self.covered.push(folder.to_owned());
        }
        for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
            match entry.file_type() {
                Ok(kind) if kind.is_dir() => self.cover(&entry.path(), mounts),
                Ok(kind) if kind.is_socket() || kind.is_fifo() => self.hidden.push(entry.path()),
                _ => {}
            }
        }
    }
}

/// The path that leads to an open file in any mount namespace.
fn handle(file: &File) -> PathBuf {
    format!("/proc/self/fd/{}", file.as_raw_fd()).into()
}

/// Creates a real folder and its parents below `root`, with their permissions and times.
fn mirror(root: &Path, real: &Path) -> io::Result<()> {
    for real in real.ancestors().collect::<Vec<_>>().into_iter().rev() {
        let (copy, Ok(original)) = (below(root, real), real.metadata()) else { break };
        if !copy.exists() {
            fs::create_dir(&copy)?;
            fs::set_permissions(&copy, original.permissions())?;
            // Only root may keep the owner.
            let _ = std::os::unix::fs::chown(&copy, Some(original.uid()), Some(original.gid()));
        }
    }
    Ok(())
}

/// Empties the part of a layer that stands for the folder `real`, apart from caches and from mere copies of
/// folders. Returns whether anything was removed.
fn remove_changes(upper: &Path, real: &Path) -> io::Result<bool> {
    let mut has_removed = false;
    for entry in fs::read_dir(below(upper, real))? {
        let entry = entry?;
        let (path, real, file) = (entry.path(), real.join(entry.file_name()), entry.metadata()?);
        if file.is_dir() && [upper, Path::new("/")].iter().any(|root| is_cache(root, &real)) {
            continue;
        }
        let is_copy = file.is_dir() && real.symlink_metadata().is_ok_and(|it| it.mode() == file.mode());
        if is_copy && !hides_real_folder(&path)? {
            has_removed |= remove_changes(upper, &real)?;
        } else {
            if file.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) }?;
            has_removed = true;
        }
    }
    Ok(has_removed)
}

/// Whether a folder in a layer was created or renamed after the real one had been removed.
#[expect(unsafe_code, reason = "`llistxattr` has no safe interface")]
fn hides_real_folder(folder: &Path) -> io::Result<bool> {
    let (path, mut names) = (CString::new(folder.as_os_str().as_bytes())?, [0_u8; 1024]);
    // SAFETY: the kernel writes at most `names.len()` bytes.
    let length =
        Errno::result(unsafe { libc::llistxattr(path.as_ptr(), names.as_mut_ptr().cast(), names.len()) })?;
    let mut names = names[..length as usize].split(|byte| *byte == 0);
    Ok(names.any(|name| name.ends_with(b".overlay.opaque") || name.ends_with(b".overlay.redirect")))
}

/// Makes a mount and all below it read-only, or makes that one mount writable.
#[expect(unsafe_code, reason = "`mount_setattr` has no safe interface")]
fn set_read_only(point: &Path, is_read_only: bool) -> io::Result<()> {
    let (flags, set, clear) = match is_read_only {
        true => (libc::AT_RECURSIVE, libc::MOUNT_ATTR_RDONLY, 0),
        false => (0, 0, libc::MOUNT_ATTR_RDONLY),
    };
    let change = libc::mount_attr { attr_set: set, attr_clr: clear, propagation: 0, userns_fd: 0 };
    let (path, size) = (CString::new(point.as_os_str().as_bytes())?, size_of::<libc::mount_attr>());
    // SAFETY: both pointers outlive the call.
    let result = unsafe {
        libc::syscall(libc::SYS_mount_setattr, libc::AT_FDCWD, path.as_ptr(), flags, &raw const change, size)
    };
    Ok(Errno::result(result).map(drop)?)
}
