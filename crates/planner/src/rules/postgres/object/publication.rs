//! Publications: what subscribers get.

use crate::name::quote as q;
use crate::rules::postgres::dialect::Rule;
use crate::rules::postgres::lock::SHARE_UPDATE_EXCLUSIVE;
use crate::rules::postgres::object::{self, expand};
use crate::rules::postgres::table_name::Name;
use crate::rules::postgres::words::{Words, significant};
use crate::rules::rule::{Planned, anywhere};
use crate::wording::Hazard;
use crate::wording::Refused::{self, Unreadable};

/// The tables of a list, which may say TABLE before each.
fn tables(list: &str) -> Vec<Name> {
    let name = |part: &str| {
        let tokens = significant(part);
        let mut words = Words::new(&tokens);
        words.word("TABLE");
        words.word("ONLY");
        words.name().ok()
    };
    list.split(',').filter_map(name).collect()
}

pub(crate) fn create(rule: &Rule<'_>, mut words: Words) -> Planned {
    let name = words.ident()?;
    let named = if words.words(&["FOR", "TABLE"]) {
        let rest = words.text();
        let end = rest.to_uppercase().find(" WITH (").unwrap_or(rest.len());
        tables(&rest[..end])
    } else {
        Vec::new()
    };
    let step = expand(
        format!("publication {name}"),
        rule.statement.sql.clone(),
        format!("DROP PUBLICATION {}", q(&name)),
        "Nobody subscribes to what was not there.",
    );
    Ok(anywhere(vec![step.holds_all(named, SHARE_UPDATE_EXCLUSIVE)]).with_hazard(Hazard::PublishedWithoutKey))
}

pub(crate) fn alter(rule: &Rule<'_>, mut words: Words) -> Planned {
    let name = words.ident().or(Err(Unreadable))?;
    let (verb, back) = [("ADD", "DROP"), ("DROP", "ADD")]
        .into_iter()
        .find(|(verb, _)| words.words(&[verb, "TABLE"]))
        .ok_or(Unreadable)?;
    let list = words.text();
    // Which rows and columns of a table were published is not known.
    let is_plain = !list.contains('(');
    let change = |verb: &str| format!("ALTER PUBLICATION {} {verb} TABLE {list}", q(&name));
    let revert = rule.statement.directed_revert().or(is_plain.then(|| vec![change(back)]));
    let step =
        expand(format!("publication {name}"), change(verb), revert, "Subscribers see it at their next refresh.");
    let mut drafts = anywhere(vec![step.holds_all(tables(&list), SHARE_UPDATE_EXCLUSIVE)]);
    if verb == "DROP" {
        drafts.warn(Hazard::SubscribersMissRows);
    }
    Ok(drafts)
}

pub(crate) fn drop(rule: &mut Rule<'_>, mut words: Words) -> Planned {
    let if_exists = words.words(&["IF", "EXISTS"]);
    let name = words.ident()?;
    let reverts = rule.statement.revert_or(Refused::UnknownPublication)?;
    let condition = if if_exists { "IF EXISTS " } else { "" };
    let forward = format!("DROP PUBLICATION {condition}{}", q(&name));
    Ok(object::dropping(rule, &format!("publication {name}"), forward, reverts))
}
