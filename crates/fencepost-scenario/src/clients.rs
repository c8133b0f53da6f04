//! The clients of a scenario, stored by their numbers: `c1` has number 1.

use crate::Diagnostics;
use crate::section::Section;
use crate::words::number;

/// The default number of clients.
const DEFAULT_COUNT: u64 = 5;
/// The highest number in the name of a client.
const MAX_CLIENTS: u32 = 100_000;
/// The maximum number of owners in a scenario. Every plan stores a name for each.
const MAX_OWNERS: u64 = 1_000_000;

/// The numbers of the clients that take part, in rising order, and the number of owners in each.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Clients {
    numbers: Vec<u32>,
    pub(crate) owners: u32,
}

impl Clients {
    pub(crate) fn counted(count: u64, owners: u32) -> Clients {
        Clients { numbers: up_to(count), owners }
    }

    /// Reads `[clients]`, which gives either a count or a list of names. Names allow removing a client
    /// without renaming the others, which would change their random draws.
    pub(crate) fn read(section: Option<Section<'_>>, errors: &mut Diagnostics) -> Clients {
        let Some(section) = section else { return Clients { numbers: up_to(DEFAULT_COUNT), owners: 1 } };
        let numbers = match section.get("names") {
            Some(_) => named(&section, errors),
            None => up_to(section.count("count", errors).unwrap_or(DEFAULT_COUNT)),
        };
        let owners = section.count("owners-per-client", errors).unwrap_or(1);
        let (count, most) = (numbers.len() as u64, MAX_OWNERS);
        if count * owners > most {
            let message = format!("{count} clients with {owners} owners each are {} owners", count * owners);
            let span = section.key_span("owners-per-client");
            let help = format!("a scenario has at most {most} owners");
            errors.add("too-many-owners", span, message, "too many", help);
        }
        Clients { numbers, owners: owners as u32 }
    }

    /// Adds clients with the lowest unused numbers until there are `count`. Sets the number of owners per
    /// client.
    pub(crate) fn grow(&mut self, count: u32, owners: u32) {
        let unused = (1..).filter(|number| self.numbers.binary_search(number).is_err());
        let added: Vec<u32> = unused.take(count.saturating_sub(self.count()) as usize).collect();
        self.numbers.extend(added);
        self.numbers.sort_unstable();
        self.owners = owners;
    }

    pub(crate) fn numbers(&self) -> impl Iterator<Item = u32> + '_ {
        self.numbers.iter().copied()
    }

    pub(crate) fn count(&self) -> u32 {
        self.numbers.len() as u32
    }

    /// The name of the client at this position, counted from 0.
    pub(crate) fn name_at(&self, index: u32) -> String {
        format!("c{}", self.numbers[index as usize])
    }

    pub(crate) fn contains(&self, client: u64, owner: u64) -> bool {
        let exists = |client| self.numbers.binary_search(&client).is_ok();
        u32::try_from(client).is_ok_and(exists) && owner <= u64::from(self.owners)
    }

    /// Lists the clients' names for an error message.
    pub(crate) fn describe(&self) -> String {
        let without_gap = self.numbers.iter().zip(1..).all(|(number, index)| *number == index);
        match self.numbers[..] {
            [only] => format!("`c{only}`"),
            [.., last] if without_gap => format!("`c1` to `c{last}`"),
            _ => {
                let names: Vec<String> = self.numbers.iter().map(|number| format!("`c{number}`")).collect();
                names.join(", ")
            }
        }
    }
}

fn up_to(count: u64) -> Vec<u32> {
    (1..=count as u32).collect()
}

fn named(section: &Section<'_>, errors: &mut Diagnostics) -> Vec<u32> {
    if section.get("count").is_some() {
        let message = "`count` and `names` both say which clients there are";
        errors.add("two-counts", section.key_span("count"), message, "one too many", "keep one of them");
    }
    let words = section.words("names", errors).unwrap_or_default();
    let mut numbers = Vec::new();
    for word in &words {
        match client_number(word.text) {
            Some(number) => numbers.push(number),
            None => {
                let message = format!("{} is not a valid client name", crate::words::quote(word.text));
                let help = "clients are called `c1` to `c100000`";
                errors.add("bad-client", word.span.clone(), message, "not a client", help);
            }
        }
    }
    if words.is_empty() {
        let help = "name at least one, such as `names = [\"c1\"]`";
        errors.add("no-clients", section.key_span("names"), "there is no client", "nobody", help);
    }
    numbers.sort_unstable();
    // If no client is valid, that has been reported already. Check the rest of the file with the default
    // clients.
    if numbers.is_empty() { up_to(DEFAULT_COUNT) } else { numbers }
}

/// The number in a client's name, such as 3 in `c3`; `None` for any other word.
fn client_number(word: &str) -> Option<u32> {
    let client = client_and_owner(word).filter(|_| !word.contains('.'))?.0;
    u32::try_from(client).ok().filter(|number| *number <= MAX_CLIENTS)
}

/// Parses the client and owner numbers from a name such as `c1.2`. A plain `c1` means the client's first
/// owner.
pub(crate) fn client_and_owner(word: &str) -> Option<(u64, u64)> {
    let (client, owner) = word.strip_prefix('c')?.split_once('.').unwrap_or((&word[1..], "1"));
    Some((number(client)?, number(owner)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_have_one_spelling() {
        assert_eq!(client_and_owner("c3"), Some((3, 1)));
        assert_eq!(client_and_owner("c3.12"), Some((3, 12)));
        for word in ["c", "c0", "c01", "c+1", "c1.", "c1.0", "c1.1.1", "cé", "x1", ""] {
            assert_eq!(client_and_owner(word), None, "{word}");
        }
    }
}
