//! In what a database that may not join differs from that of a member. The refusal names a member that has the right schema.

use crate::Error;
use lockstep_consensus::JoinToken;
use lockstep_core::message::JoinProblem;
use lockstep_core::{Drift, Refusal, Schema};
use lockstep_proto::v1::cluster_service_client::ClusterServiceClient;
use lockstep_proto::view::Catalog;
use lockstep_proto::{limits, metadata, v1};
use lockstep_tls::{Connector, Trust};
use std::time::Duration;
use tonic::transport::Endpoint;

/// It only explains: no start of an agent waits for it for long.
const TIMEOUT: Duration = Duration::from_secs(5);

/// The error, with the differences by object where they can be had.
pub(super) async fn explained(error: lockstep_consensus::Error, schema: &Schema, token: &JoinToken) -> Error {
    let lockstep_consensus::Error::Refused(Refusal::JoinRefused {
        problem: JoinProblem::SchemaDiffers { compare_with: Some(address), .. },
        ..
    }) = &error
    else {
        return error.into();
    };
    let answer = tokio::time::timeout(TIMEOUT, schema_at(address, token)).await;
    let Ok(Some(catalog)) = answer else { return error.into() };
    let drift = Drift::of(schema, &catalog.schema);
    let (refusal, node) = (error.to_string(), catalog.node_name);
    Error::SchemaDiffers {
        refusal,
        node,
        differences: drift.differences,
        left_out: drift.left_out,
        repair: Vec::new(),
    }
}

async fn schema_at(address: &str, token: &JoinToken) -> Option<Catalog> {
    let trust = Trust::fingerprint(token.authority).only_cluster(&token.cluster_id);
    let endpoint = Endpoint::from_shared(format!("http://{address}")).ok()?;
    let channel = endpoint.connect_with_connector_lazy(Connector::to_clients_port(trust, None));
    let mut client = ClusterServiceClient::new(channel).max_decoding_message_size(limits::RESPONSE_BYTES_MAX);
    let mut request = tonic::Request::new(v1::GetCatalogRequest {});
    metadata::Caller::new(&token.secret).ok()?.attach(request.metadata_mut());
    client.get_catalog(request).await.ok()?.into_inner().catalog?.try_into().ok()
}
