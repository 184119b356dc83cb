//! A relay to the throwaway server, which reports one affected row for a write that has affected none.
//!
//! On an empty table, a loop that ends at a count of zero sends its statement once, and looks like a plain statement. Behind the relay, it
//! sends the statement again. On SQLite, `lockstep_sqlite_log.py` raises the counts.

use crate::effect::{Effect, Names};
use crate::syntax::Tokens;
use lockstep_core::Engine;
use lockstep_planner::script;
use lockstep_sql::Kind;
use std::collections::BTreeMap;
use std::io;
use std::net::Ipv4Addr;
use std::sync::{Arc, Mutex, PoisonError};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;

/// How often the count of statements with one shape is raised. The limit lets every loop end.
const RAISES_MAX: u32 = 8;

/// It stops when it is dropped.
pub(super) struct Relay {
    pub(super) port: u16,
    _task: JoinSet<()>,
}

impl Relay {
    pub(super) async fn start(engine: Engine, server_port: u16) -> io::Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let (port, mut task) = (listener.local_addr()?.port(), JoinSet::new());
        task.spawn(async move {
            let (raises, mut connections) = (Arc::default(), JoinSet::new());
            while let Ok((client, _)) = listener.accept().await {
                let connection = Connection { engine, raises: Arc::clone(&raises), write: Mutex::default() };
                connections.spawn(connection.relay(client, server_port));
            }
        });
        Ok(Self { port, _task: task })
    }
}

/// The tokens of a statement, without its values.
type Shape = Vec<String>;

struct Connection {
    engine: Engine,
    /// Of all connections.
    raises: Arc<Mutex<BTreeMap<Shape, u32>>>,
    /// The client's latest statement, if it is a write.
    write: Mutex<Option<Shape>>,
}

impl Connection {
    async fn relay(self, mut client: TcpStream, server_port: u16) -> io::Result<()> {
        let mut server = TcpStream::connect((Ipv4Addr::LOCALHOST, server_port)).await?;
        [&client, &server].into_iter().try_for_each(|stream| stream.set_nodelay(true))?;
        if self.engine == Engine::Postgres {
            postgres::start(&mut client, &mut server).await?;
        }

        let ((from_client, mut to_client), (from_server, mut to_server)) = (client.split(), server.split());
        let (mut from_client, mut from_server) = (BufReader::new(from_client), BufReader::new(from_server));
        let requests = async {
            loop {
                let message = self.read(&mut from_client).await?;
                self.note(&message);
                to_server.write_all(&message).await?;
            }
        };
        let answers = async {
            loop {
                let mut message = self.read(&mut from_server).await?;
                match self.engine {
                    Engine::Postgres => postgres::raise(&mut message, || self.may_raise()),
                    _ => mysql::raise(&mut message, || self.may_raise()),
                }
                to_client.write_all(&message).await?;
            }
        };
        tokio::select! {
            ended = requests => ended,
            ended = answers => ended,
        }
    }

    /// One message, with its header.
    async fn read(&self, stream: &mut (impl AsyncRead + Unpin)) -> io::Result<Vec<u8>> {
        let mut message = vec![0; if self.engine == Engine::Postgres { 5 } else { 4 }];
        stream.read_exact(&mut message).await?;
        let rest = match message[..] {
            [_, a, b, c, d] => u32::from_be_bytes([a, b, c, d]).saturating_sub(4),
            _ => u32::from_le_bytes([message[0], message[1], message[2], 0]),
        };
        stream.take(rest.into()).read_to_end(&mut message).await?;
        Ok(message)
    }

    fn note(&self, request: &[u8]) {
        let sql = if self.engine == Engine::Postgres { postgres::sql(request) } else { mysql::sql(request) };
        if let Some(sql) = sql {
            *self.write.lock().unwrap_or_else(PoisonError::into_inner) =
                shape_of_write(self.engine, &String::from_utf8_lossy(sql));
        }
    }

    fn may_raise(&self) -> bool {
        let Some(shape) = self.write.lock().unwrap_or_else(PoisonError::into_inner).clone() else { return false };
        let mut raises = self.raises.lock().unwrap_or_else(PoisonError::into_inner);
        let count = raises.entry(shape).or_default();
        *count += 1;
        *count <= RAISES_MAX
    }
}

fn shape_of_write(engine: Engine, sql: &str) -> Option<Shape> {
    let is_write = |text: &script::Text| {
        matches!(Effect::of(engine, &Tokens::of(engine, &text.sql), &Names::default()), Effect::Write { .. })
    };
    let words = lockstep_sql::tokens(engine, sql).filter(|token| !matches!(token.kind, Kind::Number | Kind::Text));
    script::split(engine, sql).ok()?.iter().any(is_write).then(|| words.map(|word| word.text.to_owned()).collect())
}

/// See "Message Formats" in PostgreSQL's manual.
mod postgres {
    use std::io;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::net::TcpStream;

    /// The codes of `SSLRequest` and `GSSENCRequest`.
    const ENCRYPTION_REQUESTS: [u32; 2] = [80_877_103, 80_877_104];

    /// Declines encryption, and passes the startup message on. Only these messages have no type.
    pub(super) async fn start(client: &mut TcpStream, server: &mut TcpStream) -> io::Result<()> {
        loop {
            let (length, code) = (client.read_u32().await?, client.read_u32().await?);
            if !ENCRYPTION_REQUESTS.contains(&code) {
                let mut message = [length.to_be_bytes(), code.to_be_bytes()].concat();
                client.take(length.saturating_sub(8).into()).read_to_end(&mut message).await?;
                return server.write_all(&message).await;
            }
            client.write_all(b"N").await?;
        }
    }

    /// Of `Query` or `Parse`.
    pub(super) fn sql(request: &[u8]) -> Option<&[u8]> {
        let mut strings = request[5..].split(|byte| *byte == 0);
        match request[0] {
            b'Q' => strings.next(),
            b'P' => strings.nth(1),
            _ => None,
        }
    }

    /// The tag of `CommandComplete` ends with the count.
    pub(super) fn raise(answer: &mut [u8], may_raise: impl Fn() -> bool) {
        let is_of_query = answer[5..].starts_with(b"SELECT");
        if let [b'C', .., b' ', count @ b'0', 0] = answer
            && !is_of_query
            && may_raise()
        {
            *count = b'1';
        }
    }
}

/// See "Client/Server Protocol" in the documentation of MySQL's source. The fourth byte of a packet is its number within the command.
mod mysql {
    const COM_QUERY: u8 = 0x03;
    const COM_STMT_PREPARE: u8 = 0x16;
    const PROTOCOL_VERSION: u8 = 10;

    /// `CLIENT_COMPRESS` and `CLIENT_SSL`, in the first two bytes of the capabilities.
    const UNREADABLE: [u8; 2] = [0x20, 0x08];

    /// Between the server's version and its capabilities: a NUL, the connection's id, a part of the salt, and a filler.
    const BYTES_BEFORE_CAPABILITIES: usize = 14;

    /// `SERVER_SESSION_STATE_CHANGED`, in the second byte of the status.
    const STATE_CHANGED: u8 = 0x40;

    /// With its length. Node.js's drivers read `changedRows` from it.
    const ONE_ROW: &[u8] = b"\x28Rows matched: 1  Changed: 1  Warnings: 0";

    pub(super) fn sql(request: &[u8]) -> Option<&[u8]> {
        match request {
            // With an empty list of query attributes.
            [_, _, _, 0, COM_QUERY, 0, 1, sql @ ..] | [_, _, _, 0, COM_QUERY | COM_STMT_PREPARE, sql @ ..] => {
                Some(sql)
            }
            _ => None,
        }
    }

    /// Also keeps the greeting from offering compression and encryption.
    pub(super) fn raise(answer: &mut Vec<u8>, may_raise: impl Fn() -> bool) {
        match &mut answer[..] {
            [_, _, _, 0, PROTOCOL_VERSION, greeting @ ..] => {
                let rest = greeting.iter_mut().skip_while(|byte| **byte != 0).skip(BYTES_BEFORE_CAPABILITIES);
                rest.zip(UNREADABLE).for_each(|(capabilities, flag)| *capabilities &= !flag);
            }
            // An OK packet with no rows and no generated id. Its status and the number of warnings follow.
            &mut [_, _, _, 1, 0, 0, 0, status, more_status, _, _, ..] if may_raise() => {
                let body = [&[0, 1, 0, status, more_status & !STATE_CHANGED, 0, 0], ONE_ROW].concat();
                *answer = [&body.len().to_le_bytes()[..3], &[1], &body].concat();
            }
            _ => {}
        }
    }
}
