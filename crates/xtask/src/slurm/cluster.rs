//! A single-node Slurm cluster with its own folder, ports and key. It shuts down when dropped.

use super::{output_of, wait_until};
use std::fs::{self, File};
use std::io;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::{Child, Command};

pub(super) struct Cluster {
    folder: PathBuf,
    daemons: Vec<Child>,
}

impl Cluster {
    /// Starts the daemons, and waits until the node accepts jobs.
    pub fn start(folder: &Path) -> io::Result<Cluster> {
        let mut cluster = Cluster { folder: folder.to_owned(), daemons: Vec::new() };
        fs::write(folder.join("slurm.conf"), configuration(folder)?)?;
        // Create a private MUNGE key, so that nobody else can submit jobs even if Slurm listens on a public
        // address.
        output_of(cluster.command("mungekey").args(["--create", "--keyfile=munge.key"]))?;
        let files = ["socket", "key-file", "pid-file", "seed-file"].map(|option| {
            format!("--{option}={}/munge.{}", folder.display(), option.trim_end_matches("-file"))
        });
        // Without `--force`, `munged` refuses a socket that other users cannot reach.
        cluster.spawn(cluster.command("munged").args(["--foreground", "--force"]).args(files))?;
        wait_until("munged listens", || Ok(folder.join("munge.socket").exists()))?;
        cluster.spawn(cluster.command("slurmctld").arg("-D"))?;
        cluster.spawn(cluster.command("slurmd").args(["-D", "-N", "node"]))?;
        wait_until("the node is idle", || {
            cluster.check_daemons()?;
            Ok(output_of(cluster.command("sinfo").args(["-h", "-o", "%T"]))
                .is_ok_and(|state| state == "idle"))
        })?;
        Ok(cluster)
    }

    /// A command that runs in the cluster's folder, and talks to this cluster only.
    pub fn command(&self, program: impl AsRef<Path>) -> Command {
        let mut command = Command::new(program.as_ref());
        command.current_dir(&self.folder).env("SLURM_CONF", self.folder.join("slurm.conf"));
        command
    }

    pub fn wait_for_jobs(&self) -> io::Result<()> {
        wait_until("all jobs have ended", || Ok(output_of(self.command("squeue").arg("-h"))?.is_empty()))
    }

    fn spawn(&mut self, command: &mut Command) -> io::Result<()> {
        let log = File::options().create(true).append(true).open(self.folder.join("daemons.log"))?;
        self.daemons.push(command.stdout(log.try_clone()?).stderr(log).spawn()?);
        Ok(())
    }

    fn check_daemons(&mut self) -> io::Result<()> {
        for daemon in &mut self.daemons {
            if daemon.try_wait()?.is_some() {
                let log = fs::read_to_string(self.folder.join("daemons.log"))?;
                return Err(io::Error::other(format!("a daemon has ended:\n{log}")));
            }
        }
        Ok(())
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        // Cancel all jobs first, or they would outlive the daemons.
        if output_of(self.command("scancel").arg("--partition=private")).is_ok() {
            let _ = self.wait_for_jobs();
        }
        for daemon in self.daemons.iter_mut().rev() {
            let _ = daemon.kill();
            let _ = daemon.wait();
        }
    }
}

/// The text of `slurm.conf`. It uses no control groups, so that it works in a container.
fn configuration(folder: &Path) -> io::Result<String> {
    let listeners = [TcpListener::bind("127.0.0.1:0")?, TcpListener::bind("127.0.0.1:0")?];
    let (controller, node) = (listeners[0].local_addr()?.port(), listeners[1].local_addr()?.port());
    let user = output_of(Command::new("id").arg("-un"))?;
    let folder = folder.display();
    Ok(format!(
        "ClusterName=private
SlurmctldHost=localhost(127.0.0.1)
SlurmctldPort={controller}
SlurmdPort={node}
CommunicationParameters=NoCtldInAddrAny,NoInAddrAny
SlurmUser={user}
SlurmdUser={user}
AuthInfo=socket={folder}/munge.socket
StateSaveLocation={folder}/state
SlurmdSpoolDir={folder}/spool
SlurmctldPidFile={folder}/slurmctld.pid
SlurmdPidFile={folder}/slurmd.pid
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
MpiDefault=none
SlurmdParameters=config_overrides
NodeName=node NodeHostname=localhost NodeAddr=127.0.0.1 CPUs=2
PartitionName=private Nodes=node Default=YES
"
    ))
}
