//! Who may do what, and how it is proved.

use crate::table::{World, check};
use lockstep_core::token;

#[test]
fn tokens_are_created_and_revoked_by_administrators_only() {
    check(
        "
        cluster 1                             | shard-1 v0
        as operator: credential ci operator   | no: operator may not create token ci with role operator: that needs the role admin, and it has the role operator
        as agent: credential ci admin         | no: agent may not create token ci with role admin: that needs the role admin, and it has the role agent
        credential ci operator                | ok
        credential ci viewer secret other     | no: the name `ci` is taken by another token; choose another one
        credential bot viewer secret ci       | no: token `bot` is not valid: its secret must be new and random, or its certificate unknown
        credential b/t viewer                 | no: token `b/t` is not valid: a name has 1 to 200 letters, digits, `_`, `-`, `.` or `@`
        as operator: revoke ci                | no: operator may not revoke token ci: that needs the role admin, and it has the role operator
        revoke ci                             | ok
        revoke ci                             | no: there is no token named `ci`; `lockstep token list` shows all
        ",
    );
}

#[test]
fn the_last_administrator_cannot_be_locked_out() {
    check(
        "
        cluster 1                      | shard-1 v0
        credential ann admin expires 5 | ok
        wait 10                        | 
        revoke admin                   | no: cannot revoke token admin: nobody else could administer the cluster; first: lockstep token create --name ... --role admin
        credential bob admin           | ok
        revoke admin                   | ok
        revoke bob                     | no: cannot revoke token bob: nobody else could administer the cluster; first: lockstep token create --name ... --role admin
        revoke ann                     | ok
        ",
    );
}

#[test]
fn the_last_use_is_recorded_once_an_hour() {
    let mut world = World::default();
    let mut used_at = |events: &str| {
        world.run(events);
        world.state.token(&token::hash("ci")).and_then(|token| token.used_at)
    };
    assert_eq!(used_at("cluster 1\ncredential ci viewer"), None);
    let first = used_at("used ci");
    assert!(first.is_some());
    assert_eq!(used_at("wait 3000\nused ci"), first);
    assert!(used_at("wait 3000\nused ci") > first);
}

#[test]
fn a_session_belongs_to_who_opened_it() {
    check(
        "
        cluster 1                      | shard-1 v0
        as viewer: open shop/a         | no: viewer may not open a session: that needs the role client, and it has the role viewer
        by shop: open shop/a           | ok
        by other: close shop/a         | no: other may not close session 4 of shop: that needs the role operator, and it has the role client
        by other: ack shop/a v0        | no: other may not acknowledge for session 4 of shop: that needs the role operator, and it has the role client
        as operator: ack shop/a v0     | ok
        by shop: close shop/a          | ok; session gone
        ",
    );
}

#[test]
fn where_a_second_person_is_required_nobody_approves_their_own_change() {
    check(
        "
        cluster 1                          | shard-1 v0
        as operator: secondperson on       | no: operator may not require a second person's approval: that needs the role admin, and it has the role operator
        secondperson on                    | ok
        secondperson on                    | no change: already set
        by ann: submit users expand        | ok
        why                                | users/expand awaiting_approval: users: step `expand` needs approval: a second person must agree
        by ann: approve users              | no: ann submitted change `users` and cannot approve it: somebody else must
        by bob: approve users              | ok; v1 -> preparing
        pass v1                            | ok; v1 -> settling; clients are told v1; v1 -> settled
        secondperson off                   | ok
        by ann: submit items expand        | ok; v2 -> preparing
        ",
    );
}
