//! A real system as a lock of the catalogue.

use crate::descriptor::{MAX_SYSTEMS, descriptor};
use crate::file::{FileMistake, SystemFile, mistake};
use crate::install::{Installed, install};
use crate::prepare::PreparedFolders;
use crate::promises;
use crate::run::Run;
use crate::shipped;
use fencepost_lock::AnyLock;
use fencepost_model::{Descriptor, Plan, Roster, Span};
use fencepost_sim::{
    ClientContext, NoProjection, NotStarted, Projection, RealRun, Server, SimSystem, StatedPromises,
};
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::OnceLock;

/// The programs that a system file names.
pub struct RealSystem {
    pub(crate) file: SystemFile,
    /// The folder of the file, in which its commands run.
    pub(crate) folder: PathBuf,
    is_shipped: bool,
    pub(crate) settle: Span,
    pub(crate) prepared: PreparedFolders,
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
        Ok(RealSystem { file, folder, is_shipped: false, settle, prepared, descriptor, stated, installed })
    }

    /// Marks a system as one of [`SHIPPED_SYSTEMS`](crate::SHIPPED_SYSTEMS). Its first run writes their files below its folder.
    #[must_use]
    pub fn shipped(self) -> RealSystem {
        RealSystem { folder: shipped::folder_in(&self.folder), is_shipped: true, ..self }
    }

    /// At the first call, looks for the programs that the system needs, and runs the command `build`.
    pub(crate) fn install(&self) -> Installed {
        self.installed.get_or_init(|| install(&self.file, &self.folder, self.is_shipped)).clone()
    }
}

impl SimSystem for RealSystem {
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
        Run::start(self, plan, roster).map(Some)
    }
}
