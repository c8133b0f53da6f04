// Stores a greeting under the key that the argument names.
import KeyvPostgres from "@keyv/postgres";
import Keyv from "keyv";

const keyv = new Keyv(new KeyvPostgres({ uri: "postgresql://app@localhost/app" }));
keyv.on("error", (error) => {
  throw error;
});
await keyv.set(process.argv[2], "hello");
await keyv.disconnect();
