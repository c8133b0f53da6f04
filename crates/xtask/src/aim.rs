//! The aims that benchmarks print beside their times.
//!
//! An elapsed time, or a ratio of two, depends on the other work of the host. So a missed aim fails no benchmark.

#[derive(Clone, Copy)]
pub enum Aim {
    AtMost(f64),
    AtLeast(f64),
}

impl Aim {
    /// The text to print beside a measured figure.
    pub fn beside(self, figure: f64) -> String {
        let (words, value, is_met) = match self {
            Aim::AtMost(most) => ("at most", most, figure <= most),
            Aim::AtLeast(least) => ("at least", least, figure >= least),
        };
        let rounded = (value * 100.0).round() / 100.0;
        let note = if is_met { "" } else { ", missed" };
        format!("(aim: {words} {rounded}{note})")
    }

    /// Prints a line with the figure and this aim.
    pub fn print(self, name: &str, figure: f64) {
        println!("{name:<48}{figure:>6.2} {}", self.beside(figure));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missed_aim_is_marked() {
        assert_eq!(Aim::AtLeast(5.0).beside(5.0), "(aim: at least 5)");
        assert_eq!(Aim::AtLeast(2.5).beside(2.2), "(aim: at least 2.5, missed)");
        assert_eq!(Aim::AtMost(0.6512).beside(0.3), "(aim: at most 0.65)");
        assert_eq!(Aim::AtMost(1.5).beside(1.51), "(aim: at most 1.5, missed)");
    }
}
