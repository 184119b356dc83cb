//! When a trigger fires, on any engine.

use lockstep_sql::postgres::TriggerState;

/// What happens to a row.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Event {
    Insert,
    Update,
    Delete,
}

impl Event {
    pub(crate) const ALL: [Self; 3] = [Self::Insert, Self::Update, Self::Delete];

    /// In lower case.
    pub(crate) fn keyword(self) -> &'static str {
        match self {
            Self::Insert => "insert",
            Self::Update => "update",
            Self::Delete => "delete",
        }
    }
}

/// For which sessions a trigger fires. Only PostgreSQL has others than `Enabled`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum State {
    Enabled,
    Disabled,
    /// Only for those that apply replicated rows.
    Replica,
    /// For those too.
    Always,
}

impl From<TriggerState> for State {
    fn from(state: TriggerState) -> Self {
        match state {
            TriggerState::Enabled => Self::Enabled,
            TriggerState::Disabled => Self::Disabled,
            TriggerState::Replica => Self::Replica,
            TriggerState::Always => Self::Always,
        }
    }
}

impl State {
    const MARKS: [(&str, Self); 3] =
        [(" (disabled)", Self::Disabled), (" (R)", Self::Replica), (" (A)", Self::Always)];

    /// A definition is the statement that creates the trigger, and a mark for its state.
    pub(crate) fn split(definition: &str) -> (&str, Self) {
        let marked =
            Self::MARKS.into_iter().find_map(|(mark, state)| Some((definition.strip_suffix(mark)?, state)));
        marked.unwrap_or((definition, Self::Enabled))
    }

    /// The definition in this state.
    pub(crate) fn mark(self, definition: &str) -> String {
        let mark = Self::MARKS.into_iter().find(|(_, state)| *state == self).map_or("", |(mark, _)| mark);
        format!("{}{mark}", Self::split(definition).0)
    }

    /// What ALTER TABLE says before TRIGGER.
    pub(crate) fn keywords(self) -> &'static str {
        match self {
            Self::Enabled => "ENABLE",
            Self::Disabled => "DISABLE",
            Self::Replica => "ENABLE REPLICA",
            Self::Always => "ENABLE ALWAYS",
        }
    }
}

/// True when the event fires the trigger. `is_set` tells whether an UPDATE sets a column that `UPDATE OF` names.
pub(crate) fn fires(definition: &str, event: Event, is_set: impl Fn(&str) -> bool) -> bool {
    let upper = definition.to_ascii_uppercase();
    // MariaDB and MySQL have one event a trigger, and say it first.
    let end = [" ON ", " FOR EACH ROW"].iter().filter_map(|word| upper.find(word)).min().unwrap_or(upper.len());
    let words: Vec<&str> = definition[..end].split_whitespace().collect();
    let find = |words: &[&str], keyword: &str| words.iter().position(|word| word.eq_ignore_ascii_case(keyword));
    let head = words.get(find(&words, "trigger").map_or(0, |at| at + 2)..).unwrap_or_default();
    let Some(at) = find(head, event.keyword()) else { return false };
    let has_columns = event == Event::Update && find(&head[at..], "of") == Some(1);
    let is_changed = |column: &str| is_set(column.trim().trim_matches(['"', '`']));
    let is_enabled = matches!(State::split(definition).1, State::Enabled | State::Always);
    is_enabled && (!has_columns || head[at + 2..].join(" ").split(',').any(is_changed))
}
