//! Options of a table: `ENGINE = InnoDB`, `DEFAULT CHARSET utf8mb4`.

use super::column::read_value;
use crate::token::Reader;

/// The names of [`OptionKind::Other`].
const OTHERS: &str = "avg_row_length checksum compression connection delay_key_write encrypted encryption \
    encryption_key_id insert_method max_rows min_rows pack_keys page_checksum page_compressed page_compression_level \
    stats_auto_recalc stats_persistent stats_sample_pages table_checksum tablespace transactional union";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TableOption {
    pub kind: OptionKind,
    /// As written.
    pub value: String,
}

/// Which option it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OptionKind {
    AutoIncrement,
    Charset,
    Collation,
    Comment,
    Engine,
    KeyBlockSize,
    RowFormat,
    /// Its name, in lower case.
    Other(&'static str),
}

impl OptionKind {
    /// Its keyword, in lower case.
    pub fn name(self) -> &'static str {
        match self {
            Self::AutoIncrement => "auto_increment",
            Self::Charset => "charset",
            Self::Collation => "collate",
            Self::Comment => "comment",
            Self::Engine => "engine",
            Self::KeyBlockSize => "key_block_size",
            Self::RowFormat => "row_format",
            Self::Other(name) => name,
        }
    }

    /// Takes `CHARACTER SET`, `CHARSET` or `COLLATE`.
    pub(super) fn read_charset_or_collation(reader: &mut Reader<'_>) -> Option<Self> {
        let words = reader.one_of(&["character set", "charset", "collate"])?;
        Some(if words == "collate" { Self::Collation } else { Self::Charset })
    }

    fn read(reader: &mut Reader<'_>) -> Option<Self> {
        if reader.word("default") {
            return Self::read_charset_or_collation(reader);
        }
        let known = [Self::AutoIncrement, Self::Comment, Self::Engine, Self::KeyBlockSize, Self::RowFormat];
        let mut all = known.into_iter().chain(OTHERS.split_whitespace().map(Self::Other));
        // MariaDB prints the options of a storage engine in backticks.
        Self::read_charset_or_collation(reader)
            .or_else(|| all.find(|kind| reader.take_if(|token| token.names(kind.name())).is_some()))
    }
}

impl TableOption {
    pub(super) fn read(reader: &mut Reader<'_>) -> Option<Self> {
        let kind = OptionKind::read(reader)?;
        reader.symbol("=");
        Some(Self { kind, value: read_value(reader)? })
    }

    /// The value without its quotes, for an option whose value is a name or a number.
    pub fn unquoted(&self) -> &str {
        self.value.trim_matches(['\'', '"', '`'])
    }
}
