// SPDX-License-Identifier: Apache-2.0
// Run it with `npm install && node --test`, with `cairn` in PATH.
const assert = require("node:assert");
const { execFileSync } = require("node:child_process");
const { mkdtempSync, rmSync } = require("node:fs");
const { tmpdir } = require("node:os");
const { test } = require("node:test");
const { Kafka, logLevel } = require("kafkajs");

function startCluster(t, brokers) {
  const directory = mkdtempSync(`${tmpdir()}/cairn-`);
  const local = (...words) => JSON.parse(execFileSync("cairn", ["local", ...words, "--directory", directory, "--json"]));
  const { bootstrap } = local("start", `--brokers=${brokers}`, "--port=0", `--owner=${process.pid}`);
  t.after(() => {
    local("kill", "--all");
    rmSync(directory, { recursive: true });
  });
  return { brokers: bootstrap.split(","), local };
}

test("survives the loss of a broker", async (t) => {
  const { brokers, local } = startCluster(t, 3);
  const producer = new Kafka({ brokers, logLevel: logLevel.NOTHING, retry: { retries: 8 } }).producer();
  await producer.connect();
  try {
    await producer.send({ topic: "orders", messages: [{ value: "before" }] });
    local("kill", "1");
    const [written] = await producer.send({ topic: "orders", messages: [{ value: "after" }] });
    assert.strictEqual(written.baseOffset, "1");
  } finally {
    await producer.disconnect();
  }
});
