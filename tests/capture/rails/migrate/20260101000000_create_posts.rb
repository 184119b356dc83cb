class CreatePosts < ActiveRecord::Migration[6.1]
  class Post < ActiveRecord::Base; end

  def change
    create_table(:posts) { |table| table.string :title; table.timestamps }
    Post.create!(title: "Welcome")
  end
end
