//! Emulates a single-node Redis Cluster for clients that expect one. The node owns all keys, so an ordinary
//! server can back it.

use std::fmt::Write;

/// The name of the node: 40 hexadecimal digits.
const NODE: &str = "0123456789abcdef0123456789abcdef01234567";

/// The answer to a command about the cluster; `None` for all other commands. Clients find the node
/// on `port` of this machine.
pub fn answer(words: &[Vec<u8>], port: u16) -> Option<Vec<u8>> {
    let word = |index: usize| words.get(index).map(|word| String::from_utf8_lossy(word).to_uppercase());
    let (name, subcommand) = (word(0)?, word(1).unwrap_or_default());
    if matches!(name.as_str(), "READONLY" | "READWRITE" | "ASKING") {
        return Some(b"+OK\r\n".to_vec());
    }
    let host = "127.0.0.1";
    let answer = match subcommand.as_str() {
        _ if name != "CLUSTER" => return None,
        "SLOTS" => format!("*1\r\n*3\r\n:0\r\n:16383\r\n*3\r\n{}:{port}\r\n{}", bulk(host), bulk(NODE)),
        "SHARDS" => {
            let node = ["id", NODE, "ip", host, "endpoint", host, "role", "master", "health", "online"];
            let node = node.iter().fold(String::new(), |node, field| node + &bulk(field));
            let numbers = format!("{}:{port}\r\n{}:0\r\n", bulk("port"), bulk("replication-offset"));
            let slots = format!("{}*2\r\n:0\r\n:16383\r\n", bulk("slots"));
            format!("*1\r\n*4\r\n{slots}{}*1\r\n*14\r\n{node}{numbers}", bulk("nodes"))
        }
        "NODES" => {
            let bus = u32::from(port) + 10_000;
            bulk(&format!("{NODE} {host}:{port}@{bus} myself,master - 0 0 1 connected 0-16383\n"))
        }
        "MYID" => bulk(NODE),
        "INFO" => {
            let mut fields = "cluster_state:ok\r\n".to_owned();
            for field in ["slots_assigned:16384", "slots_ok:16384", "known_nodes:1", "size:1"] {
                let _ = write!(fields, "cluster_{field}\r\n");
            }
            bulk(&fields)
        }
        _ => return None,
    };
    Some(answer.into_bytes())
}

/// Encodes text as a Redis bulk string.
fn bulk(text: &str) -> String {
    format!("${}\r\n{text}\r\n", text.len())
}

#[cfg(test)]
mod tests {
    use super::*;
    use fencepost_wire::redis::frame;

    #[test]
    fn each_answer_is_one_message() {
        for subcommand in ["SLOTS", "shards", "NODES", "MYID", "INFO"] {
            let answer =
                answer(&[b"cluster".to_vec(), subcommand.into()], 7000).expect("the subcommand is supported");
            assert_eq!(frame::length(&answer), Some(answer.len()), "{subcommand}");
        }
        assert_eq!(answer(&[b"GET".to_vec(), b"SLOTS".to_vec()], 7000), None);
    }
}
