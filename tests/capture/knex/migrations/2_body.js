exports.up = async (knex) => {
  await knex.schema.alterTable("notes", (table) => table.text("body"));
  await knex("notes").insert({ body: "first" });
};
exports.down = () => {};
