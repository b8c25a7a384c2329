import { specErrorsOf, validSpecReplacing } from '@drover/test/kit/builders/spec-errors.ts'
import { describe, expect, it } from 'vitest'

describe('labels and taints', () => {
  const servers = (text: string): string =>
    validSpecReplacing('servers: { count: 1, spread: site }', `servers: { ${text} }`)
  it.each([
    [
      '64 characters',
      `labels: { a: ${'x'.repeat(64)} }`,
      'servers.labels.a: must be a valid label value of at most 63 characters',
    ],
    [
      'a reserved prefix',
      'labels: { node-role.kubernetes.io/master: "" }',
      'has a reserved prefix, and k3s would refuse to start: use your own prefix, or set it with kubectl afterwards',
    ],
    ['a key that is none', 'labels: { "a b": c }', 'must be a valid label key'],
    [
      'a control character',
      'labels: { a: "b\\u0007" }',
      'must be a valid label value of at most 63 characters',
    ],
    [
      'a reserved taint',
      'taints: [{ key: node.kubernetes.io/not-ready, effect: NoExecute }]',
      'has a reserved prefix',
    ],
    [
      'the same taint twice',
      'taints: [{ key: a, effect: NoExecute }, { key: a, effect: NoExecute, value: b }]',
      'servers.taints.1: is listed twice',
    ],
    ['an effect that is none', 'taints: [{ key: a, effect: Never }]', 'servers.taints.0.effect'],
  ])('rejects a label or taint with %s', (_what, text, expected) =>
    expect(specErrorsOf(servers(text)).join('\n')).toContain(expected),
  )

  it('accepts an empty label value', () => expect(specErrorsOf(servers('labels: { a: "" }'))).toEqual([]))
})
