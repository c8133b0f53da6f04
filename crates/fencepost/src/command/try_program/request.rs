//! Chooses the work of each copy from `--request` and `--send`.

use super::options::Options;
use super::test_setup::shell;
use fencepost_inputs::request::request;
use fencepost_sweep::Refused;
use fencepost_try::testbed::Work;

const EXAMPLE: &str = "a request looks like `POST /buy`, or `POST /buy -H 'Cookie: user=1' -d item=7`";

/// The work of each copy. The requests are dealt out in turns.
pub(super) fn work(options: &Options, copies: usize) -> Result<Vec<Work>, Refused> {
    let requests = options.request.iter().map(|text| {
        request(text, &options.header, options.data.as_deref())
            .map(|exchange| Work::of(&exchange))
            .map_err(|why| Refused::bad(format!("`{text}` is not a valid request: {why}"), EXAMPLE))
    });
    let commands = options.send.iter().map(|command| Ok(Work::Send(shell(command))));
    let all = requests.chain(commands).collect::<Result<Vec<_>, _>>()?;
    if let Some(option) = options.first_set(&["header", "data"]).filter(|_| options.request.is_empty()) {
        return Err(Refused::bad(format!("`--{option}` needs `--request`"), EXAMPLE));
    }
    match all.len() {
        0 => Ok(vec![Work::Run; copies]),
        count if count <= copies => Ok(all.into_iter().cycle().take(copies).collect()),
        count => Err(Refused::bad(
            format!("{count} requests need {count} copies"),
            format!("type `--copies {count}`"),
        )),
    }
}
