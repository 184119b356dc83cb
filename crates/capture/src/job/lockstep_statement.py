"""Finds the columns that a statement overwrites. Only plain statements are understood; others count with all their words."""

import re
from collections.abc import Mapping
from typing import Any, NamedTuple

NAME = r'(?:(?:\w+|"[^"]+"|`[^`]+`)\.)*(?:\w+|"[^"]+"|`[^`]+`)'
# Begins a word that is not a quoted or qualified name, such as that of a column "order".
KEYWORD = r'(?<![\w."`])'
PLACEHOLDER = r"%s|%\([^)]+\)s|\?|\$\d+"
# A value that the migration may have computed. In `Statement.code`, a string is a single quote.
LITERAL = rf"{PLACEHOLDER}|'|{KEYWORD}(\d|(true|false|null)\b)"
# A RETURNING that only lists columns, as Django's `save` adds for generated fields.
RETURNED = rf"(?:\*|{NAME})(?:\s+as\s+{NAME})?"
RETURNING = rf"{KEYWORD}returning\s+({RETURNED}(?:\s*,\s*{RETURNED})*)\s*(?:;\s*)?$"
FLAGS = re.IGNORECASE | re.DOTALL
ALL_COLUMNS = "*"


def words(sql: str) -> list[str]:
    return re.findall(r"\w+", sql.lower())


def bare(name: str) -> str:
    """The last part of a name, in lower case and without quotes."""
    return name.rsplit(".", 1)[-1].strip('"`').lower()


def names_in(code: str) -> set[str]:
    return set(map(bare, re.findall(NAME, re.sub(PLACEHOLDER, "?", code))))


def blank(found: re.Match[str]) -> str:
    return ("" if found[0][0] in "-/" else "'").ljust(len(found[0]))


class Update(NamedTuple):
    """An UPDATE or a DELETE of one table."""

    table: str
    # For each column, the position of its new value in the statement.
    values: dict[str, slice]
    # WHERE, ORDER BY and LIMIT.
    clauses: slice
    # The columns after RETURNING, if any.
    returned: str = ""


class Statement:
    """`code` is the text with its strings and comments blanked out. `outline` also lacks the contents of parentheses."""

    def __init__(self, text: str, *, is_mysql: bool) -> None:
        escaped = r"'(?:[^'\\]|\\.)*'"
        string = escaped if is_mysql else rf"\be{escaped}|'[^']*'|(\$(?:[a-z_]\w*)?\$).*?\1"
        self.text = text
        self.code = re.sub(rf"{string}|--[^\n]*|/\*.*?\*/", blank, text, flags=FLAGS)
        depth, parts = 0, []
        for part in re.split(r"([()])", self.code):
            depth -= part == ")"
            parts.append(" " * len(part) if depth else part)
            depth += part == "("
        self.outline = "".join(parts)

    def has(self, pattern: str) -> bool:
        return bool(re.search(pattern, self.code, FLAGS))

    def items(self, start: int, end: int) -> list[slice]:
        """The parts of a list with commas."""
        return [slice(*item.span()) for item in re.compile("[^,]+").finditer(self.outline, start, end)]

    def condition(self) -> "slice | None":
        """The outermost condition, without the word WHERE."""
        found = re.search(rf"{KEYWORD}where\b(.*?)(?:{KEYWORD}(?:order\s+by|limit|returning)\b.*|;\s*)?$", self.outline, FLAGS)
        return slice(*found.span(1)) if found else None

    def independent_of_reads(self) -> set[str]:
        """The columns that an UPDATE tests for their value, or that the server computes from the present rows."""
        found = re.search(rf"{KEYWORD}set\b(.*?)({KEYWORD}(from|where|returning)\b|$)", self.outline, FLAGS)
        if not found or self.has(rf"{KEYWORD}(insert|values|unnest|union|json\w+(recordset|table|each))\b|;\s*\S"):
            return set()
        columns, condition = set(), self.code[self.condition() or slice(0)]
        if self.update() and not re.search(rf"{KEYWORD}(or|not|case|select)\b", condition, FLAGS):
            columns = set(map(bare, re.findall(rf"({NAME})\s*(?:=|\bis\s+null\b)", condition, FLAGS)))
        for item in self.items(*found.span(1)):
            target, _, value = self.code[item].partition("=")
            operand = re.match(rf"[\s(]*({NAME})\s*[-+*/](?!>)", value)
            if not re.search(rf"{LITERAL}|{KEYWORD}default\b", value, FLAGS) or (operand and bare(operand[1]) == bare(target.strip())):
                columns |= names_in(target)
        return columns

    def may_insert(self) -> bool:
        return self.has(r"(^|[;()])\s*(insert|merge|replace)\s+(?!\()|^\s*copy\s+[^(\s][^;]*\bfrom\b")

    def part(self, part: slice, parameters: Any, placeholder: str) -> tuple[str, Any]:
        """A part of the text, with the parameters that belong to it."""
        text = self.text[part]
        if not parameters or isinstance(parameters, Mapping):
            return text, parameters
        if placeholder.startswith("$"):
            numbers = list(dict.fromkeys(re.findall(r"\$(\d+)", text)))
            text = re.sub(r"\$(\d+)", lambda found: f"${numbers.index(found[1]) + 1}", text)
            return text, tuple(parameters[int(number) - 1] for number in numbers)
        # Drivers replace `%s` even in strings.
        searched = self.code if placeholder == "?" else self.text.replace("%%", "  ")
        return text, tuple(parameters[searched.count(placeholder, 0, part.start) : searched.count(placeholder, 0, part.stop)])

    def changed(self, update: Update, kept: Mapping[str, str], restriction: str) -> str:
        """The text, with a further condition if one is given. It takes the same parameters.

        `kept` has quoted columns, each with a condition for the rows in which it keeps its value.
        """
        text, condition, end = self.text, self.condition(), update.clauses.start
        if restriction and condition:
            text = f"{text[: condition.start]} ({restriction}) AND ({text[condition]}\n) {text[condition.stop :]}"
        elif restriction:
            text = f"{text[:end]}\nWHERE {restriction} {text[end:]}"
        for name in sorted(kept, key=lambda name: -update.values[bare(name)].start):
            value = update.values[bare(name)]
            text = f"{text[: value.start]} CASE WHEN {kept[name]} THEN {name} ELSE {text[value]}\nEND {text[value.stop :]}"
        return text

    def spelling(self, table: str) -> str:
        """A table's name as written."""
        return next((name for name in re.findall(NAME, self.code) if bare(name) == table), table)

    def update(self) -> "Update | None":
        delete = re.fullmatch(rf"\s*delete\s+from\s+({NAME})\s*((?:where|order|limit)\b[^;]*|)(?:;\s*)?", self.outline, FLAGS)
        if delete and not self.has(r"\breturning\s"):
            return Update(delete[1], values={}, clauses=slice(*delete.span(2)))
        pattern = rf"\s*update\s+({NAME})\s+set\b(.*?)({KEYWORD}(?:where|order|limit)\b[^;]*|)(?:;\s*)?"
        returning = re.search(RETURNING, self.outline, FLAGS)
        outline = self.outline[: returning.start()] if returning else self.outline
        found = re.fullmatch(pattern, outline, FLAGS)
        if not found or re.search(rf"(?<!distinct ){KEYWORD}from\s|\breturning\s|;\s*\S", outline, FLAGS):
            return None
        update = Update(found[1], values={}, clauses=slice(*found.span(3)), returned=returning[1] if returning else "")
        for item in self.items(*found.span(2)):
            target = re.match(rf"\s*({NAME})\s*=", self.outline[item])
            if not target:
                return None
            update.values[bare(target[1])] = slice(item.start + target.end(), item.stop)
        return update

    def overwritten(self) -> tuple[set[str], set[str]]:
        """The tables and the columns that any kind of UPDATE, DELETE or upsert may overwrite."""
        inserted = {bare(name) for name in re.findall(rf"(?:\binto|^\s*replace(?!\s+into\b))\s+({NAME})", self.code, FLAGS)}
        if self.has(r"^\s*truncate\b"):
            return names_in(self.code), {ALL_COLUMNS}
        if self.has(r"^\s*(insert\s+or\s+)?replace\b"):
            return inserted, {ALL_COLUMNS}
        tables = inserted if self.has(r"\b(do|duplicate\s+key|then)\s+update\b") else set()
        for targets in re.findall(rf"(?:^|[;()])\s*update\b(.*?){KEYWORD}set\b", self.code, FLAGS):
            tables |= names_in(targets)
        deleted = re.findall(rf"(?:^|[;()])\s*delete\b.*?{KEYWORD}from\s*(?:only\s+)?({NAME})", self.code, FLAGS)
        if deleted:
            return tables | set(map(bare, deleted)), {ALL_COLUMNS}
        if not tables:
            return set(), set()
        assigned = re.findall(rf"(?:{KEYWORD}set|\bupdate|,)\s*({NAME}|\([^()]*\))\s*[=\[]", self.code, FLAGS)
        return tables, names_in(" ".join(assigned))
