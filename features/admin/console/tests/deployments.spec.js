import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePorts, KVORUM, Member } from "./support/cluster.js";
import { ConsolePage } from "./support/console-page.js";
import { expect, test } from "./support/fixtures.js";
import { button } from "./support/keys.js";

/** @import { Page } from "@playwright/test" */

let directory = "";

test.beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "kvorum-console-"));
});

test.afterEach(() => rmSync(directory, { recursive: true, force: true }));

/**
 * Reads, writes, and follows a stream: the three kinds of calls that the console makes.
 *
 * @param {Page} page
 * @param {string} url
 * @param {(key: string) => unknown} put writes a key from outside the browser
 */
async function tour(page, url, put) {
  await page.goto(`${url}/ui/#/keys?prefix=/app/&new=true`);
  await page.getByRole("textbox", { name: "Key", exact: true }).fill("/app/color");
  await page.getByRole("textbox", { name: /^Value/ }).fill("blue");
  await button(page, "Review and save").click();
  await button(page, "Create").click();
  await expect(page.getByRole("group", { name: "Content" })).toHaveText("blue");

  await page.goto(`${url}/ui/#/activity?prefix=/app/`);
  const changes = page.getByRole("table", { name: "Recent changes" }).locator("tbody tr");
  await expect(changes).toContainText([/\/app\/color/]);
  await put("/app/size");
  await expect(changes).toContainText([/\/app\/size/, /\/app\/color/]);
}

/**
 * Creates `NAME.crt` and `NAME.key`. The CA issues all certificates but its own.
 *
 * @param {string} name
 */
function issue(name) {
  const issued = "-CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE";
  const command = `req -x509 -newkey rsa:2048 -noenc -subj /CN=${name} -keyout ${name}.key -out ${name}.crt`;
  const flags = name === "ca" ? "" : ` ${issued} -addext subjectAltName=IP:127.0.0.1`;
  execFileSync("openssl", (command + flags).split(" "), { cwd: directory, stdio: "pipe" });
  return { certPath: join(directory, `${name}.crt`), keyPath: join(directory, `${name}.key`) };
}

test("the console works over TLS, for a browser with a client certificate", async ({
  browser,
  cluster,
}) => {
  const [ca, server, alice] = ["ca", "server", "alice"].map(issue);
  const [client, peer, metrics] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const origin = `https://${client}`;
  const member = new Member("tls", `http://${metrics}`, [
    `--data-dir=${join(directory, "data")}`,
    `--listen-client-urls=${origin}`,
    `--advertise-client-urls=${origin}`,
    `--listen-peer-urls=http://${peer}`,
    `--initial-advertise-peer-urls=http://${peer}`,
    `--initial-cluster=default=http://${peer}`,
    `--listen-metrics-urls=http://${metrics}`,
    `--cert-file=${server.certPath}`,
    `--key-file=${server.keyPath}`,
    `--trusted-ca-file=${ca.certPath}`,
    "--client-cert-auth",
  ]);
  const tls = [`--cacert=${ca.certPath}`, `--cert=${alice.certPath}`, `--key=${alice.keyPath}`];
  try {
    await member.start();
    // The browser does not know the CA.
    const stranger = await browser.newPage({ ignoreHTTPSErrors: true });
    await expect(stranger.goto(`${origin}/ui/`)).rejects.toThrow();
    await stranger.close();
    const page = await browser.newPage({
      ignoreHTTPSErrors: true,
      clientCertificates: [{ origin, ...alice }],
    });
    const ui = new ConsolePage(page, cluster);

    await tour(page, origin, (key) =>
      execFileSync(KVORUM, ["ctl", `--endpoints=${origin}`, ...tls, "put", key, "1"]),
    );

    expect(ui.unexpectedErrors).toEqual([]);
    await page.close();
  } finally {
    await member.kill();
  }
});

test("the console works behind nginx, under a path, with the guide's settings", async ({
  page,
  cluster,
}) => {
  const [port] = await freePorts(1);
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
  writeFileSync(
    join(directory, "nginx.conf"),
    `daemon off; master_process off; pid nginx.pid; events {}
    http {
      access_log off;
      ${temporary.map((kind) => `${kind}_temp_path ${kind};`).join(" ")}
      server {
        listen 127.0.0.1:${port};
        location /kvorum/ {
          proxy_pass ${cluster.members[0].url}/;
          proxy_http_version 1.1;
          proxy_set_header Host $http_host;
          proxy_set_header X-Forwarded-Proto $scheme;
          proxy_read_timeout 1h;
          client_max_body_size 4m;
        }
      }
    }`,
  );
  const url = `http://127.0.0.1:${port}/kvorum`;
  const nginx = spawn("nginx", ["-p", directory, "-c", "nginx.conf", "-e", "stderr"], {
    stdio: "inherit",
  });
  try {
    await once(nginx, "spawn");
    await expect(async () => expect((await fetch(`${url}/readyz`)).ok).toBe(true)).toPass();

    await tour(page, url, (key) => cluster.put(key, "1"));
  } finally {
    nginx.kill();
  }
});
