// Figures as people read them. An unknown figure is a dash.

/** @typedef {(value: Figure) => string} Format */

/** @type {(format: (value: number) => string) => Format} */
const known = format => value => (typeof value === "number" ? format(value) : "–");

/** @type {(value: number) => string} */
const short = value => value.toFixed(value < 10 && value !== 0 ? 1 : 0);

/** @type {(units: string[]) => (value: number) => string} */
const scaled = units => value => {
  const step = Math.max(0, Math.min(units.length - 1, Math.floor(Math.log10(value) / 3)));
  return `${short(value / 1000 ** step)} ${units[step]}`;
};

const wholeNumbers = new Intl.NumberFormat(undefined, { maximumFractionDigits: 0 });
const clock = new Intl.DateTimeFormat(undefined, { hour: "2-digit", minute: "2-digit", second: "2-digit" });
const calendar = new Intl.DateTimeFormat(undefined, { month: "short", day: "numeric", hour: "2-digit", minute: "2-digit" });

export const count = known(value => wholeNumbers.format(value));
export const percent = known(value => `${(value * 100).toFixed(0)}%`);
export const finePercent = known(value => `${(value * 100).toFixed(1)}%`);
export const cores = known(value => `${value.toFixed(1)} cores`);
export const hours = known(seconds => (Math.floor(seconds / 36) / 100).toFixed(2));
export const bytes = known(scaled(["B", "kB", "MB", "GB", "TB"]));
export const bitRate = known(scaled(["bit/s", "kbit/s", "Mbit/s", "Gbit/s"]));
export const traffic = known(value => bitRate(value * 8));
export const duration = known(seconds => {
  if (seconds < 1) return `${short(seconds * 1000)} ms`;
  return seconds < 120 ? `${short(seconds)} s` : `${short(seconds / 60)} min`;
});

/** @type {(number: number, noun: string) => string} */
export const plural = (number, noun) => `${count(number)} ${noun}${number === 1 ? "" : "s"}`;

/** @type {(host: HostName | undefined) => string} */
export const hostName = host => (host ? host.name || host.id : "–");

/**
 * In local time, with the date unless it is today.
 * @param {string | number} moment RFC 3339, or milliseconds since 1970.
 * @returns {string}
 */
export function time(moment) {
  const date = new Date(moment);
  return (date.toDateString() === new Date().toDateString() ? clock : calendar).format(date);
}
