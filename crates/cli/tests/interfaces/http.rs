//! What an agent serves and sends over HTTP: routes, metrics and webhooks.

use crate::agent::{Cluster, until};
use crate::released::{self, Facts};
use crate::shape::Shape;
use crate::source::{Module, Source, Target};
use crate::wire_format::{Direction, shape_of};
use lockstep_agent::Config;
use lockstep_agent::config::Form;
use serde_json::Value;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::rc::Rc;
use syn::visit::{self, Visit};
use syn::{Expr, ExprCall, ExprLit, ExprMethodCall, ImplItemConst, Lit};

/// The page is generated from a scrape that has every metric, and the agent's tests keep it current.
#[test]
fn interface_snapshot_of_metrics() {
    let mut facts = Facts::new();
    for row in include_str!("../../../../docs/reference/metrics.md").lines().filter(|line| line.starts_with("| `"))
    {
        let row = row.replace('`', "");
        let [_, name, kind, _, label, _] = Vec::from_iter(row.split('|').map(str::trim))[..] else {
            panic!("{row}")
        };
        let (label, values) = label.split_once(": ").unwrap_or((label, ""));
        // Another label would split the series that queries expect.
        facts.insert(format!("{name}{{{label}}} {kind}"));
        facts.extend(values.split_terminator(", ").map(|value| format!("{name}{{{label}}} {value}")));
    }
    released::check("metrics", &facts);
}

#[test]
fn interface_snapshot_of_routes() {
    let cluster = Cluster::start("");
    cluster.create_table("users");

    let (source, mut facts) = (Source::default(), Facts::new());
    for scope in
        ["lockstep_agent::web", "lockstep_dashboard"].into_iter().flat_map(|path| source.modules_below(path))
    {
        let mut routes = Routes { source: &source, scope: &scope, path: None, found: Vec::new() };
        scope.items.iter().for_each(|item| routes.visit_item(item));
        for (method, path) in routes.found {
            let parts =
                |parameter| path.split('/').map(move |part| if part.starts_with('{') { parameter } else { part });
            let (status, _) = request(&cluster, &method, &Vec::from_iter(parts("pause")).join("/"), "");
            assert!(![404, 405].contains(&status), "{method} {path} is declared, but the answer is {status}");
            facts.insert(format!("{method} {}", Vec::from_iter(parts("{}")).join("/")));
        }
    }

    for (path, route) in [("", ""), ("/users", "/{}"), ("/users:switch_reads", "/{}"), ("/unknown", "/{}")] {
        let (status, body) =
            request(&cluster, "POST", &format!("/ofrep/v1/evaluate/flags{path}"), &cluster.admin_token());
        let shape = Shape::of_sample(&serde_json::from_str(&body).unwrap());
        facts.extend(shape.facts(&format!("POST /ofrep/v1/evaluate/flags{route} {status} .")));
    }
    released::check("routes", &facts);
}

/// Finds the calls `.route("/path", get(..).put(..))`; axum's router cannot list them.
struct Routes<'a> {
    source: &'a Source,
    scope: &'a Rc<Module>,
    /// Of the route that is being visited.
    path: Option<String>,
    /// Method and path.
    found: Vec<(String, String)>,
}

impl Routes<'_> {
    fn note(&mut self, function: &str) {
        if ["get", "post", "put", "patch", "delete"].contains(&function) {
            self.found.extend(self.path.clone().map(|path| (function.to_uppercase(), path)));
        }
    }
}

impl Visit<'_> for Routes<'_> {
    fn visit_expr_method_call(&mut self, call: &ExprMethodCall) {
        self.visit_expr(&call.receiver);
        match call.args.first() {
            Some(Expr::Lit(ExprLit { lit: Lit::Str(path), .. })) if call.method == "route" => {
                self.path = Some(path.value());
                self.visit_expr(&call.args[1]);
                self.path = None;
            }
            _ => self.note(&call.method.to_string()),
        }
    }

    fn visit_expr_call(&mut self, call: &ExprCall) {
        let (Some(_), Expr::Path(function)) = (&self.path, &*call.func) else {
            return visit::visit_expr_call(self, call);
        };
        match self.source.resolve(self.scope, &function.path) {
            Target::Foreign(name) => self.note(&name),
            Target::Item(helper) => self.visit_item(helper.item()),
            Target::Module(_) => {}
        }
    }
}

/// Returns status and body.
fn request(cluster: &Cluster, method: &str, path: &str, token: &str) -> (u16, String) {
    let (mut stream, mut answer) = (TcpStream::connect(&cluster.management).unwrap(), String::new());
    let head = format!(
        "{method} {path} HTTP/1.0\r\nHost: {}\r\nAuthorization: Bearer {token}\r\n\r\n",
        cluster.management
    );
    stream.write_all(head.as_bytes()).unwrap();
    stream.read_to_string(&mut answer).unwrap();
    let (head, body) = answer.split_once("\r\n\r\n").unwrap();
    (head.split(' ').nth(1).unwrap().parse().unwrap(), body.to_owned())
}

#[test]
fn interface_snapshot_of_webhooks() {
    let source = Source::default();
    let mut facts =
        shape_of(&source, "lockstep_agent::notify::event::Event", Direction::Write).facts("json .data");

    let mut settings = Config::SECTIONS.iter().flat_map(|section| section.settings);
    let formats = settings.find(|setting| setting.key == "webhook.format").unwrap().form;
    let Form::Text(formats) = formats else { panic!("{formats:?}") };
    for format in formats.split('|') {
        let (headers, body) = receive_webhook(format);
        facts.extend(headers.iter().map(|name| format!("header {name}")));
        facts.extend(Shape::of_sample(&body).facts(&format!("{format} .")));
        facts.extend(body["type"].as_str().map(|kind| format!("{format} .type = {kind}")));
    }

    let mut placeholders = Placeholders(&mut facts);
    source.module("lockstep_agent::config::receiver").items.iter().for_each(|item| placeholders.visit_item(item));
    released::check("webhooks", &facts);
}

/// Finds what a template may contain.
struct Placeholders<'a>(&'a mut Facts);

impl Visit<'_> for Placeholders<'_> {
    fn visit_impl_item_const(&mut self, constant: &ImplItemConst) {
        let Expr::Array(names) = &constant.expr else { return };
        for name in names.elems.iter().filter(|_| constant.ident == "PLACEHOLDERS") {
            if let Expr::Lit(ExprLit { lit: Lit::Str(name), .. }) = name {
                self.0.insert(format!("template {{{{{}}}}}", name.value()));
            }
        }
    }
}

/// The names of the headers and the body with which an agent reports a settled change.
fn receive_webhook(format: &str) -> (Vec<String>, Value) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let (url, secret) = (format!("http://{}", listener.local_addr().unwrap()), "A".repeat(32));
    let settings =
        format!("[webhook]\nurl = '{url}'\nformat = '{format}'\nevents = 'settled'\nsecret = 'whsec_{secret}'");
    let cluster = Cluster::start(&settings);

    // A change that settles before the agent has subscribed is not reported.
    let mut tables = (1..).map(|number| format!("table_{number}"));
    let (stream, _) = until("the webhook is called", || {
        cluster.create_table(&tables.next()?);
        listener.accept().ok()
    });
    stream.set_nonblocking(false).unwrap();
    let mut reader = BufReader::new(&stream);
    let head = reader.by_ref().lines().map(Result::unwrap).take_while(|line| !line.is_empty());
    let headers = head.filter_map(|line| Some(line.split_once(": ")?.0.to_owned())).collect();
    let body = serde_json::Deserializer::from_reader(reader).into_iter().next().unwrap().unwrap();
    (&stream).write_all(b"HTTP/1.1 204 No Content\r\n\r\n").unwrap();
    (headers, body)
}
