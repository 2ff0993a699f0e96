// SPDX-License-Identifier: Apache-2.0

import { useEffect, useState, useSyncExternalStore } from "react";
import type { Session, Status, Update } from "./types";

export interface Watched {
  session?: Session;
  status?: Status;
  /** items is missing until the server has answered for this view. */
  items?: Record<string, unknown>;
  failure?: "lost" | "refused";
}

/** The server sends a line every two seconds. */
const maxSilence = 6000;

async function follow(view: string, stop: AbortSignal, show: (next: Watched) => void) {
  const silent = new AbortController();
  let timer = setTimeout(() => silent.abort(), maxSilence);
  const response = await fetch(`/api/watch/${view}`, { signal: AbortSignal.any([stop, silent.signal]) });
  if (response.status === 401) return "refused";
  if (!response.ok || !response.body) return "lost";
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let items: Record<string, unknown> = {};
  let rest = "";
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    clearTimeout(timer);
    timer = setTimeout(() => silent.abort(), maxSilence);
    const lines = (rest + part.value).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) {
      const update: Update = JSON.parse(line);
      items = Object.fromEntries(Object.entries({ ...items, ...update.items }).filter(([, item]) => item !== null));
      show({ ...update, items });
    }
  }
  return "lost";
}

function onVisibility(changed: () => void) {
  document.addEventListener("visibilitychange", changed);
  return () => document.removeEventListener("visibilitychange", changed);
}

/** useWatch follows a view. The items remain while only the detail of the query changes. */
export function useWatch(view: string, detail: string): Watched {
  const [state, setState] = useState<Watched & { view?: string }>({});
  // A browser opens six connections to a server, so hidden tabs release theirs.
  const hidden = useSyncExternalStore(onVisibility, () => document.hidden);
  useEffect(() => {
    const stop = new AbortController();
    (async () => {
      while (!hidden && !stop.signal.aborted) {
        const failure = await follow(view + detail, stop.signal, (next) => setState({ ...next, view })).catch(() => "lost" as const);
        if (!stop.signal.aborted) setState((before) => ({ ...before, failure }));
        await new Promise((done) => setTimeout(done, 1000));
      }
    })();
    return () => stop.abort();
  }, [view, detail, hidden]);
  return state.view === view ? state : { ...state, items: undefined };
}

export async function post<T>(action: string, request: unknown, signal?: AbortSignal): Promise<T> {
  const response = await fetch(`/api/${action}`, { method: "POST", body: JSON.stringify(request), signal }).catch(() => undefined);
  if (!response) throw new Error("slipway ui does not answer; check that it runs, and try again");
  if (!response.ok) throw new Error((await response.text()).trim());
  return response.json();
}

/** useAnswer posts a request that changes nothing, again when it differs. Until the answer comes, last has the one before. */
export function useAnswer<T>(action: string, request: unknown) {
  const [round, setRound] = useState(0);
  const [state, setState] = useState<{ asked?: string; answer?: T; failure?: string }>({});
  const asked = JSON.stringify({ request, round });
  useEffect(() => {
    const stop = new AbortController();
    post<T>(action, JSON.parse(asked).request, stop.signal).then(
      (answer) => stop.signal.aborted || setState({ asked, answer }),
      (error) => stop.signal.aborted || setState({ asked, failure: error.message }),
    );
    return () => stop.abort();
  }, [action, asked]);
  return { ...(state.asked === asked ? state : {}), last: state.answer, reload: () => setRound(round + 1) };
}
