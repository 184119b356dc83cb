exports.up = async (queryInterface, Sequelize) => {
  await queryInterface.addColumn("customers", "note", Sequelize.TEXT);
  await queryInterface.bulkUpdate("customers", { note: "old" }, {});
};
