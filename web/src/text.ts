// SPDX-License-Identifier: Apache-2.0

export const plural = (count: number, noun: string) => `${count.toLocaleString("en")} ${noun}${count === 1 ? "" : "s"}`;

export function duration(milliseconds: number) {
  const seconds = Math.max(0, Math.round(milliseconds / 1000));
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  return seconds < 172800 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86400)} d`;
}

export const compare = new Intl.Collator("en", { numeric: true }).compare;

const tones = ["bad", "warn", "busy", "neutral", "good"];

type Listed = { tone: string; namespace: string; name: string };

export const urgentFirst = (a: Listed, b: Listed) =>
  tones.indexOf(a.tone) - tones.indexOf(b.tone) || compare(a.namespace, b.namespace) || compare(a.name, b.name);

/** nameOf returns the end of "namespace/name". */
export const nameOf = (key: string) => key.slice(key.indexOf("/") + 1);

/** withKeys gives React a key for each item of a list whose items have no identity and no state. */
export const withKeys = <T>(list?: T[] | null) => [...(list ?? []).entries()];
