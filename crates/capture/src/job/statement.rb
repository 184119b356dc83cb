module LockstepJob
  # Finds the columns that a statement reads or overwrites. Only plain statements are understood; others count with all their words.
  class Statement
    PART = /[[:word:]]+|"[^"]+"|`[^`]+`/
    NAME = /(?:#{PART}\.)*#{PART}/
    SOURCE = /(#{NAME})(?:\s+(?:as\s+)?(#{NAME}))?/i
    # Begins a word that is not a quoted or qualified name, such as that of a column "order".
    KEYWORD = /(?<![\w."`])/
    ESCAPED_STRING = /'(?:[^'\\]|\\.)*'/m
    # A value that the migration may have computed. In `code`, a string is a single quote.
    LITERAL = /[?']|#{KEYWORD}(\d|(true|false|null)\b)/i
    ALL_COLUMNS = "*".freeze

    # A table in a query.
    Source = Struct.new(:name, :alias)
    # An UPDATE or a DELETE of one table.
    Update = Struct.new(:table, :condition)

    # The last part of a name, in lower case and without quotes.
    def self.bare(name)
      name.to_s.split(".").last.to_s.delete('"`').downcase
    end

    attr_reader :text, :code

    # `@code` is the text with its strings and comments blanked out. `@outline` also lacks the contents of parentheses.
    def initialize(text, is_mysql:)
      string = is_mysql ? ESCAPED_STRING : /\be#{ESCAPED_STRING}|'[^']*'|(\$(?:[a-z_]\w*)?\$).*?\1/im
      @text = text
      @quote = is_mysql ? "`" : '"'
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

    # The tables of a statement that returns values of rows. The generated key of a new row is no such value.
    def sources(code = @code)
      returns = match?(/#{KEYWORD}returning\b/io) && !match?(/\A\s*insert\b.*\breturning\s+\W?id\W*\z/im)
      return [] unless returns || match?(/\A[\s(]*(with|select)\b/i)

      code = code.gsub(/#{KEYWORD}(update|into|using)\b/io, "from") if returns
      lists = code.scan(/#{KEYWORD}(?:from|join)\b[\s(]*(?:only\s+)?(?=(#{SOURCE}(?:\s*,\s*#{SOURCE})*))/io).map(&:first)
      # A comma can also follow a join or a subquery.
      clauses = @outline.scan(/#{KEYWORD}from\b(.*?)(?:#{KEYWORD}(?:where|group|order|limit|select)\b|\z)/imo)
      lists += clauses.join(";").scan(/,\s*(#{SOURCE})/o).map(&:first)
      lists.flat_map { |list| list.scan(SOURCE) }.map { |name, other_name| Source.new(name, bare(other_name)) }.uniq
    end

    # The position of each plain column in the result, and the names in all other parts of the result.
    def selected(headings)
      returning = @outline.match(/#{KEYWORD}returning\b/io)
      return [{}, names_in(@code[returning.end(0)..])] if returning

      found = @outline.match(/\A\s*select\s+(?:distinct\s+)?(.*?)#{KEYWORD}from\b/imo)
      # The bounds of batches are not the values of any one row.
      is_total = found && @code[found.begin(1)...found.end(1)].match?(/\A(?!.*\bselect\b).*\b(count|min|max)\(/im)
      return [{}, []] if is_total && !match?(/#{KEYWORD}(group|over|union)\b/io)
      return [{}, names_in(@code)] if !found || @outline.match?(/#{KEYWORD}(union|intersect|except)\b|#{KEYWORD}(from|join)\s*\(|;\s*\S/io)

      outer = sources(@outline)
      list = items(*found.offset(1))
      plain = {}
      others = []
      list.each_with_index do |item, position|
        table, column = item.match(/\A\s*(?:(#{NAME})\.)?(#{PART}|\*)(?:\s+as\s+#{NAME})?\s*\z/io)&.captures
        owners = table ? outer.select { |source| [source.alias, bare(source.name)].include?(bare(table)) }.take(1) : outer
        if column == ALL_COLUMNS && owners.one? && list.one? && headings.any?
          plain[owners.first] = headings.map { |heading| @quote + heading + @quote }.each_with_index.to_h
        elsif column && owners.one? && list.size == headings.size
          (plain[owners.first] ||= {})[column] = position
        else
          others |= names_in(item)
        end
      end
      [plain, others]
    end

    # The outermost WHERE clause.
    def condition
      found = @outline.match(/#{KEYWORD}where\b(.*?)(?:#{KEYWORD}order\s+by\b.*)?\z/imo)
      found ? @code[found.begin(1)...found.end(1)] : ""
    end

    # The names in all conditions.
    def filters
      names_in(@code[/#{KEYWORD}(?:where|on|using|having)\b(.*?)(?:#{KEYWORD}order\s+by\b[^()]*)?\z/imo, 1].to_s)
    end

    # The columns that must pass one of these tests in each matching row.
    def required(*tests)
      return [] if condition.match?(/#{KEYWORD}(or|not(?!\s+null\b)|case|select)\b/io)

      condition.scan(/(#{PART})\s*(=|\bin\b|\bis null\b)/io).filter_map { |name, test| bare(name) if tests.include?(test.upcase) }
    end

    # The columns that an UPDATE computes from their own value, with a subquery, or from other columns alone.
    def computed_by_server
      found = @outline.match(/#{KEYWORD}set\b(.*?)(#{KEYWORD}(from|where|returning)\b|\z)/imo)
      return [] if !found || match?(/#{KEYWORD}(insert|values|unnest|union|json\w+(recordset|table|each))\b|;\s*\S/io)

      items(*found.offset(1)).flat_map do |item|
        target, _, value = item.partition("=")
        names = names_in(value)
        is_relative = (names_in(target) - names).empty? && (names & %w[case if]).empty?
        is_relative || (%w[select from] - names).empty? || !value.match?(LITERAL) ? names_in(target) : []
      end
    end

    # A table's name as written.
    def spelling(table)
      @code.scan(NAME).find { |name| bare(name) == table } || table
    end

    # The block gives the literal for the parameter with an index.
    def update(&literal)
      delete = @outline.match(/\A\s*delete\s+from\s+(#{NAME})\s*((?:where|order|limit)\b[^;]*|)(?:;\s*)?\z/imo)
      return Update.new(delete[1], with_literals(*delete.offset(2), &literal)) if delete && !match?(/\breturning\s/i)

      found = @outline.match(/\A\s*update\s+(#{NAME})\s+set\b(.*?)(#{KEYWORD}(?:where|order|limit)\b[^;]*|)(?:;\s*)?\z/imo)
      return if !found || @outline.gsub(/distinct\s+from/i, "").match?(/#{KEYWORD}(from|returning)\s|;\s*\S/io)

      names = items(*found.offset(2)).map { |item| item[/\A\s*(#{NAME})\s*=/, 1] }
      return unless names.all?

      Update.new(found[1], with_literals(*found.offset(3), &literal))
    end

    # The tables and the columns that any kind of UPDATE, DELETE or upsert may overwrite.
    def overwritten
      inserted = @code.scan(/(?:\binto|\A\s*replace(?!\s+into\b))\s+(#{NAME})/io).flatten.map { |name| bare(name) }
      return [inserted, [ALL_COLUMNS]] if match?(/\A\s*replace\b/i)

      tables = names_in(@code.scan(/(?:\A|[;()])\s*update\b(.*?)#{KEYWORD}set\b/imo).join(" "))
      tables |= inserted if match?(/\b(do|duplicate\s+key|then)\s+update\b/i)
      deleted = @code.scan(/(?:\A|[;()])\s*delete\b.*?#{KEYWORD}from\s*(?:only\s+)?(#{NAME})/imo).flatten
      return [tables | deleted.map { |name| bare(name) }, [ALL_COLUMNS]] if deleted.any?

      # On MySQL, `insert_all` skips duplicates by assigning a column to itself.
      code = @code.sub(/\bupdate\s+(#{PART})=(?:`#{Regexp.escape(inserted.first.to_s)}`\.)?\1\s*\z/i, "")
      [tables, names_in(code.scan(/(?:#{KEYWORD}set|\bupdate|,)\s*(#{NAME}|\([^()]*\))\s*[=\[]/io).join(" "))]
    end

    def names_in(code)
      code.scan(NAME).map { |name| bare(name) } | (code.match?(/(\A|\bselect|\bdistinct|[,.])\s*\*/i) ? [ALL_COLUMNS] : [])
    end

    private

    def bare(name)
      Statement.bare(name)
    end

    def with_literals(start, stop)
      condition = @text[start...stop]
      @code.to_enum(:scan, @placeholder).map { Regexp.last_match }.each_with_index.reverse_each do |placeholder, index|
        break if placeholder.begin(0) < start

        condition[placeholder.begin(0) - start, placeholder[0].size] = yield(placeholder[1] ? placeholder[1].to_i - 1 : index)
      end
      condition
    end

    # The parts of a list with commas.
    def items(start, stop)
      @outline[start...stop].split(",").map { |item| @code[start, item.size].tap { start += item.size + 1 } }
    end
  end
end
