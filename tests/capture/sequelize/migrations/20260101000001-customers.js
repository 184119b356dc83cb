exports.up = (queryInterface, Sequelize) =>
  queryInterface.createTable("customers", { id: { type: Sequelize.INTEGER, primaryKey: true }, mail: Sequelize.STRING(80) });
