-- The running release may rely on a cascade.
-- hazard: actions of of_tenant stop when it is dropped
CREATE TABLE tenants (id int PRIMARY KEY);
CREATE TABLE invoices (id int PRIMARY KEY, tenant int, CONSTRAINT of_tenant FOREIGN KEY (tenant) REFERENCES tenants (id) ON DELETE CASCADE);
-- change
ALTER TABLE invoices DROP FOREIGN KEY of_tenant;
