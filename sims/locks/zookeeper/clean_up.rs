//! Deletes a node in the background after the call that used it has ended.

use super::client::{Client, ZooKeeperSession};
use crate::shared::polling::{UndoOnDrop, pause_in_background};
use crate::stores::Purpose;
use crate::stores::log::Members;
use crate::stores::zookeeper::{Tree, ZooKeeperAnswer, ZooKeeperCommand};
use fencepost_lock::{Env, Reply};
use std::rc::Rc;
use std::sync::Arc;

/// A znode that an abandoned acquire or a failed release may have left behind.
pub(super) struct UnusedNode<E: Env, P: Members<Tree>> {
    pub client: Rc<Client<E, P>>,
    /// The session in which the client tried to create the znode.
    pub session: Rc<ZooKeeperSession<E, P>>,
    pub parent: Arc<str>,
    /// The random id in the znode's name, by which the client finds it.
    pub id: u64,
}

impl<E: Env, P: Members<Tree>> UnusedNode<E, P> {
    pub fn delete_on_drop(self) -> UndoOnDrop {
        UndoOnDrop::spawning(&self.client.env.clone(), self.delete())
    }

    /// Deletes the leftover znode, and retries until the server answers. Looking it up first also makes the
    /// server reject a create request that is still in flight.
    async fn delete(self) {
        let (client, retry) = (&self.client, self.client.settings.retry);
        loop {
            let until = client.env.mono() + client.settings.call_timeout;
            let (parent, id) = (&self.parent, self.id);
            let find = |request| ZooKeeperCommand::Find { request, parent: parent.clone(), id };
            match client.send(Purpose::Release, &self.session, until, find).await {
                // Delete only this session's znode, because the caller may have recreated it in a new
                // session.
                Reply::Done(ZooKeeperAnswer::Found(Some(node))) if node.owner == self.session.id => {
                    let delete = |request| ZooKeeperCommand::Delete { request, path: node.path.clone() };
                    if let Reply::Done(_) = client.send(Purpose::Release, &self.session, until, delete).await
                    {
                        return;
                    }
                }
                Reply::Done(_) => return,
                _ => {}
            }
            pause_in_background(&client.env, retry).await;
        }
    }
}
