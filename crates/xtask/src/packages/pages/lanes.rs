//! The diagram of one run.

use maud::{Html, html};

use crate::packages::result::Step;

/// Draws a story with one column for each copy and server, and time going down.
pub fn lanes(story: &[Step]) -> Html {
    let is_copy = |who: &str| who.strip_prefix('w').is_some_and(|number| number.parse::<u32>().is_ok());
    let mut lanes: Vec<&str> = story.iter().map(|step| step.who.as_str()).collect();
    lanes.sort_by_key(|who| (!is_copy(who), *who));
    lanes.dedup();
    html! {
        table.lanes {
            thead { tr {
                th scope="col" { "time" }
                @for who in &lanes { th scope="col" { (who) @if is_copy(who) { small { "copy " (who[1..]) " of the program" } } } }
            } }
            @for step in story {
                tr {
                    td { (step.at) " s" }
                    @for who in &lanes {
                        @if *who == step.who {
                            td.step.wrong[step.wrong.is_some()] data-label=(who) {
                                (step.text) @if let Some(wrong) = &step.wrong { " " b.bad { "✗\u{a0}" (wrong) } }
                            }
                        } @else { td {} }
                    }
                }
            }
        }
        @if story.iter().any(|step| step.text.contains('…')) { p.note { "Steps with … were recorded only that far." } }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_step_stands_in_the_lane_of_its_copy() {
        let step = |who: &str, text: &str| Step { who: who.into(), text: text.into(), ..Step::default() };
        let html =
            lanes(&[step("redis", "expires"), step("w2", "a < b"), step("w1", "commits")]).into_string();
        let lane_of = |text| {
            let row = html.split("<tr>").find(|row| row.contains(text)).expect("the step has a row");
            row.split("<td").skip(2).position(|cell| cell.contains(text))
        };
        assert_eq!(["commits", "a &lt; b", "expires"].map(lane_of), [0, 1, 2].map(Some));
    }
}
