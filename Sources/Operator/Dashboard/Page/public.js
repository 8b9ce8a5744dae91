// The status page for players.

import { html, muted, show, state } from "./dom.js";
import * as format from "./format.js";

const REFRESH_MS = 10000;

/** @type {Record<PublicStatus["state"], [Health | "neutral", string]>} */
const STATES = {
  up: ["ok", "Online"], partial: ["degraded", "Partly online"], down: ["unhealthy", "Offline"],
  unknown: ["neutral", "Status unknown"],
};

/** @param {PublicStatus} status */
function showStatus(status) {
  const [level, words] = STATES[status.state];
  const interrupted = status.last_interruption_at;
  show("network", status.network || "Server status");
  show("updated", `Updated ${format.time(status.at)}`, interrupted && ` · last interruption ${format.time(interrupted)}`);
  show("verdict", html("p", { class: `banner ${level}` }, state(level, words), " ",
    status.players !== undefined && format.plural(status.players, "player")));
  show("areas", ...status.shards.map(shard =>
    html("li", {}, html("span", { class: "text" }, shard.name),
      shard.players !== undefined && muted(format.plural(shard.players, "player")),
      shard.up ? state("ok", "online") : state("unhealthy", "offline"))));
}

async function refresh() {
  const request = new AbortController();
  setTimeout(() => request.abort(), REFRESH_MS);
  try {
    const response = await fetch("status.json", { signal: request.signal });
    if (!response.ok) throw new Error(response.statusText);
    showStatus(await response.json());
  } catch (error) {
    showStatus({ at: new Date().toISOString(), state: "unknown", shards: [] });
  }
}

refresh();
setInterval(refresh, REFRESH_MS);
