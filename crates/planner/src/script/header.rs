//! The directive `as-written`, which stands at the top of a file, and speaks of the whole file.

use super::directive::{AS_WRITTEN, text as directive};
use super::{Directive, Error};
use lockstep_core::Engine;
use std::ops::Range;

/// The comments before the first statement of a file that has the directive.
pub(super) struct Header {
    /// The names in its `touches`. Empty: it has none.
    pub(super) touches: Vec<String>,
    /// The file, with blanks in the place of these directives.
    pub(super) rest: String,
}

impl Header {
    /// `None` without the directive.
    pub(super) fn read(engine: Engine, text: &str) -> Result<Option<Self>, Error> {
        if !has_directive(text) {
            return Ok(None);
        }
        let mut header = Self { touches: Vec::new(), rest: text.to_owned() };
        for (place, comment) in line_comments(text) {
            match directive(comment).and_then(|text| text.split_whitespace().next()) {
                Some("touches") => {
                    let line = text[..place.start].matches('\n').count() + 1;
                    if let Some(Directive::Touches { names }) =
                        Directive::read(engine, line, comment).transpose()?
                    {
                        header.touches.extend(names);
                    }
                }
                _ if directive(comment) == Some(AS_WRITTEN) => {}
                _ => continue,
            }
            header.rest.replace_range(place.clone(), &" ".repeat(place.len()));
        }
        Ok(Some(header))
    }
}

/// True when the directive stands before the first statement.
pub(crate) fn has_directive(text: &str) -> bool {
    line_comments(text).any(|(_, comment)| directive(comment) == Some(AS_WRITTEN))
}

/// The place and the text of each line comment before the first statement.
fn line_comments(text: &str) -> impl Iterator<Item = (Range<usize>, &str)> {
    let mut rest = text;
    std::iter::from_fn(move || {
        rest = rest.trim_start_matches('\u{feff}').trim_start();
        while rest.starts_with("/*") && !rest.starts_with("/*!") {
            rest = rest.split_once("*/")?.1.trim_start();
        }
        let line =
            rest.split(['\n', '\r']).next().filter(|line| line.starts_with("--") || line.starts_with('#'))?;
        let start = text.len() - rest.len();
        rest = &rest[line.len()..];
        Some((start..start + line.len(), line.trim_start_matches(['-', '#']).trim()))
    })
}

#[cfg(test)]
mod tests {
    use crate::script::parse;
    use crate::script::tests::check;
    use lockstep_core::Engine::Postgres;

    #[test]
    fn the_directive_stands_anywhere_before_the_first_statement() {
        for top in [
            "-- lockstep: as-written\n-- lockstep: touches a, b\n",
            "-- Lockstep: as-written\n-- lockstep : touches a, b\n",
            "\u{feff}/* why */\r\n-- +goose Up\r\n--lockstep:as-written \r\n\r\n-- lockstep: touches a, b\r\n\r\n",
        ] {
            let script = parse(Postgres, &format!("{top}SET ROLE c; COMMIT")).unwrap();
            assert_eq!(script.as_written.unwrap().touches, ["a", "b"], "{top}");
            assert_eq!((script.statements.len(), script.statements[0].line.number), (2, top.lines().count() + 1));
        }
        check(Postgres, "a;\n-- lockstep: as-written\nb", "line 2: `as-written` belongs at the top");
    }
}
