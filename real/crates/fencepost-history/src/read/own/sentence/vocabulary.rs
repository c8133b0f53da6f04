//! The words in which programmers write about locks.

use crate::read::own::names::Letters;

/// What a verb does to a lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Act {
    Acquire,
    Release,
    Extend,
    Lose,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Tense {
    /// `acquired`
    Done,
    /// `acquiring`
    Doing,
    /// `acquire`, `acquisition`
    Plain,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Word {
    Lock,
    Leadership,
    Verb(Act, Tense),
    Failure,
    Success,
    /// The act is about to be tried.
    Intent,
    /// The sentence is not about something that its writer has just done.
    Hedge,
    Shared,
    Filler,
    /// An owner follows: `by`.
    By,
    /// The lock may follow: `for`, `on`.
    For,
    /// Something else follows: `after`, `with`.
    Detail,
    OwnerLabel,
    LockLabel,
    /// The unit of a duration.
    Unit,
    /// A name, or any other word.
    Other,
}

/// The meaning of a word. `next` is the word after it.
pub(super) fn meaning(word: &str, next: &str) -> Word {
    use {Act::*, Tense::*};
    let mut is_compound = false;
    for byte in word.bytes().filter(|byte| !byte.is_ascii_alphabetic() && *byte != b'\'') {
        is_compound = matches!(byte, b'_' | b'.');
        if !is_compound {
            return Word::Other;
        }
    }
    let letters = Letters::of(word);
    let is_before = |word: &str| next.eq_ignore_ascii_case(word);
    if let Some((act, tense)) = joined_verb(letters.bytes()) {
        return Word::Verb(act, tense);
    }
    match letters.bytes() {
        _ if is_compound || word.is_empty() => Word::Other,
        b"gave" | b"given" if is_before("up") => Word::Verb(Release, Done),
        b"stepped" if is_before("down") => Word::Verb(Release, Done),
        b"stepping" if is_before("down") => Word::Verb(Release, Doing),
        b"started" if is_before("leading") => Word::Verb(Acquire, Done),
        b"stopped" if is_before("leading") => Word::Verb(Lose, Done),
        b"now" if is_before("leader") || is_before("holding") || is_before("holds") => {
            Word::Verb(Acquire, Done)
        }
        b"new" if is_before("leader") => Word::Hedge,
        b"read" if is_before("lock") => Word::Shared,
        b"lock" | b"locks" | b"lease" | b"mutex" | b"redlock" | b"lockfile" => Word::Lock,
        b"leader" | b"leadership" | b"leading" | b"leaderelection" => Word::Leadership,
        b"failed" | b"fail" | b"fails" | b"failure" | b"unable" | b"cannot" | b"cant" | b"couldnt"
        | b"didnt" | b"not" | b"no" | b"never" | b"error" | b"exception" | b"timeout" | b"timed"
        | b"denied" | b"refused" | b"rejected" | b"busy" | b"unsuccessful" | b"unavailable" | b"false"
        | b"without" => Word::Failure,
        b"success" | b"successful" | b"succeeded" | b"ok" | b"true" | b"done" => Word::Success,
        b"trying" | b"try" | b"tries" | b"attempting" | b"attempt" | b"about" | b"going" | b"retrying" => {
            Word::Intent
        }
        b"if" | b"whether" | b"already" | b"still" | b"waiting" | b"wait" | b"will" | b"would"
        | b"should" | b"must" | b"may" | b"might" | b"once" | b"when" | b"unless" | b"another" | b"other"
        | b"someone" | b"somebody" | b"else" | b"elsewhere" | b"being" | b"currently" | b"previously"
        | b"held" | b"expired" | b"contended" => Word::Hedge,
        b"shared" => Word::Shared,
        b"the" | b"an" | b"its" | b"our" | b"my" | b"this" | b"i" | b"we" | b"it" | b"has" | b"have"
        | b"had" | b"was" | b"is" | b"am" | b"be" | b"been" | b"could" | b"can" | b"did" | b"now"
        | b"just" | b"up" | b"down" | b"out" | b"as" | b"again" | b"new" | b"successfully" | b"finally"
        | b"immediately" | b"distributed" | b"exclusive" | b"write" | b"redis" | b"advisory" | b"file"
        | b"election" | b"holding" | b"holds" => Word::Filler,
        b"by" | b"to" => Word::By,
        b"for" | b"on" | b"of" => Word::For,
        b"after" | b"in" | b"with" | b"at" | b"until" | b"within" | b"from" | b"via" | b"using"
        | b"because" | b"due" | b"and" | b"but" | b"before" | b"ttl" | b"token" | b"expires" | b"that"
        | b"thats" => Word::Detail,
        b"owner" | b"holder" | b"worker" | b"client" | b"thread" | b"process" | b"pid" | b"node"
        | b"host" | b"pod" | b"instance" => Word::OwnerLabel,
        b"key" | b"name" | b"named" | b"resource" | b"lockname" | b"lockkey" => Word::LockLabel,
        b"s" | b"ms" | b"sec" | b"secs" | b"seconds" | b"millis" | b"milliseconds" | b"m" | b"min"
        | b"minutes" => Word::Unit,
        verb => self::verb(verb).map_or(Word::Other, |(act, tense)| Word::Verb(act, tense)),
    }
}

fn verb(letters: &[u8]) -> Option<(Act, Tense)> {
    use {Act::*, Tense::*};
    Some(match letters {
        b"acquired" | b"aquired" | b"reacquired" | b"obtained" | b"got" | b"took" | b"taken" | b"granted"
        | b"grabbed" | b"gained" | b"won" | b"claimed" | b"locked" | b"became" | b"elected" => {
            (Acquire, Done)
        }
        b"acquiring" | b"obtaining" | b"getting" | b"taking" | b"locking" | b"requesting" => (Acquire, Doing),
        b"acquire" | b"acquisition" | b"obtain" | b"get" | b"take" | b"grab" | b"trylock" => (Acquire, Plain),
        b"released" | b"unlocked" | b"freed" | b"relinquished" | b"resigned" => (Release, Done),
        b"releasing" | b"unlocking" | b"freeing" | b"relinquishing" | b"resigning" => (Release, Doing),
        b"release" | b"unlock" => (Release, Plain),
        b"extended" | b"renewed" | b"refreshed" | b"prolonged" => (Extend, Done),
        b"extending" | b"renewing" | b"refreshing" => (Extend, Doing),
        b"extend" | b"extension" | b"renew" | b"renewal" | b"refresh" => (Extend, Plain),
        b"lost" | b"revoked" => (Lose, Done),
        _ => return None,
    })
}

/// The verb in a word such as `lock_acquired`. `lock_acquire` is more often the name of a function.
fn joined_verb(letters: &[u8]) -> Option<(Act, Tense)> {
    verb(letters.strip_prefix(b"lock")?).filter(|(_, tense)| *tense != Tense::Plain)
}

/// Whether a word is the level of a line, as loggers write it.
pub(super) fn is_level(word: &str) -> bool {
    (3..=11).contains(&word.len())
        && matches!(
            Letters::of(word).bytes(),
            b"trace"
                | b"debug"
                | b"info"
                | b"information"
                | b"notice"
                | b"warn"
                | b"warning"
                | b"error"
                | b"fatal"
                | b"critical"
                | b"severe"
                | b"fine"
                | b"verbose"
                | b"log"
                | b"trc"
                | b"vrb"
                | b"dbg"
                | b"inf"
                | b"wrn"
                | b"err"
                | b"ftl"
                | b"debu"
                | b"erro"
                | b"dbug"
                | b"stdout"
                | b"stderr"
        )
}

/// Whether a text has a word for a lock, perhaps inside another word.
pub(in crate::read) fn mentions_lock(text: &str) -> bool {
    let bytes = text.as_bytes();
    memchr::memchr3_iter(b'l', b'L', b'x', bytes).any(|at| {
        let is_at = |at: usize, word: &[u8]| {
            bytes.get(at..at + word.len()).is_some_and(|found| found.eq_ignore_ascii_case(word))
        };
        match bytes.get(at + 1).map(u8::to_ascii_lowercase) {
            _ if bytes[at] == b'x' => at >= 4 && is_at(at - 4, b"mutex"),
            Some(b'o') => is_at(at, b"lock"),
            Some(b'e') => is_at(at, b"lease") || is_at(at, b"lead"),
            _ => false,
        }
    })
}
