import {
  type ObservedNode,
  NODE_LIST_LIMITS,
  type NodeListReport,
  TO_COORDINATOR_SCHEMAS,
} from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import { createNodeListAssembler } from './node-list-assembler.ts'

const node = (name: string): ObservedNode => ({ name, ready: true, cordoned: false, version: '', ip: '' })
const part = (reading: number, at: string, ...names: string[]): NodeListReport => ({
  reading,
  part: Number(at.split('/')[0]),
  parts: Number(at.split('/')[1]),
  nodes: names.map(node),
})
const assemble = (...messages: NodeListReport[]): ReturnType<typeof createNodeListAssembler> => {
  const nodes = createNodeListAssembler()
  for (const message of messages) nodes.take(message)
  return nodes
}
const names = (nodes: ReturnType<typeof createNodeListAssembler>, reading: number): string[] | null => {
  const complete = nodes.complete(reading)
  return complete === null ? null : Object.keys(complete).toSorted()
}

describe('createNodeListAssembler', () => {
  it('returns a node list once all its parts have arrived, in any order', () => {
    expect(names(assemble(part(1, '0/1', 'a')), 1)).toEqual(['a'])
    expect(names(assemble(part(1, '1/2', 'b'), part(1, '0/2', 'a')), 1)).toEqual(['a', 'b'])
    expect(names(assemble(part(1, '0/1', 'a')), 2)).toBeNull()
  })

  it.each<[string, NodeListReport[]]>([
    ['a part is missing', [part(1, '0/3', 'a'), part(1, '2/3', 'c')]],
    ['the same part came twice', [part(1, '0/2', 'a'), part(1, '0/2', 'b')]],
    ['the rest is of another reading', [part(1, '0/2', 'a'), part(2, '1/2', 'b')]],
    ['another reading came in between', [part(1, '0/2', 'a'), part(2, '0/2', 'x'), part(1, '1/2', 'b')]],
    ['the number of parts changes', [part(1, '0/3', 'a'), part(1, '1/2', 'b'), part(1, '2/3', 'c')]],
  ])('returns no node list when %s', (_, messages) => {
    const nodes = assemble(...messages)
    expect([names(nodes, 1), names(nodes, 2)]).toEqual([null, null])
  })

  it('keeps the last complete node list until the next one is complete', () => {
    const nodes = assemble(part(1, '0/1', 'a'), part(2, '0/2', 'b'))
    expect([names(nodes, 1), names(nodes, 2)]).toEqual([['a'], null])
    nodes.take(part(2, '1/2', 'c'))
    expect([names(nodes, 1), names(nodes, 2)]).toEqual([null, ['b', 'c']])
  })

  it('accepts node names such as __proto__ and constructor', () => {
    expect(names(assemble(part(1, '0/1', '__proto__', 'constructor')), 1)).toEqual([
      '__proto__',
      'constructor',
    ])
  })
})

it.each([
  [{ part: 0, parts: 0 }],
  [{ part: 1, parts: 1 }],
  [{ part: -1, parts: 1 }],
  [{ part: 0, parts: NODE_LIST_LIMITS.parts + 1 }],
  [{ part: 0, parts: 1_000_000_000 }],
  [{ reading: 0 }],
  [{ nodes: Array.from({ length: NODE_LIST_LIMITS.perPart + 1 }, (_, index) => node(String(index))) }],
  [{ nodes: [node('')] }],
  [{ nodes: [node('x'.repeat(254))] }],
])('rejects a nodes message with %o as malformed', (overrides) => {
  expect(TO_COORDINATOR_SCHEMAS.nodes.safeParse(part(1, '0/1', 'a')).success).toBe(true)
  expect(TO_COORDINATOR_SCHEMAS.nodes.safeParse({ ...part(1, '0/1', 'a'), ...overrides }).success).toBe(false)
})
