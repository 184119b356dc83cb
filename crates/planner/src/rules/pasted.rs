//! Characters that come with SQL from a web page or a word processor. Every engine reads them as part of a name.

use crate::wording::{Refused, refusal};
use lockstep_core::Engine;
use lockstep_sql::{Kind, tokens};

/// Refuses a statement that has such a character outside quotes and comments.
pub(super) fn refusal(engine: Engine, sql: &str) -> Option<Refused> {
    tokens(engine, sql).filter(|token| token.kind == Kind::Word).find_map(|word| {
        word.text.char_indices().find_map(|(at, character)| {
            let (kind, remedy) = match character {
                '\u{a0}' | '\u{202f}' => ("a no-break space", "replace it with a plain space"),
                _ if character.is_whitespace() => ("a special space", "replace it with a plain space"),
                '\u{ad}' | '\u{200b}'..='\u{200f}' | '\u{2060}' | '\u{feff}' => {
                    ("an invisible character", "delete it")
                }
                '\u{2018}'..='\u{201e}' => ("a typographic quote", "replace it with a straight quote"),
                '\u{2013}' | '\u{2014}' | '\u{2212}' => ("a typographic dash", "replace it with hyphens"),
                _ => return None,
            };
            let (before, after) = (&word.text[..at], &word.text[at + character.len_utf8()..]);
            let near = format!("{before}<U+{:04X}>{after}", u32::from(character));
            Some(refusal!(PastedCharacter { kind, near, remedy }))
        })
    })
}
