//! A server on loopback with fixed answers.

use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpListener;

/// Starts a primary that is its own sentinel, and returns its URL. It answers `SET` with `to_set`, and scripts and
/// `WAIT` with `to_others`.
pub async fn mock(to_set: &'static str, to_others: &'static str) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let mut lines = BufReader::new(stream).lines();
            tokio::spawn(async move {
                while let Ok(Some(line)) = lines.next_line().await {
                    let reply = match line.as_str() {
                        "PING" => "+PONG",
                        "ROLE" => "*1\r\n$6\r\nmaster",
                        "SENTINEL" => &format!("*2\r\n+127.0.0.1\r\n+{port}"),
                        "SET" => to_set,
                        "EVALSHA" | "WAIT" => to_others,
                        _ => continue,
                    };
                    lines.get_mut().write_all(format!("{reply}\r\n").as_bytes()).await.ok();
                }
            });
        }
    });
    format!("redis://127.0.0.1:{port}")
}
