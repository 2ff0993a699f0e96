// SPDX-License-Identifier: Apache-2.0

// The fragment of the address holds the view: #/path?name=value.
import { useSyncExternalStore } from "react";

function subscribe(changed: () => void) {
  addEventListener("hashchange", changed);
  return () => removeEventListener("hashchange", changed);
}

function parse(hash: string) {
  const [path = "", query] = hash.replace(/^#\/?/, "").split("?");
  return { path, query: new URLSearchParams(query) };
}

export function useAddress() {
  return parse(useSyncExternalStore(subscribe, () => location.hash));
}

export function link(path: string, values: Record<string, string> = {}) {
  const query = new URLSearchParams(Object.entries(values).filter(([, value]) => value)).toString();
  return `#/${path}${query && `?${query}`}`;
}

/** setQuery adds no entry to the history, which would get one for each typed letter. */
export function setQuery(name: string, value: string) {
  const { path, query } = parse(location.hash);
  history.replaceState(null, "", link(path, { ...Object.fromEntries(query), [name]: value }));
  dispatchEvent(new Event("hashchange"));
}

export const keyOf = (object: { namespace: string; name: string }) => `${object.namespace}/${object.name}`;
