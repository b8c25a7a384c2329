import { VALID_SPEC, validSpecReplacing } from '@drover/test/kit/builders/spec-errors.ts'
import { formatMessage } from '../../messages/format-message.ts'
import { describe, expect, it } from 'vitest'
import { type ParsedSpec, parseSpec } from '../parse/parse-spec.ts'

type Accepted = Extract<ParsedSpec, { readonly faults: readonly [] }>

const read = (text: string): Accepted => {
  const parsed = parseSpec(text)
  expect(parsed.faults).toEqual([])
  return parsed as Accepted
}
const notesOf = (text: string): readonly string[] =>
  read(text).notes.map(({ said: message }) => formatMessage(message))

describe('normalizeSpec', () => {
  it.each([
    ['"false"', false],
    ['no', false],
    ['Off', false],
    ['"true"', true],
    ['yes', true],
  ])('a boolean field reads %s as %s', (typed, value) => {
    const text = `${VALID_SPEC}\nrelay: ${typed}\naddons: [{ name: longhorn, managed: ${typed} }]\n`
    expect(read(text).spec).toMatchObject({ relay: value, addons: [{ managed: value }] })
  })

  it.each([
    ['v1.36.2+k3s1', '1.36.2+k3s1'],
    ['v1.36.2+k3s1', 'v1.36.2%2Bk3s1'],
    ['v1.36.2+k3s1', 'v1.36.2-k3s1'],
    ['v1.36.2+k3s1', 'https://github.com/k3s-io/k3s/releases/tag/v1.36.2%2Bk3s1'],
    ['count: 1', 'count: "1"'],
    ['count: 1', 'count: 01'],
    ['{ count: 1, spread: site }', '{ count: 1, spread: site, names: }'],
    ['{ role: worker }', 'role=worker'],
    ['{ role: worker }', '[role=worker]'],
    ['10.0.0.0/24', '10.0.0.11/24'],
    ['10.0.0.0/24', '10.0.0.0/255.255.255.0'],
    ['10.0.0.0/24', '"10.0.0.11 / 255.255.255.0"'],
    ['datastore: sqlite', 'datastore: SQLite'],
    ['[traefik]', 'Traefik'],
  ])('the spec value %s means the same when written as %s', (right, typed) => {
    expect(read(validSpecReplacing(right, typed)).spec).toEqual({
      ...read(VALID_SPEC).spec,
      ...(typed === 'Traefik' ? { options: { disable: 'traefik' } } : {}),
    })
  })

  it.each([
    ['{ count: 1, spread: site }', 'node-1', { names: ['node-1'], count: 1 }],
    ['{ count: 1, spread: site }', '[node-1]', { names: ['node-1'], count: 1 }],
    ['{ count: 1, spread: site }', '1', { count: 1 }],
    ['{ count: 1, spread: site }', '', { count: 1 }],
    [
      '{ count: 1, spread: site }',
      '{ taints: "node-role.kubernetes.io/control-plane:NoSchedule" }',
      {
        count: 1,
        taints: [{ key: 'node-role.kubernetes.io/control-plane', value: '', effect: 'NoSchedule' }],
      },
    ],
  ])('instead of %s, the servers field accepts the shorthand %s', (right, typed, servers) => {
    expect(read(validSpecReplacing(right, typed)).spec.servers).toEqual(servers)
  })

  it('reads comma-separated names as a list of servers', () => {
    const text = validSpecReplacing('{ count: 1, spread: site }', 'node-1, node-2, node-3').replace(
      'sqlite',
      'etcd',
    )
    expect(read(text).spec.servers.names).toEqual(['node-1', 'node-2', 'node-3'])
  })

  it('converts option values to the types that k3s expects', () => {
    const text = validSpecReplacing(
      '{ disable: [traefik] }',
      '{ disable: "traefik, servicelb", debug: yes, v: "3", write-kubeconfig-mode: 0600 }',
    )
    expect(read(text).spec.options).toEqual({
      disable: ['traefik', 'servicelb'],
      debug: true,
      v: 3,
      'write-kubeconfig-mode': '0600',
    })
  })

  it('accepts a single address as an admin network', () => {
    const { firewall } = read(`${VALID_SPEC}firewall: { admins: 203.0.113.7, ssh: "22" }\n`).spec
    expect([firewall?.admins, firewall?.ssh]).toEqual([['203.0.113.7/32'], [22]])
  })

  it('adds a note to the plan for each normalized field', () => {
    expect(notesOf(VALID_SPEC)).toEqual([])
    expect(
      notesOf(validSpecReplacing('10.0.0.0/24', '10.0.0.11/24').replace('v1.36.2+k3s1', '1.36.2+k3s1')),
    ).toEqual([
      'line 2 of the spec: k3s.version 1.36.2+k3s1 is read as v1.36.2+k3s1',
      'line 6 of the spec: network.node 10.0.0.11/24 is read as 10.0.0.0/24',
    ])
    expect(notesOf(validSpecReplacing('{ disable: [traefik] }', '\n#  disable: [traefik]'))).toEqual([
      'line 8 of the spec: options is empty, so it counts as left out',
    ])
  })

  it('leaves valid fields unchanged while normalizing others', () => {
    const text = validSpecReplacing('10.0.0.0/24', '10.0.0.0/24, pods: "FD00::/56", services: "FD01::/112"')
      .replace('10.0.0.0/24', '"FD02::/64"')
      .replace('10.0.0.11', '"FD02::1"')
      .replace('count: 1', 'count: "1"')
    expect(read(text).spec.network).toEqual({ node: 'FD02::/64', pods: 'FD00::/56', services: 'FD01::/112' })
  })
})

describe('a number', () => {
  const withPause = (typed: string): string =>
    `${VALID_SPEC}\nvolumeBackups: { databases: { maxPauseSeconds: ${typed} } }\n`
  const reasonsOf = (text: string): readonly string[] => parseSpec(text).faults.map(({ reason }) => reason)

  it.each([
    ['"8"', 8],
    ['"1.5"', 1.5],
    ["'0.50'", 0.5],
    ['".5"', 0.5],
  ])('is read from the text %s', (typed, maxPauseSeconds) => {
    expect(read(withPause(typed)).spec).toMatchObject({ volumeBackups: { databases: { maxPauseSeconds } } })
  })

  it.each([
    [withPause('"-1"'), 'must be 0.1 or more'],
    [withPause('"1,5"'), 'must be a number'],
    [withPause('2s'), 'must be a number'],
    [
      `${VALID_SPEC}\nvolumeBackups: { claims: [{ namespace: a, name: b, dailyBudgetGb: much }] }\n`,
      'must be a number',
    ],
    [`${VALID_SPEC}\nsnapshots: { keep: "1.5" }\n`, 'must be a whole number'],
    [`${VALID_SPEC}\nsnapshots: { keep: many }\n`, 'must be a whole number'],
  ])('is only asked to be whole where it has to be: %#', (text, reason) => {
    expect(reasonsOf(text)).toEqual([reason])
  })
})
