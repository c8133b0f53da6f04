//! Generates suites and options, and compares the figures of every output with the stored runs.
//!
//! The expected figures are counted here from the lines of `runs.jsonl`, without the code that the outputs use.

use crate::support::{TempProject, seeds};
use proptest::prelude::*;
use proptest::sample::subsequence;
use proptest::test_runner::RngSeed;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

const VARIANTS: [(&str, &str); 7] = [
    ("redis", "lock = 'redis'\nsettings.ttl = '300ms'"),
    ("fenced", "lock = 'redis'\nsettings = { ttl = '300ms', fencing = true }\ngate = 'token'"),
    ("redlock", "lock = 'redlock'\nsettings.ttl = '300ms'"),
    ("quorum", "lock = 'quorum'\nsettings.ttl = '300ms'\ngate = 'token'"),
    ("optimistic", "lock = 'optimistic'"),
    ("endless", "lock = 'sql-row'"),
    ("buggy", "lock = 'redis'\nsettings.ttl = '300ms'\ndefects = ['release-no-owner-check']"),
];

/// Scenarios by their ids, each with its fault.
const FAULTS: [(&str, &str); 6] = [
    ("calmly", ""),
    ("paused", "at = '200ms'\npause = { who = 'holder', hold = { min = '50ms', max = '900ms' } }"),
    ("crashed", "every = '400ms'\npower-cut = { who = 'server', restart-after = '10ms' }"),
    ("killed", "at = '200ms'\nkill = { who = 'holder' }"),
    ("jumped", "every = '500ms'\njump = { who = 'server', by = { min = '-1s', max = '1s' } }"),
    ("unreached", "on = { event = 'acquired', nth = 900 }\npause = { who = 'holder', hold = '1s' }"),
];

const HARMS: [(&str, &[&str]); 3] = [
    ("data", &["exclusive-effect", "no-lost-update", "stable-read", "complete"]),
    ("fencing", &["fencing"]),
    ("exclusion", &["exclusive-grant", "exclusive-belief", "capacity", "ownership"]),
];

#[derive(Clone, Debug)]
struct Suite {
    variants: Vec<(&'static str, &'static str)>,
    faults: Vec<(&'static str, &'static str)>,
    seeds: u64,
    options: Vec<&'static str>,
}

fn suite() -> impl Strategy<Value = Suite> {
    let options = subsequence(vec!["--grid", "--ask", "--measure", "--jobs 1"], 0..=4);
    (subsequence(VARIANTS.to_vec(), 2..=4), subsequence(FAULTS.to_vec(), 1..=4), 1..=6_u64, options)
        .prop_map(|(variants, faults, seeds, options)| Suite { variants, faults, seeds, options })
}

/// The stored runs of one lock in one scenario.
#[derive(Debug, Default)]
struct Counted {
    runs: u64,
    /// The number of runs by violated property, and by harm.
    broken: BTreeMap<String, u64>,
    not_offered: BTreeSet<String>,
    has_faults: bool,
    has_fired: bool,
    /// The properties that the search violated; `None` without a search.
    searched: Option<Vec<String>>,
}

/// The stored runs by scenario and variant.
type Stored = BTreeMap<(String, String), Counted>;

fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_else(|| panic!("{value} is no text")).to_owned()
}

fn count(project: &TempProject) -> Stored {
    let mut stored = Stored::new();
    let key = |line: &Value| (text(&line["scenario"]), text(&line["variant"]));
    for line in project.read("out/runs.jsonl").lines().skip(1) {
        let run: Value = serde_json::from_str(line).unwrap();
        let counted = stored.entry(key(&run)).or_default();
        let broken: BTreeSet<String> = items(&run["broken"]).iter().map(|it| text(&it["property"])).collect();
        let harms = HARMS.iter().filter(|(_, properties)| properties.iter().any(|it| broken.contains(*it)));
        let words: BTreeSet<String> =
            harms.map(|(harm, _)| (*harm).to_owned()).chain(broken.clone()).collect();
        words.into_iter().for_each(|word| *counted.broken.entry(word).or_default() += 1);
        counted.runs += 1;
        counted.not_offered.extend(items(&run["not-offered"]).iter().map(text));
        counted.has_faults |= !items(&run["faults"]).is_empty();
        counted.has_fired |= items(&run["faults"]).iter().any(|fault| fault["fired"] != 0);
    }
    if project.path("out/search.json").exists() {
        let file: Value = serde_json::from_str(&project.read("out/search.json")).unwrap();
        for search in items(&file["searches"]) {
            let found = items(&search["found"]).iter().map(|it| text(&it["property"])).collect();
            stored.get_mut(&key(search)).unwrap().searched = Some(found);
        }
    }
    stored
}

impl Counted {
    fn of(&self, word: &str) -> u64 {
        self.broken.get(word).copied().unwrap_or(0)
    }

    /// Checks the words of this row's cell in a grid.
    #[track_caller]
    fn assert_cell(&self, cell: &str) {
        let cell = format!(" {} ", cell.split_whitespace().collect::<Vec<_>>().join(" "));
        for (harm, properties) in HARMS {
            let is_searched = self.searched.iter().flatten().any(|it| properties.contains(&it.as_str()));
            let shown = cell.replace("data safe", "no harm");
            match self.of(harm) {
                0 if is_searched => assert!(shown.contains(&format!(" {harm}* ")), "{cell} for {self:?}"),
                0 => assert!(!shown.contains(harm), "{cell} for {self:?}"),
                runs => assert!(shown.contains(&format!(" {harm} {runs} ")), "{cell} for {self:?}"),
            }
        }
        let is_earned =
            self.broken.is_empty() && self.searched == Some(Vec::new()) && self.has_fired == self.has_faults;
        assert!(is_earned || !is_good(&cell), "{cell} for {self:?}");
        assert!(!self.not_offered.contains("exclusive-belief") || cell != " no harm ", "{cell} for {self:?}");
    }
}

/// The parts of a text that lie between two marks.
fn between<'a>(text: &'a str, from: &'a str, to: &'a str) -> impl Iterator<Item = &'a str> {
    text.split(from).skip(1).map(move |rest| rest.split(to).next().unwrap())
}

fn without_tags(html: &str) -> String {
    html.split('<')
        .map(|part| part.split_once('>').map_or(part, |(_, text)| text))
        .collect::<Vec<_>>()
        .join(" ")
}

impl Suite {
    fn write(&self) -> TempProject {
        let project = TempProject::new();
        let variants: String =
            self.variants.iter().map(|(name, keys)| format!("[variant.{name}]\n{keys}\n")).collect();
        for (id, fault) in &self.faults {
            let fault = if fault.is_empty() { String::new() } else { format!("[[fault]]\n{fault}") };
            let head = "format = 2\nlength = '1500ms'\nclients.count = 3\nworkload.obeys-deadline = false";
            project.write(&format!("suite/{id}.toml"), format!("title = '{id}'\n{head}\n{variants}{fault}"));
        }
        project
    }

    /// The ids of the scenarios, in the order of their files.
    fn ids(&self) -> Vec<&str> {
        self.faults.iter().map(|(id, _)| *id).collect::<BTreeSet<_>>().into_iter().collect()
    }

    fn assert_markdown_grid(&self, markdown: &str, stored: &Stored) {
        let heading: String = self.ids().iter().map(|id| format!(" {id}<br>{} run", self.seeds)).collect();
        assert!(markdown.replace("runs |", "run").replace("run |", "run").contains(&heading), "{markdown}");
        for (name, _) in &self.variants {
            let row = markdown.lines().find(|line| line.starts_with(&format!("| {name} |"))).expect(markdown);
            for (id, cell) in self.ids().iter().zip(row.split('|').skip(2)) {
                let cell = cell.replace("\\*", "†").replace("**", "").replace('†', "*").replace("<br>", " ");
                stored[&((*id).to_owned(), (*name).to_owned())].assert_cell(&cell);
            }
        }
    }

    fn assert_decision(&self, decision: &str, stored: &Stored) {
        if !stored.values().any(|row| row.has_faults) {
            return;
        }
        for (name, _) in self.variants.iter().filter(|(name, _)| *name != "buggy") {
            let rows = || stored.iter().filter(|((_, variant), _)| variant == name).map(|(_, row)| row);
            let (runs, damaged) = rows().fold((0, 0), |sum, row| (sum.0 + row.runs, sum.1 + row.of("data")));
            let is_total = |line: &&str| line.starts_with(&format!("| {name} |")) && line.contains(" of ");
            let Some(line) = decision.lines().find(is_total) else {
                return assert!(decision.contains("compares no locks"), "{decision}");
            };
            assert!(!line.contains("damage in 0"), "{line}, but {damaged} of {runs} runs did damage");
            let count = if damaged == 0 { "none".to_owned() } else { damaged.to_string() };
            assert!(line.split(';').next().unwrap().contains(&format!("in {count} of {runs} run")), "{line}");
            let is_searched = rows().all(|row| row.searched.is_some());
            let is_called_safe =
                decision.lines().any(|it| it.contains(&format!("**{name}**")) && it.contains("Yes"));
            assert!(!is_called_safe || (damaged == 0 && is_searched), "{decision}");
        }
    }

    fn assert_page(&self, page: &str, stored: &Stored) {
        let table = between(page, "<table class=\"locks\">", "</table>").next().expect("there is a grid");
        for ((name, _), row) in self.variants.iter().zip(between(table, "<th scope=\"row\">", "</tr>")) {
            for (id, cell) in self.ids().iter().zip(between(row, "<td ", "</td>")) {
                let words = without_tags(&cell[cell.find("<a").unwrap()..]);
                stored[&((*id).to_owned(), (*name).to_owned())].assert_cell(&words);
                assert_eq!(cell.contains("is-good"), is_good(&words), "{cell}");
            }
        }
        for ((id, name), counted) in stored {
            let mark = format!("<tr id=\"{id}.{name}\">");
            let row = between(page, &mark, "</tr>").next().expect("each row is in the table of properties");
            let properties = ["exclusive-grant", "exclusive-belief", "exclusive-effect", "no-lost-update"];
            for (property, cell) in properties.iter().zip(between(row, "<td", "</td>")) {
                let expected = match counted.of(property) {
                    0 if counted.not_offered.contains(*property) => "–".to_owned(),
                    0 => "·".to_owned(),
                    runs => runs.to_string(),
                };
                assert_eq!(
                    cell.split_once('>').unwrap().1.trim_end_matches('!'),
                    expected,
                    "{id}/{name} {property}"
                );
            }
        }
    }

    /// Checks the grid in the terminal. It is wide enough for all columns.
    fn assert_terminal_grid(&self, output: &str, stored: &Stored) {
        let lines: Vec<&str> = output
            .split_once("\nSettings: ")
            .expect(output)
            .1
            .lines()
            .skip_while(|line| !line.is_empty())
            .skip(1)
            .collect();
        let lines: Vec<&str> =
            lines.into_iter().take_while(|it| !it.is_empty() && !it.starts_with("No lock")).collect();
        let starts: Vec<(&str, usize)> =
            self.ids().into_iter().filter_map(|id| Some((id, lines[0].find(id)?))).collect();
        let mut cells: BTreeMap<(String, String), String> = BTreeMap::new();
        let mut name = "";
        for line in &lines[2..] {
            name = Some(line[..starts[0].1].trim()).filter(|it| !it.is_empty()).unwrap_or(name);
            for (index, (id, start)) in starts.iter().enumerate() {
                let end = starts.get(index + 1).map_or(line.len(), |next| next.1.min(line.len()));
                let cell = cells.entry(((*id).to_owned(), name.to_owned())).or_default();
                *cell += &format!(" {}", line.get(*start..end).unwrap_or_default());
            }
        }
        for (key, counted) in stored {
            counted.assert_cell(cells.get(key).map_or("no harm", String::as_str));
            assert!(
                cells.contains_key(key) || output.contains(&format!("No lock came to harm in {}", key.0)),
                "{output}"
            );
        }
    }
}

fn is_good(cell: &str) -> bool {
    cell.contains("no harm") || cell.contains("data safe")
}

fn assert_json(output: &str, stored: &Stored) {
    let events: Vec<Value> = output.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let of = |kind: &'static str| events.iter().filter(move |event| event["event"] == kind);
    let counted = |row: &Value| &stored[&(text(&row["scenario"]), text(&row["variant"]))];
    assert_eq!(of("row").count(), stored.len());
    for row in of("row") {
        assert_eq!(row["tally"]["runs"], counted(row).runs);
        for property in items(&row["tally"]["properties"]) {
            assert_eq!(property["broken"], counted(row).of(&text(&property["property"])), "{row}");
        }
    }
    for cell in of("grid").flat_map(|grid| items(&grid["cells"])) {
        let word = |it: &Value| format!("{} {} ", text(&it["harm"]), it["runs"]).replace(" 0 ", "* ");
        let verdict = text(&cell["verdict"]).replace("held", "data safe");
        counted(cell)
            .assert_cell(&(items(&cell["failures"]).iter().map(word).collect::<String>() + &verdict));
        assert_eq!(cell["runs"], counted(cell).runs);
    }
    assert_eq!(events.last().unwrap()["runs"], stored.values().map(|row| row.runs).sum::<u64>());
}

fn assert_junit(xml: &str, stored: &Stored) {
    let document = roxmltree::Document::parse(xml).unwrap();
    for case in document.descendants().filter(|node| node.has_tag_name("testcase")) {
        let (id, name) = case.attribute("classname").unwrap().split_once('.').unwrap();
        let (_, property) = case.attribute("name").unwrap().split_once(": ").unwrap();
        let counted = &stored[&(id.to_owned(), name.to_owned())];
        let says: String =
            case.descendants().filter(|node| node.is_text()).filter_map(|node| node.text()).collect();
        let is_green =
            !case.children().any(|it| ["failure", "error", "skipped"].contains(&it.tag_name().name()));
        let broken = counted.of(property);
        assert!(
            broken == 0 || says.contains(&format!("{broken} of {} run", counted.runs)),
            "{property}: {says}"
        );
        let is_earned = broken == 0
            && !counted.not_offered.contains(property)
            && !counted.searched.iter().flatten().any(|found| found == property)
            && counted.has_fired == counted.has_faults;
        assert!(is_earned || !is_green, "{id}/{name} passes {property}: {counted:?}");
    }
}

/// Checks the table of rows in GitHub's job summary.
fn assert_job_summary(markdown: &str, stored: &Stored) {
    for ((id, name), counted) in stored {
        let line =
            markdown.lines().find(|line| line.starts_with(&format!("| {id} | {name} |"))).expect(markdown);
        let cells: Vec<&str> = line.split(" | ").collect();
        assert_eq!(cells[3], counted.runs.to_string(), "{line}");
        for (short, property) in [("lost-update", "no-lost-update"), ("belief", "exclusive-belief")] {
            let count =
                between(cells[5], short, ",").next().map(|it| it.trim_matches([' ', '\\', '!', '|']).parse());
            assert_eq!(count.unwrap_or(Ok(0)), Ok(counted.of(property)), "{line}");
        }
    }
}

/// Checks the line of each lock in `run -v`.
fn assert_lines(output: &str, stored: &Stored) {
    for ((id, name), counted) in stored {
        let section = output.split(&format!("\n{id}: {id}\n")).nth(1).expect(output);
        let line = section.lines().find(|line| line.starts_with(&format!("  {name} "))).expect(output);
        let expected = match counted.of("no-lost-update") {
            _ if counted.broken.is_empty() => format!("nothing broke in {} run", counted.runs),
            0 => format!(" of {} run", counted.runs),
            lost => format!("lost updates in {lost} of {} run", counted.runs),
        };
        assert!(line.contains(&expected), "{line} for {counted:?}");
    }
}

fn check(suite: &Suite) {
    let project = suite.write();
    let run = format!("run ./suite --seeds {} {}", suite.seeds, suite.options.join(" "));
    let mut command = project.command(&format!("{run} --out out --junit junit.xml --format github"));
    let first = crate::support::CommandOutput::of(command.env("COLUMNS", "240"));
    let stored = count(&project);
    assert_eq!(stored.len(), suite.variants.len() * suite.faults.len(), "{}", first.stderr);
    let report = |form: &str| project.run(&format!("report out {form} --out -")).stdout;
    suite.assert_decision(&report("--decision"), &stored);
    suite.assert_markdown_grid(&report("--decision"), &stored);
    suite.assert_markdown_grid(&report("--summary"), &stored);
    suite.assert_page(&report(""), &stored);
    assert_junit(&project.read("junit.xml"), &stored);
    assert_job_summary(&project.read("summary.md"), &stored);
    let json = project.run(&format!("{run} --no-store --format json"));
    assert_json(&json.stdout, &stored);
    assert_eq!(json.code, first.code);
    if suite.options.contains(&"--grid") {
        suite.assert_terminal_grid(&first.stdout, &stored);
        suite.assert_markdown_grid(&project.read("summary.md"), &stored);
        project.run("report out --out out/again.html").expect(0, &[]);
        assert!(
            project.read("out/index.html") == project.read("out/again.html"),
            "`run --grid` and `report` write the same page"
        );
    } else {
        assert_lines(&project.run(&format!("{run} --no-store -v")).stdout, &stored);
    }
}

#[test]
fn a_calm_column_stays_if_a_lock_offers_no_exclusion() {
    let variants = VARIANTS.into_iter().filter(|(name, _)| ["redis", "optimistic"].contains(name)).collect();
    let faults = FAULTS.into_iter().filter(|(id, _)| ["calmly", "killed"].contains(id)).collect();
    check(&Suite { variants, faults, seeds: 1, options: vec!["--grid"] });
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: seeds(6, 150) as u32,
        max_shrink_iters: 20,
        failure_persistence: None,
        rng_seed: RngSeed::Fixed(1),
        ..ProptestConfig::default()
    })]

    #[test]
    #[ignore = "needs the gate"]
    fn every_output_counts_the_stored_runs(suite in suite()) {
        check(&suite);
    }
}
