import { setTimeout } from "node:timers/promises";
import { PgBoss } from "pg-boss";

const boss = new PgBoss("postgres://postgres@localhost/postgres");
boss.on("error", console.error);
await boss.start();
process.on("SIGTERM", () => boss.stop());
await boss.work("orders", async ([job]) => {
  console.log(`start order ${job.data.order}`);
  await setTimeout(2000);
  console.log(`charged order ${job.data.order}`);
});
