"""Finds the columns that a statement reads or overwrites. Only plain statements are understood; others count with all their words."""

import re
from collections import defaultdict
from typing import NamedTuple

NAME = r'(?:(?:\w+|"[^"]+"|`[^`]+`)\.)*(?:\w+|"[^"]+"|`[^`]+`)'
SOURCE = rf"({NAME})(?:\s+(?:as\s+)?({NAME}))?"
# Begins a word that is not a quoted or qualified name, such as that of a column "order".
KEYWORD = r'(?<![\w."`])'
PLACEHOLDER = r"%s|%\([^)]+\)s|\?|\$\d+"
# A value that the migration may have computed. In `Statement.code`, a string is a single quote.
LITERAL = rf"{PLACEHOLDER}|'|{KEYWORD}(\d|(true|false|null)\b)"
FLAGS = re.IGNORECASE | re.DOTALL
ALL_COLUMNS = "*"


def words(sql: str) -> list[str]:
    return re.findall(r"\w+", sql.lower())


def bare(name: str) -> str:
    """The last part of a name, in lower case and without quotes."""
    return name.rsplit(".", 1)[-1].strip('"`').lower()


def names_in(code: str) -> set[str]:
    code = re.sub(PLACEHOLDER, "?", code)
    has_star = re.search(r"(^|\bselect|\bdistinct|[,.])\s*\*", code, FLAGS)
    return {bare(name) for name in re.findall(NAME, code)} | ({ALL_COLUMNS} if has_star else set())


def blank(found: re.Match[str]) -> str:
    return ("" if found[0][0] in "-/" else "'").ljust(len(found[0]))


class Source(NamedTuple):
    """A table in a query."""

    name: str
    alias: str


class Update(NamedTuple):
    """An UPDATE or a DELETE of one table."""

    table: str
    # For each column, the position of its new value in the statement.
    values: dict[str, slice]
    condition: slice


class Statement:
    """`code` is the text with its strings and comments blanked out. `outline` also lacks the contents of parentheses."""

    def __init__(self, text: str, *, is_mysql: bool) -> None:
        escaped = r"'(?:[^'\\]|\\.)*'"
        string = escaped if is_mysql else rf"\be{escaped}|'[^']*'|(\$(?:[a-z_]\w*)?\$).*?\1"
        self.text, self.quote = text, "`" if is_mysql else '"'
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

    def sources(self, *, nested: bool = True) -> list[Source]:
        """The tables of a statement that returns values of rows. The generated key of a new row is no such value."""
        returns = self.has(rf"{KEYWORD}returning\b") and not self.has(r"^\s*insert\b.*\breturning\s+(\S+\.)?\W?id\W*$")
        if not returns and not self.has(r"^[\s(]*(with|select)\b"):
            return []
        starts = "from|join|update|into|using" if returns else "from|join"
        pattern = rf"{KEYWORD}(?:{starts})\b[\s(]*(?:only\s+)?(?=({SOURCE}(?:\s*,\s*{SOURCE})*))"
        lists = [found[1] for found in re.finditer(pattern, self.code if nested else self.outline, FLAGS)]
        # A comma can also follow a join or a subquery.
        for clause in re.findall(rf"{KEYWORD}from\b(.*?)(?:{KEYWORD}(?:where|group|order|limit|select)\b|$)", self.outline, FLAGS):
            lists += [found[1] for found in re.finditer(rf",\s*({SOURCE})", clause, FLAGS)]
        found_sources = (Source(name, bare(alias)) for text in lists for name, alias in re.findall(SOURCE, text, FLAGS))
        return list(dict.fromkeys(found_sources))

    def selected(self, headings: tuple[str, ...]) -> tuple[dict[Source, dict[str, int]], set[str]]:
        """The position of each plain column in the result, and the names in all other parts of the result."""
        returning = re.search(rf"{KEYWORD}returning\b", self.outline, FLAGS)
        if returning:
            return {}, names_in(self.code[returning.end() :])
        found = re.match(rf"\s*select\s+(?:distinct\s+)?(.*?){KEYWORD}from\b", self.outline, FLAGS)
        # The bounds of batches are not the values of any one row.
        results = self.code[slice(*found.span(1))] if found else ""
        is_total = re.match(r"(?!.*\bselect\b).*\b(count|min|max)\([^,()]*\)", results, FLAGS)
        if is_total and not self.has(rf"{KEYWORD}(group|over|union)\b"):
            return {}, set()
        if not found or re.search(rf"{KEYWORD}(union|intersect|except)\b|{KEYWORD}(from|join)\s*\(|;\s*\S", self.outline, FLAGS):
            return {}, names_in(self.code)

        sources, items = self.sources(nested=False), self.items(*found.span(1))
        plain: dict[Source, dict[str, int]] = defaultdict(dict)
        others: set[str] = set()
        for position, item in enumerate(items):
            column = re.fullmatch(rf"\s*(?:({NAME})\.)?({NAME}|\*)(?:\s+as\s+{NAME})?\s*", self.code[item], FLAGS)
            owners = sources
            if column and column[1]:
                owners = [source for source in sources if bare(column[1]) in (source.alias, bare(source.name))][:1]
            if column and len(owners) == 1 and column[2] == ALL_COLUMNS and len(items) == 1:
                plain[owners[0]] = {self.quote + heading + self.quote: index for index, heading in enumerate(headings)}
            elif column and len(owners) == 1 and len(items) == len(headings):
                plain[owners[0]][column[2]] = position
            else:
                others |= names_in(self.code[item])
        return plain, others

    def condition(self) -> str:
        """The outermost WHERE clause."""
        found = re.search(rf"{KEYWORD}where\b(.*?)({KEYWORD}order\s+by\b.*)?$", self.outline, FLAGS)
        return self.code[slice(*found.span(1))] if found else ""

    def filters(self) -> set[str]:
        """The names in all conditions."""
        found = re.search(rf"{KEYWORD}(?:where|on|using|having)\b(.*?)({KEYWORD}order\s+by\b[^()]*)?$", self.code, FLAGS)
        return names_in(found[1] if found else "") - {ALL_COLUMNS}

    def required(self, test: str) -> set[str]:
        """The columns that must pass this test in each matching row."""
        if re.search(rf"{KEYWORD}(or|not(?!\s+null\b)|case|select)\b", self.condition(), FLAGS):
            return set()
        return set(map(bare, re.findall(rf"({NAME})\s*(?:{test})", self.condition(), FLAGS)))

    def computed_by_server(self) -> set[str]:
        """The columns that an UPDATE computes from their own value, with a subquery, or from other columns alone."""
        found = re.search(rf"{KEYWORD}set\b(.*?)({KEYWORD}(from|where|returning)\b|$)", self.outline, FLAGS)
        if not found or self.has(rf"{KEYWORD}(insert|values|unnest|union|json\w+(recordset|table|each))\b|;\s*\S"):
            return set()
        columns = set()
        for item in self.items(*found.span(1)):
            target, _, value = self.code[item].partition("=")
            is_relative = names_in(target) <= names_in(value) and not {"case", "if"} & names_in(value)
            if is_relative or {"select", "from"} <= names_in(value) or not re.search(LITERAL, value, FLAGS):
                columns |= names_in(target)
        return columns

    def spelling(self, table: str) -> str:
        """A table's name as written."""
        return next((name for name in re.findall(NAME, self.code) if bare(name) == table), table)

    def update(self) -> "Update | None":
        delete = re.fullmatch(rf"\s*delete\s+from\s+({NAME})\s*((?:where|order|limit)\b[^;]*|)(?:;\s*)?", self.outline, FLAGS)
        if delete and not self.has(r"\breturning\s"):
            return Update(delete[1], values={}, condition=slice(*delete.span(2)))
        pattern = rf"\s*update\s+({NAME})\s+set\b(.*?)({KEYWORD}(?:where|order|limit)\b[^;]*|)(?:;\s*)?"
        found = re.fullmatch(pattern, self.outline, FLAGS)
        if not found or re.search(rf"(?<!distinct ){KEYWORD}from\s|\breturning\s|;\s*\S", self.outline, FLAGS):
            return None
        update = Update(found[1], values={}, condition=slice(*found.span(3)))
        for item in self.items(*found.span(2)):
            target = re.match(rf"\s*({NAME})\s*=", self.outline[item])
            if not target:
                return None
            update.values[bare(target[1])] = slice(item.start + target.end(), item.stop)
        return update

    def overwritten(self) -> tuple[set[str], set[str]]:
        """The tables and the columns that any kind of UPDATE, DELETE or upsert may overwrite."""
        inserted = {bare(name) for name in re.findall(rf"(?:\binto|^\s*replace(?!\s+into\b))\s+({NAME})", self.code, FLAGS)}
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
