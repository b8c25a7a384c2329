import {
  API_PORT,
  DRAINED_LABEL,
  DroverError,
  K3S_LAYOUT,
  LOCAL_API_URL,
  TIME_LIMITS_MS,
} from '@drover/protocol'
import { TABLE_ACCEPT_HEADER } from '../core/kubernetes/table.ts'
import type { LoopbackClient, LoopbackRequest, LoopbackResponse } from './loopback.ts'
import type { HostSubsystem } from './subsystem.ts'
import { absolutePath } from './path.ts'
import type { RunResult } from './tools.ts'

/**
 * A Node's cordon state according to this host's API server. `isDrained` means that Drover drained it for an
 * upgrade.
 */
export type NodeCordonState = { readonly is: 'absent' | 'open' | 'cordoned'; readonly isDrained: boolean }

/** The k3s client certificate and port for the Kubernetes API, and its address if that isn't 127.0.0.1. */
export type KubeIdentity = {
  readonly who: 'admin' | 'kubelet'
  readonly port: number
  readonly address?: string
}

export const ADMIN_IDENTITY: KubeIdentity = { who: 'admin', port: API_PORT }

/** The kubelet's client certificate, which contains the Node name. */
export const KUBELET_CERTIFICATE = absolutePath(`${K3S_LAYOUT.data}/agent/client-kubelet.crt`)

export type KubeReader = {
  /**
   * Sends a GET request to the API, asking for a Table if `isTable`. Returns null if there is no response in
   * time.
   */
  readonly get: (
    identity: KubeIdentity,
    path: `/${string}`,
    isTable?: boolean,
  ) => Promise<LoopbackResponse | null>
  /** Sends a GET request to the API as the cluster admin. Returns null if there is no response in time. */
  readonly getAsAdmin: (
    path: '/readyz' | '/version' | `/api/v1/nodes/${string}`,
  ) => Promise<LoopbackResponse | null>
  /** Reads the API server's metrics. Returns null if there is no response in time. */
  readonly metrics: () => Promise<LoopbackResponse | null>
  /** Returns a Node's cordon state, or null if the API request fails. */
  readonly node: (name: string) => Promise<NodeCordonState | null>
  /** Returns true if the kubelet reports healthy in time. */
  readonly isKubeletHealthy: () => Promise<boolean>
}

/**
 * A request to k3s's supervisor API. With a body, it changes the cluster-wide token or encryption config.
 * Without one, it reads the encryption status. `token` is the current server token.
 */
export type K3sSupervisorCall = {
  readonly path: '/v1-k3s/token' | '/v1-k3s/encrypt/config' | '/v1-k3s/encrypt/status'
  readonly body?: object
  readonly token: string
}

/** A request that creates, replaces, deletes or merge-patches a Kubernetes object. */
export type KubeChange = {
  readonly method: 'POST' | 'PUT' | 'PATCH' | 'DELETE'
  readonly path: `/${string}`
  readonly body?: object
}

export type KubeWriter = KubeReader & {
  /** Changes an object as the cluster admin. Returns null if there is no response in time. */
  readonly change: (change: KubeChange) => Promise<LoopbackResponse | null>
  /** Runs this host's k3s kubectl as the cluster admin, by default with the time limit of any program. */
  readonly kubectl: (args: readonly string[], timeoutMs?: number) => Promise<RunResult>
  /**
   * Asks the k3s server to change the cluster-wide token or Secrets encryption config. Returns null on
   * timeout.
   */
  readonly changeShared: (change: K3sSupervisorCall) => Promise<LoopbackResponse | null>
}

/** The mutating methods of `host.kube`. */
export const KUBE_MUTATIONS: HostSubsystem<KubeReader, KubeWriter> = {
  kubectl: ([verb = '']) => verb,
  change: ({ method, path }) => `${method} ${path}`,
  changeShared: ({ path }) => path,
}

const AS_ADMIN = {
  ca: absolutePath(`${K3S_LAYOUT.serverTls}/server-ca.crt`),
  cert: absolutePath(`${K3S_LAYOUT.serverTls}/client-admin.crt`),
  key: absolutePath(`${K3S_LAYOUT.serverTls}/client-admin.key`),
  timeoutMs: TIME_LIMITS_MS.response,
} as const

const AS_KUBELET = {
  ca: absolutePath(`${K3S_LAYOUT.data}/agent/server-ca.crt`),
  cert: KUBELET_CERTIFICATE,
  key: absolutePath(`${K3S_LAYOUT.data}/agent/client-kubelet.key`),
  timeoutMs: TIME_LIMITS_MS.response,
} as const

/**
 * Builds the HTTP request for a call to k3s's supervisor API. It can change state, so it must not be sent
 * through the read-only host interface.
 */
export const buildSupervisorRequest = ({ path, body, token }: K3sSupervisorCall): LoopbackRequest => ({
  url: `${LOCAL_API_URL}${path}`,
  ca: AS_ADMIN.ca,
  timeoutMs: 30_000,
  basic: `server:${token}`,
  ...(body === undefined ? {} : { method: 'PUT', body: JSON.stringify(body) }),
})

export const buildChangeRequest = ({ method, path, body }: KubeChange): LoopbackRequest => ({
  ...AS_ADMIN,
  url: `${LOCAL_API_URL}${path}`,
  method,
  ...(body === undefined ? {} : { body: JSON.stringify(body) }),
})

/** The size limit of an API response, enough for several hundred pods with their metadata. */
export const MAX_RESPONSE_BYTES = 4_194_304

/** k3s serves the metrics of all its components together, which can be tens of megabytes. */
const MAX_METRICS_BYTES = 134_217_728

const HEALTHZ = { url: 'http://127.0.0.1:10248/healthz', timeoutMs: TIME_LIMITS_MS.response } as const

const DRAINED_LABEL_PATTERN = new RegExp(`"${DRAINED_LABEL}"\\s*:`)

const cordonStateOf = (response: LoopbackResponse | null): NodeCordonState | null => {
  if (response?.status === 404) return { is: 'absent', isDrained: false }
  if (response?.status !== 200) return null
  const is = /"unschedulable"\s*:\s*true/.test(response.body) ? 'cordoned' : 'open'
  return { is, isDrained: DRAINED_LABEL_PATTERN.test(response.body) }
}

/**
 * Creates a reader that queries the API server and the kubelet over loopback. `asKubelet` sends the requests
 * that use the kubelet's certificate, which may also go to a server on another host.
 */
export const createKubeReader = (loopback: LoopbackClient, asKubelet = loopback): KubeReader => {
  const getAsAdmin: KubeReader['getAsAdmin'] = (path) =>
    loopback({ ...AS_ADMIN, url: `${LOCAL_API_URL}${path}`, maxBytes: MAX_RESPONSE_BYTES })
  return {
    getAsAdmin,
    get: ({ who, port, address = '127.0.0.1' }, path, isTable = false) =>
      (who === 'admin' ? loopback : asKubelet)({
        ...(who === 'admin' ? AS_ADMIN : AS_KUBELET),
        url: `https://${address}:${String(port)}${path}`,
        maxBytes: MAX_RESPONSE_BYTES,
        ...(isTable ? { accept: TABLE_ACCEPT_HEADER } : {}),
      }),
    metrics: () => loopback({ ...AS_ADMIN, url: `${LOCAL_API_URL}/metrics`, maxBytes: MAX_METRICS_BYTES }),
    node: async (name) => cordonStateOf(await getAsAdmin(`/api/v1/nodes/${name}`)),
    isKubeletHealthy: async () => {
      const response = await loopback(HEALTHZ)
      return response?.status === 200 && response.body.trim() === 'ok'
    },
  }
}

/** The API didn't answer as it should, which must not be mistaken for an object that doesn't exist. */
export class ApiUnavailableError extends DroverError {
  constructor(message: string) {
    super('step.tool', message)
  }
}
