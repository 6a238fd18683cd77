// Runs jobs through pg-boss, which keeps each queue in a partition of its table of jobs.
import { setTimeout as sleep } from "node:timers/promises";
import PgBoss from "pg-boss";
import { finish, jobs, pool, query, runJob } from "./harness.mjs";

const boss = new PgBoss({ db: { executeSql: (text, values) => pool.query(text, values) }, supervise: false });
boss.on("error", (error) => console.error(error.message));
await boss.start();
const queues = ["even", "odd"];
for (const name of queues) await boss.createQueue(name, { expireInSeconds: 20, retryLimit: 5 });

await query(`CREATE TABLE completions (n int);
  CREATE FUNCTION record_completion() RETURNS trigger LANGUAGE plpgsql AS
    $$BEGIN INSERT INTO completions VALUES ((NEW.data ->> 'n')::int); RETURN NULL; END$$;
  CREATE TRIGGER completed AFTER UPDATE ON pgboss.job
    FOR EACH ROW WHEN (NEW.state = 'completed') EXECUTE FUNCTION record_completion()`);
await boss.insert(Array.from({ length: jobs }, (_, n) => ({ name: queues[n % 2], data: { n } })));
for (let worker = 0; worker < 8; worker++) {
  await boss.work(queues[worker % 2], { batchSize: 25, pollingIntervalSeconds: 0.5 },
    async (batch) => batch.forEach((job) => runJob(job.data.n)));
}

// Maintenance retries the jobs that have expired because their worker lost its connection.
for (;;) {
  await sleep(2000);
  const [{ open }] = await query("SELECT count(*)::int AS open FROM pgboss.job WHERE state < 'completed'");
  if (open === 0) break;
  await boss.expire().catch((error) => console.error(error.message));
}
const retried = await query("SELECT (data ->> 'n')::int AS n FROM pgboss.job WHERE retry_count > 0");
await finish(new Set(retried.map(({ n }) => n)));
