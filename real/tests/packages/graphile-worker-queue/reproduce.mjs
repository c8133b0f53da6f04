// A job that is completed during a graceful shutdown stays locked in the table, so it runs again 4 hours later.
// The shutdown does not wait for the statement that deletes the job.
//
// npm install graphile-worker
// DATABASE_URL=postgresql://... node reproduce.mjs    # an empty database
import { spawnSync } from "node:child_process";
import { setTimeout } from "node:timers/promises";
import { makeWorkerUtils, run } from "graphile-worker";

async function charge() {
  process.kill(process.pid, "SIGTERM");
  await setTimeout(200);
}

if (process.argv[2] === "worker") {
  await (await run({ taskList: { charge } })).promise;
} else {
  const utils = await makeWorkerUtils({});
  await utils.migrate();
  for (let round = 0; round < 10; round++) {
    await utils.addJob("charge");
    spawnSync(process.execPath, [process.argv[1], "worker"]);
  }
  const locked = "select from graphile_worker.jobs where locked_by is not null";
  const { rowCount } = await utils.withPgClient((client) => client.query(locked));
  console.log(`${rowCount} of 10 completed jobs are still locked`);
  await utils.release();
}
