// What a program finds besides the language. Each program has an engine of its own: one that overwrites a built-in
// function harms only itself. The host is a function: host(what, a, b).
(host, names, output) => {
  "use strict";
  const { parse, stringify, rawJSON, isRawJSON } = JSON;
  const { isArray } = Array, { isInteger, isSafeInteger, isFinite } = Number, { isError } = Error;
  const { Date } = globalThis; // a program may replace it with a fake clock
  const objectPrototype = Object.prototype, tag = objectPrototype.toString;
  const kindOf = (value) => tag.call(value).slice(8, -1); // "Date", "Map", "Promise"
  const hide = (object, key, value) => Object.defineProperty(object, key, { value, writable: true, configurable: true });

  // Numbers hold integers up to 2^53 exactly. Larger ones of a tool's JSON become a BigInt, and a BigInt is written with
  // all its digits.
  hide(BigInt.prototype, "toJSON", function toJSON() { return rawJSON(String(this)); });
  const exact = (key, value, { source }) =>
    isInteger(value) && !isSafeInteger(value) && /^-?\d+$/.test(source) ? BigInt(source) : value;
  const useExactDigits = "pass a BigInt of the original digits, never of this number. Write 123n, or parse with " +
    "JSON.parse(text, (key, value, {source}) => /^-?\\d{16,}$/.test(source) ? BigInt(source) : value)";

  // The engine formats only local time, which need not be UTC in the host's process.
  const formatsInUTC = (date) => {
    const [year, month, day, hour, minute, second] = date.toISOString().match(/\d+/g);
    const clockHour = String(hour % 12 || 12).padStart(2, "0");
    const dateText = `${month}/${day}/${year}`;
    const timeText = `${clockHour}:${minute}:${second} ${hour < 12 ? "AM" : "PM"}`;
    return { toLocaleString: `${dateText}, ${timeText}`, toLocaleDateString: dateText, toLocaleTimeString: timeText };
  };

  // The engine ignores the arguments of these methods, so it would print another hour, or swap day and month.
  for (const name of ["toLocaleString", "toLocaleDateString", "toLocaleTimeString"]) {
    const format = Date.prototype[name], printsDate = name !== "toLocaleTimeString";
    hide(Date.prototype, name, function (locales, options) {
      const zone = options?.timeZone, locale = isArray(locales) ? locales[0] : locales;
      if (zone && !/^((Etc\/)?(UTC|GMT([+-]?0)?)|[+-]00(:?00)?)$/i.test(zone)) {
        throw new RangeError(`the time zone ${zone} is not available: find its offset from UTC on that day, ` +
          "with any summer time, and use new Date(date.getTime() + hours * 3600e3).toISOString().slice(0, 16)");
      }
      if (printsDate && locale && !/^(default|en|en-US(-.+)?)$/i.test(locale)) {
        throw new RangeError(`the locale ${locale} is not available: build the text from ` +
          "date.getUTCDate(), date.getUTCMonth() + 1 and date.getUTCFullYear(), or use date.toISOString()");
      }
      if (!zone || !this.getTimezoneOffset()) return format.call(this);
      return formatsInUTC(this)[name];
    });
  }

  // The engine skips only blanks around a date. It would take "2024-03-05\r" for an invalid one,
  // and "\t2024-03-05" for a day in 2001.
  const { construct } = Reflect, parseDate = Date.parse;
  const TrimmingDate = new Proxy(Date, {
    __proto__: null, // or a method that a program adds to all objects, such as get, would be a trap
    construct(target, args, newTarget) {
      const isText = args.length === 1 && typeof args[0] === "string";
      return construct(target, isText ? [args[0].trim()] : args, newTarget);
    },
  });
  // Unlike a function expression, a method cannot be called with new.
  const trimming = { parse(text) { return parseDate(`${text}`.trim()); } };
  hide(Date, "parse", trimming.parse);
  hide(Date.prototype, "constructor", TrimmingDate);
  hide(globalThis, "Date", TrimmingDate);

  const isByte = (value) => isInteger(value) && value >= 0 && value <= 255;
  const isBytes = (value) =>
    ArrayBuffer.isView(value) || (isArray(value) && value.length > 0 && value.every(isByte));

  // hasText reports whether a value means something as a string, unlike "undefined",
  // "[object Object]", or "104,105" for bytes. Node encodes those too, which hides a mistake.
  const hasText = (value) => {
    if (value === undefined || value === null || Number.isNaN(value)) return false;
    if (typeof value === "function" || isBytes(value)) return false;
    if (isArray(value)) return value.every(hasText);
    return typeof value === "string" || `${value}` !== tag.call(value);
  };

  const btoa = (value) => {
    if (!hasText(value)) {
      const given = value ? `this ${kindOf(value)}` : value;
      const advice = isBytes(value) ? ": for an array of bytes, use new Uint8Array(bytes).toBase64()" : "";
      throw new TypeError(`btoa needs a text, not ${given}${advice}`);
    }
    const text = `${value}`;
    if (/[^\0-\xff]/.test(text)) {
      const error = new Error("btoa takes only Latin-1: to encode UTF-8, use btoa(unescape(encodeURIComponent(text)))");
      throw hide(error, "name", "InvalidCharacterError");
    }
    return Uint8Array.from(text, (c) => c.charCodeAt(0)).toBase64();
  };

  // argumentsOf returns the arguments of a call as JSON. A property that is undefined is left out. Everything else that
  // JSON.stringify would drop or change is an error that names its place.
  const argumentsOf = (args) => {
    const holders = new Map(); // object → the object that holds it, and under which key
    const refuse = (holder, key, why) => {
      let path = "";
      for (; holders.has(holder); [holder, key] = holders.get(holder)) {
        path = (isArray(holder) ? `[${key}]` : `.${key}`) + path;
      }
      throw new TypeError(`arguments${path} ${why}`);
    };
    let room = 8 << 20;
    return stringify(args, function (key, value) {
      const given = this[key]; // before its toJSON
      room -= typeof given === "string" ? given.length : 32;
      if (room < 0) refuse(this, key, "is too much for one call");
      if (!key.isWellFormed() || typeof given === "string" && !given.isWellFormed()) refuse(this, key, "has half of a surrogate pair");
      switch (typeof given) {
        case "undefined": return isArray(this) ? refuse(this, key, "is undefined") : undefined;
        case "function": case "symbol": return refuse(this, key, `is a ${typeof given}`);
        case "number":
          if (!isFinite(given)) refuse(this, key, `is ${given}, which JSON cannot hold`);
          if (isInteger(given) && !isSafeInteger(given)) {
            refuse(this, key, `is ${given}, but numbers beyond 2^53 are rounded: ${useExactDigits}`);
          }
          return value;
        case "object":
          if (given === null || isRawJSON(given)) return value;
          if (kindOf(given) === "Promise") refuse(this, key, "is a promise: await it first");
          if (isArray(given) ? Object.keys(given).length !== given.length : ![objectPrototype, null].includes(Object.getPrototypeOf(given))) {
            refuse(this, key, `is not plain JSON but ${isArray(given) ? "an array with holes or names" : `a ${given.constructor?.name ?? kindOf(given)}`}`);
          }
          if (Object.getOwnPropertySymbols(given).length > 0) refuse(this, key, "has a symbol as a key");
          if (!holders.has(given)) holders.set(given, [this, key]);
      }
      return value;
    });
  };

  /**
   * holdsInvalidDate reports whether a property is a date whose toJSON returns null. It does not
   * read holder[key], because that would run a getter a second time.
   * @param {object} holder
   * @param {string} key
   * @returns {boolean}
   */
  const holdsInvalidDate = (holder, key) => {
    const stored = Object.getOwnPropertyDescriptor(holder, key)?.value;
    return stored instanceof Date && Number.isNaN(stored.getTime());
  };

  // show returns any value as JSON that says as much as JSON can, for what a program returns or logs. It fails only if
  // reading the value throws, or if there is no room for the text.
  class TooLarge extends Error {}
  const show = (value, room) => {
    const around = []; // the objects that are open
    return stringify(value, function (key, value) {
      while (around.length > 0 && around.at(-1) !== this) around.pop();
      room -= typeof value === "string" ? value.length : 1;
      if (room < 0) throw new TooLarge();
      if (typeof value === "number" && !isFinite(value) || typeof value === "symbol") return String(value);
      if (typeof value === "function") return `[function ${value.name}]`;
      if (value === null && holdsInvalidDate(this, key)) return "Invalid Date";
      if (typeof value !== "object" || value === null || isRawJSON(value)) return value;
      if (around.includes(value)) return "[circular]";
      if (around.length > 200) return "[nested too deeply]";
      const kind = kindOf(value);
      if (kind === "Promise") return "[promise: await it]";
      if (kind === "RegExp") return String(value);
      if (kind === "ArrayBuffer" || kind === "SharedArrayBuffer") return `[${kind}: use new Uint8Array(it) to get its bytes]`;
      if (kind === "DataView") return "[DataView: use methods such as getUint8 to read it]";
      if (isError(value)) value = { name: value.name, message: value.message, toolName: value.toolName };
      else if (kind === "Map" || kind === "Set" || ArrayBuffer.isView(value)) value = [...value];
      const looksEmpty = !isArray(value) && Object.keys(value).length === 0;
      // Listing the items of an iterator would use it up, and might never end.
      if (looksEmpty && "next" in value) {
        if (Symbol.iterator in value) return "[iterator: use [...it] to get its items]";
        if (Symbol.asyncIterator in value) return "[async iterator: use for await (const item of it) to get its items]";
      }
      around.push(value);
      return value;
    });
  };

  // describe returns what was thrown, for a person. It never throws.
  const describe = (thrown, withStack = true) => {
    try {
      if (!isError(thrown)) return `thrown: ${typeof thrown === "string" ? thrown : show(thrown, 2000)}`;
      const message = String(thrown.message).slice(0, 10000);
      let text = `${thrown.name}: ${message}`;
      if (thrown.toolName !== undefined) text += ` (tool ${thrown.toolName})`;
      const missing = /^'?(\w+)'? is not defined$/.exec(message);
      if (missing) text += names.includes(missing[1]) ? `: call tools.${missing[1]}` : ": there are only the language and the tools";
      if (!withStack) return text;
      text += `\n${thrown.stack}`;
      for (const e of isArray(thrown.errors) ? thrown.errors.slice(0, 5) : []) text += `- ${describe(e, false)}\n`;
      if (thrown.cause !== undefined) text += `caused by ${describe(thrown.cause, false)}`;
      return text.trimEnd();
    } catch {
      return "an error that cannot be read";
    }
  };

  class ToolCallError extends Error {
    constructor(toolName, message) {
      super(message);
      hide(this, "toolName", toolName);
    }
  }
  hide(ToolCallError.prototype, "name", "ToolCallError");

  let ended = false;
  const calls = Object.create(null); // by number
  const Promise = globalThis.Promise;
  const makeTool = (name) => hide((args = {}) => {
    const error = new ToolCallError(name, ""); // made here, so that its stack is that of the call
    return new Promise((resolve, reject) => {
      if (ended) throw new Error("the program has ended");
      calls[host("call", name, argumentsOf(args))] = { resolve, reject, error };
    });
  }, "name", name);

  const table = Object.create(null);
  for (const name of names) Object.defineProperty(table, name, { value: makeTool(name), enumerable: true });
  const tools = new Proxy(Object.freeze(table), {
    get(table, key) {
      if (key in table || typeof key === "symbol" || key in objectPrototype || key === "then" || key === "toJSON") return table[key];
      throw new TypeError(`there is no tool ${stringify(key)} for programs; they have: ${names.join(", ")}`);
    },
  });

  const maxLogged = 100000;
  const logged = (value) => {
    if (typeof value === "string") return value;
    if (isError(value)) return describe(value);
    try {
      return show(value, maxLogged) ?? "undefined";
    } catch (e) {
      if (e instanceof TooLarge) {
        return `[too large to log, with over ${maxLogged} characters or items: log only the parts that you need]`;
      }
      return "[cannot be shown]";
    }
  };
  const console = { groupEnd() {} };
  for (const level of ["log", "info", "warn", "error", "debug"]) {
    console[level] = (...values) => { host("log", level, values.map(logged).join(" ")); };
  }
  for (const name of ["trace", "dir", "table", "group"]) console[name] = console.log;

  const timers = Object.create(null); // by number
  let lastTimer = 0;
  const setTimer = (f, ms, values, every) => {
    if (typeof f !== "function") throw new TypeError("a timer takes a function");
    timers[++lastTimer] = { f, ms, values, every };
    host("timer", lastTimer, ms);
    return lastTimer;
  };
  const clearTimer = (id) => { if (delete timers[id]) host("clear", id, ""); };

  const rejected = new Map(); // promises that nothing handles → why

  for (const [name, value] of Object.entries({
    ToolCallError, console,
    setTimeout: (f, ms = 0, ...values) => setTimer(f, ms, values, false),
    setInterval: (f, ms = 0, ...values) => setTimer(f, Math.max(ms, 1), values, true),
    clearTimeout: clearTimer, clearInterval: clearTimer,
    queueMicrotask: (f) => { Promise.resolve().then(f); },
    atob: (text) => Array.from(Uint8Array.fromBase64(text), (c) => String.fromCharCode(c)).join(""),
    btoa,
  })) hide(globalThis, name, value);
  Object.defineProperty(globalThis, "tools", { value: tools, enumerable: true });

  return {
    async run(program) {
      let value;
      try {
        value = await program();
      } catch (e) {
        ended = true;
        return host("throw", describe(e), "");
      }
      ended = true;
      try {
        host("return", show(value, output) ?? "", "");
      } catch (e) {
        host(e instanceof TooLarge ? "too large" : "unreadable", describe(e), "");
      }
    },
    settle(id, ok, text, hasLongNumbers) {
      const { resolve, reject, error } = calls[id];
      delete calls[id];
      try {
        if (ok) return resolve(hasLongNumbers ? parse(text, exact) : parse(text)); // exact is slow
        error.message = text;
      } catch (e) {
        error.message = `the result cannot be read: ${e.message}`;
      }
      reject(error);
    },
    async fire(id) { // async, so that an error is a rejection
      const { f, ms, values, every } = timers[id];
      if (every) host("timer", id, ms);
      else delete timers[id];
      f(...values);
    },
    reject(promise, why, handled) { handled ? rejected.delete(promise) : rejected.set(promise, why); },
    unhandled: () => stringify([...rejected.values()].slice(0, 10).map((why) => describe(why, false))),
    describe: (e) => describe(e),
  };
}
