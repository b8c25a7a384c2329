import { type ClusterSpec, ClusterSpecSchema, type ExistingK3s } from '@drover/protocol'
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
    addresses: [{ iface: 'eth0', ip, prefix: 24, dynamic: false }],
    defaultInterface: 'eth0',
    existing: {
      role: 'server',
      version: 'v1.36.2+k3s1',
      sha256: SHA,
      ca: 'c'.repeat(64),
      node: name,
      ip,
      managers: [],
      files: [],
      flags: Object.fromEntries(Object.entries(flags).map(([flag, value]) => [flag, value.split(',')])),
      ...rest,
    },
  }
}

const written = (hosts: readonly AdoptableHost[], overrides = OPTIONS): string => {
  const { text } = writeAdoptedSpec(hosts, overrides)
  expect(parseSpec(text).faults).toEqual([])
  return text
}

const specOf = (hosts: readonly AdoptableHost[]): ClusterSpec =>
  ClusterSpecSchema.parse(parseSpec(written(hosts)).spec)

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
        standalone: false
      # an adoption restarts no pod or k3s, and closes no port. Delete the lines with false to get these protections
      reserveMemory: false
      shutdownGraceSeconds: false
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
        joinUrl: https://k3s.example.org:6443
      # the agents find the servers by it; kubeconfigs get it too
      apiEndpoint: k3s.example.org
      options:
        disable: [traefik, servicelb]
        kubelet-arg: [max-pods=200]
      nodes:
        a:
          taints:
            - key: own
              effect: NoSchedule
      # an adoption restarts no pod or k3s, and closes no port. Delete the lines with false to get these protections
      reserveMemory: false
      shutdownGraceSeconds: false
      workloadFailover: false
      "
    `)
  })

  it("leaves out only the entries that a spec can't hold, and puts differing values under nodes", () => {
    const flags = {
      'kube-apiserver-arg': 'token-auth-file=/etc/users.csv,oidc-client-id=k8s,client-ca-file=/etc/ca.crt',
      'node-label': 'node-role.kubernetes.io/x=y',
      token: '********',
    }
    const spec = specOf([
      host('one', 11, { datastore: 'etcd', flags: { ...flags, v: '2' } }),
      host('two', 12, { datastore: 'etcd', flags: { ...flags, v: '3', 'node-taint': 'a=b:NoSchedule' } }),
    ])
    expect(spec.options).toEqual({ 'kube-apiserver-arg': ['oidc-client-id=k8s'] })
    expect(spec.servers).toHaveProperty('accept.even')
    expect(spec.servers.labels).toBeUndefined()
    expect(spec.nodes).toEqual({
      one: { options: { v: 2 } },
      two: { options: { v: 3 }, taints: [{ key: 'a', value: 'b', effect: 'NoSchedule' }] },
    })
  })

  it("a host's own address or ID never goes into the shared options, even with one host", () => {
    const flags = {
      'kubelet-arg': 'node-ip=10.0.0.11,max-pods=99,provider-id=cloud://7,cluster-dns=10.0.0.110',
      'node-external-ip': '203.0.113.11',
    }
    const { options, nodes } = specOf([host('one', 11, { flags })])
    expect(options).toEqual({ 'kubelet-arg': ['max-pods=99', 'cluster-dns=10.0.0.110'] })
    expect(nodes?.['one']?.options).toEqual({
      'kubelet-arg': flags['kubelet-arg'].split(','),
      'node-external-ip': ['203.0.113.11'],
    })
  })

  it('a value with the address of one host is shared if another host has it too', () => {
    const flags = { 'pause-image': '10.0.0.11:5000/pause' }
    expect(specOf([host('one', 11, { flags }), host('two', 12, { flags })]).options).toEqual(flags)
  })

  it('names the interface if the Node addresses are /32', () => {
    const one = host('one', 11)
    const addresses = [{ iface: 'enp7s0', ip: one.existing.ip, prefix: 32, dynamic: true }]
    expect(specOf([{ ...one, addresses }]).network.node).toBe('enp7s0')
  })

  it('returns the errors that leaving out settings does not fix', () => {
    const { faults } = writeAdoptedSpec(
      [host('one', 11, { flags: { 'cluster-cidr': '127.0.0.0/16' } })],
      OPTIONS,
    )
    expect(faults.map(({ path }) => path)).toEqual(['network.pods'])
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
    expect(spec?.snapshots).toEqual({ schedule: '0 * * * *', timeZone: 'UTC', keep: 48, keepDaily: 7 })
  })

  it('the generated spec omits the TLS SANs that k3s adds by itself, such as localhost', () => {
    const flags = { 'tls-san': 'localhost,127.0.0.1,k3s.example.org' }
    expect(parseSpec(written([host('one', 11, { flags })])).spec?.tlsSans).toEqual(['k3s.example.org'])
  })

  it('an etcd quota becomes etcd.quotaGb if it is a whole number of GB', () => {
    const of = (bytes: string): ClusterSpec =>
      specOf([host('one', 11, { datastore: 'etcd', flags: { 'etcd-arg': `quota-backend-bytes=${bytes}` } })])
    expect([of('8589934592').etcd, of('8589934592').options]).toEqual([{ quotaGb: 8 }, {}])
    expect(of('6000000000').options).toEqual({ 'etcd-arg': ['quota-backend-bytes=6000000000'] })
  })

  it("k3s's S3 uploads go on as options, with references for their keys", () => {
    const flags = { 'etcd-s3': 'true', 'etcd-s3-secret-key': '********', 'etcd-snapshot-retention': '48' }
    expect(
      specOf([host('one', 11, { datastore: 'etcd', flags, secrets: ['s3-access-key'] })]).options,
    ).toEqual({
      'etcd-s3': true,
      'etcd-s3-access-key': '${secret:s3-access-key}',
      'etcd-s3-secret-key': '${secret:s3-secret-key}',
      'etcd-snapshot-retention': 48,
    })
  })

  it('files go to the hosts that have them, and equal copies of registries.yaml become registries', () => {
    const registries = {
      path: '/etc/rancher/k3s/registries.yaml',
      option: 'registries',
      content: '{"mirrors":{"*":{}}}',
    }
    const dropIn = {
      path: '/srv/k3s/agent/etc/kubelet.conf.d/50-a.conf',
      option: 'drop-in',
      content: 'a: 1\n',
    }
    const spec = specOf([
      host('one', 11, { files: [registries] }),
      host('two', 12, { role: 'agent', flags: { 'data-dir': '/srv/k3s' }, files: [registries, dropIn] }),
    ])
    expect(spec.registries).toEqual({ mirrors: { '*': {} } })
    expect(spec.files).toEqual([
      { path: '/var/lib/rancher/k3s/agent/etc/kubelet.conf.d/50-a.conf', content: 'a: 1\n', hosts: 'agents' },
    ])
    const differing = specOf([host('one', 11, { files: [registries] }), host('two', 12)])
    expect([differing.registries, differing.files?.[0]?.hosts]).toEqual([undefined, ['one']])
  })

  it("the generated spec lists k3s's default IPv6 pod and service CIDRs for an IPv6 cluster", () => {
    const { spec } = parseSpec(written([host('one', 11, { ip: 'fd0a::11' })]))
    expect(spec?.network).toMatchObject({ pods: 'fd00:42::/56', services: 'fd00:43::/112' })
  })
})
