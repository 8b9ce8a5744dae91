// Connects the stream's sections to the panels.

import { showClients } from "./clients.js";
import { followMapServers } from "./crashes.js";
import { byId, show } from "./dom.js";
import * as format from "./format.js";
import { showHosts, showSparklines } from "./hosts.js";
import { showEvents, showFailovers, showFirewall, showForecast, showOverview, showShards } from "./panels.js";
import { follow, rememberToken } from "./stream.js";

/** @type {Failover[]} */
let failovers = [];
/** @type {string | undefined} */
let observedHost;
/** Both by the dashboard's clock, in milliseconds. */
let heardAt = 0;
let timelineDrawnAt = 0;

function drawTimeline() {
  timelineDrawnAt = heardAt;
  showFailovers(failovers, heardAt);
}

/** @type {Record<string, (data: any) => void>} */
const sections = {
  beat(at) {
    heardAt = Date.parse(at);
    byId("offline").hidden = true;
    byId("main").hidden = false;
    byId("main").classList.remove("stale");
    show("connection", observedHost && `Seen from ${observedHost} · `, format.time(heardAt));
    if (Math.abs(heardAt - timelineDrawnAt) > 5000) drawTimeline();
  },
  overview(overview) {
    observedHost = overview.host;
    showOverview(overview);
  },
  failovers(list) {
    failovers = list;
    drawTimeline();
  },
  hosts: showHosts,
  sparklines: showSparklines,
  shards: showShards,
  events: showEvents,
  firewall: showFirewall,
  clients: showClients,
  forecast: showForecast,
};

/** @param {string} reason */
function showLoss(reason) {
  show("offline", `Not live: ${reason}.`, heardAt > 0 && ` The figures below are from ${format.time(heardAt)}.`);
  show("connection", "Reconnecting…");
  byId("offline").hidden = false;
  byId("main").classList.add("stale");
  document.title = "Not live";
}

/** @returns {Promise<void>} */
function login() {
  const [form, input] = [byId("login"), /** @type {HTMLInputElement} */ (byId("token"))];
  show("connection", sessionStorage.getItem("token") ? "The token is wrong" : "A token is required");
  byId("main").hidden = byId("offline").hidden = true;
  form.hidden = false;
  input.focus();
  return new Promise(resolve => form.addEventListener("submit", event => {
    event.preventDefault();
    rememberToken(input.value);
    input.value = "";
    form.hidden = true;
    resolve();
  }, { once: true }));
}

// A browser never sends the fragment, so the token stays out of proxies' logs.
if (location.hash.startsWith("#token=")) {
  rememberToken(location.hash.slice("#token=".length));
  history.replaceState(null, "", location.pathname);
}

follow({ section: (name, data) => sections[name](data), lost: showLoss, login });
followMapServers();
