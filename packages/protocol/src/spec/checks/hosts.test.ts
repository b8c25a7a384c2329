import { specErrorsOf, validSpecReplacing } from '@drover/test/kit/builders/spec-errors.ts'
import { describe, expect, it } from 'vitest'

describe('host selection in a spec', () => {
  it.each([
    ['zero servers', validSpecReplacing('count: 1', 'count: 0'), '4:12 servers.count: must be 1 or more'],
    [
      'more servers than k3s takes',
      validSpecReplacing('count: 1', 'count: 11'),
      '4:12 servers.count: must be 9 or less',
    ],
    [
      'the same host twice',
      validSpecReplacing('{ count: 1, spread: site }', '{ names: [one, one] }'),
      '4:25 servers.names.1: is listed twice',
    ],
    [
      'the same agent twice',
      validSpecReplacing('{ select: { role: worker } }', '{ names: [x, x] }'),
      '5:22 agents.names.1: is listed twice',
    ],
    [
      'names and select together',
      validSpecReplacing('count: 1', 'names: [one], select: { a: b }'),
      '4:26 servers.select: use either names or select for the servers, not both',
    ],
    [
      'SQLite for several',
      validSpecReplacing('count: 1', 'count: 3'),
      '3:1 datastore: works with one server only, and there are 3: remove datastore, or set it to etcd',
    ],
    [
      'a count that contradicts the names',
      validSpecReplacing('count: 1', 'names: [one], count: 3'),
      "4:26 servers.count: doesn't match the number of servers named (1): remove count",
    ],
    [
      'agents that nothing selects',
      validSpecReplacing('{ select: { role: worker } }', '{}'),
      '5:1 agents: needs names or select, to say which hosts are agents; to have none, remove this section',
    ],
    [
      'a host name that is none',
      validSpecReplacing('count: 1', 'names: [One]'),
      '4:20 servers.names.0: must be lower-case letters, digits and dashes, with no dash at either end, 63 characters at most',
    ],
  ])('spec validation rejects a host selection with %s', (_what, text, fault) =>
    expect(specErrorsOf(text)).toContain(fault),
  )

  it('accepts a host named as both server and agent, so that one line promotes it', () => {
    const text = validSpecReplacing('{ count: 1, spread: site }', '{ names: [one] }').replace(
      '{ select: { role: worker } }',
      '{ names: [two, one] }',
    )
    expect(specErrorsOf(text)).toEqual([])
  })
})
