// SPDX-License-Identifier: Apache-2.0
// Line icons on a grid of 24 by 24.

const PATHS = {
  overview: "M3 12h4l3-8 4 16 3-8h4",
  brokers: "M4 4h16v6H4zM4 14h16v6H4zM8 7h.01M8 17h.01",
  topics: "M12 3l9 5-9 5-9-5zM3 12.5l9 5 9-5M3 17l9 5 9-5",
  groups: "M9 4a3.5 3.5 0 100 7 3.5 3.5 0 000-7M2 20c0-8 14-8 14 0"
    + "M16 4.5c3.5 1 3.5 5 0 6M19 15c2 1 3 3 3 5",
  clients: "M4 8h15M15 4l4 4-4 4M20 16H5M9 12l-4 4 4 4",
  security: "M12 3l8 3v6c0 4-3 7-8 9-5-2-8-5-8-9V6zM9 12l2 2 4-4",
  events: "M12 3a9 9 0 100 18 9 9 0 000-18M12 7v5l3 2",
  good: "M12 3a9 9 0 100 18 9 9 0 000-18M8 12l3 3 5-6",
  info: "M12 3a9 9 0 100 18 9 9 0 000-18M12 11v5M12 8h.01",
  warning: "M12 3L2 20h20zM12 10v4M12 17h.01",
  critical: "M8 3h8l5 5v8l-5 5H8l-5-5V8zM12 8v5M12 16h.01",
  search: "M11 4a7 7 0 100 14 7 7 0 000-14M16 16l5 5",
  copy: "M9 9h11v11H9zM5 15H4V4h11v1",
  download: "M12 4v11M7 11l5 5 5-5M4 20h16",
  chevron: "M9 6l6 6-6 6",
  lock: "M5 11h14v10H5zM8 11V7a4 4 0 018 0v4",
  empty: "M3 13l3-8h12l3 8v6H3zM3 13h5l1 3h6l1-3h5",
  sun: "M12 8a4 4 0 100 8 4 4 0 000-8"
    + "M12 2v2M12 20v2M2 12h2M20 12h2M5 5l1 1M18 18l1 1M5 19l1-1M18 6l1-1",
  moon: "M20 14A8.5 8.5 0 1110 4a7 7 0 0010 10",
  keyboard: "M2 6h20v12H2zM6 10h.01M10 10h.01M14 10h.01M18 10h.01M8 14h8",
  logout: "M10 4H4v16h6M10 12h11M17 8l4 4-4 4",
};

export type IconName = keyof typeof PATHS;

const NAMESPACE = "http://www.w3.org/2000/svg";

export function icon(name: IconName): SVGElement {
  const svg = document.createElementNS(NAMESPACE, "svg");
  svg.setAttribute("class", `icon icon-${name}`);
  svg.setAttribute("viewBox", "0 0 24 24");
  svg.setAttribute("aria-hidden", "true");
  svg.appendChild(document.createElementNS(NAMESPACE, "path")).setAttribute("d", PATHS[name]);
  return svg;
}
