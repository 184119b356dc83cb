//! The setting of the first format that is still accepted: hidden from the help, and with a warning.

use super::{Secret, Security, Setting};

const OPERATOR_TOKEN: &str = "security.operator_token";

/// As in the first format.
const CHARACTERS_MIN: usize = 16;

impl Setting {
    /// True for a setting that is accepted, but not documented.
    #[must_use]
    pub fn is_deprecated(&self) -> bool {
        self.key == OPERATOR_TOKEN
    }
}

impl Security {
    /// The operator token, if it can be a token of today: in those, a dot ends the secret.
    pub(crate) fn first_secret(&self) -> Option<&str> {
        let is_plain = |byte: u8| byte.is_ascii_graphic() && byte != b'.';
        let secret = self.operator_token.as_ref().map(Secret::reveal);
        secret.filter(|secret| secret.len() >= CHARACTERS_MIN && secret.bytes().all(is_plain))
    }

    pub(super) fn deprecation_warning(&self) -> Option<String> {
        self.operator_token.as_ref()?;
        let meaning = match self.first_secret() {
            Some(_) => {
                "it only sets the first administrator's token when this agent creates or migrates a cluster"
            }
            None => &format!(
                "it is ignored, because a token has {CHARACTERS_MIN} or more printable ASCII characters, and no dot or space"
            ),
        };
        Some(format!("`{OPERATOR_TOKEN}` is deprecated: {meaning}; use `lockstep token create` instead"))
    }
}
