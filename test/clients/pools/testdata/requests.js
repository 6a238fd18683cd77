// The test puts the guide's definition of "pool" before this program.
async function work() {
  for (;;) {
    try {
      await pool.query("INSERT INTO requests (client) VALUES ($1)", ["node-postgres"]);
      console.log("ok");
    } catch (error) {
      console.log(String(error));
    }
    await new Promise((resolve) => setTimeout(resolve, Number(process.env.PAUSE_MS)));
  }
}

for (let i = 0; i < Number(process.env.WORKERS); i++) work();
process.stdin.on("end", () => process.exit()).resume();
