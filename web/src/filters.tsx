// SPDX-License-Identifier: Apache-2.0

import { setQuery, useAddress } from "./address";

/** States counts items by state, and filters by one. */
export function States({ items }: { items: { state: string; tone: string }[] }) {
  const chosen = useAddress().query.get("state") ?? "";
  const groups = Map.groupBy(items, (item) => item.state);
  if (chosen && !groups.has(chosen)) groups.set(chosen, []);
  return (
    <div className="states">
      {[["", items] as const, ...groups].map(([state, group]) => (
        <button
          type="button"
          key={state}
          className={(state && group[0]?.tone) || "neutral"}
          aria-pressed={state === chosen}
          onClick={() => setQuery("state", state === chosen ? "" : state)}
        >
          <b>{group.length}</b> {state || "All"}
        </button>
      ))}
    </div>
  );
}

export function Search() {
  const text = useAddress().query.get("q") ?? "";
  return (
    <label className="search">
      Search
      <input type="search" value={text} onChange={(event) => setQuery("q", event.target.value)} />
    </label>
  );
}

export function Choice({ name, label, options, none }: { name: string; label: string; options: string[]; none: string }) {
  const chosen = useAddress().query.get(name) ?? "";
  return (
    <label>
      {label}
      <select value={chosen} onChange={(event) => setQuery(name, event.target.value)}>
        {[...new Set(["", ...options, chosen])].map((option) => (
          <option key={option} value={option}>
            {option || none}
          </option>
        ))}
      </select>
    </label>
  );
}

/** matches applies States and Search. */
export function matches(query: URLSearchParams, state: string, texts: (string | undefined)[]) {
  const text = [state, ...texts].join(" ").toLowerCase();
  const words = (query.get("q") ?? "").toLowerCase().split(" ");
  return (query.get("state") || state) === state && words.every((word) => text.includes(word));
}
