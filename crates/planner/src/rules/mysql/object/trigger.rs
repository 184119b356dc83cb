//! Triggers of the application on a table that is copied: for every write they fire once, on the table before the copy has its name, on the copy after.
//!
//! A trigger belongs to its table and moves with it. So the copy gets a stand-in with the same body, which does nothing for rows that are brought
//! over. No statement renames a trigger: while the stand-in and the trigger are exchanged, a bridge fires whenever neither exists.
//!
//! A trigger that is created again keeps its `sql_mode`, its place in the order, its definer and its collation. The last two differ from node to
//! node and are no part of a schema: the adapter puts them in.

use crate::draft::Draft;
use crate::fold::mysql::trigger::Trigger;
use crate::name::own;
use crate::rules::mysql::dialect::step;
use crate::rules::mysql::lock::EXCLUSIVE;
use crate::rules::mysql::object::{dropping, in_mode, without_mode};
use lockstep_core::Engine;
use lockstep_core::schema::Table;
use lockstep_core::step::Phase;
use lockstep_sql::mysql::text::{executable, literal, quote};

/// While a session brings rows over: 1 for the executor's batches, and [`STATEMENT`] in a trigger.
const COPIES: &str = "@lockstep_copies";

/// When the client's statement began. A statement that is killed leaves [`COPIES`] set, and that must not count for the next one.
const STATEMENT: &str = "UTC_TIMESTAMP(6) + 0";

impl Trigger<'_> {
    fn body(&self) -> String {
        executable(without_mode(self.action))
    }

    /// The statements that create it.
    fn create(&self, engine: Engine, on: &str, place: &str) -> Vec<String> {
        self.create_as(engine, &format!("TRIGGER {}", quote(self.name)), on, &format!("{place}{}", self.body()))
    }

    /// `head` is a definer, the word `TRIGGER` and a name; `action` is what follows `FOR EACH ROW`.
    fn create_as(&self, engine: Engine, head: &str, on: &str, action: &str) -> Vec<String> {
        in_mode(engine, self.action, format!("CREATE {head} {} ON {} FOR EACH ROW {action}", self.when, quote(on)))
    }

    fn name_on_copy(&self) -> String {
        own("trigger", &[self.name])
    }

    fn name_of_bridge(&self) -> String {
        own("bridge", &[self.name])
    }

    /// Another trigger, which runs this one's body if `condition` holds.
    fn create_like(&self, engine: Engine, head: &str, on: &str, place: &str, condition: &str) -> Vec<String> {
        self.create_as(engine, head, on, &format!("{place}IF {condition} THEN {}; END IF", self.body()))
    }

    /// The one that stands in for it on the copy, which has the name `on` at the moment.
    fn create_on_copy(&self, engine: Engine, on: &str, place: &str) -> Vec<String> {
        let definers = [self.name, &self.name_of_bridge()].map(same_definer).join(" ");
        let head = format!("{definers} TRIGGER {}", quote(&self.name_on_copy()));
        self.create_like(engine, &head, on, place, &format!("COALESCE({COPIES}, 0) NOT IN (1, {STATEMENT})"))
    }

    /// Replaces `from`, which is this trigger or its stand-in, with the other of the two. After every statement one fires, in the same place.
    fn exchange(&self, engine: Engine, on: &str, from: &str) -> Vec<String> {
        let bridge = self.name_of_bridge();
        let [at_from, at_bridge] = [from, &bridge].map(|other| format!("FOLLOWS {} ", quote(other)));
        let [table, own, stand_in] = [on, self.name, &self.name_on_copy()].map(literal);
        // The trigger's own character set may lack characters of these names.
        let is_alone = format!(
            "NOT EXISTS (SELECT 1 FROM information_schema.TRIGGERS WHERE EVENT_OBJECT_SCHEMA = DATABASE() AND \
             EVENT_OBJECT_TABLE = _utf8mb4{table} AND TRIGGER_NAME IN (_utf8mb4{own}, _utf8mb4{stand_in}))"
        );
        let head = format!("{} TRIGGER {}", same_definer(from), quote(&bridge));
        let create = if from == self.name { Self::create_on_copy } else { Self::create };
        let first = self.create_like(engine, &head, on, &at_from, &is_alone);
        let drop = |name: &str| vec![dropping("trigger", name)];
        let all = [first, drop(from), create(self, engine, on, &at_bridge), drop(&bridge)].concat();
        match engine {
            // MySQL would answer the bridge from the client's snapshot, so no client may meet it.
            Engine::Mysql => {
                [vec![format!("LOCK TABLES {} WRITE", quote(on))], all, vec!["UNLOCK TABLES".to_owned()]].concat()
            }
            _ => all,
        }
    }
}

/// The adapter replaces this comment with the `DEFINER` of that trigger. In hexadecimal, no name ends the comment.
fn same_definer(trigger: &str) -> String {
    let name: String = trigger.bytes().map(|byte| format!("{byte:02X}")).collect();
    format!("/* definer of trigger 0x{name} */")
}

/// The clause that puts a trigger behind the first `number` of the application's that fire `when`, and before the others.
///
/// A new one needs the number 0: MariaDB prepares a client's statement again only if the first trigger is new. Otherwise the statement does
/// not open the tables that the new trigger uses, and fails: "Table doesn't exist".
pub(crate) fn place(table: &Table, when: &str, number: usize) -> String {
    let mut others = Trigger::all(table).into_iter().filter(|other| !crate::name::is_helper(other.name));
    let next = others.find(|other| other.when == when && other.number > number);
    next.map(|next| format!("PRECEDES {} ", quote(next.name))).unwrap_or_default()
}

/// The statements that bring a trigger of the table `on` back after its drop.
pub(crate) fn restoring(engine: Engine, table: &Table, on: &str, name: &str) -> Vec<String> {
    let gone = Trigger::all(table).into_iter().filter(|known| known.name == name);
    gone.flat_map(|one| one.create(engine, on, &place(table, one.when, one.number))).collect()
}

/// Those that stand in for a table's triggers on its copy.
pub(crate) fn on_copy(engine: Engine, table: &Table, name: &str, copy: &str) -> Vec<String> {
    let (all, probe) = (Trigger::all(table), quote(&probe(name)));
    if all.is_empty() {
        return Vec::new();
    }
    // A definer with rights on the table alone may fire no trigger of the copy. That must fail here, and not in a client's write.
    let fire = |trigger: &Trigger<'_>| {
        let (definer, name) = (same_definer(trigger.name), quote(&own("probe", &[trigger.name])));
        format!("CREATE {definer} TRIGGER IF NOT EXISTS {name} BEFORE INSERT ON {probe} FOR EACH ROW DO 0")
    };
    let mut statements = vec![format!("CREATE TABLE IF NOT EXISTS {probe} (id int PRIMARY KEY) ENGINE = InnoDB")];
    statements.extend(all.iter().map(fire));
    statements.push(format!("INSERT INTO {probe} VALUES (1)"));
    statements.extend(drop_probe(table, name));
    statements.extend(all.iter().flat_map(|trigger| trigger.create_on_copy(engine, copy, "")));
    statements
}

fn probe(table: &str) -> String {
    own("definer_rights", &[table])
}

/// Removes what [`on_copy`] leaves behind when it fails.
pub(crate) fn drop_probe(table: &Table, name: &str) -> Option<String> {
    (!table.triggers.is_empty()).then(|| format!("DROP TABLE IF EXISTS {}", quote(&probe(name))))
}

/// What a trigger does to bring a row over, while those on the copy do nothing.
pub(crate) fn quietly(body: &str) -> String {
    format!(
        "BEGIN DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN SET {COPIES} = NULL; RESIGNAL; END; SET {COPIES} = {STATEMENT}; {body}; \
         SET {COPIES} = NULL; END"
    )
}

/// Once the copy has the name `name`, and what was the table is `old`: the triggers get their own names.
pub(crate) fn named(engine: Engine, table: &Table, name: &str, old: &str) -> Option<Draft> {
    let (mut forward, mut revert) = (Vec::new(), Vec::new());
    for trigger in Trigger::all(table) {
        forward.push(dropping("trigger", trigger.name));
        forward.extend(trigger.exchange(engine, name, &trigger.name_on_copy()));
        let on_old = trigger.create(engine, old, &place(table, trigger.when, trigger.number));
        revert.splice(0..0, [trigger.exchange(engine, name, trigger.name), on_old].concat());
    }
    let why = "Since the swap, the triggers have fired on the new table under temporary names.";
    (!forward.is_empty()).then(|| {
        let step = step(format!("rename the triggers of {name}"), Phase::Contract, forward, revert);
        step.holds(name, EXCLUSIVE).why(why).restored_at_once().unmerged()
    })
}
