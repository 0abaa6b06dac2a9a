import { AxeBuilder } from "@axe-core/playwright";
import { expect } from "@playwright/test";
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { fileURLToPath } from "node:url";

/** @import { Page } from "@playwright/test" */

export const SCREENSHOTS = fileURLToPath(new URL("../../target/screenshots", import.meta.url));
export const LAPTOP = { width: 1360, height: 860 };
export const PHONE = { width: 390, height: 844 };

const THEMES = /** @type {const} */ (["dark", "light"]);

/** Returns `$CHROMIUM`, or else the system's Chromium, so that Playwright downloads no browser. */
export function chromiumPath() {
  return process.env.CHROMIUM ?? findProgram(["chromium", "chromium-browser", "google-chrome"]);
}

/**
 * Returns the first of these programs on the `PATH`.
 *
 * @param {string[]} names
 */
export function findProgram(names) {
  return (process.env.PATH ?? "")
    .split(delimiter)
    .flatMap((directory) => names.map((name) => join(directory, name)))
    .find((path) => existsSync(path));
}

/**
 * Fails if axe-core finds a serious violation in either theme.
 *
 * @param {Page} page
 */
export async function expectAccessible(page) {
  for (const theme of THEMES) {
    await useTheme(page, theme);
    // The legacy mode differs only for frames, and does not open a second page.
    const axe = new AxeBuilder({ page }).setLegacyMode();
    const { violations } = await (
      theme === "dark" ? axe.withRules("color-contrast") : axe
    ).analyze();
    const serious = violations
      .filter(({ impact }) => impact === "serious" || impact === "critical")
      .flatMap(({ id, nodes }) =>
        nodes.map((node) => `${id}: ${node.html} ${node.failureSummary}`),
      );
    expect(serious, `accessibility violations in the ${theme} theme`).toEqual([]);
  }
}

/**
 * Fails if the page scrolls sideways on a phone.
 *
 * @param {Page} page
 */
export async function expectFitsPhone(page) {
  await page.setViewportSize(PHONE);
  await expect
    .poll(() => page.evaluate(() => document.documentElement.scrollWidth))
    .toBeLessThanOrEqual(PHONE.width);
  await page.setViewportSize(LAPTOP);
}

/**
 * Saves the page in both themes and at both widths, as `target/screenshots/NAME-THEME-DEVICE.png`.
 *
 * @param {Page} page
 * @param {string} name
 */
export async function saveScreenshots(page, name) {
  await page.mouse.move(0, 0);
  for (const [device, size] of Object.entries({ phone: PHONE, laptop: LAPTOP })) {
    await page.setViewportSize(size);
    for (const theme of THEMES) {
      await useTheme(page, theme);
      await page.screenshot({
        path: join(SCREENSHOTS, `${name}-${theme}-${device}.png`),
        fullPage: true,
      });
    }
  }
}

/**
 * @param {Page} page
 * @param {"light" | "dark"} theme
 */
async function useTheme(page, theme) {
  await page.emulateMedia({ colorScheme: theme });
  await page.locator(`html[data-theme=${theme}]`).waitFor();
}
