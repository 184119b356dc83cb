//! What happens in the demo.

use super::shop::ShopRelease;
use super::stage::Stage;
use super::summary::Summary;
use anyhow::Result;
use std::time::Duration;

const OLD: ShopRelease = ShopRelease { version: "1.0", user: "shop_10", columns: &["mail"], row: 1_000_000_000 };
const NEW: ShopRelease = ShopRelease { version: "1.1", user: "shop_11", columns: &["email"], row: 1_000_000_001 };
const NEXT: ShopRelease =
    ShopRelease { version: "1.2", user: "shop_12", columns: &["email", "login"], row: 1_000_000_002 };

/// How long traffic runs while nothing else happens.
const A_WHILE: Duration = Duration::from_secs(2);

/// Tells the whole story.
pub(super) async fn tell(stage: &mut Stage) -> Result<Summary> {
    stage.run_quietly(&format!("release add 1.0{}", stage.user_flag(OLD))).await?;
    stage.run_quietly("release deployed 1.0").await?;
    stage.start(OLD).await?;
    tokio::time::sleep(A_WHILE).await;
    rename_a_column(stage).await?;
    roll_back_the_next_release(stage).await?;
    stage.stop(NEW).await?;
    Ok(stage.sum_up())
}

async fn rename_a_column(stage: &mut Stage) -> Result<()> {
    stage.write_migration("0001_email.sql", "ALTER TABLE users RENAME COLUMN mail TO email;")?;
    stage.label("release prepare");
    let prepare = format!("release prepare 1.1{}", stage.user_flag(NEW));
    stage.run_and_kill_an_agent(&prepare, "0001_email").await?;

    stage.label("both releases run");
    stage.start(NEW).await?;
    stage.run("release deployed 1.1").await?;
    tokio::time::sleep(A_WHILE).await;
    stage.run("cluster why").await?;

    stage.stop(OLD).await?;
    stage.label("release finish");
    stage.run("release finish 1.1 --old-release-stopped --now --reason demo").await
}

async fn roll_back_the_next_release(stage: &mut Stage) -> Result<()> {
    stage.write_migration("0002_login.sql", "ALTER TABLE users ADD COLUMN login text;")?;
    stage.label("release prepare");
    stage.run(&format!("release prepare 1.2{}", stage.user_flag(NEXT))).await?;

    stage.label("both releases run");
    stage.start(NEXT).await?;
    tokio::time::sleep(A_WHILE).await;
    stage.stop(NEXT).await?;
    stage.label("release rollback");
    stage.run("release rollback 1.2 --reason slow").await
}
