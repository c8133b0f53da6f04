//! Answers DNS queries with a loopback address for each name, and maps these addresses back to names.

use simple_dns::rdata::RData;
use simple_dns::{CLASS, Packet, PacketFlag, QTYPE, ResourceRecord, TYPE};
use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// The addresses for names are those of 127.64.0.0/10.
const FIRST_ADDRESS: u32 = Ipv4Addr::new(127, 64, 0, 0).to_bits();
const ADDRESSES: u32 = 1 << 22;
const TIME_TO_LIVE: u32 = 3600;

/// The names that a program has resolved.
#[derive(Debug)]
pub(in crate::tracer) struct Names {
    /// The name of the program's machine in a cluster; `None` for other programs.
    pub own: Option<String>,
    /// The machines of the cluster.
    machines: BTreeMap<String, Ipv4Addr>,
    by_address: BTreeMap<IpAddr, String>,
    /// The domain that resolvers on this machine append first to a short name, with a leading dot.
    search_domain: Option<String>,
}

impl Names {
    pub fn new() -> Names {
        let settings = std::fs::read_to_string("/etc/resolv.conf").unwrap_or_default();
        let search_domain = settings.lines().rev().find_map(|line| {
            let mut words = line.split_whitespace();
            let domain = matches!(words.next()?, "search" | "domain").then(|| words.next())??;
            Some(format!(".{}", domain.trim_matches('.').to_lowercase()))
        });
        Names { own: None, machines: BTreeMap::new(), by_address: BTreeMap::new(), search_domain }
    }

    /// Adds a machine of the cluster.
    pub fn add(&mut self, name: &str, address: Ipv4Addr) {
        self.machines.insert(name.to_lowercase(), address);
        self.by_address.insert(address.into(), name.to_owned());
    }

    /// The address of the program's machine in a cluster; `None` for other programs.
    pub fn own_address(&self) -> Option<Ipv4Addr> {
        self.machines.get(&self.own.as_ref()?.to_lowercase()).copied()
    }

    pub fn is_other_machine(&self, address: Ipv4Addr) -> bool {
        self.machines.values().any(|it| *it == address) && self.own_address() != Some(address)
    }

    /// Whether the address stands for the name of another host.
    pub fn is_foreign(&self, address: IpAddr) -> bool {
        self.by_address.contains_key(&address) && !self.is_localhost(address)
    }

    /// The reply to a query, which has only A records. `None` if the bytes are no query.
    pub fn answer(&mut self, query: &[u8]) -> Option<Vec<u8>> {
        let query = Packet::parse(query)
            .ok()
            .filter(|it| !it.has_flags(PacketFlag::RESPONSE) && it.questions.len() == 1)?;
        let mut reply = Packet::new_reply(query.id());
        reply.set_flags(
            PacketFlag::AUTHORITATIVE_ANSWER
                | PacketFlag::RECURSION_DESIRED
                | PacketFlag::RECURSION_AVAILABLE,
        );
        for question in query.questions.iter().filter(|it| it.qtype == QTYPE::TYPE(TYPE::A)) {
            let address = RData::A(self.address_of(&question.qname.to_string()).into());
            reply.answers.push(ResourceRecord::new(question.qname.clone(), CLASS::IN, TIME_TO_LIVE, address));
        }
        reply.questions = query.questions;
        reply.build_bytes_vec_compressed().ok()
    }

    /// Derives the address from the name (FNV-1a), so that it is the same in each program and each run.
    fn address_of(&mut self, name: &str) -> Ipv4Addr {
        let name = name.to_lowercase();
        let name = self.search_domain.as_ref().and_then(|it| name.strip_suffix(it)).unwrap_or(&name);
        if let Some(address) = self.machines.get(name) {
            return *address;
        }
        let mut hash =
            name.bytes().fold(0x811c_9dc5_u32, |it, byte| (it ^ u32::from(byte)).wrapping_mul(0x0100_0193));
        loop {
            // Leave out the last address of each block of 256 and the first, which some programs reject.
            let address = Ipv4Addr::from_bits(FIRST_ADDRESS + hash % ADDRESSES);
            let is_usable = !matches!(address.octets()[3], 0 | 255);
            if is_usable && self.by_address.entry(address.into()).or_insert_with(|| name.to_owned()) == name {
                return address;
            }
            hash = hash.wrapping_add(1);
        }
    }

    /// The name that was resolved to this address, or else the address as text.
    pub fn host(&self, address: IpAddr) -> String {
        self.by_address.get(&address).cloned().unwrap_or_else(|| address.to_string())
    }

    /// Whether the address stands for `localhost`, or for the machine's own name.
    pub fn is_localhost(&self, address: IpAddr) -> bool {
        let Some(name) = self.by_address.get(&address) else {
            return address.is_unspecified()
                || address == Ipv4Addr::LOCALHOST
                || address == Ipv6Addr::LOCALHOST;
        };
        let own_name = match &self.own {
            Some(name) => name.into(),
            None => nix::unistd::gethostname().unwrap_or_default(),
        };
        name.rsplit('.').next() == Some("localhost") || own_name.eq_ignore_ascii_case(name)
    }

    /// Whether the program means its own machine by this address.
    pub fn is_this_machine(&self, address: IpAddr) -> bool {
        if self.by_address.contains_key(&address) {
            return self.is_localhost(address);
        }
        let interfaces = || nix::ifaddrs::getifaddrs().into_iter().flatten().filter_map(|it| it.address);
        address.is_loopback()
            || address.is_unspecified()
            || interfaces().any(|it| match address {
                IpAddr::V4(address) => it.as_sockaddr_in().is_some_and(|it| it.ip() == address),
                IpAddr::V6(address) => it.as_sockaddr_in6().is_some_and(|it| it.ip() == address),
            })
    }
}
