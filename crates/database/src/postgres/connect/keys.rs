//! libpq's connection keys: their environment variables, and how far the agent supports each.

/// What the agent does with a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Support {
    /// The driver reads it.
    Driver,
    /// The driver reads it under this name.
    DriverAs(&'static str),
    /// The agent reads it.
    Agent,
    /// No value changes anything for the agent.
    NoEffect,
    /// Only these values, which ask for nothing that the agent does not do.
    Only(&'static [&'static str]),
    /// It asks for something that the agent cannot do.
    Missing,
}

/// A key of a data source name.
pub(super) struct Key {
    pub(super) name: &'static str,
    pub(super) variable: Option<&'static str>,
    pub(super) support: Support,
}

impl Key {
    const fn new(name: &'static str, support: Support) -> Self {
        Self { name, variable: None, support }
    }

    const fn or(self, variable: &'static str) -> Self {
        Self { variable: Some(variable), ..self }
    }

    pub(super) fn named(name: &str) -> Option<&'static Self> {
        KEYS.iter().find(|key| key.name == name)
    }
}

/// Those of PostgreSQL 18, and the driver's `keepalives_retries`.
pub(super) const KEYS: &[Key] = &[
    Key::new("application_name", Support::Driver).or("PGAPPNAME"),
    Key::new("channel_binding", Support::Driver).or("PGCHANNELBINDING"),
    // The agent's connections use UTF-8, and the server converts.
    Key::new("client_encoding", Support::NoEffect).or("PGCLIENTENCODING"),
    Key::new("connect_timeout", Support::Driver).or("PGCONNECT_TIMEOUT"),
    Key::new("dbname", Support::Driver).or("PGDATABASE"),
    Key::new("fallback_application_name", Support::NoEffect),
    Key::new("gssdelegation", Support::NoEffect).or("PGGSSDELEGATION"),
    Key::new("gssencmode", Support::Only(&["disable", "prefer"])).or("PGGSSENCMODE"),
    Key::new("gsslib", Support::NoEffect).or("PGGSSLIB"),
    Key::new("host", Support::Agent).or("PGHOST"),
    Key::new("hostaddr", Support::Agent).or("PGHOSTADDR"),
    Key::new("keepalives", Support::Driver),
    Key::new("keepalives_count", Support::DriverAs("keepalives_retries")),
    Key::new("keepalives_idle", Support::Driver),
    Key::new("keepalives_interval", Support::Driver),
    Key::new("keepalives_retries", Support::Driver),
    Key::new("krbsrvname", Support::NoEffect).or("PGKRBSRVNAME"),
    Key::new("load_balance_hosts", Support::Driver).or("PGLOADBALANCEHOSTS"),
    Key::new("max_protocol_version", Support::NoEffect).or("PGMAXPROTOCOLVERSION"),
    Key::new("min_protocol_version", Support::Only(&["3.0"])).or("PGMINPROTOCOLVERSION"),
    Key::new("oauth_client_id", Support::Missing),
    Key::new("oauth_client_secret", Support::Missing),
    Key::new("oauth_issuer", Support::Missing),
    Key::new("oauth_scope", Support::Missing),
    Key::new("options", Support::Driver).or("PGOPTIONS"),
    Key::new("passfile", Support::Agent),
    Key::new("password", Support::Agent).or("PGPASSWORD"),
    Key::new("port", Support::Agent).or("PGPORT"),
    Key::new("replication", Support::Only(&["0", "false", "no", "off"])),
    Key::new("require_auth", Support::Missing).or("PGREQUIREAUTH"),
    Key::new("requirepeer", Support::Missing).or("PGREQUIREPEER"),
    Key::new("requiressl", Support::Only(&["0"])).or("PGREQUIRESSL"),
    Key::new("scram_client_key", Support::Missing),
    Key::new("scram_server_key", Support::Missing),
    Key::new("service", Support::Agent).or("PGSERVICE"),
    Key::new("ssl_max_protocol_version", Support::Only(&["TLSv1.3"])).or("PGSSLMAXPROTOCOLVERSION"),
    Key::new("ssl_min_protocol_version", Support::Only(&["TLSv1", "TLSv1.1", "TLSv1.2"]))
        .or("PGSSLMINPROTOCOLVERSION"),
    Key::new("sslcert", Support::Agent).or("PGSSLCERT"),
    Key::new("sslcertmode", Support::Only(&["allow"])).or("PGSSLCERTMODE"),
    Key::new("sslcompression", Support::NoEffect).or("PGSSLCOMPRESSION"),
    Key::new("sslcrl", Support::Missing).or("PGSSLCRL"),
    Key::new("sslcrldir", Support::Missing).or("PGSSLCRLDIR"),
    Key::new("sslkey", Support::Agent).or("PGSSLKEY"),
    Key::new("sslkeylogfile", Support::Missing),
    Key::new("sslmode", Support::Agent).or("PGSSLMODE"),
    Key::new("sslnegotiation", Support::Driver).or("PGSSLNEGOTIATION"),
    Key::new("sslpassword", Support::Missing),
    Key::new("sslrootcert", Support::Agent).or("PGSSLROOTCERT"),
    Key::new("sslsni", Support::Only(&["1"])).or("PGSSLSNI"),
    Key::new("target_session_attrs", Support::Agent).or("PGTARGETSESSIONATTRS"),
    Key::new("tcp_user_timeout", Support::Driver),
    Key::new("user", Support::Driver).or("PGUSER"),
];
