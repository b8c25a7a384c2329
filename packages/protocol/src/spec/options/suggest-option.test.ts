import { specErrorsOf, validSpecReplacing } from '@drover/test/kit/builders/spec-errors.ts'
import { describe, expect, it } from 'vitest'
import { optionTable } from './options.ts'
import { parseSpec } from '../parse/parse-spec.ts'

const withOption = (line: string): string => validSpecReplacing('{ disable: [traefik] }', `\n  ${line}`)
/** Extracts the suggested line from an error message. */
const lineIn = (fault: string): string | undefined => /: type (.*)$/.exec(fault)?.[1]
const suggestionFor = (line: string): string | undefined => lineIn(specErrorsOf(withOption(line))[0] ?? '')

const INVALID_VALUES = [
  '0644',
  '"0644"',
  'x y',
  '!!str ""',
  '[a b, c]',
  '3.5.1',
  'Maybe',
  '-1',
  '"[]"',
  '/',
  'a,b',
  '"a: b"',
]

describe('suggestions for an invalid option value', () => {
  const table = optionTable('')
  const roles = { server: 'serverOptions', agent: 'agentOptions', both: 'options' } as const

  const constrained = Object.entries(table).filter(
    ([name, { form, choices }]) =>
      (name !== 'advertise-address' && (form ?? choices) !== undefined) || ['debug', 'v'].includes(name),
  )

  it.each(constrained)(
    'every correction suggested for an invalid %s option passes validation',
    (name, { on }) => {
      const section = (line: string): string => withOption(line).replace('options:', `${roles[on]}:`)
      const faults = INVALID_VALUES.flatMap((value) => specErrorsOf(section(`${name}: ${value}`)))
      const lines = faults.flatMap((fault) => lineIn(fault) ?? [])
      expect(lines.length).toBeGreaterThan(0)
      const refused = [...new Set(lines)]
        .map((line) => [line, ...specErrorsOf(section(line))])
        .filter(({ length }) => length > 1)
      expect(refused).toEqual([])
    },
  )

  it.each([
    ['write-kubeconfig-mode: 384', 'write-kubeconfig-mode: "0600"'],
    ['flannel-backend: wireguard', 'flannel-backend: wireguard-native'],
    ['disable: true', 'disable: [traefik]'],
    ['service-node-port-range: 30000:32767', 'service-node-port-range: 30000-32767'],
    ['cluster-dns: 10.43.0.10/32', 'cluster-dns: [10.43.0.10]'],
    [
      'system-default-registry: https://registry.example.org',
      'system-default-registry: registry.example.org',
    ],
    ['debug: 1', 'debug: true'],
    ['debug: 0', 'debug: false'],
  ])('for the invalid option %s, the suggested correction is %s', (typed, line) =>
    expect(suggestionFor(typed)).toBe(line),
  )

  it('accepts component flags in command-line form or as keys', () => {
    for (const typed of ['--max-pods=200', '[max-pods: 200]', '{ max-pods: 200 }', '["--max-pods=200"]'])
      expect([parseSpec(withOption(`kubelet-arg: ${typed}`)).spec?.options['kubelet-arg']].flat()).toEqual([
        'max-pods=200',
      ])
  })
})
