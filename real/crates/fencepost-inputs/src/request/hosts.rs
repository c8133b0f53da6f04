//! Picks the requests to the service from all that a browser has sent.

use super::message::{header, media_type};
use fencepost_wire::http::Exchange;
use std::net::IpAddr;

/// Keeps the requests to one service. That is a local one, or else one on the site of the first page. If there
/// are several, such as a front end and its API, it is the one that gets the writing requests.
pub(super) fn of_service(mut all: Vec<Exchange>) -> Result<Vec<Exchange>, String> {
    let with_host = || all.iter().filter(|exchange| exchange.host.is_some());
    let Some(page) = with_host().find(|it| is_page(it)).or(with_host().next()) else { return Ok(all) };
    let local: Vec<&Exchange> = with_host().filter(|it| is_local(name(it))).collect();
    let on_site: Vec<&Exchange> = with_host().filter(|it| site(name(it)) == site(name(page))).collect();
    let written = [&local, &on_site].map(|exchanges| written_services(exchanges.iter().copied()));
    let service = match written.iter().find(|services| !services.is_empty()).map(Vec::as_slice) {
        Some([only]) => only.clone(),
        Some(several) => {
            return Err(format!(
                "it has writing requests to {}, but a session is for one service; keep only the requests to one \
                 of them",
                several.join(" and ")
            ));
        }
        None => {
            let first = local.iter().find(|it| is_page(it)).or(local.first()).unwrap_or(&page);
            let others = written_services(with_host());
            if !others.is_empty() && !all.iter().any(|it| it.host.is_none() && may_write(it)) {
                return Err(format!(
                    "its writing requests go to {}, and none to {}; keep only the requests to your service",
                    others.join(" and "),
                    service(first)
                ));
            }
            service(first)
        }
    };
    all.retain(|exchange| exchange.host.is_none() || self::service(exchange) == service);
    Ok(all)
}

pub(super) fn may_write(exchange: &Exchange) -> bool {
    !["GET", "HEAD", "OPTIONS"].contains(&exchange.request.method.as_str())
}

fn written_services<'a>(exchanges: impl Iterator<Item = &'a Exchange>) -> Vec<String> {
    let mut services: Vec<String> = exchanges.filter(|it| may_write(it)).map(service).collect();
    services.sort();
    services.dedup();
    services
}

fn is_page(exchange: &Exchange) -> bool {
    match &exchange.response {
        Some(response) => response.status < 300 && media_type(&response.headers) == "text/html",
        None => header(&exchange.request.headers, "accept").is_some_and(|it| it.starts_with("text/html")),
    }
}

/// The host and the port, with one name for all local hosts.
fn service(exchange: &Exchange) -> String {
    let (host, name) = (exchange.host.as_deref().unwrap_or_default(), name(exchange));
    if is_local(name) { format!("localhost{}", &host[name.len()..]) } else { host.to_ascii_lowercase() }
}

/// The host without its port.
fn name(exchange: &Exchange) -> &str {
    let host = exchange.host.as_deref().unwrap_or_default();
    host.rsplit_once(':').filter(|(_, port)| !port.ends_with(']')).map_or(host, |(name, _)| name)
}

fn address(name: &str) -> Option<IpAddr> {
    name.trim_matches(['[', ']']).parse().ok()
}

fn is_local(name: &str) -> bool {
    name.rsplit('.').next().is_some_and(|last| last.eq_ignore_ascii_case("localhost"))
        || address(name).is_some_and(|it| it.is_loopback() || it.is_unspecified())
}

/// The domain that the owner of a host has registered, such as `shop.com` or `shop.co.uk`.
fn site(name: &str) -> String {
    let labels: Vec<&str> = name.rsplit('.').collect();
    let count = match labels[..] {
        _ if address(name).is_some() => labels.len(),
        [country, "ac" | "co" | "com" | "edu" | "gov" | "net" | "org", _, ..] if country.len() == 2 => 3,
        _ => labels.len().min(2),
    };
    labels[..count].join(".").to_ascii_lowercase()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::request::message::Url;

    /// The hosts that are kept of requests such as `GET a.test`. `PAGE` is a `GET` of a document.
    fn kept(requests: &str) -> Result<String, String> {
        let exchange = |request: &str| {
            let (method, url) = request.split_once(' ').unwrap();
            let accept = (method == "PAGE").then(|| ("Accept".to_owned(), "text/html".to_owned()));
            Url::read(url)?.exchange(&method.replace("PAGE", "GET"), Vec::from_iter(accept), Vec::new())
        };
        let kept = of_service(requests.split(", ").map(exchange).collect::<Result<_, _>>()?)?;
        Ok(kept.into_iter().map(|it| it.host.unwrap_or_default()).collect::<Vec<_>>().join(" "))
    }

    #[test]
    fn the_service_is_the_local_host_or_the_site_that_is_written_to() {
        for (requests, hosts) in [
            ("PAGE login.test, POST login.test, GET [::1]:8, POST localhost:8", "[::1]:8 localhost:8"),
            ("PAGE localhost:3, GET localhost:8, PUT localhost:8", "localhost:8 localhost:8"),
            ("GET cdn.test, PAGE shop.test, POST ads.test, POST shop.test", "shop.test shop.test"),
            ("PAGE shop.co.uk, POST ads.co.uk, POST api.shop.co.uk, GET localhost:1", "api.shop.co.uk"),
            ("GET cdn.test, PAGE shop.test", "shop.test"),
        ] {
            assert_eq!(kept(requests).unwrap(), hosts, "{requests}");
        }
    }

    #[test]
    fn writing_requests_to_a_neighbour_do_not_vanish() {
        for (requests, cause) in [
            ("POST localhost:1, POST 127.0.0.1:2", "localhost:1 and localhost:2"),
            ("PAGE shop.test, POST shop.test, POST api.shop.test", "api.shop.test and shop.test"),
            ("PAGE localhost:3, POST api.test", "go to api.test, and none to localhost:3"),
        ] {
            assert!(kept(requests).unwrap_err().contains(cause), "{requests}");
        }
    }
}
