//! `docs/reference/api.md`, from the comments in `proto/` and the table of rights.

use super::rights::right;
use lockstep_core::command::Role;
use prost::Message as _;
use prost_types::field_descriptor_proto::{Label, Type};
use prost_types::{DescriptorProto, FieldDescriptorProto, FileDescriptorProto, FileDescriptorSet};

const INTRODUCTION: &str = "\
# gRPC API

<!-- Generated from proto/lockstep/v1 and the table of rights by `cargo xtask fix`. Do not edit. -->

Every agent serves the package `lockstep.v1` on its client port (7400), with gRPC health checks and reflection. The definitions are in
`proto/lockstep/v1/`. Send a [token](../operate/security.md#tokens) in the header `authorization: Bearer TOKEN`. [Errors](errors.md) lists the reasons
for which a call can fail.
";

// Numbers of fields in `descriptor.proto`. The path to a comment is made of them.
const MESSAGE: usize = 4;
const ENUM: usize = 5;
const SERVICE: usize = 6;
const MEMBER: usize = 2;

fn page() -> String {
    let mut files = FileDescriptorSet::decode(lockstep_proto::FILE_DESCRIPTOR_SET).unwrap().file;
    // Agents use that one among themselves.
    files.retain(|file| !file.name().ends_with("/peer.proto"));
    let all = |part: fn(&FileDescriptorProto) -> Vec<String>| {
        let mut sections: Vec<String> = files.iter().flat_map(part).collect();
        sections.sort();
        sections.concat()
    };
    format!("{INTRODUCTION}{}\n## Messages\n{}\n## Enums\n{}", all(services), all(messages), all(enums))
}

fn services(file: &FileDescriptorProto) -> Vec<String> {
    let sections = file.service.iter().enumerate().map(|(index, service)| {
        let rows = service.method.iter().enumerate().map(|(place, method)| {
            let right = right(&format!("/{}.{}/{}", file.package(), service.name(), method.name())).unwrap();
            let roles = Role::OF_TOKENS.into_iter().filter(|role| right.admits(Some(*role))).map(Role::name);
            let response = if method.server_streaming() { "stream" } else { "response" };
            format!(
                "| `{}`<br>{}, {} | {} | {} |\n",
                method.name(),
                link("request", method.input_type()),
                link(response, method.output_type()),
                roles.collect::<Vec<_>>().join(", "),
                comment(file, &[SERVICE, index, MEMBER, place]),
            )
        });
        let about = comment(file, &[SERVICE, index]);
        section("##", service.name(), &about, "| call | roles | what it does |", rows)
    });
    sections.collect()
}

fn messages(file: &FileDescriptorProto) -> Vec<String> {
    let sections = file.message_type.iter().enumerate().map(|(index, message)| {
        let rows = message.field.iter().enumerate().map(|(place, field)| {
            let meaning = comment(file, &[MESSAGE, index, MEMBER, place]);
            format!("| `{}` | {} | {meaning} |\n", field.name(), field_type(message, field))
        });
        section("###", message.name(), &comment(file, &[MESSAGE, index]), "| field | type | meaning |", rows)
    });
    sections.collect()
}

fn enums(file: &FileDescriptorProto) -> Vec<String> {
    let sections = file.enum_type.iter().enumerate().map(|(index, item)| {
        let rows = item.value.iter().enumerate().map(|(place, value)| {
            format!(
                "| `{}` | {} | {} |\n",
                value.name(),
                value.number(),
                comment(file, &[ENUM, index, MEMBER, place])
            )
        });
        section("###", item.name(), &comment(file, &[ENUM, index]), "| value | number | meaning |", rows)
    });
    sections.collect()
}

fn section(level: &str, name: &str, about: &str, header: &str, rows: impl Iterator<Item = String>) -> String {
    let rows: String = rows.collect();
    let table = if rows.is_empty() { rows } else { format!("\n{header}\n|---|---|---|\n{rows}") };
    format!("\n{level} {name}\n\n{about}\n{table}")
}

fn field_type(message: &DescriptorProto, field: &FieldDescriptorProto) -> String {
    let is_its_entry = |entry: &&DescriptorProto| last_part(field.type_name()) == entry.name();
    if let Some(entry) = message.nested_type.iter().find(is_its_entry) {
        return format!("map of {} to {}", plain_type(&entry.field[0]), plain_type(&entry.field[1]));
    }
    let plain = plain_type(field);
    match field.oneof_index {
        _ if field.label() == Label::Repeated => format!("repeated {plain}"),
        _ if field.proto3_optional() => format!("optional {plain}"),
        Some(index) => {
            format!("{plain}, in oneof `{}`", message.oneof_decl[usize::try_from(index).unwrap()].name())
        }
        None => plain,
    }
}

fn plain_type(field: &FieldDescriptorProto) -> String {
    match field.r#type() {
        Type::Message | Type::Enum => link(last_part(field.type_name()), field.type_name()),
        scalar => scalar.as_str_name().trim_start_matches("TYPE_").to_lowercase(),
    }
}

fn link(text: &str, type_name: &str) -> String {
    format!("[{text}](#{})", last_part(type_name).to_lowercase())
}

fn last_part(type_name: &str) -> &str {
    type_name.rsplit('.').next().unwrap()
}

/// The comment above an item, as one line that fits into a table.
fn comment(file: &FileDescriptorProto, path: &[usize]) -> String {
    let path: Vec<i32> = path.iter().map(|number| i32::try_from(*number).unwrap()).collect();
    let mut locations = file.source_code_info.iter().flat_map(|info| &info.location);
    let text = locations.find(|location| location.path == path).unwrap().leading_comments();
    text.split_whitespace().collect::<Vec<_>>().join(" ").replace('|', r"\|")
}

#[test]
fn the_reference_page_is_up_to_date() {
    crate::reference::check("reference/api.md", &page());
}
