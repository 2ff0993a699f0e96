// SPDX-License-Identifier: Apache-2.0

import { Fragment, type ReactNode, useEffect, useRef } from "react";
import { createRoot } from "react-dom/client";
import { link, useAddress } from "./address";
import { ChartsView } from "./Charts";
import { ClassesView } from "./Classes";
import { ClusterView } from "./Cluster";
import { CreateView } from "./Create";
import { StorageView } from "./Data";
import { DeleteView } from "./Delete";
import { EditView } from "./Edit";
import { FleetView } from "./Fleet";
import { HostsView } from "./Hosts";
import { LogsView, YamlView } from "./Inspect";
import { ManifestView } from "./Manifest";
import { Failure, Loading, Notes, Title } from "./parts";
import { SettingsView } from "./Settings";
import { useWatch, type Watched } from "./server";
import type { Chart, Class, Cluster, Host, Session, Settings, Summary } from "./types";

function view<T>(watch: string, show: (items: T[], session: Session) => ReactNode) {
  return { watch, show: (items: unknown[], session: Session) => show(items as T[], session) };
}

const clusterViews = new Map(Object.entries({ plan: EditView, yaml: YamlView, logs: LogsView, data: StorageView, delete: DeleteView }));

function viewAt(path: string) {
  const [section, namespace = "", name = "", action] = path.split("/");
  switch (section) {
    case "cluster":
      return view<Cluster>(`cluster?${new URLSearchParams({ namespace, name })}`, ([cluster], session) => {
        if (!cluster)
          return (
            <>
              <Title text={name} />
              <p>
                Namespace {namespace} has no such cluster, or you may not read it. <a href="#/">See all clusters</a>
              </p>
            </>
          );
        const View = clusterViews.get(action ?? "") ?? ClusterView;
        return <View cluster={cluster} session={session} />;
      });
    case "classes":
      return view<Class>("classes", (classes) => <ClassesView classes={classes} />);
    case "create":
      return view<Class>("offered-classes", (classes, session) => <CreateView classes={classes} session={session} />);
    case "settings":
      return view<Settings>("settings", (all) => <SettingsView all={all} />);
    case "charts":
      return view<Chart>("charts", (charts) => <ChartsView charts={charts} />);
    case "hosts":
      return view<Host>("hosts", (hosts) => <HostsView hosts={hosts} />);
    case "manifest":
      return view("status", (_, session) => <ManifestView session={session} />);
    default:
      return view<Summary>("clusters", (clusters, session) => <FleetView clusters={clusters} session={session} />);
  }
}

function problemOf({ failure, status }: Watched) {
  if (failure === "refused") return "This browser has no access. Open the last link that slipway ui has printed; each link works once.";
  if (failure) return "The connection to slipway ui is lost. This is the last known state; the page keeps trying.";
  return status?.lost && `The management cluster cannot be read (${status.lost}). This is the last known state; the page keeps trying.`;
}

const sections = { "": "Fleet", classes: "Classes", settings: "Settings", charts: "Charts", hosts: "Hosts", manifest: "Manifest" };

function App() {
  const { path, query } = useAddress();
  const { watch, show } = viewAt(path);
  const why = watch.includes("?") && query.get("why");
  const watched = useWatch(watch, why ? `&${new URLSearchParams({ why })}` : "");
  const { session, status } = watched;
  const [items, problem] = [Object.values(watched.items ?? {}), problemOf(watched)];
  const [main, shownPath] = [useRef<HTMLElement>(null), useRef(path)];
  useEffect(() => {
    if (shownPath.current === path) return;
    shownPath.current = path;
    main.current?.focus();
    scrollTo(0, 0);
  });
  return (
    <>
      <header>
        <div className="top">
          <span className="brand">
            <img src="/icon.svg" alt="" width="24" height="24" />
            <span>Slipway</span>
          </span>
          <nav>
            {Object.entries(sections).map(([to, label]) => (
              <a key={to} href={link(to)} aria-current={to === path ? "page" : undefined}>
                {label}
              </a>
            ))}
          </nav>
          {session && (
            <span className="session muted">
              {[
                !status?.loaded && "loading",
                session.server.replace("https://", ""),
                session.namespaces?.join(", "),
                session.allowWrites ? "can apply plans" : "read-only",
              ]
                .filter(Boolean)
                .join(" · ")}
            </span>
          )}
        </div>
        <Failure text={problem} />
      </header>
      <main ref={main} tabIndex={-1} className={problem ? "stale" : ""}>
        <Notes list={status?.gaps} className="notice warn" />
        {session && watched.items && (items.length > 0 || status?.loaded) ? (
          <Fragment key={path}>{show(items, session)}</Fragment>
        ) : problem ? (
          <Title text="Not connected" />
        ) : (
          <Loading />
        )}
      </main>
    </>
  );
}

createRoot(document.getElementById("root") as HTMLElement).render(<App />);
