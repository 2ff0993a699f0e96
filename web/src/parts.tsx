// SPDX-License-Identifier: Apache-2.0

import { type ReactNode, useEffect, useId, useState } from "react";
import { keyOf, link } from "./address";
import { duration, withKeys } from "./text";

export function Title({ text, children }: { text: string; children?: ReactNode }) {
  useEffect(() => {
    document.title = `${text} · Slipway`;
  }, [text]);
  return (
    <div className="title">
      <h1>{text}</h1>
      {children}
    </div>
  );
}

/** Subtitle is the Title of a view below a cluster. */
export function Subtitle({ text, cluster }: { text: string; cluster: { namespace: string; name: string } }) {
  return (
    <Title text={text}>
      <a className="button" href={link(`cluster/${keyOf(cluster)}`)}>
        Back to the cluster
      </a>
    </Title>
  );
}

export function Card({ title, tone = "", children }: { title: ReactNode; tone?: string; children: ReactNode }) {
  const id = useId();
  return (
    <section className={`card ${tone}`} aria-labelledby={id}>
      <h2 id={id}>{title}</h2>
      {children}
    </section>
  );
}

export function Badge({ tone, children }: { tone: string; children: ReactNode }) {
  return <span className={`badge ${tone}`}>{children}</span>;
}

export function Time({ at }: { at: string }) {
  const age = Date.now() - Date.parse(at);
  // The clocks of browser and server differ.
  return (
    <time dateTime={at} title={at}>
      {age < -60_000 ? `in ${duration(-age)}` : `${duration(age)} ago`}
    </time>
  );
}

export function Command({ text }: { text: string }) {
  const [label, setLabel] = useState("Copy");
  const copy = async () => {
    setLabel(
      await navigator.clipboard.writeText(text).then(
        () => "Copied",
        () => "Not allowed",
      ),
    );
    setTimeout(() => setLabel("Copy"), 2000);
  };
  return (
    <div className="command">
      <code>{text}</code>
      <button type="button" onClick={copy} aria-live="polite">
        {label}
      </button>
    </div>
  );
}

export function Notes({ list, className = "muted" }: { list?: string[]; className?: string }) {
  return withKeys(list).map(([key, text]) => (
    <p key={key} className={className}>
      {text}
    </p>
  ));
}

export function Failure({ text }: { text?: string }) {
  return (
    text && (
      <p className="notice bad" role="alert">
        {text}
      </p>
    )
  );
}

/** Bar shows shares. The same numbers are beside it as text. */
export function Bar({ parts }: { parts: { tone: string; count: number }[] }) {
  return (
    <div className="bar">
      {withKeys(parts).map(([key, part]) => (
        <span key={key} className={part.tone} style={{ flexGrow: part.count }} />
      ))}
    </div>
  );
}

/** Limited shows the beginning of a long list, and more on request. */
export function Limited<T>({ list, first, children }: { list: T[]; first: number; children: (shown: T[]) => ReactNode }) {
  const [limit, setLimit] = useState(first);
  return (
    <>
      {children(list.slice(0, limit))}
      {list.length > limit && (
        <button type="button" className="more" onClick={() => setLimit(limit * 5)}>
          Show more ({list.length - limit} left)
        </button>
      )}
    </>
  );
}

export const Loading = () => (
  <p className="muted" role="status">
    Loading…
  </p>
);
