const { TableColumn } = require("typeorm");

module.exports = class Note1767225600003 {
  async up(queryRunner) {
    await queryRunner.addColumn("customers", new TableColumn({ name: "note", type: "text", isNullable: true }));
    await queryRunner.query("UPDATE customers SET note = 'old'");
  }
};
