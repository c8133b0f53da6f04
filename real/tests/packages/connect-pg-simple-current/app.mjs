// Counts the visits of each session.
import connectPg from "connect-pg-simple";
import express from "express";
import session from "express-session";

const Store = connectPg(session);
const store = new Store({ conString: "postgresql://app@localhost/app", createTableIfMissing: true });
const app = express();
app.use(session({ store, secret: "example", resave: false, saveUninitialized: false }));
app.post("/visit", (request, response, next) => {
  request.session.visits = (request.session.visits ?? 0) + 1;
  request.session.save((error) => (error ? next(error) : response.json(request.session.visits)));
});
app.listen(3000, "127.0.0.1");
