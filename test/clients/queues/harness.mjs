// What the scripts for all queues share. Usage of each: node SCRIPT JOBS PORT...
import net from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";

export const [jobs, ...ports] = process.argv.slice(2).map(Number);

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
export const pool = new pg.Pool({ host: "127.0.0.1", port: balancer.address().port, user: "postgres", max: 12 });
pool.on("error", () => {}).on("connect", (client) => client.on("error", () => {}));

// query repeats a statement until a node answers it.
export async function query(text, values) {
  for (;;) {
    try {
      return (await pool.query(text, values)).rows;
    } catch (error) {
      if (error.code?.startsWith("42")) throw error;
      await sleep(100);
    }
  }
}

// The libraries do not catch the error if a connection breaks while they complete a job. The job stays locked.
process.on("unhandledRejection", (error) => console.error(error.message));

const runs = new Array(jobs).fill(0);
let started = 0;

// runJob counts a run of job n. It prints "kill" after a third of the jobs.
export function runJob(n) {
  runs[n]++;
  if (++started === Math.floor(jobs / 3)) console.log("kill");
}

// finish prints the report as JSON and exits. The table completions must have a row for each completion of a job, and
// released is the set of the jobs that were allowed to run again.
export async function finish(released) {
  const [counts] = await query(
    'SELECT count(*)::int AS "Completions", count(DISTINCT n)::int AS "Completed" FROM completions');
  console.log(JSON.stringify({
    ...counts,
    NeverRun: runs.filter((count) => count === 0).length,
    RunTwice: runs.filter((count, n) => count > 1 && !released.has(n)).length,
    Released: released.size,
  }));
  process.exit(0);
}
