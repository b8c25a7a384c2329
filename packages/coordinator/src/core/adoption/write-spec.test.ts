import type { ExistingK3s } from '@drover/protocol'
import { parseSpec } from '@drover/protocol/spec'
import { describe, expect, it } from 'vitest'
import type { AdoptableHost } from './adoptable-host.ts'
import { type AdoptedSpecOptions, writeAdoptedSpec } from './write-spec.ts'

const SHA = 'a'.repeat(64)
const OPTIONS: AdoptedSpecOptions = {
  cluster: 'home',
  sha256: { amd64: SHA, arm64: null },
  archOf: () => 'amd64',
}

const host = (
  name: string,
  last: number,
  overrides: Partial<Omit<ExistingK3s, 'flags'>> & { readonly flags?: Readonly<Record<string, string>> } = {},
): AdoptableHost => {
  const { flags = {}, ...rest } = overrides
  const ip = `10.0.0.${String(last)}`
  return {
    name,
    network: `${ip}/24`,
    existing: {
      role: 'server',
      version: 'v1.36.2+k3s1',
      sha256: SHA,
      ca: 'c'.repeat(64),
      node: name,
      ip,
      managers: [],
      flags: Object.fromEntries(Object.entries(flags).map(([flag, value]) => [flag, value.split(',')])),
      ...rest,
    },
  }
}

const written = (hosts: readonly AdoptableHost[], overrides = OPTIONS): string => {
  const text = writeAdoptedSpec(hosts, overrides)
  expect(parseSpec(text).faults).toEqual([])
  return text
}

describe('writeAdoptedSpec', () => {
  it('writes a minimal spec when k3s was installed without flags', () => {
    expect(written([host('one', 11, { datastore: 'sqlite' })])).toMatchInlineSnapshot(`
      "# yaml-language-server: $schema=./drover-spec.schema.json
      # What ran on one when Drover took it over.
      # From now on this is the spec of cluster home: keep it, change it, apply it.

      cluster: home
      k3s:
        version: v1.36.2+k3s1
      servers:
        names: [one]
      network:
        # the network that the Nodes have their addresses in; new hosts get theirs there
        node: 10.0.0.0/24
      "
    `)
  })

  it('the generated spec has the settings common to all hosts, with a comment on each guessed value', () => {
    const server = {
      datastore: 'etcd',
      flags: { disable: 'traefik,servicelb', 'kubelet-arg': 'max-pods=200' },
    } as const
    const join = { server: 'https://k3s.example.org:6443', 'tls-san': 'k3s.example.org' }
    const hosts = [
      host('b', 12, { ...server, flags: { ...server.flags, ...join } }),
      host('a', 13, { ...server, flags: { ...server.flags, ...join, 'node-taint': 'own:NoSchedule' } }),
      host('c', 11, { ...server, flags: { ...server.flags, 'cluster-init': 'true' } }),
      host('w', 14, {
        role: 'agent',
        sha256: 'b'.repeat(64),
        flags: { ...join, 'node-label': 'tier=web', 'kubelet-arg': 'max-pods=200' },
      }),
    ]
    expect(written(hosts)).toMatchInlineSnapshot(`
      "# yaml-language-server: $schema=./drover-spec.schema.json
      # What ran on a, b, c, w when Drover took it over.
      # From now on this is the spec of cluster home: keep it, change it, apply it.

      cluster: home
      k3s:
        version: v1.36.2+k3s1
        # the binary that runs isn't the release's, or there was nothing to compare it with
        sha256:
          amd64: bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb
      servers:
        names: [c, a, b]
      agents:
        names: [w]
        labels:
          tier: web
      network:
        # the network that the Nodes have their addresses in; new hosts get theirs there
        node: 10.0.0.0/24
      # the agents find the servers by it; kubeconfigs get it too
      apiEndpoint: k3s.example.org
      options:
        disable: [traefik, servicelb]
        kubelet-arg: [max-pods=200]
      "
    `)
  })

  it("omits settings that a spec doesn't allow or that differ between hosts", () => {
    const flags = {
      'write-kubeconfig-mode': '644',
      'kubelet-arg': 'anonymous-auth=true',
      'node-label': 'node-role.kubernetes.io/x=y',
      token: '********',
    }
    const text = written([
      host('one', 11, { datastore: 'etcd', flags: { ...flags, v: '2' } }),
      host('two', 12, { datastore: 'etcd', flags: { ...flags, v: '3' } }),
    ])
    for (const word of ['644', 'anonymous', 'node-role', 'token', 'v:']) expect(text).not.toContain(word)
    expect(text).toContain('accept')
  })

  it('the generated spec records single-server etcd, non-default CIDRs and an unknown binary hash', () => {
    const flags = { 'cluster-cidr': '10.50.0.0/16', 'service-cidr': '10.60.0.0/16' }
    const text = written([host('one', 11, { datastore: 'etcd', flags })], {
      ...OPTIONS,
      sha256: { amd64: null, arm64: null },
    })
    expect(parseSpec(text).spec).toMatchObject({
      datastore: 'etcd',
      k3s: { sha256: { amd64: SHA } },
      network: { pods: '10.50.0.0/16', services: '10.60.0.0/16', node: '10.0.0.0/24' },
    })
  })
})

describe('settings that have a field of their own in the spec', () => {
  it("carries over the schedule and retention of k3s's snapshots", () => {
    const flags = { 'etcd-snapshot-schedule-cron': '0 * * * *', 'etcd-snapshot-retention': '48' }
    const { spec } = parseSpec(written([host('one', 11), host('two', 12, { flags })]))
    expect(spec?.snapshots).toEqual({ schedule: '0 * * * *', timeZone: 'UTC', keep: 48 })
  })

  it('the generated spec omits TLS SANs that spec validation rejects, such as localhost', () => {
    const flags = { 'tls-san': 'localhost,127.0.0.1,k3s.example.org' }
    expect(parseSpec(written([host('one', 11, { flags })])).spec?.tlsSans).toEqual(['k3s.example.org'])
  })

  it("the generated spec lists k3s's default IPv6 pod and service CIDRs for an IPv6 cluster", () => {
    const { spec } = parseSpec(written([{ ...host('one', 11, { ip: 'fd0a::11' }), network: 'fd0a::11/64' }]))
    expect(spec?.network).toMatchObject({ pods: 'fd00:42::/56', services: 'fd00:43::/112' })
  })
})
