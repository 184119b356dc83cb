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

/// The head of a trigger's definition.
pub(crate) struct Firing {
    pub(crate) state: State,
    pub(crate) events: Vec<Event>,
    /// Those of `UPDATE OF`; `None` for any.
    pub(crate) columns: Option<Vec<String>>,
}

impl Firing {
    pub(crate) fn of(definition: &str) -> Self {
        let marks = [("(disabled)", State::Disabled), ("(R)", State::Replica), ("(A)", State::Always)];
        let state = marks.into_iter().find(|(mark, _)| definition.ends_with(mark)).map(|(_, state)| state);
        let upper = definition.to_ascii_uppercase();
        // MariaDB and MySQL have one event a trigger, and say it first.
        let end =
            [" ON ", " FOR EACH ROW"].iter().filter_map(|word| upper.find(word)).min().unwrap_or(upper.len());
        let words: Vec<&str> = definition[..end].split_whitespace().collect();
        let find =
            |words: &[&str], keyword: &str| words.iter().position(|word| word.eq_ignore_ascii_case(keyword));
        let head = words.get(find(&words, "trigger").map_or(0, |at| at + 2)..).unwrap_or_default();
        let events = Event::ALL.into_iter().filter(|event| find(head, event.keyword()).is_some()).collect();
        let list = find(head, "update")
            .filter(|at| find(&head[*at..], "of") == Some(1))
            .map(|at| head[at + 2..].join(" "));
        let bare = |column: &str| column.trim().trim_matches(['"', '`']).to_owned();
        Self {
            state: state.unwrap_or(State::Enabled),
            events,
            columns: list.map(|list| list.split(',').map(bare).collect()),
        }
    }
}
