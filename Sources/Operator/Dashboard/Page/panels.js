// The panels other than those about hosts.

import { canvas, ends, lineChart, rule } from "./charts.js";
import { PagedTable, html, muted, show, state, svg } from "./dom.js";
import * as format from "./format.js";

const HEALTH_WORDS = { ok: "OK", degraded: "Degraded", unhealthy: "Unhealthy" };

/** @type {(...children: Child[]) => Element} */
const text = (...children) => html("span", { class: "text" }, ...children);

/** @type {(label: string, items: Element[]) => Element} */
const scrollingList = (label, items) =>
  html("ul", { class: "list scroll", tabindex: 0, "aria-label": label }, ...items);

/** @type {(rows: [string, string][]) => Element} */
const facts = rows =>
  html("dl", { class: "facts" }, ...rows.flatMap(([name, value]) => [html("dt", {}, name), html("dd", {}, value)]));

/** @type {(name: string, value: string, note: string, level?: Health | false) => Element} */
const tile = (name, value, note, level) =>
  html("div", { class: level }, html("dt", {}, name), html("dd", {}, html("strong", {}, value), muted(note)));

/** @param {Overview} overview */
function showTiles({ hosts, shards, play, bridge, home }) {
  const tiles = [];
  if (hosts) {
    const all = hosts.alive + hosts.suspect + hosts.dead;
    tiles.push(tile("Hosts alive", `${hosts.alive} of ${all}`, `${hosts.suspect} suspect, ${hosts.dead} dead`,
      hosts.alive < all && "degraded"));
  }
  if (play) {
    tiles.push(tile("Players", format.count(play.online), `${play.waiting} waiting, ${play.frozen} frozen`,
      play.frozen > 0 && "degraded"));
  }
  if (shards) {
    const served = shards.maps_owned - shards.maps_held;
    tiles.push(
      tile("Maps owned", `${format.count(served)} of ${format.count(shards.maps)}`, `in ${format.plural(shards.shards, "shard")}`,
        served < shards.maps && "unhealthy"),
      tile("Fully replicated", `${shards.shards_full} of ${shards.shards}`,
        play ? `${play.shards_with_standby} with a standby` : "shards", shards.shards_full < shards.shards && "degraded"));
  }
  if (bridge) tiles.push(tile("Bridge", HEALTH_WORDS[bridge.health], bridge.sentence, bridge.health !== "ok" && bridge.health));
  if (home) {
    const primary = home.hosts.find(entry => entry.role === "primary");
    const others = home.hosts.filter(entry => entry !== primary);
    const replicas = others.filter(entry => entry.role === "replica").length;
    const notes = others.map(({ host, role, lag_seconds }) =>
      `${format.hostName(host)}: ${role}${lag_seconds === undefined ? "" : `, lag ${format.duration(lag_seconds)}`}`);
    tiles.push(tile("Home", primary ? format.hostName(primary.host) : "None", notes.join("; "),
      replicas === 0 ? "unhealthy" : replicas < others.length && "degraded"));
  }
  show("tiles", ...tiles);
}

/** @param {Overview} overview */
function showConnections({ connections, play, host }) {
  const doors = (play ? play.doors : []).filter(door => door.players).sort((left, right) => right.players - left.players);
  const busiest = facts(doors.slice(0, 5).map(door => [`Door ${format.hostName(door.host)}`, format.plural(door.players, "player")]));
  if (!connections) {
    show("connections", muted(host ? `No player uses the door of ${host}, where quality is measured.` : "Unknown."), busiest);
    return;
  }
  const { good, fair, poor } = connections;
  const all = good + fair + poor;
  /** @type {(level: Health, start: number, width: number) => Element} */
  const part = (level, start, width) =>
    svg("rect", { class: level, x: start / all * 100, width: width / all * 100, height: 100 });
  show("connections",
    muted(`Measured at the door of ${host}`),
    canvas("Connections by quality", "bar", part("ok", 0, good), part("degraded", good, fair), part("unhealthy", good + fair, poor)),
    html("div", { class: "ends" }, state("ok", `${format.count(good)} good`),
      state("degraded", `${format.count(fair)} fair`), state("unhealthy", `${format.count(poor)} poor`)),
    facts([
      ["Median round trip", format.duration(connections.rtt_median_seconds)],
      ["95th percentile", format.duration(connections.rtt_high_seconds)],
      ["Segments resent", format.finePercent(connections.resent_ratio)],
    ]),
    busiest);
}

/**
 * @param {Warning} warning
 * @param {Warning[]} all Those that follow from `warning` are folded beneath it.
 * @returns {Element}
 */
function warningItem({ code, health, sentence, effect, command, subject }, all) {
  const consequences = all.filter(({ cause }) => cause && cause.code === code && cause.host === (subject && subject.id));
  return html("li", {}, state(health === "ok" ? "neutral" : health, code), text(sentence, effect && `; ${effect}`),
    html("code", {}, command),
    consequences.length > 0 && html("details", {}, html("summary", {}, format.plural(consequences.length, "consequence")),
      html("ul", { class: "list" }, ...consequences.map(consequence => warningItem(consequence, [])))));
}

/** @param {Overview} overview */
export function showOverview(overview) {
  const { verdict, network = "athena-mesh" } = overview;
  document.title = `${HEALTH_WORDS[verdict.health]} · ${network}`;
  show("network", network);
  show("verdict",
    html("p", { class: `banner ${verdict.health}` }, state(verdict.health, HEALTH_WORDS[verdict.health]), " ", verdict.sentence));
  show("warnings", ...overview.warnings.filter(({ cause }) => !cause).map(warning => warningItem(warning, overview.warnings)));
  showTiles(overview);
  showConnections(overview);
}

/** @type {PagedTable<ShardRow>} */
const shardTable = new PagedTable("shards", [
  { title: "Shard", cell: shard => [shard.name, shard.why && muted(shard.why)] },
  { title: "State", cell: shard => [shard.is_served ? state("ok", "served") : state("unhealthy", "down")] },
  { title: "Players", class: "number", cell: shard => [format.count(shard.players)] },
  { title: "Owner", cell: shard => [format.hostName(shard.owner)] },
  { title: "Standby", cell: ({ standbys }) => [standbys ? standbys.map(format.hostName).join(", ") || "none" : "–"] },
  { title: "Maps", class: "number optional", cell: shard => [format.count(shard.maps)] },
  { title: "Replicas", class: "number optional", cell: shard => [`${shard.replicas} of ${shard.replicas_wanted}`] },
], shard => `${shard.name} ${format.hostName(shard.owner)}`, "No shards are known.");

/** @param {ShardRow[]} shards */
export function showShards(shards) {
  shardTable.show(shards.sort((left, right) =>
    Number(left.is_served) - Number(right.is_served) || (right.players || 0) - (left.players || 0)));
}

/**
 * @param {Failover[]} failovers Newest first.
 * @param {number} now In milliseconds, by the dashboard's clock.
 */
export function showFailovers(failovers, now) {
  const oldest = failovers.length ? Date.parse(failovers[failovers.length - 1].started_at) : now;
  const start = now - Math.max(300e3, 1.05 * (now - oldest));
  /** @type {(failover: Failover) => Health | "neutral"} */
  const level = ({ ended_at: end, kind }) => (!end ? "unhealthy" : kind === "move" ? "neutral" : "degraded");
  const marks = failovers.map(failover => {
    const x = (100 * (Date.parse(failover.started_at) - start) / (now - start)).toFixed(1);
    return svg("line", { class: `mark ${level(failover)}`, x1: x, x2: x, y1: failover.kind === "move" ? 50 : 5, y2: 100 });
  });
  const items = failovers.map(failover => {
    const { from, to, players, reason, outage_seconds: seconds } = failover;
    const details = [
      to ? `${format.hostName(from)} → ${format.hostName(to)}` : `on ${format.hostName(from)}`,
      seconds !== undefined && `${format.duration(seconds)} without service`,
      players && format.plural(players, "player"), reason,
    ];
    return html("li", {}, muted(format.time(failover.started_at)), state(level(failover), failover.ended_at ? failover.kind : "down"),
      text(html("b", {}, failover.shard === "@home" ? "Role of home" : failover.shard), " ", details.filter(Boolean).join(" · ")));
  });
  show("failovers", canvas("Timeline of failovers", "timeline", rule(100), ...marks), ends(format.time(start), "now"),
    items.length ? scrollingList("Failovers", items) : html("p", {}, "None since the dashboard started."));
}

/** @param {ForecastReply} forecast */
export function showForecast(forecast) {
  /** @type {Record<Outlook["resource"], [string, (value: Figure) => string]>} */
  const resources = {
    players: ["Players", format.count], cores: ["CPU", format.cores], memory_bytes: ["Memory", format.bytes],
    cpu: ["CPU", format.percent], memory: ["Memory", format.percent],
  };
  const charts = forecast.outlooks.map(outlook => {
    const [name, unit] = resources[outlook.resource];
    const { past, expected, limit, reaches_limit_at: reached } = outlook;
    const hours = past.length + expected.length;
    return lineChart({
      title: `${name}, ${outlook.host ? format.hostName(outlook.host) : "all hosts"}`,
      format: unit,
      limit,
      points: past.map((y, index) => ({ x: index / hours, y })),
      expected: expected.map((y, index) => ({ x: (past.length + index) / hours, y })),
      span: ["14 days ago", "in 14 days"],
    },
    facts([
      ["Last week's peak", unit(outlook.last_week_peak)], ["Expected peak", unit(outlook.peak)], ["Limit", unit(limit)],
      [`Weekly growth, from ${outlook.weeks} weeks`, format.finePercent(outlook.growth_per_week)],
      ["Error of last week's forecast", format.percent(outlook.past_error)],
    ]),
    reached && state("degraded", `Limit reached ${format.time(reached)}`));
  });
  show("forecast", html("p", {}, forecast.sentence), html("div", { class: "charts" }, ...charts));
}

/** @param {FirewallSummary} firewall */
export function showFirewall({ is_active: isActive, checked, held, quarantined, incidents }) {
  const summary = `${format.count(checked)} checked, ${held} held, quarantined: ${quarantined.join(", ") || "none"}.`;
  show("firewall", html("p", {}, isActive ? summary : "Only the active bridge checks saves."),
    scrollingList("Firewall findings", incidents.map(incident =>
      html("li", {}, muted(format.time(incident.at)), state(incident.state === "held" ? "degraded" : "neutral", incident.state),
        text(html("b", {}, format.hostName(incident.host)), ` ${incident.evidence[0] || incident.rule}`,
          incident.name && ` (${incident.name})`),
        html("code", {}, `mesh-ctl firewall show ${incident.id}`)))));
}

/** @param {EventReport[]} events */
export function showEvents(events) {
  const words = { ok: "info", degraded: "warning", unhealthy: "error" };
  show("events", events.length ? scrollingList("Errors and events", events.map(event =>
    html("li", {}, muted(format.time(event.at)), state(event.health === "ok" ? "neutral" : event.health, words[event.health]),
      text(event.text, event.code && ` (${event.code})`)))) : muted("None."));
}
