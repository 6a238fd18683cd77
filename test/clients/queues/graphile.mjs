// Runs jobs through graphile-worker.
import { setTimeout as sleep } from "node:timers/promises";
import { Logger, run } from "graphile-worker";
import { finish, jobs, pool, query, runJob } from "./harness.mjs";

await run({
  pgPool: pool,
  concurrency: 8,
  noHandleSignals: true,
  logger: new Logger(() => (level, message) => level === "error" && console.error(message)),
  taskList: { count: ({ n }) => runJob(n) },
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
await finish(released);
