//! The shape that serde gives a type, read from the type's source. Unlike samples, it has every variant and every optional key.
//!
//! An attribute or a foreign type that is not known here fails the test, rather than being described wrongly.

use crate::shape::{Field, Object, Presence, Shape};
use crate::source::{Definition, Module, Source, Target};
use heck::ToSnakeCase as _;
use quote::ToTokens as _;
use std::rc::Rc;
use syn::{Attribute, Fields, GenericArgument, Item, ItemEnum, LitStr, PathArguments, Type};

/// What the program does with the document.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Direction {
    Write,
    Read,
}

/// `name` is a type with its whole path, or with that from the root of the program's crate.
pub(crate) fn shape_of(source: &Source, name: &str, direction: Direction) -> Shape {
    let mut reader = Reader { source, direction, enclosing: Vec::new() };
    reader.of_type(&source.module("lockstep_cli"), &syn::parse_str(name).unwrap())
}

struct Reader<'a> {
    source: &'a Source,
    direction: Direction,
    /// Paths of the types that are being read.
    enclosing: Vec<String>,
}

impl Reader<'_> {
    fn of_type(&mut self, scope: &Rc<Module>, of_type: &Type) -> Shape {
        let path = match of_type {
            Type::Path(named) => &named.path,
            Type::Reference(reference) => return self.of_type(scope, &reference.elem),
            Type::Slice(slice) => return Shape::List(Box::new(self.of_type(scope, &slice.elem))),
            Type::Array(array) => return Shape::List(Box::new(self.of_type(scope, &array.elem))),
            Type::Tuple(tuple) => {
                return Shape::Tuple(tuple.elems.iter().map(|item| self.of_type(scope, item)).collect());
            }
            other => panic!("{}: cannot describe `{}`", scope.path, other.to_token_stream()),
        };
        let name = match self.source.resolve(scope, path) {
            Target::Item(definition) => return self.of_definition(&definition),
            Target::Foreign(name) => name,
            Target::Module(module) => panic!("{} is no type", module.path),
        };
        let arguments: Vec<Shape> = type_arguments(path).map(|argument| self.of_type(scope, argument)).collect();
        match (name.as_str(), arguments.as_slice()) {
            ("bool", []) => Shape::Boolean,
            ("u8" | "u16" | "u32" | "u64" | "usize" | "i32" | "i64", []) => Shape::Integer,
            ("f32" | "f64", []) => Shape::Number,
            ("String" | "str" | "PathBuf" | "Path", []) => Shape::String,
            ("Value", []) => Shape::Any,
            ("Box" | "Arc" | "Cow", [inner]) => inner.clone(),
            ("Option", [inner]) if self.direction == Direction::Read => inner.clone(),
            ("Option", [inner]) => Shape::OneOf(vec![Shape::Null, inner.clone()]),
            ("Vec" | "VecDeque" | "BTreeSet", [item]) => Shape::List(Box::new(item.clone())),
            ("BTreeMap", [key, value]) => {
                Shape::Map { key: Box::new(key.clone()), value: Box::new(value.clone()) }
            }
            _ => panic!("{}: cannot describe `{}`; was it moved?", scope.path, path.to_token_stream()),
        }
    }

    fn of_definition(&mut self, definition: &Definition) -> Shape {
        if self.enclosing.contains(&definition.path()) {
            return Shape::Any;
        }
        self.enclosing.push(definition.path());
        let scope = &definition.module;
        let shape = match definition.item() {
            Item::Type(alias) => self.of_type(scope, &alias.ty),
            Item::Struct(item) => {
                let serde = Serde::of(&item.attrs);
                assert!(
                    serde.rename_all.is_none() && serde.tag.is_none(),
                    "cannot describe {}",
                    definition.path()
                );
                match (&serde.into, item.fields.iter().next()) {
                    (Some(into), _) => self.of_type(scope, into),
                    (None, Some(only)) if serde.is_transparent => self.of_type(scope, &only.ty),
                    (None, _) => self.of_fields(scope, &item.fields, serde.has_default),
                }
            }
            Item::Enum(item) => self.of_enum(scope, item),
            _ => panic!("{} is no type", definition.path()),
        };
        self.enclosing.pop();
        shape
    }

    fn of_enum(&mut self, scope: &Rc<Module>, item: &ItemEnum) -> Shape {
        let serde = Serde::of(&item.attrs);
        if let Some(into) = &serde.into {
            return self.of_type(scope, into);
        }
        let mut variants = Vec::new();
        for variant in &item.variants {
            let name = match (serde.rename_all.as_deref(), variant.ident.to_string()) {
                (None, name) => name,
                (Some("snake_case"), name) => name.to_snake_case(),
                (Some("lowercase"), name) => name.to_lowercase(),
                (Some(other), _) => panic!("{}: cannot describe the case {other}", item.ident),
            };
            let own = Serde::of(&variant.attrs);
            for word in own.names(name, self.direction) {
                let content = self.of_fields(scope, &variant.fields, false);
                variants.push(if serde.is_untagged || own.is_untagged {
                    content
                } else {
                    serde.tagged(word, content)
                });
            }
        }
        Shape::OneOf(variants)
    }

    fn of_fields(&mut self, scope: &Rc<Module>, fields: &Fields, has_defaults: bool) -> Shape {
        match fields {
            Fields::Unit => return Shape::Null,
            Fields::Unnamed(only) if fields.len() == 1 => return self.of_type(scope, &only.unnamed[0].ty),
            Fields::Unnamed(_) => {
                return Shape::Tuple(fields.iter().map(|item| self.of_type(scope, &item.ty)).collect());
            }
            Fields::Named(_) => {}
        }
        let mut object = Object::default();
        for field in fields {
            let serde = Serde::of(&field.attrs);
            if serde.is_flattened {
                object.flattened.push(self.of_type(scope, &field.ty));
                continue;
            }
            let optional = inside_option(&field.ty);
            let (presence, of_type) = match self.direction {
                Direction::Write if serde.is_skipped_if => (Presence::Skipped, optional.unwrap_or(&field.ty)),
                Direction::Read if !(has_defaults || serde.has_default || optional.is_some()) => {
                    (Presence::Required, &field.ty)
                }
                _ => (Presence::Usual, &field.ty),
            };
            let name = field.ident.as_ref().unwrap().to_string().replace("r#", "");
            for key in serde.names(name, self.direction) {
                object.fields.push(Field { key, shape: self.of_type(scope, of_type), presence });
            }
        }
        Shape::Object(object)
    }
}

fn type_arguments(path: &syn::Path) -> impl Iterator<Item = &Type> {
    let arguments = match &path.segments.last().unwrap().arguments {
        PathArguments::AngleBracketed(arguments) => Some(&arguments.args),
        _ => None,
    };
    arguments.into_iter().flatten().filter_map(|argument| match argument {
        GenericArgument::Type(argument) => Some(argument),
        _ => None,
    })
}

fn inside_option(of_type: &Type) -> Option<&Type> {
    match of_type {
        Type::Path(named) if named.path.segments[0].ident == "Option" => type_arguments(&named.path).next(),
        _ => None,
    }
}

/// The `#[serde(...)]` attributes of a type, a variant or a field.
#[derive(Default)]
struct Serde {
    rename: Option<String>,
    aliases: Vec<String>,
    rename_all: Option<String>,
    tag: Option<String>,
    content: Option<String>,
    into: Option<Type>,
    has_default: bool,
    is_flattened: bool,
    is_skipped: bool,
    is_skipped_if: bool,
    is_transparent: bool,
    is_untagged: bool,
}

impl Serde {
    fn of(attributes: &[Attribute]) -> Self {
        let mut serde = Self::default();
        for attribute in attributes.iter().filter(|attribute| attribute.path().is_ident("serde")) {
            let read = attribute.parse_nested_meta(|entry| {
                let value = entry.value().and_then(|value| value.parse::<LitStr>()).ok().map(|text| text.value());
                match entry.path.to_token_stream().to_string().as_str() {
                    "rename" => serde.rename = value,
                    "alias" => serde.aliases.extend(value),
                    "rename_all" => serde.rename_all = value,
                    "tag" => serde.tag = value,
                    "content" => serde.content = value,
                    "into" => serde.into = Some(syn::parse_str(&value.unwrap_or_default())?),
                    "default" => serde.has_default = true,
                    "flatten" => serde.is_flattened = true,
                    "skip" => serde.is_skipped = true,
                    "skip_serializing_if" => serde.is_skipped_if = true,
                    "transparent" => serde.is_transparent = true,
                    "untagged" => serde.is_untagged = true,
                    "deny_unknown_fields" | "try_from" => {}
                    _ => return Err(entry.error("it is not known")),
                }
                Ok(())
            });
            read.unwrap_or_else(|error| panic!("cannot describe `{}`: {error}", attribute.to_token_stream()));
        }
        serde
    }

    /// The names of a field or variant in the document.
    fn names(&self, name: String, direction: Direction) -> Vec<String> {
        let name = self.rename.clone().unwrap_or(name);
        match direction {
            _ if self.is_skipped => Vec::new(),
            Direction::Write => vec![name],
            Direction::Read => [vec![name], self.aliases.clone()].concat(),
        }
    }

    /// How this enum represents one of its variants.
    fn tagged(&self, word: String, content: Shape) -> Shape {
        let field = |key, shape| vec![Field { key, shape, presence: Presence::Usual }];
        let mut object = Object { tag: self.tag.clone().map(|key| (key, word.clone())), ..Object::default() };
        match (&self.tag, &self.content, content) {
            (None, _, Shape::Null) => return Shape::Word(word),
            (None, _, content) => object.fields = field(word, content),
            (Some(_), _, Shape::Null) => {}
            (Some(_), Some(key), content) => object.fields = field(key.clone(), content),
            (Some(_), None, content) => object.flattened = vec![content],
        }
        Shape::Object(object)
    }
}
