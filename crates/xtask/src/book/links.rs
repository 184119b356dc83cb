//! The links of a Markdown page.

use pulldown_cmark::{Event, Options, Parser, Tag};
use std::ops::Range;
use std::path::{Component, Path, PathBuf};

/// A link or a picture whose address is a relative path.
pub(super) struct Link {
    /// Without the anchor.
    pub(super) path: String,
    /// Where the path is in the text of the page.
    pub(super) range: Range<usize>,
}

impl Link {
    /// The file that it leads to from `page`; `None` if that is above the root to which `page` is relative.
    pub(super) fn target(&self, page: &Path) -> Option<PathBuf> {
        resolve(page, &self.path)
    }
}

pub(super) fn resolve(page: &Path, path: &str) -> Option<PathBuf> {
    let mut target = page.parent()?.to_owned();
    for part in Path::new(path).components() {
        match part {
            Component::Normal(name) => target.push(name),
            Component::ParentDir if target.pop() => {}
            Component::CurDir => {}
            _ => return None,
        }
    }
    Some(target)
}

pub(super) fn parse(text: &str) -> Parser<'_> {
    Parser::new_ext(text, Options::ENABLE_TABLES)
}

/// The addresses of all links and pictures that have no scheme, each with the range of the whole link.
pub(super) fn addresses(text: &str) -> impl Iterator<Item = (String, Range<usize>)> {
    parse(text).into_offset_iter().filter_map(|(event, range)| match event {
        Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) if !dest_url.contains(':') => {
            Some((dest_url.into_string(), range))
        }
        _ => None,
    })
}

/// The inline links to other files, in the order of the text.
pub(super) fn relative(text: &str) -> Vec<Link> {
    let links = addresses(text).filter_map(|(address, whole)| {
        let path = address.split('#').next().filter(|path| !path.is_empty())?;
        let start = whole.start + text[whole].rfind(&format!("]({address}"))? + "](".len();
        Some(Link { path: path.to_owned(), range: start..start + path.len() })
    });
    let mut links: Vec<Link> = links.collect();
    // A picture within a link comes second, although its address comes first.
    links.sort_by_key(|link| link.range.start);
    links
}
