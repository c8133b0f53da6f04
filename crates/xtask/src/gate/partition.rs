//! Shares the tests or the sweeps among several machines, or among the sixths.

use std::str::FromStr;

#[derive(Clone, Copy, Debug)]
pub struct Partition {
    /// It counts from 1.
    number: usize,
    count: usize,
}

impl Partition {
    pub fn new(number: usize, count: usize) -> Partition {
        assert!((1..=count).contains(&number), "there is no part {number} of {count}");
        Partition { number, count }
    }

    /// The first machine also takes the steps that cannot be shared.
    pub fn is_first(self) -> bool {
        self.number == 1
    }

    /// Deals the tests out in turn, which spreads the long ones of a module over the parts.
    pub fn share<T>(self, tests: Vec<T>) -> Vec<T> {
        tests.into_iter().skip(self.number - 1).step_by(self.count).collect()
    }
}

impl FromStr for Partition {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Partition, Self::Err> {
        match text.split_once('/').map(|(number, count)| (number.parse(), count.parse())) {
            Some((Ok(number), Ok(count))) if (1..=count).contains(&number) => Ok(Partition { number, count }),
            _ => Err("write the part and the number of parts, such as 2/6"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_test_is_in_one_part() {
        let shares = ["1/3", "2/3", "3/3"].map(|it| it.parse::<Partition>().unwrap().share(vec![1, 2, 3, 4]));
        assert_eq!(shares, [vec![1, 4], vec![2], vec![3]]);
        assert!(["0/3", "4/3", "0/0", "2", "a/b"].iter().all(|it| it.parse::<Partition>().is_err()));
    }
}
