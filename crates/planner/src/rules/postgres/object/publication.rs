//! Publications: what subscribers get.

use crate::rules::postgres::object::{self, expand};
use crate::rules::postgres::prelude::*;

/// The tables of a list, which may say TABLE before each.
fn tables(list: Reader<'_>) -> impl Iterator<Item = Name> {
    list.items().into_iter().filter_map(|mut item| {
        item.one_of(&["TABLE ONLY", "TABLE", "ONLY"]);
        item.full_name().ok()
    })
}

pub(crate) fn create(rule: &mut Rule<'_>, mut words: Reader<'_>) -> Planned {
    let name = words.bare_name()?;
    let revert = format!("DROP PUBLICATION {}", q(&name));
    let step =
        expand(format!("publication {name}"), rule.sql(), revert, "Nobody subscribes to what was not there.");
    let named = words.after("FOR TABLE").into_iter().flat_map(tables);
    Ok(anywhere(vec![step.holds_all(named, SHARE_UPDATE_EXCLUSIVE)]).with_hazard(Hazard::PublishedWithoutKey))
}

pub(crate) fn alter(rule: &mut Rule<'_>, mut words: Reader<'_>) -> Planned {
    let name = words.bare_name()?;
    let verb = words.one_of(&["ADD TABLE", "DROP TABLE"]).ok_or(Unreadable)?;
    let back = if verb == "ADD TABLE" { "DROP TABLE" } else { "ADD TABLE" };
    // Which rows and columns of a table were published is not known.
    let is_plain = !words.rest.iter().any(|token| token.is_symbol("("));
    let change = |verb: &str| format!("ALTER PUBLICATION {} {verb} {}", q(&name), words.text());
    let revert = rule.statement.directed_revert().or(is_plain.then(|| vec![change(back)]));
    let step =
        expand(format!("publication {name}"), change(verb), revert, "Subscribers see it at their next refresh.");
    Ok(anywhere(vec![step.holds_all(tables(words), SHARE_UPDATE_EXCLUSIVE)])
        .with_hazards((verb == "DROP TABLE").then_some(Hazard::SubscribersMissRows)))
}

pub(crate) fn drop(rule: &mut Rule<'_>, mut words: Reader<'_>) -> Planned {
    let condition = if words.word("IF EXISTS") { "IF EXISTS " } else { "" };
    let name = words.last_name()?;
    let (forward, revert) =
        (format!("DROP PUBLICATION {condition}{}", q(&name)), rule.revert_of("publication", &name)?);
    Ok(object::dropping(rule, format!("publication {name}"), forward, revert))
}
