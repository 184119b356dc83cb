module.exports = class Customers1767225600001 {
  async up(queryRunner) {
    await queryRunner.query("CREATE TABLE customers (id int PRIMARY KEY, mail varchar(80))");
  }
};
