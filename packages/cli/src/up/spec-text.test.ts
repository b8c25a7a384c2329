import { checkSpecOffline } from '@drover/protocol/spec'
import { type RoleChange, withRoles } from '@drover/protocol/spec'
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import type { SshHost } from './check-hosts.ts'
import { nodeNetworkOf } from './choose-addresses.ts'
import { renderSpec, withOptOuts, withSpecChange } from './spec-text.ts'

describe('the spec of drover up', () => {
  it('is valid, and keeps names and versions that look like other YAML values as text', () => {
    const file = { arch: 'amd64', path: '', version: '', sha256: '1'.repeat(64) } as const
    const text = renderSpec({
      cluster: '007',
      version: 'v1.36.2+k3s1',
      servers: ['true'],
      agents: ['1e3', 'null'],
      files: [
        { ...file, kind: 'k3s', name: 'k3s' },
        { ...file, kind: 'images', name: 'images.tar' },
      ],
      nodeNetwork: '10.10.0.0/24',
      options: { firewall: false, wireguard: false },
      hasFirewall: false,
      tlsSans: ['2001:db8::1'],
    })
    expect(checkSpecOffline(text).errors).toEqual([])
    expect(parse(text)).toMatchObject({
      cluster: '007',
      servers: { names: ['true'] },
      agents: { names: ['1e3', 'null'] },
      network: { flannel: 'vxlan' },
      firewall: false,
    })
  })

  it('leaves every protection to the defaults', () => {
    const hosts = { servers: ['one'], agents: ['two'], files: [], tlsSans: [], nodeNetwork: null }
    const options = { firewall: true, wireguard: true }
    const text = renderSpec({
      cluster: 'home',
      version: 'v1.36.2+k3s1',
      ...hosts,
      options,
      hasFirewall: true,
    })
    expect(Object.keys(parse(text) as object)).toEqual(['cluster', 'k3s', 'servers', 'agents'])
    expect(checkSpecOffline(text.replace('# firewall:', 'firewall:')).errors).toEqual([])
  })

  it.each([
    [
      'cluster: 007 # mine\n',
      undefined,
      'cluster: 007 # mine\nfirewall: false\nnetwork:\n  flannel: vxlan\n',
    ],
    ['network: { node: eth1 }\n', false, 'network: {node: eth1, flannel: vxlan}\n'],
  ])('--no-firewall and --no-wireguard are written into %j', (text, hasFirewall, edited) => {
    const stated = { servers: 1, hasFirewall, backend: undefined, nodeNetwork: undefined, disabled: [] }
    expect(withOptOuts(text, stated, { firewall: false, wireguard: false })).toBe(edited)
    expect(withOptOuts(text, stated, { firewall: true, wireguard: true })).toBe(text)
  })

  const GROW = { toServers: ['b', 'c'] }
  const SHRINK = { servers: ['a', 'b', 'c'], toAgents: ['c'], removed: ['b'] }

  it.each<[string, RoleChange, string | null]>([
    ['servers: [a] # mine\n', { toAgents: ['007'] }, 'servers: [a] # mine\nagents: {names: ["007"]}\n'],
    [
      'servers: [a]\nagents:\n  names:\n    - b\n',
      { toAgents: ['c'] },
      'servers: [a]\nagents:\n  names:\n    - b\n    - c\n',
    ],
    ['servers: [a] # mine\nagents: [b]\n', GROW, 'servers: [a, b, c] # mine\n'],
    [
      'datastore: sqlite\nservers: [a]\nagents: [b, d]\n',
      GROW,
      'datastore: etcd\nservers: [a, b, c]\nagents: [d]\n',
    ],
    [
      'servers: [a, b, c]\nnodes: {b: {nodeName: x}}\n',
      SHRINK,
      'servers: [a]\nagents: {names: [c]}\ndatastore: etcd\n',
    ],
    ['servers: 3\n', SHRINK, 'servers: {names: [a]}\nagents: {names: [c]}\ndatastore: etcd\n'],
    ['servers: 3\nrepair: {after: 15m}\n', SHRINK, null],
  ])('the roles in %j change by %j, and only once', (text, change, edited) => {
    const head = 'cluster: home\nk3s: {version: 1.40}\n'
    const edit = (from: string) =>
      withSpecChange({ text: from, files: {} }, (spec) => withRoles(spec, change))
    expect(edit(head + text)).toBe(edited && head + edited)
    expect(edit(head + (edited ?? text))).toBe(edited && head + edited)
  })

  it.each([
    [['10.0.2.15/24', '192.168.57.11/22'], ['10.0.2.15/24', '192.168.56.12/22'], '192.168.56.0/22'],
    [['192.168.57.11/22'], ['192.168.56.12/22'], null],
    [['10.0.2.15/24', '192.168.57.11/22'], ['10.0.2.16/24'], null],
  ])('hosts with the addresses %j and %j get the node network %s', (first, second, network) => {
    const hosts = [first, second].map((addresses) => ({ facts: { addresses, hasDefaultRoute: true } }))
    expect(nodeNetworkOf(hosts as unknown as SshHost[], 'https://192.168.57.11:8443')).toBe(network)
  })
})
