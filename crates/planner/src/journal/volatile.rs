//! Expressions whose value differs each time that they are computed.

use super::statement::DataStatement;
use crate::rules::batchable::{PER_CALL, PER_STATEMENT, TIME_KEYWORDS};
use crate::rules::usage::{self, is_keyword};
use lockstep_sql::token::Token;

/// Beside those that matter for batches.
const OTHERS: &str = "array_sample array_shuffle encrypt gen_salt lo_creat lo_create lo_from_bytea lo_import pgp_pub_encrypt \
    pgp_pub_encrypt_bytea pgp_sym_encrypt pgp_sym_encrypt_bytea random_normal uuid_generate_v1mc uuid_v4 uuid_v7";

/// Functions that use the clock when they have fewer arguments than this.
const CLOCKS: [(&str, usize); 2] =
    [("date datetime julianday time unix_timestamp unixepoch", 1), ("age strftime", 2)];

/// A function of the application counts, unless it declares otherwise.
pub(super) fn is_in(data: &DataStatement<'_>, expression: &str) -> bool {
    let tokens = usage::code(data.engine, expression);
    let is_now = |token: &Token| is_keyword(token, TIME_KEYWORDS) || token.text.eq_ignore_ascii_case("'now'");
    let reads_clock = |at: usize| {
        let arguments =
            lockstep_sql::token::Reader::new(&tokens[at + 1..]).group().map(|group| group.items().len());
        CLOCKS
            .iter()
            .any(|(names, count)| is_keyword(&tokens[at], names) && arguments.is_some_and(|found| found < *count))
    };
    let is_called = |(kind, name, definition): &(String, String, String)| {
        let words = Vec::from_iter(usage::names(&usage::code(data.engine, definition)));
        let says = |word: &str| words.iter().any(|said| said == word);
        let is_declared = says("immutable") || says("stable") || (says("deterministic") && !says("not"));
        kind == "function" && !is_declared && usage::call(&tokens, &usage::own_name(data.engine, name)).is_some()
    };
    tokens.iter().any(is_now)
        || [PER_CALL, PER_STATEMENT, OTHERS].iter().any(|names| usage::call(&tokens, names).is_some())
        || (0..tokens.len()).any(reads_clock)
        || data.objects.iter().any(is_called)
}
