import { X509Certificate } from 'node:crypto'
import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { K3S_LAYOUT } from '@drover/protocol'
import { createFakeHost } from '@drover/test/kit/fake-host/fake-host.ts'
import { afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { newAuthority, signLeaf } from '../../../../test/kit/k3s-double/src/pki/certificates.ts'
import { newKey } from '../../../../test/kit/k3s-double/src/pki/keys.ts'
import type { CollectorContext } from './collector.ts'
import { readExistingK3s, readOtherK3sManagers } from './read-existing-k3s.ts'

const NODE = JSON.stringify({
  metadata: {
    name: 'one',
    annotations: { 'k3s.io/node-args': '["server","--disable","traefik"]', 'k3s.io/node-env': '{}' },
  },
  status: {
    addresses: [{ type: 'InternalIP', address: '10.0.0.11' }],
    nodeInfo: { kubeletVersion: 'v1.36.2+k3s1' },
  },
})
const LIST = JSON.stringify({ items: [{ metadata: { name: 'two' } }, { metadata: { name: 'one' } }] })
const PLANS = JSON.stringify({ items: [{ metadata: { name: 'server-plan', namespace: 'system-upgrade' } }] })

describe('reading an unmanaged k3s', () => {
  let folder: string
  let authority = ''
  let leaf = ''
  const put = (file: string, text: string): void => {
    mkdirSync(dirname(join(folder, file)), { recursive: true })
    writeFileSync(join(folder, file), text)
  }
  /** Returns a host on which this unit is active, with API responses keyed by identity, port and path. */
  const toolsOf = (active: string, responses: Readonly<Record<string, string>>): CollectorContext =>
    ({
      data: folder,
      host: {
        files: { ...createFakeHost({ root: folder }).files, sha256: async () => 'a'.repeat(64) },
        units: { state: async (unit: string) => ({ active: unit === active ? 'active' : 'inactive' }) },
        kube: {
          get: async (by: { who: string; port: number }, path: string) => {
            const body = responses[`${by.who} ${String(by.port)} ${path}`]
            return body === undefined ? { status: 404, body: '' } : { status: 200, body }
          },
        },
      },
    }) as unknown as CollectorContext

  beforeAll(async () => {
    const [ca, key] = await Promise.all([newAuthority('k3s-server-ca'), newKey()])
    authority = ca.certificate
    const about = { commonName: 'system:node:one', organization: 'system:nodes', use: 'client' } as const
    leaf = await signLeaf(ca, about, key)
  })
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'drover-existing-'))
    put('agent/client-kubelet.crt', leaf)
    put('agent/server-ca.crt', authority)
  })
  afterEach(() => rmSync(folder, { recursive: true }))

  it('an unmanaged k3s server is reported with its flags, datastore, Nodes and managing tools', async () => {
    put('server/db/etcd/member/wal', '')
    const responses = {
      'kubelet 6443 /api/v1/nodes/one': NODE,
      'admin 6443 /api/v1/nodes?includeObject=None': LIST,
      'admin 6443 /apis/upgrade.cattle.io/v1/plans': PLANS,
    }
    expect(await readExistingK3s(toolsOf('k3s', responses))).toEqual({
      role: 'server',
      version: 'v1.36.2+k3s1',
      sha256: 'a'.repeat(64),
      ca: new X509Certificate(authority).fingerprint256.replaceAll(':', '').toLowerCase(),
      node: 'one',
      ip: '10.0.0.11',
      flags: { disable: ['traefik'] },
      datastore: 'etcd',
      nodes: ['one', 'two'],
      files: [],
      secrets: [],
      managers: ['plan system-upgrade/server-plan of the system upgrade controller'],
    })
  })

  it("reports config file settings that k3s isn't running with yet", async () => {
    put('etc/rancher/k3s/config.yaml', 'disable: [traefik]\ntls-san: [k3s.example]\n')
    put('etc/rancher/k3s/config.yaml.d/10-more.yaml', 'node-label+: [tier=web]\n')
    put('etc/rancher/k3s/config.yaml.d/README', 'debug: true\n')
    const tools = toolsOf('k3s', { 'kubelet 6443 /api/v1/nodes/one': NODE })
    expect(await readExistingK3s(tools)).toMatchObject({
      pending: ['node-label', 'tls-san'],
    })
  })

  it.each([
    ['after its start', 100, null, ['disable', 'tls-san']],
    ['before its start', 300, null, undefined],
    ['by a release', 100, 200, undefined],
    ['after a release', 100, 150, ['disable', 'tls-san']],
  ])('reports the added and removed settings of a config that was written %s', async (...row) => {
    const [, startedAt, releasedAt, edits] = row
    const putAt = (file: string, seconds: number, text = ''): void => {
      put(file, text)
      for (const path of [file, dirname(file)]) utimesSync(join(folder, path), seconds, seconds)
    }
    putAt('var/lib/rancher/k3s/agent/client-kubelet.crt', startedAt)
    putAt(releasedAt === null ? K3S_LAYOUT.configFile : K3S_LAYOUT.released, 200, 'tls-san: [k3s.example]\n')
    if (releasedAt !== null) putAt(K3S_LAYOUT.killall, releasedAt)
    const existing = await readExistingK3s(toolsOf('k3s', { 'kubelet 6443 /api/v1/nodes/one': NODE }))
    expect([existing?.pending, existing?.unreadEdits]).toEqual([['tls-san'], edits])
  })

  it("an unmanaged k3s agent's settings are read through its local API port 6444", async () => {
    const existing = await readExistingK3s(toolsOf('k3s-agent', { 'kubelet 6444 /api/v1/nodes/one': NODE }))
    expect(existing).toMatchObject({ role: 'agent', node: 'one', managers: [] })
    expect(existing).not.toHaveProperty('datastore')
  })

  it('system-upgrade-controller plans are reported only by a host that runs a k3s server', async () => {
    const responses = { 'admin 6443 /apis/upgrade.cattle.io/v1/plans': PLANS }
    const plan = 'plan system-upgrade/server-plan of the system upgrade controller'
    expect(await readOtherK3sManagers(toolsOf('k3s', responses))).toEqual([plan])
    expect(await readOtherK3sManagers(toolsOf('k3s-agent', responses))).toEqual([])
    expect(await readOtherK3sManagers(toolsOf('', responses))).toEqual([])
  })

  it("returns null when k3s isn't running or its API doesn't respond", async () => {
    expect(await readExistingK3s(toolsOf('', {}))).toBeNull()
    expect(await readExistingK3s(toolsOf('k3s', {}))).toBeNull()
  })
})
