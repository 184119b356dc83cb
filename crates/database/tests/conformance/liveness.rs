//! Telling slow work from a dead connection.

use super::locks::step;
use super::{Running, Stand, forward, statements};
use lockstep_core::Version;
use lockstep_core::step::Assertion;
use lockstep_database::{Database, Limits};
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

async fn until_working(database: &dyn Database, version: Option<Version>, wanted: bool) {
    let seen = async {
        let mut looks = tokio::time::interval(Duration::from_millis(50));
        while database.is_working(version).await.unwrap() != wanted {
            looks.tick().await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), seen).await.expect("the server tells it");
}

fn sleep(stand: &Stand) -> &'static str {
    if stand.ddl_commits() { "SELECT SLEEP(600)" } else { "SELECT pg_sleep(600)" }
}

pub(crate) async fn a_running_job_is_told_from_one_that_the_server_does_not_know(stand: Stand) {
    stand.users(1).await;
    let database = stand.claimed().await;
    assert!(database.health().await.reachable);
    assert!(!database.is_working(Some(Version(1))).await.unwrap(), "kept connections are no work");

    // It is held, so it runs no statement: only its mark shows it.
    let mut running =
        Running::start_held(&database, &forward(1, statements(&["ALTER TABLE users ADD email text"])));
    running.progress.wait_for(|progress| progress.is_held()).await.unwrap();
    assert!(database.is_working(Some(Version(1))).await.unwrap());
    assert!(!database.is_working(Some(Version(2))).await.unwrap(), "another job");
    assert!(!database.is_working(None).await.unwrap(), "no job");

    running.cancel.cancel();
    running.result.await.unwrap().unwrap_err();
    until_working(&*database, Some(Version(1)), false).await;
}

pub(crate) async fn a_long_preflight_counts_as_work(stand: Stand) {
    stand.users(1).await;
    let database = stand.claimed().await;
    let endless = Assertion {
        name: "endless".to_owned(),
        violations_query: sleep(&stand).to_owned(),
        names_remedies: false,
    };
    let (step, limits) = (step(vec![endless]), Limits::default());
    tokio::select! {
        obstacles = database.preflight(&step, &limits) => panic!("it has ended: {obstacles:?}"),
        () = until_working(&*database, None, true) => {}
    }
}

/// Forwards to a port. Each message on the channel freezes the connections that are open then, without closing them.
async fn proxy(listener: TcpListener, port: u16, freezes: watch::Receiver<()>) {
    while let Ok((mut client, _)) = listener.accept().await {
        let mut server = TcpStream::connect(("127.0.0.1", port)).await.unwrap();
        let mut freezes = freezes.clone();
        freezes.mark_unchanged();
        tokio::spawn(async move {
            tokio::select! {
                biased;
                _ = freezes.changed() => std::future::pending().await,
                _ = tokio::io::copy_bidirectional(&mut client, &mut server) => {}
            }
        });
    }
}

pub(crate) async fn a_connection_that_has_gone_silent_is_replaced_and_counted(stand: Stand) {
    let place = stand.database().place().to_owned();
    let port = place.split([':', '/']).nth(1).unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let dsn = stand.dsn.replacen(port, &listener.local_addr().unwrap().port().to_string(), 1);
    let (freeze, freezes) = watch::channel(());
    tokio::spawn(proxy(listener, port.parse().unwrap(), freezes));
    let database = lockstep_database::connect(stand.engine, &dsn).unwrap();
    assert!(database.health().await.reachable);
    assert_eq!(database.reconnections(), 0);

    freeze.send_replace(());
    assert!(!database.is_working(None).await.unwrap(), "a new connection is answered");
    // No answer ever comes, so the length of this wait decides nothing.
    tokio::time::timeout(Duration::from_millis(100), database.health()).await.unwrap_err();
    let health = tokio::time::timeout(Duration::from_secs(60), database.health()).await.expect("it reconnects");
    assert!(health.reachable, "{health:?}");
    assert_eq!(database.reconnections(), 1);
}
