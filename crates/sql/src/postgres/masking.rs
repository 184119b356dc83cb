//! What the parser must not see. A mask has the length of the text that it covers, and fields take their text from the original, so
//! nothing masked is lost.

use crate::{Kind, Piece, pieces};
use lockstep_core::Engine;

/// The statement as the parser gets it.
pub(super) fn masked(sql: &str) -> String {
    let mut tokens = Vec::new();
    let mut offset = 0;
    for piece in pieces(Engine::Postgres, sql) {
        if !matches!(piece.kind, Kind::Blank | Kind::Comment) {
            tokens.push((offset, piece));
        }
        offset += piece.text.len();
    }

    let mut masked = sql.to_owned();
    let mut mask = |(offset, token): &Token<'_>, ends: &str| {
        let padding = " ".repeat(token.text.len() - 2 * ends.len());
        masked.replace_range(*offset..offset + token.text.len(), &format!("{ends}{padding}{ends}"));
    };
    for (at, token) in tokens.iter().enumerate() {
        let (before, after) = (&tokens[..at], &tokens[at + 1..]);
        if is(token, &["as"]) {
            body(after).for_each(|string| mask(string, "'"));
        } else if is(token, &["exclude"])
            && before.last().is_some_and(|before| is(before, &["(", ",", "add"]))
            && is_column(after)
        {
            mask(token, "\"");
        } else if is(token, &["exclude"]) && !is_column(after) {
            exclusion_options(after).into_iter().for_each(|option| mask(option, ""));
        }
    }
    masked
}

/// A token, with its offset.
type Token<'a> = (usize, Piece<'a>);

fn is((_, token): &Token<'_>, texts: &[&str]) -> bool {
    texts.iter().any(|text| token.text.eq_ignore_ascii_case(text))
}

/// The strings behind AS. The parser would descend into the body of a function, whose depth is not bounded.
fn body<'a>(after: &'a [Token<'a>]) -> impl Iterator<Item = &'a Token<'a>> {
    let strings = after.iter().take_while(|token| token.1.kind == Kind::Text || is(token, &["u", "&"]));
    strings.filter(|(_, token)| token.kind == Kind::Text && token.is_closed)
}

/// True when the word `exclude` before these tokens is the name of a column. The parser always takes it for a constraint.
fn is_column(after: &[Token<'_>]) -> bool {
    !after.first().is_some_and(|next| is(next, &["(", "using"]))
}

/// What stands between an element of EXCLUDE and its WITH, such as an operator class. The parser does not know it there.
fn exclusion_options<'a>(after: &'a [Token<'a>]) -> Vec<&'a Token<'a>> {
    let start = if after.first().is_some_and(|next| is(next, &["using"])) { 2 } else { 0 };
    let (mut options, mut candidates) = (Vec::new(), Vec::new());
    let (mut depth, mut is_in_options) = (0_usize, false);

    for pair in after.get(start..).unwrap_or_default().windows(2) {
        let (previous, token) = (&pair[0], &pair[1]);
        depth = (depth + usize::from(is(previous, &["("]))).saturating_sub(usize::from(is(previous, &[")"])));
        let is_name = |token: &Token<'_>| matches!(token.1.kind, Kind::Word | Kind::Name);
        match depth {
            0 => break,
            1 if is(token, &["with"]) => {
                options.append(&mut candidates);
                is_in_options = false;
            }
            1 if is_name(token) && (is(previous, &[")"]) || is_name(previous)) && !is(previous, &["with"]) => {
                is_in_options = true
            }
            _ => {}
        }
        candidates.extend(is_in_options.then_some(token));
    }
    options
}
