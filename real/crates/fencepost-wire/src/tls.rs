//! Ends the TLS connections of a program, with certificates from a temporary authority.

use base64::prelude::{BASE64_STANDARD, Engine};
use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose,
};
use rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer};
use rustls::server::{Accepted, Acceptor, NoServerSessionStorage};
use rustls::{ServerConfig, ServerConnection};
use sha1::{Digest, Sha1};
use std::collections::BTreeMap;
use std::error::Error;
use std::ffi::OsString;
use std::io::{self, Read, Write};
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};
use std::{fmt, mem};

/// A certificate authority whose key exists only in memory. Its clones share their certificates.
#[derive(Clone)]
pub struct Authority(Arc<Shared>);

struct Shared {
    issuer: Issuer<'static, KeyPair>,
    certificate: CertificateDer<'static>,
    pem: String,
    /// The settings for each host name, with its certificate.
    configs: Mutex<BTreeMap<String, ServerConfig>>,
}

impl fmt::Debug for Authority {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Authority").finish_non_exhaustive()
    }
}

impl Authority {
    pub fn new() -> io::Result<Self> {
        let mut params = params("fencepost temporary authority", &[]).map_err(io::Error::other)?;
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        let key = KeyPair::generate().map_err(io::Error::other)?;
        let certificate = params.self_signed(&key).map_err(io::Error::other)?.der().clone();
        let (issuer, pem) = (Issuer::new(params, key), pem(&certificate));
        Ok(Self(Arc::new(Shared { issuer, certificate, pem, configs: Mutex::default() })))
    }

    pub fn certificate_pem(&self) -> &str {
        &self.0.pem
    }

    /// Returns a JKS trust store with the certificate. Java reads it without a password, or with `changeit`.
    pub fn trust_store(&self) -> Vec<u8> {
        let certificate = &self.0.certificate;
        // The magic number, the version, the number of entries, and the tag of a trusted certificate.
        let mut store = [0xFEED_FEED_u32, 2, 1, 2].map(u32::to_be_bytes).concat();
        // The alias, the creation time, and the type of the certificate.
        store.extend(b"\0\x09fencepost\0\0\0\0\0\0\0\0\0\x05X.509");
        store.extend((certificate.len() as u32).to_be_bytes());
        store.extend(certificate.iter());
        let password: Vec<u8> = "changeit".encode_utf16().flat_map(u16::to_be_bytes).collect();
        // The format prescribes this phrase.
        store.extend(Sha1::digest([&password[..], b"Mighty Aphrodite", &store].concat()));
        store
    }

    /// Begins the server's side of a connection. The certificate is for the SNI name, or else for `host`.
    pub fn accept(&self, host: &str) -> TlsConnection {
        let host = host.trim_matches(['[', ']']).to_owned();
        let state = State::Hello(Box::default());
        TlsConnection { authority: self.clone(), host, state, early: Vec::new(), alert: Vec::new() }
    }

    fn config(&self, name: &str) -> Result<ServerConfig, Box<dyn Error>> {
        let mut configs = self.0.configs.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(config) = configs.get(name) {
            return Ok(config.clone());
        }
        let mut names = vec!["localhost", "127.0.0.1", "::1"];
        if !name.is_empty() && !names.contains(&name) {
            names.insert(0, name);
        }
        let mut params = params("fencepost", &names)?;
        params.is_ca = IsCa::ExplicitNoCa;
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
        params.use_authority_key_identifier_extension = true;
        let key = KeyPair::generate()?;
        let chain = vec![params.signed_by(&key, &self.0.issuer)?.der().clone()];
        #[allow(deprecated, reason = "ring lacks post-quantum algorithms, which a local test does not need")]
        let provider = rustls::crypto::ring::default_provider();
        let mut config = ServerConfig::builder_with_provider(provider.into())
            .with_safe_default_protocol_versions()?
            .with_no_client_auth()
            .with_single_cert(chain, PrivatePkcs8KeyDer::from(key.serialize_der()).into())?;
        // A resumed session would make one run depend on the run before it.
        config.send_tls13_tickets = 0;
        config.session_storage = Arc::new(NoServerSessionStorage {});
        configs.insert(name.to_owned(), config.clone());
        Ok(config)
    }
}

/// The settings of a certificate. It is valid for decades, because programs see a virtual date.
fn params(common_name: &str, hosts: &[&str]) -> Result<CertificateParams, rcgen::Error> {
    let mut params = CertificateParams::new(hosts.iter().map(|host| (*host).to_owned()).collect::<Vec<_>>())?;
    params.distinguished_name.push(DnType::CommonName, common_name);
    params.not_before = rcgen::date_time_ymd(2020, 1, 1);
    params.not_after = rcgen::date_time_ymd(2099, 12, 31);
    Ok(params)
}

fn pem(certificate: &[u8]) -> String {
    let mut text = "-----BEGIN CERTIFICATE-----\n".to_owned();
    for line in certificate.chunks(48) {
        text += &(BASE64_STANDARD.encode(line) + "\n");
    }
    text + "-----END CERTIFICATE-----\n"
}

/// The server's side of one TLS connection. The caller moves the bytes.
#[derive(Debug)]
pub struct TlsConnection {
    authority: Authority,
    host: String,
    state: State,
    /// Plain text that was sent before the client's first message was complete.
    early: Vec<u8>,
    /// The alert that rejects the client's first message.
    alert: Vec<u8>,
}

enum State {
    Hello(Box<Acceptor>),
    Open(Box<ServerConnection>),
}

impl fmt::Debug for State {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if matches!(self, Self::Hello(_)) { "Hello" } else { "Open" })
    }
}

impl TlsConnection {
    /// Takes bytes from the program, and returns their plain text, or the reason why the connection failed.
    pub fn receive(&mut self, bytes: &[u8]) -> Result<Vec<u8>, String> {
        self.decrypt(bytes).map_err(|error| error.to_string())
    }

    fn decrypt(&mut self, mut bytes: &[u8]) -> Result<Vec<u8>, Box<dyn Error>> {
        let mut plain = Vec::new();
        while !bytes.is_empty() {
            match &mut self.state {
                State::Hello(acceptor) => {
                    acceptor.read_tls(&mut bytes)?;
                    match acceptor.accept() {
                        Ok(None) => {}
                        Ok(Some(accepted)) => self.open(accepted)?,
                        Err((error, mut alert)) => {
                            alert.write_all(&mut self.alert)?;
                            return Err(error.into());
                        }
                    }
                }
                State::Open(connection) => {
                    // Nothing is read after the client has closed its side.
                    if connection.read_tls(&mut bytes)? == 0 {
                        break;
                    }
                }
            }
            if let State::Open(connection) = &mut self.state {
                let start = plain.len();
                plain.resize(start + connection.process_new_packets()?.plaintext_bytes_to_read(), 0);
                connection.reader().read_exact(&mut plain[start..])?;
            }
        }
        Ok(plain)
    }

    fn open(&mut self, accepted: Accepted) -> Result<(), Box<dyn Error>> {
        let hello = accepted.client_hello();
        let mut config = self.authority.config(hello.server_name().unwrap_or(&self.host))?;
        let offered = hello.alpn().into_iter().flatten();
        let is_spoken = |name: &&[u8]| matches!(*name, b"http/1.1" | b"postgresql");
        config.alpn_protocols = offered.filter(is_spoken).map(<[u8]>::to_vec).collect();
        let mut connection = match accepted.into_connection(config.into()) {
            Ok(connection) => connection,
            Err((error, mut alert)) => {
                alert.write_all(&mut self.alert)?;
                return Err(error.into());
            }
        };
        connection.set_buffer_limit(None);
        connection.writer().write_all(&mem::take(&mut self.early))?;
        self.state = State::Open(connection.into());
        Ok(())
    }

    /// Encrypts bytes for the program. They are kept until the handshake has ended.
    pub fn send(&mut self, plain: &[u8]) {
        match &mut self.state {
            State::Hello(_) => self.early.extend(plain),
            // The buffer has no limit, so writing cannot fail.
            State::Open(connection) => drop(connection.writer().write_all(plain)),
        }
    }

    /// Announces the end of the connection. Without this, some clients report that the data was cut off.
    pub fn close(&mut self) {
        if let State::Open(connection) = &mut self.state {
            connection.send_close_notify();
        }
    }

    /// Returns the bytes that the program has to get now. After an error, they are the alert.
    pub fn take_output(&mut self) -> Vec<u8> {
        let mut output = mem::take(&mut self.alert);
        if let State::Open(connection) = &mut self.state {
            while connection.write_tls(&mut output).is_ok_and(|written| written > 0) {}
        }
        output
    }

    pub fn is_established(&self) -> bool {
        matches!(&self.state, State::Open(connection) if !connection.is_handshaking())
    }
}

/// Whether the first bytes of a connection begin a TLS handshake.
pub fn is_handshake(first_bytes: &[u8]) -> bool {
    matches!(first_bytes, [0x16] | [0x16, 3, ..])
}

/// The environment that makes runtimes trust an authority, given the files with its certificate.
pub fn trust_variables(pem: &Path, trust_store: &Path) -> Vec<(OsString, OsString)> {
    let names = [
        "SSL_CERT_FILE",
        "REQUESTS_CA_BUNDLE",
        "CURL_CA_BUNDLE",
        "NODE_EXTRA_CA_CERTS",
        "AWS_CA_BUNDLE",
        "DENO_CERT",
        "GIT_SSL_CAINFO",
        "GRPC_DEFAULT_SSL_ROOTS_FILE_PATH",
        "HTTPLIB2_CA_CERTS",
        "PERL_LWP_SSL_CA_FILE",
        "PGSSLROOTCERT",
    ];
    let mut java = OsString::from("-Djavax.net.ssl.trustStoreType=JKS \"-Djavax.net.ssl.trustStore=");
    java.extend([trust_store.as_os_str(), "\"".as_ref()]);
    names
        .into_iter()
        .map(|name| (name.into(), pem.into()))
        .chain([("JDK_JAVA_OPTIONS".into(), java)])
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustls::{ClientConfig, ClientConnection, RootCertStore, version};

    fn client(
        trusted: &Authority,
        name: &'static str,
        version: &'static rustls::SupportedProtocolVersion,
    ) -> ClientConnection {
        let mut roots = RootCertStore::empty();
        roots.add(trusted.0.certificate.clone()).unwrap();
        let config =
            ClientConfig::builder_with_provider(trusted.config("").unwrap().crypto_provider().clone());
        let mut config = config
            .with_protocol_versions(&[version])
            .unwrap()
            .with_root_certificates(roots)
            .with_no_client_auth();
        config.alpn_protocols = vec![b"h2".to_vec()];
        ClientConnection::new(config.into(), name.try_into().unwrap()).unwrap()
    }

    /// Sends `ping` in small parts, and returns the plain text that the server and the client have got.
    fn talk(mut client: ClientConnection, server: &mut TlsConnection) -> Result<[Vec<u8>; 2], String> {
        let [mut heard, mut answered] = [Vec::new(), Vec::new()];
        client.writer().write_all(b"ping").unwrap();
        for _ in 0..4 {
            let mut bytes = Vec::new();
            client.write_tls(&mut bytes).unwrap();
            for part in bytes.chunks(7) {
                heard.extend(server.receive(part)?);
            }
            for mut part in server.take_output().chunks(1000) {
                if client.read_tls(&mut part).is_err() || client.process_new_packets().is_err() {
                    break;
                }
                client.reader().read_to_end(&mut answered).ok();
            }
        }
        Ok([heard, answered])
    }

    #[test]
    fn a_client_that_trusts_the_authority_exchanges_data() {
        let authority = Authority::new().unwrap();
        for name in ["api.example.com", "192.0.2.1", "127.0.0.1"] {
            for version in [&version::TLS12, &version::TLS13] {
                let (mut server, large) = (authority.accept("192.0.2.1"), vec![7; 200_000]);
                server.send(&large);
                assert!(
                    talk(client(&authority, name, version), &mut server) == Ok([b"ping".to_vec(), large])
                );
                assert!(server.is_established());
            }
        }
    }

    #[test]
    fn a_failed_handshake_gives_its_reason() {
        let [ours, other] = [(); 2].map(|()| Authority::new().unwrap());
        let reason = talk(client(&other, "localhost", &version::TLS12), &mut ours.accept("")).unwrap_err();
        assert!(reason.contains("alert"), "{reason}");
        assert!(ours.accept("").receive(b"GET / HTTP/1.1\r\n\r\n").is_err());
    }
}
