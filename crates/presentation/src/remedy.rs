//! Where the commands stand in the sentence of a remedy, so that each can be copied whole.

use lockstep_core::advice::RemedyCommand;

/// A piece of a remedy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part<'a> {
    /// Words.
    Prose(&'a str),
    /// One of its typed commands.
    Command(&'a str),
}

/// Cuts a remedy at its commands. Text that only looks like a command stays prose: it may come from a database or a client.
#[must_use]
pub fn parts<'a>(mut sentence: &'a str, commands: &'a [RemedyCommand]) -> Vec<Part<'a>> {
    let mut parts = Vec::new();
    for RemedyCommand { command, .. } in commands {
        let Some((prose, rest)) = sentence.split_once(command.as_str()) else { continue };
        let quoted = prose.strip_suffix('`').zip(rest.strip_prefix('`'));
        let (prose, rest) = quoted.unwrap_or((prose, rest));
        parts.extend([Part::Prose(prose), Part::Command(command)]);
        sentence = rest;
    }
    parts.push(Part::Prose(sentence));
    parts.retain(|part| *part != Part::Prose(""));
    parts
}

#[cfg(test)]
mod tests {
    use super::Part::{Command, Prose};
    use super::parts;
    use lockstep_core::message::Remedy;

    #[test]
    fn only_typed_commands_are_commands() {
        let advice = Remedy::StartAgent.advice();
        let expected =
            [Prose("start an agent, or see in "), Command("lockstep node list"), Prose(" why no node is active")];
        assert_eq!(parts(&advice.text, &advice.commands), expected);

        let reported = Remedy::Reported { remedies: vec!["lockstep node remove a --force".to_owned()] }.advice();
        assert_eq!(parts(&reported.text, &reported.commands), [Prose("lockstep node remove a --force")]);
    }
}
