//! Names of files: which layouts there are, and what a name says.

/// The layouts, as errors list them.
pub const LAYOUTS: &str = "
    NNNN_name.sql                          one file a change (sqlx)
    NNNN_name.up.sql, NNNN_name.down.sql   two files a change (sqlx, golang-migrate)
    NNNN_name/up.sql, NNNN_name/down.sql   a folder a change (diesel)
    NNNN_name/migration.sql                a folder a change (Prisma)
    NNNN_name.toml                         a plan with its steps written by hand
NNNN is any number; a time stamp such as 20261122193000 or 2026-11-22-193000 is one too. Files that begin with a dot are left alone.";

/// The number of a change, of any size: the count of its digits and the digits, without leading zeros.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Number(usize, String);

/// What a file is to its change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Part {
    /// What it does, in SQL.
    Up,
    /// What somebody wrote to undo it.
    Down,
    /// What it does, as a plan.
    Toml,
}

/// True for files that are left alone: hidden ones, diesel's settings of a migration, and Prisma's lock file.
pub(super) fn is_ignored(path: &str) -> bool {
    let is_settings =
        path.split_once('/').is_some_and(|(folder, file)| number(folder).is_some() && file == "metadata.toml");
    is_settings || path == "migration_lock.toml" || path.split('/').any(|part| part.starts_with('.'))
}

/// True for a file whose folder gives the change its name.
pub(super) fn is_named_by_folder(file: &str) -> bool {
    matches!(file, "up.sql" | "migration.sql")
}

/// The number and name of the change that a file in a folder belongs to, and its part in it; `None` when it fits no layout.
pub(super) fn place(path: &str) -> Option<(Number, String, Part)> {
    let (name, part) = match path.split_once('/') {
        None => kind(path)?,
        Some((folder, file)) if is_named_by_folder(file) => (folder, Part::Up),
        Some((folder, "down.sql")) => (folder, Part::Down),
        Some(_) => return None,
    };
    Some((number(name)?, name.to_owned(), part))
}

/// The name of a file without what says its kind, and its kind; `None` when it is of another kind.
pub(super) fn kind(file: &str) -> Option<(&str, Part)> {
    if file == "down.sql" {
        return Some(("down", Part::Down));
    }
    let endings = [(".toml", Part::Toml), (".down.sql", Part::Down), (".up.sql", Part::Up), (".sql", Part::Up)];
    let (stem, part) = endings.into_iter().find_map(|(ending, part)| Some((file.strip_suffix(ending)?, part)))?;
    (!stem.is_empty()).then_some((stem, part))
}

/// The number that a name begins with; `None` when it has none, or nothing behind it.
pub(super) fn number(name: &str) -> Option<Number> {
    let (number, rest) = name.split_once('_')?;
    let is_digits = |group: &str| !group.is_empty() && group.bytes().all(|byte| byte.is_ascii_digit());
    let digits = number.replace('-', "").trim_start_matches('0').to_owned();
    (number.split('-').all(is_digits) && !rest.is_empty()).then_some(Number(digits.len(), digits))
}
