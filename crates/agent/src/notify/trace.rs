//! A run of steps as spans, in the JSON encoding of the OpenTelemetry protocol (OTLP/HTTP): ids in hexadecimal, 64-bit numbers as
//! text, enums as numbers. Ids follow from the cluster and the change, so that every leader adds to the same trace.

use super::event::failure;
use super::stable_id;
use lockstep_core::change::{OTHER_NODES, StepRecord, StepStatus};
use lockstep_core::in_flight::Measurement;
use lockstep_core::notice::{Notice, Occasion, Topic};
use lockstep_core::{ChangeId, State, Timestamp, Version};
use serde_json::{Value, json};

const SPAN_KIND_INTERNAL: u8 = 1;
const STATUS_CODE_ERROR: u8 = 2;

/// What the state knows of a run, copied so that apply is not held up while it is encoded.
pub(super) struct Run {
    cluster_id: String,
    notice: Notice,
    change_id: ChangeId,
    first_step: usize,
    change: String,
    submitted_by: String,
    submitted_at: Timestamp,
    steps: Vec<Executed>,
}

/// A step that started and has ended.
struct Executed {
    record: StepRecord,
    version: Version,
    start: Timestamp,
    end: Timestamp,
}

struct Span {
    /// Unique within the change.
    key: String,
    parent: Option<String>,
    name: String,
    start: Timestamp,
    end: Timestamp,
    attributes: Vec<Value>,
    error: Option<String>,
}

impl Run {
    /// `None` for a notice about a node.
    pub(super) fn of(state: &State, notice: &Notice) -> Option<Self> {
        let Topic::Change { change, steps } = &notice.topic else { return None };
        let change = &state.changes()[change];
        let executed = |record: &StepRecord| {
            let (StepStatus::Settled { version, .. }
            | StepStatus::Reverted { version, .. }
            | StepStatus::Accepted { version, .. }
            | StepStatus::RolledBack { version, .. }) = record.status
            else {
                return None;
            };
            let entry = state.entry(version)?;
            Some(Executed { record: record.clone(), version, start: entry.at, end: entry.outcome.decided_at()? })
        };
        Some(Self {
            cluster_id: state.cluster().map(|cluster| cluster.id.clone()).unwrap_or_default(),
            notice: notice.clone(),
            change_id: change.id,
            first_step: steps.start,
            change: change.name.clone(),
            submitted_by: change.submitted_by.clone(),
            submitted_at: change.submitted_at,
            steps: change.steps[steps.clone()].iter().filter_map(executed).collect(),
        })
    }

    /// An `ExportTraceServiceRequest`.
    pub(super) fn export(&self, service_name: &str) -> Value {
        let run = self.span();
        let steps: Vec<Span> = self.steps.iter().flat_map(|step| step.spans(&run.key)).collect();
        let spans: Vec<Value> = std::iter::once(run).chain(steps).map(|span| self.encoded(span)).collect();
        let resource = [text("service.name", service_name), text("lockstep.cluster.id", &self.cluster_id)];
        json!({"resourceSpans": [{
            "resource": {"attributes": resource},
            "scopeSpans": [{"scope": {"name": "lockstep", "version": crate::PROGRAM_VERSION}, "spans": spans}],
        }]})
    }

    /// The first run is the root of the trace; later ones are its children.
    fn span(&self) -> Span {
        let Notice { at, occasion, .. } = self.notice;
        let (kind, start) = match self.steps.first() {
            _ if self.first_step == 0 => ("change", self.submitted_at),
            None => ("end of", at),
            Some(first) if first.record.step.is_housekeeping => ("housekeeping of", first.start),
            Some(first) if first.record.is_rollback() => ("rollback of", first.start),
            Some(first) => ("retry of", first.start),
        };
        let has_failed = matches!(occasion, Occasion::Reverted | Occasion::Accepted);
        Span {
            key: format!("run {}", self.first_step),
            parent: (self.first_step > 0).then(|| "run 0".to_owned()),
            name: format!("{kind} {}", self.change),
            start,
            end: at,
            attributes: vec![
                text("lockstep.outcome", occasion.name()),
                text("lockstep.submitted_by", &self.submitted_by),
            ],
            error: has_failed.then(|| occasion.name().to_owned()),
        }
    }

    fn encoded(&self, mut span: Span) -> Value {
        let trace = format!("{}/{}/{}", self.cluster_id, self.change_id, self.change);
        let id = |key: &str| stable_id(&format!("{trace}/{key}"), 8);
        let nanoseconds = |time: Timestamp| time.0.saturating_mul(1_000_000).to_string();
        span.attributes.push(text("lockstep.change", &self.change));
        json!({
            "traceId": stable_id(&trace, 16),
            "spanId": id(&span.key),
            "parentSpanId": span.parent.as_deref().map(id).unwrap_or_default(),
            "name": span.name,
            "kind": SPAN_KIND_INTERNAL,
            "startTimeUnixNano": nanoseconds(span.start),
            "endTimeUnixNano": nanoseconds(span.end.max(span.start)),
            "attributes": span.attributes,
            "status": span.error.map_or(json!({}), |message| json!({"code": STATUS_CODE_ERROR, "message": message})),
        })
    }
}

impl Executed {
    /// Its own span, and those of its nodes.
    fn spans(&self, run: &str) -> Vec<Span> {
        let Self { record, version, start, end } = self;
        let mut attributes =
            vec![text("lockstep.phase", record.step.phase.name()), number("lockstep.version", version.0)];
        attributes.extend(record.approval.as_ref().map(|approval| text("lockstep.approved_by", &approval.by)));
        let key = format!("version {version}");
        let nodes = record.measurements.iter().map(|(node, measured)| self.node_span(&key, node, measured));
        let step = Span {
            key: key.clone(),
            parent: Some(run.to_owned()),
            name: record.step.name.clone(),
            start: *start,
            end: *end,
            attributes,
            error: failure(&record.status),
        };
        std::iter::once(step).chain(nodes).collect()
    }

    /// The state knows how long a node took, but not when: its span ends with the step.
    fn node_span(&self, step: &str, node: &str, measured: &Measurement) -> Span {
        let took_ms = measured.duration_ms.saturating_add(measured.lock_wait_ms);
        Span {
            key: format!("{step} on {node}"),
            parent: Some(step.to_owned()),
            name: if node == OTHER_NODES { "on other nodes".to_owned() } else { format!("on {node}") },
            start: Timestamp(self.end.0.saturating_sub(took_ms)).max(self.start),
            end: self.end,
            attributes: vec![
                text("lockstep.node", node),
                number("lockstep.duration_ms", measured.duration_ms),
                number("lockstep.lock_wait_ms", measured.lock_wait_ms),
                number("lockstep.attempts", measured.attempts.into()),
                number("lockstep.rows", measured.rows),
            ],
            error: None,
        }
    }
}

fn text(key: &str, value: &str) -> Value {
    json!({"key": key, "value": {"stringValue": value}})
}

fn number(key: &str, value: u64) -> Value {
    json!({"key": key, "value": {"intValue": i64::try_from(value).unwrap_or(i64::MAX).to_string()}})
}
