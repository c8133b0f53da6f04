import { setTimeout } from "node:timers/promises";
import { run } from "graphile-worker";

async function charge({ order }) {
  console.log(`start order ${order}`);
  await setTimeout(2000);
  console.log(`charged order ${order}`);
}

const runner = await run({ connectionString: "postgres://postgres@localhost/postgres", taskList: { charge } });
await runner.promise;
