// SPDX-License-Identifier: Apache-2.0
// Testcontainers for Node. ../harnesses.py describes the arguments and the output.
const assert = require("node:assert");
const { execFileSync } = require("node:child_process");
const { KafkaContainer } = require("@testcontainers/kafka");
const { Kafka, logLevel } = require("kafkajs");
const { GenericContainer, Wait } = require("testcontainers");

const SECURE_PORT = 9096;
const USER = { name: "app", password: "not-a-secret" };

function createKeys() {
  const openssl = (words, input) => execFileSync("openssl", words.split(" "), { input, stdio: "pipe" });
  const pem = openssl("req -x509 -newkey rsa:2048 -nodes -keyout - -subj /CN=localhost -addext subjectAltName=DNS:localhost");
  // openssl reads its input twice, which a pipe does not allow.
  const store = execFileSync("sh", ["-c", 'file=$(mktemp); cat >"$file"; openssl pkcs12 -export -in "$file" -passout pass:store; rm "$file"'],
    { input: pem });
  return { certificate: openssl("x509", pem), keystore: { content: store, passphrase: "store" } };
}

const client = (container, port, security) =>
  new Kafka({ brokers: [`${container.getHost()}:${container.getMappedPort(port)}`], logLevel: logLevel.NOTHING, ...security });

async function passRecord(kafka, reached) {
  const producer = kafka.producer();
  const consumer = kafka.consumer({ groupId: "test", maxWaitTimeInMs: 100 });
  await producer.connect();
  await producer.send({ topic: "greetings", messages: [{ value: "hello" }] });
  await consumer.subscribe({ topic: "greetings", fromBeginning: true });
  const message = await new Promise((resolve, reject) => consumer.run({ eachMessage: async (one) => resolve(one.message) }).catch(reject));
  assert.equal(message.value.toString(), "hello");
  reached();
  await Promise.all([producer.disconnect(), consumer.disconnect()]);
}

function plain(definition) {
  return { definition, check: (container, reached) => passRecord(client(container, 9093), reached) };
}

function withSasl(image) {
  const { certificate, keystore } = createKeys();
  const login = (password) => ({
    ssl: { ca: [certificate], servername: "localhost" },
    sasl: { mechanism: "scram-sha-512", username: USER.name, password },
  });
  return {
    definition: new KafkaContainer(image).withSaslSslListener({ port: SECURE_PORT, sasl: { mechanism: "SCRAM-SHA-512", user: USER }, keystore }),
    async check(container, reached) {
      await passRecord(client(container, SECURE_PORT, login(USER.password)), reached);
      const stranger = client(container, SECURE_PORT, { ...login("wrong"), retry: { retries: 0 } }).producer();
      await assert.rejects(stranger.connect(), /authentication failed/i);
    },
  };
}

const CASES = {
  empty: (image) => ({
    definition: new GenericContainer(image).withCommand(["sh", "-c", "echo up; exec sleep 600"]).withExposedPorts(9092)
      .withWaitStrategy(Wait.forLogMessage("up")),
    check: (container, reached) => reached(),
  }),
  default: (image) => plain(new KafkaContainer(image)),
  health: (image) => plain(new KafkaContainer(image).withWaitStrategy(Wait.forHealthCheck())),
  sasl: withSasl,
};

async function main(image, ...names) {
  for (const name of names) {
    const { definition, check } = CASES[name](image);
    const began = performance.now();
    const container = await definition.start();
    try {
      await check(container, () => console.log(name, ((performance.now() - began) / 1000).toFixed(3)));
    } finally {
      await container.stop();
    }
  }
}

main(...process.argv.slice(2)).catch((error) => {
  console.error(error);
  process.exit(1);
});
