//! What surrounds every page, and the pages for visitors who are refused.

use super::text;
use crate::Refused;
use crate::Scene;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use lockstep_core::text::is_hidden;
use lockstep_presentation::wording;
use maud::{DOCTYPE, Markup, html};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Tab {
    Overview,
    Changes,
    Nodes,
    Clients,
    Drift,
    History,
    Audit,
}

const TABS: [(Tab, &str, &str); 7] = [
    (Tab::Overview, "/", "Overview"),
    (Tab::Changes, "/changes", "Changes"),
    (Tab::Nodes, "/nodes", "Nodes"),
    (Tab::Clients, "/clients", "Clients"),
    (Tab::Drift, "/drift", "Drift"),
    (Tab::History, "/history", "History"),
    (Tab::Audit, "/audit", "Audit log"),
];

pub(crate) struct Page {
    pub(crate) tab: Tab,
    /// A screen reader announces it when it changes.
    pub(crate) title: String,
    pub(crate) contents: Markup,
    /// False for a form: what somebody is about to confirm must not change.
    pub(crate) is_live: bool,
}

impl Page {
    pub(crate) fn new(tab: Tab, title: impl Into<String>, contents: Markup) -> Self {
        Self { tab, title: title.into(), contents, is_live: true }
    }
}

/// Never cached, in nobody's frame, and with nothing from elsewhere.
pub(crate) fn respond(document: &Markup) -> Response {
    const POLICY: &str = "default-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'self'";
    let headers = [
        (header::CACHE_CONTROL, "no-store"),
        (header::CONTENT_SECURITY_POLICY, POLICY),
        (header::REFERRER_POLICY, "same-origin"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::CONTENT_TYPE, "text/html; charset=utf-8"),
    ];
    (headers, visible(&document.0)).into_response()
}

/// Spells out the characters that could make a statement read as another one. A carriage return is one: it does not end a comment.
fn visible(document: &str) -> String {
    let mut shown = String::with_capacity(document.len());
    for character in document.chars() {
        if is_hidden(character) && !matches!(character, '\n' | '\t') {
            shown.extend(character.escape_unicode());
        } else {
            shown.push(character);
        }
    }
    shown
}

fn html_page(title: &str, body: &Markup) -> Markup {
    html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                title { (title) " · Lockstep" }
                link rel="stylesheet" href="/style.css";
                link rel="icon" href="/icon.svg";
                script type="module" src="/live.js" {}
            }
            body { (body) }
        }
    }
}

fn brand() -> Markup {
    html! { a.brand href="/" { img src="/icon.svg" alt="" width="24" height="24"; "Lockstep" } }
}

pub(crate) fn document(scene: &Scene<'_>, page: &Page) -> Markup {
    let actor = scene.visitor.caller.actor();
    let body = html! {
        header.bar {
            a.skip href="#main" { "Skip to the contents" }
            (brand())
            nav aria-label="Pages" {
                @for (tab, path, name) in TABS { a href=(path) aria-current=[(tab == page.tab).then_some("page")] { (name) } }
            }
            div.account {
                @if page.is_live { button #live type="button" aria-pressed="true" title="Pause or resume updates" hidden { "Live" } }
                form method="post" action="/sign-out" {
                    input type="hidden" name="form_token" value=(scene.visitor.form_token);
                    span.faint title={ "Role: " (actor.role) } { (actor.name) } " " button { "Sign out" }
                }
            }
            p #stale role="alert" {}
            p #news .spoken role="status" {}
        }
        main #main {
            @if !scene.is_current {
                p #cut-off .notice.bad {
                    strong { "This agent cannot reach a majority." }
                    " The others may be fine, and what you see may be out of date, so no remedies are shown. Try the dashboard of another agent."
                }
            }
            (page.contents)
        }
    };
    html_page(&page.title, &body)
}

/// Says why. Where another token would help, it asks for one, and then leads to `next`.
pub(crate) fn refusal(refused: &Refused, next: &str) -> Response {
    let asks = matches!(refused, Refused::NoToken | Refused::Unauthenticated(_));
    let title = if asks { "Sign in" } else { refused.status().canonical_reason().unwrap_or_default() };
    let body = html! {
        main.alone {
            (brand())
            form.card.question method="post" action="/sign-in" {
                h1 { (title) }
                @match refused {
                    Refused::NoToken => {}
                    Refused::Unknown => p { "Nothing has that name. It may have been removed." },
                    _ => p.notice.bad role="alert" { (text::sentence(&refused.to_string())) },
                }
                @if asks {
                    input type="hidden" name="next" value=(next);
                    label { "Token" input type="password" name="token" required autofocus autocomplete="current-password"; }
                    button.primary { "Sign in" }
                    p.faint { "An administrator creates one for you: " code { (wording::TOKEN_CREATE) } }
                } @else {
                    a.button href="/" { "Back to the overview" }
                }
            }
        }
    };
    refused.respond(respond(&html_page(title, &body)))
}
