//! All the values that a JSON or TOML document can have, and their facts: `.steps[].status[kind=reverted].at integer`.

use crate::released::Facts;
use serde_json::Value;
use std::collections::BTreeSet;

#[derive(Clone, Debug)]
pub(crate) enum Shape {
    /// Not described further: any value, or a type within itself.
    Any,
    Null,
    Boolean,
    Integer,
    Number,
    String,
    /// One variant of an enum.
    Word(String),
    List(Box<Shape>),
    Tuple(Vec<Shape>),
    Map {
        key: Box<Shape>,
        value: Box<Shape>,
    },
    Object(Object),
    OneOf(Vec<Shape>),
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Object {
    /// The key and the word that tell this variant from the others.
    pub(crate) tag: Option<(String, String)>,
    pub(crate) fields: Vec<Field>,
    /// Objects whose keys are keys of this one.
    pub(crate) flattened: Vec<Shape>,
}

#[derive(Clone, Debug)]
pub(crate) struct Field {
    pub(crate) key: String,
    pub(crate) shape: Shape,
    pub(crate) presence: Presence,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Presence {
    /// The program always writes it, or reads it if it is there.
    Usual,
    /// The program leaves it out at times.
    Skipped,
    /// The program refuses a document without it.
    Required,
}

impl Shape {
    /// The shape of one sample. It cannot tell which other keys and words there are.
    pub(crate) fn of_sample(value: &Value) -> Self {
        match value {
            Value::Null => Self::Null,
            Value::Bool(_) => Self::Boolean,
            Value::Number(number) if number.is_f64() => Self::Number,
            Value::Number(_) => Self::Integer,
            Value::String(_) => Self::String,
            Value::Array(items) => Self::List(Box::new(Self::OneOf(items.iter().map(Self::of_sample).collect()))),
            Value::Object(fields) => {
                let field = |(key, value): (&String, &Value)| Field {
                    key: key.clone(),
                    shape: Self::of_sample(value),
                    presence: Presence::Usual,
                };
                Self::Object(Object { fields: fields.iter().map(field).collect(), ..Object::default() })
            }
        }
    }

    /// `path` names the document and the place in it, e.g. `node show .` for the whole.
    pub(crate) fn facts(&self, path: &str) -> Facts {
        let mut facts = Facts::new();
        self.add_facts(&mut facts, path);
        facts
    }

    fn add_facts(&self, facts: &mut Facts, path: &str) {
        let fact = match self {
            Self::OneOf(shapes) => return shapes.iter().for_each(|shape| shape.add_facts(facts, path)),
            Self::Any => "any",
            Self::Null => "! may be null",
            Self::Boolean => "boolean",
            Self::Integer => "integer",
            Self::Number => "number",
            Self::String => "string",
            Self::Word(word) => &format!("= {word}"),
            Self::List(item) => {
                item.add_facts(facts, &format!("{path}[]"));
                "list"
            }
            Self::Tuple(items) => {
                items
                    .iter()
                    .enumerate()
                    .for_each(|(index, item)| item.add_facts(facts, &format!("{path}[{index}]")));
                "list"
            }
            Self::Map { key, value } => {
                key.add_facts(facts, &format!("{path} key"));
                value.add_facts(facts, &member(path, "*"));
                "object"
            }
            Self::Object(object) => {
                object.add_facts(facts, path);
                "object"
            }
        };
        facts.insert(format!("{path} {fact}"));
    }

    /// True when the shape describes the value with all of its keys.
    pub(crate) fn fits(&self, value: &Value) -> bool {
        match (self, value) {
            (Self::Any, _)
            | (Self::Null, Value::Null)
            | (Self::Boolean, Value::Bool(_))
            | (Self::Number, Value::Number(_))
            | (Self::String, Value::String(_)) => true,
            (Self::Integer, Value::Number(number)) => !number.is_f64(),
            (Self::Word(word), Value::String(text)) => word == text,
            (Self::List(item), Value::Array(items)) => items.iter().all(|value| item.fits(value)),
            (Self::Tuple(shapes), Value::Array(items)) => {
                shapes.len() == items.len() && shapes.iter().zip(items).all(|(shape, value)| shape.fits(value))
            }
            (Self::Map { value: shape, .. }, Value::Object(entries)) => {
                entries.values().all(|value| shape.fits(value))
            }
            (Self::Object(_), Value::Object(entries)) => {
                self.keys_in(value).is_some_and(|keys| keys.len() == entries.len())
            }
            (Self::OneOf(shapes), _) => shapes.iter().any(|shape| shape.fits(value)),
            _ => false,
        }
    }

    /// The keys of an object that this shape accounts for; `None` if one is missing or does not fit.
    fn keys_in(&self, value: &Value) -> Option<BTreeSet<&str>> {
        let object = match self {
            Self::Object(object) => object,
            Self::OneOf(shapes) => {
                return shapes.iter().filter_map(|shape| shape.keys_in(value)).max_by_key(BTreeSet::len);
            }
            Self::Null => return Some(BTreeSet::new()),
            _ => return None,
        };
        let mut keys = BTreeSet::new();
        if let Some((key, word)) = &object.tag {
            keys.insert((value[key] == *word).then_some(key.as_str())?);
        }
        for Field { key, shape, presence } in &object.fields {
            match value.get(key) {
                Some(value) if shape.fits(value) => keys.insert(key),
                None if *presence == Presence::Skipped => continue,
                _ => return None,
            };
        }
        for inner in &object.flattened {
            keys.extend(inner.keys_in(value)?);
        }
        Some(keys)
    }
}

impl Object {
    fn add_facts(&self, facts: &mut Facts, path: &str) {
        let mut path = path.to_owned();
        if let Some((key, word)) = &self.tag {
            facts.insert(format!("{} = {word}", member(&path, key)));
            path += &format!("[{key}={word}]");
        }
        for Field { key, shape, presence } in &self.fields {
            shape.add_facts(facts, &member(&path, key));
            facts.extend(match presence {
                Presence::Usual => None,
                Presence::Skipped => Some(format!("{} ! may be absent", member(&path, key))),
                Presence::Required => Some(format!("{path} ! requires {key}")),
            });
        }
        self.flattened.iter().for_each(|inner| add_flattened(inner, facts, &path));
    }
}

fn add_flattened(shape: &Shape, facts: &mut Facts, path: &str) {
    match shape {
        Shape::Object(object) => object.add_facts(facts, path),
        Shape::OneOf(shapes) => shapes.iter().for_each(|shape| add_flattened(shape, facts, path)),
        Shape::Null => {}
        other => panic!("{path}: cannot flatten {other:?}"),
    }
}

fn member(path: &str, key: &str) -> String {
    format!("{}.{key}", path.trim_end_matches('.'))
}
