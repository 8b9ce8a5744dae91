// The panels about game clients: traffic, blocks and findings.

import { html, muted, show, state } from "./dom.js";
import * as format from "./format.js";

const ROW_LIMIT = 8;

/**
 * @param {string} label
 * @param {string[]} titles All but the first are of numbers.
 * @param {Child[][]} rows
 * @returns {Element}
 */
function table(label, titles, rows) {
  /** @type {(tag: string, cells: Child[]) => Element} */
  const row = (tag, cells) => html("tr", {}, ...cells.map((cell, index) => html(tag, { class: index > 0 && "number" }, cell)));
  return html("div", { class: "table" }, html("table", { "aria-label": label },
    html("thead", {}, row("th", titles)), html("tbody", {}, ...rows.slice(0, ROW_LIMIT).map(cells => row("td", cells)))));
}

/** @type {(rate: ClientRate) => string[]} */
const rates = rate => [format.count(rate.packets_per_second), format.traffic(rate.bytes_per_second)];

/** @param {ClientsSummary} clients */
function showTraffic({ kinds, sources, connect }) {
  const busy = kinds.filter(kind => kind.packets_per_second > 0).sort((left, right) => right.packets_per_second - left.packets_per_second);
  if (!busy.length && !sources.length) return show("client-traffic", muted("No client is connected."));
  return show("client-traffic",
    table("Traffic by kind", ["Kind", "Packets/s", "Traffic"], busy.map(kind => [kind.kind, ...rates(kind)])),
    table("Traffic by source", ["Source", "Connections", "Packets/s", "Traffic"], sources.map(source =>
      [`${source.address} at ${format.hostName(source.door)}`, source.connections, ...rates(source)])),
    connect.length > 0 && table("Players with mesh-connect", ["mesh-connect at", "Good", "Fair", "Poor", "Resumed", "Files differ"],
      connect.map(users => [format.hostName(users.door), users.good, users.fair, users.poor, users.resumed, users.files_failed])));
}

/** @param {ClientsSummary} clients */
function showFindings({ counts, blocked, blocks, findings }) {
  const failed = counts.filter(({ count }) => count > 0).map(({ check, count }) => `${check} ${format.count(count)}`);
  const blockItems = blocks.slice(0, ROW_LIMIT).map(({ subject, until, cause, door }) =>
    html("li", {}, state("degraded", "blocked"),
      html("span", { class: "text" }, html("b", {}, subject),
        ` until ${format.time(until)} at ${door ? format.hostName(door) : "all doors"} (${cause})`),
      html("code", {}, `mesh-ctl clients unblock ${subject}`)));
  const findingItems = findings.map(({ at, response, account, address, door, trusted, evidence }) =>
    html("li", {}, muted(format.time(at)), state(response === "log" ? "neutral" : "degraded", response),
      html("span", { class: "text" }, html("b", {}, [account, address].filter(Boolean).join(" at ")), ` ${evidence} `,
        muted(`${trusted ? "door" : "unproven, volunteer's door"} ${format.hostName(door)}`)),
      (account || address) && html("code", {}, `mesh-ctl clients ${account || address}`)));
  show("client-findings", html("p", {}, `${format.count(blocked)} blocked. Failed checks: ${failed.join(", ") || "none"}.`),
    html("ul", { class: "list scroll", tabindex: 0, "aria-label": "Blocks and client findings" }, ...blockItems, ...findingItems));
}

/** @param {ClientsSummary} clients */
export function showClients(clients) {
  if (clients.is_active) {
    showTraffic(clients);
    showFindings(clients);
  } else {
    for (const id of ["client-traffic", "client-findings"]) show(id, muted("Doors report to the active bridge only."));
  }
}
