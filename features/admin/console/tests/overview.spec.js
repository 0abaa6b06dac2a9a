import {
  expect,
  expectAccessible,
  expectFitsPhone,
  saveScreenshots,
  test,
} from "./support/fixtures.js";

/** @import { Page } from "@playwright/test" */

/** @type {(page: Page, name: string) => import("@playwright/test").Locator} */
const region = (page, name) => page.getByRole("region", { name, exact: true });

/** @type {(page: Page, member: { name: string }) => import("@playwright/test").Locator} */
const card = (page, { name }) => page.getByRole("group", { name });

test("a healthy cluster shows its verdict, members, and load, and welcomes a newcomer", async ({
  page,
  ui,
  cluster,
}) => {
  await ui.open("overview");

  await expect(region(page, "Verdict")).toContainText("It can tolerate the failure of 1");
  await expect(card(page, await cluster.leader())).toContainText("Leader");
  await expect(region(page, "Members").getByText("Follower")).toHaveCount(2);
  await expect(region(page, "Checks").locator("code", { hasText: "snapshot save" })).toBeVisible();
  await expect(region(page, "The store is empty")).toContainText(cluster.members[0].url);
  await expectAccessible(page);
  await expectFitsPhone(page);

  await expect(async () => {
    await cluster.put("/big", Buffer.alloc(1000));
    expect(await region(page, "Requests").locator("strong").innerText()).toMatch(/^[1-9]/);
  }).toPass({ intervals: [50] });
  await expect(region(page, "The store is empty")).toBeHidden();
  await expect(region(page, "Size")).toContainText("% of the quota");
});

test("the plots open with the load from before the console was opened", async ({
  page,
  ui,
  cluster,
}) => {
  await expect(async () => {
    await cluster.put("/load", "");
    await cluster.get("/load");
    const { samples } = await cluster.call("kvorum/v1/doctor", { samples_after_millis: 0 });
    expect(samples.at(-1)).toMatchObject({ reads: {}, writes: {} });
  }).toPass({ intervals: [50] });
  await page.route(/doctor/, (route) => {
    if (route.request().postDataJSON().samples_after_millis === 0) route.continue();
  });

  await ui.open("overview");

  await expect(region(page, "Read latency")).toContainText(/\d .?sp99 · .*s p50/);
  await expect(region(page, "Write latency")).toContainText(/\d .?sp99 · .*s p50/);
});

test("a plot that changes its width cuts off no time label", async ({ page, ui }) => {
  await ui.open("access");

  const cutOff = await page.evaluate(async (root) => {
    const { Plot } = await import(`${root}/components/plot.js`);
    const { h, render } = await import(`${root}/vendor/preact.js`);
    const box = document.body.appendChild(document.createElement("div"));
    // The last label belongs at the very end of the axis.
    const props = { times: [0, 60_000], series: [[1, 1]], format: String, minTop: 1 };
    render(h(Plot, { ...props, onHover() {} }), box);
    const canvas = /** @type {HTMLCanvasElement} */ (box.querySelector("canvas"));
    const widths = [];
    for (const width of [600, 300]) {
      box.style.width = `${width}px`;
      do await new Promise(requestAnimationFrame);
      while (canvas.width !== width);
      const corner = canvas.getContext("2d")?.getImageData(width - 6, canvas.height - 24, 6, 24);
      if (corner?.data.some(Boolean)) widths.push(width);
    }
    return widths;
  }, "/ui");

  expect(cutOff).toEqual([]);
});

test("every page says that writes are rejected, or that a member is down", async ({
  page,
  ui,
  cluster,
}) => {
  const alarm = {
    memberID: (await cluster.call("kvorum/v1/doctor")).header.member_id,
    alarm: "NOSPACE",
  };
  const banner = page.locator(".banner");
  await ui.open("keys");

  await cluster.call("v3/maintenance/alarm", { action: "ACTIVATE", ...alarm });
  try {
    await expect(banner).toContainText("Writes are rejected. The NOSPACE alarm");
    await expect(page.locator(".sidebar .dot")).toHaveClass(/tone-danger/);
    await expectAccessible(page);
    await saveScreenshots(page, "banner");
  } finally {
    await cluster.call("v3/maintenance/alarm", { action: "DEACTIVATE", ...alarm });
  }
  await expect(banner).toBeHidden();
  ui.expectOutage();
  await cluster.members[2].kill();

  await expect(banner).toContainText("m3 is down.");
  await expect(page.locator(".sidebar .dot")).toHaveClass(/tone-warning/);
});

test("a member that misses a health check is slow, and not down", async ({ page, ui, cluster }) => {
  const leader = await cluster.leader();
  const [follower] = cluster.members.filter((member) => member !== leader);
  const banner = page.locator(".banner");
  await ui.open("overview", { member: leader });
  await expect(card(page, follower)).toContainText("Follower");

  follower.signal("SIGSTOP");
  try {
    await expect(banner).toContainText(`${follower.name} is slow.`);
    await expect(card(page, follower)).toContainText("Slow");
  } finally {
    follower.signal("SIGCONT");
  }

  await expect(banner).toBeHidden();
});

test("when the leader is killed, another member's page shows the new one", async ({
  page,
  ui,
  cluster,
}) => {
  const leader = await cluster.leader();
  await ui.open("overview", { member: cluster.members.find((member) => member !== leader) });
  await expect(card(page, leader)).toContainText("Leader");

  ui.expectOutage();
  await leader.kill();

  await expect(card(page, leader)).toContainText("Unreachable");
  await expect(region(page, "Verdict")).toContainText("The cluster needs attention.");
  await expect(region(page, "Members").getByText("Leader", { exact: true })).toBeVisible();
  const successor = await cluster.leader();
  await expect(card(page, successor)).toContainText("Leader");
  await expect(region(page, "Recent elections").getByRole("listitem").first()).toContainText(
    `${successor.name} won term`,
  );
});

test("when the leader that serves the page is killed, the page links to the others and recovers", async ({
  page,
  ui,
  cluster,
}) => {
  const leader = await cluster.leader();
  const other = cluster.members.filter((member) => member !== leader)[0];
  await ui.open("overview", { member: leader });
  await expect(card(page, leader)).toContainText("Leader");

  ui.expectOutage();
  await leader.kill();

  const banner = page.getByRole("alert");
  await expect(banner).toContainText("This member is not responding.");
  await expect(region(page, "Verdict")).toContainText("The state of the cluster is unknown.");
  await ui.goTo("Access");
  await expect(page.getByText("Not available right now")).toBeVisible();
  await expect(banner.getByRole("link")).toHaveCount(2);
  await expect(banner.getByRole("link", { name: other.name })).toHaveAttribute(
    "href",
    `${other.url}/ui/#/access`,
  );

  await leader.start();

  await expect(banner).toBeHidden();
  await expect(page.getByText("Auth is disabled.")).toBeVisible();
});

test("the page links to no member that is known to be down", async ({ page, ui, cluster }) => {
  const [serving, running, down] = cluster.members;
  const banner = page.locator(".banner");
  ui.expectOutage();
  await down.kill();
  await ui.open("overview", { member: serving });
  await expect(banner).toContainText(`${down.name} is down.`);

  await serving.kill();

  await expect(banner).toContainText("This member is not responding.");
  await expect(banner.getByRole("link")).toHaveText([running.name]);
  await ui.open("overview", { member: running });
  await expect(banner).toContainText("This member has no quorum.");
  await expect(banner).not.toContainText("Try another member");
});

test("without a quorum, the overview loads, explains the outage, and recovers", async ({
  page,
  ui,
  cluster,
}) => {
  const [, ...others] = cluster.members;
  ui.expectOutage();
  await Promise.all(others.map((member) => member.kill()));

  await ui.open("overview");

  await expect(page.getByRole("alert")).toContainText("This member has no quorum.");
  await expect(region(page, "Verdict").getByRole("listitem").first()).toContainText(
    "Critical: Quorum",
  );
  await expect(region(page, "Members").getByText("Unreachable")).toHaveCount(2);
  await expect(region(page, "Members")).toContainText("No leader");
  await expectAccessible(page);

  await cluster.startMembers();

  await expect(region(page, "Verdict")).toContainText("It can tolerate the failure of 1");
  await expect(page.getByRole("alert")).toBeHidden();
});

test("a member that restarts without a quorum shows its state and its Raft index", async ({
  page,
  ui,
  cluster,
}) => {
  const [member] = cluster.members;
  ui.expectOutage();
  await Promise.all(cluster.members.map((each) => each.kill()));
  await member.start("waiting for a quorum");

  await ui.open("overview");

  await expect(page.getByRole("alert")).toContainText("This member has no quorum.");
  await expect(card(page, member)).toContainText("It is waiting for a quorum: it has no leader");
  await expect(card(page, member)).toContainText(/Raft index[1-9]/);
  await expectAccessible(page);
});

/**
 * Alters the health reports that the page receives from now on.
 *
 * @param {Page} page
 * @param {(report: import("../src/main/resources/io/kvorum/console/lib/messages.js").DoctorResponse) => void} alter
 */
function alterReports(page, alter) {
  return page.route("**/doctor", async (route) => {
    const json = await (await route.fetch()).json();
    alter(json);
    await route.fulfill({ json });
  });
}

test("more elections than are shown at first lead to the rest", async ({ page, ui }) => {
  await alterReports(page, (report) => {
    report.leader_changes = Array(32).fill({ time_millis: report.time_millis });
  });
  await ui.open("overview");
  const elections = region(page, "Recent elections");

  for (const shown of [5, 10, 20]) {
    await expect(elections).toContainText(`${shown} of 32`);
    await elections.getByRole("button", { name: "Show more" }).click();
  }

  await expect(elections.getByText("The leader was lost")).toHaveCount(32);
  await expect(elections).toContainText("Any earlier ones are in this member's log");
  await page.unrouteAll({ behavior: "wait" });
});
