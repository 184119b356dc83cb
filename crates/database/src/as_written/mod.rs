//! Runs a file as written: in one session, and never a statement twice.
//!
//! Statements that can share a transaction do, and the ledger counts them when it commits. Any other statement is recorded before it
//! starts. If the answer to such a statement is lost, an operator decides where the file goes on.
//!
//! Deliberately absent: guessing from the schema whether a statement has run.

mod cursor;
mod session_state;

pub(crate) use cursor::Cursor;
pub(crate) use session_state::Code;

use crate::decision::Begin;
use crate::error::{Error, beginning};
use crate::job::Job;
use lockstep_core::Engine;
use lockstep_core::Version;
use lockstep_core::step::Action;
use lockstep_sql::session::{Control, Separation, Transactions};
use std::any::Any;
use std::ops::Range;
use std::sync::{Arc, Mutex, PoisonError};

/// The session of a file that has failed half-way, for the next attempt: a temporary table may have the only copy of some values.
#[derive(Clone, Debug, Default)]
pub struct KeptSession(Arc<Mutex<Option<Box<dyn Any + Send>>>>);

impl KeptSession {
    pub(crate) fn keep<T: Any + Send>(&self, job: &Job, session: T) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = Some(Box::new((job.version, session)));
    }

    /// The server may have closed it meanwhile.
    pub(crate) fn take<T: Any + Send>(&self, job: &Job) -> Option<T> {
        let kept = self.0.lock().unwrap_or_else(PoisonError::into_inner).take()?;
        let (version, session) = *kept.downcast::<(Version, T)>().ok()?;
        (version == job.version).then_some(session)
    }
}

/// When a statement that commits by itself may be sent again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Repeat {
    /// It is harmless when done twice, or finds out what is left to do.
    Always,
    /// When the server has answered that it failed.
    AfterError,
    /// It may commit a part of its work.
    Never,
}

/// Why a transaction has not committed.
pub(crate) enum Uncommitted {
    /// The statements may succeed one by one, or outside a transaction.
    NeedsAutocommit(Error),
    Failed(Error),
}

/// The connection that runs a file, and the ledger's row for it.
#[async_trait::async_trait]
pub(crate) trait FileSession: Send {
    /// `None`: nothing is left to do.
    async fn claim(&mut self) -> Result<Option<Begin>, Error>;

    /// Waits while the job is held.
    async fn go_on(&mut self) -> Result<(), Error>;

    async fn record(&mut self, cursor: Cursor) -> Result<(), Error>;

    /// The application's routines and triggers.
    async fn code(&mut self) -> Result<Vec<Code>, Error>;

    /// False for a statement that commits by itself.
    fn can_join(&self, sql: &str) -> bool;

    /// Of a statement that runs alone.
    fn repeat(&self, sql: &str) -> Repeat;

    /// Runs one transaction, which moves the ledger from one cursor to the other.
    async fn run_together(&mut self, statements: Vec<String>, from: Cursor, to: Cursor)
    -> Result<(), Uncommitted>;

    /// Runs a statement outside a transaction.
    async fn run_alone(&mut self, sql: &str) -> Result<(), Error>;
}

/// One attempt at a file.
pub(crate) struct File<'a> {
    engine: Engine,
    place: &'a str,
    job: &'a Job,
    statements: &'a [String],
    transactions: Transactions<'a>,
    cursor: Cursor,
    code: Vec<Code>,
    /// True when the session has all that the finished statements have left in it.
    has_state: bool,
}

impl<'a> File<'a> {
    /// `has_state`: the session is that of the attempt before.
    pub(crate) fn new(engine: Engine, place: &'a str, job: &'a Job, has_state: bool) -> Self {
        let statements = job.statements();
        let is_transactional = matches!(job.action, Action::Statements { transactional: true, .. });
        Self {
            engine,
            place,
            job,
            statements,
            transactions: Transactions::of(engine, statements, is_transactional),
            cursor: Cursor::new(statements.len()),
            code: Vec::new(),
            has_state,
        }
    }

    /// True when the session should be [kept](KeptSession) after a failure.
    pub(crate) fn needs_session(&self) -> bool {
        self.has_state && self.missing_in_new_session().is_some()
    }

    pub(crate) async fn run(&mut self, session: &mut dyn FileSession) -> Result<(), Error> {
        self.refuse_unsupported()?;
        let Some(begin) = session.claim().await? else { return Ok(()) };
        self.cursor = self.cursor.read(begin.reached.cursor.as_deref()).ok_or_else(|| Error::DamagedLedger {
            database: self.place.to_owned(),
            reason: format!("the cursor of version {} is not readable", self.job.version),
        })?;
        // One transaction leaves nothing behind when it fails.
        if self.cursor.done > 0 || self.next_transaction(session).end < self.statements.len() {
            self.code = session.code().await?;
        }
        self.resume(session).await?;
        self.refuse_separation(session)?;
        while !self.cursor.is_at_end() {
            session.go_on().await?;
            self.advance(session).await.map_err(|error| self.with_progress(error))?;
        }
        Ok(())
    }

    fn refuse_unsupported(&self) -> Result<(), Error> {
        let is_unsupported = |sql: &&String| Control::of(self.engine, sql) == Some(Control::Unsupported);
        self.statements.iter().find(is_unsupported).map_or(Ok(()), |sql| {
            let reason = format!("`{}` cannot be part of a file that runs as written", beginning(sql));
            Err(Error::InvalidAction { step: self.job.step_name.clone(), reason })
        })
    }

    /// The planner has refused what the text shows. Only a server shows that a file runs one by one, or that a table cannot roll back.
    fn refuse_separation(&self, session: &dyn FileSession) -> Result<(), Error> {
        let found = self.transactions.first_separation(self.cursor.done, &|sql| session.can_join(sql));
        let Some((position, separation)) = found else { return Ok(()) };
        let problem = match separation {
            Separation::EndsEarly => {
                "lasts only as long as its transaction, and the file must run one statement at a time; \
                 move it, and the statements that need it, to a file of their own"
                    .to_owned()
            }
            Separation::ReadsEarlier(function) => format!(
                "calls {function}() in another transaction than the statement that it asks about; get that value by a query"
            ),
        };
        let reason = format!("`{}` {problem}", beginning(&self.statements[position]));
        Err(Error::InvalidAction { step: self.job.step_name.clone(), reason })
    }

    /// Carries out an operator's decision, or asks for one. Then restores the settings of the finished statements.
    async fn resume(&mut self, session: &mut dyn FileSession) -> Result<(), Error> {
        let order = self.job.as_written.and_then(|file| file.resumption);
        if let Some(order) = order.filter(|order| order.ordered_at > self.cursor.ordered_at) {
            self.cursor =
                Cursor { ordered_at: order.ordered_at, ..self.cursor.at(order.statement.saturating_sub(1)) };
            session.record(self.cursor).await?;
        } else if self.cursor.running > 0 {
            return Err(self.outcome_unknown(None));
        } else if !self.has_state
            && let Some((position, name)) = self.missing_in_new_session()
        {
            return Err(self.stopped(format!(
                "statement {} needs {name} from the file's session, which has ended; go on at a statement that creates it, or finish the file by hand",
                position + 1
            )));
        }
        if !self.has_state {
            for setting in session_state::settings(self.engine, &self.statements[..self.cursor.done]) {
                session.run_alone(setting).await?;
            }
            self.has_state = true;
        }
        Ok(())
    }

    fn missing_in_new_session(&self) -> Option<(usize, String)> {
        session_state::first_missing(self.engine, self.statements, self.cursor.done, &self.code)
    }

    /// Runs the next transaction, or the next statement that needs none.
    async fn advance(&mut self, session: &mut dyn FileSession) -> Result<(), Error> {
        let unit = self.next_transaction(session);
        if unit.is_empty() {
            return self.run_alone(session).await;
        }
        let sent = self.statements[unit.clone()].iter().filter(|sql| Control::of(self.engine, sql).is_none());
        let to = self.cursor.at(unit.end);
        match session.run_together(sent.cloned().collect(), self.cursor, to).await {
            Ok(()) => self.cursor = to,
            Err(Uncommitted::NeedsAutocommit(_)) if self.transactions.is_joined => {
                self.transactions.is_joined = false;
                self.refuse_separation(session)?;
            }
            Err(Uncommitted::NeedsAutocommit(_)) if unit.len() == 1 => self.run_alone(session).await?,
            Err(Uncommitted::NeedsAutocommit(error) | Uncommitted::Failed(error)) => return Err(error),
        }
        Ok(())
    }

    /// Empty if the next statement runs alone.
    fn next_transaction(&self, session: &dyn FileSession) -> Range<usize> {
        self.transactions.at(self.cursor.done, &|sql| session.can_join(sql))
    }

    async fn run_alone(&mut self, session: &mut dyn FileSession) -> Result<(), Error> {
        let sql = &self.statements[self.cursor.done];
        let repeat = session.repeat(sql);
        if repeat != Repeat::Always {
            session.record(Cursor { running: 1, ..self.cursor }).await?;
        }
        let Err(error) = session.run_alone(sql).await else {
            self.cursor = self.cursor.at(self.cursor.done + 1);
            return session.record(self.cursor).await;
        };
        let is_answered = !matches!(error, Error::ConnectionLost { .. } | Error::Unknown { .. });
        match repeat {
            Repeat::Always => {}
            Repeat::AfterError if is_answered => session.record(self.cursor).await?,
            Repeat::AfterError | Repeat::Never => {
                self.cursor.running = 1;
                return Err(self.outcome_unknown(Some(&error)));
            }
        }
        Err(error)
    }

    fn outcome_unknown(&self, cause: Option<&Error>) -> Error {
        let Cursor { done, running, .. } = self.cursor;
        let (first, next) = (done + 1, done + running + 1);
        let which = match running {
            1 => format!("statement {first}"),
            _ => format!("the transaction of statements {first} to {}", next - 1),
        };
        let cause = cause.map(|error| format!(" ({error})")).unwrap_or_default();
        self.stopped(format!(
            "{which} was cut off{cause}, and may have had its effect: `{}`; look at the database, and go on at statement {next} if it has, or at \
             statement {first} if it has not; first complete or undo by hand what is half done",
            beginning(&self.statements[done])
        ))
    }

    fn stopped(&self, problem: String) -> Error {
        Error::FileStopped { database: self.place.to_owned(), problem: format!("{}; {problem}", self.cursor) }
    }

    /// Says in the error of a statement which statements have run.
    fn with_progress(&self, mut error: Error) -> Error {
        if let Error::Statement { message, .. }
        | Error::Syntax { message, .. }
        | Error::ForeignKey { message, .. } = &mut error
        {
            *message = format!("{message} ({})", self.cursor);
        }
        error
    }
}
