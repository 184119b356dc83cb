//! The settings of an agent, and the variables that the program reads.

use crate::released::{self, Facts};
use crate::source::Source;
use lockstep_agent::Config;
use lockstep_agent::config::{Form, variable};
use syn::visit::Visit;

#[test]
fn interface_snapshot_of_settings() {
    let mut facts = Facts::from(["agent".to_owned()]);
    for setting in Config::SECTIONS.iter().flat_map(|section| section.settings) {
        let key = setting.key;
        let forms = match setting.form {
            Form::Text(choices) => choices,
            Form::Switch => "true|false",
            Form::Secret => "SECRET",
        };
        facts.extend(forms.split('|').map(|form| format!("{key} takes {form}")));
        facts.extend(setting.keys().map(|key| format!("{key} variable {}", variable(key))));
        facts.extend(setting.default.map(|default| format!("{key} default {default:?}")));
        if setting.is_required && setting.default.is_none() {
            facts.insert(format!("agent ! requires {key}"));
        }
    }
    released::check("settings", &facts);
}

/// Some variables are read without the parser of the command line, which therefore does not list them.
#[test]
fn interface_snapshot_of_variables() {
    struct Variables(Facts);

    impl Visit<'_> for Variables {
        fn visit_lit_str(&mut self, literal: &syn::LitStr) {
            let text = literal.value();
            if text.starts_with("LOCKSTEP_") && text.bytes().all(|byte| byte.is_ascii_uppercase() || byte == b'_')
            {
                self.0.insert(text);
            }
        }
    }

    let mut variables = Variables(Facts::new());
    for module in Source::default().modules_below("lockstep_cli") {
        module.items.iter().for_each(|item| variables.visit_item(item));
    }
    released::check("variables", &variables.0);
}
