// The ring, the table of hosts, and the charts of the selected host.

import { arc, lineChart, sparkline } from "./charts.js";
import { PagedTable, byId, html, muted, show, state, svg } from "./dom.js";
import * as format from "./format.js";
import { get } from "./stream.js";

/** @type {Record<HostRow["state"], Health | "neutral">} In the order of the table. */
const LEVELS = { dead: "unhealthy", suspect: "degraded", alive: "ok", left: "neutral", revoked: "neutral" };
const ORDER = Object.keys(LEVELS);
const HUES = 7;
const collator = new Intl.Collator(undefined, { numeric: true });

/** @type {HostRow[]} */
let hosts = [];
/** @type {Map<string, Sparklines>} */
let sparklines = new Map();
/** @type {string | undefined} */
let selected;
let ringDrawn = "";

/**
 * @param {HostRow} host
 * @param {"cpu" | "memory" | "traffic"} figure
 * @param {number} [top]
 * @returns {Element}
 */
function trend(host, figure, top) {
  const lines = sparklines.get(host.id);
  return sparkline(`${figure}, last five minutes`, lines ? lines[figure] : [], top);
}

/** @type {PagedTable<HostRow>} */
const table = new PagedTable("hosts", [
  {
    title: "Host",
    cell: host => [
      html("button", { class: "link", "data-host": host.id }, host.name),
      host.is_volunteer && muted("volunteer"), host.note && muted(host.note),
    ],
  },
  { title: "State", cell: host => [state(LEVELS[host.state], host.state)] },
  { title: "Maps", class: "number optional", cell: host => [format.count(host.maps)] },
  { title: "CPU", class: "number", cell: host => [format.percent(host.load.cpu), trend(host, "cpu", 100)] },
  { title: "Memory", class: "number", cell: host => [format.percent(host.load.memory), trend(host, "memory", 100)] },
  { title: "Network", class: "number optional", cell: host => [format.traffic(host.load.traffic), trend(host, "traffic")] },
  { title: "Round trip", class: "number optional", cell: host => [host.is_self ? "this host" : format.duration(host.load.rtt)] },
  { title: "Loss", class: "number optional", cell: host => [format.percent(host.loss_ratio)] },
  { title: "Rating", class: "number optional", cell: host => [format.count(host.rating)] },
  { title: "Player-hours", class: "number optional", cell: host => [format.hours(host.hours && host.hours.player_seconds)] },
], host => [host.name, host.state, host.address, ...host.roles, host.is_volunteer ? "volunteer" : ""].join(" "),
"No hosts are known.");

/** @param {HostRow[]} byName */
function showRing(byName) {
  const owners = byName.filter(host => host.maps > 0 || host.fair_share);
  const drawing = JSON.stringify(owners.map(host => [host.id, host.name, host.state, host.maps, host.fair_share]));
  if (drawing === ringDrawn) return;
  ringDrawn = drawing;
  const total = owners.reduce((sum, host) => sum + host.maps, 0);
  if (!total) {
    show("ring", muted("No host owns a map."));
    return;
  }
  // By the place among all hosts, so that a failure does not recolour the others.
  const hues = new Map(byName.map((host, index) => [host.id, `hue${index % HUES}`]));
  let [owned, fair] = [0, 0];
  const arcs = owners.flatMap(host => {
    const [share, fairShare] = [host.maps / total, host.fair_share || 0];
    const hue = hues.get(host.id);
    const label = `${host.name}: ${host.state}, ${format.plural(host.maps, "map")}, fair share ${format.percent(host.fair_share)}`;
    const outer = { class: host.state === "alive" ? hue : "down", d: arc(42, owned, share), "data-host": host.id };
    const inner = { class: `fair ${hue}`, d: arc(31, fair, fairShare), "data-host": host.id };
    owned += share;
    fair += fairShare;
    return [share > 0 && svg("path", outer, svg("title", {}, label)), fairShare > 0 && svg("path", inner)];
  });
  const summary = `on ${format.plural(owners.filter(host => host.maps).length, "host")}`;
  const legend = byName.length > HUES ? [] : owners.map(host =>
    html("span", { class: hues.get(host.id) }, `${host.name} ${format.percent(host.maps / total)}`));
  show("ring",
    svg("svg", { class: "ring", viewBox: "-50 -50 100 100", role: "img", "aria-label": `${total} maps ${summary}` },
      ...arcs, svg("text", { y: -1 }, format.count(total)), svg("text", { y: 7 }, total === 1 ? "map" : "maps"),
      svg("text", { y: 15 }, summary)),
    html("div", { class: "legend" }, ...legend),
    html("p", { class: "muted" }, "Outer: maps owned. Inner: fair share."));
}

/** @returns {Promise<void>} */
async function showDetail() {
  const find = () => hosts.find(host => host.id === selected) || hosts.find(host => host.is_self);
  const host = find();
  if (!host) return show("host-detail");
  /** @type {LoadPoint[]} */
  let samples;
  try {
    const response = await get(`page/load?host=${encodeURIComponent(host.id)}`);
    if (!response.ok) throw new Error((await response.json()).sentence);
    samples = await response.json();
  } catch (error) {
    return show("host-detail", muted(`No charts for ${host.name}: ${error}`));
  }
  // Another host may have been selected meanwhile.
  if ((find() || host).id !== host.id) return undefined;
  const end = samples[samples.length - 1].seconds;
  const length = Math.max(60, end - samples[0].seconds);
  /** @type {(title: string, figure: keyof HostLoad, unit: (value: Figure) => string, top?: number) => Element} */
  const chart = (title, figure, unit, top) => lineChart({
    title: `${title}: ${unit(samples[samples.length - 1].load[figure])}`,
    format: unit,
    top,
    points: samples.map(sample => ({ x: 1 - (end - sample.seconds) / length, y: sample.load[figure] })),
    span: [format.time((end - length) * 1000), format.time(end * 1000)],
  });
  const facts = [
    host.address, host.roles.join(", "), host.cores && format.plural(host.cores, "core"),
    host.memory_bytes && format.bytes(host.memory_bytes),
    host.uplink_bits_per_second && `uplink ${format.bitRate(host.uplink_bits_per_second)}`,
    host.contributor && `contributor ${host.contributor}`,
    host.contributor && host.hours && `${format.hours(host.hours.contributor_seconds)} player-hours on all its hosts`,
    host.rating_reasons && `rating ${host.rating}: ${host.rating_reasons}`,
  ];
  return show("host-detail",
    html("div", { class: "heading" }, html("h3", {}, host.name), muted(facts.filter(Boolean).join(" · "))),
    html("div", { class: "charts" },
      chart("CPU", "cpu", format.percent, 1), chart("Memory", "memory", format.percent, 1),
      chart(host.is_self ? "Mesh traffic" : "Traffic with this node", "traffic", format.traffic),
      !host.is_self && chart("Round trip", "rtt", format.duration)));
}

/** @param {HostRow[]} rows */
export function showHosts(rows) {
  const changesPresence = !hosts.length || !rows.length;
  hosts = rows.sort((left, right) => collator.compare(left.name, right.name));
  showRing(hosts);
  /** @type {(host: HostRow) => number} */
  const rank = host => 2 * ORDER.indexOf(host.state) + (host.note ? 0 : 1);
  table.show([...hosts].sort((left, right) => rank(left) - rank(right)));
  if (changesPresence) showDetail();
}

/** @param {Sparklines[]} lines */
export function showSparklines(lines) {
  sparklines = new Map(lines.map(line => [line.id, line]));
  table.show(table.rows);
  showDetail();
}

document.addEventListener("click", async ({ target }) => {
  const id = target instanceof Element && target.getAttribute("data-host");
  if (!id) return;
  selected = id;
  await showDetail();
  byId("host-detail").scrollIntoView({ block: "nearest" });
});
