import { PgBoss } from "pg-boss";

const boss = new PgBoss("postgres://postgres@localhost/postgres");
await boss.start();
await boss.createQueue("orders");
await boss.send("orders", { order: 1 });
await boss.stop();
