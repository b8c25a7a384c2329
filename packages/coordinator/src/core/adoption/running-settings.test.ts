import type { ExistingK3s, K3sConfig } from '@drover/protocol'
import { unmanagedK3sAgent, unmanagedK3sServer } from '@drover/test/kit/builders/existing-k3s.ts'
import { describe, expect, it } from 'vitest'
import { compareK3sSettings, type SettingsDiff } from './running-settings.ts'

const DROVER_CONFIG = {
  'node-name': 'one',
  'node-ip': '10.0.0.11',
  'flannel-iface': 'eth0',
  'advertise-address': '10.0.0.11',
  'tls-san': ['10.0.0.11'],
  'token-file': '/etc/rancher/k3s/drover-server-token',
  'agent-token-file': '/etc/rancher/k3s/drover-agent-token',
  'cluster-cidr': '10.42.0.0/16',
  'service-cidr': '10.43.0.0/16',
  'write-kubeconfig-mode': '0600',
}
const NO_DIFFERENCES = { kept: {}, listed: [], conflicts: [], unwritable: [], lacksSecondAddress: false }
const URLS = ['https://10.0.0.11:6443', 'https://10.0.0.13:6443']
const SERVER = {
  existing: unmanagedK3sServer,
  wanted: DROVER_CONFIG,
  defaultInterface: 'eth0',
  serverUrls: URLS,
}

const compare = (
  flags: ExistingK3s['flags'],
  wanted: K3sConfig = {},
  defaultInterface: string | null = 'eth0',
): SettingsDiff =>
  compareK3sSettings({
    ...SERVER,
    existing: { ...unmanagedK3sServer, flags },
    wanted: { ...DROVER_CONFIG, ...wanted },
    defaultInterface,
  })

const compareAgent = (overrides: Partial<ExistingK3s>): SettingsDiff =>
  compareK3sSettings({
    ...SERVER,
    existing: { ...unmanagedK3sAgent, ...overrides },
    wanted: {
      'node-name': 'two',
      'node-ip': '10.0.0.12',
      'flannel-iface': 'eth0',
      server: 'https://10.0.0.11:6443',
    },
  })

describe('compareK3sSettings', () => {
  it('finds no differences when k3s was installed without flags', () => {
    expect(compare({})).toEqual(NO_DIFFERENCES)
  })

  it('a range with host bits is the same as its network', () => {
    expect(compare({ 'cluster-cidr': ['10.42.0.1/16'], 'service-cidr': ['10.43.1.0/16'] })).toEqual(
      NO_DIFFERENCES,
    )
  })

  it('ignores token, cluster-init and snapshot flags, which are handled separately', () => {
    const flags = { token: ['********'], 'cluster-init': ['true'] }
    expect(compare({ ...flags, 'etcd-s3': ['true'], 'etcd-snapshot-retention': ['5'] })).toEqual(
      NO_DIFFERENCES,
    )
  })

  it('treats different spellings and orders of the same values as equal', () => {
    const flags = { disable: ['b', 'a'], 'node-taint': ['own:NoSchedule'], debug: ['false'], v: ['2'] }
    expect(compare(flags, { disable: ['a', 'b'], 'node-taint': ['own=:NoSchedule'], v: 2 })).toEqual(
      NO_DIFFERENCES,
    )
  })

  it("adoption preserves running k3s settings that the spec doesn't set", () => {
    const flags = {
      'write-kubeconfig-mode': ['644'],
      'tls-san': ['k3s.example.org'],
      'kubelet-arg': ['a=1', 'b=2'],
      'node-ip': ['10.0.0.11', 'fd00::11'],
    }
    expect(compare(flags)).toEqual({
      ...NO_DIFFERENCES,
      kept: {
        'write-kubeconfig-mode': '644',
        'tls-san': 'k3s.example.org',
        'kubelet-arg': ['a=1', 'b=2'],
        'node-ip': ['10.0.0.11', 'fd00::11'],
      },
    })
    expect(compare({ 'tls-san': ['10.0.0.11'] }).kept).toEqual({})
  })

  it('adoption preserves the flannel interface that k3s chose automatically', () => {
    expect(compare({}, {}, 'eth1').kept).toEqual({ 'flannel-iface': 'eth1' })
    expect(compare({ 'flannel-iface': ['eth2'] }, {}, 'eth1').kept).toEqual({ 'flannel-iface': 'eth2' })
    expect(compare({}, {}, null).kept).toEqual({})
  })

  it('reports a conflict when the spec changes or adds a setting', () => {
    expect(compare({ disable: ['traefik'] }, { disable: ['servicelb'], debug: true }).conflicts).toEqual([
      'debug',
      'disable',
    ])
    expect(compare({}, { 'cluster-cidr': '10.50.0.0/16' }).conflicts).toEqual(['cluster-cidr'])
    expect(compare({ 'cluster-cidr': ['10.50.0.0/16'] }).conflicts).toEqual(['cluster-cidr'])
  })

  it('adoption preserves both CIDRs and both node IPs of a dual-stack cluster without node-ip', () => {
    const flags = { 'cluster-cidr': ['10.42.0.0/16', 'fd42::/48'] }
    const existing = { ...unmanagedK3sServer, flags, secondIp: 'fd00::11' }
    expect(compareK3sSettings({ ...SERVER, existing })).toEqual({
      ...NO_DIFFERENCES,
      kept: { ...flags, 'node-ip': ['10.0.0.11', 'fd00::11'] },
    })
    expect(compareAgent({ secondIp: 'fd00::12', dualStack: true }).kept).toEqual({
      'node-ip': ['10.0.0.12', 'fd00::12'],
    })
  })

  it("adoption preserves a server's external IP as its advertise-address", () => {
    const external = { 'node-external-ip': ['203.0.113.11'] }
    const advertised = { 'advertise-address': '203.0.113.11' }
    expect(compare(external, external)).toEqual({ ...NO_DIFFERENCES, kept: advertised })
    expect(compare(external).kept).toEqual({ ...advertised, 'node-external-ip': '203.0.113.11' })
  })

  it("an agent's server URL is kept if it is a load balancer, else its change is listed for approval", () => {
    const server = 'https://lb.example.org:6443'
    expect(compareAgent({ flags: { server: [server] } })).toEqual({ ...NO_DIFFERENCES, kept: { server } })
    expect(compareAgent({ flags: { server: ['https://10.0.0.13:6443'] } })).toEqual({
      ...NO_DIFFERENCES,
      listed: [{ flag: 'server', from: ['https://10.0.0.13:6443'], to: ['https://10.0.0.11:6443'] }],
    })
  })

  it('adoption drops the with-node-id flag, because the node name already includes the ID', () => {
    expect(compare({ 'with-node-id': ['true'], 'node-name': ['o'] })).toEqual(NO_DIFFERENCES)
  })

  it('treats a label without a value as a label with an empty value', () => {
    expect(compare({ 'node-label': ['edge'] }, { 'node-label': ['edge='] })).toEqual(NO_DIFFERENCES)
  })

  it('adoption preserves a boolean k3s flag that defaults to true and was set to false', () => {
    expect(compare({ 'tls-san-security': ['false'] }).kept).toEqual({ 'tls-san-security': 'false' })
  })

  it("accepts a spec that spells out k3s's defaults", () => {
    expect(compare({}, { 'flannel-backend': 'vxlan', debug: false })).toEqual(NO_DIFFERENCES)
  })

  it('reports a conflict for a different etcd quota, or reordered arguments of the same name', () => {
    expect(compare({}, { 'etcd-arg': ['quota-backend-bytes=1'] }).conflicts).toEqual(['etcd-arg'])
    const running = { 'kubelet-arg': ['v=1', 'a=1', 'v=2'] }
    expect(compare(running, { 'kubelet-arg': ['a=1', 'v=1', 'v=2'] })).toEqual(NO_DIFFERENCES)
    expect(compare(running, { 'kubelet-arg': ['a=1', 'v=2', 'v=1'] }).conflicts).toEqual(['kubelet-arg'])
  })
})
