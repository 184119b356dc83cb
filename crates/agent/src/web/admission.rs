//! Who may see what is not open to everybody.

use crate::service::Context;
use crate::service::caller::{self, Caller};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use lockstep_core::command::{Actor, Role};
use lockstep_tls::ConnectInfo;
use std::sync::Arc;
use tonic::Code;

/// Why a request is not answered.
#[derive(Debug, thiserror::Error)]
pub(super) enum Refused {
    #[error("from another machine, this page is available over https only")]
    Unencrypted,
    #[error("this takes a token: `lockstep token create` makes one")]
    NoToken,
    /// The token is not accepted.
    #[error("{0}")]
    Unauthenticated(String),
    /// The token's role does not allow it, or the request is forged.
    #[error("{0}")]
    Denied(String),
    #[error("not found")]
    Unknown,
    /// The request makes no sense.
    #[error("{0}")]
    Invalid(String),
    /// This agent cannot know the answer now.
    #[error("{0}")]
    Unavailable(String),
}

impl Refused {
    pub(super) fn status(&self) -> StatusCode {
        match self {
            Self::NoToken | Self::Unauthenticated(_) => StatusCode::UNAUTHORIZED,
            Self::Unencrypted | Self::Denied(_) => StatusCode::FORBIDDEN,
            Self::Unknown => StatusCode::NOT_FOUND,
            Self::Invalid(_) => StatusCode::BAD_REQUEST,
            Self::Unavailable(_) => StatusCode::SERVICE_UNAVAILABLE,
        }
    }

    /// A response with this body.
    pub(super) fn respond(&self, body: impl IntoResponse) -> Response {
        let challenge =
            (self.status() == StatusCode::UNAUTHORIZED).then_some([(header::WWW_AUTHENTICATE, "Bearer")]);
        (self.status(), challenge, body).into_response()
    }
}

impl IntoResponse for Refused {
    fn into_response(self) -> Response {
        self.respond(format!("{self}\n"))
    }
}

impl From<tonic::Status> for Refused {
    fn from(status: tonic::Status) -> Self {
        let message = status.message().to_owned();
        match status.code() {
            Code::Unauthenticated => Self::Unauthenticated(message),
            Code::PermissionDenied => Self::Denied(message),
            Code::InvalidArgument | Code::FailedPrecondition | Code::NotFound | Code::AlreadyExists => {
                Self::Invalid(message)
            }
            _ => Self::Unavailable(message),
        }
    }
}

/// Who asks, if they have one of these roles.
pub(super) async fn admit(
    context: &Arc<Context>,
    connection: &ConnectInfo,
    headers: &HeaderMap,
    roles: &[Role],
) -> Result<Actor, Refused> {
    Ok(admit_with(context, connection, authorization(headers), roles).await?.actor)
}

pub(super) fn authorization(headers: &HeaderMap) -> Option<&str> {
    headers.get(header::AUTHORIZATION)?.to_str().ok()
}

/// As [`admit`], by the value of an `Authorization` header.
pub(super) async fn admit_with(
    context: &Arc<Context>,
    connection: &ConnectInfo,
    authorization: Option<&str>,
    roles: &[Role],
) -> Result<Caller, Refused> {
    if !connection.is_tls && !connection.remote_address.ip().to_canonical().is_loopback() {
        return Err(Refused::Unencrypted);
    }
    let caller = caller::authenticate(context, authorization, Some(&connection.certificate)).await?;
    let caller = caller.ok_or(Refused::NoToken)?;
    connection.recognise();
    let Actor { name, role } = &caller.actor;
    if !roles.iter().any(|needed| role.includes(*needed)) {
        return Err(Refused::Denied(format!("{name} has the role {role}; this takes {}", roles[0])));
    }
    Ok(caller)
}
