/**
 * Gives each page the times of the viewer and buttons that copy. Keeps a live page up to date without loading it again, so
 * that what is open and chosen stays.
 */
const PAUSE_MS = 1000;
/** While all is well. Many people may keep the page open. */
const CALM_PAUSE_MS = 2000;
/** Only the title of a hidden page is seen. */
const HIDDEN_PAUSE_MS = 5000;
const STALE_MS = 4000;
/** Of the icon, while the proxy is silent. */
const GREY = "85898f";
/** While something is wrong. */
const ALARM_GAP_MS = 10_000;
/** Where the paths of the proxy begin, perhaps below a path of another site. */
const TOP = new URL("./", document.currentScript.src);
let seenMs = Date.now();
/** Whether the page is older than its title, because somebody selects text on it. */
let isHeld = false;
/** `null`: nobody wants one. Browsers allow sounds only after a click. */
let sound = null;
let nextAlarmMs = 0;
/** Whether the list of many pools also shows all that are well. */
let isUnfolded = false;

async function refresh() {
  const response = await fetch(location.href, { signal: AbortSignal.timeout(STALE_MS) });
  // The session has ended.
  if (response.status === 401) location.reload();
  if (!response.ok) return;
  const next = new DOMParser().parseFromString(await response.text(), "text/html");
  seenMs = Date.now();
  document.title = next.title;
  document.querySelector("link[rel=icon]")?.replaceWith(next.querySelector("link[rel=icon]"));
  const [now, then] = [document.querySelector("main"), dressed(next.querySelector("main"))];
  // A click needs the element that was pressed, and somebody who copies text needs the text.
  isHeld = now.innerHTML !== then.innerHTML && hasSelection(now);
  if (now.innerHTML !== then.innerHTML && !isHeld && !now.matches(":active")) show(now, then);
}

/** Adds what only a browser can do: times of the viewer, and buttons that copy commands. */
function dressed(main) {
  for (const time of main.querySelectorAll("time[datetime]"))
    time.textContent = new Date(time.dateTime).toLocaleString([], { dateStyle: "short", timeStyle: "medium" });
  const { timeZone } = Intl.DateTimeFormat().resolvedOptions();
  for (const zone of main.querySelectorAll(".zone")) zone.textContent = `Times are those of ${timeZone}.`;
  for (const field of main.querySelectorAll("label input[name=zone]")) field.value ||= timeZone;
  for (const command of main.querySelectorAll(".cmd")) {
    // Only a live page has several. Beside the button of an operation, its command would sound like a second one.
    const label = main.matches("#now") ? `Copy ${command.textContent.trim()}` : null;
    const copy = Object.assign(document.createElement("button"), {
      // In a form, any other type would start the operation.
      type: "button",
      className: "copy",
      textContent: "Copy",
      ariaLabel: label,
    });
    command.append(copy);
  }
  narrow(main);
  return main;
}

/** Of many pools, shows those that somebody searches for, or else the first ones. */
function narrow(main) {
  const [find, fold, found] = ["#find", "#fold", "#found"].map((id) => main.querySelector(id));
  if (find === null) return;
  const wanted = (document.querySelector("#find")?.value ?? "").trim().toLowerCase();
  const rows = [...main.querySelectorAll("[data-find]")];
  const folded = rows.filter((row) => row.matches(".folded"));
  for (const row of rows)
    row.hidden = wanted === "" ? !isUnfolded && folded.includes(row) : !row.dataset.find.includes(wanted);
  find.hidden = false;
  fold.hidden = wanted !== "" || folded.length === 0;
  fold.textContent = isUnfolded ? "Show fewer" : `Show ${folded.length} more, all well`;
  found.textContent = wanted === "" ? "" : `${rows.filter((row) => !row.hidden).length} of ${rows.length} pools`;
}

/** A link in the picture may lead to a pool that is folded, or that the search hides. */
function unfold(target) {
  const find = document.querySelector("#find");
  if (find === null || target.closest("#fold, a.pool") === null) return;
  isUnfolded = !isUnfolded || !target.matches("#fold");
  find.value = "";
  narrow(document);
}

/** Over plain HTTP from another machine the clipboard has only the old way. */
async function copy(button) {
  const code = button.parentElement.querySelector("code");
  const text = code.textContent.trim();
  const isCopied = await navigator.clipboard?.writeText(text).then(
    () => true,
    () => false,
  );
  if (!isCopied) {
    document.getSelection().selectAllChildren(code);
    document.execCommand("copy");
    document.getSelection().removeAllRanges();
  }
  button.textContent = "Copied";
}

/** A switch in the top line, because the page renews only what is below. */
function offerAlarm() {
  const button = Object.assign(document.createElement("button"), { id: "alarm", textContent: "Sound an alarm" });
  button.ariaPressed = "false";
  button.addEventListener("click", () => {
    const isWanted = sound === null;
    if (!isWanted) void sound.close();
    sound = isWanted ? new AudioContext() : null;
    button.ariaPressed = String(isWanted);
    button.textContent = isWanted ? "Alarm is on" : "Sound an alarm";
    // So that people know how it sounds, and that it does.
    if (isWanted) beep(1);
  });
  document.querySelector(".top").append(button);
}

/** Sounds while requests fail, or nobody knows. */
function soundAlarm() {
  if (sound === null || !/^[✕?]/.test(document.title)) nextAlarmMs = 0;
  else if (Date.now() >= nextAlarmMs) {
    nextAlarmMs = Date.now() + ALARM_GAP_MS;
    beep(3);
  }
}

function beep(times) {
  for (let time = 0; time < times; time += 1) {
    const tone = sound.createOscillator();
    tone.connect(sound.destination);
    tone.start(sound.currentTime + time / 2);
    tone.stop(sound.currentTime + time / 2 + 0.25);
  }
}

function hasSelection(main) {
  const selection = document.getSelection();
  return !selection.isCollapsed && selection.containsNode(main, true);
}

/** What is open stays open, and what has the focus keeps it, also while lines come and go above it. */
function show(now, then) {
  const known = controls(now);
  const focused = document.activeElement;
  // The field itself stays, with its text and its cursor.
  const find = now.querySelector("#find");
  if (find !== null) then.querySelector("#find")?.replaceWith(find);
  now.replaceWith(then);
  for (const [name, control] of controls(then)) {
    const before = known.get(name);
    if (control.matches("summary") && before) control.parentElement.open = before.parentElement.open;
    if (before && before === focused) control.focus({ preventScroll: true });
  }
}

/** Links and menus by what they say. Numbers in it may change. */
function controls(main) {
  const nameOf = (control) =>
    control.dataset.name ??
    control.getAttribute("href") ??
    control.getAttribute("aria-label") ??
    control.textContent.replace(/\d+/g, "");
  return new Map([...main.querySelectorAll("a, summary, button, input")].map((control) => [nameOf(control), control]));
}

/** Says that the proxy is silent, because the page looks well otherwise. */
function tellAge() {
  const silentMs = Date.now() - seenMs;
  const isStale = silentMs > STALE_MS;
  document.documentElement.classList.toggle("stale", isStale);
  document.querySelector("#gone").hidden = !isStale;
  const age = isHeld ? "not renewed while text is selected" : "now";
  document.querySelector("#age").textContent = isStale ? `no answer for ${Math.round(silentMs / 1000)} s` : age;
  if (!isStale) return;
  document.title = `? ${document.title.replace(/^\S+ /, "")}`;
  const icon = document.querySelector("link[rel=icon]");
  icon.href = icon.href.replace(/%23\w{6}/, `%23${GREY}`);
}

let isRefreshing = false;
let refreshedMs = Date.now();

async function tick() {
  const pauseMs = document.hidden ? HIDDEN_PAUSE_MS : document.title.startsWith("✓") ? CALM_PAUSE_MS : PAUSE_MS;
  if (isRefreshing || Date.now() - refreshedMs < pauseMs) return;
  isRefreshing = true;
  await refresh().catch(() => undefined);
  [isRefreshing, refreshedMs] = [false, Date.now()];
  tellAge();
  soundAlarm();
}

/** Only the paths of operations receive the cookie. */
async function tellWho() {
  const { by, signOut } = await (await fetch(new URL("hotspare/operate/who", TOP))).json();
  if (by === null) return;
  const link = Object.assign(document.createElement("a"), {
    href: new URL(`.${signOut}`, TOP),
    textContent: "sign out",
  });
  document.querySelector("#who").replaceChildren(`signed in as ${by}, `, link);
}

function follow() {
  // A hidden page follows slowly, so it may be old when somebody looks at it again.
  document.addEventListener("visibilitychange", () => void refresh().then(tellAge, () => undefined));
  document.addEventListener("input", () => narrow(document));
  document.addEventListener("click", ({ target }) => unfold(target));
  offerAlarm();
  new Worker(new URL("tick.js", TOP)).addEventListener("message", () => void tick());
  void tellWho().catch(() => undefined);
}

document.addEventListener("click", ({ target }) => target.matches(".copy") && void copy(target));
dressed(document.querySelector("main"));
if (document.querySelector("#now") !== null) follow();
