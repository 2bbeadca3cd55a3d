// The server sends what has changed in the session. This script keeps it as a tree of turns, steps and calls, and draws the part
// that fits a page. The output of models and tools is only set as text, never as markup.
"use strict";

const session = {children: []};
const nodes = new Map(); // by place: "1" is a turn, "1.2" a step, "1.2.3" a call; the fields are those of node in Go
let latest = {}; // the latest update
let ahead = 0; // how far the clock of the server is ahead of this one, in milliseconds
let lost = 0; // when the connection broke, or 0
let reading = ""; // the place of the row that had the focus last; drawList keeps it on the page

const $ = id => document.getElementById(id);
const ongoing = () => latest.live || latest.paused;
const now = () => ongoing() ? lost || Date.now() + ahead : latest.last;

// --- What the server sends ---

function connect() {
  const source = new EventSource("updates?after=" + (latest.seq ?? 0));
  source.onmessage = e => receive(JSON.parse(e.data));
  source.onerror = () => {
    source.close();
    setTimeout(connect, 1000);
    lost ||= Date.now() + ahead;
    draw();
  };
}

// These fields of a node can become empty again, and an update then leaves them out.
const passing = {lines: "", exit: "", size: "", answered: undefined};

function receive(update) {
  latest = update;
  ahead = update.now - Date.now();
  lost = 0;
  for (const change of update.nodes ?? []) {
    const n = Object.assign(nodes.get(change.at) ?? add(change.at), passing, change);
    if (n.level === 2) n.waiting ??= n.step.settled; // a call that waits for a permit from the start has no event for it
    touch(n);
  }
  draw();
}

// add adds a turn, a step or a call. It sorts them, because the calls of a program can come out of order.
function add(at) {
  const path = at.split("."), number = +path.pop(), parent = nodes.get(path.join(".")) ?? session;
  const n = {at, number, parent, level: path.length, children: []};
  n.turn = parent.turn ?? n;
  n.step = parent.step ?? (n.level === 1 ? n : undefined);
  let i = parent.children.length;
  while (i > 0 && parent.children[i - 1].number > number) i--;
  parent.children.splice(i, 0, n);
  nodes.set(at, n);
  return n;
}

// touch marks a node, and those above it, to be drawn again.
function touch(n) {
  for (; n; n = n.parent) n.touched = true;
}

// --- What it means ---

const active = n => ["running", "waiting", "asking"].includes(stateOf(n));
const below = n => n.children.flatMap(c => c.children.length ? [c, ...below(c)] : c);
const count = (all, what) => `${all.length} ${what}${all.length === 1 ? "" : "s"}`;

// stateOf returns the id of a mark in the page.
function stateOf(n) {
  if (n.outcome) return n.outcome === "done" && n.level === 1 ? "answered" : n.outcome;
  if (n.reason) return n.reason === "done" ? "done" : ["cancelled", "interrupted"].includes(n.reason) ? "stopped" : "failed";
  if (n.turn.settled || !ongoing() || n.level > 2 && n.parent.settled) return "stopped";
  return n.asked && !n.answered ? "asking" : n.started ? "running" : "waiting";
}

const numberOf = at => at.split(".").slice(2).join(".");
const needsPermit = n => (n.wait?.text || "a permit") === "a permit";
// subjectOf returns what a call is about. Of a long path, it is the end, in which paths differ.
const subjectOf = n => (n.text ?? "").replace(/^(?=.{32})[^\s:]*(?=(\/[^\s/]+){2}$)/, "…");

function titleOf(n) {
  if (n.level > 1) return [`${numberOf(n.at)} ${n.name}`, n.args ?? subjectOf(n)];
  if (n.level === 0) return [`Turn ${n.number}`, n.text ?? ""];
  return ["Model", n.text || (n.settled ? "makes " + count(n.children, "call") : active(n) ? "thinks" : "did not answer")];
}

// endOf returns when a node ended, or 0 if that is unknown. For an interrupted turn, the log says only when it was resumed.
const endOf = n => n.reason === "interrupted" ? 0 : n.settled ?? (n.level === 1 ? endOf(n.turn) : 0);

// spent returns how long a node has taken, or has waited so far.
function spent(n) {
  const end = endOf(n);
  if (end) return end - (n.started ?? end);
  return stateOf(n) === "stopped" ? 0 : now() - ((n.asked && !n.answered ? n.asked : n.started ?? n.waiting) ?? now());
}

function statusOf(n, state) {
  if (!n.started && ["stopped", "failed"].includes(state)) return "did not run";
  if (state === "stopped") return "interrupted" + (endOf(n) ? " after " + duration(spent(n)) : "");
  if (state === "waiting" && !n.waiting) return ""; // for a permit, since an unknown time
  const what = state === "failed" ? n.exit || "failed" : n.size;
  return (what ? what + ", " : "") + duration(spent(n), !n.settled);
}

// whyOf says what a call waits for, and the resource key that both calls use.
function whyOf(n, state) {
  if (state === "asking") return ["asks you: " + (n.question ?? "may it run?"), ""];
  if (state !== "waiting") return ["", ""];
  if (needsPermit(n)) return ["waits until fewer calls run", ""];
  const {text, call, key = ""} = n.wait, name = nodes.get(call)?.name;
  const reason = text.match(/\((exclusive|order)\)$/)?.[1];
  const what = call ? `call ${numberOf(call)}` + (name ? ` (${name})` : "") : text.replace(/ \(.*/s, "");
  const why = key ? ", both use" : {exclusive: ", one of them runs alone", order: ", which goes first"}[reason] ?? "";
  return ["waits for " + what + why, key.replace(/^file\/.*\//, "")];
}

// duration returns a text such as "1.2 s". While something runs, it changes once a second.
function duration(ms, runs) {
  const s = Math.floor(ms / 1000), min = Math.floor(s / 60), h = Math.floor(min / 60);
  if (h) return h + " h" + (min % 60 ? ` ${min % 60} min` : "");
  if (min) return min + " min" + (s % 60 ? ` ${s % 60} s` : "");
  if (runs || s > 9) return Math.max(s, 0) + " s";
  return s ? (ms / 1000).toFixed(1) + " s" : ms < 1 ? "<1 ms" : ms + " ms";
}

// --- The top: what happens now, and what took so long ---

const endings = new Map([
  ["done", "Done"], ["cancelled", "Cancelled"], ["failed", "Failed"],
  ["limit", "Stopped at a limit"], ["cutOff", "The answer was cut off"],
]);

// drawNow says what happens now, or how the turn ended.
function drawNow(turn) {
  const step = turn.children.at(-1), state = stateOf(turn), over = state !== "running";
  const {asking = [], running = [], waiting = [], stopped = []} = Object.groupBy([step, ...below(step)], stateOf);
  const [oldest, ...others] = running.filter(n => n.level === 2).sort((a, b) => a.started - b.started);
  const first = asking[0] ?? oldest ?? running[0] ?? waiting[0];
  const headline = over ? endings.get(turn.reason) ?? "Interrupted"
    : asking.length ? "Waiting for your answer"
    : oldest ? "Running " + [oldest.name, subjectOf(oldest)].filter(s => s).join(": ") +
      (others.length ? ` and ${count(others, "other call")}` : "")
    : waiting.length ? "Waiting" : "The model is thinking";
  mark($("top"), over || !first ? state : stateOf(first));
  write($("headline"), headline);
  write($("elapsed"), over ? endOf(turn) ? duration(spent(turn)) : "" : first ? duration(spent(first), true) : "");
  write($("task"), turn.text ?? "");
  document.title = headline + " · keywave";
  write($("news"), over || asking.length ? headline : ""); // for screen readers: only what matters

  const cut = stopped.filter(n => n.started);
  write($("what"), !over ? "Now" : turn.error ? "Why" : cut.length ? "What was interrupted" : "Answer");
  write($("answer"), over ? turn.error ?? (cut.length ? "" : step.text ?? "") : "");
  const items = (over ? [cut] : [asking, running, waiting.filter(n => !needsPermit(n))]).flatMap(all => all.slice(0, maxItems));
  const more = asking.length + running.length + waiting.length > items.length;
  write($("count"), more ? `${running.length} running, ${waiting.length} waiting` : "");
  drawItems($("now"), items.map(n => ({n})));
}

// drawSlow shows the longest parts of a turn: calls, all requests to the model, and all answers of the user.
function drawSlow(turn) {
  const all = below(turn), asked = all.filter(n => n.asked), total = spent(turn) || now() - turn.started;
  const sum = (all, f) => all.reduce((s, n) => s + f(n), 0), answering = sum(asked, n => (n.answered ?? now()) - n.asked);
  const slow = all.filter(n => n.level > 1 && n.started).map(n => ({n, ms: spent(n)}));
  slow.push({n: turn.children.at(-1), ms: sum(turn.children, spent), text: count(turn.children, "request"), state: "answered"});
  slow.push({n: asked[0], ms: answering, title: "You", text: count(asked, "question"), state: "asking"});
  const long = slow.filter(i => i.ms > total / 50).sort((a, b) => b.ms - a.ms).slice(0, maxItems);
  $("slow").parentElement.hidden = !long.length;
  write($("total"), duration(total, !turn.settled) + " in all");
  drawItems($("slow"), long);
  long.forEach((i, at) => $("slow").children[at].style.setProperty("--share", Math.min(i.ms / total, 1)));
}

// drawFacts says where the session works, and how many tokens it has used.
function drawFacts({dir, tokens, context = 0, notice = ""}) {
  const number = n => n.toLocaleString("en");
  const used = tokens && `${number(tokens.input)} tokens in, ${number(tokens.output)} out`;
  const last = context && `${number(context)} in the last request`;
  write($("facts"), [dir, used, last].filter(s => s).join(" · "));
  write($("notice"), notice);
}

const maxItems = 4; // in a list at the top

function drawItems(list, items) {
  while (list.children.length > items.length) list.lastChild.remove();
  items.forEach(({n, ms, ...texts}, i) => {
    const row = list.children[i] ?? list.appendChild(clone("item"));
    row.querySelector("a").href = "#" + n.at;
    drawTexts(row, n, ms ? {status: duration(ms, !n.settled), ...texts} : texts);
  });
}

// --- The tree ---

// write sets a text. It replaces characters that reverse the direction of the text after them.
function write(e, s) {
  s = s.replace(/[\u202a-\u202e\u2066-\u2069]/g, "\ufffd");
  if (e.textContent !== s) e.textContent = s;
}

function mark(e, state) {
  e.dataset.state = state;
  e.querySelector("use").setAttribute("href", "#" + state);
  e.querySelector("svg").classList.toggle("turning", state === "running");
}

const clock = time => new Date(time - ahead).toLocaleString([], {dateStyle: "medium", timeStyle: "short"});
const clone = id => $(id).content.firstElementChild.cloneNode(true);

function draw() {
  const turn = session.children.at(-1);
  write($("connection"), lost ? `No connection since ${clock(lost)}. After a restart, the page has a new link.`
    : latest.error ? latest.error
    : latest.paused ? "Paused until someone answers"
    : latest.live ? "Live"
    : turn ? (turn.settled ? "" : "The agent has stopped. ") + "Last event: " + clock(latest.last) : "Up to date");
  document.body.className = lost || latest.error ? "lost" : latest.live ? "live" : "";
  if (turn) {
    drawFacts(latest);
    drawNow(turn);
    drawSlow(turn);
  } else if (latest.seq || latest.error) write($("headline"), latest.error ? "Cannot read the log" : "Nothing has happened yet");
  drawList($("turns"), session.children.toReversed(), 0);
}

function drawTexts(row, n, texts) {
  const state = stateOf(n), [title, text] = titleOf(n), [why, key] = whyOf(n, state);
  mark(row, texts?.state ?? state);
  for (const [name, s] of Object.entries({title, text, why, key, status: statusOf(n, state), ...texts})) {
    if (name !== "state") write(row.querySelector("." + name), s);
  }
  return state;
}

const firstRows = 25; // of a long list; a button draws more

function drawList(list, all, current) {
  const place = reading + ".", read = all.findIndex(n => place.startsWith(n.at + "."));
  list.limit = Math.max(list.limit ?? firstRows, read < 0 ? 0 : read < current ? 3 * (current - read) : read - current + 1);
  const first = Math.max(0, Math.min(current - Math.floor(list.limit / 3), all.length - firstRows));
  const last = Math.min(all.length, current + list.limit);
  const drawn = all.slice(first, last), rows = drawn.map(n => n.row ??= newRow(n));
  if (first > 0) rows.unshift(moreRow(list, "earlier", first));
  if (last < all.length) rows.push(moreRow(list, "later", all.length - last));
  const keep = new Set(rows);
  for (const e of [...list.children]) if (!keep.has(e)) e.remove();
  rows.forEach((e, i) => { if (list.children[i] !== e) list.insertBefore(e, list.children[i] ?? null); });
  for (const n of drawn) if (n.touched) drawNode(n);
}

function moreRow(list, side, length) {
  const row = list[side] ??= clone("more"), button = row.firstChild;
  write(button, count({length}, "more " + (!list.node ? "turn" : list.node.level ? "call" : "step")));
  button.onclick = () => {
    list.limit += 5 * firstRows;
    touch(list.node);
    draw();
  };
  return row;
}

function newRow(n) {
  const row = clone("row");
  row.id = n.at;
  row.className = ["turn", "step", "call"][Math.min(n.level, 2)];
  row.lastElementChild.node = n;
  row.firstElementChild.ontoggle = () => { touch(n); draw(); };
  n.touched = true;
  return row;
}

function drawNode(n) {
  const [details, list] = n.row.children, state = drawTexts(n.row, n);
  n.row.querySelector("svg").setAttribute("aria-label", state);
  for (const name of ["error", "notice", "lines"]) {
    write(n.row.querySelector("." + name), n[name] ?? "");
  }
  if (n.level === 1) drawAxis(n);
  if (n.level > 1) drawBars(n);
  if (n.level > 0 && details.open && n.loaded !== state) load(n, state);
  if (n.level > 0) drawList(list, n.children, Math.max(n.children.findIndex(active), 0));
  else if (details.open || n === session.children.at(-1)) drawList(list, n.children.toReversed(), 0);
  n.touched = active(n) || n.children.some(c => c.touched);
}

const lengths = [1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1200, 1800, 3600, 7200]; // of a time axis, in seconds

// drawAxis sets the length of the time axis, which all calls of a step share. It grows in jumps, so that the bars visibly grow in
// between.
function drawAxis(step) {
  const all = below(step), at = now() - step.settled;
  const end = all.some(active) ? at : all.reduce((end, n) => Math.max(end, (n.settled ?? n.started ?? 0) - step.settled), 0);
  const length = lengths.find(s => s * 1000 >= end) * 1000 || end;
  step.row.style.setProperty("--length", length);
  step.row.style.setProperty("--now", Math.min(at, length));
  step.row.lastElementChild.dataset.length = all.length ? duration(length, true) : "";
}

function drawBars(n) {
  const drawBar = (name, from, to) => {
    const bar = n.row.querySelector(".track ." + name);
    bar.hidden = !from;
    bar.style.setProperty("--from", from - n.step.settled);
    if (to) bar.style.setProperty("--to", to - n.step.settled);
  };
  drawBar("waiting", n.waiting, n.started ?? n.settled);
  drawBar("asking", n.asked, n.answered);
  drawBar("running", n.started, n.settled);
  drawBar("reason", n.waiting ?? n.asked);
}

// load shows the long texts of a step or a call that is open.
async function load(n, state) {
  n.loaded = state;
  loadDiff(n);
  const texts = await fetch("details?at=" + n.at).then(answer => answer.json()).catch(() => {
    n.loaded = "";
    return ["Details", "There is no connection."];
  });
  n.row.querySelector("dl").replaceChildren(...texts.map((s, i) => {
    const e = document.createElement(i % 2 ? "dd" : "dt");
    write(e, s.slice(0, 1e6));
    return e;
  }));
}

async function loadDiff(n) {
  const get = () => fetch("diff?at=" + n.at).then(answer => answer.json()).catch(() => []);
  const lines = n.size ? await get() : [];
  n.row.querySelector(".diff").replaceChildren(...lines.map(line => {
    const e = document.createElement({"+": "ins", "-": "del"}[line[0]] ?? "span");
    write(e, line);
    return e;
  }));
}

addEventListener("focusin", e => { reading = e.target.closest("li")?.id || reading; });

// A link at the top leads to the row of a call, which need not be drawn yet.
addEventListener("hashchange", () => {
  const n = nodes.get(location.hash.slice(1));
  if (!n) return;
  reading = n.at;
  touch(n);
  draw();
  n.row?.scrollIntoView({block: "center"});
  n.row?.querySelector("summary").focus({preventScroll: true});
});

connect();
setInterval(() => { if (ongoing() && !lost) draw(); }, 500);
