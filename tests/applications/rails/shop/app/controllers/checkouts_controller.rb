# Reads and writes in the ways that go wrong when Rails sees a column or a view that its release does not know.
class CheckoutsController < ActionController::API
  def create
    ActiveRecord::Base.connected_to(role: :writing, shard: params[:shard].to_sym) do
      customer = Customer.transaction { Customer.create!(person) }
      check_copy(customer)
      check_orders(customer)
      check_visit
      check_latest
    end
    head :created
  end

  private

  def person
    name = SecureRandom.hex
    { name: name, address: "#{name}@example.org", channels: %w[web shop] }
  end

  # `dup` writes every column that it has read.
  def check_copy(customer)
    copy = Customer.find(customer.id).dup
    values = person
    copy.update!(values)
    expect values[:address], copy.reload.address
  end

  def check_orders(customer)
    order = customer.orders.create!
    expect "open", order.state
    expect "open", order.reload.state
    order.update!(state: "paid")
    order.class.upsert_all([{ id: order.id, customer_id: customer.id, state: "sent" }])
    expect ["sent"], Customer.eager_load(:orders).find(customer.id).orders.map(&:state)
    order.destroy!
  end

  def check_visit
    visit = Visit.transaction { Visit.find(Visit.create!(page: "checkout").id) }
    copy = visit.dup.tap(&:save!)
    expect({ "id" => copy.id, "page" => "checkout" }, copy.reload.attributes)
  end

  # The latest rows are those of both releases.
  def check_latest
    Customer.last(10).each do |customer|
      expect "#{customer.name}@example.org", customer.address
      expect %w[web shop], customer.channels
      expect Customer::ATTRIBUTES, customer.attributes.keys.sort
    end
  end

  def expect(expected, found)
    raise "expected #{expected.inspect}, found #{found.inspect}" unless expected == found
  end
end
