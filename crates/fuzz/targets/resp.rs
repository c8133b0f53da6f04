//! Sends bytes to the Redis model. A zero byte switches to the other of two clients, and lets a second pass.
#![no_main]

use fencepost_model::Wall;
use fencepost_resp::RespServer;

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    let time = |turn: usize| Wall((1_700_000_000 + turn as i64) * 1_000_000_000);
    let mut server = RespServer::new(time(0));
    let clients = [server.connect(), server.connect()];
    for (turn, bytes) in input.split(|byte| *byte == 0).enumerate() {
        server.receive(clients[turn % 2], bytes, time(turn));
        server.next_deadline();
    }
});
