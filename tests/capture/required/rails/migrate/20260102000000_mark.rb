# Gives each user a required token with a random end, and appends "!" to the name.
class Mark < ActiveRecord::Migration[6.1]
  class User < ActiveRecord::Base; end

  # Rails 8.2 sends this for a model with a generated column.
  def save_returning(user)
    result = connection.exec_query("UPDATE users SET name = $1 WHERE id = $2 RETURNING id", "SQL", ["other", user.id])
    raise "#{result.rows} for #{user.id}" unless result.rows == [[user.id]]
  end

  def up
    add_column :users, :token, :string, limit: 40
    User.find_each do |user|
      user.update!(token: "placeholder") if user.name == "old"
      save_returning(user) if ENV["CASE"] == "returning"
      user.update!(token: user.name == "twin" ? "own" : "#{user.name}-#{SecureRandom.hex(4)}", name: "#{user.name}!")
    end
    User.create!(id: 9, name: "twice", token: "") if ENV["CASE"] == "insert"
    User.delete_all if ENV["CASE"] == "delete"
    add_index :users, :token, unique: true
    change_column_null :users, :token, false
  end
end
