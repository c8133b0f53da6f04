import { makeWorkerUtils } from "graphile-worker";

const utils = await makeWorkerUtils({ connectionString: "postgres://postgres@localhost/postgres" });
await utils.migrate();
await utils.addJob("charge", { order: 1 });
await utils.release();
