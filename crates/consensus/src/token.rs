//! Join tokens: what an operator carries to a new agent, in one text.

use lockstep_tls::Fingerprint;
use std::fmt;
use std::str::FromStr;

/// What lets a new agent in, and lets it recognise the cluster.
#[derive(Clone, PartialEq, Eq)]
pub struct JoinToken {
    pub cluster_id: String,
    /// Lets the agent in. The cluster keeps only its hash.
    pub secret: String,
    /// Of the authority that certifies the cluster's agents.
    pub authority: Fingerprint,
}

/// The text is no join token.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("a join token is `<cluster id>.<secret>.<fingerprint>`, as `lockstep cluster join-token` prints it")]
pub struct Malformed;

impl fmt::Display for JoinToken {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}.{}.{}", self.cluster_id, self.secret, self.authority)
    }
}

/// Never shows the secret.
impl fmt::Debug for JoinToken {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("JoinToken").field("cluster_id", &self.cluster_id).finish_non_exhaustive()
    }
}

impl FromStr for JoinToken {
    type Err = Malformed;

    fn from_str(text: &str) -> Result<Self, Malformed> {
        match text.trim().split('.').collect::<Vec<_>>()[..] {
            [cluster_id, secret, authority] if !cluster_id.is_empty() && !secret.is_empty() => Ok(Self {
                cluster_id: cluster_id.to_owned(),
                secret: secret.to_owned(),
                authority: authority.parse().map_err(|_| Malformed)?,
            }),
            _ => Err(Malformed),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_is_read_back() {
        let authority = "0123456789abcdef".repeat(4).parse().expect("a fingerprint");
        let token = JoinToken { cluster_id: "c-1".to_owned(), secret: "s_2".to_owned(), authority };
        assert!(token.to_string().parse() == Ok(token.clone()));
        assert!(!format!("{token:?}").contains("s_2"));
        for wrong in ["without", "c-1.s_2", ".s.00", "c-1.s_2.00"] {
            assert!(wrong.parse::<JoinToken>().is_err(), "{wrong}");
        }
    }
}
