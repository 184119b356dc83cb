//! `lockstep top` on a real terminal, which `script` provides.

use lockstep_core::Engine;
use lockstep_tests::agent::{ADMIN_TOKEN, program};
use lockstep_tests::cluster::{Cluster, node};
use lockstep_tests::wait;
use std::io::Write as _;
use std::process::{Child, Command, Stdio};

const LEAVES_ALTERNATE_SCREEN: &str = "\x1b[?1049l";

/// Prints the terminal's settings before and after `top`, and its process id.
const SESSION: &str =
    r#"stty cols 80 rows 24; stty -g; sh -c 'echo $$; exec "$PROGRAM" top'; echo "exit $? $(stty -g) end""#;

struct Terminal {
    script: Child,
    output: tempfile::NamedTempFile,
}

impl Terminal {
    fn open(endpoint: &str) -> Self {
        let output = tempfile::NamedTempFile::new().unwrap();
        let mut script = Command::new("script");
        script.args(["--quiet", "--flush", "--command", SESSION, "/dev/null"]);
        script.envs([("SHELL", "/bin/sh"), ("TERM", "xterm"), ("LOCKSTEP_TOKEN", ADMIN_TOKEN)]);
        script.env("PROGRAM", program().unwrap()).env("LOCKSTEP_ENDPOINTS", endpoint);
        Self { script: script.stdin(Stdio::piped()).stdout(output.reopen().unwrap()).spawn().unwrap(), output }
    }

    /// All that was written, once it has this text.
    async fn shows(&self, text: &str) -> String {
        wait::until(&format!("the terminal shows {text}"), async || {
            let output = String::from_utf8_lossy(&std::fs::read(self.output.path()).unwrap()).into_owned();
            if output.contains(text) { Ok(output) } else { Err(format!("{output:?}")) }
        })
        .await
    }

    async fn is_restored(&self) {
        let output = self.shows(" end\r\n").await;
        let settings = output.lines().next().unwrap();
        assert!(output.contains(&format!("{LEAVES_ALTERNATE_SCREEN}exit 0 {settings} end")), "{output:?}");
    }
}

impl Drop for Terminal {
    fn drop(&mut self) {
        // Either fails only when it has ended by itself.
        let _ = self.script.kill();
        let _ = self.script.wait();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn top_is_live_survives_its_agent_and_restores_the_terminal() {
    let mut cluster = Cluster::start(Engine::Sqlite, 1).await;
    let endpoint = cluster.agent(&node(1)).client_address.to_string();
    let (mut quit, killed) = (Terminal::open(&endpoint), Terminal::open(&endpoint));

    let output = killed.shows("no unfinished changes").await;
    let process = output.lines().nth(1).unwrap();
    assert!(Command::new("sh").args(["-c", &format!("kill {process}")]).status().unwrap().success());
    killed.is_restored().await;

    quit.shows("no unfinished changes").await;
    cluster.kill(&node(1));
    quit.shows("STALE").await;
    cluster.wait_back().await;
    let (code, said) = cluster.program(&["release", "add", "shop", "1.42"]).await;
    assert_eq!(code, Some(0), "{said}");
    cluster.program(&["release", "deployed", "shop", "1.42"]).await;
    quit.shows("shop 1.42").await;
    quit.script.stdin.as_mut().unwrap().write_all(b"q").unwrap();
    quit.is_restored().await;

    let (code, picture) = cluster.program(&["top"]).await;
    assert!(code == Some(0) && picture.contains("shop 1.42") && !picture.contains('\x1b'), "{picture}");
}
