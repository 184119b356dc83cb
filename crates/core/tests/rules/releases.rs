//! Releases and connections: whom steps wait for beside sessions, and when a release may start.

use crate::table::{Words, World, check};
use lockstep_core::command::Command;
use lockstep_core::connection::{Assignment, Login, Presence};
use lockstep_core::release::{Declaration, Mark, RELEASES_PER_APP_MAX, Release, ReleaseName};
use lockstep_core::{NodeId, State};

/// `APP/VERSION`
fn name(text: &str) -> ReleaseName {
    let (app, version) = text.split_once('/').expect("app/version");
    ReleaseName { app: app.to_owned(), version: version.to_owned() }
}

/// `USER[:APPLICATION]`
fn login(text: &str, usual: &str) -> Login {
    let (user, application) = text.split_once(':').unwrap_or((text, usual));
    Login { user: user.to_owned(), application: application.to_owned() }
}

/// `seen|quiet|gone NODE LOGIN`
pub(crate) fn report(words: &Words<'_>, node: NodeId) -> Command {
    let presence = serde_json::from_value::<Presence>(words.at(0).into()).expect("a presence");
    Command::ReportConnections { node, news: vec![(login(words.at(2), ""), presence)] }
}

/// `release add|deployed|released|retired|hold RELEASE`, `connection map|ignore|unmap PATTERN`, `connection override CHANGE`
pub(crate) fn command(words: &Words<'_>) -> Command {
    let (subject, reason) = (words.at(2), words.reason());
    let assign =
        |to| Command::AssignConnections { pattern: login(subject, Login::ANY), to, reason: words.reason() };
    match words.at(1) {
        "add" => {
            let mut declaration = Declaration::new(words.compatibility());
            declaration.logins.extend(words.after("user").map(|user| login(user, Login::ANY)));
            declaration.uses.extend(words.after("uses").map(str::to_owned));
            declaration.keeps =
                words.after("keep").map_or(declaration.keeps, |count| count.parse().expect("a count"));
            Command::AddRelease { release: name(subject), declaration }
        }
        "hold" => Command::ReserveRelease { release: name(subject), for_ms: 60_000 },
        "map" => assign(Assignment::Release(name(words.at(3)))),
        "ignore" => assign(Assignment::Ignored),
        "unmap" => assign(Assignment::Nobody),
        "override" => Command::OverrideConnections {
            change: subject.to_owned(),
            statements: words.flag("statements"),
            reason,
        },
        mark => {
            let mark = serde_json::from_value::<Mark>(mark.into()).expect("a mark");
            Command::MarkRelease { release: name(subject), mark, reason }
        }
    }
}

/// `releases`; `check RELEASE`, or `check APP` for the release to roll back to
pub(crate) fn answer(state: &State, words: &Words<'_>) -> String {
    if words.at(0) == "releases" {
        let protected = state.protected_releases();
        let show = |release: &Release| Some(format!("{} {}", release.name, protected.get(&release.id)?));
        return state.releases().iter().filter_map(show).collect::<Vec<_>>().join(", ");
    }
    let subject = words.at(1);
    let release =
        if subject.contains('/') { state.release_named(&name(subject)) } else { state.previous_release(subject) };
    let Some(release) = release else { return "unknown".to_owned() };
    let blockers: Vec<String> = state
        .start_blockers(release)
        .iter()
        .map(|blocker| format!("{}: {}", blocker.name, blocker.reason))
        .collect();
    format!("{}: {}", release.name, if blockers.is_empty() { "may start".to_owned() } else { blockers.join("; ") })
}

#[test]
fn a_new_release_starts_beside_the_old_one() {
    check(
        "
        cluster 1                                   | shard-1 v0
        release add shop/1                          | ok
        release deployed shop/1                     | ok
        release add shop/2 needs users              | ok
        check shop/2                                | shop 2: users: change users has not been submitted
        submit users expand switch_reads> contract+ | ok; v1 -> preparing
        check shop/2                                | shop 2: users: has steps that must run first
        pass v1                                     | ok; v1 -> settling; clients are told v1; v1 -> settled; v2 -> preparing
        check shop/2                                | shop 2: may start
        ready shard-1 v2                            | ok
        why                                         | users/switch_reads preparing: shop 1: it is deployed, and it is not compatible with change users
        open shop/new of 2                          | ok
        rollback users                              | ok; v2 -> reverting; v2 -> reverted; v3 -> preparing
        ready shard-1 v3                            | ok
        why                                         | users/undo expand preparing: shop/new: cannot go on: it needs change users to be in effect
        check shop/2                                | shop 2: users: has steps that must run first
        ",
    );
}

#[test]
fn contract_waits_for_the_releases_that_are_kept_for_a_rollback() {
    check(
        "
        cluster 1                             | shard-1 v0
        release add shop/1                    | ok
        release deployed shop/1               | ok
        submit users switch_reads> contract+  | ok; v1 -> preparing
        release add shop/2 needs users        | ok
        ready shard-1 v1                      | ok
        release deployed shop/2               | ok; v1 -> executing
        executed shard-1 v1                   | ok; v1 -> settling; clients are told v1; v1 -> settled; v2 -> preparing
        ready shard-1 v2                      | ok
        why                                   | users/contract preparing: shop 1: it is kept as a rollback target, and it is not compatible with change users
        remedies                              | users/contract preparing: shop 1: finish the newer release, or give up the rollback: lockstep release retire shop 1 --reason ...
        check shop                            | shop 1: may start
        open shop/back of 1                   | ok
        close shop/back                       | ok; session gone
        release add shop/3 needs users keep 2 | ok
        release deployed shop/3               | ok
        releases                              | shop 1 kept, shop 2 kept, shop 3 deployed
        release add shop/3 needs users        | ok; v2 -> executing
        check shop/1                          | shop 1: users: would break the release, which does not know it
        open shop/late of 1                   | no: client shop/late cannot run: it is not compatible with change users
        ",
    );
}

#[test]
fn a_released_release_lives_on_until_it_is_retired() {
    check(
        "
        cluster 1                             | shard-1 v0
        release add shop/phone                | ok
        release released shop/phone           | ok
        release add shop/2 knows users        | ok
        release deployed shop/2               | ok
        submit users contract+                | ok; v1 -> preparing
        ready shard-1 v1                      | ok
        why                                   | users/contract preparing: shop phone: it is released, and it is not compatible with change users
        release retired shop/phone no-reason  | no: to mark release shop phone as retired, give a reason: it goes into the audit log
        as client: release retired shop/phone | no: client may not mark release shop phone as retired: that needs the role operator, and it has the role client
        release retired shop/phone            | ok
        audit                                 | operator: mark release shop phone as retired [because] overrode [release shop phone (released)]
        ready shard-1 v1                      | ok; v1 -> executing
        ",
    );
}

#[test]
fn a_reservation_holds_until_the_release_is_marked_or_its_time_ends() {
    check(
        "
        cluster 1                      | shard-1 v0
        release add shop/1             | ok
        as client: release hold shop/1 | ok
        submit users contract+         | ok; v1 -> preparing
        ready shard-1 v1               | ok
        why                            | users/contract preparing: shop 1: it is about to start, and it is not compatible with change users
        wake                           | no: no timer is due
        wait 60                        | 
        wake                           | ok; v1 -> executing
        release hold shop/1            | no: release shop 1 cannot start now: users (would break the release, which does not know it)
        release add shop/2 knows users | ok
        release hold shop/2            | ok
        releases                       | shop 2 reserved
        seen shard-1 app:shop/2        | ok
        releases                       | shop 2 running
        gone shard-1 app:shop/2        | ok
        open shop/a of 2               | ok
        close shop/a                   | ok; session gone
        releases                       | shop 2 reserved
        release deployed shop/2        | ok
        releases                       | shop 2 deployed
        ",
    );
}

#[test]
fn connections_belong_to_the_closest_pattern() {
    check(
        "
        cluster 1                     | shard-1 v0
        release add shop/1 user app   | ok
        release add shop/2            | ok
        release add job/1             | ok
        seen shard-1 app:shop/2       | ok
        releases                      | shop 2 running
        seen shard-1 app:cron-7       | ok
        releases                      | shop 1 running, shop 2 running
        connection map *:cron-* job/1 | ok
        releases                      | shop 1 running, shop 2 running, job 1 running
        connection ignore *:cron-*    | ok
        releases                      | shop 1 kept, shop 2 running, job 1 kept
        connection unmap *:cron-*     | ok
        releases                      | shop 1 running, shop 2 running, job 1 kept
        connection unmap *:cron-*     | no: connections of user * (cron-*) are neither mapped nor ignored; `lockstep connection list` shows all patterns
        connection ignore *a*a*       | no: the request is not valid: at most 200 patterns of connections are allowed, with 200 bytes and 2 `*` in each part
        ",
    );
}

#[test]
fn unknown_connections_block_what_would_break_them() {
    check(
        "
        cluster 2                                   | shard-1 v0, shard-2 v0
        seen shard-2 ann:psql                       | ok
        submit users expand switch_reads> contract+ | ok; v1 -> preparing
        pass v1                                     | ok; v1 -> settling; clients are told v1; v1 -> settled; v2 -> preparing
        pass v2                                     | ok; v2 -> settling; clients are told v2; v2 -> settled; v3 -> preparing
        all ready v3                                | ok
        why                                         | users/contract preparing: user ann (psql): was seen on shard-2 and belongs to no known release, so the step may break it
        remedies                                    | users/contract preparing: user ann (psql): if it is an application: lockstep connection map APP VERSION --user='ann' --application='psql'; if changes never concern it: lockstep connection ignore --user='ann' --application='psql' --reason ...; for this change only: lockstep connection override users --reason ...
        seen shard-1 backup                         | ok
        connection ignore backup                    | ok
        why                                         | users/contract preparing: user ann (psql): was seen on shard-2 and belongs to no known release, so the step may break it
        seen shard-1 bob                            | ok
        gone shard-1 bob                            | ok
        connection override users                   | ok; v3 -> executing
        audit                                       | operator: let change users pass unknown connections [because] overrode [user ann (psql)]
        all executed v3                             | ok; v3 -> settling; clients are told v3; v3 -> settled
        submit orders contract+                     | ok; v4 -> preparing
        all ready v4                                | ok
        why                                         | orders/contract preparing: user ann (psql): was seen on shard-2 and belongs to no known release, so the step may break it
        remove shard-2                              | ok; shard-2 removed; v4 -> executing
        ",
    );
}

#[test]
fn a_release_that_is_only_quiet_needs_a_confirmation() {
    check(
        "
        cluster 1                                       | shard-1 v0
        release add shop/1 user app                     | ok
        seen shard-1 app                                | ok
        submit users switch_reads>                      | ok; v1 -> preparing
        ready shard-1 v1                                | ok
        quiet shard-1 app                               | ok
        why                                             | users/switch_reads preparing: shop 1: it has no connection now, but the server's statistics cannot prove that it has stopped, and it is not compatible with change users
        release retired shop/1                          | ok
        # The node looks again before the step goes on.
        why                                             | users/switch_reads preparing: shard-1: has not reported whether it is ready
        seen shard-1 app                                | ok
        ready shard-1 v1                                | ok
        why                                             | users/switch_reads preparing: shop 1: it was connected recently, and it is not compatible with change users
        gone shard-1 app                                | ok; v1 -> executing
        ",
    );
}

#[test]
fn connections_of_the_past_do_not_undo_a_retirement() {
    for (format, expected) in [(16, "shop 1 unconfirmed"), (17, "")] {
        for giving in ["connection map app shop/1", "release add shop/1 user app"] {
            check(&format!(
                "
                bootstrap shard-1 format {format} | ok
                release add shop/1     | ok
                seen shard-1 app       | ok
                quiet shard-1 app      | ok
                release retired shop/1 | ok
                {giving}               | ok
                releases               | {expected}
                "
            ));
        }
    }
}

#[test]
fn a_shared_user_counts_for_every_release_that_is_not_retired() {
    check(
        "
        cluster 1                   | shard-1 v0
        release add shop/1 user app | ok
        release add shop/2 user app | ok
        seen shard-1 app            | ok
        gone shard-1 app            | ok
        releases                    | 
        seen shard-1 app            | ok
        releases                    | shop 1 running, shop 2 running
        release retired shop/1      | ok
        releases                    | shop 2 running
        ",
    );
}

#[test]
fn a_client_declares_its_release_and_displaces_none_of_others() {
    check(
        "
        cluster 1                            | shard-1 v0
        release add shop/1                   | ok
        release deployed shop/1              | ok
        release add shop/2                   | ok
        release deployed shop/2              | ok
        by eve: open shop/a of 8 knows users | ok
        by eve: open shop/b of 9 knows users | ok
        releases                             | shop 1 kept, shop 2 deployed, shop 8 kept, shop 9 kept
        check shop                           | shop 1: may start
        open shop/c of 1'                    | no: client shop/c is not valid: application and version have 1 to 200 letters, digits, `_`, `-`, `.` or `+` each
        ",
    );
}

#[test]
fn a_client_vouches_for_nobody_else() {
    check(
        "
        cluster 1                              | shard-1 v0
        credential eve client                  | ok
        seen shard-1 legacy:legacy/1           | ok
        submit users contract+                 | ok; v1 -> preparing
        ready shard-1 v1                       | ok
        by eve: open legacy/a of 1 knows users | ok
        by eve: close legacy/a                 | ok; session gone
        why                                    | users/contract preparing: user legacy (legacy/1): was seen on shard-1 and belongs to no known release, so the step may break it
        by ann: open legacy/b of 1             | ok
        why                                    | users/contract preparing: legacy/b: cannot go on: it is not compatible with change users; user legacy (legacy/1): was seen on shard-1 and belongs to no known release, so the step may break it
        releases                               | legacy 1 kept
        revoke eve                             | ok
        releases                               | 
        ",
    );
}

#[test]
fn an_application_name_does_not_hide_a_user() {
    check(
        "
        cluster 1                    | shard-1 v0
        release add old/1 user old   | ok
        release add web/3            | ok
        release add safe/1 user safe | ok
        seen shard-1 old:web/3       | ok
        seen shard-1 eve:safe/1      | ok
        releases                     | old 1 running, web 3 running
        ",
    );
}

#[test]
fn a_rollback_lets_the_old_release_return_and_can_be_given_up() {
    check(
        "
        cluster 1                      | shard-1 v0
        release add shop/1             | ok
        release add shop/2 needs users | ok
        submit users expand switch_reads> hide=contract+ drop=contract+? | ok; v1 -> preparing
        pass v1                        | ok; v1 -> settling; clients are told v1; v1 -> settled; v2 -> preparing
        release deployed shop/2        | ok
        pass v2                        | ok; v2 -> settling; clients are told v2; v2 -> settled; v3 -> preparing
        pass v3                        | ok; v3 -> settling; clients are told v3; v3 -> settled
        rollback users                 | ok; v4 -> preparing
        resume users                   | no change: it is not paused
        pass v4                        | ok; v4 -> settling; clients are told v4; v4 -> settled; v5 -> preparing
        pass v5                        | ok; v5 -> settling; clients are told v5; v5 -> settled; v6 -> preparing
        check shop/1                   | shop 1: may start
        ready shard-1 v6               | ok
        remedies                       | users/undo expand preparing: shop 2: replace it with an older release, then: lockstep release retire shop 2 --reason ...; or give the rollback up: lockstep change resume users
        resume users                   | ok; v6 -> reverting; v6 -> reverted; v7 -> preparing
        check shop/2                   | shop 2: may start
        status users                   | running: expand settled v1, switch_reads rolled_back v2, hide rolled_back v3, drop cancelled, undo hide settled v4, undo switch_reads settled v5, undo expand reverted v6, switch_reads in_flight v7, hide queued, drop queued
        ",
    );
}

#[test]
fn no_release_starts_while_a_node_lacks_versions() {
    check(
        "
        cluster 2                      | shard-1 v0, shard-2 v0
        submit users expand            | ok; v1 -> preparing
        pass v1                        | ok; v1 -> settling; clients are told v1; v1 -> settled
        release add shop/1 needs users | ok
        lost shard-2                   | ok; shard-2 quarantined
        check shop/1                   | shop 1: shard-2: quarantined: it was restored
        release hold shop/1            | no: release shop 1 cannot start now: shard-2 (quarantined: it was restored)
        ",
    );
}

#[test]
fn old_releases_are_forgotten_unless_a_step_would_wait_for_them() {
    let mut world = World::default();
    world.run("cluster 1\nrelease add shop/phone\nrelease released shop/phone");
    for number in 0..2 * RELEASES_PER_APP_MAX {
        world.run(&format!("release add shop/{number}\nrelease deployed shop/{number}"));
    }
    assert_eq!(world.state.releases().len(), RELEASES_PER_APP_MAX);
    assert_eq!(world.run("releases"), "releases | shop phone released, shop 98 kept, shop 99 deployed\n");
}

#[test]
fn a_new_release_does_not_wait_for_steps_that_can_follow_it() {
    check(
        "
        cluster 1                                     | shard-1 v0
        release add shop/1                            | ok
        release deployed shop/1                       | ok
        release add shop/2 needs users                | ok
        submit users expand switch_writes+< validate< | ok; v1 -> preparing
        check shop/2                                  | shop 2: users: has steps that must run first
        pass v1                                       | ok; v1 -> settling; clients are told v1; v1 -> settled; v2 -> preparing
        check shop/2                                  | shop 2: may start
        ",
    );
}

#[test]
fn a_change_of_other_tables_passes_a_release_that_declares_its_own() {
    check(
        "
        cluster 1                             | shard-1 v0
        release add desk/1                    | ok
        release deployed desk/1               | ok
        release add shop/2 needs users        | ok
        submit users contract+ on users.mail  | ok; v1 -> preparing
        ready shard-1 v1                      | ok
        remedies                              | users/contract preparing: desk 1: the change belongs to another application. If it alters none of this one's tables, repeat `lockstep release add desk 1` with --uses TABLE,...; if it does no harm there, with --understands CHANGE
        release add desk/1 uses users         | ok
        release add desk/1 uses tickets       | ok; v1 -> executing
        executed shard-1 v1                   | ok; v1 -> settling; clients are told v1; v1 -> settled
        check desk/1                          | desk 1: may start
        submit opaque contract+               | ok; v2 -> preparing
        ready shard-1 v2                      | ok
        why                                   | opaque/contract preparing: desk 1: it is deployed, and it is not compatible with change opaque
        ",
    );
}
