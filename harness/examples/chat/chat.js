// This file talks to the server. All that the page shows of the conversation comes from /watch.

import {drawBars, drawItem, drawQuestion} from "./draw.js"

/**
 * @typedef {object} Update
 * @property {number} keep
 * @property {string} [more]
 * @property {import("./draw.js").Item[]} [items]
 * @property {import("./draw.js").Question[]} [questions]
 * @property {boolean} [running]
 */

/** @param {string} id */
const byID = id => /** @type {HTMLElement} */ (document.getElementById(id))
const list = byID("items")
const input = /** @type {HTMLInputElement} */ (byID("message"))

// crypto.randomUUID would need HTTPS.
const randomID = () => crypto.getRandomValues(new Uint32Array(4)).join("-")

// The address names the conversation, and each request passes that part of it on.
byID("new").onclick = () => location.assign(`?chat=${randomID()}`)

/** @type {Set<string>} The IDs of the messages that the server has stored. */
const arrived = new Set()

/** @param {Update} update */
function apply({keep, more, items = [], questions = [], running = false}) {
  while (list.children.length > keep) list.lastElementChild?.remove()
  if (more) list.lastElementChild?.append(more)
  for (const item of items) list.append(drawItem(item))

  for (const {messageId} of items) {
    if (messageId) arrived.add(messageId)
  }
  drawBars(list.children.item(Math.max(keep - 1, 0)))
  showQuestions(questions)
  byID("working").hidden = !running // the model can be silent for minutes, as during retries
  byID("send").ariaDisabled = String(running)
  // Stop is enabled only when the turn has begun, because that turn's message has arrived by then.
  // On a stalled connection, a stop can still overtake a further message, which then runs.
  byID("stop").ariaDisabled = String(!running && questions.length === 0)
  if (unconfirmed && arrived.has(unconfirmed.id)) {
    if (input.value === unconfirmed.message) input.value = ""
    unconfirmed = undefined
  }
  suggest(list.children.length === 0 ? "Pack 1, pack 2, ship 1, ship 2, refund 3" : "")
}

/** @param {string} text */
function suggest(text) {
  if (input.defaultValue === text) return
  input.defaultValue = text // unlike value, it does not replace what the user has typed
  if (text && input.value === text) input.select()
}

/** @param {import("./draw.js").Question[]} questions */
function showQuestions(questions) {
  const box = byID("questions")
  const ids = questions.map(question => question.id).join()
  if (box.dataset.ids === ids) return // new buttons would lose the focus
  box.dataset.ids = ids
  const hadFocus = box.contains(document.activeElement)
  box.replaceChildren(...questions.map(question =>
    drawQuestion(question, answer => post("answer", {question: question.id, answer}))))
  if (hadFocus) input.focus()
}

let requests = new AbortController()

// A request holds a connection until its turn ends, so after a few of them none is left for Stop.
// This frees those of the page. The turn continues without them.
function hangUp() {
  requests.abort()
  requests = new AbortController()
}

window.onpagehide = hangUp // the browser may keep the page for the back button

const noReply = "The server has not replied."

/**
 * Sends a form, shows what has gone wrong, and reports whether it is known to have arrived.
 * @param {string} path
 * @param {Record<string, string>} fields
 */
async function post(path, fields) {
  byID("error").textContent = ""
  const keepalive = path === "stop" // it must arrive even if the user leaves at once
  const signal = keepalive ? undefined : requests.signal
  const request = {method: "POST", body: new URLSearchParams(fields), keepalive, signal}
  const reply = fetch(path + location.search, request)
  skipPause() // or the turn would run unseen, and the user would send the message again
  const problem = await reply
    .then(response => response.status > 500 ? noReply : response.text()) // those come from a proxy
    .catch(() => noReply)
  const isStored = arrived.has(fields.id)
  const updatesWillTell = problem === noReply && (isStored || signal?.aborted)
  if (problem && !updatesWillTell) byID("error").textContent = problem
  return isStored || !problem
}

/** @type {Set<string>} The IDs of the messages whose requests are open. */
const sending = new Set()

/** @type {{id: string, message: string} | undefined} It may have arrived, so it keeps its ID. */
let unconfirmed

byID("form").onsubmit = async event => {
  event.preventDefault()
  if (byID("send").ariaDisabled === "true") return
  const message = input.value
  const fields = message === unconfirmed?.message ? unconfirmed : {id: randomID(), message}
  unconfirmed = undefined
  input.value = ""
  list.scrollIntoView(false)
  sending.add(fields.id)
  const hasArrived = await post("ask", fields)
  sending.delete(fields.id)
  if (hasArrived) return
  unconfirmed = fields
  input.value ||= message
}

byID("stop").onclick = () => {
  if (byID("stop").ariaDisabled === "true") return
  // Hanging up on a message that is not stored yet would put it back into the input.
  const allHaveArrived = [...sending].every(id => arrived.has(id))
  if (allHaveArrived) hangUp()
  post("stop", {})
}

/** @type {EventSource | undefined} */
let source
let timer = 0

/**
 * Plans the next thing to do about the connection, in place of the previous one.
 * @param {number} seconds
 * @param {() => void} action
 */
function after(seconds, action) {
  clearTimeout(timer)
  timer = setTimeout(action, 1000 * seconds)
}

function connect() {
  source?.close()
  clearTimeout(timer)
  if (document.hidden) return // over HTTP/1, all tabs share six connections
  source = new EventSource("watch" + location.search)
  source.onerror = reconnect // by itself, it would give up after a proxy's 502
  source.onmessage = event => {
    const isBack = byID("connection").textContent !== ""
    if (isBack && !unconfirmed) byID("error").textContent = ""
    byID("connection").textContent = ""
    after(45, reconnect) // the server sends something every 20 seconds
    apply(JSON.parse(event.data))
  }
  after(5, () => {
    byID("connection").textContent = "No updates arrive. A proxy may be holding them back."
    after(45, connect)
  })
}

// After a deploy, all pages reconnect, and the server reads a log for each. A random wait spreads
// that work. Raise the upper end for a large crowd.
const maxReconnectSeconds = 5

function reconnect() {
  source?.close()
  byID("connection").textContent = "No connection. Trying again…"
  byID("working").hidden = true
  after(1 + Math.random() * (maxReconnectSeconds - 1), connect)
}

/** Connects at once if the page is waiting for its next attempt. */
function skipPause() {
  if (source?.readyState !== EventSource.CLOSED) return
  byID("connection").textContent = "" // or the first update would clear a new error too
  connect()
}

document.onvisibilitychange = connect
connect()
setInterval(() => drawBars(list.lastElementChild), 50)
