// Builds and updates elements. Text from the mesh only ever becomes text nodes.

/** @typedef {Record<string, string | number | boolean | undefined>} Attributes */

/**
 * @param {Element} element
 * @param {Attributes} attributes
 * @param {Child[]} children
 * @returns {Element}
 */
function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (value !== undefined && value !== false) element.setAttribute(name, value === true ? "" : String(value));
  }
  for (const child of children) {
    if (child instanceof Node) element.append(child);
    else if (child || child === 0) element.append(String(child));
  }
  return element;
}

/** @type {(tag: string, attributes?: Attributes, ...children: Child[]) => Element} */
export const html = (tag, attributes = {}, ...children) => fill(document.createElement(tag), attributes, children);

/** @type {(tag: string, attributes?: Attributes, ...children: Child[]) => Element} */
export const svg = (tag, attributes = {}, ...children) =>
  fill(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);

/** @type {(...children: Child[]) => Element} */
export const muted = (...children) => html("span", { class: "muted" }, ...children);

/** @type {(level: Health | "neutral", word: string) => Element} */
export const state = (level, word) => html("span", { class: `state ${level}` }, word);

/**
 * @param {string} id
 * @returns {HTMLElement}
 */
export function byId(id) {
  const element = document.getElementById(id);
  if (!element) throw new Error(`the page has no element ${id}`);
  return element;
}

/**
 * Changes only what differs, which keeps the focus, the selection, the scroll position and what is unfolded.
 * @param {Element} shown
 * @param {Element} wanted
 */
function patchChildren(shown, wanted) {
  const children = [...wanted.childNodes];
  while (shown.childNodes.length > children.length) shown.childNodes[children.length].remove();
  children.forEach((child, index) => {
    const old = shown.childNodes[index];
    if (!old) {
      shown.append(child);
    } else if (old instanceof Element && child instanceof Element && old.nodeName === child.nodeName) {
      if (old instanceof HTMLDetailsElement) child.toggleAttribute("open", old.open);
      for (const name of old.getAttributeNames()) if (!child.hasAttribute(name)) old.removeAttribute(name);
      for (const { name, value } of child.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
      patchChildren(old, child);
    } else if (!old.isEqualNode(child)) {
      old.replaceWith(child);
    }
  });
}

/** @type {(id: string, ...children: Child[]) => void} */
export const show = (id, ...children) => patchChildren(byId(id), html("div", {}, ...children));

/**
 * @template Row
 * @typedef {{title: string, class?: string, cell: (row: Row) => Child[]}} Column
 */

/**
 * A table with a filter and pages, so that an update costs the same for 5 rows and for 500.
 * @template Row
 */
export class PagedTable {
  /**
   * @param {string} id The element to fill. The filter's input has the id `${id}-filter`.
   * @param {Column<Row>[]} columns
   * @param {(row: Row) => string} words What the filter searches.
   * @param {string} emptyText
   */
  constructor(id, columns, words, emptyText) {
    this.id = id;
    this.columns = columns;
    this.words = words;
    this.emptyText = emptyText;
    /** @type {Row[]} */
    this.rows = [];
    this.page = 0;
    this.filter = /** @type {HTMLInputElement} */ (byId(`${id}-filter`));
    this.filter.addEventListener("input", () => this.turnTo(0));
    byId(id).addEventListener("click", ({ target }) => {
      if (target instanceof HTMLElement && target.dataset.page) this.turnTo(Number(target.dataset.page));
    });
  }

  /** @param {Row[]} rows */
  show(rows) {
    this.rows = rows;
    this.turnTo(this.page);
  }

  /** @param {number} page */
  turnTo(page) {
    const size = 20;
    const wanted = this.filter.value.trim().toLowerCase();
    const rows = wanted ? this.rows.filter(row => this.words(row).toLowerCase().includes(wanted)) : this.rows;
    if (!rows.length) return show(this.id, muted(this.rows.length ? "Nothing matches the filter." : this.emptyText));
    const last = Math.ceil(rows.length / size) - 1;
    this.page = Math.min(page, last);
    const start = this.page * size;
    const shown = rows.slice(start, start + size);
    const head = html("tr", {}, ...this.columns.map(column => html("th", { class: column.class }, column.title)));
    const body = shown.map(row =>
      html("tr", {}, ...this.columns.map(column => html("td", { class: column.class }, ...column.cell(row)))));
    return show(this.id,
      html("div", { class: "table" }, html("table", {}, html("thead", {}, head), html("tbody", {}, ...body))),
      last > 0 && html("div", { class: "pager" },
        muted(`${start + 1}–${start + shown.length} of ${rows.length}`),
        html("button", { "data-page": this.page - 1, disabled: this.page === 0 }, "Previous"),
        html("button", { "data-page": this.page + 1, disabled: this.page === last }, "Next")));
  }
}
