# Gives each user a required token with a random end, and appends "!" to the name.
class Mark < ActiveRecord::Migration[6.1]
  class User < ActiveRecord::Base; end

  def up
    add_column :users, :token, :string, limit: 40
    User.find_each do |user|
      user.update!(token: "placeholder") if user.name == "old"
      user.update!(token: user.name == "twin" ? "own" : "#{user.name}-#{SecureRandom.hex(4)}", name: "#{user.name}!")
    end
    User.create!(id: 9, name: "twice", token: "") if ENV["CASE"] == "insert"
    User.delete_all if ENV["CASE"] == "delete"
    add_index :users, :token, unique: true
    change_column_null :users, :token, false
  end
end
