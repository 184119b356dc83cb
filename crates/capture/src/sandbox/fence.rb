# Refuses Active Record's connections to any database but the throwaway one. See `fence.rs`.
module LockstepFence
  DATABASE = ENV.fetch("LOCKSTEP_CAPTURE_DATABASE")

  def self.check(config)
    # Without a name, PostgreSQL's driver reads this variable.
    name = config.configuration_hash.values_at(:service, :database, :dbname).compact.first
    name = (name || (ENV["PGDATABASE"] if config.adapter.start_with?("postg"))).to_s
    return if [DATABASE, ":memory:"].include?(name) || File.identical?(name, DATABASE)

    File.write(File.join(__dir__, "refused"), "\"#{name}\" (alias #{config.name})")
    abort "#{name} is not Lockstep's throwaway database"
  end

  module Pool
    def new_connection(*)
      LockstepFence.check(db_config)
      super
    end
  end

  name_of = Module.instance_method(:name)
  TracePoint.trace(:end) do |trace|
    next unless name_of.bind(trace.self).call == "ActiveRecord::ConnectionAdapters::ConnectionPool"
    next unless trace.self.method_defined?(:new_connection) || trace.self.private_method_defined?(:new_connection)

    trace.self.prepend(Pool)
    File.write(File.join(__dir__, "installed"), "")
    trace.disable
  end
end
