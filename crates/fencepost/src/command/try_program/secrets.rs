//! Names the options that can hold secrets, and replaces secrets and their marks in them.

use super::{Options, TryArgs};
use fencepost_inputs::secrets::{Secrets, TypedTexts};
use fencepost_sweep::Refused;
use std::collections::BTreeMap;

/// Finds the secrets of a test, and returns them with its options as they are meant.
pub(super) fn of(args: &TryArgs) -> Result<(Secrets, TryArgs), Refused> {
    let text = |(name, value): (std::ffi::OsString, std::ffi::OsString)| {
        Some((name.into_string().ok()?, value.into_string().ok()?))
    };
    among(args, &std::env::vars_os().filter_map(text).collect())
}

fn among(args: &TryArgs, variables: &BTreeMap<String, String>) -> Result<(Secrets, TryArgs), Refused> {
    let named = &args.options.secret;
    let mut secrets = Secrets::in_variables(variables, named)?;
    let mut args =
        with_texts(args, &|text| secrets.reveal(text, |variable| named.iter().any(|it| it == variable)));
    secrets.add_typed(&typed_texts(&args), variables);
    for name in args.options.accept.iter_mut().chain(&mut args.options.forbid) {
        *name = secrets.reveal(name, |_| true);
    }
    Ok((secrets.ready_to_hide(), args))
}

fn typed_texts(args: &TryArgs) -> TypedTexts<'_> {
    let options = &args.options;
    let lists = [
        &options.request,
        &options.send,
        &options.worker,
        &options.scheduler,
        &options.store,
        &options.stub,
        &options.postgres,
        &args.program,
    ];
    let texts = lists
        .into_iter()
        .flatten()
        .chain([&options.before, &options.after, &options.mock, &options.session].into_iter().flatten());
    TypedTexts {
        program: &args.program,
        request: &options.request,
        header: &options.header,
        data: options.data.as_deref(),
        texts: texts.collect(),
    }
}

/// The same options, with their secrets taken from the environment.
pub(super) fn hide_in_args(secrets: &Secrets, args: &TryArgs) -> TryArgs {
    let mut hidden = with_texts(args, &|text| secrets.hide(text));
    let mut names = secrets.variables_in(&format!("{:?}{:?}", hidden.program, hidden.options.set()));
    names.extend(args.options.secret.iter().cloned());
    hidden.options.secret = names.into_iter().collect();
    hidden
}

/// Changes the program and every option that is free text.
fn with_texts(args: &TryArgs, change: &dyn Fn(&str) -> String) -> TryArgs {
    let mut args = args.clone();
    let Options {
        request, header, send, worker, scheduler, postgres, store, stub, lock, accept, forbid, ..
    } = &mut args.options;
    let lists = [
        request,
        header,
        send,
        worker,
        scheduler,
        postgres,
        store,
        stub,
        lock,
        accept,
        forbid,
        &mut args.program,
    ];
    lists.into_iter().flatten().for_each(|text| *text = change(text));
    let Options { data, before, after, mock, session, .. } = &mut args.options;
    [data, before, after, mock, session].into_iter().flatten().for_each(|text| *text = change(text));
    args
}

#[cfg(test)]
mod tests {
    use super::*;

    fn secrets(options: &str, variables: &[(&str, &str)]) -> (Secrets, TryArgs) {
        let options: Options = toml::from_str(options).unwrap();
        let args = TryArgs { program: options.program.clone(), options, ..TryArgs::default() };
        among(&args, &variables.iter().map(|(name, it)| (name.to_string(), it.to_string())).collect())
            .unwrap()
    }

    #[test]
    fn a_typed_secret_is_found_in_each_place() {
        for option in [
            "header = 'Authorization: Bearer hunter2'",
            "header = 'X-Tenant: hunter2'",
            "header = 'Cookie: a=1; b=hunter2'",
            "request = 'POST /buy -b b=hunter2'",
            r#"request = '''curl localhost/buy -H $'Cookie: a=\'; b=hunter2' '''"#,
            r#"request = 'curl ^"localhost/buy^" -b ^"b=hunter2^"'"#,
            "request = 'GET /buy?access_token=hunter2&n=1'",
            r#"data = '{"password": "hunter2"}'"#,
            r#"send = "curl -H 'X-Id: hunter2' $FENCEPOST_URL""#,
            "send = 'curl -u shop:hunter2 $FENCEPOST_URL'",
            "before = 'PGPASSWORD=hunter2 psql'",
            "before = 'mysql -phunter2'",
            "after = 'redis-cli -a hunter2 ping'",
            "postgres = '5432=postgres://shop:hunter2@db/shop'",
            "program = ['app', '--api-key', 'hunter2']",
            "program = ['java', '-Dspring.datasource.password=hunter2']",
            "program = ['sh', '-c', 'app --token hunter2']",
        ] {
            assert_eq!(secrets(option, &[]).0.hide("a hunter2"), "a ${FENCEPOST_SECRET_1}", "{option}");
        }
    }

    #[test]
    fn ordinary_settings_are_no_secrets() {
        let options =
            "header = 'Content-Type: application/json'\nbefore = 'psql postgres://postgres:postgres@db/shop'";
        let variables = [
            ("NODE_ENV", "production"),
            ("DJANGO_SETTINGS_MODULE", "shop2.settings"),
            ("PWD", "/srv/Shop2024x"),
            ("LANG", "en_US.UTF-8"),
            ("API_URL", "https://api.example.org/v1/charges"),
        ];
        let (found, _) = secrets(options, &variables);
        assert!(found.is_empty(), "{found:?}");
    }

    #[test]
    fn only_a_named_variable_replaces_its_mark() {
        let variables = [("A", "first"), ("B_KEY", "second")];
        let (_, args) =
            secrets("secret = 'A'\ndata = '${A} ${B_KEY}'\naccept = 'no-lock:${B_KEY}'", &variables);
        assert_eq!(args.options.data.as_deref(), Some("first ${B_KEY}"));
        assert_eq!(args.options.accept, ["no-lock:second"]);
    }
}
