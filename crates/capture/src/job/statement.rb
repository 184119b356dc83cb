module LockstepJob
  # Finds the columns that a statement overwrites. Only plain statements are understood; others count with all their words.
  class Statement
    PART = /[[:word:]]+|"[^"]+"|`[^`]+`/
    NAME = /(?:#{PART}\.)*#{PART}/
    # Begins a word that is not a quoted or qualified name, such as that of a column "order".
    KEYWORD = /(?<![\w."`])/
    ESCAPED_STRING = /'(?:[^'\\]|\\.)*'/m
    # A value that the migration may have computed. In `code`, a string is a single quote.
    LITERAL = /[?']|#{KEYWORD}(\d|(true|false|null)\b)/i
    # A RETURNING that only lists columns, as Rails adds for generated columns.
    RETURNED = /(?:\*|#{NAME})(?:\s+as\s+#{NAME})?/i
    RETURNING = /#{KEYWORD}returning\s+(#{RETURNED}(?:\s*,\s*#{RETURNED})*)\s*(?:;\s*)?\z/i
    ALL_COLUMNS = "*".freeze

    # An UPDATE or a DELETE of one table. `values` has the position of each column's new value, and `clauses` that of WHERE, ORDER BY
    # and LIMIT. `returned` has the columns after RETURNING, if any.
    Update = Struct.new(:table, :values, :clauses, :returned)

    # The last part of a name, in lower case and without quotes.
    def self.bare(name)
      name.to_s.split(".").last.to_s.delete('"`').downcase
    end

    attr_reader :text, :code

    # `@code` is the text with its strings and comments blanked out. `@outline` also lacks the contents of parentheses.
    def initialize(text, is_mysql:)
      string = is_mysql ? ESCAPED_STRING : /\be#{ESCAPED_STRING}|'[^']*'|(\$(?:[a-z_]\w*)?\$).*?\1/im
      @text = text
      @placeholder = is_mysql ? /\?/ : /\$(\d+)/
      @code = text.scrub { |bytes| " " * bytes.size }.gsub(%r{#{string}|--[^\n]*|/\*.*?\*/}m) do |found|
        (found.start_with?("-", "/") ? "" : "'").ljust(found.size)
      end
      depth = 0
      @outline = @code.gsub(/[()]|[^()]+/) do |part|
        depth -= 1 if part == ")"
        shown = depth.zero? ? part : " " * part.size
        depth += 1 if part == "("
        shown
      end
    end

    def match?(pattern)
      @code.match?(pattern)
    end

    # The columns that an UPDATE tests for their value, or that the server computes from the present rows.
    def independent_of_reads
      found = @outline.match(/#{KEYWORD}set\b(.*?)(#{KEYWORD}(from|where|returning)\b|\z)/imo)
      return [] if !found || match?(/#{KEYWORD}(insert|values|unnest|union|json\w+(recordset|table|each))\b|;\s*\S/io)

      tests = update && condition ? @code[condition] : ""
      tested = tests.match?(/#{KEYWORD}(or|not|case|select)\b/io) ? [] : tests.scan(/(#{PART})\s*(?:=|\bis\s+null\b)/io).flatten
      computed = items(*found.offset(1)).filter_map do |item|
        target, _, value = @code[item].partition("=")
        is_relative = bare(value[%r{\A[\s(]*(#{NAME})\s*[-+*/](?!>)}o, 1]) == bare(target.strip)
        target if is_relative || !value.match?(/#{LITERAL}|#{KEYWORD}default\b/io)
      end
      names_in((tested + computed).join(" "))
    end

    def may_insert?
      match?(/(\A|[;()])\s*(insert|merge|replace)\s+(?!\()|\A\s*copy\s+[^(\s][^;]*\bfrom\b/i)
    end

    # The text, with a further condition if one is given. `kept` has quoted columns, each with a condition for the rows in which it
    # keeps its value.
    def changed(update, kept, restriction = nil)
      text = @text.dup
      if restriction && condition
        text[condition] = " (#{restriction}) AND (#{text[condition]}\n) "
      elsif restriction
        text.insert(update.clauses.begin, "\nWHERE #{restriction} ")
      end
      kept.sort_by { |name, _| -update.values[bare(name)].begin }.each do |name, rows|
        value = update.values[bare(name)]
        text[value] = " CASE WHEN #{rows} THEN #{name} ELSE #{text[value]}\nEND "
      end
      text
    end

    # A table's name as written.
    def spelling(table)
      @code.scan(NAME).find { |name| bare(name) == table } || table
    end

    def update
      delete = @outline.match(/\A\s*delete\s+from\s+(#{NAME})\s*((?:where|order|limit)\b[^;]*|)(?:;\s*)?\z/imo)
      return Update.new(delete[1], {}, delete.begin(2)...delete.end(2)) if delete && !match?(/\breturning\s/i)

      returning = @outline.match(RETURNING)
      outline = returning ? returning.pre_match : @outline
      found = outline.match(/\A\s*update\s+(#{NAME})\s+set\b(.*?)(#{KEYWORD}(?:where|order|limit)\b[^;]*|)(?:;\s*)?\z/imo)
      return if !found || outline.gsub(/distinct\s+from/i, "").match?(/#{KEYWORD}(from|returning)\s|;\s*\S/io)

      values = items(*found.offset(2)).map do |item|
        target = @outline[item].match(/\A\s*(#{NAME})\s*=/o)
        target && [bare(target[1]), (item.begin + target.end(0))...item.end]
      end
      Update.new(found[1], values.to_h, found.begin(3)...found.end(3), returning&.[](1)) if values.all?
    end

    # A part of the text. The block gives the literal for the parameter with an index.
    def with_literals(part)
      text = @text[part]
      @code.to_enum(:scan, @placeholder).map { Regexp.last_match }.each_with_index.reverse_each do |placeholder, index|
        break if placeholder.begin(0) < part.begin

        text[placeholder.begin(0) - part.begin, placeholder[0].size] = yield(placeholder[1] ? placeholder[1].to_i - 1 : index)
      end
      text
    end

    # The tables and the columns that any kind of UPDATE, DELETE or upsert may overwrite.
    def overwritten
      inserted = @code.scan(/(?:\binto|\A\s*replace(?!\s+into\b))\s+(#{NAME})/io).flatten.map { |name| bare(name) }
      return [names_in(@code), [ALL_COLUMNS]] if match?(/\A\s*truncate\b/i)
      return [inserted, [ALL_COLUMNS]] if match?(/\A\s*replace\b/i)

      tables = names_in(@code.scan(/(?:\A|[;()])\s*update\b(.*?)#{KEYWORD}set\b/imo).join(" "))
      tables |= inserted if match?(/\b(do|duplicate\s+key|then)\s+update\b/i)
      deleted = @code.scan(/(?:\A|[;()])\s*delete\b.*?#{KEYWORD}from\s*(?:only\s+)?(#{NAME})/imo).flatten
      return [tables | deleted.map { |name| bare(name) }, [ALL_COLUMNS]] if deleted.any?

      # On MySQL, `insert_all` skips duplicates by assigning a column to itself.
      code = @code.sub(/\bupdate\s+(#{PART})=(?:`#{Regexp.escape(inserted.first.to_s)}`\.)?\1\s*\z/i, "")
      [tables, names_in(code.scan(/(?:#{KEYWORD}set|\bupdate|,)\s*(#{NAME}|\([^()]*\))\s*[=\[]/io).join(" "))]
    end

    private

    def bare(name)
      Statement.bare(name)
    end

    def names_in(code)
      code.scan(NAME).map { |name| bare(name) }
    end

    # The position of the outermost condition, without the word WHERE.
    def condition
      found = @outline.match(/#{KEYWORD}where\b(.*?)(?:#{KEYWORD}(?:order\s+by|limit|returning)\b.*|;\s*)?\z/imo)
      found && (found.begin(1)...found.end(1))
    end

    # The positions of the parts of a list with commas.
    def items(start, stop)
      @outline[start...stop].split(",").map { |item| (start...start + item.size).tap { start += item.size + 1 } }
    end
  end
end
