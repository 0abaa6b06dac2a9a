import { passwordOf } from "./cluster.js";

/** @import { Page } from "@playwright/test" */
/** @import { Cluster } from "./cluster.js" */

/** Opens the console in a browser page, and collects the errors that no test expected. */
export class ConsolePage {
  /** @type {RegExp[]} */
  #expected = [];

  /** @type {string[]} */
  #errors = [];

  /**
   * @param {Page} page
   * @param {Cluster} cluster
   */
  constructor(page, cluster) {
    this.page = page;
    this.cluster = cluster;
    page.on("pageerror", (error) => this.#errors.push(`uncaught: ${error.stack ?? error}`));
    page.on("console", (message) => {
      const text = `${message.text()} ${message.location().url}`;
      if (message.type() === "error" && !this.#expected.some((pattern) => pattern.test(text))) {
        this.#errors.push(text);
      }
    });
  }

  get unexpectedErrors() {
    return this.#errors;
  }

  /**
   * From now on, allows console errors that match. Chromium logs each failed request as, for
   * example, `Failed to load resource: ... status of 403 (Forbidden) URL`.
   *
   * @param {RegExp} pattern
   */
  expectError(pattern) {
    this.#expected.push(pattern);
  }

  /** From now on, allows requests to fail because a member is down or has no leader. */
  expectOutage() {
    this.expectError(/Failed to load resource: (net::ERR_|.* status of 50[34])/);
  }

  /**
   * @param {string} view such as `keys?prefix=/app/`
   * @param {{ member?: { url: string }, user?: string }} options `user` signs in
   */
  async open(view, { member = this.cluster.members[0], user } = {}) {
    await this.page.goto(`${member.url}/ui/#/${view}`);
    if (user) {
      await this.signIn(user);
      await this.page.getByRole("link", { name: "Kvorum" }).waitFor();
    }
  }

  /** @param {string} user */
  async signIn(user, password = passwordOf(user)) {
    await this.page.getByLabel("User name").fill(user);
    await this.page.getByLabel("Password").fill(password);
    await this.page.getByRole("button", { name: "Sign in" }).click();
  }

  /**
   * Follows a link in the navigation.
   *
   * @param {string} name
   */
  async goTo(name) {
    await this.page.getByRole("navigation", { name: "Pages" }).getByRole("link", { name }).click();
  }
}
