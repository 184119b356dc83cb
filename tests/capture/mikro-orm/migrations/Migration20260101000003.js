import { Migration } from "@mikro-orm/migrations";

export class Migration20260101000003 extends Migration {
  up() {
    this.addSql("alter table customers add note text;");
    this.addSql("update customers set note = 'old';");
  }
}
