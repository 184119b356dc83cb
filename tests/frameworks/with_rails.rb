# A Rails application. Serves one request for each line of input, and prints "ok" or the error.

require "active_record"

settings = ARGV.include?("unprepared") ? { prepared_statements: false } : {}
ActiveRecord::Base.establish_connection(adapter: "postgresql", **settings)

class Person < ActiveRecord::Base
  # With any ignored column, Rails names all the others.
  self.ignored_columns = ["fax"] if ARGV.include?("named")
end

$stdout.sync = true
$stdin.each_line do
  Person.transaction { abort "another name" unless Person.find(Person.create!(name: "Rails").id).name == "Rails" }
  puts "ok"
rescue ActiveRecord::ActiveRecordError => error
  puts error.message.inspect
end
