// Playwright runs these tests, but Puppeteer drives the browser. Playwright's own Firefox is a
// patched build, and its WebDriver BiDi mode opens every context with the command
// emulation.setMediaFeaturesOverride, which Firefox ESR lacks.
import { expect } from "@playwright/test";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { launch } from "puppeteer-core";
import { findProgram, LAPTOP, PHONE, SCREENSHOTS } from "./browser.js";
import { passwordOf } from "./cluster.js";
import { clusterTest } from "./fixtures.js";

/** @import { Browser, KeyInput, Page } from "puppeteer-core" */
/** @import { Cluster } from "./cluster.js" */

/**
 * Adds the fixture `ui`, which empties the cluster, and fails the test if Firefox reports a script
 * error or a violation of the content security policy.
 */
export const test = clusterTest.extend(
  /** @type {import("@playwright/test").Fixtures<{ ui: FirefoxConsole }, { firefox: Browser }, {}, { cluster: Cluster }>} */ ({
    firefox: [
      async ({}, use) => {
        const firefox = await launchFirefox();
        await use(firefox);
        await firefox.close();
      },
      { scope: "worker", timeout: 150_000 },
    ],
    ui: async ({ firefox, cluster }, use, testInfo) => {
      await cluster.reset();
      const context = await firefox.createBrowserContext({
        downloadBehavior: { policy: "allow", downloadPath: testInfo.outputPath() },
      });
      try {
        const ui = await FirefoxConsole.attach(await context.newPage(), cluster);
        await use(ui);
        if (testInfo.status !== testInfo.expectedStatus) {
          await ui.page.screenshot({ path: testInfo.outputPath("failed.png") });
        }
        expect(ui.errors, "errors in the browser's console").toEqual([]);
      } finally {
        await context.close();
      }
    },
  }),
);

function launchFirefox() {
  const executablePath = process.env.FIREFOX ?? findProgram(["firefox", "firefox-esr"]);
  if (!executablePath) {
    throw new Error("Install Firefox (on Debian, firefox-esr), or set FIREFOX to its path.");
  }
  return launch({
    browser: "firefox",
    executablePath,
    defaultViewport: LAPTOP,
    timeout: 120_000,
    // Puppeteer's profile turns off updates, telemetry, and remote settings, but a release build
    // ignores the last of these without this variable. It also makes Firefox abort rather than
    // connect to a public address.
    env: { ...process.env, MOZ_DISABLE_NONLOCAL_CONNECTIONS: "1" },
    extraPrefsFirefox: {
      // The members have IP addresses, so this stops only the services that the profile misses.
      "network.dns.disabled": true,
    },
  });
}

/**
 * Returns the selector of a button or a link by its whole text or label. Puppeteer's ARIA selectors
 * are too slow in Firefox for a page with hundreds of rows.
 *
 * @param {"button" | "link"} role
 * @param {string} name
 */
export function byRole(role, name) {
  const tag = role === "link" ? "a" : role;
  return `::-p-xpath(//${tag}[normalize-space()="${name}" or @aria-label="${name}"])`;
}

/** The console in a tab of Firefox. Its actions wait for their elements. */
export class FirefoxConsole {
  /** @type {string[]} */
  errors = [];

  /**
   * @param {Page} page
   * @param {Cluster} cluster
   */
  constructor(page, cluster) {
    this.page = page;
    this.cluster = cluster;
  }

  /**
   * @param {Page} page
   * @param {Cluster} cluster
   */
  static async attach(page, cluster) {
    const ui = new FirefoxConsole(page, cluster);
    page.on("pageerror", (error) => ui.errors.push(`uncaught: ${error}`));
    page.on("console", (message) => message.type() === "error" && ui.errors.push(message.text()));
    await page.evaluateOnNewDocument(() =>
      addEventListener("securitypolicyviolation", ({ effectiveDirective, blockedURI }) =>
        console.error(`${effectiveDirective} blocked ${blockedURI}`),
      ),
    );
    return ui;
  }

  /** @param {string} view such as `keys?prefix=/app/` */
  async open(view) {
    await this.page.goto(`${this.cluster.members[0].url}/ui/#/${view}`);
  }

  /** @param {string} user */
  async signIn(user, password = passwordOf(user)) {
    await this.type("input[autocomplete=username]", user);
    await this.type("input[type=password]", password);
    await this.press("Enter");
  }

  /**
   * @param {"button" | "link"} role
   * @param {string} name
   */
  async click(role, name) {
    await this.page.locator(byRole(role, name)).click();
  }

  /**
   * Replaces the text of a field, with real key events.
   *
   * @param {string} selector
   * @param {string} text
   */
  async type(selector, text) {
    await this.page.locator(selector).click();
    await this.shortcut("a");
    await this.page.keyboard.type(text);
  }

  /** @param {KeyInput[]} keys */
  async press(...keys) {
    for (const key of keys) await this.page.keyboard.press(key);
  }

  /** @param {KeyInput} key is pressed with Control, or on macOS, with Command */
  async shortcut(key) {
    const modifier = process.platform === "darwin" ? "Meta" : "Control";
    await this.page.keyboard.down(modifier);
    await this.page.keyboard.press(key);
    await this.page.keyboard.up(modifier);
  }

  /**
   * Polls the texts of the visible elements that match a CSS selector.
   *
   * @param {string} selector
   */
  expectTexts(selector) {
    return expect.poll(() => this.#texts(selector), { message: selector });
  }

  /**
   * Like `expectTexts`, but joins the texts.
   *
   * @param {string} selector
   */
  expectText(selector) {
    return expect.poll(async () => (await this.#texts(selector)).join("\n"), { message: selector });
  }

  /** @param {string} selector */
  #texts(selector) {
    return this.page.evaluate(
      (selector) =>
        [...document.querySelectorAll(selector)]
          .filter((element) => element.checkVisibility())
          .map((element) => element.textContent.trim()),
      selector,
    );
  }

  /**
   * Fails if the page scrolls sideways on a phone or a laptop. Saves it at both widths, as
   * `target/screenshots/firefox-NAME-DEVICE.png`.
   *
   * @param {string} name
   */
  async expectFits(name) {
    mkdirSync(SCREENSHOTS, { recursive: true });
    const overflow = () =>
      this.page.$eval("html", ({ scrollWidth, clientWidth }) => scrollWidth - clientWidth);
    for (const [device, size] of Object.entries({ phone: PHONE, laptop: LAPTOP })) {
      await this.page.setViewport(size);
      await expect.poll(overflow, { message: `overflow of ${name} on a ${device}` }).toBe(0);
      const path = join(SCREENSHOTS, `firefox-${name}-${device}.png`);
      await this.page.screenshot({ path, fullPage: true });
    }
  }
}
