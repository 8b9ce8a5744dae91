// Reads the dashboard's server-sent events. EventSource is not used, because it cannot send the token in a header.

/** The dashboard sends several times a second, or after 3 s if the node hangs. */
const SILENCE_LIMIT_MS = 5000;
const RETRY_MS = 1000;

/** @param {string} text The token, possibly in quotes or in the dashboard's address. */
export function rememberToken(text) {
  const pasted = text.replace(/^[^]*#token=/, "").replace(/\p{Cf}/gu, "");
  const found = pasted.match(/[\w.~+/=-]{16,}/);
  sessionStorage.setItem("token", found ? found[0] : encodeURIComponent(pasted));
}

/**
 * @param {string} path
 * @param {AbortSignal} [signal]
 * @returns {Promise<Response>}
 */
export function get(path, signal) {
  const token = sessionStorage.getItem("token");
  return fetch(path, { signal, headers: token ? { Authorization: `Bearer ${token}` } : {} });
}

/**
 * @typedef {object} StreamHandlers
 * @property {(name: string, data: any) => void} section
 * @property {(reason: string) => void} lost
 * @property {() => Promise<void>} login Resolves when the user has entered a token.
 */

/**
 * Reads one connection until it ends, falls silent or the tab is hidden.
 * @param {StreamHandlers} handlers
 * @param {AbortController} connection
 * @returns {Promise<void>}
 */
async function read(handlers, connection) {
  const watch = () => setTimeout(() => connection.abort(), SILENCE_LIMIT_MS);
  let watchdog = watch();
  const response = await get("page/stream", connection.signal);
  if (response.status === 401) return handlers.login();
  if (!response.ok || !response.body) return handlers.lost((await response.json()).sentence);
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    clearTimeout(watchdog);
    watchdog = watch();
    const frames = (rest + part.value).split("\n\n");
    rest = frames.pop() || "";
    for (const frame of frames) {
      const [name, data] = frame.split("\n").map(field => field.slice(field.indexOf(" ") + 1));
      handlers.section(name, JSON.parse(data));
    }
  }
  return handlers.lost("the dashboard closed the connection");
}

/**
 * Follows the stream for as long as the page is open. A hidden tab gives up its place among the limited streams.
 * @param {StreamHandlers} handlers
 * @returns {Promise<never>}
 */
export async function follow(handlers) {
  let connection = new AbortController();
  let resume = () => {};
  document.addEventListener("visibilitychange", () => (document.hidden ? connection.abort() : resume()));
  for (;;) {
    if (!document.hidden) {
      connection = new AbortController();
      await read(handlers, connection).catch(() =>
        handlers.lost(document.hidden ? "the tab was in the background" : "the dashboard does not answer"));
      connection.abort();
    }
    await new Promise(resolve => {
      resume = () => resolve(undefined);
      setTimeout(resume, RETRY_MS);
    });
  }
}
