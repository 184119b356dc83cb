//! The book is complete, and its links work: in the repository, and in the copy that mdBook gets.

use super::{copy_with_appendix, files, is_page, links, root};
use pulldown_cmark::{Event, Tag, TagEnd};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

fn pages(root: &Path, folder: &str) -> Vec<PathBuf> {
    files(root, Path::new(folder)).unwrap().into_iter().filter(|file| is_page(file)).collect()
}

/// The anchors of a page's headings, as code hosts and mdBook make them.
fn anchors(text: &str) -> BTreeSet<String> {
    let (mut anchors, mut title) = (BTreeSet::new(), String::new());
    for event in links::parse(text) {
        match event {
            Event::Start(Tag::Heading { .. }) => title.clear(),
            Event::Text(text) | Event::Code(text) => title += &text,
            Event::End(TagEnd::Heading(_)) => {
                let mut plain = title.to_lowercase().replace(' ', "-");
                plain.retain(|letter| letter.is_alphanumeric() || "-_".contains(letter));
                let numbered = (1..).map(|number| format!("{plain}-{number}"));
                let free = [plain.clone()].into_iter().chain(numbered).find(|name| !anchors.contains(name));
                anchors.extend(free);
            }
            _ => {}
        }
    }
    anchors
}

/// The links of these pages that lead to no file below `root`, or to no heading in it.
fn broken(root: &Path, pages: &[PathBuf]) -> Vec<String> {
    let mut known = BTreeMap::new();
    let mut broken = Vec::new();
    for page in pages {
        for (address, _) in links::addresses(&fs::read_to_string(root.join(page)).unwrap()) {
            let (path, anchor) = address.split_once('#').unwrap_or((&address, ""));
            let target = if path.is_empty() { Some(page.clone()) } else { links::resolve(page, path) };
            let works = target.map(|target| root.join(target)).filter(|file| file.exists()).is_some_and(|file| {
                let read = |file: &PathBuf| anchors(&fs::read_to_string(file).unwrap());
                anchor.is_empty() || known.entry(file).or_insert_with_key(read).contains(anchor)
            });
            broken.extend((!works).then(|| format!("{}: {address}", page.display())));
        }
    }
    broken
}

/// The pages of a book that its summary does not list. mdBook would leave them out.
fn unlisted(root: &Path, folder: &str) -> Vec<PathBuf> {
    let summary = Path::new(folder).join("SUMMARY.md");
    let links = links::relative(&fs::read_to_string(root.join(&summary)).unwrap());
    let known: Vec<PathBuf> = links.iter().filter_map(|link| link.target(&summary)).collect();
    pages(root, folder).into_iter().filter(|page| *page != summary && !known.contains(page)).collect()
}

#[test]
fn every_page_is_in_the_summary() {
    let unlisted = unlisted(root(), "docs");
    assert!(unlisted.is_empty(), "add these to docs/SUMMARY.md: {unlisted:#?}");
}

#[test]
fn every_link_leads_to_a_file_and_a_heading() {
    let mut pages = pages(root(), "docs");
    pages.extend(["README.md", "CONTRIBUTING.md", "CHANGELOG.md"].map(PathBuf::from));
    let broken = broken(root(), &pages);
    assert!(broken.is_empty(), "{broken:#?}");
}

#[test]
fn no_link_leads_out_of_the_built_book() {
    let book = tempfile::tempdir().unwrap();
    copy_with_appendix(root(), book.path()).unwrap();
    let (broken, unlisted) = (broken(book.path(), &pages(book.path(), "")), unlisted(book.path(), ""));
    assert!(broken.is_empty() && unlisted.is_empty(), "broken: {broken:#?}; not in the summary: {unlisted:#?}");
}

#[test]
fn broken_links_and_unlisted_pages_are_found() {
    let book = tempfile::tempdir().unwrap();
    let page =
        "# A `b`, c\n# A b c\n[1](#a-b-c-1) [2](#a-b-c-2) [3](b.md) ![4](../a.md) `[5](c.md)` [6](a.md#a-b-c)";
    fs::write(book.path().join("a.md"), page).unwrap();
    fs::write(book.path().join("SUMMARY.md"), "# Summary").unwrap();
    assert_eq!(broken(book.path(), &["a.md".into()]), ["a.md: #a-b-c-2", "a.md: b.md", "a.md: ../a.md"]);
    assert_eq!(unlisted(book.path(), ""), [Path::new("a.md")]);
}
