//! Which lines of a picture are on the screen. Pure.

use crate::render::top::Picture;
use crate::render::{Look, Tone};

/// A move of the window.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Scroll {
    Up,
    Down,
    PageUp,
    PageDown,
    Top,
    Bottom,
}

/// The part of a picture's body that is in view.
#[derive(Debug, Default)]
pub(super) struct Window {
    first: usize,
    rows: usize,
}

impl Window {
    pub(super) fn scroll(&mut self, scroll: Scroll) {
        self.first = match scroll {
            Scroll::Up => self.first.saturating_sub(1),
            Scroll::Down => self.first.saturating_add(1),
            Scroll::PageUp => self.first.saturating_sub(self.rows),
            Scroll::PageDown => self.first.saturating_add(self.rows),
            Scroll::Top => 0,
            Scroll::Bottom => usize::MAX,
        };
    }

    /// Exactly `height` lines: the head, a part of the body, and the keys. Moves the window back if it has left the picture.
    pub(super) fn cut(&mut self, picture: &Picture, height: usize, look: Look) -> Vec<String> {
        let total = picture.body.len();
        self.rows = height.saturating_sub(picture.head.len() + 1);
        self.first = self.first.min(total.saturating_sub(self.rows));
        let end = total.min(self.first + self.rows);
        let mut lines = [&picture.head, &picture.body[self.first..end]].concat();
        lines.resize(picture.head.len() + self.rows, String::new());
        let keys = match total > self.rows {
            true => format!("q quit   ↑ ↓ PgUp PgDn scroll   lines {} to {end} of {total}", self.first + 1),
            false => "q quit".to_owned(),
        };
        lines.push(look.paint(Tone::Faint, &keys));
        lines.truncate(height);
        lines
    }
}

#[cfg(test)]
mod tests {
    use super::{Look, Picture, Scroll, Window};

    #[test]
    fn the_head_stays_and_the_body_scrolls_within_its_ends() {
        let picture = Picture { head: vec!["H".to_owned()], body: ('1'..='7').map(String::from).collect() };
        let mut window = Window::default();
        for (scroll, height, expected) in [
            (Scroll::Up, 5, "H123q"),
            (Scroll::Down, 5, "H234q"),
            (Scroll::PageDown, 5, "H567q"),
            (Scroll::Down, 5, "H567q"),
            (Scroll::Up, 5, "H456q"),
            (Scroll::Top, 5, "H123q"),
            (Scroll::Bottom, 5, "H567q"),
            (Scroll::PageUp, 5, "H234q"),
            (Scroll::Down, 10, "H1234567 q"),
            (Scroll::Down, 1, "H"),
        ] {
            window.scroll(scroll);
            let lines = window.cut(&picture, height, Look::PLAIN);
            let initials: String = lines.iter().map(|line| line.chars().next().unwrap_or(' ')).collect();
            assert_eq!(initials, expected, "{scroll:?}");
        }
    }
}
