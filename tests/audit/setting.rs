//! Draws a lock, its work and one fault of the grid, as people have them. All times are seconds.

use super::locks::{PRESETS, ROWS};
use proptest::bool::weighted;
use proptest::prelude::*;
use proptest::sample::select;
use serde::{Deserialize, Deserializer, Serialize};

pub type Range = (f64, f64);

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub enum Renewal {
    Never,
    Background,
    ByHolder,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub enum Network {
    Default,
    Rack,
    Zones,
    Regions,
}

/// The columns of `four-locks`.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub enum Column {
    CrashHolder,
    Partition,
    Pause,
    Renewal,
    SkewClients,
    Crash,
    Lag,
    PauseLeader,
    SkewServer,
    Split,
}

/// An alias, because serde would otherwise borrow the name from the file.
type LockName = &'static str;

fn lock_name<'de, D: Deserializer<'de>>(file: D) -> Result<LockName, D::Error> {
    Ok(String::deserialize(file)?.leak())
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Setting {
    #[serde(deserialize_with = "lock_name")]
    pub lock: LockName,
    pub lease: f64,
    pub servers: u32,
    pub retries_slowly: bool,
    pub checks_versions: bool,
    pub renewal: Renewal,
    pub renewals_per_lease: f64,
    pub work: Range,
    pub obeys_deadline: bool,
    pub patience: f64,
    pub clients: u32,
    pub network: Network,
    /// `None` for the default, which has a long tail.
    pub latency: Option<Range>,
    /// Whether most messages take a tenth of the longest time, as they do in `compare`.
    pub has_long_tail: bool,
    pub column: Column,
    pub size: Range,
    pub repeats: bool,
    pub length: f64,
    /// Chooses the second question that is asked about this setting.
    pub question: usize,
    /// `None` for a job that updates one row.
    #[serde(default)]
    pub job: Option<OtherJob>,
    /// A fault of another kind beside that of `column`, with its sizes.
    #[serde(default)]
    pub second: Option<(Column, Range)>,
    #[serde(default)]
    pub search_seed: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub enum OtherJob {
    Create,
    Steps,
    Call,
    Repeatable,
    Leader,
}

impl Column {
    pub fn hits_servers(self) -> bool {
        matches!(self, Column::Crash | Column::Lag | Column::PauseLeader | Column::SkewServer | Column::Split)
    }

    /// The kind of its fault, if that has a size and strikes at a time.
    pub fn kind(self) -> Option<&'static str> {
        match self {
            Column::Partition | Column::Renewal | Column::Split => Some("partition"),
            Column::Pause | Column::PauseLeader => Some("pause"),
            Column::Crash => Some("power-cut"),
            Column::SkewServer => Some("jump"),
            Column::CrashHolder | Column::SkewClients | Column::Lag => None,
        }
    }
}

fn leases() -> impl Strategy<Value = f64> {
    prop_oneof![
        12 => select(&[0.2, 0.5, 1.0, 2.0, 3.0][..]),
        20 => select(&[5.0, 10.0, 15.0, 30.0][..]),
        3 => select(&[60.0, 120.0][..]),
        1 => select(&[300.0, 600.0][..]),
    ]
}

fn columns() -> impl Strategy<Value = Column> {
    use Column::*;
    let others = vec![CrashHolder, SkewClients, PauseLeader, Split];
    prop_oneof![2 => Just(Pause), 6 => select(vec![Partition, Renewal, Crash, SkewServer, Lag]), 3 => select(others)]
}

prop_compose! {
    fn any_setting()(
        lock in prop_oneof![7 => select(&ROWS[..]), 3 => select(&PRESETS[..]).prop_map(|(name, _)| name)],
        (lease, servers, clients) in (leases(), 3..=7_u32, prop_oneof![3 => 2..=4_u32, 1 => 5..=10_u32]),
        (retries_slowly, checks_versions, obeys_deadline) in (weighted(0.7), weighted(0.1), weighted(0.3)),
        renewal in select(vec![Renewal::Never, Renewal::Never, Renewal::Background, Renewal::ByHolder]),
        renewals_per_lease in select(vec![2.0, 3.0, 4.0]),
        (work, shortest) in (prop_oneof![9 => 0.02..0.8, 1 => 0.9..1.2], select(vec![0.05, 0.05, 0.5, 1.0])),
        patience in 0..4_usize,
        network in select(vec![Network::Default, Network::Rack, Network::Zones, Network::Regions]),
        (column, repeats, question) in (columns(), weighted(0.2), 0..12_usize),
        (factor, least) in (
            prop_oneof![Just(0.95), Just(1.05), 0.2..0.95, 1.05..1.5, 1.5..3.0],
            select(vec![0.01, 0.01, 0.3, 1.0]),
        ),
    ) -> Setting {
        let work = lease * work * if renewal == Renewal::Never { 1.0 } else { 2.0 };
        let latency = [None, Some((0.0001, 0.0005)), Some((0.001, 0.003)), Some((0.03, 0.08))][network as usize];
        let mut setting = Setting {
            lock, lease, servers, checks_versions, renewal, renewals_per_lease, obeys_deadline, clients, network,
            latency, column, question,
            retries_slowly: retries_slowly && lease >= 10.0,
            work: (work * shortest, work),
            patience: [5.0, 5.0, 1.0, 1.0 + 3.0 * lease][patience],
            repeats: repeats && column != Column::CrashHolder,
            size: (0.0, 0.0),
            length: 0.0,
            has_long_tail: false,
            job: None,
            second: None,
            search_seed: 0,
        };
        let largest = factor * setting.spare().max(lease / 10.0);
        setting.size = (largest * least, largest);
        setting.length = 3.0 + 2.0 * work + lease + largest;
        setting
    }
}

pub fn settings() -> impl Strategy<Value = Setting> {
    any_setting().prop_filter("nobody has this setting", |it| {
        let has_followers = ["redis-failover", "raft", "etcd-mutex", "curator-mutex"].contains(&it.family());
        (it.column != Column::Lag || has_followers)
            && (it.network != Network::Regions || it.lease >= 5.0)
            && (!it.is_preset() || it.lease >= 10.0 && it.renewal != Renewal::ByHolder)
    })
}

/// The same settings, of which some get another kind of job, work for several leases, or a second kind of fault.
pub fn wider_settings() -> impl Strategy<Value = Setting> {
    use OtherJob::*;
    let job = proptest::option::weighted(0.3, select(vec![Create, Steps, Call, Repeatable, Leader]));
    let leases_of_work = proptest::option::weighted(0.4, 1.5..4.0);
    let others = vec![Column::Pause, Column::Renewal, Column::Crash, Column::SkewServer];
    let second = proptest::option::weighted(0.25, (select(others), 0.1..0.8));
    (settings(), job, leases_of_work, second).prop_map(|(mut setting, job, leases_of_work, second)| {
        let is_renewed = setting.renewal != Renewal::Never && !setting.is_preset();
        setting.job = job.filter(|job| !setting.checks_versions && (*job != Leader || is_renewed));
        if let Some(leases) = leases_of_work.filter(|_| is_renewed) {
            let work = setting.lease * leases;
            setting.length += 2.0 * (work - setting.work.1);
            setting.work = (work * setting.work.0 / setting.work.1, work);
        }
        let differs = |(column, _): &(Column, f64)| {
            setting.column.kind().is_some() && setting.column.kind() != column.kind()
        };
        let spare = setting.spare().max(setting.lease / 10.0);
        setting.second =
            second.filter(differs).map(|(column, share)| (column, (spare * share / 10.0, spare * share)));
        setting
    })
}

pub fn time(seconds: f64) -> String {
    format!("'{}us'", (seconds * 1e6).round())
}

fn range((least, most): Range) -> String {
    if least == most { time(most) } else { format!("{{ min = {}, max = {} }}", time(least), time(most)) }
}

impl Setting {
    /// Whether it has one fault, and a job that updates one row. Only then do arithmetic and other commands have an answer.
    pub fn is_plain(&self) -> bool {
        self.job.is_none() && self.second.is_none()
    }

    /// The time between two renewals.
    pub fn interval(&self) -> f64 {
        self.lease / self.renewals_per_lease
    }

    /// The least time that is left of the lease during the work, if messages take no time.
    pub fn spare(&self) -> f64 {
        self.lease
            - if self.renewal == Renewal::Never { self.work.1 } else { self.work.1.min(self.interval()) }
    }

    /// The scenario file. Its only variant is `it`.
    pub fn text(&self) -> String {
        let Setting { clients, obeys_deadline, .. } = self;
        let [length, patience] = [self.length, self.patience].map(time);
        let mut text =
            format!("format = 3\ntitle = 'Drawn'\nseeds = 3\nlength = {length}\nclients.count = {clients}\n");
        let latency = |(least, most): Range| match self.has_long_tail && least < most {
            true => {
                format!("{{ min = {}, mean = {}, max = {} }}", time(least), time(most / 10.0), time(most))
            }
            false => range((least, most)),
        };
        text.extend(self.latency.map(|it| format!("network.latency = {}\n", latency(it))));
        text.extend((self.search_seed > 0).then(|| format!("search.seed = {}\n", self.search_seed)));
        text += &format!("[workload]\nhold = {}\npatience = {patience}\n", range(self.work));
        text += &format!("obeys-deadline = {obeys_deadline}\n");
        if self.renewal == Renewal::ByHolder {
            text += &format!("extend-every = {}\n", time(self.interval()));
        }
        text += match self.job {
            Some(OtherJob::Create) => "use = 'create'\n",
            Some(OtherJob::Steps) => "use = 'transfer'\n",
            Some(OtherJob::Repeatable) => "use = 'repeatable'\n",
            Some(OtherJob::Leader) => "use = 'leader'\n",
            Some(OtherJob::Call) | None => "",
        };
        text += &format!("[variant.it]\n{}", self.lock_keys());
        text.extend((self.job == Some(OtherJob::Call)).then_some("provider = 'none'\n"));
        let second =
            self.second.map(|(column, size)| Setting { column, size, repeats: false, ..self.clone() });
        text.extend([self].into_iter().chain(&second).map(|it| format!("[[fault]]\n{}\n", it.fault())));
        text
    }

    fn fault(&self) -> String {
        let (size, length) = (range(self.size), time(self.length));
        let what = match self.column {
            Column::CrashHolder => "power-cut = { who = 'holder' }".to_owned(),
            Column::Partition => format!("partition = {{ who = 'holder', hold = {size} }}"),
            Column::Pause => format!("pause = {{ who = 'holder', hold = {size} }}"),
            Column::Renewal => format!("partition = {{ who = 'holder', from = 'servers', hold = {size} }}"),
            Column::Crash => format!("power-cut = {{ who = 'server', restart-after = {size} }}"),
            Column::PauseLeader => format!("pause = {{ who = 'server', hold = {size} }}"),
            Column::SkewServer => format!("jump = {{ who = 'server', by = {size} }}"),
            Column::Split => {
                format!("partition = {{ who = 'leader-side', shape = 'two-sides', hold = {size} }}")
            }
            Column::SkewClients => {
                return format!("skew = {{ who = 'clients', by = {} }}", range((-self.size.1, self.size.1)));
            }
            Column::Lag => {
                return format!(
                    "on = {{ event = 'acquired' }}\n\
                     delay = {{ who = 'followers', direction = 'to', by = {size}, hold = {} }}\n[[fault]]\n\
                     on = {{ event = 'acquired', nth = 2, after = '5ms' }}\n\
                     partition = {{ who = 'leader', from = ['followers', 'servers', 'clients'], hold = {length} }}",
                    time(self.lease)
                );
            }
        };
        match self.repeats {
            true => format!("every = {}\n{what}", range((self.length / 4.0, self.length / 2.0))),
            false => format!("at = {}\n{what}", range((0.0, 1.0 + 2.0 * self.work.1))),
        }
    }
}
