//! A small plot with curves, confidence intervals and the times of faults. Pages show several side by side.

use super::axis::PlotAxis;
use super::theme::{DrawResult, GRID, PlotArea, SHADE, TEXT_COLOUR, render, series};
use plotters::coord::ranged1d::Ranged;
use plotters::prelude::{ChartBuilder, Circle, LabelAreaPosition, PathElement, Rectangle};
use plotters::style::{Color, IntoFont, ShapeStyle};

const SIZE: (u32, u32) = (400, 240);

#[derive(Clone, Debug, Default)]
pub struct Curve {
    /// Index of the series, which selects the colour.
    pub series: usize,
    pub is_dashed: bool,
    /// Whether each point is drawn as a dot.
    pub has_dots: bool,
    pub points: Vec<(f64, f64)>,
}

#[derive(Clone, Debug)]
pub struct Panel {
    /// A description for screen readers.
    pub name: String,
    pub x: PlotAxis,
    /// The label below the horizontal axis.
    pub x_label: &'static str,
    pub y: PlotAxis,
    /// Ranges on the horizontal axis in which a fault is active.
    pub shades: Vec<(f64, f64)>,
    pub curves: Vec<Curve>,
}

impl Panel {
    pub fn new(name: String, x: PlotAxis, x_label: &'static str, y: PlotAxis, curves: Vec<Curve>) -> Panel {
        Panel { name, x, x_label, y, shades: Vec::new(), curves }
    }

    /// Renders the plot as SVG to embed in a page.
    pub fn draw(&self) -> String {
        render(SIZE, &self.name, |root| self.draw_on(root))
    }

    fn draw_on(&self, root: &PlotArea<'_>) -> DrawResult {
        let mut chart = ChartBuilder::on(root)
            .margin_top(8)
            .margin_right(18)
            .x_label_area_size(42)
            .y_label_area_size(46)
            .build_cartesian_2d(self.x.clone(), self.y.clone())?;
        let text = || ("sans-serif", 13).into_font().color(&TEXT_COLOUR);
        chart
            .configure_mesh()
            .light_line_style(GRID.mix(0.0))
            .bold_line_style(GRID)
            .axis_style(GRID)
            .label_style(text())
            .axis_desc_style(text())
            .x_desc(self.x_label)
            .x_labels(self.x.count())
            .y_labels(self.y.count())
            .set_all_tick_mark_size(0)
            .set_tick_mark_size(LabelAreaPosition::Bottom, 4)
            .draw()?;
        let (bottom, top) = (self.y.range().start, self.y.range().end);
        for (from, to) in &self.shades {
            chart.draw_series([Rectangle::new([(*from, bottom), (*to, top)], SHADE.filled())])?;
        }

        for curve in self.curves.iter().filter(|curve| !curve.points.is_empty()) {
            let solid = series(curve.series, false).stroke_width(1);

            let line = series(curve.series, curve.is_dashed).stroke_width(2);
            chart.draw_series([PathElement::new(curve.points.clone(), line)])?;
            if curve.has_dots {
                let dot = ShapeStyle { filled: true, ..solid };
                chart.draw_series(curve.points.iter().map(|point| Circle::new(*point, 3, dot)))?;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn panel() -> Panel {
        let curve =
            Curve { series: 1, is_dashed: false, has_dots: true, points: vec![(1e3, 0.2), (1e5, 0.9)] };
        Panel {
            name: "how <long> it took".to_owned(),
            x: PlotAxis::times(500.0, 2e6),
            x_label: "time",
            y: PlotAxis::shares(),
            shades: vec![(1e4, 2e4)],
            curves: vec![curve.clone(), Curve { series: 0, is_dashed: true, ..curve }],
        }
    }

    #[test]
    fn a_panel_has_no_colour_and_no_font_of_its_own() {
        let svg = panel().draw();
        assert!(!svg.contains('#') && !svg.contains("font-family") && !svg.contains("http"), "{svg}");
        for class in ["ls1", "ls0 dashed", "fh", "lg", "fi"] {
            assert!(svg.contains(&format!("class=\"{class}\"")), "{class} in {svg}");
        }
        assert!(svg.contains("aria-label=\"how &lt;long&gt; it took\""), "{svg}");
        assert!(svg.contains("10 ms") && svg.contains("50 %"), "{svg}");
    }

    #[test]
    fn the_same_panel_is_the_same_text() {
        assert_eq!(panel().draw(), panel().draw());
    }
}
