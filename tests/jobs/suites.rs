//! The margins of a suite against those of an earlier run.

use super::{annotations, edit};
use crate::support::TempProject;

const SCENARIO: &str = "format = 5\ntitle = 'A pause'\nseeds = 1\nclients.count = 2\nworkload = { hold = '2s', obeys-deadline = false }\n\
    fault = [{ at = '1s', pause = { who = 'holder', hold = '20s' } }]\n\
    [variant.ours]\nlock = 'coordinator'\nsettings.ttl = '6s'\ngate = 'token'\n\
    [expect]\nmay-break.ours = ['exclusive-belief']\n";

#[test]
#[ignore = "needs the gate"]
fn a_suite_gets_one_annotation_for_each_cause_and_can_accept_a_change() {
    let project = TempProject::new();
    let after = |edits: &[(&str, &str)], args: &str, code| {
        for file in ["s/one.toml", "s/two.toml"] {
            project.write(file, SCENARIO);
            edits.iter().for_each(|(old, new)| edit(&project, file, old, new));
        }
        project.run(&format!("run {args} --grid --format github")).expect(code, &[])
    };
    let (against, shorter, unfenced) = ("s --against before", ("'6s'", "'3s'"), ("'token'", "'none'"));
    after(&[], "s --out before", 0);
    for (change, line, cause) in
        [(shorter, "line=9,", "ttl 6s → 3s"), (unfenced, "line=10,", "gate token → none")]
    {
        let text = after(&[change], against, 1);
        assert!(
            matches!(annotations(&text, "error")[..], [it] if it.contains(line) && it.contains(cause)),
            "{text}"
        );
    }
    assert!(after(&[("'6s'", "'9s'")], against, 0).contains("better"));
    after(&[shorter, ("[expect]", "[expect]\naccept-margin = '2s'")], against, 1);
    let damage = ("-belief'", "-belief', 'exclusive-effect', 'no-lost-update'");
    for (edits, args, warning) in [
        (
            &[shorter, ("[expect]", "[expect]\naccept-margin = '500ms'")][..],
            against,
            "`accept-margin` allows that",
        ),
        (&[unfenced, damage], against, "accepts that exclusive-effect breaks"),
        (&[], "s/one.toml --against before", "no longer checks two/ours"),
    ] {
        let text = after(edits, args, 0);
        assert!(annotations(&text, "warning").iter().any(|it| it.contains(warning)), "{text}");
    }
    assert!(
        after(&[("[expect]", "[expect]\nbroken.ours = ['no-lost-update']")], "s", 1).contains("--accept`")
    );
}

#[test]
fn after_a_fix_the_file_no_longer_allows_the_damage() {
    let project = TempProject::new();
    project.write("s.toml", SCENARIO.replace("-belief'", "-belief', 'exclusive-effect', 'no-lost-update'"));
    project.run("run s.toml --accept").expect(0, &["may still break no-lost-update: add `--grid`"]);
    project.run("run s.toml --grid --accept").expect(0, &["ours no longer breaks no-lost-update"]);
    assert!(project.read("s.toml").contains("['exclusive-belief']"), "two holders still occur");
    edit(&project, "s.toml", "'token'", "'none'");
    project.run("run s.toml --grid").expect(1, &["no-lost-update"]);
}
