import { formatMessage } from '../../messages/format-message.ts'
import { validSpecReplacing, validSpecWithLine } from '@drover/test/kit/builders/spec-errors.ts'
import { expect, it } from 'vitest'
import { parseSpec } from '../parse/parse-spec.ts'

const warningsFor = (text: string): readonly string[] => {
  const parsed = parseSpec(text)
  return parsed.spec === null ? ['refused'] : parsed.notes.map(({ said: message }) => formatMessage(message))
}

it('accepts a k3s version newer than Drover knows, with a warning', () => {
  const newer = validSpecReplacing('v1.36.2+k3s1', 'v1.38.0+k3s1')
  expect(warningsFor(newer)).toEqual([
    'k3s v1.38.0+k3s1 is newer than v1.37, the newest that Drover has been tested with: the spec is checked against the rules for v1.37',
  ])
  expect(warningsFor(validSpecReplacing('v1.36.2+k3s1', 'v1.36.9+k3s1'))).toEqual([])
})

it('warns about a wildcard SAN on k3s versions that drop it', () => {
  const text = validSpecWithLine('tlsSans: [k3s.example.org, "*.example.org"]')
  expect(warningsFor(text)).toEqual([
    expect.stringMatching(/^k3s v1\.36\.2\+k3s1 leaves \*\.example\.org out of/),
  ])
  expect(warningsFor(text.replace('v1.36.2', 'v1.36.3'))).toEqual([])
  expect(warningsFor(text.replace('"*.example.org"', '*.example.org'))).toHaveLength(1)
})

it.each(['enP2p1s0', 'eth0.100', 'Büro', 'wg_home', 'bond0'])('accepts %s as an interface name', (name) => {
  expect(warningsFor(validSpecReplacing('10.0.0.0/24', name))).toEqual([])
})

it('accepts the legacy master taint', () => {
  const taint = '{ taints: [{ key: node-role.kubernetes.io/master, effect: NoSchedule }] }'
  expect(warningsFor(validSpecReplacing('{ count: 1, spread: site }', taint))).toEqual([])
})
