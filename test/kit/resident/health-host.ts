import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { K3S_LAYOUT, type Role } from '@drover/protocol'
import type { DialResult } from '@drover/protocol/node'
import { onTestFinished } from 'vitest'
import type { K3sContext } from '../../../packages/agent/src/health/check.ts'
import type { DnsOutcome } from '../../../packages/agent/src/health/probes.ts'
import type { HealthProbes } from '../../../packages/agent/src/health/probes.ts'
import { openKubeApi } from '../../../packages/agent/src/health/kube-api.ts'
import type { LoopbackClient, LoopbackResponse } from '../../../packages/agent/src/host/loopback.ts'
import { createFakeHost } from '../fake-host/fake-host.ts'
import { withHostOverrides } from '../fake-host/override-host.ts'

export const GIB = 2 ** 30

/** Builds a Ready Node that runs flannel, with the address 10.0.0.N and the pods 10.42.N.0/24. */
export const buildKubeNode = (
  index: number,
  conditions: readonly object[] = [{ type: 'Ready', status: 'True' }],
) => ({
  metadata: {
    name: `node-${String(index)}`,
    annotations: { 'flannel.alpha.coreos.com/backend-type': 'vxlan' },
  },
  spec: { podCIDRs: [`10.42.${String(index)}.0/24`, `fd42:0:0:${String(index)}::/64`] },
  status: {
    conditions,
    addresses: [{ type: 'InternalIP', address: `10.0.0.${String(index)}` }],
    nodeInfo: { kubeletVersion: 'v1.36.2+k3s1' },
  },
})

/**
 * Creates the host `node-1` for tests of the health checks: a folder for its files, and tables for what the
 * network answers. An API path that isn't set gets 404, and any other address no answer.
 */
export const createHealthHost = () => {
  const root = mkdtempSync(join(tmpdir(), 'drover-health-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const state = {
    /** By URL, or by path without the query. */
    responses: new Map<string, LoopbackResponse | null>(),
    /** By `ip:port`. */
    ports: new Map<string, DialResult['outcome']>(),
    dns: new Map<string, DnsOutcome>(),
    /** What a read-only program prints, by its command line. Any other fails. */
    outputs: new Map<string, string>(),
    capacity: { bytes: { total: 16 * GIB, free: 8 * GIB }, inodes: { total: 1e6, free: 1e5 } },
    syncMs: 1,
    pathMtu: Infinity,
    isKubeletHealthy: true,
    isContainerdResponding: true,
    binaryVersion: 'v1.36.2+k3s1',
  }
  const request: LoopbackClient = async ({ url }) => {
    const key = [url, new URL(url).pathname].find((one) => state.responses.has(one))
    return key === undefined ? { status: 404, body: '' } : (state.responses.get(key) ?? null)
  }
  const probes: HealthProbes = {
    request,
    requestAsNewClient: request,
    dial: async ({ ip, port }) => ({
      outcome: state.ports.get(`${ip}:${String(port)}`) ?? 'timeout',
      connectUs: null,
    }),
    reaches: async (_to, bytes) => bytes <= state.pathMtu,
    pingGrpc: async () => state.isContainerdResponding,
    resolve: async (server) => state.dns.get(server) ?? 'noAnswer',
    syncsWithin: async (_path, ms) => state.syncMs < ms,
    capacity: async () => state.capacity,
  }
  const host = withHostOverrides(createFakeHost({ root }), {
    kube: { isKubeletHealthy: async () => state.isKubeletHealthy },
    tools: {
      has: async () => true,
      read: async (tool, args) => {
        const stdout = state.outputs.get([tool, ...args].join(' '))
        return { code: stdout === undefined ? 4 : 0, stdout: stdout ?? '', stderr: '', timedOut: false }
      },
      runVersion: async () => ({
        code: 0,
        stdout: `k3s version ${state.binaryVersion}\n`,
        stderr: '',
        timedOut: false,
      }),
    },
  })
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(root + path), { recursive: true })
    writeFileSync(root + path, text)
  }
  const serve = (path: string, body: unknown, status = 200): void =>
    void state.responses.set(path, { status, body: typeof body === 'string' ? body : JSON.stringify(body) })
  mkdirSync(root + K3S_LAYOUT.data, { recursive: true })
  const context = async (changes: Partial<K3sContext> = {}): Promise<K3sContext> => {
    const role: Role = changes.role ?? 'server'
    const api = await openKubeApi(host, probes, role)
    return { host, probes, role, api, settings: {}, nodeName: 'node-1', upSince: 0, now: 0, ...changes }
  }
  return { root, host, probes, state, write, serve, context }
}
