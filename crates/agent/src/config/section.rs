//! What an entry in the table of settings becomes: a field of a struct, and a description of the setting.

use super::value::Form;

/// Settings that belong together: a table of the configuration file.
#[derive(Clone, Copy, Debug)]
pub struct Section {
    /// What its keys begin with, e.g. `raft.`; empty for keys outside of tables.
    pub prefix: &'static str,
    /// What it is for.
    pub about: &'static str,
    /// Its settings, in the order in which they are shown.
    pub settings: &'static [Setting],
}

/// One setting. It has the same name everywhere: `database.dsn` in the file is `--database-dsn` and `LOCKSTEP_DATABASE_DSN`.
#[derive(Clone, Copy, Debug)]
pub struct Setting {
    /// As in the file, e.g. `database.dsn`.
    pub key: &'static str,
    /// For a secret: the second key, which names a file that holds it.
    pub file_key: Option<&'static str>,
    /// For the data source name of a database: the third key, a command that prints it.
    pub command_key: Option<&'static str>,
    pub help: &'static str,
    /// What its value looks like.
    pub form: Form,
    /// Its default, as one would write it.
    pub default: Option<&'static str>,
    /// True when the agent does not start without it.
    pub is_required: bool,
}

impl Setting {
    /// Its key, and the other ones of a secret.
    pub fn keys(&self) -> impl Iterator<Item = &'static str> + use<> {
        std::iter::once(self.key).chain(self.file_key).chain(self.command_key)
    }
}

/// The flag of a key, without `--`.
#[must_use]
pub fn flag(key: &str) -> String {
    key.replace(['.', '_'], "-")
}

/// The environment variable of a key.
#[must_use]
pub fn variable(key: &str) -> String {
    format!("LOCKSTEP_{}", key.to_ascii_uppercase().replace('.', "_"))
}

/// Declares a struct of settings:
///
/// ```text
/// /// What it does
/// name: Type = "default" where check,
/// ```
macro_rules! settings {
    (
        $(#[doc = $about:literal])+
        struct $Section:ident in $prefix:literal {
            $(
                $(#[doc = $help:literal])+
                $name:ident: $type:ty $(= $default:literal)? $(where $check:path)?,
            )+
        }
        $(sections { $($inner:ident: $Inner:ident,)+ })?
    ) => {
        $(#[doc = $about])+
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub struct $Section {
            $($(#[doc = $help])+ pub $name: $type,)+
            $($(#[doc = concat!("The settings `", stringify!($inner), ".*`.")] pub $inner: $Inner,)+)?
        }

        impl $Section {
            pub(super) const SECTION: $crate::config::Section = $crate::config::Section {
                prefix: $prefix,
                about: concat!($($about),+).trim_ascii(),
                settings: &[$($crate::config::Setting {
                    key: concat!($prefix, stringify!($name)),
                    file_key: match <$type as $crate::config::value::Value>::FORM {
                        $crate::config::Form::Secret => Some(concat!($prefix, stringify!($name), "_file")),
                        _ => None,
                    },
                    command_key: match <$type as $crate::config::value::Value>::IS_RENEWABLE {
                        true => Some(concat!($prefix, stringify!($name), "_command")),
                        false => None,
                    },
                    help: concat!($($help),+).trim_ascii(),
                    form: <$type as $crate::config::value::Value>::FORM,
                    default: [$(Some($default),)? None][0],
                    is_required: <$type as $crate::config::value::Value>::IS_REQUIRED,
                }),+],
            };

            $(
                /// All settings of an agent.
                pub const SECTIONS: &[$crate::config::Section] = &[Self::SECTION, $($Inner::SECTION),+];
            )?

            /// Takes the values of all its settings.
            pub(super) fn read(values: &$crate::config::sources::Values) -> Result<Self, Error> {
                Ok(Self {
                    $($name: {
                        let key = concat!($prefix, stringify!($name));
                        let value = values.read::<$type>(key)?;
                        $($check(&value).map_err(|wanted| values.invalid(key, &wanted))?;)?
                        value
                    },)+
                    $($($inner: $Inner::read(values)?,)+)?
                })
            }

            /// Every key with its value; `None` for what is not set.
            pub(super) fn write(&self) -> Vec<(&'static str, Option<toml::Value>)> {
                let own = [$((concat!($prefix, stringify!($name)), $crate::config::value::Value::write(&self.$name))),+];
                own.into_iter()$($(.chain(self.$inner.write()))+)?.collect()
            }
        }
    };
}

pub(super) use settings;
