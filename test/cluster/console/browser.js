// Uses the console of "cairn demo" in headless Chromium as an operator would, and saves a screenshot of each page.
// Usage: node browser.js CAIRN_BINARY SCREENSHOT_DIRECTORY

const assert = require('node:assert/strict');
const {spawn} = require('node:child_process');
const {mkdtempSync, rmSync} = require('node:fs');
const {tmpdir} = require('node:os');
const {createInterface} = require('node:readline');
const {chromium} = require('playwright-core');

const [binary, screenshots] = process.argv.slice(2);
const markup = '<img src=x onerror=alert(1)>';
const complaints = [];

async function consoleAddress(demo) {
  for await (const line of createInterface(demo.stdout)) {
    const address = line.match(/^Web console: (\S+)/)?.[1];
    if (address) return address;
  }
  throw new Error('the demo did not print the address of its console');
}

class Tab {
  static async open(browser, address) {
    const page = await browser.newPage({viewport: {width: 1360, height: 860}});
    page.setDefaultTimeout(90_000);
    page.on('pageerror', (error) => complaints.push(error.stack));
    page.on('console', (m) => m.text().startsWith('Failed to load resource') || complaints.push(m.text()));
    page.on('request', (r) => r.url().startsWith(address) || complaints.push(`request to ${r.url()}`));
    page.on('dialog', (dialog) => dialog.accept());
    await page.goto(address);
    return Object.assign(new Tab(), {page});
  }

  click = (name, within = this.page) => within.getByRole('button', {name, exact: true}).first().click();
  find = (selector, hasText) => this.page.locator(selector, {hasText}).first();
  see = (selector, text) => this.find(selector, text).waitFor();
  visit = (name) => this.page.getByRole('link', {name}).first().click();

  async capture(name) {
    await this.find('.empty', 'Loading').waitFor({state: 'detached'});
    assert.equal(await this.page.locator('main img').count(), 0, 'data has become markup');
    assert.doesNotMatch(await this.page.innerText('body'), /undefined|NaN|\[object/);
    await this.page.screenshot({path: `${screenshots}/${name}.png`, fullPage: true});
  }

  async logIn(role) {
    await this.page.getByLabel('Role').fill(role);
    await this.click('Log in');
  }

  async run(sql, expected) {
    await this.visit('SQL shell');
    await this.page.getByLabel('SQL').fill(sql);
    await this.click('Run');
    if (expected) await this.see('.result, .notice', expected);
  }
}

const steps = {
  async login(tab) {
    await tab.logIn('nobody');
    await tab.see('[role=alert]', 'does not exist');
    await tab.capture('login');
    await tab.logIn('postgres');
    await tab.click('Start sample workload');
    await tab.see('.map .hot');
    await tab.see('.tile', 'Healthy');
  },

  async shell(tab) {
    await tab.run(`CREATE USER guest; CREATE TABLE "${markup}" AS SELECT '${markup}' AS v`, 'SELECT 1');
    await tab.run(`SELECT v::int FROM "${markup}"`, markup);
    await tab.run(`SELECT id, status, locality, leases, v\nFROM cairn.nodes, "${markup}"`, 'SELECT 3');
    await tab.capture('shell');
  },

  async locks(tab, other) {
    await tab.run('ALTER ROLE guest SET budget_statements = 4', 'ALTER ROLE');
    await other.logIn('postgres');
    await other.run(`BEGIN; SELECT * FROM "${markup}" FOR UPDATE`, 'SELECT 1');
    await tab.run(`DELETE FROM "${markup}"`);
    await tab.visit('Sessions');
    await tab.see('tr', /↳.*waits for.*DELETE/);
    await tab.capture('sessions');
    await tab.click('Terminate', tab.find('tr', 'FOR UPDATE'));
    await tab.visit('SQL shell');
    await tab.see('.result', 'DELETE 1');
  },

  async privileges(_, other) {
    await other.run('SELECT 1', 'terminating connection');
    await other.visit('Overview');
    await other.see('.login', 'session has ended');
    await other.logIn('guest');
    await other.see('[role=alert]', 'pg_monitor');
    await other.capture('denied');
    await other.visit('Sessions');
    await other.see('tr', /^guest.*of 4/);
    await other.capture('budgets');
    await other.click('Log out');
    await other.see('.login');
    await other.page.close();
  },

  async databases(tab) {
    await tab.run('CREATE DATABASE "shop/#1"', 'CREATE DATABASE');
    await tab.run(`CREATE TABLE orders (id int PRIMARY KEY, customer int NOT NULL, "Placed At" timestamptz, note text);
      INSERT INTO orders SELECT i, i % 9000, now(), md5(i::text) FROM generate_series(1, 60000) i;
      CREATE INDEX by_customer ON orders (customer); CREATE INDEX ON orders (lower(note))`, 'CREATE INDEX');
    await tab.run('ANALYZE orders; SELECT id FROM orders WHERE customer = 0', 'SELECT 6');
    await tab.visit('Databases');
    await tab.see('tr', /^postgres.*MiB/);
    await tab.capture('databases');
    await tab.visit('shop/#1');
    await tab.see('.empty', 'no such tables');
    await tab.page.goBack();
    await tab.visit('postgres');
    await tab.see('td', markup);
    await tab.capture('database');
    await tab.page.getByLabel('Search tables').fill('ORD');
    await tab.find('td', markup).waitFor({state: 'detached'});
    await tab.visit('public.orders');
    await tab.see('tr', /unused.*lower\(note\)/);
    await tab.see('h2', 'Busiest ranges');
    await tab.capture('table');
  },

  async completion(tab) {
    await tab.visit('SQL shell');
    const editor = tab.page.getByLabel('SQL');
    for (const [before, typed, after, completed] of [
      ['', 'sel', '', 'SELECT'], ['SELECT * FROM ', 'ord', '', 'orders'], ['TABLE ', 'acco', '', 'sample.accounts'],
      ['SELECT o.', 'pl', ' FROM sample.accounts a, orders AS o', '"Placed At"'], ['TABLE cairn.', 'ev', '', 'events'],
      [`SELECT ';', $$;$$, `, 'occ', ' /* ; */ FROM cairn.events', 'occurred'], ['TABLE ', '"<', '', `"${markup}"`],
      ['SELECT *\nFROM orders WHERE ', 'cu', '', 'customer'],
    ]) {
      await editor.fill(before + after);
      await editor.evaluate((element, caret) => element.setSelectionRange(caret, caret), before.length);
      await tab.page.keyboard.insertText(typed);
      await tab.see('[role=option]');
      await tab.capture('completion');
      await editor.press('Tab');
      assert.equal(await editor.inputValue(), before + completed + after);
    }
    await editor.fill('TABLE pg_stat_activ');
    await editor.press('Tab'); // before the menu has appeared
    await tab.page.waitForFunction(() => document.activeElement.value === 'TABLE pg_stat_activity');
  },

  async statements(tab) {
    const lookups = 'SELECT max(note) FROM orders WHERE customer = 7;'.repeat(30);
    await tab.run(`${lookups} SELECT 'fast'`, 'fast');
    await tab.run(`SET LOCAL enable_indexscan = off; SET LOCAL enable_bitmapscan = off;
      ${lookups} SELECT 'slow'`, 'slow');
    await tab.visit('Statements');
    await tab.see('tr', /max\(note\).*regressed/);
    await tab.page.getByLabel('Search statements').fill('accounts');
    await tab.find('td', 'CREATE USER').waitFor({state: 'detached'});
    await tab.capture('statements');
    await tab.click('1 day');
    await tab.see('th', 'Plans');
    await tab.visit('max(note)');
    await tab.see('.plan', 'by_customer');
    await tab.click('Pin', tab.find('tr', 'Plan 1'));
    await tab.see('tr', /Plan 1.*pinned/);
    await tab.see('h2', 'Pinned plan');
    await tab.capture('statement');
    await tab.click('Unpin');
    await tab.find('.badge', 'pinned').waitFor({state: 'detached'});
  },

  async jobs(tab) {
    const destination = mkdtempSync(`${tmpdir()}/cairn-console-`);
    process.on('exit', () => rmSync(destination, {recursive: true}));
    // A prepared transaction blocks readers, and thus the backup, once its own reads are outdated.
    await tab.run(`BEGIN; TABLE "${markup}"; INSERT INTO "${markup}" VALUES (''); PREPARE TRANSACTION 'p'`, 'PREPARE');
    await tab.run(`INSERT INTO "${markup}" VALUES (''), ('')`, 'INSERT 0 2');
    await tab.run(`SELECT cairn.create_backup_schedule('nightly', '@daily', '${destination}')`, 'SELECT 1');
    await tab.visit('Jobs');
    await tab.click('Pause');
    await tab.see('.badge', 'paused');
    await tab.run(`COMMIT PREPARED 'p'`, 'COMMIT');
    await tab.visit('Jobs');
    await tab.click('Resume');
    await tab.see('tr', /^nightly.*succeeded/);
    await tab.capture('jobs');
  },

  async undo(tab) {
    await tab.run('CREATE TABLE notes AS SELECT generate_series(1, 1234) AS id', 'SELECT 1234');
    await tab.run('DROP TABLE notes', 'DROP TABLE');
    await tab.visit('Undo');
    await tab.click('Bring back…', tab.find('tr', 'public.notes'));
    await tab.see('tr', /restore.*1,234/);
    await tab.see('.window.backup');
    await tab.capture('undo');
    await tab.click('Flash back');
    await tab.see('.notice.good', 'to undo this');
    await tab.click('Make a branch');
    await tab.find('.window.history').click();
    await tab.page.getByLabel('Name of the branch').fill('rehearsal');
    await tab.click('Preview');
    await tab.see('.badge', 'omit');
    await tab.capture('branch');
    await tab.click('Create branch');
    await tab.see('tr', /^rehearsal/);
    await tab.run('SELECT count(*) FROM notes', '1234');
  },

  async streams(tab) {
    await tab.run(`CREATE SUBSCRIPTION orders CONNECTION 'host=127.0.0.1 port=1' PUBLICATION p WITH (connect = false);
      ALTER SUBSCRIPTION orders ENABLE`, 'ALTER SUBSCRIPTION');
    await tab.run(`SELECT cairn.create_changefeed('http://127.0.0.1:1'),
      pg_create_logical_replication_slot('warehouse', 'pgoutput')`, 'warehouse');
    await tab.visit('Streams');
    await tab.see('.error', 'could not post');
    await tab.see('td', 'pgoutput');
    await tab.see('.badge', 'failing');
    await tab.capture('streams');
    await tab.visit('Jobs');
    await tab.click('Cancel', tab.find('tr', /^changefeed/));
    await tab.see('tr', /^changefeed.*canceled/);
  },

  async ranges(tab) {
    await tab.visit('Ranges');
    await tab.see('td', markup);
    await tab.capture('ranges');
    await tab.page.getByLabel('Filter by table').fill('absent');
    await tab.see('.empty', 'No range');
  },

  async failover(tab) {
    // This request outlasts the HTTP timeouts, and the charts fill meanwhile.
    await tab.run('SELECT pg_sleep(0.05);'.repeat(640), 'pg_sleep');
    await tab.visit('Overview');
    await tab.see('.tile', 'Healthy');
    await tab.click('Stop node 3');
    await tab.see('.tile', 'Degraded');
    await tab.page.waitForFunction(() =>
      document.querySelectorAll('.map .lease').length === document.querySelectorAll('.map .label').length);
    await tab.see('.legend', 'n3–');
    await tab.capture('degraded');
    await tab.visit('Node 3');
    await tab.see('td', 'is unreachable');
    await tab.page.locator('path.line[d*=L]').first().waitFor({state: 'attached'}); // from the other nodes' copies
    await tab.capture('node');
    await tab.visit('Overview');
  },

  async lossOfQuorum(tab) {
    await tab.click('Stop node 2');
    await tab.see('[role=alert]', 'quorum');
    await tab.see('.stale');
    await tab.capture('no-quorum');
    await tab.page.reload();
    await tab.click('Start node 2');
    await tab.click('Start node 3');
    await tab.see('.tile', 'Healthy');
    await tab.capture('healed');
  },

  async events(tab) {
    await tab.visit('Events');
    await tab.see('td', 'node 3 is reachable');
    await tab.see('td', 'subscription orders failed');
    await tab.see('td', /changefeed job \d+ failed/);
    await tab.see('td', markup);
    await tab.capture('events');
    await tab.click('Nodes');
    await tab.page.getByLabel('Search events').fill('joined');
    await tab.see('h2', /^2 events/);
  },

  async charts(tab) {
    await tab.visit('Charts');
    await tab.page.getByLabel('Replicas').locator('path.line').nth(2).waitFor({state: 'attached'});
    await tab.page.waitForFunction(() => /L.*M/.test( // The restarted node has its old samples, and a gap.
      document.querySelectorAll('[aria-label=Replicas] .line')[2].getAttribute('d')));
    await tab.click('Cluster');
    await tab.click('1 week');
    await tab.see('p', 'covers 30 min');
    await tab.see('.legend', 'All nodes');
    await tab.page.getByLabel('Memory').click();
    await tab.see('[aria-pressed=true]', '3 days');
    for (const button of ['Now', '10 min', 'By node']) await tab.click(button);
    await tab.see('p', 'covers 2 s');
  },

  async appearance(tab) {
    await tab.page.emulateMedia({colorScheme: 'dark'});
    await tab.visit('Charts');
    await tab.page.getByLabel('Commit latency').hover();
    await tab.see('.card header', /Commit latency.*\d:\d\d/);
    await tab.capture('charts');
    await tab.page.setViewportSize({width: 400, height: 800});
    await tab.visit('Overview');
    await tab.capture('phone');
    assert.equal(await tab.page.evaluate(() => document.documentElement.scrollWidth), 400);
  },
};

async function main() {
  const demo = spawn(binary, ['demo'], {stdio: ['pipe', 'pipe', 'inherit']}); // It ends with its standard input.
  const address = await consoleAddress(demo);
  const browser = await chromium.launch({executablePath: '/usr/bin/chromium-headless-shell'});
  const tabs = [await Tab.open(browser, address), await Tab.open(browser, address)];
  try {
    for (const [name, step] of Object.entries(steps)) {
      await step(...tabs);
      assert.deepEqual(complaints, []);
      console.log(`ok ${name}`);
    }
  } catch (error) {
    console.error(...complaints);
    await tabs[0].page.screenshot({path: `${screenshots}/failure.png`});
    throw error;
  } finally {
    demo.stdin.end();
    await browser.close();
  }
}

main();
