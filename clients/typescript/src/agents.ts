/** Calls to the cluster: which agent to ask, and when to ask again. */

import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import * as grpc from "@grpc/grpc-js";
import { loadSync } from "@grpc/proto-loader";
import protobuf from "protobufjs";
import { backoffMs, now } from "./clock.js";
import { CallError } from "./errors.js";
import type { ProtoGrpcType as Clusters } from "./generated/cluster.js";
import type { Announcement__Output as Announcement } from "./generated/lockstep/v1/Announcement.js";
import type { SessionServiceClient } from "./generated/lockstep/v1/SessionService.js";
import type { WatchSessionRequest } from "./generated/lockstep/v1/WatchSessionRequest.js";
import type { ProtoGrpcType as Sessions } from "./generated/session.js";
import type { ProtoGrpcType as Upgrades } from "./generated/upgrade.js";
import type { Options } from "./options.js";
import { type Endpoint, fetchAuthority, parseEndpoint } from "./tls.js";

export const CALL_MS = 5_000;
export const RETRY_MS = 30_000;

const RETRYABLE = [
  "UNAVAILABLE", "RESOURCE_EXHAUSTED", "DEADLINE_EXCEEDED", "CANCELLED", "UNKNOWN", "ABORTED", "INTERNAL",
];

const SETTINGS: grpc.ChannelOptions = {
  "grpc.keepalive_time_ms": 10_000,
  "grpc.keepalive_timeout_ms": 5_000,
  "grpc.initial_reconnect_backoff_ms": 100,
  "grpc.max_reconnect_backoff_ms": 1_000,
  "grpc.use_local_subchannel_pool": 1,
  "grpc.enable_http_proxy": 0,
  "grpc.max_receive_message_length": 16 * 1024 * 1024,
};
// Agents are recognised by their authority, not by their host. Every agent's certificate has this name.
const ANY_AGENT = { "grpc.ssl_target_name_override": "localhost" };

const includeDirs = [fileURLToPath(new URL("../proto", import.meta.url))];
const files = ["lockstep/v1/cluster.proto", "lockstep/v1/session.proto", "lockstep/v1/upgrade.proto"];
const definition = loadSync(files, { includeDirs, longs: Number, defaults: true });
type Packages = Clusters & Sessions & Upgrades;
export const services = (grpc.loadPackageDefinition(definition) as unknown as Packages).lockstep.v1;

// The fields of google.rpc.Status and google.rpc.ErrorInfo that are read here.
const { root: details } = protobuf.parse(`
  syntax = "proto3";
  message Status { repeated Detail details = 3; }
  message Detail { string type = 1; bytes value = 2; }
  message ErrorInfo { string reason = 1; string domain = 2; }
`);

/** Starts one unary call. */
type Send<Client, Response> = (
  client: Client,
  metadata: grpc.Metadata,
  options: grpc.CallOptions,
  done: grpc.requestCallback<Response>,
) => void;

type Service<Client> = new (address: string, credentials: grpc.ChannelCredentials, options: grpc.ChannelOptions) => Client;

export class Agents<Client extends grpc.Client = SessionServiceClient> {
  readonly #Service: Service<Client>;
  readonly #endpoints: Endpoint[];
  readonly #clients = new Map<Endpoint, Client>();
  readonly #metadata = new grpc.Metadata();
  readonly #fingerprint: string;
  #authority: Buffer | undefined;
  #preferred = 0;

  constructor(options: Pick<Options, "endpoints" | "token" | "caFile">, service: Service<Client>) {
    this.#Service = service;
    const [secret, fingerprint = ""] = options.token.trim().split(".");
    this.#metadata.set("authorization", `Bearer ${secret}`);
    this.#fingerprint = fingerprint.toLowerCase();
    this.#authority = options.caFile && !fingerprint ? readFileSync(options.caFile) : undefined;
    this.#endpoints = options.endpoints.map(parseEndpoint);
    const encrypted = this.#endpoints.find((endpoint) => endpoint.isEncrypted);
    if (encrypted && !fingerprint && !this.#authority) {
      throw new TypeError(`cannot verify ${encrypted.address}: use the whole token, or set caFile`);
    }
  }

  /** Asks one agent. After a failure, the next attempt asks another. */
  attempt<Response>(method: string, timeoutMs: number, send: Send<Client, Response>): Promise<Response> {
    return this.#withClient(method, timeoutMs, (client) => {
      return new Promise((resolve, reject) => {
        const options = { deadline: Date.now() + timeoutMs };
        send(client, this.#metadata, options, (error, response) => (response ? resolve(response) : reject(error)));
      });
    });
  }

  /** Repeats a request until it succeeds, is refused, or time is up. */
  async call<Response>(method: string, giveUpAt: number, send: Send<Client, Response>, timeoutMs = CALL_MS) {
    for (let failures = 0; ; failures++) {
      try {
        return await this.attempt(method, timeoutMs, send);
      } catch (error) {
        if (!(error as CallError).retryable || now() >= giveUpAt) throw error;
      }
      await sleep(backoffMs(failures));
    }
  }

  /** Reads one stream until it ends or is aborted. */
  watch(this: Agents, request: WatchSessionRequest, signal: AbortSignal, received: (news: Announcement) => void) {
    return this.#withClient("WatchSession", CALL_MS, async (client) => {
      signal.throwIfAborted();
      const stream = client.WatchSession(request, this.#metadata);
      signal.addEventListener("abort", () => stream.cancel());
      for await (const message of stream) received(message.announcement);
    });
  }

  /** Closes the connections. A later call opens them again. */
  disconnect(): void {
    for (const client of this.#clients.values()) client.close();
    this.#clients.clear();
  }

  async #withClient<T>(method: string, timeoutMs: number, use: (client: Client) => Promise<T>) {
    const index = this.#preferred;
    const endpoint = this.#endpoints[index]!;
    try {
      if (endpoint.isEncrypted) this.#authority ??= await fetchAuthority(endpoint, this.#fingerprint, timeoutMs);
      return await use(this.#client(endpoint));
    } catch (error) {
      // Another call may have moved on already; moving again would skip an agent.
      if (this.#preferred === index) this.#preferred = (index + 1) % this.#endpoints.length;
      throw translate(`${method} failed at ${endpoint.address}`, error as Error);
    }
  }

  #client(endpoint: Endpoint): Client {
    let client = this.#clients.get(endpoint);
    client ??= endpoint.isEncrypted
      ? new this.#Service(endpoint.address, grpc.credentials.createSsl(this.#authority), { ...SETTINGS, ...ANY_AGENT })
      : new this.#Service(endpoint.address, grpc.credentials.createInsecure(), SETTINGS);
    this.#clients.set(endpoint, client);
    return client;
  }
}

function translate(what: string, error: Error & Partial<grpc.ServiceError>): CallError {
  if (!error.metadata || error.code === undefined) return new CallError(`${what}: ${error.message}`);
  const retryable = RETRYABLE.includes(grpc.status[error.code]);
  return new CallError(`${what}: ${error.details}`, reasonOf(error.metadata), retryable);
}

function reasonOf(trailers: grpc.Metadata): string {
  const decode = (type: string, bytes: Buffer) => details.lookupType(type).decode(bytes).toJSON();
  const [status] = trailers.get("grpc-status-details-bin");
  for (const { type, value } of (status && decode("Status", status as Buffer).details) || []) {
    if (type !== "type.googleapis.com/google.rpc.ErrorInfo") continue;
    const { domain, reason } = decode("ErrorInfo", Buffer.from(value, "base64"));
    if (domain === "lockstep") return reason;
  }
  return "";
}
