# Creates a project with one issue. The argument becomes the administrator's API key.
Redmine::DefaultData::Loader.load("en")
Setting.rest_api_enabled = "1"
Setting.notified_events = []
TimeEntryActivity.first.update!(is_default: true)

admin = User.find_by!(login: "admin")
admin.update!(must_change_passwd: false)
Token.create!(user: admin, action: "api").update_column(:value, ARGV.fetch(0))

project = Project.create!(name: "Shop", identifier: "shop")
Issue.create!(project: project, tracker: Tracker.first, author: admin, subject: "seeded", customer: "C-1")
