//! Selects the environment variables that configure an object store.

use std::ffi::OsString;

/// `object_store` also accepts the names without these prefixes. But `TOKEN`, `ENDPOINT` or `REGION` in the
/// environment usually belong to another program, and would send its secret or our data to the wrong server.
const PREFIXES: [&str; 3] = ["AWS_", "AZURE_", "GOOGLE_"];
/// The variable in which Azure names the service for managed identities.
const AZURE_IDENTITY: &str = "IDENTITY_ENDPOINT";

/// Returns the settings among these variables, with their names in lower case.
pub fn settings(variables: impl Iterator<Item = (OsString, OsString)>) -> Vec<(String, String)> {
    let texts = variables.filter_map(|(name, value)| name.into_string().ok().zip(value.into_string().ok()));
    texts
        .filter(|(name, _)| name == AZURE_IDENTITY || PREFIXES.iter().any(|prefix| name.starts_with(prefix)))
        .map(|(name, value)| (name.to_ascii_lowercase(), value))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn variables_of_other_programs_are_left_out() {
        let names =
            ["TOKEN", "ENDPOINT", "AWS_REGION", "REGION", "GOOGLE_BUCKET", "PROXY_URL", "AZURE_CLIENT_ID"];
        let found = settings(names.into_iter().map(|name| (name.into(), "value".into())));
        let found: Vec<&str> = found.iter().map(|(name, _)| name.as_str()).collect();
        assert_eq!(found, ["aws_region", "google_bucket", "azure_client_id"]);
    }
}
