module.exports = class Email1767225600002 {
  async up(queryRunner) {
    await queryRunner.query("ALTER TABLE customers RENAME COLUMN mail TO email");
  }
};
