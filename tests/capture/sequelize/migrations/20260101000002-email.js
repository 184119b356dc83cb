exports.up = (queryInterface) => queryInterface.renameColumn("customers", "mail", "email");
