// The programs' side of the conversation that the package comment of test/clients/conformance describes.
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

export { deepStrictEqual as equal, match, rejects } from "node:assert";
export const url = process.env.DATABASE_URL;
// These options keep idle connections open, so that the pool still has one when the node is killed.
export const poolOptions = { connectionString: url, idleTimeoutMillis: 0 };
export const ok = (step) => console.log(`ok ${step}`);
export const read = (path) => readFileSync(path, "utf8");

// tool runs a package's command and returns its output.
export function tool(name, ...args) {
  const output = execFileSync(`node_modules/.bin/${name}`, args, { encoding: "utf8", stdio: ["ignore", "pipe", 2] });
  console.error(output);
  return output;
}

// survive has the node killed, repeats a read until the client has reconnected, and returns its result.
export async function survive(query) {
  console.log("kill");
  await once(process.stdin, "data");
  process.stdin.destroy();
  for (const deadline = Date.now() + 60_000; ; await sleep(100)) {
    try {
      return await query();
    } catch (error) {
      if (Date.now() > deadline) throw error;
      console.error(error.message);
    }
  }
}
