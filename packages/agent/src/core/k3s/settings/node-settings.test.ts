import { describe, expect, it } from 'vitest'
import { parseNodeSettings } from './node-settings.ts'

const node = (args: readonly string[], env: Readonly<Record<string, string>> = {}): string =>
  JSON.stringify({
    metadata: {
      name: 'one',
      annotations: { 'k3s.io/node-args': JSON.stringify(args), 'k3s.io/node-env': JSON.stringify(env) },
    },
    status: {
      addresses: [{ type: 'InternalIP', address: '10.0.0.11' }],
      nodeInfo: { kubeletVersion: 'v1.36.2+k3s1' },
    },
  })

describe('parseNodeSettings', () => {
  it('parseNodeSettings reads k3s flags with and without values from the node-args annotation', () => {
    const args = ['server', '--token', '********', '--disable', 'traefik', '--disable', 'servicelb']
    expect(
      parseNodeSettings(node([...args, '--cluster-init', '--write-kubeconfig-mode=644', '-i', 'a,b'])),
    ).toEqual({
      node: 'one',
      ip: '10.0.0.11',
      version: 'v1.36.2+k3s1',
      flags: {
        token: ['********'],
        disable: ['traefik', 'servicelb'],
        'cluster-init': ['true'],
        'write-kubeconfig-mode': ['644'],
        'node-ip': ['a', 'b'],
      },
    })
  })

  it("a Node's settings include known K3S_ environment variables, but flags take precedence", () => {
    const env = { K3S_URL: 'https://10.0.0.11:6443', K3S_NODE_NAME: 'two', K3S_DEBUG: '', K3S_MINE: 'x' }
    expect(parseNodeSettings(node(['agent', '--node-name', 'one'], env))?.flags).toEqual({
      server: ['https://10.0.0.11:6443'],
      'node-name': ['one'],
    })
  })

  it.each<[string, readonly string[], Readonly<Record<string, readonly string[]>>]>([
    ['a value with dashes', ['--kubelet-arg', '--max-pods=77'], { 'kubelet-arg': ['max-pods=77'] }],
    [
      'a value that was cut in two',
      ['--kubelet-arg', '--max-pods', '77'],
      { 'kubelet-arg': ['max-pods=77'] },
    ],
    ['a value that is a dash', ['--etcd-arg', '--log-outputs', '-'], { 'etcd-arg': ['log-outputs=-'] }],
    ['a bare argument', ['--etcd-arg', '--debug', '--docker'], { 'etcd-arg': ['debug'], docker: ['true'] }],
    ['a switch with a value', ['--debug', '0', '--selinux', 'T'], { debug: ['false'], selinux: ['true'] }],
    ['a repeated value', ['--node-name', 'a', '--node-name', 'b'], { 'node-name': ['b'] }],
    ['a stray word', ['--disable', 'traefik', 'servicelb', '--docker'], { disable: ['traefik'] }],
    ['an empty value', ['--tls-san', '', '--log', 'a', '--log', ''], {}],
    ['a misspelled key', ['--tls_san', 'a', '--docker'], { docker: ['true'] }],
    ['flags of a newer k3s', ['--new', '--newer', 'a'], { new: ['true'], newer: ['a'] }],
    ['a flag without its value', ['--docker', '--log'], { docker: ['true'] }],
    ['a secret that k3s shows', ['-t=secret'], { token: ['********'] }],
  ])('a node-args annotation with %s is parsed the same way as k3s parses it', (_what, args, flags) => {
    expect(parseNodeSettings(node(['server', ...args]))?.flags).toEqual(flags)
  })

  it("a Node's settings omit the trailing command-line arguments that k3s ignores", () => {
    const args = ['server', '--debug', 'true', '--disable', 'traefik', '--token', '********']
    const read = parseNodeSettings(node(args), ['true', '--disable=traefik', '--token=x'])
    expect(read?.flags).toEqual({ debug: ['true'] })
  })

  it("the settings of a k3s agent's Node omit server-only environment variables", () => {
    expect(parseNodeSettings(node(['agent'], { K3S_KUBECONFIG_MODE: '644' }))?.flags).toEqual({})
  })

  it('the settings of a dual-stack Node include its second IP address and dualStack: true', () => {
    const dual = node(['agent'])
      .replace('"10.0.0.11"}', '"10.0.0.11"},{"type":"InternalIP","address":"fd00::11"}')
      .replace('"status"', '"spec":{"podCIDRs":["10.42.0.0/24","fd42::/64"]},"status"')
    expect(parseNodeSettings(dual)).toMatchObject({ ip: '10.0.0.11', secondIp: 'fd00::11', dualStack: true })
  })

  it('returns null for a Node without valid k3s annotations', () => {
    for (const text of [
      '',
      '{}',
      '{"metadata":{"name":"one","annotations":{}}}',
      node([]).replace('[]', '{'),
    ])
      expect(parseNodeSettings(text)).toBeNull()
  })
})
