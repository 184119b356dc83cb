//! The whole terminal, borrowed: it is restored on every way out, also by a panic.

use crate::output::harmless;
use crossterm::cursor::{Hide, MoveTo, Show};
use crossterm::style::Print;
use crossterm::terminal::{
    self, BeginSynchronizedUpdate, Clear, ClearType, DisableLineWrap, EnableLineWrap, EndSynchronizedUpdate,
    EnterAlternateScreen, LeaveAlternateScreen,
};
use crossterm::{execute, queue};
use std::io::{self, IsTerminal as _, Write as _};

/// The terminal in raw mode, on its alternate screen.
pub(super) struct Terminal {
    /// What is on the screen.
    lines: Vec<String>,
    /// Columns and rows when it was drawn.
    size: (u16, u16),
}

impl Terminal {
    /// True when there is a keyboard, and a screen with a cursor that can be moved.
    pub(super) fn is_available() -> bool {
        let is_dumb = std::env::var_os("TERM").is_some_and(|terminal| terminal == "dumb");
        let has_size = || terminal::size().is_ok_and(|(columns, rows)| columns > 0 && rows > 0);
        io::stdin().is_terminal() && io::stdout().is_terminal() && !is_dumb && has_size()
    }

    pub(super) fn enter() -> io::Result<Self> {
        // The message of a panic would vanish with the alternate screen.
        let report = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |panic| {
            restore();
            report(panic);
        }));
        terminal::enable_raw_mode()?;
        let terminal = Self { lines: Vec::new(), size: (0, 0) };
        execute!(io::stdout(), EnterAlternateScreen, DisableLineWrap, Hide)?;
        Ok(terminal)
    }

    /// Shows these lines.
    pub(super) fn draw(&mut self, lines: Vec<String>, size: (u16, u16)) -> io::Result<()> {
        if size != self.size {
            self.forget();
        }
        let update = update(&self.lines, &lines)?;
        (self.lines, self.size) = (lines, size);
        let mut stdout = io::stdout().lock();
        stdout.write_all(&update)?;
        stdout.flush()
    }

    /// Makes the next [`Terminal::draw`] write every line.
    pub(super) fn forget(&mut self) {
        self.lines.clear();
    }
}

impl Drop for Terminal {
    fn drop(&mut self) {
        restore();
    }
}

/// Does nothing the second time. Errors are ignored: they mean that the terminal is gone.
fn restore() {
    if terminal::is_raw_mode_enabled().unwrap_or(true) {
        let _ = execute!(io::stdout(), Show, EnableLineWrap, LeaveAlternateScreen);
        let _ = terminal::disable_raw_mode();
    }
}

/// What turns one screen into the next. Only lines that differ are written, and all at once, so that nothing flickers.
fn update(before: &[String], after: &[String]) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    queue!(bytes, BeginSynchronizedUpdate)?;
    for (row, line) in (0..=u16::MAX).zip(after).filter(|(row, line)| before.get(usize::from(*row)) != Some(line))
    {
        queue!(bytes, MoveTo(0, row), Clear(ClearType::UntilNewLine), Print(harmless(line)))?;
    }
    queue!(bytes, EndSynchronizedUpdate)?;
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::update;

    #[test]
    fn only_lines_that_differ_are_written_and_they_cannot_control_the_terminal() {
        let bytes = update(&["same", "old"].map(String::from), &["same", "new\x1b[2J"].map(String::from)).unwrap();
        assert_eq!(String::from_utf8(bytes).unwrap(), "\x1b[?2026h\x1b[2;1H\x1b[Knew\\u{1b}[2J\x1b[?2026l");
    }
}
