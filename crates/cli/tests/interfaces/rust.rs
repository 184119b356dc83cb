//! The public items of `lockstep-client`, and the types of other crates that they mention.
//!
//! Of the latter, only what it takes to build and read a value counts: fields, variants, constructors and traits.

use crate::released::{self, Facts};
use crate::source::{Definition, Module, Source, Target, is_public};
use quote::ToTokens;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use syn::punctuated::Punctuated;
use syn::visit_mut::{self, VisitMut};
use syn::{Attribute, Fields, FnArg, ImplItem, Item, ItemImpl, Signature, Token, TraitItem, Type, parse_quote};

const CLIENT: &str = "lockstep_client";

#[test]
fn interface_snapshot_of_rust_client() {
    let source = Source::default();
    let mut index = Index::default();
    for name in [CLIENT, "lockstep_core", "lockstep_proto", "lockstep_tls"] {
        index.add_public_paths(&source, &source.module(name), name);
        source.modules_below(name).iter().for_each(|module| index.add_impls(&source, module));
    }

    let is_exported = |paths: &[String]| paths.iter().any(|path| path.starts_with(CLIENT));
    let exported = index.public.values().filter(|(_, paths)| is_exported(paths));
    let mut pending: Vec<Definition> = exported.map(|(definition, _)| definition.clone()).collect();
    let (mut facts, mut seen) = (Facts::new(), BTreeSet::new());
    while let Some(definition) = pending.pop() {
        let key = definition.path();
        let Some((_, paths)) = index.public.get(&key).filter(|_| seen.insert(key.clone())) else { continue };
        let mut members = Members {
            source: &source,
            scope: Rc::clone(&definition.module),
            lines: Vec::new(),
            mentioned: Vec::new(),
        };
        members.add_item(definition.item());
        for (module, block) in index.impls.get(&key).into_iter().flatten() {
            members.scope = Rc::clone(module);
            members.add_impl(block, is_exported(paths));
        }
        for path in paths.iter().filter(|path| path.starts_with(CLIENT) || !is_exported(paths)) {
            facts.extend(members.lines.iter().map(|line| format!("{path} {line}")));
        }
        pending.extend(members.mentioned);
    }
    released::check("rust", &facts);
}

/// Both by the path of the definition.
#[derive(Default)]
struct Index {
    /// The paths by which other crates can name it.
    public: BTreeMap<String, (Definition, Vec<String>)>,
    impls: BTreeMap<String, Vec<(Rc<Module>, ItemImpl)>>,
}

impl Index {
    fn add_public_paths(&mut self, source: &Source, module: &Rc<Module>, prefix: &str) {
        for name in module.public_names() {
            let path = format!("{prefix}::{name}");
            match source.find(module, &name) {
                Target::Module(inner) => self.add_public_paths(source, &inner, &path),
                Target::Item(item) => self.public.entry(item.path()).or_insert((item, Vec::new())).1.push(path),
                Target::Foreign(_) => assert!(!path.starts_with(CLIENT), "cannot describe {path}"),
            }
        }
    }

    fn add_impls(&mut self, source: &Source, module: &Rc<Module>) {
        for item in &module.items {
            if let Item::Impl(block) = item
                && let Type::Path(named) = &*block.self_ty
                && let Target::Item(definition) = source.resolve(module, &named.path)
            {
                self.impls.entry(definition.path()).or_default().push((Rc::clone(module), block.clone()));
            }
        }
    }
}

/// The facts of one item, without its path.
struct Members<'a> {
    source: &'a Source,
    scope: Rc<Module>,
    lines: Vec<String>,
    mentioned: Vec<Definition>,
}

impl Members<'_> {
    fn add_item(&mut self, item: &Item) {
        let line = match item {
            Item::Struct(item) => {
                self.add_derives(&item.attrs);
                self.add_fields("field ", &item.fields, false);
                format!("struct{}", text(&item.generics))
            }
            Item::Enum(item) => {
                self.add_derives(&item.attrs);
                for variant in &item.variants {
                    self.lines.push(format!("variant {}", variant.ident));
                    self.add_fields(&format!("variant {}.", variant.ident), &variant.fields, true);
                }
                format!("enum{}", text(&item.generics))
            }
            Item::Trait(item) => {
                item.items.iter().for_each(|member| self.add_trait_member(member));
                format!("trait: {}", text(&item.supertraits))
            }
            Item::Fn(item) => self.signature(&item.sig),
            Item::Type(item) => format!("type{} = {}", text(&item.generics), self.type_text(&item.ty)),
            Item::Const(item) => format!("const: {}", self.type_text(&item.ty)),
            other => panic!("cannot describe `{}`", text(other)),
        };
        self.lines.push(line);
    }

    fn add_trait_member(&mut self, member: &TraitItem) {
        let (line, name, is_required) = match member {
            TraitItem::Fn(method) => (self.signature(&method.sig), &method.sig.ident, method.default.is_none()),
            TraitItem::Type(item) => (format!("type {}: {}", item.ident, text(&item.bounds)), &item.ident, true),
            other => panic!("cannot describe `{}`", text(other)),
        };
        self.lines.push(line);
        self.lines.extend(is_required.then(|| format!("! requires {name}")));
    }

    fn add_derives(&mut self, attributes: &[Attribute]) {
        for attribute in attributes.iter().filter(|attribute| attribute.path().is_ident("derive")) {
            let traits = attribute.parse_args_with(Punctuated::<syn::Path, Token![,]>::parse_terminated).unwrap();
            self.lines.extend(traits.iter().map(|path| format!("impl {}", text(&path.segments.last()))));
        }
    }

    fn add_fields(&mut self, prefix: &str, fields: &Fields, are_all_public: bool) {
        for (field, name) in fields.iter().zip(fields.members()) {
            if are_all_public || is_public(&field.vis) {
                let of_type = self.type_text(&field.ty);
                self.lines.push(format!("{prefix}{}: {of_type}", text(&name)));
            }
        }
    }

    fn add_impl(&mut self, block: &ItemImpl, is_exported: bool) {
        if let Some((path, _)) = &block.trait_ {
            let name = path.segments.last().unwrap();
            // Conversions in other crates are between the wire's types and ours.
            if name.arguments.is_none() || self.scope.crate_name() == CLIENT {
                let name = self.type_text(&parse_quote!(#name));
                self.lines.push(format!("impl {name}"));
            }
            return;
        }
        for member in &block.items {
            let line = match member {
                ImplItem::Fn(method) if is_public(&method.vis) && (is_exported || method.sig.ident == "new") => {
                    self.signature(&method.sig)
                }
                ImplItem::Const(constant) if is_public(&constant.vis) && is_exported => {
                    format!("const {}: {}", constant.ident, self.type_text(&constant.ty))
                }
                _ => continue,
            };
            self.lines.push(line);
        }
    }

    /// Without what callers do not depend on: names of parameters, and `mut` before them.
    fn signature(&mut self, signature: &Signature) -> String {
        let mut signature = signature.clone();
        self.visit_signature_mut(&mut signature);
        let parameters = signature.inputs.iter().map(|parameter| match parameter {
            FnArg::Receiver(receiver) => text(receiver).trim_start_matches("mut ").to_owned(),
            FnArg::Typed(parameter) => text(&parameter.ty),
        });
        let parameters = Vec::from_iter(parameters).join(", ");
        let Signature { asyncness, ident, generics, output, .. } = &signature;
        let head = format!("{} fn {ident}{}({parameters})", text(asyncness), text(generics));
        format!("{head} {} {}", text(output), text(&generics.where_clause)).trim_matches([' ', ',']).to_owned()
    }

    fn type_text(&mut self, of_type: &Type) -> String {
        let mut of_type = of_type.clone();
        self.visit_type_mut(&mut of_type);
        text(&of_type)
    }
}

impl VisitMut for Members<'_> {
    /// Notes the type, and shortens its path to its name: how a file imports it must not matter.
    fn visit_path_mut(&mut self, path: &mut syn::Path) {
        visit_mut::visit_path_mut(self, path);
        if let Target::Item(definition) = self.source.resolve(&self.scope, path) {
            self.mentioned.push(definition);
        }
        *path = path.segments.last().unwrap().clone().into();
    }
}

/// Spaced as rustfmt would.
fn text(tokens: &impl ToTokens) -> String {
    let spacing = [
        (" <", "<"),
        ("< ", "<"),
        (" >", ">"),
        (" ,", ","),
        (",>", ">"),
        (" :", ":"),
        (" ;", ";"),
        ("& ", "&"),
        ("Fn (", "Fn("),
    ];
    spacing.iter().fold(tokens.to_token_stream().to_string(), |text, (from, to)| text.replace(from, to))
}
