//! How the server prints an expression depends on how it came to it. `a IN ('x', 'y')` of a `varchar` is printed in one way, and in another
//! once what was printed is run: a constraint that a rollback makes again must not look like another one.

/// The text with such lists in the second way, in which they stay.
pub(crate) fn settled(text: &str) -> String {
    const BEGIN: &str = "(ARRAY[";
    const END: &str = "])::text[]";
    let (mut out, mut rest) = (String::with_capacity(text.len()), text);
    while let Some(at) = rest.find(BEGIN) {
        let (head, tail) = (&rest[..at], &rest[at + BEGIN.len()..]);
        let items = items(tail);
        let length: usize = items.iter().map(|item| item.len()).sum::<usize>() + items.len().saturating_sub(1);
        let is_varchar = |item: &&str| item.trim().ends_with("'::character varying");
        out.push_str(head);
        if tail[length..].starts_with(END) && items.iter().all(is_varchar) {
            let items: Vec<String> = items.iter().map(|item| format!("({})::text", item.trim())).collect();
            out.push_str(&format!("ARRAY[{}]", items.join(", ")));
            rest = &tail[length + END.len()..];
        } else {
            out.push_str(BEGIN);
            rest = tail;
        }
    }
    out + rest
}

/// A definition of extended statistics with its columns in the order of their texts: that of the table, in which they are printed, means
/// nothing, and changes with the type of one.
pub(crate) fn in_order(definition: &str) -> String {
    let parts = || {
        let (head, rest) = definition.split_once(" ON ")?;
        let (list, table) = rest.rsplit_once(" FROM ")?;
        let mut items: Vec<&str> = items(list).into_iter().map(str::trim).collect();
        items.sort_unstable();
        Some(format!("{head} ON {} FROM {table}", items.join(", ")))
    };
    parts().unwrap_or_else(|| definition.to_owned())
}

/// What stands between commas that are in no brackets and no quotes, up to a bracket that closes the list.
fn items(list: &str) -> Vec<&str> {
    let (mut items, mut begin, mut depth, mut quote) = (Vec::new(), 0, 0, None);
    for (at, character) in list.char_indices() {
        match (quote, character) {
            (Some(open), _) if open == character => quote = None,
            (Some(_), _) => {}
            (None, '"' | '\'') => quote = Some(character),
            (None, '(' | '[') => depth += 1,
            (None, ')' | ']') if depth == 0 => {
                items.push(&list[begin..at]);
                return items;
            }
            (None, ')' | ']') => depth -= 1,
            (None, ',') if depth == 0 => {
                items.push(&list[begin..at]);
                begin = at + 1;
            }
            _ => {}
        }
    }
    items.push(&list[begin..]);
    items
}

#[cfg(test)]
mod tests {
    use super::{in_order, settled};

    #[test]
    fn both_ways_to_print_a_list_are_one() {
        let first =
            "CHECK (((a)::text = ANY ((ARRAY['x, ]''y'::character varying, 'z'::character varying])::text[])))";
        let then = "CHECK (((a)::text = ANY (ARRAY[('x, ]''y'::character varying)::text, ('z'::character varying)::text])))";
        assert_eq!(settled(first), then);
        assert_eq!(settled(then), then);
        for other in ["CHECK ((a = ANY ((ARRAY[1, 2])::text[])))", "(ARRAY[", "(ARRAY['a'::character varying"] {
            assert_eq!(settled(other), other);
        }
    }

    #[test]
    fn the_order_of_columns_does_not_count() {
        for (definition, expected) in [
            (
                "CREATE STATISTICS public.s (ndistinct, mcv) ON tax, \"a, ON b\", (round(price, 2) + tax) FROM goods",
                "CREATE STATISTICS public.s (ndistinct, mcv) ON \"a, ON b\", (round(price, 2) + tax), tax FROM goods",
            ),
            ("CREATE STATISTICS public.s ON a, b FROM goods", "CREATE STATISTICS public.s ON a, b FROM goods"),
            ("COMMENT ON STATISTICS public.s IS 'x'", "COMMENT ON STATISTICS public.s IS 'x'"),
        ] {
            assert_eq!(in_order(definition), expected);
        }
    }
}
