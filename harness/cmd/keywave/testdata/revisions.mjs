// Official TypeScript clients of two revisions of MCP use an official server, directly and through
// each form of keywave mcp. The arguments are the test binary and a folder. Each connection prints
// a line of JSON.
import {once} from "node:events";
import {writeFileSync} from "node:fs";
import {createServer} from "node:http";
import {createServer as createSocketServer} from "node:net";
import {buffer} from "node:stream/consumers";
import * as v2 from "@modelcontextprotocol/client";
import {StdioClientTransport as Stdio2} from "@modelcontextprotocol/client/stdio";
import {Client as Client1} from "@modelcontextprotocol/sdk/client/index.js";
import {StdioClientTransport as Stdio1} from "@modelcontextprotocol/sdk/client/stdio.js";
import {StreamableHTTPClientTransport as HTTP1} from "@modelcontextprotocol/sdk/client/streamableHttp.js";
import {createMcpHandler, McpServer} from "@modelcontextprotocol/server";
import {serveStdio, StdioServerTransport} from "@modelcontextprotocol/server/stdio";
import {z} from "zod";

function newServer(withArray) {
	const server = new McpServer({name: "s", version: "1"});
	const add = (name, outputSchema, structuredContent) => {
		const result = {content: [{type: "text", text: name}], structuredContent};
		server.registerTool(name, {inputSchema: z.object({}), outputSchema}, async () => result);
	};
	add("hello");
	add("count", z.object({n: z.number()}), {n: 2});
	if (withArray) add("ids", z.array(z.number()), [1, 2]);
	return server;
}

async function listen(withArray) {
	const handler = createMcpHandler(() => newServer(withArray));
	const server = createServer(async (request, response) => {
		const {method, headers} = request;
		const body = method === "POST" ? await buffer(request) : undefined;
		const answer = await handler.fetch(new Request("http://127.0.0.1/", {method, headers, body}));
		response.writeHead(answer.status, Object.fromEntries(answer.headers)).flushHeaders();
		for await (const part of answer.body ?? []) response.write(part);
		response.end();
	});
	await once(server.listen(0, "127.0.0.1"), "listening");
	return `http://127.0.0.1:${server.address().port}/`;
}

// listenForLines returns the command of a local server. It only leads back to this process, because
// starting node for each connection would take most of the test's time.
async function listenForLines(keywave, withArray) {
	const server = createSocketServer(socket => {
		serveStdio(() => newServer(withArray), {transport: new StdioServerTransport(socket, socket)});
	});
	await once(server.listen(0, "127.0.0.1"), "listening");
	return [keywave, "mock-mcp-server", `127.0.0.1:${server.address().port}`];
}

const info = {name: "c", version: "1"};
const second = (mode, capabilities) => ({
	make: () => new v2.Client(info, {capabilities, versionNegotiation: {mode}}),
	Stdio: Stdio2,
	HTTP: v2.StreamableHTTPClientTransport,
});
const clients = {
	"SDK 1": {make: () => new Client1(info), Stdio: Stdio1, HTTP: HTTP1},
	"SDK 2 on 2025-11-25": second("legacy", {}),
	"SDK 2 negotiating": second("auto", {}),
	"SDK 2 negotiating with roots": second("auto", {roots: {}}),
	"SDK 2 on 2026-07-28": second({pin: "2026-07-28"}, {}),
	"SDK 2 on 2026-07-28 with roots": second({pin: "2026-07-28"}, {roots: {}}),
};

// callAll returns the result of each tool, by the name that its server gives it.
async function callAll(client, transport) {
	const results = {};
	try {
		await client.connect(transport);
		const {tools} = await client.listTools();
		for (const {name} of tools) {
			const {content, structuredContent, isError} = await client.callTool({name, arguments: {}});
			results[name.replace("s__", "")] = {content, structuredContent, isError};
		}
		return {results};
	} catch (error) {
		return {error: error.message};
	} finally {
		await client.close();
	}
}

async function compare(keywave, dir, withArray) {
	const url = await listen(withArray);
	const config = `${dir}/mcp.json`;
	writeFileSync(config, JSON.stringify({mcpServers: {s: {url}}}));
	const local = await listenForLines(keywave, withArray);
	for (const [client, {make, Stdio, HTTP}] of Object.entries(clients)) {
		const through = (...args) => new Stdio({command: keywave, args: ["mcp", ...args], env: process.env});
		const forms = {
			"direct": new HTTP(new URL(url)),
			"--": through("--", ...local),
			"--url": through("--url", url),
			"--config": through("--config", config),
		};
		for (const [form, transport] of Object.entries(forms)) {
			const outcome = await callAll(make(), transport);
			console.log(JSON.stringify({client, withArray, form, ...outcome}));
		}
	}
}

const [keywave, dir] = process.argv.slice(2);
await compare(keywave, dir, false);
await compare(keywave, dir, true);
process.stdout.write("", () => process.exit(0)); // the servers still listen
