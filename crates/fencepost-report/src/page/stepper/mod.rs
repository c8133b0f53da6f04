//! The script and the style of the stepper. A page gets them once, however many runs it shows.

use maud::{Html, html};

/// The tag that opens a stepper.
pub(crate) const FIGURE: &str = "<figure class=\"stepper\">";

/// Each module follows those that it imports. They share one scope in the page, so their names have to differ.
const MODULES: [&str; 9] = [
    include_str!("dom.js"),
    include_str!("run.js"),
    include_str!("words.js"),
    include_str!("timeline.js"),
    include_str!("sequence.js"),
    include_str!("controls.js"),
    include_str!("address.js"),
    include_str!("copy.js"),
    include_str!("stepper.js"),
];

pub(super) fn is_in(body: &Html) -> bool {
    body.clone().into_string().contains(FIGURE)
}

pub(super) fn style() -> Html {
    html! { style { (Html::from_already_escaped_const(include_str!("style.css"))) } }
}

/// The modules as one script, without their imports and comments.
pub(super) fn script() -> Html {
    let is_code =
        |line: &&str| !line.is_empty() && !["import ", "/*", "*", "//"].iter().any(|it| line.starts_with(it));
    let lines = MODULES.iter().flat_map(|module| module.lines()).map(str::trim).filter(is_code);
    html! { script type="module" { @for line in lines { (Html::from_already_escaped_const(line)) "\n" } } }
}
