/** The pages on which an operator acts. */
import { formPage, planPage, refusalPage, runPage, signInPage } from "../../deploy/admin/action-page.ts";
import { eventsPage } from "../../deploy/admin/events-page.ts";
import { jobsPage } from "../../deploy/admin/jobs-page.ts";
import { ACTIONS_PATH } from "../../deploy/admin/person.ts";
import { operationAt } from "../../deploy/admin/operations.ts";
import { MAIN } from "../proxy/core/world.ts";
import { FAILED, manyJobs, someJobs } from "./many-jobs.ts";
import { NOW_MS } from "./past.ts";

const run = { id: "1", operation: "node/offline", by: "kim@office", reason: "", startedMs: NOW_MS } as const;
const steps = [
  { atMs: NOW_MS, text: "host-b is going offline: pool main moves to host-a" },
  { atMs: NOW_MS, text: "host-b is going offline: pool shop moves to host-c" },
];

export const FORMS: Readonly<Record<string, () => string>> = {
  "form-add": () =>
    formPage({
      operation: operationAt("pool/add")!,
      fields: new Map([["pool", "Orders!"]]),
      path: `${ACTIONS_PATH}pool/add`,
      filled: "filled",
      error: { message: "Orders! is no valid name: expected small letters, digits and -" },
    }),
  "form-join": () =>
    formPage({
      operation: operationAt("invite")!,
      fields: new Map(),
      path: `${ACTIONS_PATH}invite`,
      filled: "filled",
      error: null,
    }),
  "plan-switchover": () =>
    planPage({
      plan: {
        question: "Move pool main to host-b?",
        effects: [
          "host-a publishes its last commit and steps down. host-b serves.",
          "Writes wait for about 40 ms. No request fails.",
        ],
        button: "Switch over to host-b",
        command: "hotspare switchover --pool main --to host-b",
        to: "host-b",
        hosts: [
          { id: "host-b", text: "12 ms behind", fit: true },
          { id: "host-c", text: "offline: new disks", fit: false },
        ],
      },
      operation: {},
      fields: new Map([["pool", "main"]]),
      path: `${ACTIONS_PATH}switchover`,
      hidden: {},
    }),
  "run-going": () => runPage({ ...run, steps, end: null }, { title: "Take a node offline", home: "/", file: "" }),
  "run-joined": () =>
    runPage(
      {
        ...run,
        steps: [],
        end: {
          type: "done",
          atMs: NOW_MS,
          outcome: {
            text: "Run this on the new machine within an hour. host-d appears on the overview when it has joined.",
            command: `hotspare join 10.0.0.11:7101 --token hs1.${"a1B2".repeat(24)} --id host-d --listen 10.0.0.14:7100 --control 10.0.0.14:7101`,
          },
        },
      },
      { title: "Join a machine", home: "/", file: "" },
    ),
  jobs: () =>
    jobsPage({ cluster: "shop", pool: MAIN, found: { ...someJobs(), failed: FAILED }, actions: ACTIONS_PATH }),
  "jobs-thirty": () => jobsPage({ cluster: "shop", pool: MAIN, found: manyJobs(), actions: ACTIONS_PATH }),
  "jobs-unknown": () =>
    jobsPage({
      cluster: "shop",
      pool: MAIN,
      found: "Pool main is not served: host-a: refused; host-b: it is standby; host-c: it is standby",
      actions: ACTIONS_PATH,
    }),
  events: () => {
    const event = { atMs: NOW_MS, source: "vault", by: "host-a", type: "served", trouble: false, details: {} } as const;
    const found = { events: [{ ...event, text: "host-a serves main in epoch 7" }], silent: [] };
    return eventsPage({ found, find: "", source: "", troubles: false, path: "/" });
  },
  "sign-in": () => signInPage({ config: "/etc/hotspare/hotspare.yaml", path: `${ACTIONS_PATH}sign-in`, problem: null }),
  refused: () => refusalPage("host-b could not take pool main over: it is 40 s behind."),
};
