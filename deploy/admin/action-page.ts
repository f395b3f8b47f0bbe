/** The pages on which an operator acts: form, dry run with reason and command, progress, result. They need no script. */
import { html, type Html } from "../../proxy/admin/page/html.ts";
import { markOf, shapes } from "../../proxy/admin/page/marks.ts";
import type { Field, Operation } from "../cli/cluster/operation.ts";
import type { Fields, ShownPlan } from "./operation.ts";
import type { Run } from "./runs.ts";

interface Frame {
  readonly title: string;
  readonly content: Html;
  /** Seconds until the page loads itself again; `null`: it does not. */
  readonly again?: number | null;
}

export const frame = ({ title, content, again = null }: Frame): string =>
  html`<!doctype html>
    <html lang="en">
      <head>
        <meta charset="utf-8" />
        <meta name="viewport" content="width=device-width" />
        ${again === null ? null : html`<meta http-equiv="refresh" content="${again}" />`}
        <title>${title}</title>
        <link rel="stylesheet" href="/style.css" />
        <script src="/page.js" defer></script>
      </head>
      <body>
        ${shapes()}
        <main class="form box">
          <h1>${title}</h1>
          ${content}
        </main>
      </body>
    </html> `.source;

/** Not *Cancel*, which is the name of an operation on jobs. */
const back = (home = "/"): Html => html`<a class="btn" href="${home}">Back</a>`;
const done = (home = "/"): Html =>
  html`<footer><a class="btn main" href="${home}">${home === "/" ? "Back to the overview" : "Back"}</a></footer>`;

export interface FormParts {
  readonly operation: Pick<Operation, "title" | "fields">;
  readonly fields: Fields;
  /** Where the form goes. */
  readonly path: string;
  /** Name of a hidden field, which says that the fields come from this form. */
  readonly filled: string;
  /** Where *Back* goes. Default: the overview. */
  readonly home?: string;
  /** Why the last values were not accepted. */
  readonly error: { readonly message: string } | null;
}

/** Asks for the fields of an operation. What was typed stays. */
export const formPage = ({ operation, fields, path, filled, home, error }: FormParts): string =>
  frame({
    title: operation.title,
    content: html`<form method="get" action="${path}">
      <input type="hidden" name="${filled}" value="1" />
      ${error === null ? null : html`<p class="why bad" role="alert">${error.message}</p>`}
      ${operation.fields.map((field) => control(field, fields.get(field.name) ?? ""))}
      <footer>${back(home)} <button class="main">Continue</button></footer>
    </form>`,
  });

function control({ name, label, choices, example = "", needed }: Field, value: string): Html {
  const must = needed === true ? html` required` : null;
  if (choices === undefined)
    return html`<label
      ><span>${label}</span><input name="${name}" value="${value}" placeholder="${example}" ${must}
    /></label>`;
  const options = choices.map(
    (choice) => html`<option ${choice === (value || choices[0]) ? html`selected` : null}>${choice}</option>`,
  );
  return html`<label
    ><span>${label}</span
    ><select name="${name}">
      ${options}
    </select></label
  >`;
}

export interface PlanParts {
  readonly plan: ShownPlan;
  readonly operation: Pick<Operation, "needsReason"> & { readonly withoutReason?: true };
  readonly fields: Fields;
  /** Path of the operation, to which the form is sent. */
  readonly path: string;
  readonly hidden: Readonly<Record<string, string>>;
  /** Where *Back* goes. Default: the overview. */
  readonly home?: string;
}

/** Name of the buttons that choose another host. They show the page again, with the reason that was typed. */
export const CHOOSE = "hotspare-choose";

export function planPage({ plan, operation, fields, path, hidden, home }: PlanParts): string {
  const sent = new Map(fields);
  sent.delete("reason");
  if (plan.to !== null) sent.set("to", plan.to);
  for (const [name, value] of Object.entries({ ...plan.agreed, ...hidden })) sent.set(name, value);
  const must = operation.needsReason === true ? html`required` : null;
  return frame({
    title: plan.question,
    content: html`<form method="post" action="${path}">
      <button class="default" tabindex="-1" aria-hidden="true">${plan.button}</button>
      ${[...sent].map(([name, value]) => html`<input type="hidden" name="${name}" value="${value}" />`)}
      <h2>What will happen</h2>
      <ul class="dry">
        ${plan.effects.map((text) => html`<li>${text}</li>`)}
      </ul>
      ${
        plan.hosts.length === 0
          ? null
          : html`<h2>To</h2>
              <ul class="pick">
                ${plan.hosts.map((host) => hostChoice(host, plan))}
              </ul>`
      }
      ${
        operation.withoutReason === true
          ? null
          : html`<label
              ><span>Reason, for the others${operation.needsReason === true ? " (needed)" : ""}</span
              ><input name="reason" maxlength="256" value="${fields.get("reason") ?? ""}" autofocus ${must}
            /></label>`
      }
      ${
        plan.command === ""
          ? null
          : html`<p class="soft">The same as a command:</p>
              <div class="cmd"><code>${plan.command}</code></div>`
      }
      <footer>${back(home)} ${plan.isDone ? null : html`<button class="main">${plan.button}</button>`}</footer>
    </form>`,
  });
}

function hostChoice({ id, text, fit }: ShownPlan["hosts"][number], { to }: ShownPlan): Html {
  const isOpen = fit && id !== to;
  return html`<li>
    ${isOpen ? html`<button name="${CHOOSE}" value="${id}">${id}</button>` : html`<b>${id}</b>`}<span>${text}</span
    ><span>${id === to ? "chosen" : fit ? "" : "not possible"}</span>
  </li>`;
}

/** While the operation runs, the page loads itself again. The operation continues when nobody looks. */
export function runPage(
  { steps, end, by }: Run,
  { title, home, file }: { readonly title: string; readonly home: string; readonly file: string },
): string {
  const list = html`<ol class="dry" aria-label="Steps">
    ${steps.map(({ text }, at) => html`<li>${markOf(at === steps.length - 1 && end === null ? "moving" : "ok")} ${text}</li>`)}
  </ol>`;
  if (end === null)
    return frame({
      title: `${title}: in progress`,
      again: 1,
      content: html`${list}
        <p class="soft">Started by ${by}. It continues if you close this page.</p>
        ${done(home)}`,
    });
  if (end.type === "failed")
    return frame({
      // Its steps stay, such as a pool that was added and that no host can serve.
      title: steps.length === 0 ? "This was not done." : "This was not completed.",
      content: html`<p>${end.error.message}</p>
        ${list}${done(home)}`,
    });
  const { text, command = null, file: made } = end.outcome;
  return frame({
    title: text,
    content: html`${command === null ? null : html`<div class="cmd"><code>${command}</code></div>`}${
      made === undefined ? null : html`<p><a class="btn main" href="${file}" download>Download</a></p>`
    }${list}${done(home)}`,
  });
}

/** `token`: for spaces that other machines reach; `null`: none is needed. */
export const createdPage = (command: string, token: string | null): string =>
  frame({
    title: "The cluster is created. Start it with this command.",
    content: html`<div class="cmd"><code>${command}</code></div>
      ${
        token === null
          ? null
          : html`<p>The token for all spaces, shown only here:</p>
              <p><code>${token}</code></p>`
      }
      <p class="soft">You can close this page.</p>`,
  });

/** `again`: where the person can correct it; `null`: only the overview helps. */
export const refusalPage = (message: string, again: string | null = null): string =>
  frame({
    title: "This was not done.",
    content: html`<p>${message}</p>
      ${again === null ? done() : html`<footer>${back()} <a class="btn main" href="${again}">Try again</a></footer>`}`,
  });

export const lostPage = (): string =>
  frame({
    title: "It is not known here how this ended.",
    content: html`<p>
        The proxy has started again since. The operation may have taken effect: the overview shows the present state.
      </p>
      ${done()}`,
  });

/** For a dry run: nothing was asked for yet. */
export const impossiblePage = (title: string, message: string, home?: string): string =>
  frame({
    title: `${title}: not possible now.`,
    content: html`<p>${message}</p>
      ${done(home)}`,
  });

export interface SignInParts {
  /** Path of the configuration. */
  readonly config: string;
  /** Where a token is sent; `null`: none is configured. */
  readonly path: string | null;
  readonly problem: string | null;
}

export const signInPage = ({ config, path, problem }: SignInParts): string =>
  frame({
    title: "Sign in to operate the cluster.",
    content: html`${
        path === null
          ? null
          : html`<form method="post" action="${path}">
              ${problem === null ? null : html`<p class="why bad" role="alert">${problem}</p>`}
              <label><span>Your token</span><input name="token" type="password" required autofocus /></label>
              <footer><button class="main">Sign in</button></footer>
            </form>`
      }
      <p>
        ${path === null ? "Run" : "Or run"} this command on the proxy's machine, as a user who can read the cluster's
        secret, and open the link that it prints.
      </p>
      <div class="cmd"><code>hotspare dashboard --config ${config}</code></div>
      <footer><a class="btn" href="/">Back to the overview</a></footer>`,
  });
