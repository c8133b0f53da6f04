//! Corrupts files at random, and checks that readers do not panic and that each error names a line
//! of the file.

use super::random::Rng;
use fencepost_history::read::{Format, Reader};
use fencepost_history::{HistoryRules, LeaseTerm, Model, judge_all};
use fencepost_model::Span;
use std::num::NonZero;

/// The valid histories that the tests corrupt. Each format has two: one that uses all of the format's syntax,
/// and one that records the use of a lock.
pub const VALID_FILES: [(&str, Format); 8] = [
    (
        "{\"t\": 1, \"who\": \"a\", \"op\": \"acquiring\", \"mode\": \"shared\"}\n{\"t\": 2, \"who\": \"a\", \"op\": \"granted\", \"tenure\": 1, \"token\": 9}\n{\"t\": 2, \"who\": \"a\", \"op\": \"acquired\", \"mode\": \"shared\", \"tenure\": 1}\n{\"t\": 3, \"who\": \"b\", \"op\": \"acquired\", \"token\": 4}\n{\"t\": 3, \"who\": \"a\", \"op\": \"extending\"}\n{\"t\": 4, \"who\": \"a\", \"op\": \"unknown\"}\n{\"t\": 5, \"who\": \"a\", \"op\": \"read\", \"tenure\": 2}\n{\"t\": 5, \"who\": \"a\", \"op\": \"releasing\"}\n{\"t\": 6, \"who\": \"a\", \"op\": \"ended\", \"tenure\": 1}\n{\"t\": 6, \"who\": \"a\", \"op\": \"released\"}\n{\"t\": 7, \"who\": \"b\", \"op\": \"released\"}\n",
        Format::Lines,
    ),
    (
        "{:process 0 :type :invoke :f :acquire :value [\"x\" nil] :time 1}\n{:process :service :type :info :f :granted :value [\"x\" {:client \"n1\" :fence 3 :tenure 1}] :time 2}\n{:process 0 :type :ok :f :acquire :value [\"x\" {:client \"n1\" :fence 3 :tenure 1}] :time 2}\n{:process 1 :type :invoke :f :acquire :value [\"x\" nil] :time 3}\n{:process 1 :type :ok :f :acquire :value [\"x\" {:client \"n2\" :fence 4 :tenure 2}] :time 4}\n{:process :resource :type :info :f :write :value [\"x\" {:client \"n1\" :tenure 1}] :time 4}\n{:process :owner :type :info :f :lost :value [\"x\" {:client \"n1\" :tenure 1}] :time 5}\n{:process 0 :type :invoke :f :release :value [\"x\" nil] :time 5}\n{:process 0 :type :info :f :release :value [\"x\" nil] :time 6}\n{:process 5 :type :invoke :f :release :value [\"x\" nil] :time 7}\n",
        Format::Edn,
    ),
    (
        "{\"process\": 0, \"type\": \"invoke\", \"f\": \"acquire\", \"value\": \"u\", \"time\": 1}\n{\"process\": 0, \"type\": \"ok\", \"f\": \"acquire\", \"value\": {\"client\": \"n1\", \"fence\": 2, \"uid\": \"u\"}, \"time\": 2}\n{\"process\": \"resource\", \"type\": \"info\", \"f\": \"write\", \"value\": {\"client\": \"n1\", \"fence\": 2, \"accepted\": false}}\n{\"process\": 1, \"type\": \"invoke\", \"f\": \"acquire\", \"value\": \"v\"}\n{\"process\": 1, \"type\": \"ok\", \"f\": \"acquire\", \"value\": {\"client\": \"n2\", \"fence\": 1}}\n{\"process\": 0, \"type\": \"invoke\", \"f\": \"release\"}\n",
        Format::Json,
    ),
    (
        "INFO jepsen.util - 0\t:invoke\t:acquire\tnil\nINFO jepsen.util - 0\t:ok\t:acquire\t{:client \"a\"}\n1 :invoke :acquire nil\n1 :ok :acquire nil\n0 :invoke :release nil\n0 :info :release nil\n1 :invoke :release nil\n1 :fail :release :not-held\n",
        Format::Log,
    ),
    (
        "{\"history\": \"fencepost\", \"version\": 1}\n{\"t\": 1, \"who\": \"a\", \"lock\": \"l\", \"op\": \"acquiring\"}\n{\"t\": 2, \"who\": \"a\", \"lock\": \"l\", \"op\": \"acquired\", \"token\": 3}\n{\"t\": 3, \"who\": \"a\", \"lock\": \"l\", \"op\": \"write\", \"accepted\": true}\n{\"t\": 4, \"who\": \"a\", \"lock\": \"l\", \"op\": \"lost\"}\n",
        Format::Lines,
    ),
    (
        "[{:process 0, :type :invoke, :f :acquire, :value \"u\", :index 0, :time 1} ; note\n{:process 0 :type :ok :f :acquire :value {:client \"n1\" :fence 7 :uid \"u\"}}\n#_{:a #{1 2}} {:process :nemesis :type :info :f :start :value [1 (2)]}\n{:process 0 :type :invoke :f :cas :value [1 2.5] :at #inst \"x\"} {:process 0 :type :fail :f :cas :value [1 nil] :error \"a\\\"\\u00e9\"}]",
        Format::Edn,
    ),
    (
        "[{\"process\": 0, \"type\": \"invoke\", \"f\": \"add\", \"value\": 3},\n {\"process\": 0, \"type\": \"ok\", \"f\": \"add\", \"value\": 3}, {\"process\": 1, \"type\": \"invoke\", \"f\": \"read\", \"value\": null}, {\"process\": 1, \"type\": \"ok\", \"f\": \"read\", \"value\": [3, 4]}]",
        Format::Json,
    ),
    (
        "x\nINFO jepsen.util - 0\t:invoke\t:write\t[1 2]\nINFO jepsen.util - 0\t:ok\t:write\t[1 2]\n:nemesis :info :start {:a\n1 :invoke :read [1 nil] :timeout\n",
        Format::Log,
    ),
];

fn corrupt(text: &mut Vec<u8>, rng: &mut Rng) {
    let at = |text: &Vec<u8>, rng: &mut Rng| rng.below(text.len().max(1) as u64) as usize;
    let place = at(text, rng);
    const SPECIAL_BYTES: &[u8] = b"{}[]()\"\\;#_:,\n \t\x00\xff\xc3nN-9e.";
    match rng.below(6) {
        _ if text.is_empty() => text.extend_from_slice(SPECIAL_BYTES),
        0 => text[place] = SPECIAL_BYTES[rng.below(SPECIAL_BYTES.len() as u64) as usize],
        1 => drop(text.remove(place)),
        2 => text.insert(place, SPECIAL_BYTES[rng.below(SPECIAL_BYTES.len() as u64) as usize]),
        3 => text.truncate(place),
        4 => {
            let until = (place + rng.below(30) as usize).min(text.len());
            let piece: Vec<u8> = text[place..until].to_vec();
            let to = at(text, rng);
            text.splice(to..to, piece);
        }
        _ => text[place] = rng.below(256) as u8,
    }
}

/// Corrupts a valid history file, using `number` as the seed, and judges it with random options. Returns
/// whether the file was rejected with an error.
///
/// Panics if a reader or a checker panics, or if the error names a line that does not exist.
pub fn is_corrupted_file_refused(format: Format, number: u64) -> bool {
    let mut rng = Rng(number);
    let good: Vec<&str> = VALID_FILES.iter().filter(|(_, of)| *of == format).map(|(text, _)| *text).collect();
    let mut text = good[rng.below(good.len() as u64) as usize].as_bytes().to_vec();
    for _ in 0..1 + rng.below(8) {
        corrupt(&mut text, &mut rng);
    }
    let lines = text.split(|byte| matches!(byte, b'\n' | b'\r')).count() as u64;
    let stated_format = rng.percent(70).then_some(format);
    let rules = rules(&mut rng);
    let judged = Reader::open(&text[..], stated_format).and_then(|mut reader| judge_all(&mut reader, rules));
    let Err(refusal) = judged else { return false };
    assert!((1..=lines).contains(&refusal.line), "{refusal:?} of {lines} lines: {}", text.escape_ascii());
    true
}

fn rules(rng: &mut Rng) -> HistoryRules {
    const MODELS: [Model; 8] = [
        Model::Mutex,
        Model::OwnedMutex,
        Model::Fenced,
        Model::ReentrantFenced(TWO),
        Model::Semaphore(TWO),
        Model::Rw,
        Model::CasRegister,
        Model::SetFull,
    ];
    const TWO: NonZero<u32> = NonZero::new(2).unwrap();
    HistoryRules {
        lease: [LeaseTerm::Unknown, LeaseTerm::Never, LeaseTerm::Of(Span(2))][rng.below(3) as usize],
        clock_error: rng.percent(30).then_some(Span(1)),
        order_shows_beliefs: rng.percent(50),
        search: rng.percent(50),
        max_search_steps: 1_000,
        ..HistoryRules::of(MODELS[rng.below(MODELS.len() as u64) as usize])
    }
}
