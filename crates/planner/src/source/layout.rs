//! Names of files: which layouts there are, and what a name says.

/// The layouts, as errors list them.
pub const LAYOUTS: &str = "
    NNNN_name.sql                          one file per change (sqlx, goose, dbmate, Atlas, Drizzle)
    NNNN_name.up.sql, NNNN_name.down.sql   two files per change (sqlx, golang-migrate)
    NNNN_name/up.sql, NNNN_name/down.sql   one folder per change (diesel)
    NNNN_name/migration.sql                one folder per change (Prisma, Drizzle 1.0)
    V1.1__name.sql, U1.1__name.sql         a change and its undo file (Flyway)
    R__name.sql                            runs last, and again whenever it is edited (Flyway)
    NNNN_name.toml                         a plan with its steps written by hand
NNNN is any number; a time stamp such as 20261122193000 or 2026-11-22-193000 also counts. Files that begin with a dot are ignored.";

/// Where a change stands among the others.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Position {
    /// The numbers of a version such as `1.10`.
    Version(Vec<Number>),
    /// By its whole name: the rank of each character, and then which of them are capitals.
    Name(Vec<u32>, Vec<bool>),
    /// After all versions, by its description.
    Repeatable(String),
}

impl Position {
    /// As JavaScript's `localeCompare` sorts the characters of a change's name: `_`, `-`, `.`, digits, and letters of either case.
    pub(super) fn of_name(name: &str) -> Self {
        let rank = |character: char| match character {
            '_' => 0,
            _ => u32::from(character.to_ascii_lowercase()),
        };
        Self::Name(name.chars().map(rank).collect(), name.chars().map(char::is_uppercase).collect())
    }

    /// The first number of a version.
    pub(super) fn leading_number(&self) -> Option<u128> {
        let Self::Version(numbers) = self else { return None };
        numbers.first()?.1.parse().ok()
    }
}

/// A number of any size: the count of its digits and the digits, without leading zeros.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Number(usize, String);

impl Number {
    fn of(digits: &str) -> Self {
        let digits = digits.trim_start_matches('0');
        Self(digits.len(), digits.to_owned())
    }
}

/// What a file is to its change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Part {
    /// What it does, in SQL.
    Up,
    /// What somebody wrote to undo it.
    Down,
    /// What it does, as a plan.
    Toml,
}

/// True for a file whose folder gives the change its name.
pub(super) fn is_named_by_folder(file: &str) -> bool {
    matches!(file.to_ascii_lowercase().as_str(), "up.sql" | "migration.sql")
}

/// The last part of a path.
pub(crate) fn file_name(path: &str) -> &str {
    path.rsplit_once('/').map_or(path, |(_, name)| name)
}

/// True for a file that is named as Flyway requires.
pub(crate) fn is_of_flyway(path: &str) -> bool {
    flyway_position(file_name(path)).is_some()
}

/// The position and name of the change that a file in a folder belongs to, and its part in it; `None` when it fits no layout.
pub(super) fn place(path: &str) -> Option<(Position, String, Part)> {
    let (name, part) = match path.split_once('/') {
        None => kind(path)?,
        Some(_) if is_of_flyway(path) => kind(file_name(path))?,
        Some((folder, file)) if is_named_by_folder(file) => (folder, Part::Up),
        Some((folder, file)) if file.eq_ignore_ascii_case("down.sql") => (folder, Part::Down),
        Some(_) => return None,
    };
    Some((position(name)?, name.to_owned(), part))
}

/// The name of a file without what says its kind, and its kind; `None` when it is of another kind.
pub(crate) fn kind(file: &str) -> Option<(&str, Part)> {
    let lower = file.to_ascii_lowercase();
    let endings = [(".toml", Part::Toml), (".down.sql", Part::Down), (".up.sql", Part::Up), (".sql", Part::Up)];
    let (ending, part) = endings.into_iter().find(|(ending, _)| lower.ends_with(ending))?;
    let stem = &file[..file.len() - ending.len()];
    let undoes = lower == "down.sql" || (file.starts_with('U') && is_of_flyway(file));
    (!stem.is_empty()).then_some((stem, if undoes { Part::Down } else { part }))
}

/// The position that a name begins with.
pub(super) fn position(name: &str) -> Option<Position> {
    let head = name.split(['_', ' ']).next()?;
    if let Some(numbers) = diesel_position(head) {
        return Some(Position::Version(numbers));
    }
    let groups = Vec::from_iter(head.split(['-', '.']).take_while(|group| is_digits(group)));
    let Some(first) = groups.first() else { return flyway_position(name) };
    let is_time_stamp = first.len() >= 4 && !first.starts_with('0') && groups.join("-") == head;
    Some(Position::Version(match is_time_stamp {
        true => vec![Number::of(&groups.concat())],
        false => groups.into_iter().map(Number::of).collect(),
    }))
}

/// The time stamp and the hexadecimal counter of `2026-11-22-193000-000a`.
fn diesel_position(head: &str) -> Option<Vec<Number>> {
    let (time, counter) = head.rsplit_once('-')?;
    let has_shape = head.split('-').map(str::len).eq([4, 2, 2, 6, 4]) && time.split('-').all(is_digits);
    let counter = u16::from_str_radix(counter, 16).ok().filter(|_| has_shape)?;
    Some(vec![Number::of(&time.replace('-', "")), Number::of(&counter.to_string())])
}

/// The version under which diesel records a migration: its name up to the first underscore, without dashes.
pub(crate) fn diesel_version(path: &str) -> String {
    path.split(['_', '/']).next().unwrap_or_default().replace('-', "")
}

/// The digits that a path begins with, without the dashes of a time stamp.
pub(crate) fn digits(path: &str) -> Option<String> {
    Some(path.split(['_', '.', '/']).next()?.replace('-', "")).filter(|digits| is_digits(digits))
}

/// The position of a file that is named as Flyway requires.
pub(crate) fn flyway_position(name: &str) -> Option<Position> {
    if let Some(description) = name.strip_prefix("R__") {
        return Some(Position::Repeatable(description.replace('_', " ")));
    }
    let version = name.strip_prefix(['V', 'U'])?.split("__").next()?.trim_end_matches(".sql");
    let numbers = version.split(['.', '_']).map(|group| is_digits(group).then(|| Number::of(group)));
    let mut numbers: Vec<Number> = numbers.collect::<Option<_>>()?;
    // `1.0` is `1`.
    while numbers.pop_if(|last| *last == Number::of("0")).is_some() {}
    Some(Position::Version(numbers))
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}
