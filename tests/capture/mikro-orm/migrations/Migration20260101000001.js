import { Migration } from "@mikro-orm/migrations";

export class Migration20260101000001 extends Migration {
  up() {
    this.addSql("create table customers (id int primary key, mail varchar(80));");
  }
}
