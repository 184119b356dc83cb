//! Publications: what subscribers get.

use crate::rules::postgres::object::{self, expand};
use crate::rules::postgres::prelude::*;
use crate::rules::postgres::words::Words;
use sqlparser::tokenizer::Token;

/// The tables of a list, which may say TABLE before each.
fn tables(list: Words) -> Vec<Name> {
    let name = |part: &[Token]| {
        let mut words = Words::new(part);
        words.word("TABLE");
        words.word("ONLY");
        words.name().ok()
    };
    list.rest.split(|token| *token == Token::Comma).filter_map(name).collect()
}

pub(crate) fn create(rule: &mut Rule<'_>, mut words: Words) -> Planned {
    let name = words.ident()?;
    let is_listed = words.words(&["FOR", "TABLE"]);
    let list = words.take(words.find(&["WITH"]).unwrap_or(usize::MAX));
    let named = if is_listed { tables(list) } else { Vec::new() };
    let (forward, revert) = (rule.statement.sql.clone(), format!("DROP PUBLICATION {}", q(&name)));
    let step = expand(format!("publication {name}"), forward, revert, "Nobody subscribes to what was not there.");
    Ok(anywhere(vec![step.holds_all(named, SHARE_UPDATE_EXCLUSIVE)]).with_hazard(Hazard::PublishedWithoutKey))
}

pub(crate) fn alter(rule: &mut Rule<'_>, mut words: Words) -> Planned {
    let name = words.ident().or(Err(Unreadable))?;
    let verb = ["ADD", "DROP"].into_iter().find(|verb| words.words(&[verb, "TABLE"])).ok_or(Unreadable)?;
    let back = if verb == "ADD" { "DROP" } else { "ADD" };
    let list = words.text();
    // Which rows and columns of a table were published is not known.
    let is_plain = !list.contains('(');
    let change = |verb: &str| format!("ALTER PUBLICATION {} {verb} TABLE {list}", q(&name));
    let revert = rule.statement.directed_revert().or(is_plain.then(|| vec![change(back)]));
    let step =
        expand(format!("publication {name}"), change(verb), revert, "Subscribers see it at their next refresh.");
    Ok(anywhere(vec![step.holds_all(tables(words), SHARE_UPDATE_EXCLUSIVE)])
        .with_hazards((verb == "DROP").then_some(Hazard::SubscribersMissRows)))
}

pub(crate) fn drop(rule: &mut Rule<'_>, mut words: Words) -> Planned {
    let if_exists = words.words(&["IF", "EXISTS"]);
    let name = words.ident()?;
    let reverts = rule.statement.revert_or(Refused::UnknownPublication)?;
    let condition = if if_exists { "IF EXISTS " } else { "" };
    let forward = format!("DROP PUBLICATION {condition}{}", q(&name));
    Ok(object::dropping(rule, &format!("publication {name}"), forward, reverts))
}
