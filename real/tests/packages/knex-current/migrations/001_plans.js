exports.up = async (db) => {
  await db.schema.createTable("plans", (table) => table.text("name"));
  await db("plans").insert({ name: "free" });
};
exports.down = (db) => db.schema.dropTable("plans");
