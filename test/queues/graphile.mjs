// Runs jobs through graphile-worker and prints a report as JSON. It prints "kill" after a third of them.
// Usage: node graphile.mjs JOBS PORT...
import net from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import { Logger, run } from "graphile-worker";

const [jobs, ...ports] = process.argv.slice(2).map(Number);

// node-postgres knows only one host, so this load balancer passes each connection to the next node that accepts it.
let next = 0;
const balancer = net.createServer((client) => {
  client.on("error", () => {});
  const connect = () => {
    const server = net.connect({ port: ports[next++ % ports.length], host: "127.0.0.1", noDelay: true });
    server.once("error", connect);
    server.once("connect", () => {
      server.off("error", connect).on("error", () => {}).on("close", () => client.destroy());
      client.setNoDelay().on("close", () => server.destroy()).pipe(server).pipe(client);
    });
  };
  connect();
});
await new Promise((listening) => balancer.listen(0, "127.0.0.1", listening));
const pool = new pg.Pool({ host: "127.0.0.1", port: balancer.address().port, user: "postgres", max: 12 });
pool.on("error", () => {}).on("connect", (client) => client.on("error", () => {}));

// query repeats a statement until a node answers it.
async function query(text, values) {
  for (;;) {
    try {
      return (await pool.query(text, values)).rows;
    } catch (error) {
      if (error.code?.startsWith("42")) throw error;
      await sleep(100);
    }
  }
}

// graphile-worker does not catch the error if a connection breaks while it completes a job. The job stays locked.
process.on("unhandledRejection", (error) => console.error(error.message));

const runs = new Array(jobs).fill(0);
let started = 0;
await run({
  pgPool: pool,
  concurrency: 8,
  noHandleSignals: true,
  logger: new Logger(() => (level, message) => level === "error" && console.error(message)),
  taskList: {
    count: ({ n }) => {
      runs[n]++;
      if (++started === Math.floor(jobs / 3)) console.log("kill");
    },
  },
});

// A job is completed by deleting it, so a trigger can record each completion.
await query(`CREATE TABLE completions (n int);
  CREATE FUNCTION record_completion() RETURNS trigger LANGUAGE plpgsql AS
    $$BEGIN INSERT INTO completions VALUES ((OLD.payload ->> 'n')::int); RETURN NULL; END$$;
  CREATE TRIGGER completed AFTER DELETE ON graphile_worker._private_jobs
    FOR EACH ROW EXECUTE FUNCTION record_completion()`);
await pool.query(
  "SELECT graphile_worker.add_job('count', json_build_object('n', n)) FROM generate_series(0, $1::int - 1) n", [jobs]);

// The library releases a job whose lock is four hours old. This does so as soon as only such jobs remain.
const released = new Set();
for (;;) {
  await sleep(500);
  const [{ waiting, locked }] = await query(`SELECT count(*) FILTER (WHERE locked_at IS NULL)::int AS waiting,
    count(locked_at)::int AS locked FROM graphile_worker._private_jobs`);
  if (waiting + locked === 0) break;
  if (waiting > 0) continue;
  const stale = await query(`UPDATE graphile_worker._private_jobs SET locked_at = NULL, locked_by = NULL
    WHERE locked_at < now() - interval '20 s' RETURNING (payload ->> 'n')::int AS n`);
  stale.forEach(({ n }) => released.add(n));
}
const [counts] = await query('SELECT count(*)::int AS "Completions", count(DISTINCT n)::int AS "Completed" FROM completions');
console.log(JSON.stringify({
  ...counts,
  NeverRun: runs.filter((count) => count === 0).length,
  RunTwice: runs.filter((count, n) => count > 1 && !released.has(n)).length,
  Released: released.size,
}));
process.exit(0);
