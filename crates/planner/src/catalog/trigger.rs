//! When a trigger fires, on any engine.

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

/// The head of a trigger's definition.
pub(crate) struct Firing {
    pub(crate) state: State,
    pub(crate) events: Vec<Event>,
    /// Those of `UPDATE OF`; `None` for any.
    pub(crate) columns: Option<Vec<String>>,
}

impl Firing {
    pub(crate) fn of(definition: &str) -> Self {
        let upper = definition.to_ascii_uppercase();
        // MariaDB and MySQL have one event a trigger, and say it first.
        let end =
            [" ON ", " FOR EACH ROW"].iter().filter_map(|word| upper.find(word)).min().unwrap_or(upper.len());
        let words: Vec<&str> = definition[..end].split_whitespace().collect();
        let find =
            |words: &[&str], keyword: &str| words.iter().position(|word| word.eq_ignore_ascii_case(keyword));
        let head = words.get(find(&words, "trigger").map_or(0, |at| at + 2)..).unwrap_or_default();
        let events = Event::ALL.into_iter().filter(|event| find(head, event.keyword()).is_some()).collect();
        let of = find(head, "update").filter(|at| find(&head[*at..], "of") == Some(1));
        let bare = |column: &str| column.trim().trim_matches(['"', '`']).to_owned();
        let columns = of.map(|at| head[at + 2..].join(" ").split(',').map(bare).collect());
        Self { state: State::split(definition).1, events, columns }
    }
}
