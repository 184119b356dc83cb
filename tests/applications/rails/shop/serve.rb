# Boots the application, and sends requests for every shard through its middleware until the input is closed.
require_relative "config/environment"

$stdout.sync = true
until IO.select([$stdin], nil, nil, 0.3)
  # Rails reads a model's columns from the shard of its first request.
  ApplicationRecord::SHARDS.keys.reverse_each do |shard|
    status, _, body = Rails.application.call(Rack::MockRequest.env_for("/#{shard}/checkouts", method: "POST"))
    body.close
    puts status == 201 ? "ok" : "#{shard}: status #{status}"
  rescue StandardError => error
    puts "#{shard}: #{error.class}: #{error.message.squish}"
  end
end
