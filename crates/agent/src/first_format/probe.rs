//! Finds agents of the first format that still run. Their peer port accepts HTTP/2 in plain text; that of a migrated agent hangs up.

use super::state::Node;
use std::io;
use std::time::Duration;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

const TIMEOUT: Duration = Duration::from_secs(3);

/// How a client begins: the preface and an empty SETTINGS frame (RFC 9113, section 3.4).
const GREETING: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0";

/// The frame with which a server acknowledges those settings.
const ACKNOWLEDGEMENT: [u8; 9] = [0, 0, 0, 4, 1, 0, 0, 0, 0];

/// The names of those that answer.
pub(super) async fn running(nodes: impl Iterator<Item = &Node>) -> Vec<String> {
    let asked = nodes.map(|node| async move {
        let answer = tokio::time::timeout(TIMEOUT, accepts_plain_http2(&node.addresses.peer)).await;
        matches!(answer, Ok(Ok(()))).then(|| node.name.clone())
    });
    futures_util::future::join_all(asked).await.into_iter().flatten().collect()
}

async fn accepts_plain_http2(address: &str) -> io::Result<()> {
    let mut stream = TcpStream::connect(address).await?;
    stream.write_all(GREETING).await?;
    loop {
        let mut header = [0; 9];
        stream.read_exact(&mut header).await?;
        if header == ACKNOWLEDGEMENT {
            return Ok(());
        }
        let length = u32::from_be_bytes([0, header[0], header[1], header[2]]);
        stream.read_exact(&mut vec![0; length as usize]).await?;
    }
}
