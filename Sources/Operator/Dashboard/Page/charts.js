// Small SVG charts. Each has its figures beside it as text.

import { html, muted, svg } from "./dom.js";

/** @typedef {{x: number, y: Figure}} Point x runs from 0 to 1; a missing y leaves a gap. */

/** @type {(label: string, className: string, ...children: Child[]) => Element} */
export const canvas = (label, className, ...children) =>
  svg("svg", { class: className, viewBox: "0 0 100 100", preserveAspectRatio: "none", role: "img", "aria-label": label },
    ...children);

/** @type {(y: number, className?: string) => Element} */
export const rule = (y, className) => svg("line", { x1: 0, x2: 100, y1: y, y2: y, class: className });

/** @type {(left: string, right: string) => Element} */
export const ends = (left, right) => html("div", { class: "ends" }, muted(left), muted(right));

/** @type {(values: Figure[]) => number} */
const highest = values => Math.max(Number.MIN_VALUE, ...values.map(value => value || 0));

/**
 * @param {Point[]} points
 * @param {number} top
 * @param {string} className
 * @returns {Element}
 */
function line(points, top, className) {
  const steps = points.map(({ x, y }, index) => {
    if (typeof y !== "number") return "";
    const place = `${(x * 100).toFixed(2)} ${(100 - y / top * 100).toFixed(1)}`;
    return index > 0 && typeof points[index - 1].y === "number" ? `L${place}` : `M${place}h0`;
  });
  return svg("path", { class: className, d: steps.join("") });
}

/**
 * @param {string} label
 * @param {Figure[]} values
 * @param {number} [top] By default the highest value.
 * @returns {Element}
 */
export function sparkline(label, values, top) {
  const points = values.map((y, index) => ({ x: (index + 1) / values.length, y }));
  return canvas(label, "spark", line(points, top || highest(values), "line"));
}

/**
 * @param {object} chart
 * @param {string} chart.title
 * @param {(value: Figure) => string} chart.format
 * @param {Point[]} chart.points
 * @param {Point[]} [chart.expected]
 * @param {number} [chart.top]
 * @param {number} [chart.limit]
 * @param {[string, string]} chart.span Labels of the left and right end.
 * @param {Child[]} notes
 * @returns {Element}
 */
export function lineChart({ title, format, points, expected = [], top, limit, span }, ...notes) {
  const scale = top || 1.1 * highest([...points, ...expected].map(point => point.y).concat(limit));
  const hasData = points.some(point => typeof point.y === "number");
  return html("figure", {},
    html("figcaption", { class: "ends" }, title, muted(hasData ? `scale ${format(scale)}` : "not measured")),
    canvas(title, "chart", rule(0), rule(50), rule(100), limit !== undefined && rule(100 - limit / scale * 100, "limit"),
      line(points, scale, "line"), line(expected, scale, "line expected")),
    ends(...span), ...notes);
}

/**
 * Part of a circle around the origin, clockwise from the top.
 * @param {number} radius
 * @param {number} start As a share of the circle.
 * @param {number} share
 * @returns {string}
 */
export function arc(radius, start, share) {
  /** @type {(turn: number) => string} */
  const at = turn =>
    `${(radius * Math.sin(turn * 2 * Math.PI)).toFixed(2)} ${(-radius * Math.cos(turn * 2 * Math.PI)).toFixed(2)}`;
  const length = share - Math.min(0.004, share / 4);
  return `M${at(start)}A${radius} ${radius} 0 ${length > 0.5 ? 1 : 0} 1 ${at(start + length)}`;
}
