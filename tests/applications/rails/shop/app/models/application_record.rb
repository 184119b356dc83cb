class ApplicationRecord < ActiveRecord::Base
  self.abstract_class = true

  SHARDS = configurations.configs_for(env_name: Rails.env).to_h do |config|
    [config.name == "primary" ? :default : config.name.to_sym, { writing: config.name.to_sym }]
  end
  connects_to shards: SHARDS
end
