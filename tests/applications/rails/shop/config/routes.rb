Rails.application.routes.draw do
  post "/:shard/checkouts", to: "checkouts#create"
end
