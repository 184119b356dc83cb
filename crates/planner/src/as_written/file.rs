//! The steps of one file that runs as written. It has several only around a job, or where it has both shared and tenants' statements.

use super::verdict::{Verdict, keys_lost_to_partitions};
use super::{foreign_keys, refusal};
use crate::catalog::Catalog;
use crate::draft::Drafts;
use crate::footprint;
use crate::name::Words;
use crate::plan::{Error, Explained, Gap, Note, Plan, Target};
use crate::script::{self, ScriptStatement};
use crate::source::{SourceChange, annotations};
use crate::wording::{Hazard, hazard, message};
use lockstep_core::change::Spec;
use lockstep_core::footprint::{Footprint, Object};
use lockstep_core::step::{Action, ClientRequirement, Phase};
use lockstep_core::tenant_schema::Part;
use lockstep_core::text::DETAILS;
use lockstep_core::{Engine, Step};
use lockstep_sql::postgres::set_search_path;
use lockstep_sql::session::{Control, act_as_table_owner, begins_with_any, for_sqlite_copy, is_setting};
use lockstep_sql::token::plain_words;
use std::collections::BTreeSet;
use std::sync::Arc;

/// A file that runs as written.
pub(crate) struct WrittenFile<'a> {
    pub(crate) change: &'a SourceChange,
    /// Why it is not planned. `None`: its directive asks for that.
    pub(crate) reason: Option<&'a str>,
    /// Empty: it may touch anything.
    pub(crate) touches: Vec<String>,
}

impl WrittenFile<'_> {
    /// A plan for each of its steps. `catalog` is the one before the file.
    pub(super) fn plans(
        &self,
        target: Target,
        statements: &[ScriptStatement],
        catalog: &Catalog,
    ) -> Result<Vec<Plan>, Error> {
        let refuse = |refusal| Error::refused(target, &self.change.file.shown, refusal);
        refusal::first_refusal(target.engine, &self.change.file, statements, catalog)
            .map_or(Ok(()), |refusal| Err(refuse(refusal)))?;

        let (trial, mut plans) = (self.change.trial.as_ref(), Vec::new());
        let mut changed = trial.iter().flat_map(|trial| &trial.changed);
        let mut verdict = Some(Verdict::of(trial, catalog));
        for section in sections(target.engine, statements, catalog) {
            if section[0].job().is_some() {
                plans.push(plan_job(target, &section, catalog)?);
                continue;
            }
            let changed = changed.next().cloned().unwrap_or_default();
            refusal::of_trial(&section, trial, &changed, catalog)
                .map_or(Ok(()), |refusal| Err(refuse(refusal)))?;
            plans.push(self.plan(target.engine, &section, verdict.take(), (catalog, changed)));
        }
        Ok(plans)
    }

    /// Only the first step has the `verdict`. `changed` are the objects whose definitions this one changes.
    fn plan(
        &self,
        engine: Engine,
        statements: &[ScriptStatement],
        verdict: Option<Verdict>,
        (catalog, changed): (&Catalog, BTreeSet<String>),
    ) -> Plan {
        let (file, line) = (&self.change.file.shown, &statements[0].line);
        let mut tables = named_tables(statements, catalog);
        let mut sent = Vec::from_iter(statements.iter().map(|statement| statement.sql.clone()));
        if engine == Engine::Sqlite {
            sent = foreign_keys::as_for_its_tool(&self.change.file, catalog, sent);
        }
        let batch = twin_batch(engine, &sent);
        let forward = Action::Statements {
            statements: sent,
            transactional: !annotations::forbids_transaction(&self.change.file),
        };
        let pause = verdict.as_ref().and_then(|verdict| verdict.pause.as_ref());
        let breaks_old_release =
            pause.is_some() || self.change.trial.as_ref().is_some_and(|trial| trial.is_in_pause);
        let step = Step {
            targets: tables.iter().cloned().collect(),
            requires: if breaks_old_release { ClientRequirement::Understands } else { ClientRequirement::Nothing },
            needs_approval: verdict.is_some(),
            is_point_of_no_return: true,
            is_heavy: verdict.as_ref().is_some_and(|verdict| verdict.impact.is_heavy()),
            part: part(engine, statements).cloned(),
            is_as_written: true,
            ..Step::new(format!("run {} as written", self.change.name), Phase::Expand, forward, None)
        };

        let because = self
            .reason
            .map(|reason| format!(". Lockstep cannot split the file into online steps{DETAILS}{reason}"))
            .unwrap_or_default();
        let hazard = verdict.as_ref().map(|verdict| hazard!(AsWritten { file, cost: verdict.cost, because }));
        let trial = self.change.trial.as_ref().filter(|_| verdict.is_some());
        let lost_keys =
            trial.map(|trial| keys_lost_to_partitions(&catalog.schema, &trial.schema)).unwrap_or_default();
        let note = Note {
            lines: vec![line.clone()],
            files: vec![file.clone()],
            why: "The file runs unchanged, in one session, as its migration tool would run it.".to_owned(),
            impact: verdict.as_ref().map(|verdict| verdict.impact.clone()).unwrap_or_default(),
            is_opaque: false,
            approves: Vec::from_iter(hazard.clone()),
        };
        let writes = footprint::named(engine, &self.touches)
            .chain(changed.iter().map(|name| Object::whole("object", name)));
        let footprint = (!self.touches.is_empty()).then(|| Footprint::of(writes.collect(), BTreeSet::new()));
        tables.extend(changed);
        Plan {
            notes: vec![note],
            statements: self.explained(engine, (statements, batch), tables, (hazard, lost_keys)),
            gaps: Vec::from_iter(
                pause.map(|why| Gap::new(line.clone(), &message!(GapCause FileNeedsPause { why }))),
            ),
            ..Plan::of(Spec { footprint, ..Spec::new("", engine, vec![step]) })
        }
    }

    /// The first one has the hazards and the tables. `batch` is their [`twin_batch`].
    fn explained(
        &self,
        engine: Engine,
        (statements, batch): (&[ScriptStatement], Option<Arc<str>>),
        tables: BTreeSet<String>,
        (hazard, others): (Option<Hazard>, Vec<Hazard>),
    ) -> Vec<Explained> {
        let allowed = hazard.iter().filter(|_| self.reason.is_none()).map(Hazard::code);
        let allowed = Vec::from_iter(allowed.chain(statements[0].allowed.clone()));
        let mut drafts = Some(Drafts::default().with_hazards(hazard).with_hazards(others).touching(tables));
        let sent = statements.iter().filter(|statement| Control::of(engine, &statement.sql).is_none());
        let mut explained = Vec::from_iter(sent.map(|statement| Explained {
            code: batch.clone(),
            directives: Vec::new(),
            allowed: allowed.clone(),
            part: part(engine, statements).cloned(),
            ..Explained::of(statement, drafts.take().unwrap_or_default())
        }));
        if let Some(first) = explained.first_mut().filter(|_| engine == Engine::Postgres) {
            first.preamble = Some(act_as_table_owner(statements.iter().map(|statement| &statement.sql)));
        }
        let last = if batch.is_some() { explained.first_mut() } else { explained.last_mut() };
        last.into_iter().for_each(|last| last.follow_ups.push(twin_reset(engine, part(engine, statements))));
        explained
    }
}

/// The statements of each step. A step begins with the settings that earlier ones have made, since it has a session of its own.
fn sections(engine: Engine, statements: &[ScriptStatement], catalog: &Catalog) -> Vec<Vec<ScriptStatement>> {
    let (mut sections, mut settings, mut open) = (Vec::new(), Vec::new(), Vec::<ScriptStatement>::new());
    // Beside a template, the search path has decided each statement's part.
    let is_left_out = |sql: &str| catalog.schema.template().is_some() && script::search_path(sql).is_some();
    for statement in statements.iter().filter(|statement| !is_left_out(&statement.sql)) {
        let is_job = statement.job().is_some();
        let is_of_other_part = !is_of_session(engine, statement)
            && part(engine, &open).is_some_and(|part| Some(part) != statement.part.as_ref());
        if is_job || is_of_other_part {
            sections.push(std::mem::replace(&mut open, settings.clone()));
        }
        match is_job {
            true => sections.push(vec![statement.clone()]),
            false => open.push(statement.clone()),
        }
        let is_local = |statement: &ScriptStatement| begins_with_any(engine, &statement.sql, &["set local"]);
        if engine == Engine::Postgres && Control::of(engine, &statement.sql) == Some(Control::Commit) {
            settings.retain(|setting| !is_local(setting));
        }
        settings.extend((is_setting(engine, &statement.sql) || is_local(statement)).then(|| statement.clone()));
    }
    sections.push(open);
    sections.retain(|section| section.iter().any(|statement| !is_of_session(engine, statement)));
    sections
}

fn is_of_session(engine: Engine, statement: &ScriptStatement) -> bool {
    let sql = &statement.sql;
    Control::of(engine, sql).is_some()
        || (engine == Engine::Postgres && (is_setting(engine, sql) || begins_with_any(engine, sql, &["set"])))
}

pub(super) fn part(engine: Engine, statements: &[ScriptStatement]) -> Option<&Part> {
    statements.iter().find(|statement| !is_of_session(engine, statement))?.part.as_ref()
}

/// Nothing is known of the schema in the middle of the file.
fn plan_job(target: Target, job: &[ScriptStatement], catalog: &Catalog) -> Result<Plan, Error> {
    let mut unknown = Catalog::unknown();
    catalog.schema.template().iter().for_each(|template| unknown.schema.set_template(template));
    super::plan_statements(target, "job", job, &mut unknown)
}

/// The tables that the statements may name, also in strings, or through the routines that they may call.
fn named_tables(statements: &[ScriptStatement], catalog: &Catalog) -> BTreeSet<String> {
    let mut texts = Vec::from_iter(statements.iter().map(|statement| statement.sql.as_str()));
    let mut routines = Vec::from_iter(catalog.objects("function").chain(catalog.objects("procedure")));
    loop {
        let (words, known) = (Words::of(texts.iter().copied()), texts.len());
        texts.extend(routines.extract_if(.., |(name, _)| words.may_name(name)).map(|(_, body)| body.as_str()));
        if texts.len() == known {
            return catalog.schema.tables.keys().filter(|table| words.may_name(table)).cloned().collect();
        }
    }
}

/// The statements as one text, where a rehearsal's twin cannot run them one by one: it has no transaction around them, and turns
/// SQLite's foreign keys on.
fn twin_batch(engine: Engine, statements: &[String]) -> Option<Arc<str>> {
    let needs_transaction = |sql: &String| {
        begins_with_any(engine, sql, &["lock", "savepoint", "declare", "set local", "set constraints"])
            || plain_words(engine, sql).windows(2).any(|pair| pair == ["on", "commit"])
    };
    let sent = statements.iter().filter(|sql| engine == Engine::Postgres || Control::of(engine, sql).is_none());
    let sent = if engine == Engine::Sqlite { for_sqlite_copy(sent) } else { sent.cloned().collect() };
    let (begin, end) = match (engine, sent.iter().any(needs_transaction)) {
        (Engine::Sqlite, false) => ("PRAGMA foreign_keys = OFF", ""),
        (Engine::Sqlite, true) => ("PRAGMA foreign_keys = OFF; BEGIN", "COMMIT"),
        (Engine::Postgres, true) => ("BEGIN", "COMMIT"),
        (Engine::Mariadb | Engine::Mysql, true) => ("SET autocommit = 0", "COMMIT"),
        (_, false) => return None,
    };
    // A statement may end with a line comment.
    Some(format!("{begin};\n{}\n;\n{end}", sent.join("\n;\n")).into())
}

/// The twin runs later files in the same session.
fn twin_reset(engine: Engine, part: Option<&Part>) -> String {
    match engine {
        Engine::Postgres => {
            format!("RESET ROLE; DISCARD TEMP; {}", set_search_path(part.and_then(Part::template)))
        }
        Engine::Sqlite => "PRAGMA foreign_keys = ON".to_owned(),
        Engine::Mariadb | Engine::Mysql => "SET autocommit = 1, foreign_key_checks = 1".to_owned(),
    }
}
