//! Reads sentences such as `worker-a acquired lock orders`.
//!
//! A sentence is an event if one of its clauses has a verb for a lock, and no word that puts it in doubt. Whatever
//! stands before the clause belongs to the logger.

use super::vocabulary::{Act, Tense, Word, mentions_lock};
use super::words::{Token, is_instance, tokens};
use super::{Reading, Said};
use crate::read::own::Op;

/// The most words between a lock and its verb.
const MAX_NAME_WORDS: usize = 5;

/// What the fields of a line add to its sentence.
#[derive(Clone, Copy, Default)]
pub(in crate::read::own) struct Context {
    pub names_lock: bool,
    pub has_outcome: bool,
}

pub(in crate::read::own) fn read(text: &str, context: Context) -> Reading<'_> {
    let Some(tokens) = tokens(text) else { return Reading::Unrelated };
    let (mut best, mut from) = (Reading::Unrelated, 0);
    for (verb, token) in tokens.iter().enumerate() {
        let Word::Verb(act, tense) = token.word else { continue };
        let start = clause_start(&tokens, verb);
        let header = &text[..tokens[message_start(&tokens, start)].start];
        let clause = Clause::of(text, &tokens, start.max(from), verb);
        let is_about_lock =
            context.names_lock || !clause.has_noun && mentions_lock(&text[..tokens[start].start]);
        from = verb + 1;
        best = match (best, clause.reading(token, (act, tense), header, is_about_lock, context)) {
            // What follows a failure is its reason.
            (Reading::Event(first), _) if first.has_failed || first.op == Op::Refused => {
                return Reading::Event(first);
            }
            (Reading::Event(first), Reading::Event(second)) if first.matters() && second.matters() => {
                let is_end = |op| matches!(op, Op::Releasing | Op::Released | Op::Lost);
                if !is_end(first.op)
                    || !is_end(second.op)
                    || second.lock.is_some_and(|it| first.lock != Some(it))
                {
                    return Reading::Unreadable;
                }
                Reading::Event(first)
            }
            (first, second) if second.rank() >= first.rank() => second,
            (first, _) => first,
        };
    }
    let is_remark = |token: &Token<'_>| matches!(token.word, Word::Failure | Word::Intent | Word::Hedge);
    let has_act = || tokens.iter().any(|token| matches!(token.word, Word::Verb(_, Tense::Done)));
    match best {
        Reading::Unrelated if !has_act() && tokens.iter().any(is_remark) => Reading::NoEvent,
        best => best,
    }
}

/// The index of the first word of the clause with this verb.
fn clause_start(tokens: &[Token<'_>], verb: usize) -> usize {
    let near = (verb.saturating_sub(MAX_NAME_WORDS)..verb).rev();
    let mut near = near.take_while(|at| !tokens[*at].is_separator() && !tokens[*at].ends_clause);
    let noun =
        near.find(|at| tokens[*at].is_noun() && !tokens[*at].has_colon() && !tokens[at + 1].follows_tab);
    let mut start = noun.unwrap_or(verb);
    while let Some(before) = start.checked_sub(1).map(|at| &tokens[at]) {
        let first = &tokens[start];
        let is_labelled = start > 1 && tokens[start - 2].word == Word::OwnerLabel;
        let begins_sentence = first.word != Word::Other
            && first.raw.starts_with(char::is_uppercase)
            && before.word == Word::Other;
        if first.follows_tab
            || before.ends_clause
            || !is_labelled && (before.is_of_logger() || begins_sentence)
        {
            break;
        }
        start -= 1;
    }
    start
}

/// The index of the first word of the message, which may have other clauses before that at `clause`.
fn message_start(tokens: &[Token<'_>], clause: usize) -> usize {
    if clause > 0 && !tokens[clause - 1].ends_clause {
        return clause;
    }
    (1..=clause).rfind(|at| tokens[*at].follows_tab || tokens[at - 1].is_of_logger()).unwrap_or(0)
}

/// What the next name in a clause stands for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Slot {
    Subject,
    /// The word after `lock` or `key`.
    Name,
    /// The word after `for`, `on` or the verb.
    Object,
    Owner,
    Ignored,
}

#[derive(Default)]
struct Clause<'a> {
    subject: Option<&'a str>,
    name: Option<&'a str>,
    object: Option<&'a str>,
    owner: Option<&'a str>,
    has_noun: bool,
    /// Whether the object is a name such as `lock:orders`.
    has_lock_in_name: bool,
    /// Whether the subject has more words than a name has.
    is_too_long: bool,
    is_object_quoted: bool,
    is_leadership: bool,
    is_shared: bool,
    has_failed: bool,
    has_succeeded: bool,
    is_intended: bool,
    is_hedged: bool,
}

impl<'a> Clause<'a> {
    fn of(text: &'a str, tokens: &[Token<'a>], start: usize, verb: usize) -> Clause<'a> {
        let is_done = matches!(tokens[verb].word, Word::Verb(_, Tense::Done));
        let (mut clause, mut slot, mut is_over, mut at) = (Clause::default(), Slot::Subject, false, start);
        // `Lock is taken` tells a state.
        let is_state = ["taken", "locked"].contains(&tokens[verb].text);
        clause.is_hedged = is_state && verb > start && ["is", "was"].contains(&tokens[verb - 1].text);
        while let Some(token) = tokens.get(at) {
            let next = tokens.get(at + 1).filter(|_| !token.ends_clause);
            let has_value = next.is_some_and(|next| next.word == Word::Other && !next.text.is_empty());
            let counts = !is_over && (at < verb || slot != Slot::Ignored);
            let is_label = has_value && (counts || token.has_colon());
            match token.word {
                Word::Other if token.text.is_empty() => {}
                Word::Other => {
                    at += clause.take_name(text, &tokens[at..], slot, at < verb);
                    slot = if slot == Slot::Ignored { slot } else { Slot::Subject };
                }
                Word::OwnerLabel if is_label => slot = Slot::Owner,
                Word::LockLabel if is_label => slot = Slot::Name,
                Word::Lock if is_over && is_label => slot = Slot::Name,
                Word::Success if !is_over || next.is_none() => clause.has_succeeded = true,
                _ if is_over => {}
                Word::Verb(..) if at == verb => {
                    slot = if clause.has_noun { Slot::Subject } else { Slot::Object }
                }
                Word::Verb(..) => is_over = at > verb,
                _ if !counts => {}
                Word::Lock | Word::Leadership => {
                    (clause.has_noun, slot) = (true, Slot::Name);
                    clause.is_leadership |= token.word == Word::Leadership;
                }
                Word::Failure if is_done && at > verb && has_value => slot = Slot::Ignored,
                Word::Failure => clause.has_failed = true,
                Word::Intent => clause.is_intended = true,
                Word::Hedge => clause.is_hedged = true,
                Word::Shared => clause.is_shared = true,
                Word::By if at > verb => slot = Slot::Owner,
                Word::For if at > verb || clause.has_noun => slot = Slot::Object,
                Word::Detail => slot = Slot::Ignored,
                _ => {}
            }
            if at >= verb && tokens[at].ends_clause {
                (is_over, slot) = (true, Slot::Ignored);
            } else if at >= verb && !is_over && slot == Slot::Subject && tokens[at].has_colon() {
                slot = Slot::Object;
            }
            at += 1;
            if is_over && !matches!(token.word, Word::OwnerLabel | Word::LockLabel | Word::Lock) {
                slot = Slot::Ignored;
            }
        }
        clause
    }

    /// Puts the name that begins `tokens` into its slot. Returns the number of further words in it.
    fn take_name(&mut self, text: &'a str, tokens: &[Token<'a>], slot: Slot, is_before_verb: bool) -> usize {
        let first = &tokens[0];
        let next = tokens.get(1).filter(|_| !first.ends_clause && !first.has_colon());
        let unit = first.text.trim_start_matches(|it: char| it.is_ascii_digit() || it == '.');
        let is_unit = |word: &str| super::vocabulary::meaning(word, "") == Word::Unit;
        if unit.len() < first.text.len() && (is_unit(unit) || next.is_some_and(|it| it.word == Word::Unit)) {
            return 0;
        }
        // `order 42` is one name, and so is `job cleanup` after `for`.
        let second = next.filter(|next| {
            let is_id = next.is_enclosed || is_instance(next.text) || slot != Slot::Name;
            next.word == Word::Other
                && !next.text.is_empty()
                && !next.raw.starts_with('(')
                && is_id
                && !first.is_enclosed
                && !is_instance(first.text)
        });
        let last = second.unwrap_or(first);
        let name = match second {
            Some(second) if second.is_enclosed => second.text,
            Some(second) => text[first.start..second.start + second.raw.len()]
                .trim_matches(|it: char| !it.is_alphanumeric()),
            None => first.text,
        };
        let taken = usize::from(second.is_some());
        let precedes_noun = !last.ends_clause && tokens.get(taken + 1).is_some_and(Token::is_noun);
        let names_a_lock = mentions_lock(name)
            && name.split(|it: char| !it.is_alphabetic()).any(|it| ["lock", "locks"].contains(&it));
        match slot {
            Slot::Subject if !is_before_verb => {}
            Slot::Subject if precedes_noun || names_a_lock => self.object = Some(name),
            Slot::Subject => self.is_too_long |= self.subject.replace(name).is_some(),
            Slot::Name => _ = self.name.get_or_insert(name),
            Slot::Object if self.object.is_none() => {
                (self.object, self.is_object_quoted) = (Some(name), last.is_enclosed)
            }
            Slot::Owner => _ = self.owner.get_or_insert(name),
            Slot::Object | Slot::Ignored => {}
        }
        self.has_lock_in_name |= names_a_lock && self.object == Some(name);
        taken
    }

    /// `is_about_lock` says whether the rest of the line mentions a lock.
    fn reading(
        self,
        verb: &Token<'a>,
        (act, tense): (Act, Tense),
        header: &'a str,
        is_about_lock: bool,
        context: Context,
    ) -> Reading<'a> {
        // Without a noun, only a verb that needs none, or the plainest sentence, is about a lock.
        let is_plain =
            self.subject.is_none_or(is_instance) && (self.object.is_none() || self.is_object_quoted);
        let is_joined = verb.text.len() > "unlocking".len() && verb.text[..4].eq_ignore_ascii_case("lock");
        let says_lock = verb.text.as_bytes().windows(4).any(|it| it.eq_ignore_ascii_case(b"lock"));
        let is_core = says_lock || verb.text.get(1..6).is_some_and(|it| ["cquir", "eleas"].contains(&it));
        let is_implied =
            is_core && is_about_lock && is_plain || says_lock && (self.object.is_some() || self.is_hedged);
        let is_call = tense == Tense::Plain && !self.is_intended && !self.has_failed && !context.has_outcome;
        if !self.has_noun && (is_call || !is_joined && !is_implied && !self.has_lock_in_name) {
            return Reading::Unrelated;
        }
        let is_done =
            tense == Tense::Done || self.has_succeeded || context.has_outcome && tense == Tense::Plain;
        let op = match act {
            Act::Acquire | Act::Extend if self.has_failed => Op::Refused,
            Act::Release if self.has_failed && tense != Tense::Done => Op::Lost,
            _ if self.has_failed || self.is_hedged || self.is_intended && tense == Tense::Done => {
                return Reading::NoEvent;
            }
            Act::Extend if tense == Tense::Plain && !is_done => return Reading::NoEvent,
            _ if self.is_too_long || tense == Tense::Plain && !is_done && !self.is_intended => {
                return Reading::Unreadable;
            }
            Act::Acquire if is_done => Op::Acquired,
            Act::Acquire => Op::Acquiring,
            Act::Release if is_done => Op::Released,
            Act::Release => Op::Releasing,
            Act::Extend if is_done => Op::Extended,
            Act::Extend => Op::Extending,
            Act::Lose => Op::Lost,
        };
        // A number or a UUID may be the token of one holding.
        let is_id =
            |name: &&str| name.bytes().all(|it| it.is_ascii_hexdigit() || it == b'-') && is_instance(name);
        let name = self.name.filter(|name| !is_id(name));
        Reading::Event(Said {
            has_failed: self.has_failed && op == Op::Lost,
            who: self.owner.or(self.subject),
            lock: name.or(self.object).or(self.name),
            is_lock_certain: name.is_some() || self.is_object_quoted,
            is_shared: self.is_shared,
            is_leadership: self.is_leadership,
            ..Said::new(op, header)
        })
    }
}
