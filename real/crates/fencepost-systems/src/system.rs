//! A real system as a lock of the catalogue.

use crate::descriptor::{MAX_SYSTEMS, descriptor};
use crate::file::{CheckedSystem, FileMistake, SystemFile, mistake};
use crate::install::{Installed, install};
use crate::prepare::PreparedFolders;
use crate::promises;
use crate::run::Run;
use crate::shipped;
use fencepost_lock::AnyLock;
use fencepost_model::{Descriptor, Plan, Roster};
use fencepost_sim::{
    ClientContext, NoProjection, NotStarted, Projection, RealRun, Server, SimSystem, StatedPromises,
};
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::OnceLock;

/// The programs that a system file names.
pub struct RealSystem {
    checked: CheckedSystem,
    is_shipped: bool,
    prepared: PreparedFolders,
    descriptor: Descriptor,
    stated: StatedPromises,
    installed: OnceLock<Installed>,
}

impl RealSystem {
    /// Checks the file. Nothing is started before the first run.
    pub fn new(name: &str, folder: PathBuf, file: SystemFile) -> Result<RealSystem, FileMistake> {
        file.check()?;
        let too_many =
            || mistake(&file.client, format!("there are more than {MAX_SYSTEMS} systems"), "remove some");
        let (settle, stated) = (file.settle()?, promises::read(&file)?);
        let descriptor = descriptor(name, &file, &stated).ok_or_else(too_many)?;
        let (prepared, installed) = Default::default();
        Ok(RealSystem {
            checked: CheckedSystem { file, folder, settle, client: stated.client.clone() },
            is_shipped: false,
            prepared,
            descriptor,
            stated,
            installed,
        })
    }

    /// Marks a system as one of [`SHIPPED_SYSTEMS`](crate::SHIPPED_SYSTEMS). Its first run writes their files below its folder.
    #[must_use]
    pub fn shipped(mut self) -> RealSystem {
        self.checked.folder = shipped::folder_in(&self.checked.folder);
        RealSystem { is_shipped: true, ..self }
    }

    /// At the first call, looks for the programs that the system needs, and runs the command `build`.
    fn install(&self) -> Installed {
        self.installed
            .get_or_init(|| install(&self.checked.file, &self.checked.folder, self.is_shipped))
            .clone()
    }
}

impl SimSystem for RealSystem {
    fn kind(&self) -> fencepost_model::LockKind {
        fencepost_model::LockKind::Real
    }

    fn descriptor(&self) -> Descriptor {
        self.descriptor
    }

    fn server(&self, _: &Plan, _: usize) -> Box<dyn Server> {
        unreachable!("the programs replace the servers")
    }

    fn lock(&self, _: ClientContext) -> Rc<dyn AnyLock> {
        unreachable!("the programs replace the lock")
    }

    fn projection(&self, _: &Plan, _: &Roster) -> Box<dyn Projection> {
        Box::new(NoProjection)
    }

    fn stated_promises(&self) -> StatedPromises {
        self.stated.clone()
    }

    fn start_programs(&self, plan: &Plan, roster: &Roster) -> Result<Option<Box<dyn RealRun>>, NotStarted> {
        self.install().map_err(|reason| NotStarted::new(reason, Vec::new()))?;
        Run::start(&self.checked, &self.prepared, plan, roster).map(Some)
    }
}
