//! Copies a folder to a real S3 server on this machine (`moto_server`) and back.

use std::fs;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::time::Duration;

/// An S3 server that is stopped when the test ends.
struct Server {
    process: Child,
    port: u16,
}

impl Server {
    fn start() -> Server {
        let free = TcpListener::bind("127.0.0.1:0").and_then(|listener| listener.local_addr());
        let port = free.expect("there is a free port").port();
        let spawn = |program: &Path| {
            let mut server = Command::new(program);
            server.args(["-H", "127.0.0.1", "-p", &port.to_string()]);
            server.stdout(Stdio::null()).stderr(Stdio::null()).spawn()
        };
        let process = spawn(Path::new("moto_server")).or_else(|_| spawn(&install_moto()));
        let process = process.expect("moto_server starts");
        let server = Server { process, port };
        for _ in 0..600 {
            if let Ok(mut connection) = TcpStream::connect(("127.0.0.1", port)) {
                let request = "PUT /sweeps HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
                connection.write_all(request.as_bytes()).expect("the request is sent");
                let mut answer = String::new();
                connection.read_to_string(&mut answer).expect("the response is read");
                assert!(answer.contains("200 OK"), "{answer}");
                return server;
            }
            std::thread::sleep(Duration::from_millis(100));
        }
        panic!("moto did not start within a minute");
    }

    fn copy(&self, from: &str, to: &str) -> Output {
        let mut command = Command::new(env!("CARGO_BIN_EXE_fencepost-copy"));
        command.args([from, to]).env("AWS_ENDPOINT_URL", format!("http://127.0.0.1:{}", self.port));
        command.env("AWS_ALLOW_HTTP", "true").env("AWS_REGION", "us-east-1");
        command.env("AWS_ACCESS_KEY_ID", "nobody").env("AWS_SECRET_ACCESS_KEY", "nothing");
        command.output().expect("fencepost-copy starts")
    }
}

/// Installs the server for these tests only, and returns its path.
fn install_moto() -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("moto");
    let run = |program: &Path, args: &[&str]| {
        let status = Command::new(program).args(args).stdout(Stdio::null()).status();
        assert!(status.is_ok_and(|status| status.success()), "{} {args:?} failed", program.display());
    };
    run(Path::new("python3"), &["-m", "venv", folder.to_str().expect("the path is UTF-8")]);
    run(&folder.join("bin/pip"), &["install", "--quiet", "--no-compile", "moto[s3]", "flask", "flask-cors"]);
    folder.join("bin/moto_server")
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

#[test]
fn a_folder_comes_back_as_it_was() {
    let folder = tempfile::tempdir().expect("a folder");
    let place = |name: &str| folder.path().join(name).to_str().expect("the path is UTF-8").to_owned();
    let large: Vec<u8> = (0..12_000_000_u32).map(|number| (number % 251) as u8).collect();
    let files = [
        ("part-1/run.json", b"{}".as_slice()),
        ("part-1/runs.jsonl", &large),
        ("part-1/cases/a b.ünï@0/plan.json", b""),
    ];
    for (name, bytes) in files {
        let path = folder.path().join("parts").join(name);
        fs::create_dir_all(path.parent().expect("a folder")).expect("a folder");
        fs::write(path, bytes).expect("written");
    }
    let server = Server::start();
    let url = "s3://sweeps/of/today";
    for (from, to) in [(place("parts").as_str(), url), (url, &place("back"))] {
        let output = server.copy(from, to);
        let text = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success() && text.contains("Copied 3 files"), "{text}");
    }
    for (name, bytes) in files {
        assert!(fs::read(Path::new(&place("back")).join(name)).expect("downloaded") == bytes, "{name}");
    }
    for (from, error) in [("s3://sweeps/none", "there is nothing"), ("s3://other/of", "NoSuchBucket")] {
        let output = server.copy(from, &place("none"));
        let text = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.code() == Some(254) && text.contains(error), "{text}");
        assert!(!Path::new(&place("none")).exists());
    }
}
