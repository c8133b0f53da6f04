//! Runs three etcd members as machines of a cluster, and prints how fast virtual time passes.
//!
//! Arguments: the virtual seconds, and `dead` to kill the leader after 3 s. With `LOG` set, it prints all lines.

#[cfg(unix)]
#[path = "../tests/it/cluster/world.rs"]
mod world;

#[cfg(unix)]
#[expect(clippy::disallowed_types, reason = "it measures real time")]
fn main() {
    use world::{SECOND, World};
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let seconds: u64 = arguments.first().map_or(33, |it| it.parse().expect("the seconds are a number"));
    let began = std::time::Instant::now();
    let mut world = World::new(1, &["m1", "m2", "m3"]);
    (0..3).for_each(|member| world.start(member, &world::etcd(member)));
    world.run_for(3 * SECOND);
    let leader = (0..3).find(|it| world.printed(*it).contains("became leader")).expect("a member leads");
    if arguments.get(1).is_some_and(|it| it == "dead") {
        world.kill(leader);
    }
    world.run_for(seconds.saturating_sub(3) * SECOND);
    let real = began.elapsed().as_secs_f64();
    if std::env::var_os("LOG").is_some() {
        world.history.iter().for_each(|(at, machine, output)| println!("{at} {machine} {output:?}"));
    }
    println!("{seconds} virtual seconds in {real:.2} s: {:.1} times as fast", seconds as f64 / real);
}

#[cfg(not(unix))]
fn main() {}
