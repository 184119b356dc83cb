//! Jobs.

use super::{Error, enumeration, same_variants};
use crate::v1;
use crate::view::{Job, JobRun, JobStatus};
use lockstep_core::Version;

same_variants!(v1::JobStatus, JobStatus, Unfinished, Settled, Abandoned);

impl From<JobRun> for v1::JobRun {
    fn from(JobRun { node, version }: JobRun) -> Self {
        Self { node_name: node, version: version.0 }
    }
}

impl From<v1::JobRun> for JobRun {
    fn from(v1::JobRun { node_name, version }: v1::JobRun) -> Self {
        Self { node: node_name, version: Version(version) }
    }
}

impl From<Job> for v1::GetJobResponse {
    fn from(Job { change, status, due }: Job) -> Self {
        let due = due.into_iter().map(Into::into).collect();
        Self { change_name: change, status: v1::JobStatus::from(status).into(), due }
    }
}

impl TryFrom<v1::GetJobResponse> for Job {
    type Error = Error;

    fn try_from(v1::GetJobResponse { change_name, status, due }: v1::GetJobResponse) -> Result<Self, Error> {
        let status = enumeration::<v1::JobStatus, _>("status", status)?;
        Ok(Self { change: change_name, status, due: due.into_iter().map(Into::into).collect() })
    }
}
