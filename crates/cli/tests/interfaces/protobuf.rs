//! The gRPC API, from the descriptors that agents serve for reflection.

use crate::released::{self, Facts};
use lockstep_proto::{FILE_DESCRIPTOR_SET, Message as _};
use prost_types::field_descriptor_proto::Label;
use prost_types::{DescriptorProto, EnumDescriptorProto, FileDescriptorSet};

#[test]
fn interface_snapshot_of_grpc_api() {
    let mut facts = Facts::new();
    for file in FileDescriptorSet::decode(FILE_DESCRIPTOR_SET).unwrap().file {
        let package = file.package();
        // Generated code is imported by the name of its file.
        let messages = file.message_type.iter().map(|message| message.name());
        let names = messages.chain(file.enum_type.iter().map(|values| values.name()));
        let names = names.chain(file.service.iter().map(|service| service.name()));
        facts.extend(names.map(|name| format!("{package}.{name} in {}", file.name())));

        file.message_type.iter().for_each(|message| add_message(&mut facts, package, message));
        file.enum_type.iter().for_each(|values| add_enum(&mut facts, package, values));
        for service in &file.service {
            for method in &service.method {
                let stream = |is_stream| if is_stream { "stream " } else { "" };
                let request = format!("{}{}", stream(method.client_streaming()), method.input_type());
                let response = format!("{}{}", stream(method.server_streaming()), method.output_type());
                facts.insert(format!("{package}.{} rpc {}({request}) {response}", service.name(), method.name()));
            }
        }
    }
    released::check("protobuf", &facts);
}

fn add_message(facts: &mut Facts, scope: &str, message: &DescriptorProto) {
    let name = format!("{scope}.{}", message.name());
    for field in &message.field {
        let label = match field.oneof_index {
            _ if field.proto3_optional() => "optional ".to_owned(),
            Some(index) => format!("oneof {} ", message.oneof_decl[usize::try_from(index).unwrap()].name()),
            None if field.label() == Label::Repeated => "repeated ".to_owned(),
            None => String::new(),
        };
        let kind = field.r#type().as_str_name().trim_start_matches("TYPE_").to_lowercase();
        let of_type = format!("{kind} {}", field.type_name());
        facts.insert(format!("{name} {} {}: {label}{}", field.number(), field.name(), of_type.trim_end()));
    }
    message.nested_type.iter().for_each(|nested| add_message(facts, &name, nested));
    message.enum_type.iter().for_each(|values| add_enum(facts, &name, values));
}

fn add_enum(facts: &mut Facts, scope: &str, values: &EnumDescriptorProto) {
    let name = values.name();
    facts.extend(values.value.iter().map(|value| format!("{scope}.{name} {} {}", value.number(), value.name())));
}
