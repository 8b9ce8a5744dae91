// The panels about map-servers: their crashes and their consoles. The page asks for them only while it is visible.

import { byId, html, muted, show, state } from "./dom.js";
import * as format from "./format.js";
import { get } from "./stream.js";

const PERIOD_MS = 2000;
const OWN_ONLY = "Only this host's map-servers. The bridge's dashboard shows all.";
/** @type {Record<number, string>} */
const SIGNALS = { 4: "SIGILL", 6: "SIGABRT", 7: "SIGBUS", 8: "SIGFPE", 9: "SIGKILL", 11: "SIGSEGV" };

const filter = /** @type {HTMLInputElement} */ (byId("console-filter"));
const errorsOnly = /** @type {HTMLInputElement} */ (byId("console-errors"));
/** @type {CrashesReply | undefined} */
let crashes;
/** @type {ConsoleReply | undefined} */
let output;
/** The id of the crash that is shown in full. */
let opened = 0;

/** @type {(player: CrashPlayer) => string} */
const playerName = ({ name, character }) => (name ? `${name} (character ${character})` : `character ${character}`);

/** @type {(crash: Crash) => string} */
const cause = ({ hung, signal, exit_code }) =>
  (hung ? "hang" : signal ? SIGNALS[signal] || `signal ${signal}` : `exit code ${exit_code}`);

/** @param {Crash} crash */
function details(crash) {
  const facts = {
    Handling: crash.input, Place: crash.place, Source: crash.source, Function: crash.function, Command: crash.command,
    Core: crash.core || crash.core_note, Backtrace: crash.backtrace.join("\n"), Console: crash.last_lines.join("\n"),
  };
  return html("dl", { class: "report" }, ...Object.entries(facts).flatMap(([title, value]) =>
    (value ? [html("dt", {}, title), html("dd", { class: "output" }, value)] : [])));
}

/** @param {Crash} crash */
function crashItem(crash) {
  const event = [crash.script, crash.label].filter(Boolean).join("::");
  return html("li", {}, muted(format.time(crash.at)), state("unhealthy", cause(crash)),
    html("span", { class: "text" }, html("b", {}, crash.shard), " ",
      [crash.player && playerName(crash.player), event].filter(Boolean).join(" in "), " ",
      muted(`on ${format.hostName(crash.host)}`, !crash.trusted && ", a volunteer: unproven", !crash.was_serving && " (start)")),
    html("button", { class: "link", "data-crash": crash.id, "aria-expanded": String(crash.id === opened) }, `Crash ${crash.id}`),
    crash.id === opened && details(crash));
}

/** @param {CrashMeasure} measure */
function measureItem({ id, shard, player, script, since, until }) {
  return html("li", {}, muted(format.time(since)), state("degraded", player ? "kept out" : "suspended"),
    html("span", { class: "text" }, html("b", {}, shard), ` ${player ? playerName(player) : script}`,
      until && muted(` until ${format.time(until)}`)),
    html("code", {}, `mesh-ctl crashes lift ${id}`));
}

/** @type {(id: string, label: string, coversAll: boolean, items: Element[]) => void} */
const showList = (id, label, coversAll, items) => show(id, !coversAll && html("p", { class: "muted" }, OWN_ONLY),
  items.length ? html("ul", { class: "list scroll", tabindex: 0, "aria-label": label }, ...items) : muted("None."));

function showCrashes() {
  if (!crashes) return;
  showList("crashes", "Measures and crashes", crashes.covers_all_hosts,
    [...crashes.measures.map(measureItem), ...crashes.crashes.map(crashItem)]);
}

function showConsole() {
  if (!output) return;
  /** @type {(line: ConsoleEntry) => string} */
  const source = line => `${line.shard}@${format.hostName(line.host)}${line.was_serving ? "" : " (start)"}`;
  const wanted = filter.value.trim().toLowerCase();
  const lines = output.lines.filter(line =>
    (line.is_error || !errorsOnly.checked) && `${source(line)} ${line.text}`.toLowerCase().includes(wanted));
  showList("console", "Console lines, newest first", output.covers_all_hosts, lines.reverse().map(line =>
    html("li", {}, muted(format.time(line.at)), muted(source(line)),
      html("span", { class: `text output${line.is_error ? " degraded" : ""}` }, line.text),
      line.count > 1 && muted(`${format.count(line.count)} times since ${format.time(line.first_at)}`))));
}

/**
 * @param {string} id The panel, which says so if there is no answer.
 * @param {string} path
 * @returns {Promise<any>}
 */
async function ask(id, path) {
  try {
    const response = await get(`api/v1/${path}`);
    const reply = await response.json();
    if (response.ok) return reply;
    show(id, muted(`Not available: ${reply.sentence}.`));
  } catch {
    show(id, muted("Not available: the dashboard does not answer."));
  }
  return undefined;
}

export async function followMapServers() {
  for (const input of [filter, errorsOnly]) input.addEventListener("input", showConsole);
  byId("crashes").addEventListener("click", ({ target }) => {
    if (!(target instanceof HTMLElement) || !target.dataset.crash) return;
    opened = opened === Number(target.dataset.crash) ? 0 : Number(target.dataset.crash);
    showCrashes();
  });
  for (;;) {
    const isShown = !document.hidden && !byId("main").hidden;
    if (isShown) {
      crashes = await ask("crashes", "crashes");
      showCrashes();
      output = await ask("console", errorsOnly.checked ? "console/errors" : "console");
      showConsole();
    }
    await new Promise(resolve => { setTimeout(resolve, isShown ? PERIOD_MS : 200); });
  }
}
