//! Submits a change and follows it to its end.
//!
//! ```console
//! LOCKSTEP_TOKEN=... cargo run -p lockstep-client --example submit_and_watch -- 127.0.0.1:7400
//! ```
//!
//! The token must have the role operator. Run it twice: the second time the name of the change is taken, and the example says so.

use lockstep_client::{Client, Kind, Options};
use lockstep_core::Engine;
use lockstep_core::change::Spec;
use lockstep_core::step::{Action, Phase, Step};
use std::error::Error;

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error>> {
    let mut endpoints: Vec<String> = std::env::args().skip(1).collect();
    if endpoints.is_empty() {
        endpoints.push("127.0.0.1:7400".to_owned());
    }
    let token = std::env::var("LOCKSTEP_TOKEN").unwrap_or_default();
    let client = Client::connect(Options::new(endpoints).with_token(&token)?).await?;

    let engine = client.status().await?.engine;
    let submitted = match client.submit(spec(engine)).await {
        Ok(submitted) => submitted,
        Err(error) if error.kind() == Kind::Conflict => {
            println!("{error}");
            return Ok(());
        }
        Err(error) => return Err(error.into()),
    };
    println!("submitted as change {}", submitted.change);

    let mut watch = client.watch_change("example_notes", submitted.revision);
    while let Some(change) = watch.next().await {
        let change = change?;
        println!("{} at log index {}", change.status.name(), change.revision);
        for blocker in change.gate.iter().flat_map(|gate| &gate.gate.blockers) {
            println!("  waits for {}: {}", blocker.name, blocker.reason);
        }
    }
    Ok(())
}

/// One step: a new table, which no client can notice.
fn spec(engine: Engine) -> Spec {
    let statements = |text: &str| Action::Statements { statements: vec![text.to_owned()], transactional: true };
    let create = statements("CREATE TABLE example_notes (id integer PRIMARY KEY, note text)");
    let step = Step::new("create", Phase::Expand, create, Some(statements("DROP TABLE example_notes")));
    Spec::new("example_notes", engine, vec![Step { targets: vec!["example_notes".to_owned()], ..step }])
}
