import { K3S_LAYOUT, type Role, TIME_LIMITS_MS } from '@drover/protocol'
import type * as z from 'zod'
import type { HostReader } from '../host/host.ts'
import type { LoopbackRequest, LoopbackResponse } from '../host/loopback.ts'
import { absolutePath } from '../host/path.ts'
import { getObject } from '../host/read/kube-objects.ts'
import { readKubeletApiUrl } from '../host/read/kubelet.ts'
import { type KubeNode, NodeSchema } from './kube-objects.ts'
import type { HealthProbes } from './probes.ts'

/** The folder with the files of k3s's agent part, which servers have too. */
export const AGENT_FOLDER = `${K3S_LAYOUT.data}/agent`

const credentials = (folder: string, name: string) => ({
  ca: absolutePath(`${folder}/server-ca.crt`),
  cert: absolutePath(`${folder}/${name}.crt`),
  key: absolutePath(`${folder}/${name}.key`),
})

/**
 * The client certificates that a host has, by role. An agent reads as k3s's own controller, because a kubelet
 * may not list Nodes or EndpointSlices.
 */
export const API_CREDENTIALS = {
  server: credentials(K3S_LAYOUT.serverTls, 'client-admin'),
  agent: credentials(AGENT_FOLDER, 'client-k3s-controller'),
  kubelet: credentials(AGENT_FOLDER, 'client-kubelet'),
} as const

/** The Kubernetes API, as this host's kubelet reaches it. */
export type KubeApi = {
  readonly url: string
  /** Returns null if there is no response in time. */
  readonly send: (path: string, options?: Partial<LoopbackRequest>) => Promise<LoopbackResponse | null>
  /** Reads an object or a list. Returns null if it doesn't exist, and otherwise throws ApiUnavailableError. */
  readonly get: <T>(path: string, schema: z.ZodType<T>) => Promise<T | null>
  /** Like `get`, but the checks of one round share the request. */
  readonly getNode: (name: string) => Promise<KubeNode | null>
}

export const openKubeApi = async (host: HostReader, probes: HealthProbes, role: Role): Promise<KubeApi> => {
  const url = await readKubeletApiUrl(host, role)
  const send: KubeApi['send'] = (path, options) =>
    probes.request({
      ...API_CREDENTIALS[role],
      url: url + path,
      timeoutMs: TIME_LIMITS_MS.response,
      maxBytes: 1_048_576,
      ...options,
    })
  const get: KubeApi['get'] = (path, schema) => getObject(send, path as `/${string}`, schema)
  const nodes = new Map<string, Promise<KubeNode | null>>()
  const getNode: KubeApi['getNode'] = (name) =>
    nodes.getOrInsertComputed(name, () => get(`/api/v1/nodes/${name}`, NodeSchema))
  return { url, send, get, getNode }
}

export const describeResponse = (response: LoopbackResponse | null): string =>
  response === null ? 'no response' : `HTTP ${String(response.status)}`
