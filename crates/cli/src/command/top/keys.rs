//! The few keys that `lockstep top` knows.

use super::window::Scroll;
use std::io::Read as _;
use tokio::sync::mpsc;

/// What a key asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Key {
    Quit,
    Redraw,
    Scroll(Scroll),
}

/// The keys that are pressed from now on. Ends with the input.
pub(super) fn pressed() -> mpsc::Receiver<Key> {
    let (sender, receiver) = mpsc::channel(16);
    // Not a task of the runtime, which would wait for the next key before it lets the process end.
    std::thread::spawn(move || {
        let mut bytes = std::io::stdin().lock().bytes().map_while(Result::ok);
        while let Some(key) = next(&mut bytes) {
            if sender.blocking_send(key).is_err() || key == Key::Quit {
                return;
            }
        }
    });
    receiver
}

const CONTROL_C: u8 = 0x03;
const CONTROL_L: u8 = 0x0c;
const ESCAPE: u8 = 0x1b;

/// The next key that means something.
fn next(bytes: &mut impl Iterator<Item = u8>) -> Option<Key> {
    let mut previous = 0;
    loop {
        let byte = bytes.next()?;
        let scroll = match byte {
            b'[' | b'O' if previous == ESCAPE => sequence(bytes),
            b'q' | b'Q' | CONTROL_C => return Some(Key::Quit),
            CONTROL_L => return Some(Key::Redraw),
            b'k' => Some(Scroll::Up),
            b'j' => Some(Scroll::Down),
            b'b' => Some(Scroll::PageUp),
            b' ' => Some(Scroll::PageDown),
            b'g' => Some(Scroll::Top),
            b'G' => Some(Scroll::Bottom),
            _ => None,
        };
        if let Some(scroll) = scroll {
            return Some(Key::Scroll(scroll));
        }
        previous = byte;
    }
}

/// Reads the rest of a control sequence: parameters, then a final byte (ECMA-48, 5.4).
fn sequence(bytes: &mut impl Iterator<Item = u8>) -> Option<Scroll> {
    let mut sequence = Vec::new();
    while sequence.last().is_none_or(|byte| (b'0'..=b'?').contains(byte)) {
        sequence.push(bytes.next()?);
    }
    match sequence.as_slice() {
        b"A" => Some(Scroll::Up),
        b"B" => Some(Scroll::Down),
        b"5~" => Some(Scroll::PageUp),
        b"6~" => Some(Scroll::PageDown),
        b"H" | b"1~" | b"7~" => Some(Scroll::Top),
        b"F" | b"4~" | b"8~" => Some(Scroll::Bottom),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::{Key, Scroll, next};

    #[test]
    fn keys_are_read_and_others_are_skipped() {
        for (typed, expected) in [
            ("xq", &[Key::Quit][..]),
            ("\x1b[A\x1bOB\x1b[6~", &[Scroll::Up, Scroll::Down, Scroll::PageDown].map(Key::Scroll)),
            // F2 ends in Q, and does not quit.
            ("\x1bOQ\x1b[1;2Q", &[]),
            ("\x1b\x03", &[Key::Quit]),
        ] {
            let mut bytes = typed.bytes();
            assert_eq!(std::iter::from_fn(|| next(&mut bytes)).collect::<Vec<_>>(), expected, "{typed:?}");
        }
    }
}
